package dev.skep.controllers.slots;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Dependency.Condition;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.SpecChange;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Change;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.rollback.RollbackController;
import dev.skep.controllers.service.ReplicatedServiceController;
import dev.skep.controllers.stack.StackRevisionController;
import dev.skep.controllers.task.RestartController;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests an apply that changes a service and its dependency, whose update then fails. */
class HeldUpdateTest {
  private static final Id DB = Samples.id("db");
  private static final Id WEB = Samples.id("web");
  private static final SpecModifier IN_SHOP =
      SpecModifier.labels(Map.of(Stack.NAMESPACE_LABEL, "shop"));

  private final ClusterFixture fixture = ClusterFixture.nodes("a");
  private final List<Stack.Revision> history = new ArrayList<>();

  private void deploy(Condition condition, RolloutOutcome outcome) {
    fixture
        .service("db", 1, IN_SHOP, SpecModifier.image("db:1"))
        .tasks("db", "1 running@a")
        .service(
            "web",
            1,
            IN_SHOP,
            SpecModifier.dependsOn(new Dependency("db", condition, true, false)));
    recordApply(outcome);
  }

  private void updateBoth() {
    fixture
        .updateService("db", SpecModifier.image("db:2"))
        .updateService("web", SpecModifier.image("web:2"));
    recordApply(RolloutOutcome.PROGRESSING);
  }

  private void recordApply(RolloutOutcome outcome) {
    Map<String, Id> services =
        Map.of("db", fixture.service("db").revision(), "web", fixture.service("web").revision());
    history.add(
        new Stack.Revision(
            history.size() + 1,
            fixture.now(),
            services,
            List.of(),
            List.of(),
            List.of(),
            "",
            List.of(),
            "",
            "",
            List.of(),
            List.of(),
            new Stack.RevisionStatus(outcome, "", null)));
    Metadata meta = Metadata.of(Samples.id("shop"), "shop", Map.of());
    fixture.put(
        fixture
            .state()
            .stackByName("shop")
            .orElse(Stack.of(meta, "{}", List.of()))
            .withRevisions(history));
  }

  private void failDb() {
    Reason failure = ReasonCode.TASK_FAILED.of("t", "");
    UpdateStatus failed =
        UpdateStatus.updating(fixture.service("db").revision(), fixture.now(), 1)
            .awaitingRollback(failure);
    fixture.apply(new Mutation.ReportUpdate(DB, failed)).reconcile(new RollbackController(), DB);
  }

  private String gate() {
    return ServiceSlots.of(fixture.state(), WEB).orElseThrow().gate().message();
  }

