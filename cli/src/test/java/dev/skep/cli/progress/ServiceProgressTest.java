package dev.skep.cli.progress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.model.ReasonCode;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.TaskFailureView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.SimulatedWaits;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServiceProgressTest {
  private static final Instant START = Instant.parse("2026-11-20T12:00:00Z");

  private static final HealthView HEALTH = HealthView.progressing("Starting", "", START);

  private static ServiceView service(String mode, long desired, long completed) {
    return new ServiceView(
        "s1", "web", "", mode, 0, desired, completed, 4, 0, 0, 0, "web:1", List.of(), Map.of(), 1,
        5_000, "", null, null, null, HEALTH, false, 1, START, START);
  }

  /** Returns the progress of a single-replica service whose update is in the given state. */
  private static ServiceProgress updated(String state, String message, TaskView... tasks) {
    return updated(state, message, null, tasks);
  }

  /**
   * Returns the progress of a single-replica service with the given update state and change
   * outcome.
   */
  private static ServiceProgress updated(
      String state, String message, ServiceView.@Nullable Outcome outcome, TaskView... tasks) {
    ServiceView view =
        new ServiceView(
            "s1",
            "web",
            "",
            "replicated",
            0,
            1,
            0,
            0,
            0,
            0,
            0,
            "web:1",
            List.of(),
            Map.of(),
            1,
            5_000,
            "",
            null,
            new ServiceView.Update(state, START, null, message, null),
            outcome,
            HEALTH,
            false,
            1,
            START,
            START);
    return ServiceProgress.of(view, List.of(tasks));
  }

  @Test
  void showsRollbackAndItsReason() {
    ServiceProgress progress =
        updated(
            "rollback_started",
            "manually requested rollback",
            task("web.1", 1, "running", "starting", ""));
    assertThat(ProgressFormatter.format(progress, "", ""))
        .containsExactly(
            "rollback: manually requested rollback",
            "overall progress: rolling back update: 0 out of 1 tasks",
            "1/1: starting");
  }

  @Test
  void showsWaitReasonOfUpdateThatHasNotStarted() {
    ServiceView view =
        new ServiceView(
            "s1",
            "web",
            "",
            "replicated",
            0,
            1,
            0,
            0,
            0,
            0,
            0,
            "web:1",
            List.of(),
            Map.of(),
            1,
            5_000,
            "update: waiting for service db to start (0 of 1 tasks started)",
            null,
            null,
            null,
            HEALTH,
            false,
            1,
            START,
            START);
    assertThat(ProgressFormatter.format(ServiceProgress.of(view, List.of(stale("web.1"))), "", ""))
        .containsExactly(
            "overall progress: 0 out of 1 tasks",
            "update: waiting for service db to start (0 of 1 tasks started)");
  }

  private static TaskView task(String name, int age, String desired, String state, String error) {
    return task(name, age, desired, state, error, "");
  }

  private static TaskView task(
      String name, int age, String desired, String state, String error, String waitingOn) {
    return new TaskView(
        name + "-" + age,
        name,
        "s1",
        "web",
        "",
        1,
        "n1",
        "node-1",
        "web:1",
        desired,
        state,
        START,
        "",
        error,
        waitingOn,
        waitingOn.startsWith("waiting for the health check")
            ? ReasonView.of(ReasonCode.HEALTH_CHECK_PENDING.of(waitingOn))
            : null,
        List.of(),
        "",
        0,
        true,
        START.minusSeconds(age),
        false);
  }

  private static TaskView stale(String name) {
    TaskView task = task(name, 50, "running", "running", "");
    return new TaskView(
        task.id(),
        name,
        "s1",
        "web",
        "",
        1,
        "n1",
        "node-1",
        "web:0",
        "running",
        "running",
        START,
        "",
        "",
        "",
        null,
        List.of(),
        "",
        0,
        false,
        task.createdAt(),
        false);
  }

  private static ServiceProgress of(long desired, TaskView... tasks) {
    return ServiceProgress.of(service("replicated", desired, 0), List.of(tasks));
  }

  @Test
  void countsRunningSlotsAndShowsMissingSlotsAsEmpty() {
    ServiceProgress progress =
        of(
            3,
            task("web.1", 1, "running", "running", ""),
            task("web.4", 1, "running", "preparing", ""));
    assertThat(progress.done()).isEqualTo(1);
    assertThat(ProgressFormatter.format(progress, "", ""))
        .containsExactly(
            "overall progress: 1 out of 3 tasks",
            "1/3: running   node-1",
            "2/3: preparing",
            "3/3:");
  }

  @Test
  void omitsExcessTasksDuringScaleDown() {
    ServiceProgress progress =
        of(
            1,
            task("web.1", 1, "running", "running", ""),
            task("web.2", 2, "running", "running", ""));
    assertThat(ProgressFormatter.format(progress, "", ""))
        .containsExactly("overall progress: 1 out of 1 tasks", "1/1: running   node-1");
  }

  @Test
  void ignoresTaskWithOutdatedSpec() {
    ServiceProgress progress = of(1, stale("web.1"));
    assertThat(progress.isDone()).isFalse();
    assertThat(progress.isStuck()).isFalse();
    assertThat(ProgressFormatter.format(progress, "", "")).contains("1/1:");
  }

  @Test
  void showsPreviousFailureWhileReplacementStarts() {
    ServiceProgress progress =
        of(
            1,
            task("web.1", 9, "shutdown", "failed", "task: non-zero exit (3)"),
            task("web.1", 1, "ready", "ready", ""));
    assertThat(ProgressFormatter.format(progress, "", ""))
        .contains("1/1: ready     task: non-zero exit (3)");
    assertThat(progress.isStuck()).isFalse();
  }

  @Test
  void slotWithoutReplacementIsStuckUnlessCompleted() {
    assertThat(of(1, task("web.1", 1, "shutdown", "failed", "exit (1)")).isStuck()).isTrue();
    ServiceProgress completed = of(1, task("web.1", 1, "shutdown", "complete", ""));
    assertThat(completed.isStuck()).isFalse();
    assertThat(completed.isDone()).isTrue();
  }

  @Test
  void ignoresTasksBeingRemoved() {
    ServiceProgress progress =
        of(
            1,
            task("web.1", 1, "running", "running", ""),
            task("web.2", 1, "remove", "running", ""));
    assertThat(progress.isDone()).isTrue();
    assertThat(progress.slots()).hasSize(1);
  }

  @Test
  void jobIsDoneWhenAllCompletionsAreReached() {
    ServiceProgress progress = ServiceProgress.of(service("replicated-job", 2, 3), List.of());
    assertThat(ProgressFormatter.format(progress, "", ""))
        .containsExactly("job progress: 3 out of 4 complete");
    assertThat(ServiceProgress.of(service("replicated-job", 2, 4), List.of()).isDone()).isTrue();
  }

  @Test
  void labelsGlobalServiceSlotsByNode() {
    ServiceProgress progress =
        ServiceProgress.of(
            service("global", 1, 0), List.of(task("web.n1", 1, "running", "starting", "")));
    assertThat(ProgressFormatter.format(progress, "", ""))
        .containsExactly("overall progress: 0 out of 1 tasks", "node-1: starting");
  }

  private static final ServiceProgress RUNNING = of(1, task("web.1", 1, "running", "running", ""));
  private static final ServiceProgress STARTING =
      of(1, task("web.1", 1, "running", "starting", ""));
  private static final ServiceProgress FAILED =
      of(1, task("web.1", 1, "shutdown", "failed", "task: non-zero exit (1)"));

  private final ByteArrayOutputStream output = new ByteArrayOutputStream();
  private final SimulatedWaits waits = new SimulatedWaits();

  /** Waits, and returns the error message, or an empty string if the services converged. */
  private String wait(Supplier<List<ServiceProgress>> poll, Duration timeout) {
    ProgressDisplay display =
        new PlainDisplay(new PrintStream(output, false, StandardCharsets.UTF_8));
    TaskFailureView details = new TaskFailureView("", "cold", List.of("up"), "");
    return waits.await(timeout, new ConvergenceCheck(List.of(poll), display, _ -> details));
  }

  private String output() {
    return output.toString(StandardCharsets.UTF_8);
  }

  /**
   * Returns a supplier that yields the given poll results in order and then repeats the last one.
   */
  @SafeVarargs
  @SuppressWarnings("varargs") // List.of only copies the array.
  private static Supplier<List<ServiceProgress>> polls(Supplier<ServiceProgress>... polls) {
    Queue<Supplier<ServiceProgress>> remaining = new ArrayDeque<>(List.of(polls));
    return () -> List.of((remaining.size() > 1 ? remaining.remove() : remaining.element()).get());
  }

  @Test
  void convergesAfterMonitorPeriod() {
    assertThat(wait(polls(() -> STARTING, () -> RUNNING), Duration.ofMinutes(1))).isEmpty();
    assertThat(waits.elapsed()).isBetween(Duration.ofSeconds(5), Duration.ofMillis(5_300));
    assertThat(output())
        .isEqualTo(
            """
            overall progress: 0 out of 1 tasks
            1/1: starting
            overall progress: 1 out of 1 tasks
            1/1: running   node-1
            verify: Waiting 5 seconds to verify that tasks are stable...
            verify: Waiting 4 seconds to verify that tasks are stable...
            verify: Waiting 3 seconds to verify that tasks are stable...
            verify: Waiting 2 seconds to verify that tasks are stable...
            verify: Waiting 1 second to verify that tasks are stable...
            verify: Service converged
            """);
  }

  @Test
  void taskFailureRestartsMonitorPeriod() {
    wait(polls(() -> RUNNING, () -> STARTING, () -> RUNNING), Duration.ofMinutes(1));
    assertThat(output().split("Waiting 5 seconds", -1)).hasSize(3);
  }

  @Test
  void reportsUnconvergedSlotOnTimeout() {
    assertThat(wait(polls(() -> STARTING), Duration.ofSeconds(3)))
        .startsWith(
            "timed out after 3 s: service web has not converged: 0 out of 1 tasks are in the desired"
                + " state; 1/1 is starting")
        .endsWith(SimulatedWaits.CONTINUES);
  }

  @Test
  void timeoutNamesPendingHealthCheck() {
    String reason = "waiting for the health check: its command exited with code 1";
    ServiceProgress progress = of(1, task("web.1", 1, "running", "starting", "", reason));
    assertThat(progress.isIdle()).isFalse();
    assertThat(wait(polls(() -> progress), Duration.ofSeconds(3)))
        .contains("1/1 is starting: " + reason);
  }

  @Test
  void timeoutShowsOutputOfPendingHealthCheck() {
    TaskView task = task("web.1", 1, "running", "starting", "", "waiting for the health check");
    assertThat(wait(polls(() -> of(1, task)), Duration.ofMinutes(1)))
        .startsWith("timed out after 60 s")
        .contains(
            """
            Task web.1 (web.1-1) is starting on node-1:
              waiting for the health check
              Health check output:
                cold
              Last log lines:
                up\
            """);
  }

  @Test
  void stopsWaitingWhenServiceCannotConverge() {
    assertThat(wait(polls(() -> STARTING, () -> FAILED), Duration.ofHours(1)))
        .startsWith(
            "service web cannot converge: 0 out of 1 tasks are in the desired state; 1/1 is"
                + " failed: task: non-zero exit (1)")
        .doesNotContain(SimulatedWaits.CONTINUES);
    assertThat(waits.elapsed()).isLessThan(Duration.ofSeconds(3));
  }

  @Test
  void keepsWaitingThroughTransientDaemonError() {
    Supplier<ServiceProgress> noQuorum =
        () -> {
          throw new DaemonException(ErrorResponse.of(ErrorResponse.NO_QUORUM, "no leader"));
        };
    assertThat(wait(polls(noQuorum, noQuorum, () -> RUNNING), Duration.ofMinutes(1))).isEmpty();
    assertThat(waits.err()).containsOnlyOnce("no leader (retrying)");
  }

  @Test
  void outageDoesNotCountTowardMonitorPeriod() {
    Supplier<ServiceProgress> unavailable =
        () -> {
          if (waits.elapsed().toSeconds() < 30) {
            throw new DaemonException(ErrorResponse.of(ErrorResponse.NO_QUORUM, "no leader"));
          }
          return RUNNING;
        };
    assertThat(wait(polls(() -> RUNNING, unavailable), Duration.ofMinutes(1))).isEmpty();
    assertThat(waits.elapsed()).isGreaterThanOrEqualTo(Duration.ofSeconds(35));
  }

  @Test
  void stopsWaitingOnPermanentError() {
    Supplier<ServiceProgress> notFound =
        () -> {
          throw new DaemonException(ErrorResponse.of(ErrorResponse.NOT_FOUND, "stack x not found"));
        };
    assertThatThrownBy(() -> wait(polls(notFound), Duration.ofMinutes(1)))
        .hasMessageContaining("not found");
  }

  @Test
  void redrawsTerminalInPlace() {
    TerminalDisplay display =
        new TerminalDisplay(new PrintStream(output, false, StandardCharsets.UTF_8));
    display.show(List.of(STARTING), "");
    output.reset();
    display.show(List.of(RUNNING), ProgressFormatter.verifying(Duration.ofSeconds(5)));
    assertThat(output())
        .isEqualTo(
            "\u001b[?7l\u001b[2A"
                + "\r\u001b[2Koverall progress: 1 out of 1 tasks\n"
                + "\r\u001b[2K1/1: running   node-1\n"
                + "\r\u001b[2Kverify: Waiting 5 seconds to verify that tasks are stable...\n"
                + "\u001b[?7h");
    output.reset();
    display.show(List.of(RUNNING), "");
    assertThat(output())
        .startsWith("\u001b[?7l\u001b[3A")
        .endsWith("\r\u001b[2K\n\u001b[1A\u001b[?7h");
  }

  /** The outcome of the change determines the result, not the current state of the service. */
  @ParameterizedTest
  @CsvSource({
    "failed, update rolled back, service web cannot converge: update rolled back",
    "paused, update paused, service web cannot converge: update paused (retry with 'skep service"
        + " update web')",
    "superseded, superseded by revision 3, service web did not finish this change: superseded by"
        + " revision 3"
  })
  void failedOrSupersededChangeDoesNotConvergeEvenIfTasksRun(
      String state, String message, String reason) {
    TaskView running = task("web.1", 1, "running", "running", "");
    ServiceView.Outcome outcome = new ServiceView.Outcome(state, message, true, null);
    ServiceProgress progress = updated("completed", "rollback completed", outcome, running);
    assertThat(wait(polls(() -> progress), Duration.ofHours(1)))
        .startsWith(reason)
        .doesNotContain(SimulatedWaits.CONTINUES);
  }

  @Test
  void completedChangeConvergesDespiteLaterUpdate() {
    ServiceView.Outcome outcome = new ServiceView.Outcome("completed", "", true, null);
    ServiceProgress done = updated("updating", "update in progress", outcome, stale("web.1"));
    assertThat(wait(polls(() -> done), Duration.ofHours(1))).isEmpty();
    assertThat(waits.elapsed()).isZero();
  }

  /** While an update is paused, some tasks may run the new spec and others the old one. */
  @Test
  void countsOldAndNewTasksWhenScalingDuringPausedUpdate() {
    ServiceView.Outcome scaled = new ServiceView.Outcome("current", "", false, null);
    ServiceProgress progress = updated("paused", "update paused due to x", scaled, stale("web.1"));
    assertThat(wait(polls(() -> progress), Duration.ofHours(1))).isEmpty();
  }

  @Test
  void stopsWaitingWhenServiceIsRemoved() {
    assertThat(wait(polls(() -> ServiceProgress.removed("web")), Duration.ofHours(1)))
        .startsWith("service web did not finish this change: the service was removed")
        .doesNotContain(SimulatedWaits.CONTINUES);
  }

  @Test
  void waitsForManualRollback() {
    ServiceProgress rollingBack =
        updated(
            "rollback_started",
            "manually requested rollback",
            task("web.1", 1, "running", "running", ""));
    assertThat(wait(polls(() -> rollingBack), Duration.ofMinutes(1))).isEmpty();
  }

  /** Returns an unassigned task with the given pending reason. */
  private static TaskView unplaced(String name, String reason) {
    return waiting(name, "", reason);
  }

  private static TaskView waiting(String name, String node, String reason) {
    return new TaskView(
        name + "-w",
        name,
        "s1",
        "web",
        "",
        1,
        node,
        node,
        "web:1",
        "running",
        "pending",
        START,
        "",
        "",
        reason,
        reason.startsWith("waiting for the health check")
            ? ReasonView.of(ReasonCode.HEALTH_CHECK_PENDING.of(reason))
            : null,
        List.of(),
        "",
        0,
        true,
        START,
        false);
  }

  private static final String NO_SUITABLE_NODE =
      "no suitable node (insufficient resources on 3 nodes)";

  @Test
  void stopsWaitingForUnschedulableTaskAfterIdleTimeout() {
    ServiceProgress stuck =
        of(2, task("web.1", 1, "running", "running", ""), unplaced("web.2", NO_SUITABLE_NODE));
    assertThat(wait(polls(() -> STARTING, () -> stuck), Duration.ofHours(1)))
        .startsWith(
            "service web is not making progress: 1 out of 2 tasks are in the desired state; 2/2"
                + " is pending: "
                + NO_SUITABLE_NODE)
        .endsWith(SimulatedWaits.CONTINUES);
    assertThat(waits.elapsed())
        .isBetween(StabilityTracker.IDLE_TIMEOUT, StabilityTracker.IDLE_TIMEOUT.plusMillis(400));
  }

  private static TaskView rejected(String name, int age) {
    TaskView task = task(name, age, "shutdown", "rejected", "no such user: www");
    return new TaskView(
        task.id(),
        name,
        "s1",
        "web",
        "",
        1,
        "n1",
        "node-1",
        "web:1",
        "shutdown",
        "rejected",
        START,
        "preparing",
        task.error(),
        "",
        null,
        List.of(),
        "",
        0,
        true,
        task.createdAt(),
        true);
  }

  /**
   * A rejected task is retried indefinitely because it could succeed on another node, so the CLI
   * needs a separate timeout for rejections.
   */
  @Test
  void stopsWaitingAfterRepeatedRejections() {
    ServiceProgress next =
        of(1, rejected("web.1", 9), task("web.1", 1, "running", "preparing", ""));
    ServiceProgress rejectedAgain =
        of(1, rejected("web.1", 9), rejected("web.1", 5), unplaced("web.1", ""));
    assertThat(wait(polls(() -> next, () -> rejectedAgain, () -> next), Duration.ofHours(1)))
        .startsWith(
            "service web cannot converge: 0 out of 1 tasks are in the desired state; 1/1 is"
                + " preparing: no such user: www")
        .endsWith(SimulatedWaits.CONTINUES);
    assertThat(waits.elapsed())
        .isBetween(
            StabilityTracker.REJECTION_TIMEOUT, StabilityTracker.REJECTION_TIMEOUT.plusMillis(400));
  }

  @Test
  void convergesWhenReplacementOfRejectedTaskRuns() {
    ServiceProgress rejected =
        of(1, rejected("web.1", 9), task("web.1", 1, "running", "preparing", ""));
    ServiceProgress running =
        of(1, rejected("web.1", 9), task("web.1", 1, "running", "running", ""));
    assertThat(wait(polls(() -> rejected, () -> running), Duration.ofHours(1))).isEmpty();
  }

  /** An update that tolerates failures has finished, and the slot still runs its previous task. */
  @Test
  void doesNotWaitForSlotAbandonedByUpdate() {
    ServiceProgress abandoned =
        of(1, stale("web.1"), task("web.1", 1, "shutdown", "failed", "task: non-zero exit (3)"));
    assertThat(wait(polls(() -> abandoned), Duration.ofHours(1)))
        .startsWith(
            "service web cannot converge: 0 out of 1 tasks are in the desired state; 1/1 is"
                + " failed: task: non-zero exit (3)")
        .doesNotContain(SimulatedWaits.CONTINUES);
  }

  @Test
  void doesNotWaitForSlotsQueuedBehindUnschedulableTask() {
    ServiceProgress stuck =
        of(3, unplaced("web.1", NO_SUITABLE_NODE), stale("web.2"), stale("web.3"));
    assertThat(wait(polls(() -> stuck), Duration.ofHours(1))).contains("is not making progress");
    assertThat(waits.elapsed()).isLessThan(Duration.ofSeconds(20));
  }

  @Test
  void waitsLongerWhileStoppingTaskMayFreeCapacity() {
    ServiceProgress stopping =
        of(1, task("web.1", 9, "shutdown", "running", ""), unplaced("web.1", NO_SUITABLE_NODE));
    wait(polls(() -> stopping), Duration.ofHours(1));
    assertThat(waits.elapsed())
        .isBetween(
            StabilityTracker.STOPPING_TIMEOUT, StabilityTracker.STOPPING_TIMEOUT.plusSeconds(2));
  }

  @Test
  void keepsWaitingWhileTasksStartOrAwaitDependencies() {
    ServiceProgress inProgress =
        of(2, task("web.1", 1, "running", "preparing", ""), unplaced("web.2", NO_SUITABLE_NODE));
    assertThat(wait(polls(() -> inProgress), Duration.ofMinutes(2))).startsWith("timed out after");
    ServiceProgress gated = of(1, waiting("web.1", "node-1", "waiting for service db"));
    assertThat(wait(polls(() -> gated), Duration.ofMinutes(2))).startsWith("timed out after");
  }

  @Test
  void resetsIdleTimeoutWhenPendingReasonChanges() {
    ServiceProgress one = of(1, unplaced("web.1", NO_SUITABLE_NODE));
    ServiceProgress other = of(1, unplaced("web.1", "no suitable node"));
    Supplier<List<ServiceProgress>> changing =
        () -> List.of(waits.elapsed().toSeconds() / 10 % 2 == 0 ? one : other);
    assertThat(wait(changing, Duration.ofMinutes(1))).startsWith("timed out after");
  }

  private static TaskView slotlessTask(String name, int age, String desired, String state) {
    TaskView task = task(name, age, desired, state, state.equals("failed") ? "exit (3)" : "");
    return new TaskView(
        task.id(),
        name,
        "s1",
        "web",
        "",
        0,
        "n1",
        "node-1",
        "web:1",
        desired,
        state,
        START,
        "",
        task.error(),
        "",
        null,
        List.of(),
        "",
        0,
        true,
        task.createdAt(),
        false);
  }

  @Test
  void completedJobIsDoneDespiteEarlierFailures() {
    ServiceProgress progress =
        ServiceProgress.of(
            service("replicated-job", 2, 4),
            List.of(
                slotlessTask("web.n2", 5, "shutdown", "failed"),
                slotlessTask("web.n1", 1, "complete", "complete"),
                task("web.1", 1, "complete", "complete", "")));
    assertThat(progress.isDone()).isTrue();
    assertThat(progress.slots())
        .hasSize(2)
        .allMatch(s -> s.termination() == ServiceProgress.Slot.Termination.COMPLETED);
    assertThat(new StabilityTracker().evaluate(List.of(progress), List.of(progress), START))
        .isEqualTo(new StabilityTracker.Status.Converged());
  }

  @Test
  void jobIsStuckWhenRemainingTasksAreNotRetried() {
    ServiceProgress progress =
        ServiceProgress.of(
            service("replicated-job", 2, 3),
            List.of(
                task("web.1", 1, "complete", "complete", ""),
                slotlessTask("web.n1", 1, "shutdown", "failed")));
    assertThat(progress.isStuck()).isTrue();
    assertThat(progress.firstUnconvergedSlot().orElseThrow().detail()).isEqualTo("exit (3)");
  }

  @Test
  void jobIsNotStuckWhileOtherSlotsAreRunning() {
    ServiceProgress progress =
        ServiceProgress.of(
            service("replicated-job", 1, 2),
            List.of(
                slotlessTask("web.n1", 1, "shutdown", "failed"),
                task("web.1", 1, "complete", "running", "")));
    assertThat(progress.isStuck()).isFalse();
  }

  @Test
  void updateWithoutSuitableNodeCountsAsUnplaced() {
    String reason = "update: 3 of 3 slots keep running an earlier revision: no suitable node";
    ServiceProgress progress =
        new ServiceProgress(
            "web",
            false,
            0,
            3,
            List.of(),
            Duration.ZERO,
            false,
            reason,
            "",
            ServiceProgress.ChangeOutcome.OPEN,
            List.of());
    assertThat(progress.hasUnplaced()).isTrue();
  }

  @Test
  void globalServiceIgnoresDrainedNodes() {
    ServiceProgress progress =
        ServiceProgress.of(
            service("global", 1, 0),
            List.of(
                slotlessTask("web.n1", 1, "running", "running"),
                slotlessTask("web.n2", 1, "shutdown", "shutdown"),
                slotlessTask("web.n3", 1, "shutdown", "running")));
    assertThat(progress.isDone()).isTrue();
    assertThat(progress.total()).isEqualTo(1);
  }

  @Test
  void globalServiceIsNotDoneUntilTasksExist() {
    assertThat(ServiceProgress.of(service("global", 3, 0), List.of()).isDone()).isFalse();
    assertThat(ServiceProgress.of(service("global-job", 3, 0), List.of()).isDone()).isFalse();
  }
}
