package dev.skep.admission.stack;

import static dev.skep.admission.AdmissionFixture.inStack;
import static dev.skep.admission.AdmissionFixture.services;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.applyset.ApplyOptions;
import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.Config;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Network;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.TaskState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests stack revision history and rollback. */
class StackHistoryTest {
  private static final Network.Spec OVERLAY =
      new Network.Spec("overlay", false, false, false, Map.of(), List.of());

  private static AdmittedRequest rollback(AdmissionFixture fixture, long to) {
    return fixture.request(rollbackOperation(OptionalLong.of(to)));
  }

  private static AdmissionFixture.Operation rollbackOperation(OptionalLong to) {
    return (state, request) -> StackAdmission.rollback(state, request, AdmissionFixture.STACK, to);
  }

  /** Returns a stack with a network, a config and one service that uses the config. */
  private static DesiredStack stackWithConfig(String image, long replicas) {
    FileReference file = new FileReference("shop_conf", null, "", "/conf", "0", "0", 0444, "");
    ServiceSpec web =
        AdmissionFixture.withContainer(
            inStack("shop_web", replicas), ContainerSpec.of(image).configs(List.of(file)).build());
    return new DesiredStack(
        AdmissionFixture.STACK,
        "image: " + image,
        List.of(web),
        List.of(new DesiredNetwork("shop_net", AdmissionFixture.stackLabels(), false, OVERLAY)),
        List.of(),
        List.of(
            new DesiredPayload("shop_conf", AdmissionFixture.stackLabels(), false, Bytes.EMPTY)));
  }

  private static StagedPayloads conf(PayloadVersion version) {
    return new StagedPayloads(Map.of(), Map.of("shop_conf", version));
  }

  private static Config conf(AdmissionFixture fixture) {
    return fixture
        .state()
        .idByName(Kind.CONFIG, "shop_conf")
        .flatMap(fixture.state()::config)
        .get();
  }

