package dev.skep.admission.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.Id;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.validation.rules.ServiceRules;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests scaling, removing and rolling back individual services. */
class ServiceAdmissionTest {
  private static AdmissionFixture web(long replicas) {
    return AdmissionFixture.empty().and(Samples.create(Samples.spec("web", replicas)));
  }

  private static AdmissionFixture.Operation scale(String service, long replicas) {
    return (current, request) -> ServiceAdmission.scale(current, request, service, replicas);
  }

  private static final AdmissionFixture.Operation REMOVE_WEB =
      (current, request) -> ServiceAdmission.remove(current, request, "web");

  @Test
  void scalingCreatesRevisionThatDiffersOnlyInReplicas() {
    AdmissionFixture fixture = web(2);
    Service before = fixture.service("web");
    ServiceSpec spec = fixture.spec("web");
    AdmittedRequest admitted = fixture.request(scale("web", 5));
    Service after = fixture.service("web");
    assertThat(AdmissionFixture.describeChanges(admitted)).containsExactly("service web updated");
    assertThat(fixture.spec("web")).isEqualTo(spec.withMode(new Mode.Replicated(5)));
    assertThat(after.number()).isEqualTo(2);
    assertThat(after.previousRevision()).isEqualTo(before.revision());
    assertThat(fixture.lastEvent().message()).isEqualTo("root@test: scaled to 5 replicas");
  }

  @Test
  void scalingToZeroIsAllowed() {
    AdmissionFixture fixture = web(2);
    fixture.request(scale("web", 0));
    assertThat(fixture.spec("web").replicas()).isEqualTo(OptionalLong.of(0));
  }

  @Test
  void scalingToCurrentCountChangesNothing() {
    AdmittedRequest admitted = web(2).request(scale("web", 2));
    assertThat(admitted.changesNothing()).isTrue();
    assertThat(admitted.transaction().preconditions()).isEmpty();
    assertThat(AdmissionFixture.describeChanges(admitted)).containsExactly("service web unchanged");
    assertThat(admitted.changed()).isEmpty();
  }

  @Test
  void rejectsNegativeOrExcessiveReplicaCount() {
    assertThat(web(2).rejection(scale("web", -1)))
        .isEqualTo(new Rejection.Invalid("Number of replicas must be non-negative"));
    assertThat(web(2).rejection(scale("web", ServiceRules.MAX_REPLICAS + 1)))
        .isEqualTo(
            new Rejection.Invalid("service web: 1000001 replicas exceed the limit of 1000000"));
  }

  @Test
  void rejectsScalingGlobalService() {
    AdmissionFixture fixture =
        AdmissionFixture.empty()
            .and(Samples.create(Samples.spec("each", 1).withMode(new Mode.Global())));
    assertThat(fixture.rejection(scale("each", 3)))
        .isEqualTo(
            new Rejection.Invalid("scale can only be used with replicated or replicated-job mode"));
  }

  @Test
  void scalingJobChangesTotalCompletions() {
    ServiceSpec job = Samples.spec("job", 1).withMode(new Mode.ReplicatedJob(2, 4));
    AdmissionFixture fixture = AdmissionFixture.empty().and(Samples.create(job));
    fixture.request(scale("job", 6));
    assertThat(fixture.spec("job").mode()).isEqualTo(new Mode.ReplicatedJob(2, 6));
  }

  @Test
  void scalingJobFromZeroAlsoSetsConcurrency() {
    ServiceSpec job = Samples.spec("job", 1).withMode(new Mode.ReplicatedJob(0, 0));
    AdmissionFixture fixture = AdmissionFixture.empty().and(Samples.create(job));
    fixture.request(scale("job", 3));
    assertThat(fixture.spec("job").mode()).isEqualTo(new Mode.ReplicatedJob(3, 3));
  }

  @Test
  void jobRollbackDoesNotStartRollingUpdate() {
    ServiceSpec job = Samples.spec("job", 1).withMode(new Mode.ReplicatedJob(2, 4));
    AdmissionFixture fixture = AdmissionFixture.empty().and(Samples.create(job));
    fixture.request(scale("job", 6));
    fixture.request((state, request) -> ServiceAdmission.rollback(state, request, "job"));
    assertThat(fixture.spec("job")).isEqualTo(job);
    assertThat(fixture.service("job").update()).isNull();
  }

