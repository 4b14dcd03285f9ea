package dev.skep.server.leader.runtime;

import dev.skep.api.util.FairSemaphore;

/**
 * Limits how many steps do something at the same time. A task creates the limit, and its steps pass
 * it to {@link TermContext#acquire}. Steps of an ended term count until they return.
 *
 * <p>If a deployer can make a step slow, the step must name its stack. No stack can then hold more
 * than half of the slots. The steps that name none count as one stack.
 */
public final class ConcurrencyLimit {
  final FairSemaphore permits;

  /** Creates a limit for the steps of one stack. All stacks together can run twice as many. */
  public ConcurrencyLimit(int maxStepsPerStack) {
    this.permits = new FairSemaphore(maxStepsPerStack);
  }
}
