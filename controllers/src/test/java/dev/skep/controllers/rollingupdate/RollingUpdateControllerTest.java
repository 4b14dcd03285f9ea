package dev.skep.controllers.rollingupdate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.ContainerStatus;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.model.TaskSpec.RestartPolicy.Condition;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.UpdateStatus.State;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.ContainerId;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.rollback.RollbackController;
import dev.skep.controllers.service.ReplicatedServiceController;
import dev.skep.controllers.slots.SlotId;
import dev.skep.controllers.task.RestartController;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests rolling updates and their failure handling. See docs/internals/swarm-semantics.md#updates.
 */
class RollingUpdateControllerTest {
  private static final RollingUpdateController UPDATE = new RollingUpdateController();
  private static final RollbackController ROLLBACK = new RollbackController();
  private static final RestartController RESTART = new RestartController();
  private static final Id WEB = Samples.id("web");
  private static final SpecModifier NEW_IMAGE = SpecModifier.image("web:2");
  private static final Duration MONITOR_PERIOD = Duration.ofSeconds(5);

  private static ClusterFixture runningService(int replicas, SpecModifier... modifiers) {
    ClusterFixture fixture = ClusterFixture.nodes("a", "b").service("web", replicas, modifiers);
    for (int slot = 1; slot <= replicas; slot++) {
      fixture.tasks("web", slot + " running@a");
    }
    return fixture;
  }

  private static UpdateStatus status(ClusterFixture fixture) {
    return Objects.requireNonNull(fixture.service("web").update());
  }

  /**
   * Reports the old task of a slot as stopped if it was shut down, then assigns the newest task and
   * reports it as running.
   */
  private static ClusterFixture startNewTask(ClusterFixture fixture, int slot) {
    Task old = fixture.oldestTask("web", slot);
    if (old.desired() == TaskState.SHUTDOWN) {
      fixture.reportTask(old, TaskState.SHUTDOWN);
    }
    Task task = fixture.newestTask("web", slot);
    fixture
        .placeTask(task, "b", TaskState.READY)
        .apply(new Mutation.SetDesiredState(task.id(), TaskState.RUNNING));
    return fixture.reportTask(fixture.newestTask("web", slot), TaskState.RUNNING);
  }

  private static ClusterFixture reportNewestTask(
      ClusterFixture fixture, int slot, TaskState taskState) {
    return fixture.reportTask(fixture.newestTask("web", slot), taskState);
  }

