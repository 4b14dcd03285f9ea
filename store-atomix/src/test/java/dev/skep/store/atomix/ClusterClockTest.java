package dev.skep.store.atomix;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterClockTest {
  private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");
  private static final Instant AHEAD = NOON.plus(Duration.ofHours(3));

  private Instant host = NOON;
  private long nanos;
  private ClusterState state = ClusterState.EMPTY;
  private final ClusterClock clock = new ClusterClock(() -> host, () -> nanos, () -> state);

  private void startTerm(long term, Instant time) {
    Mutation start = new Mutation.StartTerm(term, Samples.id("leader"), true);
    state =
        state
            .apply(new LogEntry(Transaction.of(Samples.id("term " + term), List.of(start)), time))
            .state();
  }

  @Test
  void ignoresChangesToHostClockWithinTerm() {
    assertThat(clock.instant()).isEqualTo(NOON);
    host = AHEAD;
    nanos = 7;
    assertThat(clock.instant()).isEqualTo(NOON.plusNanos(7));
  }

  @Test
  void continuesFromLastCommitUntilTimeIsSetBack() {
    startTerm(1, AHEAD);
    assertThat(clock.instant()).isEqualTo(AHEAD);
    nanos = 7;
    assertThat(clock.instant()).isEqualTo(AHEAD.plusNanos(7));

    startTerm(2, NOON);
    assertThat(clock.instant()).isEqualTo(NOON);
  }

  @Test
  void leaderUsesAgreedTimeInsteadOfHostClock() {
    host = AHEAD;
    startTerm(1, NOON);
    assertThat(clock.instant()).isEqualTo(AHEAD);
    clock.startTerm(1, NOON, nanos);
    assertThat(clock.instant()).isEqualTo(NOON);
  }
}
