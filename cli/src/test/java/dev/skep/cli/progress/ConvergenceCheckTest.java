package dev.skep.cli.progress;

import static dev.skep.cli.command.base.SimulatedWaits.CONTINUES;
import static dev.skep.cli.progress.ProgressSamples.service;
import static dev.skep.cli.progress.ProgressSamples.with;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.model.ReasonCode;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.ProgressView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.api.wire.rest.TaskFailureView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.SimulatedWaits;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when a wait for services ends. Each stack in these tests has one service. */
class ConvergenceCheckTest {
  private static final ProgressView RUNNING =
      service("web", ProgressView.DONE, "running", "node-1");
  private static final ProgressView STARTING =
      service("web", ProgressView.STARTING, "starting", "");
  private static final ProgressView FAILED =
      service("web", ProgressView.STUCK, "failed", "exit (1)");
  private static final ProgressView REJECTED =
      service("web", ProgressView.REJECTED, "preparing", "no such user: www");
  private static final ProgressView UNSCHEDULABLE =
      service("web", ProgressView.UNSCHEDULABLE, "pending", "no suitable node");

  private final SimulatedWaits waits = new SimulatedWaits();
  private final ByteArrayOutputStream output = new ByteArrayOutputStream();

  /** Returns a stack whose service changes its progress after the given number of seconds. */
  private Supplier<List<ProgressView>> stack(
      String name, ProgressView first, int seconds, ProgressView then) {
    ProgressView before = with(first, Map.of("service", name));
    ProgressView after = with(then, Map.of("service", name));
    return () -> List.of(seconds() < seconds ? before : after);
  }

  private Supplier<List<ProgressView>> stack(String name, ProgressView always) {
    return stack(name, always, 0, always);
  }

  /** Waits for five minutes, and returns the error message, or an empty string on success. */
  @SafeVarargs
  @SuppressWarnings("varargs") // List.of only copies the array.
  private String wait(Supplier<List<ProgressView>>... stacks) {
    return waits.await(Duration.ofMinutes(5), check(List.of(stacks)));
  }

  private ConvergenceCheck check(List<Supplier<List<ProgressView>>> stacks) {
    return new ConvergenceCheck(
        stacks,
        new PlainDisplay(new PrintStream(output, false, StandardCharsets.UTF_8)),
        _ -> new TaskFailureView("", "cold", List.of("up"), ""));
  }

  private String output() {
    return output.toString(StandardCharsets.UTF_8);
  }

  private long seconds() {
    return waits.elapsed().toSeconds();
  }

  @Test
  void convergesAfterMonitorPeriod() {
    assertThat(wait(stack("web", STARTING, 1, RUNNING))).isEmpty();
    assertThat(waits.elapsed()).isBetween(Duration.ofSeconds(6), Duration.ofMillis(6_300));
    assertThat(output())
        .isEqualTo(
            """
            overall progress: 0 out of 1 tasks
            1/1: starting
            overall progress: 1 out of 1 tasks
            1/1: running   node-1
            verify: Waiting 5 seconds to verify that tasks are stable...
            verify: Service converged
            """);
  }

  @Test
  void convergesImmediatelyWithoutMonitorPeriod() {
    assertThat(wait(stack("web", with(RUNNING, Map.of("monitorMillis", 0))))).isEmpty();
    assertThat(waits.elapsed()).isZero();
  }

  @Test
  void taskFailureRestartsMonitorPeriod() {
    assertThat(wait(() -> List.of(seconds() == 3 ? STARTING : RUNNING))).isEmpty();
    assertThat(seconds()).isEqualTo(9);
  }

  @Test
  void outageRestartsMonitorPeriod() {
    Supplier<List<ProgressView>> interrupted =
        () -> {
          if (seconds() >= 1 && seconds() < 30) {
            throw new DaemonException(ErrorResponse.of(ErrorResponse.NO_QUORUM, "no leader"));
          }
          return List.of(RUNNING);
        };
    assertThat(wait(interrupted)).isEmpty();
    assertThat(seconds()).isBetween(35L, 36L);
    assertThat(waits.err()).containsOnlyOnce("no leader (retrying)");
  }

  @Test
  void stopsWaitingOnPermanentError() {
    Supplier<List<ProgressView>> notFound =
        () -> {
          throw new DaemonException(ErrorResponse.of(ErrorResponse.NOT_FOUND, "stack x not found"));
        };
    assertThatThrownBy(() -> wait(notFound)).hasMessageContaining("not found");
  }

  @Test
  void timeoutShowsOutputOfPendingHealthCheck() {
    String reason = "waiting for the health check";
    TaskView task =
        ProgressSamples.task(
            Map.of(
                "id", "t1",
                "name", "web.1",
                "node", "node-1",
                "waitingOn", reason,
                "waitReason", ReasonView.of(ReasonCode.HEALTH_CHECK_PENDING.of(reason))));
    Map<String, Object> failures =
        Map.of("failures", List.of(new ProgressView.Failure("1", "", task)));
    assertThat(wait(stack("web", with(STARTING, failures))))
        .isEqualTo(
            """
            timed out after 300 s: service web has not converged: 1/1 is starting
            Task web.1 (t1) is starting on node-1:
              waiting for the health check
              Health check output:
                cold
              Last log lines:
                up
            It continues.\
            """);
  }

  @Test
  void stopsWaitingWhenServiceCannotConverge() {
    assertThat(wait(stack("web", STARTING, 1, FAILED)))
        .isEqualTo("service web cannot converge: 1/1 is failed: exit (1)");
    assertThat(seconds()).isEqualTo(3);
  }

