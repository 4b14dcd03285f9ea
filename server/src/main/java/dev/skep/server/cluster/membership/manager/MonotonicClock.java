package dev.skep.server.cluster.membership.manager;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A monotonic clock that starts at the wall-clock time and is unaffected by later changes to the
 * host's clock. The leader uses it both to timestamp commits and to make decisions, because
 * controllers compare the two times.
 */
final class MonotonicClock implements InstantSource {
  private final AtomicReference<Instant> base;
  private final long baseNanos = System.nanoTime();

  /**
   * Creates a monotonic clock.
   *
   * @param clock provides the initial time
   */
  MonotonicClock(InstantSource clock) {
    this.base = new AtomicReference<>(clock.instant());
  }

  @Override
  public Instant instant() {
    return Objects.requireNonNull(base.get()).plus(elapsed());
  }

  /**
   * Advances this clock to at least the given timestamp from another host. Waiting for the local
   * clock to catch up would stall the cluster for the duration of the clock skew, during which no
   * task would be restarted and no node would be marked down.
   */
  void advanceTo(Instant time) {
    Instant minBase = time.minus(elapsed());
    base.accumulateAndGet(
        minBase, (current, candidate) -> current.isAfter(candidate) ? current : candidate);
  }

  private Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - baseNanos);
  }
}
