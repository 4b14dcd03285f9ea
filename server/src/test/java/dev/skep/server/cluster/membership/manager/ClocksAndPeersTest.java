package dev.skep.server.cluster.membership.manager;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.state.Samples;
import dev.skep.api.store.Leadership;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Checks that a manager relies neither on its host's clock nor on state that may be stale. */
class ClocksAndPeersTest {
  private static final Instant START = Instant.parse("2026-01-01T12:00:00Z");

  @Test
  void clockIgnoresHostClockJumps() {
    AtomicReference<Instant> host = new AtomicReference<>(START);
    MonotonicClock clock = new MonotonicClock(host::get);
    for (Duration step : new Duration[] {Duration.ofHours(-1), Duration.ofDays(1)}) {
      host.set(START.plus(step));
      assertThat(clock.instant()).isBetween(START, START.plus(Duration.ofMinutes(1)));
    }
  }

  @Test
  void clockAdvancesToStateTimestampWhenBehind() {
    MonotonicClock clock = new MonotonicClock(() -> START);
    Instant ahead = START.plus(Duration.ofHours(1));
    clock.advanceTo(ahead);
    Instant first = clock.instant();
    assertThat(first).isBetween(ahead, ahead.plus(Duration.ofMinutes(1)));
    // An earlier commit does not move the clock back, and time advances even if the state's
    // timestamp does not.
    clock.advanceTo(START);
    while (!clock.instant().isAfter(first)) {
      Thread.onSpinWait();
    }
    assertThat(clock.instant()).isAfter(first);
  }

  @Test
  void stateIsUpToDateOnlyIfTermIsCurrentAndLeaderIsKnown() {
    Optional<Id> leader = Optional.of(Samples.id("a"));
    Leadership.View term3 = new Leadership.View(3, leader, false);
    assertThat(ManagerPeers.isUpToDate(term3, 2)).isFalse();
    assertThat(ManagerPeers.isUpToDate(term3, 3)).isTrue();
    assertThat(ManagerPeers.isUpToDate(new Leadership.View(3, Optional.empty(), false), 3))
        .isFalse();
  }
}