  @Test
  void cannotScaleOrRemoveUnknownOrRemovedService() {
    AdmissionFixture fixture = web(2);
    assertThat(fixture.rejection(scale("wed", 3)))
        .isEqualTo(new Rejection.NotFound("service wed not found", "; did you mean 'web'?"));
    fixture.request(REMOVE_WEB);
    Rejection notFound = new Rejection.NotFound("service web not found");
    assertThat(fixture.rejection(scale("web", 3))).isEqualTo(notFound);
    assertThat(fixture.rejection(REMOVE_WEB)).isEqualTo(notFound);
  }

  @Test
  void removalFreesServiceNameBeforeTasksAreDeleted() {
    AdmissionFixture fixture = web(1);
    fixture.and(List.of(new Mutation.Put(Samples.task("web", 1))));
    Service before = fixture.service("web");
    AdmittedRequest admitted = fixture.request(REMOVE_WEB);
    assertThat(AdmissionFixture.describeChanges(admitted)).containsExactly("service web removed");
    Service removing = fixture.state().service(before.id()).orElseThrow();
    assertThat(removing.removingSince()).isEqualTo(fixture.state().time());
    assertThat(fixture.state().serviceByName("web")).isEmpty();
    assertThat(fixture.state().tasksOfService(before.id())).hasSize(1);
    fixture.apply(AdmissionFixture.services(AdmissionFixture.inStack("web", 1)));
    assertThat(fixture.service("web").id()).isNotEqualTo(before.id());
  }

  @Test
  void detectsConflictBetweenConcurrentScaleRequests() {
    AdmissionFixture fixture = web(1);
    AdmittedRequest stale = fixture.evaluate(scale("web", 3));
    fixture.request(scale("web", 2));
    assertThat(fixture.commit(stale.transaction()))
        .isInstanceOf(TransactionOutcome.Conflicted.class);
    assertThat(fixture.spec("web").replicas()).isEqualTo(OptionalLong.of(2));
  }

  private static final AdmissionFixture.Operation ROLL_BACK =
      (current, request) -> ServiceAdmission.rollback(current, request, "web");

  @Test
  void secondRollbackUndoesFirst() {
    AdmissionFixture fixture = web(2);
    fixture.request(scale("web", 5));
    AdmittedRequest admitted = fixture.request(ROLL_BACK);
    assertThat(AdmissionFixture.describeChanges(admitted)).containsExactly("service web updated");
    assertThat(fixture.spec("web").replicas()).isEqualTo(OptionalLong.of(2));
    assertThat(fixture.service("web").number()).isEqualTo(3);
    assertThat(Objects.requireNonNull(fixture.service("web").update()).state())
        .isEqualTo(UpdateStatus.State.ROLLBACK_STARTED);
    assertThat(fixture.service("web").update().message()).isEqualTo("manually requested rollback");
    fixture.request(ROLL_BACK);
    assertThat(fixture.spec("web").replicas()).isEqualTo(OptionalLong.of(5));
  }

  @Test
  void rejectsRollbackWithoutPreviousSpec() {
    AdmissionFixture fixture = web(1);
    assertThat(fixture.rejection(ROLL_BACK))
        .isEqualTo(
            new Rejection.FailedPrecondition(
                "service " + fixture.service("web").id() + " does not have a previous spec",
                "Service web has no earlier configuration to roll back to. To change it, use"
                    + " 'skep service update' or 'skep apply'."));
  }

  @Test
  void rollsBackServiceOnPredefinedNetwork() {
    ServiceSpec spec = SpecModifier.networks("host").apply(Samples.spec("web", 1));
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.request((state, request) -> ServiceAdmission.create(state, request, spec));
    fixture.request(scale("web", 2));
    fixture.request(ROLL_BACK);
    assertThat(fixture.spec("web")).isEqualTo(spec);
  }

