package dev.skep.simulation;

import java.time.Instant;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * The virtual clock and the queue of scheduled events. The seed determines the order of events that
 * are scheduled for the same millisecond.
 */
final class EventQueue {
  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

  private final PriorityQueue<Entry> queue = new PriorityQueue<>(1_000);
  private final SimRandom random;
  private long now;
  private long sequence;

  private record Entry(long at, int tieBreaker, long sequence, Runnable action)
      implements Comparable<Entry> {
    @Override
    public int compareTo(Entry other) {
      if (at != other.at) {
        return Long.compare(at, other.at);
      }
      return tieBreaker != other.tieBreaker
          ? Integer.compare(tieBreaker, other.tieBreaker)
          : Long.compare(sequence, other.sequence);
    }
  }

  EventQueue(SimRandom random) {
    this.random = random;
  }

  /**
   * Returns the current time on the simulation's reference clock, which simulated processes cannot
   * read.
   */
  Instant now() {
    return START.plusMillis(now);
  }

  /** Returns the number of milliseconds since the simulation started. */
  long millis() {
    return now;
  }

  /** Returns the number of events scheduled so far. */
  long eventCount() {
    return sequence;
  }

  void schedule(long millis, Runnable action) {
    if (millis < 0) {
      throw new IllegalArgumentException("cannot schedule an event " + -millis + " ms in the past");
    }
    queue.add(new Entry(now + millis, random.below(1 << 20), sequence++, action));
  }

  /**
   * Runs the next event. Returns false, and advances the clock to {@code until}, if no event is due
   * by then.
   */
  boolean step(long until) {
    @Nullable Entry next = queue.peek();
    if (next == null || next.at() > until) {
      now = until;
      return false;
    }
    queue.remove();
    now = next.at();
    next.action().run();
    return true;
  }
}
