package dev.skep.store.atomix;

import dev.skep.api.state.ClusterState;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * A manager's view of the cluster's time. The leader uses it both to timestamp commits and to make
 * decisions, because controllers compare the two times.
 *
 * <p>Within a term, the clock is monotonic, ignores changes to the host's clock, and is never
 * behind the last commit. At the start of a term, the leader sets it to the time on which the
 * managers agree, and a follower sets it to its host's clock. This class is thread-safe.
 */
final class ClusterClock implements InstantSource {
  private final InstantSource host;
  private final LongSupplier nanoTime;
  private final Supplier<ClusterState> state;
  private long term = -1;
  private Instant base = Instant.EPOCH;
  private long baseNanos;

  ClusterClock(InstantSource host, LongSupplier nanoTime, Supplier<ClusterState> state) {
    this.host = host;
    this.nanoTime = nanoTime;
    this.state = state;
  }

  @Override
  public synchronized Instant instant() {
    ClusterState current = state.get();
    long nanos = nanoTime.getAsLong();
    if (current.term() > term) {
      startTerm(current.term(), host.instant(), nanos);
    }
    Instant time = base.plusNanos(nanos - baseNanos);
    if (time.isBefore(current.time())) {
      // Waiting for the clock to catch up would stall all timers for the duration of the skew.
      base = current.time();
      baseNanos = nanos;
      return base;
    }
    return time;
  }

  /**
   * Sets the clock for a term whose first commit has been applied.
   *
   * @param atNanos the monotonic time at which {@code time} was determined, in nanoseconds
   */
  synchronized void startTerm(long newTerm, Instant time, long atNanos) {
    term = newTerm;
    base = time;
    baseNanos = atNanos;
  }
}