  @Test
  void revisionRecordsCallerFilesAndSummary() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    ApplyOptions files = new ApplyOptions(Optional.empty(), true, List.of("stack.yml", "prod.yml"));
    fixture.request(
        AdmissionFixture.applyOperation(
            services(inStack("shop_web", 1)), StagedPayloads.none(), files));
    fixture.request(
        AdmissionFixture.applyOperation(
            services(inStack("shop_web", 3)), StagedPayloads.none(), files));
    assertThat(fixture.stack().revisions())
        .extracting(Stack.Revision::summary)
        .containsExactly(
            "service shop_web created", "service shop_web updated (deploy.replicas: 1 → 3)");
    assertThat(fixture.stack().revisions().getLast().appliedBy()).isEqualTo("root@test");
    assertThat(fixture.stack().revisions().getLast().files())
        .containsExactly("stack.yml", "prod.yml");
  }

  @Test
  void revisionSummaryOmitsValuesThatMayBeCredentials() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(services(inStack("shop_web", 1)));
    ServiceSpec desired =
        AdmissionFixture.withContainer(
            AdmissionFixture.withLabels(inStack("shop_web", 3), Map.of("token", "hunter2")),
            ContainerSpec.of("web:2")
                .command(List.of("run", "--password=hunter2"))
                .args(List.of("hunter2"))
                .env(List.of("PASSWORD=hunter2"))
                .labels(Map.of("token", "hunter2"))
                .log(new ContainerSpec.LogDriver("splunk", Map.of("token", "hunter2")))
                .build());
    fixture.apply(services(desired));
    assertThat(fixture.stack().revisions().getLast().summary())
        .contains("deploy.replicas: 1 → 3", "image: ", "environment.PASSWORD", "logging.options")
        .doesNotContain("hunter2");
  }

  @Test
  void rollbackRestoresResourcesAndManifestAsNewRevision() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(stackWithConfig("web:1", 2), conf(fixture.stage("a")));
    ServiceSpec before = fixture.spec("shop_web");
    fixture.converge();
    fixture.apply(stackWithConfig("web:2", 5), conf(fixture.stage("b")));
    AdmittedRequest admitted = fixture.request(rollbackOperation(OptionalLong.empty()));
    assertThat(fixture.spec("shop_web")).isEqualTo(before);
    assertThat(conf(fixture).versions())
        .extracting(PayloadVersion::digest)
        .containsExactly("digest of b", "digest of a");
    assertThat(fixture.stack().manifest()).isEqualTo("image: web:1");
    assertThat(fixture.stack().revisions())
        .extracting(Stack.Revision::number)
        .containsExactly(1L, 2L, 3L);
    assertThat(fixture.stack().manifestOf(fixture.stack().revision(2).orElseThrow()))
        .isEqualTo("image: web:2");
    assertThat(fixture.stack().revisions().getLast().summary())
        .startsWith("rolled back to revision 1; ");
    assertThat(fixture.lastEvent().reason()).isEqualTo("StackRolledBack");
    assertThat(fixture.lastEvent().message())
        .isEqualTo("root@test: rolled back to revision 1; services: 1 updated; configs: 1 updated");
    assertThat(admitted.changes())
        .filteredOn(change -> change.name().equals("shop_web"))
        .allMatch(ObjectChange::rolls);
  }

  private static void applyFailing(AdmissionFixture fixture, long replicas) {
    fixture.apply(services(inStack("shop_web", replicas)));
    fixture.recordOutcome(RolloutOutcome.FAILED, "service shop_web: tasks keep failing");
  }

  private static List<String> warnings(AdmittedRequest admitted) {
    return admitted.warnings().stream().map(AdmissionWarning::message).toList();
  }

  @Test
  void defaultTargetIsTheLatestEarlierRevisionThatConverged() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(services(inStack("shop_web", 1)));
    fixture.converge();
    applyFailing(fixture, 2);
    fixture.apply(services(inStack("shop_web", 3)));
    fixture.apply(services(inStack("shop_web", 4)));
    fixture.converge();

    assertThat(warnings(fixture.request(rollbackOperation(OptionalLong.empty()))))
        .containsExactly(
            "the target is revision 1, because revision 2 failed, revision 3 was superseded");
    assertThat(fixture.spec("shop_web").replicas()).hasValue(1);
  }

  @Test
  void revisionThatDidNotConvergeMustBeSelectedExplicitly() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    applyFailing(fixture, 1);
    fixture.apply(services(inStack("shop_web", 2)));

    assertThat(fixture.rejection(rollbackOperation(OptionalLong.empty())).toString())
        .contains("no earlier revision of stack shop has converged", "--to");
    assertThat(warnings(rollback(fixture, 1)))
        .containsExactly(
            "the target did not converge; revision 1 failed: service shop_web: tasks keep failing");
  }

  /** Returns a stack whose global service is degraded unless the cluster has a node. */
  private static DesiredStack withAgent(String agentImage, String webImage) {
    return services(
        SpecModifier.image(agentImage).apply(inStack("shop_agent", 0).withMode(new Mode.Global())),
        SpecModifier.image(webImage).apply(inStack("shop_web", 0)));
  }

  @Test
  void revisionsConvergeBesideADegradedServiceThatTheyDoNotChange() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    List.of("web:1", "web:2", "web:3").forEach(image -> fixture.apply(withAgent("agent:1", image)));

    assertThat(warnings(fixture.request(rollbackOperation(OptionalLong.empty())))).isEmpty();

    assertThat(fixture.spec("shop_web").task().container().image()).isEqualTo("web:2");
    assertThat(fixture.stack().revisions())
        .extracting(revision -> revision.status().outcome())
        .startsWith(RolloutOutcome.FAILED, RolloutOutcome.CONVERGED, RolloutOutcome.CONVERGED);
  }

  @Test
  void defaultTargetDoesNotRestoreASpecThatNeverConverged() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(withAgent("agent:1", "web:1"));
    fixture.converge();
    fixture.apply(withAgent("agent:1", "web:2"));
    fixture.apply(withAgent("agent:bad", "web:2"));
    fixture.apply(withAgent("agent:bad", "web:3"));
    fixture.apply(withAgent("agent:2", "web:3"));

    assertThat(warnings(fixture.evaluate(rollbackOperation(OptionalLong.empty()))))
        .containsExactly(
            "the target is revision 2, because revision 3 failed, revision 4 has a spec of service shop_agent that never converged");
    assertThat(warnings(rollback(fixture, 4)))
        .singleElement()
        .asString()
        .endsWith("never converged");
  }

  @Test
  void revisionIsEvaluatedOnceMoreWhenItIsReplaced() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(services(inStack("shop_web", 0)));
    fixture.apply(services(inStack("shop_web", 1)));
    fixture.apply(services(inStack("shop_web", 2)));

    assertThat(fixture.stack().revisions())
        .extracting(revision -> revision.status().outcome())
        .containsExactly(
            RolloutOutcome.CONVERGED, RolloutOutcome.SUPERSEDED, RolloutOutcome.PROGRESSING);
  }

  @Test
  void failedRevisionsDoNotPushTheRollbackTargetOutOfTheHistory() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(stackWithConfig("web:1", 1), conf(fixture.stage("a")));
    fixture.converge();
    for (int replicas = 2; replicas <= Stack.MAX_REVISIONS + 2; replicas++) {
      applyFailing(fixture, replicas);
    }

    assertThat(fixture.rejection(rollbackOperation(OptionalLong.of(2))).toString())
        .contains("no longer available; the history contains revision 1 and revisions 4 to 12");
    fixture.request(rollbackOperation(OptionalLong.empty()));
    assertThat(fixture.stack().manifest()).isEqualTo("image: web:1");
  }

  private static ServiceSpec migration(String image) {
    return AdmissionFixture.withContainer(
        inStack("shop_web-pre-start-1", 1).withMode(new Mode.ReplicatedJob(1, 1)),
        ContainerSpec.of(image).build());
  }

  @Test
  void rollbackNamesTheJobsThatItSkips() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(services(migration("web:1"), inStack("shop_web", 1)));
    fixture.converge();
    fixture.apply(services(migration("web:1"), inStack("shop_web", 2)));
    assertThat(warnings(fixture.evaluate(rollbackOperation(OptionalLong.empty())))).isEmpty();

    fixture.apply(services(migration("web:2"), inStack("shop_web", 2)));
    assertThat(warnings(rollback(fixture, 1)))
        .singleElement()
        .asString()
        .startsWith("service shop_web-pre-start-1 is scaled to zero");
  }

  @Test
  void retryRunsAFailedJobAgainButAnOrdinaryApplyDoesNot() {
    AdmissionFixture fixture = AdmissionFixture.with(new Mutation.Put(Samples.node("n1")));
    ServiceSpec job = SpecModifier.restart(RestartPolicy.Condition.NONE).apply(migration("web:1"));
    fixture.apply(services(job));
    Service service = fixture.service(job.name());
    Task task =
        Task.pending(Samples.id("run"), service.id(), service.revision(), 0, TaskState.COMPLETE);
    fixture.and(
        List.of(
            new Mutation.Put(task),
            new Mutation.AssignTask(task.id(), Samples.id("n1"), "assigned"),
            new Mutation.ReportTask(task.id(), null, Task.Status.of(TaskState.FAILED, "failed")),
            new Mutation.SetDesiredState(task.id(), TaskState.SHUTDOWN)));
    assertThat(fixture.apply(services(job)).changesNothing()).isTrue();

    ApplyOptions retry = new ApplyOptions(Optional.empty(), true, List.of(), Set.of(), true);
    fixture.request(AdmissionFixture.applyOperation(services(job), StagedPayloads.none(), retry));

    assertThat(fixture.spec(job.name()).hasSameTaskConfig(job)).isFalse();
    assertThat(fixture.apply(services(job)).changesNothing()).as("no drift").isTrue();
  }

  @Test
  void secondRollbackUndoesFirst() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(services(inStack("shop_web", 1)));
    fixture.converge();
    fixture.apply(services(inStack("shop_web", 2)));
    fixture.converge();
    fixture.request(rollbackOperation(OptionalLong.empty()));
    assertThat(fixture.spec("shop_web").replicas()).hasValue(1);
    fixture.request(rollbackOperation(OptionalLong.empty()));
    assertThat(fixture.spec("shop_web").replicas()).hasValue(2);
  }

  @Test
  void rollbackRestoresPrunedResourcesAndRemovesNewerOnes() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(stackWithConfig("web:1", 1), conf(fixture.stage("a")));
    Id first = fixture.service("shop_web").id();
    fixture.apply(services(inStack("shop_other", 1)));
    fixture.and(
        List.of(
            new Mutation.Delete(
                Kind.NETWORK, fixture.state().idByName(Kind.NETWORK, "shop_net").orElseThrow())));
    rollback(fixture, 1);
    assertThat(fixture.service("shop_web").id()).isNotEqualTo(first);
    assertThat(fixture.state().serviceByName("shop_other")).isEmpty();
    assertThat(fixture.state().idByName(Kind.NETWORK, "shop_net")).isPresent();
    assertThat(fixture.stack().pruned()).isEmpty();
  }

  @Test
  void rollbackToCurrentRevisionRevertsManualChanges() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(services(inStack("shop_web", 1)));
    assertThat(rollback(fixture, 1).changesNothing()).isTrue();
    fixture.request((state, request) -> ServiceAdmission.scale(state, request, "shop_web", 7));
    rollback(fixture, 1);
    assertThat(fixture.spec("shop_web").replicas()).hasValue(1);
  }

  @Test
  void rejectsUnknownRevisionAndListsAvailableOnes() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(services(inStack("shop_web", 1)));
    assertThat(fixture.rejection(rollbackOperation(OptionalLong.empty())))
        .isEqualTo(
            new Rejection.FailedPrecondition("stack shop has no earlier revision to roll back to"));
    for (int replicas = 2; replicas <= Stack.MAX_REVISIONS + 2; replicas++) {
      fixture.apply(services(inStack("shop_web", replicas)));
    }
    assertThat(fixture.rejection(rollbackOperation(OptionalLong.of(1))))
        .isEqualTo(
            new Rejection.NotFound(
                "revision 1 of stack shop is no longer available; the history contains revisions 3"
                    + " to 12 (see 'skep stack history shop')"));
    assertThat(fixture.rejection(rollbackOperation(OptionalLong.of(99))))
        .isEqualTo(
            new Rejection.NotFound(
                "stack shop has no revision 99; the history contains revisions 3 to 12 (see 'skep"
                    + " stack history shop')"));
  }

  @Test
  void rejectsRollbackWhenConfigVersionWasDeleted() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(stackWithConfig("web:1", 1), conf(fixture.stage("a")));
    fixture.apply(stackWithConfig("web:1", 1), conf(fixture.stage("b")));
    Config conf = conf(fixture);
    fixture.and(
        List.of(new Mutation.Put(new Config(conf.meta(), List.of(conf.versions().getLast()), ""))));
    assertThat(fixture.rejection(rollbackOperation(OptionalLong.of(1))))
        .isEqualTo(
            new Rejection.FailedPrecondition(
                "stack shop cannot be rolled back to revision 1: the required version of config"
                    + " shop_conf no longer exists; apply the files instead"));
  }

  @Test
  void truncatesHistoryOfLargeManifestsButKeepsLatestRevision() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    String large = "x".repeat(StackWriter.MAX_HISTORY_BYTES / 2 - 2_000);
    for (int replicas = 1; replicas <= 5; replicas++) {
      ServiceSpec web = inStack("shop_web", replicas);
      fixture.apply(
          new DesiredStack(
              AdmissionFixture.STACK,
              large + replicas,
              List.of(web),
              List.of(),
              List.of(),
              List.of()));
    }
    assertThat(fixture.stack().revisions())
        .extracting(Stack.Revision::number)
        .containsExactly(3L, 4L, 5L);
    fixture.apply(
        new DesiredStack(
            AdmissionFixture.STACK,
            large + large + large,
            List.of(),
            List.of(),
            List.of(),
            List.of()));
    fixture.apply(services(inStack("shop_web", 1)));
    assertThat(fixture.stack().revisions()).hasSize(1);
  }

  @Test
  void historySizeLimitIncludesDataOutsideManifest() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    Map<String, String> labels = new HashMap<>(AdmissionFixture.stackLabels());
    labels.put("note", "x".repeat(StackWriter.MAX_HISTORY_BYTES / 2 - 2_000));
    DesiredNetwork network =
        new DesiredNetwork(
            "shop_net",
            labels,
            false,
            new Network.Spec("overlay", false, false, false, Map.of(), List.of()));
    for (int replicas = 1; replicas <= 4; replicas++) {
      List<ServiceSpec> web = List.of(inStack("shop_web", replicas));
      fixture.apply(AdmissionFixture.stack(web, List.of(network), List.of(), List.of()));
    }
    assertThat(fixture.stack().revisions())
        .extracting(Stack.Revision::number)
        .containsExactly(3L, 4L);
  }

  @Test
  void replacesWholeStackWhenConflictingApplyIsRetried() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(services(inStack("shop_a", 1), inStack("shop_b", 1)));
    DesiredStack one = services(inStack("shop_a", 2), inStack("shop_b", 2));
    DesiredStack other = services(inStack("shop_b", 3), inStack("shop_c", 3));
    AdmittedRequest stale = fixture.evaluateApply(other);
    fixture.apply(one);
    assertThat(fixture.commit(stale.transaction()))
        .isInstanceOf(TransactionOutcome.Conflicted.class);
    fixture.apply(other);
    assertThat(fixture.state().serviceByName("shop_a")).isEmpty();
    assertThat(fixture.spec("shop_b").replicas()).hasValue(3);
    assertThat(fixture.spec("shop_c").replicas()).hasValue(3);
  }

  @Test
  void detectsConflictBetweenAppliesThatChangeDifferentServices() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(services(inStack("shop_a", 1), inStack("shop_b", 1)));
    AdmittedRequest stale =
        fixture.evaluateApply(services(inStack("shop_a", 1), inStack("shop_b", 2)));
    fixture.apply(services(inStack("shop_a", 2), inStack("shop_b", 1)));
    assertThat(fixture.commit(stale.transaction()))
        .isInstanceOf(TransactionOutcome.Conflicted.class);
  }
}