  @Test
  void keepsOnlyNewestOfTwoRunningTasksInSlot() {
    ClusterFixture fixture = runningService(1).tasks("web", "1 running@b").reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web")).containsExactly("1 running@a -> shutdown", "1 running@b");
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void changeOutsideTaskConfigDoesNotReplaceTasks(String description, SpecModifier change) {
    runningService(2).updateService("web", change).assertSettled(UPDATE, WEB);
  }

  static Stream<Arguments> changeOutsideTaskConfigDoesNotReplaceTasks() {
    return Stream.of(
        arguments("service labels", SpecModifier.labels(Map.of("team", "x"))),
        arguments("update settings", SpecModifier.parallelism(7)));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void taskConfigChangeReplacesTask(String description, SpecModifier change) {
    ClusterFixture fixture = runningService(1).updateService("web", change).reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a -> shutdown", "1 pending -> ready");
    assertThat(fixture.newestTask("web", 1).revision())
        .isEqualTo(fixture.service("web").revision());
  }

  static Stream<Arguments> taskConfigChangeReplacesTask() {
    return Stream.of(
        arguments("image", SpecModifier.image("web:2")),
        arguments(
            "placement", SpecModifier.placement(new Placement(List.of(), List.of(), 1, List.of()))),
        arguments("constraints", SpecModifier.constraints("node.hostname != a")),
        arguments("published port", SpecModifier.hostPort(80)),
        arguments("forced update", SpecModifier.forceUpdate()));
  }

  @ParameterizedTest(name = "parallelism {0} updates {1} of 3 slots concurrently")
  @CsvSource({"1, 1", "2, 2", "3, 3", "7, 3", "0, 3"})
  void parallelismLimitsConcurrentSlotsAndZeroMeansUnlimited(int parallelism, int concurrent) {
    ClusterFixture fixture =
        runningService(3, SpecModifier.parallelism(parallelism))
            .updateService("web", SpecModifier.image("web:2"));
    fixture.reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web").stream().filter(line -> line.endsWith(" pending -> ready")))
        .hasSize(concurrent);
    fixture.assertSettled(UPDATE, WEB);
  }

  @Test
  void updatesNextSlotOnceNewTaskIsRunning() {
    ClusterFixture fixture =
        runningService(2).updateService("web", SpecModifier.image("web:2")).reconcile(UPDATE, WEB);
    assertThat(fixture.waitReason(WEB))
        .isEqualTo(
            "update: 1 of 2 slots still run an earlier revision; waiting for slot 1 to start");
    fixture.reportTask(fixture.oldestTask("web", 1), TaskState.SHUTDOWN);
    fixture
        .placeTask(fixture.newestTask("web", 1), "b", TaskState.READY)
        .assertSettled(UPDATE, WEB);

    fixture.apply(
        new Mutation.SetDesiredState(fixture.newestTask("web", 1).id(), TaskState.RUNNING));
    fixture.reportTask(fixture.newestTask("web", 1), TaskState.RUNNING).reconcile(UPDATE, WEB);

    assertThat(fixture.tasks("web"))
        .containsExactly(
            "1 shutdown@a -> shutdown",
            "1 running@b",
            "2 running@a -> shutdown",
            "2 pending -> ready");
    assertThat(fixture.waitReason(WEB)).isEmpty();
  }

  @Test
  void updatesNonRunningSlotsFirstWithoutWaiting() {
    ClusterFixture fixture =
        runningService(1).updateService("web", SpecModifier.replicas(2)).tasks("web", "2 pending");
    fixture.updateService("web", SpecModifier.image("web:2")).reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a", "2 pending -> shutdown", "2 pending");
  }

  /**
   * The old task in slot 2 fails on its own, and the restart controller replaces it with a task of
   * the current spec.
   */
  @Test
  void updateIsNotCompleteWhileSlotAwaitsReplacement() {
    ClusterFixture fixture =
        runningService(2).updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
    startNewTask(fixture, 1).advanceTime(MONITOR_PERIOD);
    reportNewestTask(fixture, 2, TaskState.FAILED).reconcile(UPDATE, WEB);
    assertThat(status(fixture).state()).isEqualTo(State.UPDATING);
    fixture.reconcile(RESTART, new SlotId(WEB, SlotKey.numbered(2))).advanceTime(MONITOR_PERIOD);
    startNewTask(fixture, 2).advanceTime(MONITOR_PERIOD).reconcile(UPDATE, WEB);
    assertThat(status(fixture).state()).isEqualTo(State.COMPLETED);
  }

  @Test
  void reportsUpdateInProgressAndThenCompleted() {
    ClusterFixture fixture =
        runningService(1).updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
    assertThat(status(fixture).state()).isEqualTo(State.UPDATING);
    assertThat(status(fixture).message()).isEqualTo("update in progress");

    startNewTask(fixture, 1).reconcile(UPDATE, WEB);
    assertThat(status(fixture).state())
        .as("state during the monitor period")
        .isEqualTo(State.UPDATING);
    Plan monitoring = fixture.plan(UPDATE, WEB);
    assertThat(monitoring.requeueAt()).contains(fixture.now().plus(MONITOR_PERIOD));

    fixture.advanceTime(MONITOR_PERIOD).reconcile(UPDATE, WEB);
    assertThat(status(fixture).state()).isEqualTo(State.COMPLETED);
    assertThat(status(fixture).message()).isEqualTo("update completed");
    assertThat(status(fixture).completedAt()).isEqualTo(fixture.now());
    fixture.assertSettled(UPDATE, WEB);
  }

  @Test
  void changeWithoutNewTasksSetsNoUpdateStatus() {
    ClusterFixture fixture =
        runningService(1)
            .updateService("web", SpecModifier.labels(Map.of("a", "b")))
            .reconcile(UPDATE, WEB);
    assertThat(fixture.service("web").update()).isNull();
  }

  @Test
  void waitsForUpdateDelayBeforeNextSlot() {
    ClusterFixture fixture =
        runningService(2, SpecModifier.delay(Duration.ofSeconds(20)))
            .updateService("web", NEW_IMAGE);
    fixture.reconcile(UPDATE, WEB);
    startNewTask(fixture, 1);

    Plan waiting = fixture.plan(UPDATE, WEB);
    assertThat(waiting.requeueAt()).contains(fixture.now().plusSeconds(20));
    assertThat(fixture.commit(waiting).tasks("web")).contains("2 running@a");
    assertThat(fixture.waitReason(WEB))
        .endsWith("slot 1 to start and for the update delay to elapse");

    fixture.advanceTime(Duration.ofSeconds(20)).reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web")).contains("2 running@a -> shutdown", "2 pending -> ready");
  }

  @Test
  void startFirstKeepsOldTaskUntilNewTaskRuns() {
    ClusterFixture fixture =
        runningService(1, SpecModifier.startFirst())
            .updateService("web", NEW_IMAGE)
            .reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web")).containsExactly("1 running@a", "1 pending");
    fixture
        .placeTask(fixture.newestTask("web", 1), "b", TaskState.STARTING)
        .assertSettled(UPDATE, WEB);

    reportNewestTask(fixture, 1, TaskState.RUNNING).reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web")).containsExactly("1 running@a -> shutdown", "1 running@b");
  }

  @Test
  void startFirstStopsOldTaskImmediatelyIfItIsNotRunning() {
    ClusterFixture fixture = ClusterFixture.nodes("a").service("web", 1, SpecModifier.startFirst());
    fixture.tasks("web", "1 preparing@a").updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web"))
        .containsExactly("1 preparing@a -> shutdown", "1 pending -> ready");
  }

  @Test
  void specChangeDuringStartFirstUpdateKeepsRunningTask() {
    ClusterFixture fixture =
        runningService(1, SpecModifier.startFirst())
            .updateService("web", NEW_IMAGE)
            .reconcile(UPDATE, WEB);
    fixture.updateService("web", SpecModifier.image("web:3")).reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a", "1 pending -> shutdown", "1 pending");
  }

  @Test
  void keepsOldTaskRunningWhileFailedStartFirstTaskIsReplaced() {
    ClusterFixture fixture =
        runningService(
                1, SpecModifier.startFirst(), SpecModifier.onFailure(FailureAction.CONTINUE, 0))
            .updateService("web", NEW_IMAGE)
            .reconcile(UPDATE, WEB);
    fixture
        .placeTask(fixture.newestTask("web", 1), "b", TaskState.FAILED)
        .reconcile(RESTART, new SlotId(WEB, 1));
    fixture.advanceTime(Duration.ofSeconds(5)).reconcile(RESTART, new SlotId(WEB, 1));
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a", "1 failed@b -> shutdown", "1 pending");
  }

  @Test
  void taskThatFailsBeforeRunningPausesUpdate() {
    ClusterFixture fixture =
        runningService(3).updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
    fixture.reportTask(fixture.oldestTask("web", 1), TaskState.SHUTDOWN);
    Task failed = fixture.newestTask("web", 1);
    fixture.placeTask(failed, "b", TaskState.REJECTED).reconcile(UPDATE, WEB);

    assertThat(status(fixture).state()).isEqualTo(State.PAUSED);
    assertThat(status(fixture).message())
        .isEqualTo("update paused due to failure or early termination of task " + failed.id());
    assertThat(fixture.waitReason(WEB)).isEqualTo(status(fixture).message());
    fixture.advanceTime(Duration.ofHours(1)).assertSettled(UPDATE, WEB);
    assertThat(fixture.tasks("web")).contains("2 running@a", "3 running@a");
  }

  @Test
  void waitsForReplacementIfNodeIsDrainedBeforeNewTaskRuns() {
    ClusterFixture fixture =
        runningService(2).updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
    fixture.reportTask(fixture.oldestTask("web", 1), TaskState.SHUTDOWN);
    Task first = fixture.newestTask("web", 1);
    fixture.placeTask(first, "b", TaskState.PREPARING).node("b", Node.Availability.DRAIN);
    fixture.reconcile(RESTART, new SlotId(WEB, 1)).reportTask(first, TaskState.SHUTDOWN);
    fixture.advanceTime(Duration.ofMinutes(1)).assertSettled(UPDATE, WEB);
    assertThat(fixture.tasks("web")).contains("2 running@a");
  }

  /**
   * Covers a task that another controller shut down first, for example because its node went down.
   */
  @Test
  void countsFailureInSlotThatIsNoLongerInUse() {
    ClusterFixture fixture =
        runningService(3).updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
    Task failed = fixture.newestTask("web", 1);
    fixture.placeTask(failed, "b", TaskState.REJECTED);
    fixture
        .apply(new Mutation.SetDesiredState(failed.id(), TaskState.SHUTDOWN))
        .reconcile(UPDATE, WEB);
    assertThat(status(fixture).state()).isEqualTo(State.PAUSED);
  }

  @Test
  void loweringFailureRatioCountsEarlierFailures() {
    ClusterFixture fixture =
        runningService(
                4, SpecModifier.parallelism(2), SpecModifier.onFailure(FailureAction.PAUSE, 0.25))
            .updateService("web", NEW_IMAGE)
            .reconcile(UPDATE, WEB);
    startNewTask(fixture, 1);
    reportNewestTask(fixture, 1, TaskState.FAILED).reconcile(UPDATE, WEB);
    UpdateStatus before = status(fixture);
    fixture.updateService("web", SpecModifier.onFailure(FailureAction.PAUSE, 0));
    fixture
        .put(
            fixture
                .service("web")
                .withUpdate(before.withRevision(fixture.service("web").revision())))
        .reconcile(UPDATE, WEB);
    assertThat(before.state()).isEqualTo(State.UPDATING);
    assertThat(status(fixture).state()).isEqualTo(State.PAUSED);
  }

  @ParameterizedTest(name = "{0} after running for {1} s: {2}")
  @CsvSource({
    "FAILED,   5, PAUSED",
    "COMPLETE, 5, PAUSED",
    "FAILED,   6, COMPLETED",
    "SHUTDOWN, 1, UPDATING"
  })
  void taskThatExitsWithinMonitorPeriodCountsAsFailure(
      TaskState taskState, int seconds, State state) {
    ClusterFixture fixture =
        startNewTask(runningService(1).updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB), 1);
    fixture.advanceTime(Duration.ofSeconds(seconds));
    reportNewestTask(fixture, 1, taskState).reconcile(UPDATE, WEB);
    assertThat(status(fixture).state()).isEqualTo(state);
  }

  @Test
  void earlyFailureCountsEvenIfReportedAfterMonitorPeriod() {
    ClusterFixture fixture =
        startNewTask(runningService(2).updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB), 1);
    fixture.advanceTime(Duration.ofMinutes(1));
    Task failed = fixture.newestTask("web", 1);
    ContainerStatus container =
        new ContainerStatus(ContainerId.of("c1"), 0, 3, Duration.ofMillis(40));
    Task.Status status = Task.Status.of(TaskState.FAILED, "failed").withContainer(container);
    fixture
        .apply(new Mutation.ReportTask(failed.id(), failed.node(), status))
        .reconcile(UPDATE, WEB);
    assertThat(status(fixture).state()).isEqualTo(State.PAUSED);
    assertThat(fixture.tasks("web")).contains("2 running@a");
  }

