package dev.skep.simulation;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A simulated process. Its actions are deferred while it is frozen and are dropped after it is
 * killed.
 */
final class SimProcess {
  private final EventQueue eventQueue;
  private final Deque<Runnable> deferred = new ArrayDeque<>();
  private boolean alive = true;
  private boolean frozen;

  SimProcess(EventQueue eventQueue) {
    this.eventQueue = eventQueue;
  }

  boolean isAlive() {
    return alive;
  }

  /** Returns whether the process is alive and not frozen. */
  boolean isResponsive() {
    return alive && !frozen;
  }

  void run(Runnable action) {
    if (frozen) {
      deferred.add(action);
    } else if (alive) {
      action.run();
    }
  }

  void schedule(long millis, Runnable action) {
    eventQueue.schedule(millis, () -> run(action));
  }

  /**
   * Suspends the process temporarily, which simulates a long garbage collection pause or a
   * suspended machine.
   */
  void freeze(long millis) {
    if (isResponsive()) {
      frozen = true;
      eventQueue.schedule(millis, this::thaw);
    }
  }

  private void thaw() {
    frozen = false;
    while (alive && !frozen && !deferred.isEmpty()) {
      deferred.remove().run();
    }
  }

  void kill() {
    alive = false;
    deferred.clear();
  }
}
