package dev.skep.cli.command.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.progress.WaitCheck;
import dev.skep.cli.progress.WaitStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WaiterTest {
  private static final Duration DAY = Duration.ofDays(1);

  private final SimulatedWaits waits = new SimulatedWaits();

  private WaitCheck<String> doneAfter(Duration time) {
    return _ ->
        waits.elapsed().compareTo(time) < 0 ? WaitStatus.pending("busy") : WaitStatus.done("done");
  }

  /** Returns a check whose requests fail from the first second until the given time. */
  private WaitCheck<String> outageUntil(Duration end, String code) {
    return now -> {
      if (waits.elapsed().toSeconds() >= 1 && waits.elapsed().compareTo(end) < 0) {
        throw error(code);
      }
      return doneAfter(end).poll(now);
    };
  }

  private static DaemonException error(String code) {
    return new DaemonException(ErrorResponse.of(code, "unavailable"));
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "5, 10", "30, 40", "1000, 1100", "20000, 20400", "3600000, 3601000"})
  void addsLittleLatency(long operationMillis, long maxWaitMillis) {
    assertThat(waits.await(DAY, doneAfter(Duration.ofMillis(operationMillis)))).isEmpty();
    assertThat(waits.elapsed().toMillis()).isBetween(operationMillis, maxWaitMillis);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 90})
  void timeoutReportsTheStatusAtTheDeadline(int seconds) {
    assertThat(
            waits.await(
                Duration.ofSeconds(seconds), _ -> WaitStatus.pending("at " + waits.elapsed())))
        .isEqualTo(
            "timed out after %d s: at %s\nIt continues.", seconds, Duration.ofSeconds(seconds));
  }

  @Test
  void operationThatEndsAtTheDeadlineSucceeds() {
    assertThat(waits.await(Duration.ofSeconds(7), doneAfter(Duration.ofSeconds(7)))).isEmpty();
  }

  @Test
  void consecutiveWaitsShareTheTimeoutUntilItIsRestarted() {
    Waiter waiter = waits.waiter(Optional.of(Duration.ofSeconds(10)));
    waiter.await("", doneAfter(Duration.ofSeconds(6)));
    assertThatThrownBy(() -> waiter.await("", doneAfter(Duration.ofSeconds(12))))
        .hasMessage("timed out after 10 s: busy");
    waiter.restartTimeout();
    assertThat(waiter.await("", doneAfter(Duration.ofSeconds(19)))).isEqualTo("done");
  }

  @Test
  void failureMentionsTheContinuationOnlyIfTheClusterKeepsTrying() {
    assertThat(waits.await(DAY, _ -> WaitStatus.failed("broken"))).isEqualTo("broken");
    assertThat(waits.await(DAY, _ -> new WaitStatus.Failed<>("stuck", true)))
        .isEqualTo("stuck\nIt continues.");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        DaemonException.UNREACHABLE,
        ErrorResponse.LOADING,
        ErrorResponse.NO_QUORUM,
        ErrorResponse.OUTCOME_UNKNOWN,
        ErrorResponse.NOT_MANAGER,
        ErrorResponse.MANAGER_UNAVAILABLE,
        ErrorResponse.LOCKED
      })
  void outageIsRetriedUntilTheTimeoutWithOneWarning(String code) {
    assertThat(waits.await(DAY, outageUntil(Duration.ofHours(1), code))).isEmpty();
    assertThat(waits.err().lines()).containsExactly("warning: unavailable (retrying)");
  }

  @ParameterizedTest
  @ValueSource(strings = {ErrorResponse.NOT_MANAGER, ErrorResponse.LOCKED, ErrorResponse.NOT_FOUND})
  void rejectedFirstPollEndsTheWait(String code) {
    WaitCheck<String> rejected =
        _ -> {
          throw error(code);
        };
    assertThatThrownBy(() -> waits.await(DAY, rejected)).isInstanceOf(DaemonException.class);
    assertThat(waits.elapsed()).isZero();
  }

  @Test
  void waitWithoutTimeoutGivesUpOnlyAfterALongOutage() {
    Waiter waiter = waits.waiter(Optional.empty());
    assertThatThrownBy(() -> waiter.await("", outageUntil(DAY, ErrorResponse.NO_QUORUM)))
        .isInstanceOfSatisfying(
            CliException.class, e -> assertThat(e.code()).isEqualTo(ExitCode.UNREACHABLE));
    assertThat(waits.elapsed()).isBetween(Waiter.MAX_OUTAGE, Waiter.MAX_OUTAGE.plusSeconds(2));
    assertThat(waiter.await("", doneAfter(DAY))).isEqualTo("done");
  }

  @Test
  void attemptThatBlocksDuringAnOutageEndsAtTheDeadline() {
    Waiter waiter = waits.waiter(Optional.of(Duration.ofSeconds(1)));
    WaitCheck<String> blocking =
        _ -> {
          while (!waits.elapsed().isZero() && !Thread.currentThread().isInterrupted()) {
            LockSupport.park();
          }
          throw error(ErrorResponse.NO_QUORUM);
        };

    assertThatThrownBy(() -> waiter.await("It continues.", blocking))
        .hasMessage("unavailable\nIt continues.")
        .isInstanceOfSatisfying(
            CliException.class, e -> assertThat(e.code()).isEqualTo(ExitCode.UNREACHABLE));
  }

  @Test
  void pollThatFailsAfterTheDeadlineIsNotRepeated() {
    WaitCheck<String> slow =
        _ -> {
          waits.advance(Duration.ofSeconds(4));
          throw error(ErrorResponse.NO_QUORUM);
        };

    assertThat(waits.await(Duration.ofSeconds(3), slow)).startsWith("unavailable");
    assertThat(waits.elapsed()).hasSeconds(4);
  }
}