  @Test
  void toleratesFailuresUpToMaxFailureRatio() {
    ClusterFixture fixture =
        runningService(
                4, SpecModifier.parallelism(0), SpecModifier.onFailure(FailureAction.PAUSE, 0.25))
            .updateService("web", NEW_IMAGE)
            .reconcile(UPDATE, WEB);
    startNewTask(fixture, 1);
    reportNewestTask(fixture, 1, TaskState.FAILED).reconcile(UPDATE, WEB);
    assertThat(status(fixture).state()).isEqualTo(State.UPDATING);
    assertThat(status(fixture).failed()).containsExactly(fixture.newestTask("web", 1).id());
    fixture.advanceTime(Duration.ofSeconds(1)).assertSettled(UPDATE, WEB);

    startNewTask(fixture, 2);
    reportNewestTask(fixture, 2, TaskState.FAILED).reconcile(UPDATE, WEB);
    assertThat(status(fixture).state()).isEqualTo(State.PAUSED);
  }

  @Test
  void continueActionUpdatesAllSlotsDespiteFailures() {
    ClusterFixture fixture =
        runningService(2, SpecModifier.onFailure(FailureAction.CONTINUE, 0))
            .updateService("web", NEW_IMAGE)
            .reconcile(UPDATE, WEB);
    for (int slot = 1; slot <= 2; slot++) {
      startNewTask(fixture, slot);
      reportNewestTask(fixture, slot, TaskState.FAILED).reconcile(UPDATE, WEB);
    }
    fixture.advanceTime(MONITOR_PERIOD).reconcile(UPDATE, WEB);
    assertThat(status(fixture).state()).isEqualTo(State.COMPLETED);
  }

