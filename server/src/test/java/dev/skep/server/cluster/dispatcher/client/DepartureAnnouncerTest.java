package dev.skep.server.cluster.dispatcher.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node.Departure.Kind;
import dev.skep.api.wire.agent.SessionMessage.DepartureAck;
import dev.skep.api.wire.agent.SessionMessage.LeaseGrant;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class DepartureAnnouncerTest {
  private static final Duration STEP = Duration.ofSeconds(5);

  private final AtomicReference<DepartureAnnouncer> announcer = new AtomicReference<>();
  private Duration elapsed = Duration.ZERO;

  /** Announces a departure. Each notice takes one step, and gets the response for that time. */
  private boolean announce(Kind kind, Function<Duration, @Nullable DepartureAck> leader)
      throws InterruptedException {
    announcer.set(
        new DepartureAnnouncer(
            kind,
            _ -> {
              elapsed = elapsed.plus(STEP);
              Optional.ofNullable(leader.apply(elapsed))
                  .ifPresent(Objects.requireNonNull(announcer.get())::onAck);
            },
            () -> elapsed.toNanos()));
    return Objects.requireNonNull(announcer.get()).announce();
  }

  @Test
  void waitsUntilTheTasksHaveStopped() throws InterruptedException {
    assertThat(announce(Kind.SHUTDOWN, time -> new DepartureAck(time.toSeconds() >= 30))).isTrue();
    assertThat(elapsed).hasSeconds(30);
  }

  @Test
  void givesUpSoonWithoutLeader() throws InterruptedException {
    assertThat(announce(Kind.SHUTDOWN, _ -> null)).isFalse();
    assertThat(elapsed).hasSeconds(15);
  }

  @Test
  void givesUpSoonAfterTheQuorumIsLost() throws InterruptedException {
    assertThat(
            announce(Kind.SHUTDOWN, time -> time.toSeconds() > 20 ? null : new DepartureAck(false)))
        .isFalse();
    assertThat(elapsed).hasSeconds(35);
  }

  @Test
  void givesUpIfTasksNeverStop() throws InterruptedException {
    assertThat(announce(Kind.SHUTDOWN, _ -> new DepartureAck(false))).isFalse();
    assertThat(elapsed).hasMinutes(2);
  }

  @Test
  void restartWaitsOnlyBriefly() throws InterruptedException {
    assertThat(announce(Kind.RESTART, _ -> new DepartureAck(false))).isFalse();
    assertThat(elapsed).hasSeconds(15);
  }

  @Test
  void restartWaitsForTheExtendedLeases() throws InterruptedException {
    Function<Duration, @Nullable DepartureAck> leader =
        time -> {
          Duration extension = time.toSeconds() < 10 ? null : Duration.ofMinutes(1);
          Objects.requireNonNull(announcer.get()).onGrant(new LeaseGrant(1, List.of(), extension));
          return new DepartureAck(true, true);
        };

    assertThat(announce(Kind.RESTART, leader)).isTrue();
    assertThat(elapsed).hasSeconds(10);
  }
}
