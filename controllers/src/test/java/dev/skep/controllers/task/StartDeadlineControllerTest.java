package dev.skep.controllers.task;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.disruption.StopTime;
import dev.skep.controllers.slots.SlotId;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the deadlines for tasks that are stuck while starting. Swarm has no such deadlines and
 * waits indefinitely.
 */
class StartDeadlineControllerTest {
  private static final StartDeadlineController DEADLINES =
      new StartDeadlineController(StartDeadlineController.Timeouts.defaults());
  private static final SlotId FIRST_SLOT = new SlotId(Samples.id("web"), 1);
  private static final Duration ONE_MILLI = Duration.ofMillis(1);

  private static ClusterFixture withTaskInState(String state) {
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b").service("web", 2).tasks("web", "2 running@b");
    return fixture.tasks("web", "1 " + state + "@a");
  }

  @ParameterizedTest(name = "{0}: {1} min")
  @CsvSource({"assigned, 2", "accepted, 2", "preparing, 10", "starting, 10"})
  void replacesTaskThatIsStuckPastDeadline(String state, long minutes) {
    ClusterFixture fixture = withTaskInState(state);
    Duration deadline = Duration.ofMinutes(minutes);
    assertThat(fixture.plan(DEADLINES, FIRST_SLOT))
        .isEqualTo(Plan.requeueAt(fixture.now().plus(deadline)));
    fixture.advanceTime(deadline.minus(ONE_MILLI)).assertSettled(DEADLINES, FIRST_SLOT);

    fixture.advanceTime(ONE_MILLI).reconcile(DEADLINES, FIRST_SLOT);

    assertThat(fixture.tasks("web"))
        .containsExactly("1 " + state + "@a -> shutdown", "1 pending -> ready", "2 running@b");
    String reason = "start deadline exceeded: " + state + " for " + minutes + " min on node a";
    assertThat(fixture.waitReason(fixture.oldestTask("web", 1).id())).isEqualTo(reason);
    fixture.assertSettled(DEADLINES, FIRST_SLOT);
  }

  @ParameterizedTest
  @CsvSource({"ready", "running"})
  void readyAndRunningTasksHaveNoDeadline(String state) {
    ClusterFixture fixture = withTaskInState(state).advanceTime(Duration.ofDays(1));
    assertThat(fixture.plan(DEADLINES, FIRST_SLOT)).isEqualTo(Plan.empty());
  }

  @ParameterizedTest
  @EnumSource(value = Node.State.class, names = "READY", mode = EnumSource.Mode.EXCLUDE)
  void ignoresTasksOnNodeThatIsNotReady(Node.State state) {
    ClusterFixture fixture =
        withTaskInState("preparing").node("a", state).advanceTime(Duration.ofDays(1));
    fixture.assertSettled(DEADLINES, FIRST_SLOT);
  }

  @Test
  void rechecksStartingTasksWhenNodeBecomesReady() {
    ClusterFixture fixture =
        withTaskInState("preparing").node("a", Node.State.DOWN).advanceTime(Duration.ofDays(1));
    Node down = fixture.node("a");
    Change recovered = new Change.Updated(down, fixture.node("a", Node.State.READY).node("a"));

    assertThat(DEADLINES.affectedKeys(recovered, fixture.state())).containsExactly(FIRST_SLOT);
    fixture.reconcile(DEADLINES, FIRST_SLOT);
    assertThat(fixture.tasks("web")).contains("1 preparing@a -> shutdown");
  }

  @Test
  void deadlineRestartsAfterLeaderChange() {
    ClusterFixture fixture =
        withTaskInState("preparing").advanceTime(Duration.ofDays(1)).newLeader();
    assertThat(fixture.plan(DEADLINES, FIRST_SLOT))
        .isEqualTo(Plan.requeueAt(fixture.now().plus(Duration.ofMinutes(10))));
  }

  private static ClusterFixture withTimedOutTask() {
    return withTaskInState("preparing")
        .advanceTime(Duration.ofMinutes(10))
        .reconcile(DEADLINES, FIRST_SLOT);
  }

  @Test
  void schedulesReplacementOnDifferentNodeEvenIfItHasMoreTasks() {
    ClusterFixture fixture =
        withTimedOutTask().reconcile(new SchedulerController(), SchedulerController.Scope.CLUSTER);
    assertThat(fixture.tasks("web")).contains("1 assigned@b -> ready");
    assertThat(
            reportStopped(withTimedOutTask())
                .reconcile(new SchedulerController(), SchedulerController.Scope.CLUSTER)
                .tasks("web"))
        .contains("1 assigned@b -> ready");
  }

  private static ClusterFixture reportStopped(ClusterFixture fixture) {
    fixture.reportTask(fixture.oldestTask("web", 1), TaskState.SHUTDOWN);
    return fixture.reconcile(DEADLINES, FIRST_SLOT);
  }

  @Test
  void timedOutTaskIsRejectedWithReasonAfterItStops() {
    Task evicted = reportStopped(withTimedOutTask()).oldestTask("web", 1);
    assertThat(evicted.state()).isEqualTo(TaskState.REJECTED);
    assertThat(evicted.status().error())
        .isEqualTo("start deadline exceeded: preparing for 10 min on node a");
  }

  @Test
  void delaysReplacementByOneMinuteIfTimedOutTaskDoesNotStop() {
    ClusterFixture fixture =
        withTimedOutTask().reconcile(new SchedulerController(), SchedulerController.Scope.CLUSTER);
    fixture.assertSettled(new RestartController(), FIRST_SLOT);
    fixture.advanceTime(StopTime.MIN_WAIT).reconcile(new RestartController(), FIRST_SLOT);
    assertThat(fixture.tasks("web")).contains("1 assigned@b");
  }

  @Test
  void deadlineDoublesPerAttemptUpToFourTimesInitialValue() {
    ClusterFixture fixture = withTaskInState("preparing");
    for (long minutes : List.of(10L, 20L, 40L, 40L)) {
      fixture
          .advanceTime(Duration.ofMinutes(minutes).minus(ONE_MILLI))
          .assertSettled(DEADLINES, FIRST_SLOT);
      fixture.advanceTime(ONE_MILLI).reconcile(DEADLINES, FIRST_SLOT);
      assertThat(fixture.tasks("web")).contains("1 pending -> ready");
      fixture.placeTask(fixture.newestTask("web", 1), "b", TaskState.PREPARING);
    }
  }

  @Test
  void healthCheckStartPeriodExtendsDeadline() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a")
            .service("web", 1, SpecModifier.startPeriod(Duration.ofMinutes(30)));
    fixture.tasks("web", "1 starting@a");
    assertThat(fixture.plan(DEADLINES, FIRST_SLOT))
        .isEqualTo(Plan.requeueAt(fixture.now().plus(Duration.ofMinutes(40))));
  }
}
