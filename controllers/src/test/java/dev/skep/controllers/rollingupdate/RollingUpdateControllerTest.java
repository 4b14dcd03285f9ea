package dev.skep.controllers.rollingupdate;

import static dev.skep.controllers.rollingupdate.UpdateFixtures.MONITOR_PERIOD;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.NEW_IMAGE;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.RESTART;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.UPDATE;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.WEB;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.reportNewestTask;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.runningService;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.startNewTask;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.status;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.model.UpdateStatus.State;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.slots.SlotId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the order and pace of rolling updates. See docs/internals/swarm-semantics.md#updates. */
class RollingUpdateControllerTest {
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

  @Test
  void waitsForReplacementIfNodeStopsNewTaskBeforeItRuns() {
    ClusterFixture fixture =
        runningService(2).updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
    fixture.reportTask(fixture.oldestTask("web", 1), TaskState.SHUTDOWN);
    Task first = fixture.newestTask("web", 1);
    fixture.placeTask(first, "b", TaskState.READY).reportTask(first, TaskState.SHUTDOWN);

    fixture.reconcile(UPDATE, WEB);

    assertThat(fixture.tasks("web")).contains("2 running@a");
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
  void doesNotUpdateSlotsWhileScaleDownIsPending() {
    ClusterFixture fixture =
        runningService(3)
            .updateService("web", NEW_IMAGE, SpecModifier.replicas(2))
            .reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web")).containsExactly("1 running@a", "2 running@a", "3 running@a");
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