  private static ClusterFixture withRollbackStarted() {
    ClusterFixture fixture =
        runningService(2, SpecModifier.onFailure(FailureAction.ROLLBACK, 0))
            .updateService("web", NEW_IMAGE);
    fixture.reconcile(UPDATE, WEB).reportTask(fixture.oldestTask("web", 1), TaskState.SHUTDOWN);
    return fixture
        .placeTask(fixture.newestTask("web", 1), "b", TaskState.FAILED)
        .reconcile(UPDATE, WEB)
        .reconcile(ROLLBACK, WEB);
  }

  @Test
  void rollbackActionRestoresPreviousSpecOnFailure() {
    ClusterFixture fixture = withRollbackStarted();
    assertThat(fixture.state().spec(WEB).orElseThrow().task().container().image())
        .isEqualTo(Samples.spec("web", 1).task().container().image());
    assertThat(fixture.service("web").number()).isEqualTo(3);
    assertThat(fixture.service("web").previousRevision())
        .as("previous revision after a rollback")
        .isNull();
    assertThat(status(fixture).state()).isEqualTo(State.ROLLBACK_STARTED);
    assertThat(status(fixture).message())
        .isEqualTo(
            "update rolled back due to failure or early termination of task "
                + fixture.newestTask("web", 1).id());
  }