  @ParameterizedTest
  @EnumSource(Condition.class)
  void rolledBackDependencyDoesNotReleaseNewSpec(Condition condition) {
    deploy(condition, RolloutOutcome.CONVERGED);
    updateBoth();
    failDb();
    assertThat(gate()).startsWith("waiting for service db, whose update was rolled back");

    fixture.updateService("db", SpecModifier.image("db:2"));
    recordApply(RolloutOutcome.PROGRESSING);
    failDb();
    fixture.updateService("web", SpecModifier.replicas(2));
    assertThat(gate()).as("after a retry and scaling").contains("rolled back");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void applyThatAcceptsRestoredSpecReleasesDependent(boolean restarted) {
    deploy(Condition.SERVICE_HEALTHY, RolloutOutcome.CONVERGED);
    updateBoth();
    failDb();
    if (restarted) {
      fixture.updateService("db", spec -> spec.withTask(spec.task().withForceUpdate(1)));
    }
    assertThat(gate()).contains("rolled back");
    Stack before = fixture.state().stackByName("shop").orElseThrow();
    recordApply(RolloutOutcome.PROGRESSING);
    Stack after = fixture.state().stackByName("shop").orElseThrow();

    assertThat(gate()).doesNotContain("rolled back");
    assertThat(gate().isEmpty()).as("db's task has its current spec").isEqualTo(!restarted);
    assertThat(Dependents.affectedBy(new Change.Updated(before, after), fixture.state()))
        .containsExactly(fixture.service("web"));
  }

  @Test
  void onlyAnApplyFixesARolledBackDependency() {
    deploy(Condition.SERVICE_HEALTHY, RolloutOutcome.CONVERGED);
    updateBoth();
    failDb();

    fixture.updateService("db", SpecModifier.image("db:1-debug"));
    assertThat(gate()).contains("rolled back");
    assertThat(isDbRolledBackFromFiles()).isTrue();

    fixture.reconcile(new StackRevisionController(), Samples.id("shop"));
    for (int i = 0; i <= SpecChange.MAX_HISTORY; i++) {
      fixture.updateService("db", SpecModifier.image("db:1-debug" + i));
      fixture.reconcile(new StackRevisionController(), Samples.id("shop"));
      assertThat(gate()).as("after %d further changes", i + 1).contains("rolled back");
      assertThat(isDbRolledBackFromFiles()).isTrue();
    }

    recordApply(RolloutOutcome.PROGRESSING);
    assertThat(gate()).doesNotContain("rolled back");
    assertThat(isDbRolledBackFromFiles()).isFalse();
  }

  @Test
  void directChangeOfTheDependentKeepsWaiting() {
    deploy(Condition.SERVICE_HEALTHY, RolloutOutcome.CONVERGED);
    updateBoth();
    failDb();

    fixture.updateService("web", SpecModifier.image("web:2-debug"));
    assertThat(gate()).contains("rolled back");

    recordApply(RolloutOutcome.PROGRESSING);
    assertThat(gate()).isEmpty();
  }

  @Test
  void directChangeDoesNotWaitIfTheAppliedSpecHasStarted() {
    deploy(Condition.SERVICE_HEALTHY, RolloutOutcome.CONVERGED);
    updateBoth();
    fixture.tasks("web", "1 running@a");
    failDb();

    fixture.updateService("web", SpecModifier.image("web:2-debug"));

    assertThat(gate()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(FailureAction.class)
  void dependentWaitsWhileItsDependencyCanBeRolledBack(FailureAction action) {
    deploy(Condition.SERVICE_STARTED, RolloutOutcome.CONVERGED);
    fixture.updateService("db", SpecModifier.onFailure(action, 0));
    updateBoth();
    UpdateStatus updating =
        UpdateStatus.updating(fixture.service("db").revision(), fixture.now(), 1);
    fixture.tasks("db", "1 running@a").apply(new Mutation.ReportUpdate(DB, updating));

    assertThat(gate())
        .isEqualTo(
            action == FailureAction.ROLLBACK ? "waiting for service db to finish its update" : "");

    fixture.apply(new Mutation.ReportUpdate(DB, updating.completed(fixture.now())));
    assertThat(gate()).isEmpty();
  }

  @Test
  void rollbackOfADirectChangeDoesNotRequireAnApply() {
    deploy(Condition.SERVICE_HEALTHY, RolloutOutcome.CONVERGED);
    updateBoth();
    fixture.updateService("db", SpecModifier.image("db:3"));
    failDb();

    // The rollback passes through each position of the bounded history.
    for (int i = 0; i <= SpecChange.MAX_HISTORY; i++) {
      fixture.updateService("db", SpecModifier.image("db:4." + i));
      assertThat(isDbRolledBackFromFiles()).isFalse();
    }
  }

  @Test
  void directReturnToAnEarlierSpecCountsAsARollback() {
    deploy(Condition.SERVICE_HEALTHY, RolloutOutcome.CONVERGED);
    updateBoth();

    fixture.updateService("db", SpecModifier.image("db:1"));

    assertThat(gate()).contains("rolled back");
    assertThat(isDbRolledBackFromFiles()).isTrue();
  }

  private boolean isDbRolledBackFromFiles() {
    return StackHistory.isRolledBackFromFiles(fixture.state(), fixture.service("db"));
  }

  @Test
  void rolledBackDependencyDoesNotHoldUnchangedService() {
    deploy(Condition.SERVICE_HEALTHY, RolloutOutcome.FAILED);
    fixture.updateService("db", SpecModifier.image("db:2"));
    recordApply(RolloutOutcome.PROGRESSING);
    failDb();
    assertThat(gate()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void failedMigrationIsPausedInsteadOfRunningPreviousOne(boolean awaited) {
    fixture
        .service("db", 1, SpecModifier.restart(RestartPolicy.Condition.NONE))
        .tasks("db", "1 complete@a -> shutdown")
        .updateService("db", SpecModifier.image("db:2"));
    if (awaited) {
      fixture.service(
          "web",
          1,
          SpecModifier.dependsOn(
              new Dependency("db", Condition.SERVICE_COMPLETED_SUCCESSFULLY, true, false)));
    }
    failDb();
    assertThat(fixture.service("db").hasPausedUpdate()).isTrue();
    assertThat(fixture.events()).anyMatch(event -> event.contains("one-time task would run again"));
    if (awaited) {
      assertThat(gate()).contains("update paused").doesNotContain("state complete");
    }
  }

  /** Leaves a task with the image {@code NAME:2}, while the earlier task keeps running. */
  private void attemptUpdate(String name, TaskState outcome) {
    String previous = fixture.state().spec(Samples.id(name)).orElseThrow().image().toString();
    fixture.updateService(name, SpecModifier.image(name + ":2")).tasks(name, "1 running@a");
    Task attempt = fixture.newestTask(name, 1);
    fixture
        .reportTask(attempt, outcome)
        .apply(new Mutation.SetDesiredState(attempt.id(), TaskState.SHUTDOWN));
    fixture.updateService(name, SpecModifier.image(previous));
  }

  @ParameterizedTest
  @CsvSource({"SERVICE_STARTED, FAILED", "SERVICE_COMPLETED_SUCCESSFULLY, COMPLETE"})
  void earlierAttemptOfADependencyDoesNotMeetTheCondition(Condition condition, TaskState outcome) {
    deploy(condition, RolloutOutcome.CONVERGED);
    attemptUpdate("db", outcome);

    updateBoth();

    assertThat(gate()).startsWith("waiting for service db");
  }

  @Test
  void earlierAttemptOfTheServiceNeitherOpensItsGateNorReplacesACrashedTask() {
    deploy(Condition.SERVICE_HEALTHY, RolloutOutcome.CONVERGED);
    fixture.tasks("web", "1 running@a");
    Task running = fixture.newestTask("web", 1);
    attemptUpdate("web", TaskState.FAILED);

    updateBoth();
    fixture
        .reportTask(running, TaskState.FAILED)
        .reconcile(new RestartController(), new SlotId(WEB, 1));

    assertThat(gate()).startsWith("waiting for service db");
    assertThat(fixture.state().tasksOfService(WEB).filter(Task::shouldRun))
        .extracting(Task::revision)
        .containsExactly(running.revision());
    ServiceRevision restarted = fixture.state().serviceRevision(running.revision()).orElseThrow();
    assertThat(DependencyGate.of(fixture.state(), fixture.service("web"), restarted).unmet())
        .isEmpty();
  }

  @Test
  void slotWithoutTasksRecoversPreviousSpecAndAddedSlotWaits() {
    deploy(Condition.SERVICE_HEALTHY, RolloutOutcome.CONVERGED);
    Id previous = fixture.service("web").revision();
    updateBoth();
    fixture
        .updateService("web", SpecModifier.replicas(2))
        .reconcile(new ReplicatedServiceController(), WEB);

    assertThat(fixture.tasks("web")).containsExactly("1 pending", "2 pending -> ready");
    assertThat(fixture.newestTask("web", 1).revision()).isEqualTo(previous);
    assertThat(gate()).isNotEmpty();
  }

  @Test
  void slotWithHistoryOnAnotherNodeRecoversPreviousSpec() {
    deploy(Condition.SERVICE_HEALTHY, RolloutOutcome.CONVERGED);
    Id previous = fixture.service("web").revision();
    fixture.tasks("web", "1 failed@a -> shutdown");
    updateBoth();
    fixture.reconcile(new ReplicatedServiceController(), WEB);
    assertThat(fixture.tasks("web")).contains("1 pending");
    assertThat(fixture.newestTask("web", 1).revision()).isEqualTo(previous);
  }

  @ParameterizedTest
  @CsvSource({"1, 1 pending -> ready", "2, 1 pending"})
  void interruptedSlotRecoversPreviousSpecOnlyWithAttemptsLeft(int maxAttempts, String expected) {
    deploy(Condition.SERVICE_HEALTHY, RolloutOutcome.FAILED);
    fixture.updateService("web", SpecModifier.restartAttempts(maxAttempts, Duration.ZERO));
    recordApply(RolloutOutcome.CONVERGED);
    fixture.tasks("web", "1 shutdown@a -> shutdown", "1 shutdown@a -> shutdown");

    fixture
        .updateService("db", SpecModifier.image("db:2"))
        .updateService("web", SpecModifier.restartAttempts(0, Duration.ZERO))
        .reconcile(new ReplicatedServiceController(), WEB);

    assertThat(fixture.tasks("web")).contains(expected);
  }

  @Test
  void waitingTaskOfAConvergedSpecStartsWithoutTaskHistory() {
    deploy(Condition.SERVICE_HEALTHY, RolloutOutcome.CONVERGED);
    fixture.tasks("web", "1 ready@a -> ready");
    updateBoth();
    failDb();

    fixture.reconcile(new RestartController(), new SlotId(WEB, 1));

    assertThat(fixture.tasks("web")).containsExactly("1 ready@a");
  }

  @Test
  void doesNotRecoverSpecThatNeverConverged() {
    deploy(Condition.SERVICE_HEALTHY, RolloutOutcome.FAILED);
    updateBoth();
    fixture.reconcile(new ReplicatedServiceController(), WEB);
    assertThat(fixture.tasks("web")).containsExactly("1 pending -> ready");
  }

  @Test
  void doesNotRecoverSpecThatConvergedOnlyInAnEarlierServiceWithTheSameName() {
    deploy(Condition.SERVICE_HEALTHY, RolloutOutcome.CONVERGED);
    ServiceSpec converged = fixture.state().spec(WEB).orElseThrow();
    fixture.apply(new Mutation.Delete(Kind.SERVICE, WEB));
    Id again = Samples.id("web again");
    ServiceRevision first = ServiceRevision.of(Samples.id("first"), again, 1, converged);
    ServiceRevision second =
        ServiceRevision.of(
            Samples.id("second"), again, 2, SpecModifier.image("web:2").apply(converged));
    fixture.apply(
        new Mutation.Put(first),
        new Mutation.Put(second),
        new Mutation.Put(
            Service.create(Metadata.of(again, "web", converged.labels()), first.id())
                .startRollout(second)));
    fixture.updateService("db", SpecModifier.image("db:2"));
    assertThat(ServiceSlots.of(fixture.state(), again).orElseThrow().gate().isOpen()).isFalse();
    assertThat(StackHistory.of(fixture.state(), converged).hasConvergedWith(converged)).isTrue();

    fixture.reconcile(new ReplicatedServiceController(), again);

    assertThat(fixture.state().tasksOfService(again))
        .extracting(Task::revision, Task::desired)
        .containsExactly(tuple(second.id(), TaskState.READY));
  }
}