  @Test
  void stopsWaitingWhenNoNodeCanOpenPort() {
    Map<String, Object> port = Map.of("state", ProgressView.PORT_UNAVAILABLE, "message", "in use");
    assertThat(wait(stack("web", with(RUNNING, port))).lines())
        .containsExactly("service web cannot converge: in use", CONTINUES);
  }

  @ParameterizedTest
  @CsvSource({
    "failed, service web cannot converge: why",
    "rolled-back, service web cannot converge: why",
    "superseded, service web did not finish this change: why"
  })
  void stopsWaitingImmediatelyWhenChangeHasEnded(String state, String reason) {
    assertThat(wait(stack("web", with(RUNNING, Map.of("state", state, "message", "why")))))
        .isEqualTo(reason);
    assertThat(waits.elapsed()).isZero();
  }

  @Test
  void stopsWaitingWhenServiceIsRemoved() {
    assertThat(wait(stack("web", ProgressView.removed("s1", "web"))))
        .isEqualTo("service web did not finish this change: the service was removed");
  }

  @Test
  void stopsWaitingForUnschedulableTaskAfterIdleTimeout() {
    assertThat(wait(stack("web", UNSCHEDULABLE)).lines())
        .containsExactly(
            "service web is not making progress: 1/1 is pending: no suitable node", CONTINUES);
    assertThat(seconds()).isEqualTo(StabilityTracker.IDLE_TIMEOUT.toSeconds());
  }

  /** A rejected task is retried indefinitely, because it could succeed on another node. */
  @Test
  void stopsWaitingAfterRepeatedRejections() {
    assertThat(wait(stack("web", REJECTED)).lines())
        .containsExactly(
            "service web cannot converge: 1/1 is preparing: no such user: www", CONTINUES);
    assertThat(seconds()).isEqualTo(StabilityTracker.REJECTION_TIMEOUT.toSeconds());
  }

  @Test
  void convergesWhenReplacementOfRejectedTaskRuns() {
    assertThat(wait(stack("web", REJECTED, 10, RUNNING))).isEmpty();
  }

  @Test
  void waitsLongerWhileStoppingTaskMayFreeCapacity() {
    wait(stack("web", with(UNSCHEDULABLE, Map.of("stopping", true))));
    assertThat(waits.elapsed())
        .isBetween(
            StabilityTracker.STOPPING_TIMEOUT, StabilityTracker.STOPPING_TIMEOUT.plusSeconds(1));
  }

  @Test
  void keepsWaitingWhileTasksStartOrAwaitDependencies() {
    ProgressView gated = service("web", ProgressView.WAITING_FOR_DEPENDENCY, "pending", "");
    assertThat(wait(stack("web", gated))).startsWith("timed out");
    assertThat(wait(stack("web", with(UNSCHEDULABLE, Map.of("idle", false)))))
        .startsWith("timed out");
  }

  @Test
  void resetsIdleTimeoutWhenPendingReasonChanges() {
    ProgressView other = service("web", ProgressView.UNSCHEDULABLE, "pending", "no memory");
    assertThat(wait(() -> List.of(seconds() / 10 % 2 == 0 ? UNSCHEDULABLE : other)))
        .startsWith("timed out");
  }

  @Test
  void reportsEveryStackThatCannotConverge() {
    String error =
        wait(
            stack("a", FAILED),
            stack("b", STARTING, 30, RUNNING),
            stack("c", UNSCHEDULABLE),
            stack("d", STARTING, 40, FAILED));
    assertThat(error.lines())
        .containsExactly(
            "service a cannot converge: 1/1 is failed: exit (1)",
            "service c is not making progress: 1/1 is pending: no suitable node",
            "service d cannot converge: 1/1 is failed: exit (1)",
            CONTINUES);
  }

  @Test
  void convergesWhenSlowestStackIsStable() {
    assertThat(wait(stack("a", STARTING, 20, RUNNING), stack("b", STARTING, 10, RUNNING)))
        .isEmpty();
    assertThat(waits.elapsed()).isBetween(Duration.ofSeconds(25), Duration.ofSeconds(26));
  }

  @Test
  void unschedulableStacksTimeOutTogether() {
    String error =
        wait(stack("a", UNSCHEDULABLE), stack("b", UNSCHEDULABLE), stack("c", UNSCHEDULABLE));
    assertThat(error.lines().filter(line -> line.contains("is not making progress"))).hasSize(3);
    assertThat(seconds()).isEqualTo(StabilityTracker.IDLE_TIMEOUT.toSeconds());
  }

  @Test
  void waitsLongerWhileTaskInAnotherStackIsStopping() {
    ProgressView stopping = with(UNSCHEDULABLE, Map.of("stopping", true));
    assertThat(wait(stack("a", stopping), stack("b", UNSCHEDULABLE, 60, RUNNING)).lines())
        .containsExactly(
            "service a is not making progress: 1/1 is pending: no suitable node", CONTINUES);
  }

  @Test
  void reportsEachUnconvergedStackOnTimeout() {
    assertThat(wait(stack("a", STARTING), stack("b", RUNNING), stack("c", STARTING)).lines())
        .containsExactly(
            "timed out after 300 s: service a has not converged: 1/1 is starting",
            "service c has not converged: 1/1 is starting",
            CONTINUES);
  }

  @Test
  void warnsAboutProblemThatDoesNotPreventConvergence() {
    ConvergenceCheck check =
        check(List.of(stack("web", with(RUNNING, Map.of("warning", "port 80 is in use")))));
    assertThat(waits.await(Duration.ofMinutes(1), check)).isEmpty();
    assertThat(check.warnings()).containsExactly("service web: port 80 is in use");
  }
}