  @Test
  void rollbackReplacesOnlyUpdatedTasksAndCompletes() {
    ClusterFixture fixture = withRollbackStarted();
    fixture.reconcile(RESTART, new SlotId(WEB, 1)).advanceTime(MONITOR_PERIOD);
    fixture.reconcile(RESTART, new SlotId(WEB, 1)).reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web")).contains("2 running@a");
    startNewTask(fixture, 1)
        .reconcile(UPDATE, WEB)
        .advanceTime(MONITOR_PERIOD)
        .reconcile(UPDATE, WEB);
    assertThat(status(fixture).state()).isEqualTo(State.ROLLBACK_COMPLETED);
    assertThat(status(fixture).message()).isEqualTo("rollback completed");
    fixture.assertSettled(UPDATE, WEB);
  }

  @Test
  void failedRollbackPausesInsteadOfRollingBackAgain() {
    ClusterFixture fixture = withRollbackStarted();
    fixture
        .reconcile(RESTART, new SlotId(WEB, 1))
        .advanceTime(MONITOR_PERIOD)
        .reconcile(RESTART, new SlotId(WEB, 1));
    Task failed = fixture.newestTask("web", 1);
    fixture.placeTask(failed, "b", TaskState.FAILED).reconcile(UPDATE, WEB);
    assertThat(status(fixture).state()).isEqualTo(State.ROLLBACK_PAUSED);
    assertThat(status(fixture).message())
        .isEqualTo("rollback paused due to failure or early termination of task " + failed.id());
    fixture.assertSettled(UPDATE, WEB);
  }

