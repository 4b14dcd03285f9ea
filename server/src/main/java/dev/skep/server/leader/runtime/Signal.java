package dev.skep.server.leader.runtime;

import java.util.concurrent.TimeUnit;

/**
 * A wake-up that cannot be lost. A thread reads the {@link #count} before it checks its condition,
 * and then waits for the count to change. This class is thread-safe.
 */
final class Signal {
  private long count;

  synchronized long count() {
    return count;
  }

  synchronized void raise() {
    count++;
    notifyAll();
  }

  /** Waits until the count differs from the given one, or until the timeout has passed. */
  synchronized void awaitChange(long seen, long timeoutNanos) throws InterruptedException {
    long start = System.nanoTime();
    long remaining = timeoutNanos;
    while (count == seen && remaining > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, remaining);
      remaining = timeoutNanos - (System.nanoTime() - start);
    }
  }
}
