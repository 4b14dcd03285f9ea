package dev.skep.server.leader.runtime;

import java.util.concurrent.Semaphore;

/**
 * Limits how many steps do something at the same time. A task creates the limit, and its steps pass
 * it to {@link TermContext#acquire}. Steps of an ended term count until they return.
 */
public final class ConcurrencyLimit {
  final Semaphore permits;

  public ConcurrencyLimit(int maxSteps) {
    this.permits = new Semaphore(maxSteps, true);
  }
}