  /**
   * Simulates a user rerunning the same deployment pipeline. The restart controller had already
   * replaced the failed task when the update was rolled back, and that replacement must not count
   * as an attempt of the new update.
   */
  @Test
  void retriesRolledBackUpdateWhenRequestedAgain() {
    SlotId slot = new SlotId(WEB, 1);
    ClusterFixture fixture =
        runningService(
                1, SpecModifier.startFirst(), SpecModifier.onFailure(FailureAction.ROLLBACK, 0))
            .updateService("web", NEW_IMAGE)
            .reconcile(UPDATE, WEB);
    fixture.placeTask(fixture.newestTask("web", 1), "b", TaskState.FAILED).reconcile(RESTART, slot);
    fixture
        .reconcile(UPDATE, WEB)
        .reconcile(ROLLBACK, WEB)
        .reconcile(UPDATE, WEB)
        .advanceTime(MONITOR_PERIOD)
        .reconcile(UPDATE, WEB);
    assertThat(status(fixture).state()).isEqualTo(State.ROLLBACK_COMPLETED);

    fixture.updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
    assertThat(status(fixture).state()).isEqualTo(State.UPDATING);
    assertThat(fixture.tasks("web")).contains("1 running@a").last().isEqualTo("1 pending");
  }

  @Test
  void reportsStalledSlotWhenNewTaskCannotRestart() {
    ClusterFixture fixture =
        runningService(
                1,
                SpecModifier.startFirst(),
                SpecModifier.onFailure(FailureAction.CONTINUE, 0),
                SpecModifier.restart(Condition.NONE))
            .updateService("web", NEW_IMAGE)
            .reconcile(UPDATE, WEB);
    fixture
        .placeTask(fixture.newestTask("web", 1), "b", TaskState.FAILED)
        .reconcile(RESTART, new SlotId(WEB, 1));
    fixture.advanceTime(MONITOR_PERIOD).reconcile(UPDATE, WEB).reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web")).containsExactly("1 running@a", "1 failed@b -> shutdown");
    assertThat(fixture.waitReason(WEB))
        .isEqualTo(
            "update: an earlier revision is still running in slot 1 because the new task failed and"
                + " the restart policy allows no further attempts");
    fixture.assertSettled(UPDATE, WEB);
    fixture.updateService("web", SpecModifier.image("web:3")).reconcile(UPDATE, WEB);
    assertThat(fixture.waitReason(WEB)).isEmpty();
  }

  /** As in Swarm, a slot keeps a task that already matches the spec. */
  @ParameterizedTest(name = "new task is {0}")
  @ValueSource(strings = {"running@b", "preparing@b", "failed@b -> shutdown"})
  void revertingStartFirstUpdateKeepsOldTaskThatStillRuns(String newTask) {
    ClusterFixture fixture =
        runningService(1, SpecModifier.startFirst())
            .updateService("web", NEW_IMAGE)
            .tasks("web", "1 " + newTask);
    fixture.updateService(
        "web", SpecModifier.image(Samples.spec("web", 1).task().container().image()));
    fixture.reconcile(UPDATE, WEB).reconcile(UPDATE, WEB).assertSettled(UPDATE, WEB);
    assertThat(fixture.tasks("web"))
        .hasSize(2)
        .contains("1 running@a")
        .last()
        .asString()
        .endsWith("-> shutdown");
  }

  @Test
  void newSpecChangeResumesPausedUpdate() {
    ClusterFixture fixture =
        runningService(2).updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
    fixture.reportTask(fixture.oldestTask("web", 1), TaskState.SHUTDOWN);
    fixture.placeTask(fixture.newestTask("web", 1), "b", TaskState.FAILED).reconcile(UPDATE, WEB);
    fixture.updateService("web", SpecModifier.image("web:3")).reconcile(UPDATE, WEB);
    assertThat(status(fixture).state()).isEqualTo(State.UPDATING);
    assertThat(fixture.tasks("web")).contains("2 running@a -> shutdown");
  }

  @Test
  void doesNotUpdateSlotsWhileScaleDownIsPending() {
    ClusterFixture fixture =
        runningService(3)
            .updateService("web", NEW_IMAGE, SpecModifier.replicas(2))
            .reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web")).containsExactly("1 running@a", "2 running@a", "3 running@a");
  }

