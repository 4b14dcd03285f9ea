package dev.skep.controllers.rollingupdate;

import static dev.skep.controllers.rollingupdate.UpdateFixtures.NEW_IMAGE;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.RESTART;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.UPDATE;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.WEB;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.runningService;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.startNewTask;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.status;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.Event;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.StatusCause;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.docker.TaskResponse;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.health.BudgetForecast;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.slots.BudgetMember;
import dev.skep.controllers.slots.DisruptionBudget;
import dev.skep.controllers.slots.SlotId;
import dev.skep.controllers.task.StartDeadlineController;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests how readiness and hooks hold and fail rolling updates. */
class UpdateReadinessTest {
  private static ClusterFixture updating(SpecModifier... modifiers) {
    ClusterFixture fixture = runningService(2, modifiers);
    fixture.finalizeUpgrade();
    return fixture.updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
  }

  private static void report(ClusterFixture fixture, int slot, TaskState state, StatusCause cause) {
    if (fixture.newestTask("web", slot).node() == null) {
      fixture.placeTask(fixture.newestTask("web", slot), "b", TaskState.STARTING);
    }
    Task task = fixture.newestTask("web", slot);
    fixture
        .apply(
            new Mutation.ReportTask(
                task.id(), task.node(), Task.Status.of(state, "not ready").withCause(cause)))
        .reconcile(UPDATE, WEB);
  }

  private static HealthView health(ClusterFixture fixture) {
    return new ClusterHealth(fixture.state(), fixture.now()).of(fixture.service("web"));
  }

  @Test
  void releaseThatNeverBecomesReadyPausesAndStopsNoTask() {
    ClusterFixture fixture = updating(SpecModifier.startFirst());
    report(fixture, 1, TaskState.STARTING, StatusCause.NOT_READY);
    assertThat(health(fixture).is(HealthView.PROGRESSING)).isTrue();

    report(fixture, 1, TaskState.STARTING, StatusCause.READINESS_TIMED_OUT);
    fixture
        .advanceTime(Duration.ofDays(1))
        .assertSettled(
            new StartDeadlineController(StartDeadlineController.Timeouts.defaults()),
            new SlotId(WEB, 1));

    assertThat(status(fixture).message())
        .matches("update paused due to task .*, which is not ready");
    assertThat(fixture.tasks("web")).containsExactly("1 running@a", "1 starting@b", "2 running@a");
  }

  @Test
  void timeoutTriggersTheFailureAction() {
    ClusterFixture rollback = updating(SpecModifier.onFailure(FailureAction.ROLLBACK, 0));
    report(rollback, 1, TaskState.STARTING, StatusCause.READINESS_TIMED_OUT);
    assertThat(status(rollback).awaitsRollback()).isTrue();

    ClusterFixture tolerant = updating(SpecModifier.onFailure(FailureAction.CONTINUE, 0));
    report(tolerant, 1, TaskState.STARTING, StatusCause.READINESS_TIMED_OUT);
    assertThat(tolerant.oldestTask("web", 2).shouldRun()).isFalse();
  }

  @Test
  void lostReadinessHoldsTheOldTaskAndTheNextSlotAndTheCompletion() {
    ClusterFixture fixture = startNewTask(updating(SpecModifier.startFirst()), 1);
    report(fixture, 1, TaskState.RUNNING, StatusCause.NOT_READY);
    assertThat(fixture.tasks("web")).containsExactly("1 running@a", "1 running@b", "2 running@a");
    assertThat(health(fixture).reason()).isEqualTo("NotReady");

    fixture.reportTask(fixture.newestTask("web", 1), TaskState.RUNNING).reconcile(UPDATE, WEB);
    assertThat(fixture.state().events().map(Event::message))
        .contains(
            "is not serving on node b: not ready",
            "is serving on node b: the readiness check passes");
    startNewTask(fixture, 2).reconcile(UPDATE, WEB).advanceTime(Duration.ofMinutes(1));
    report(fixture, 2, TaskState.RUNNING, StatusCause.NOT_READY);
    assertThat(fixture.waitReason(WEB)).endsWith("waiting for slot 2 to become ready");

    fixture.reportTask(fixture.newestTask("web", 2), TaskState.RUNNING).reconcile(UPDATE, WEB);
    assertThat(status(fixture).isCompleted()).isTrue();
  }

  @Test
  void drainWaitsForAMemberThatHasOnlyJustLostItsReadiness() {
    ClusterFixture fixture = ClusterFixture.nodes("a", "b");
    fixture.finalizeUpgrade();
    fixture
        .service("web", 2, spec -> spec.withDisruption(new DisruptionSpec(1, "")))
        .tasks("web", "1 running@a", "2 running@b")
        .advanceTime(Duration.ofHours(1));
    report(fixture, 1, TaskState.RUNNING, StatusCause.NOT_READY);
    Instant lost = fixture.now();
    assertThat(health(fixture).since()).isEqualTo(lost);

    assertThat(
            new BudgetForecast(fixture.state(), lost).findDrainObstacle(fixture.node("b"), false))
        .isEmpty();
    assertThat(
            new BudgetForecast(fixture.state(), lost.plus(BudgetMember.SETTLE_TIME))
                .findDrainObstacle(fixture.node("b"), false))
        .isPresent();
  }

  @Test
  void replacementWaitsForThePreStopHooksOfItsPredecessor() {
    List<LifecycleHook> hooks = List.of(LifecycleHook.of(List.of("stop"), Duration.ofMinutes(5)));
    ClusterFixture fixture =
        updating(spec ->
            spec.withTask(spec.task().withContainer(spec.task().container().withPreStop(hooks))));

    fixture.advanceTime(Duration.ofMinutes(5)).reconcile(RESTART, new SlotId(WEB, 1));
    assertThat(fixture.newestTask("web", 1).desired()).isEqualTo(TaskState.READY);
    fixture.advanceTime(Duration.ofMinutes(1)).reconcile(RESTART, new SlotId(WEB, 1));
    assertThat(fixture.newestTask("web", 1).desired()).isEqualTo(TaskState.RUNNING);
  }

  @Test
  void dockerApiShowsLostReadinessAsTheErrorOfATask() {
    ClusterFixture fixture = startNewTask(updating(SpecModifier.startFirst()), 1);
    report(fixture, 1, TaskState.RUNNING, StatusCause.NOT_READY);
    var response =
        TaskResponse.of(
            fixture.state(),
            fixture.newestTask("web", 1),
            OptionalLong.empty(),
            spec -> spec,
            _ -> {
              throw new AssertionError("the task has no networks");
            });
    assertThat(response.at("Status").at("Err").text()).isEqualTo("not ready");
  }

  @Test
  void budgetDescribesAMemberThatAwaitsItsFirstCheckAsNotReady() {
    ClusterFixture fixture = updating(spec -> spec.withDisruption(new DisruptionSpec(1, "")));
    report(fixture, 1, TaskState.STARTING, StatusCause.NOT_READY);
    DisruptionBudget budget = DisruptionBudget.of(fixture.state(), WEB).orElseThrow();
    assertThat(budget.whyBlocked(List.of(fixture.oldestTask("web", 2))).orElseThrow().message())
        .endsWith("web.1 (not ready)");
  }
}
