package dev.skep.controllers.rollingupdate;

import static dev.skep.controllers.rollingupdate.UpdateFixtures.MONITOR_PERIOD;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.NEW_IMAGE;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.RESTART;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.ROLLBACK;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.UPDATE;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.WEB;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.reportNewestTask;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.runningService;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.startNewTask;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.status;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.ContainerStatus;
import dev.skep.api.model.TaskSpec.RestartPolicy.Condition;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.UpdateStatus.State;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.ContainerId;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.service.ReplicatedServiceController;
import dev.skep.controllers.slots.SlotId;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how rolling updates count failures, pause, and roll back. */
class UpdateFailureTest {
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

  @ParameterizedTest(name = "restart {0}, awaited {1}, old task {2}, new task {3}: {4}")
  @CsvSource({
    "NONE,       true,  complete, COMPLETE, COMPLETED",
    "NONE,       true,  running,  COMPLETE, COMPLETED",
    "ON_FAILURE, true,  running,  COMPLETE, COMPLETED",
    "NONE,       false, complete, COMPLETE, COMPLETED",
    "NONE,       false, failed,   COMPLETE, COMPLETED",
    "ON_FAILURE, false, complete, COMPLETE, COMPLETED",
    "NONE,       true,  complete, FAILED,   PAUSED",
    "NONE,       false, running,  COMPLETE, PAUSED",
    "ON_FAILURE, false, running,  COMPLETE, PAUSED",
    "ANY,        true,  running,  COMPLETE, PAUSED"
  })
  void earlyCompletionIsFailureOnlyIfTaskIsMeantToKeepRunning(
      Condition restart, boolean awaited, String oldTask, TaskState newTask, State state) {
    boolean running = oldTask.equals("running");
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b")
            .service("web", 1, SpecModifier.restart(restart))
            .tasks("web", running ? "1 running@a" : "1 " + oldTask + "@a -> shutdown");
    if (awaited) {
      Dependency web =
          new Dependency("web", Dependency.Condition.SERVICE_COMPLETED_SUCCESSFULLY, true, false);
      fixture.service("app", 1, SpecModifier.dependsOn(web));
    }
    fixture.updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
    if (running) {
      startNewTask(fixture, 1);
    } else {
      fixture.placeTask(fixture.newestTask("web", 1), "b", TaskState.RUNNING);
    }

    reportNewestTask(fixture, 1, newTask).reconcile(UPDATE, WEB);
    fixture.reconcile(RESTART, new SlotId(WEB, 1));
    fixture.advanceTime(MONITOR_PERIOD).reconcile(UPDATE, WEB);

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
}