  @Test
  void failureCountsIfAScaleDownRemovesTheFailedTaskFirst() {
    ClusterFixture fixture =
        runningService(2).updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
    fixture.placeTask(fixture.newestTask("web", 1), "a", TaskState.REJECTED);
    fixture.updateService("web", SpecModifier.replicas(1));
    fixture.reconcile(new ReplicatedServiceController(), WEB).reconcile(UPDATE, WEB);

    assertThat(fixture.tasks("web")).contains("2 running@a");
    assertThat(fixture.state().service(WEB).orElseThrow().update()).matches(UpdateStatus::isPaused);
  }

  @Test
  void planConflictsIfSpecChangesBeforeCommit() {
    ClusterFixture fixture = runningService(2).updateService("web", NEW_IMAGE);
    Plan stalePlan = fixture.plan(UPDATE, WEB);
    fixture.updateService("web", SpecModifier.image("web:3"));
    assertThat(fixture.tryCommit(stalePlan)).isInstanceOf(TransactionOutcome.Conflicted.class);
  }

  @Test
  void nodeFailureDuringTaskStartDoesNotBlockUpdate() {
    ClusterFixture fixture =
        runningService(2).updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
    fixture.reportTask(fixture.oldestTask("web", 1), TaskState.SHUTDOWN);
    fixture
        .placeTask(fixture.newestTask("web", 1), "b", TaskState.PREPARING)
        .node("b", Node.State.DOWN);
    fixture.reconcile(RESTART, new SlotId(WEB, 1));
    fixture.placeTask(fixture.newestTask("web", 1), "a", TaskState.RUNNING).reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web")).contains("2 running@a -> shutdown", "2 pending -> ready");
  }

  /** The previous task can be deleted together with its node, or because of a low history limit. */
  @Test
  void waitsForNewTaskEvenIfPreviousTaskWasDeleted() {
    ClusterFixture fixture =
        runningService(2).updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
    Task old = fixture.oldestTask("web", 1);
    fixture.reportTask(old, TaskState.SHUTDOWN).apply(new Mutation.Delete(Kind.TASK, old.id()));
    fixture.assertSettled(UPDATE, WEB);
    assertThat(fixture.tasks("web")).containsExactly("1 pending -> ready", "2 running@a");
  }

  /** A task can be moved to another node before the update reaches its slot. */
  @Test
  void stopsOlderOfTwoOutdatedTasksWhenNewerOneRuns() {
    ClusterFixture fixture =
        runningService(2, SpecModifier.startFirst())
            .tasks("web", "2 running@b")
            .updateService("web", NEW_IMAGE);
    fixture.reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a", "1 pending", "2 running@a -> shutdown", "2 running@b");
  }

  @Test
  void repeatedFailuresInOneSlotCountOnce() {
    ClusterFixture fixture =
        runningService(
                4, SpecModifier.parallelism(0), SpecModifier.onFailure(FailureAction.PAUSE, 0.25))
            .updateService("web", NEW_IMAGE)
            .reconcile(UPDATE, WEB);
    startNewTask(fixture, 1);
    reportNewestTask(fixture, 1, TaskState.FAILED)
        .reconcile(UPDATE, WEB)
        .reconcile(RESTART, new SlotId(WEB, 1));
    fixture.advanceTime(MONITOR_PERIOD).reconcile(RESTART, new SlotId(WEB, 1));
    startNewTask(fixture, 1);
    reportNewestTask(fixture, 1, TaskState.FAILED).reconcile(UPDATE, WEB);
    assertThat(status(fixture).state()).isEqualTo(State.UPDATING);
    assertThat(status(fixture).failed()).hasSize(1);
  }

  @Test
  void unscheduledNewSlotsDoNotBlockUpdate() {
    ClusterFixture fixture =
        runningService(2).updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
    fixture
        .updateService("web", SpecModifier.replicas(3))
        .tasks("web", "3 pending")
        .reconcile(UPDATE, WEB);
    startNewTask(fixture, 1).reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web")).contains("2 running@a -> shutdown", "2 pending -> ready");
  }
}