  @Test
  void rejectsRollbackToPortNowUsedByAnotherService() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(AdmissionFixture.services(AdmissionFixture.inStack("web", 1, PORT)));
    fixture.apply(AdmissionFixture.services(AdmissionFixture.inStack("web", 1)));
    fixture.apply(
        AdmissionFixture.services(
            AdmissionFixture.inStack("web", 1), AdmissionFixture.inStack("other", 1, PORT)));
    assertThat(fixture.rejection(ROLL_BACK).message())
        .startsWith("port '80' is already in use by service 'other'");
  }

  private static final ServiceSpec.PublishedPort PORT =
      new ServiceSpec.PublishedPort(
          Protocol.TCP, 80, 80, ServiceSpec.PublishedPort.PublishMode.INGRESS);

  @Test
  void scalingDoesNotInterruptUpdateInProgress() {
    AdmissionFixture fixture = web(2);
    Service service = fixture.service("web");
    UpdateStatus update = UpdateStatus.updating(service.revision(), fixture.state().time(), 2);
    fixture.and(List.of(new Mutation.ReportUpdate(service.id(), update)));
    fixture.request(scale("web", 5));
    assertThat(fixture.service("web").update())
        .isEqualTo(update.withRevision(fixture.service("web").revision()));
  }

  /**
   * If scaling changed the rollback target, a failed update would roll back to the failing spec.
   */
  @ParameterizedTest
  @EnumSource(
      value = UpdateStatus.State.class,
      names = {"UPDATING", "PAUSED"})
  void scalingDuringUpdateKeepsRollbackTarget(UpdateStatus.State state) {
    AdmissionFixture fixture = web(2);
    Id good = fixture.service("web").revision();
    fixture.request((current, request) ->
        ServiceAdmission.update(current, request, "web", SpecModifier.image("web:2")::apply));
    Service service = fixture.service("web");
    UpdateStatus update = UpdateStatus.updating(service.revision(), fixture.state().time(), 2);
    fixture.and(
        List.of(
            new Mutation.ReportUpdate(
                service.id(),
                state == UpdateStatus.State.PAUSED
                    ? update.paused(ReasonCode.TASK_FAILED.of(Samples.id("task"), ""))
                    : update)));
    fixture.request(scale("web", 5));
    assertThat(fixture.service("web").previousRevision()).isEqualTo(good);
  }

  @ParameterizedTest
  @EnumSource(
      value = FailureAction.class,
      names = {"PAUSE", "ROLLBACK"})
  void automaticRollbackNeverTargetsAPausedUpdate(FailureAction onFailure) {
    AdmissionFixture fixture = web(2);
    Id good = fixture.service("web").revision();
    fixture.request(update(SpecModifier.image("web:2")));
    Service failed = fixture.service("web");
    UpdateStatus paused =
        UpdateStatus.updating(failed.revision(), fixture.state().time(), 2)
            .paused(ReasonCode.TASK_FAILED.of(Samples.id("task"), ""));
    fixture.and(List.of(new Mutation.ReportUpdate(failed.id(), paused)));

    fixture.request(update(SpecModifier.image("web:3"), SpecModifier.onFailure(onFailure, 0)));

    assertThat(fixture.service("web").previousRevision())
        .isEqualTo(onFailure == FailureAction.ROLLBACK ? good : failed.revision());
  }

  @Test
  void automaticRollbackNeverTargetsAnUpdateThatIsStillBeingChecked() {
    AdmissionFixture fixture = web(2);
    Id good = fixture.service("web").revision();
    SpecModifier rollsBack = SpecModifier.onFailure(FailureAction.ROLLBACK, 0);
    fixture.request(update(SpecModifier.image("web:2")));
    UpdateStatus watched =
        UpdateStatus.updating(fixture.service("web").revision(), fixture.state().time(), 2)
            .withPhase(UpdateStatus.Phase.ROLLING);
    fixture.and(List.of(new Mutation.ReportUpdate(fixture.service("web").id(), watched)));

    fixture.request(update(SpecModifier.image("web:3"), rollsBack));

    assertThat(fixture.service("web").previousRevision()).isEqualTo(good);
  }

  /**
   * Covers an update that has not started yet, for example because it is waiting for a dependency.
   */
  @Test
  void scalingBeforeUpdateStartsKeepsRollbackTarget() {
    AdmissionFixture fixture = web(2);
    Service before = fixture.service("web");
    Task task =
        Task.pending(
            Samples.id("task"),
            before.id(),
            before.revision(),
            new SlotKey(1, null),
            TaskState.RUNNING);
    fixture.and(List.of(new Mutation.Put(task)));
    fixture.request((current, request) ->
        ServiceAdmission.update(current, request, "web", SpecModifier.image("web:2")::apply));
    fixture.request(scale("web", 5));
    assertThat(fixture.service("web").previousRevision()).isEqualTo(before.revision());
  }

  private static AdmissionFixture.Operation update(SpecModifier... traits) {
    return (current, request) ->
        ServiceAdmission.update(
            current, request, "web", spec -> SpecModifier.applyAll(spec, traits));
  }

  private static final AdmissionFixture.Operation ROLLBACK =
      (current, request) -> ServiceAdmission.rollback(current, request, "web");

  private static AdmissionFixture pausedUpdate() {
    AdmissionFixture fixture = web(2);
    fixture.request(update(SpecModifier.image("web:2")));
    Service service = fixture.service("web");
    UpdateStatus paused =
        UpdateStatus.updating(service.revision(), fixture.state().time(), 2)
            .paused(ReasonCode.TASK_FAILED.of(Samples.id("task"), ""));
    return fixture.and(List.of(new Mutation.ReportUpdate(service.id(), paused)));
  }

  /** Unlike skep, Swarm resumes a paused update on scaling, which stops another healthy task. */
  @Test
  void scalingDoesNotResumePausedUpdate() {
    AdmissionFixture fixture = pausedUpdate();
    fixture.request(scale("web", 5));
    assertThat(Objects.requireNonNull(fixture.service("web").update()).isPaused()).isTrue();
    fixture.request(update(SpecModifier.onFailure(UpdatePolicy.FailureAction.CONTINUE, 0)));
    assertThat(fixture.service("web").update())
        .as("changing the update policy retries the update")
        .isNull();
  }

  /**
   * Rolling back a label change must not replace tasks. A completed migration, for example, must
   * not run again.
   */
  @Test
  void rollbackWithUnchangedTaskSpecDoesNotReplaceTasks() {
    AdmissionFixture fixture = web(2);
    long rollout = fixture.service("web").rollout();
    fixture.request(scale("web", 5));
    fixture.request(ROLLBACK);
    assertThat(fixture.service("web").rollout()).isEqualTo(rollout);
    assertThat(Objects.requireNonNull(fixture.service("web").update()).startedAt())
        .isEqualTo(fixture.state().time());
  }

  @Test
  void rollbackRevertsScalingEvenAfterForcedUpdate() {
    AdmissionFixture fixture = web(2);
    fixture.request(scale("web", 5));
    fixture.request(update(SpecModifier.forceUpdate()));
    long rollout = fixture.service("web").rollout();
    fixture.request(ROLLBACK);
    assertThat(fixture.spec("web").replicas()).isEqualTo(OptionalLong.of(2));
    assertThat(fixture.service("web").rollout()).isEqualTo(rollout);
  }

  @Test
  void rollbackAfterScalingRevertsOnlyReplicaCount() {
    AdmissionFixture fixture = web(2);
    fixture.request(update(SpecModifier.image("web:2")));
    fixture.request(scale("web", 5));
    fixture.request(ROLLBACK);
    assertThat(fixture.spec("web").replicas()).isEqualTo(OptionalLong.of(2));
    assertThat(fixture.spec("web").task().container().image()).isEqualTo("web:2");
  }

  @Test
  void rollbackKeepsReplicaCountSetDuringUpdate() {
    ServiceSpec before = web(2).spec("web");
    AdmissionFixture fixture = pausedUpdate();
    fixture.request(scale("web", 5));
    fixture.request(ROLLBACK);
    assertThat(fixture.spec("web")).isEqualTo(before.withMode(new Mode.Replicated(5)));
  }

  /**
   * After a forced update, rolling back to the immediately preceding spec would have no visible
   * effect.
   */
  @Test
  void forcedUpdateKeepsRollbackTarget() {
    AdmissionFixture fixture = web(2);
    Id first = fixture.service("web").revision();
    fixture.request(update(SpecModifier.image("web:2")));
    fixture.request(update(SpecModifier.forceUpdate()));
    fixture.request(update(SpecModifier.forceUpdate()));
    assertThat(fixture.service("web").previousRevision()).isEqualTo(first);
  }
}
