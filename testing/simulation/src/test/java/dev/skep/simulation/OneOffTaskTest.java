package dev.skep.simulation;

import static dev.skep.simulation.ManualCluster.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.restore.RestoreAdmission;
import dev.skep.admission.service.OneOffAdmission;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Quota;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.Affinity;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.gc.OneOffGcController;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests admission and the controllers of a one-off task together, without faults. */
class OneOffTaskTest {
  private static final String NAME = "shop_web";
  private static final Duration ALMOST_EXPIRED = OneOffGcController.TIME_TO_LIVE.minusSeconds(1);

  private final ManualCluster cluster = new ManualCluster();

  private void request(BiFunction<ClusterState, Request, AdmittedRequest> operation) {
    cluster.request(Access.ADMIN, operation);
  }

  private void deploy(int replicas, SpecModifier... modifiers) {
    request((s, r) -> ServiceAdmission.create(s, r, spec(NAME, replicas, modifiers)));
  }

  private String create(Access access) {
    return cluster
        .request(access, (s, r) -> OneOffAdmission.create(s, r, NAME, container -> container))
        .changes()
        .getFirst()
        .name();
  }

  private Task taskOf(String name) {
    return cluster
        .state()
        .tasksOfService(cluster.state().serviceByName(name).orElseThrow().id())
        .findFirst()
        .orElseThrow();
  }

  private void start(Access access, String job) {
    cluster.request(access, (s, r) -> OneOffAdmission.start(s, r, taskOf(job).id().toString()));
  }

  private String run() {
    String job = create(Access.ADMIN);
    start(Access.ADMIN, job);
    return job;
  }

  private void scale(int replicas) {
    request((s, r) -> ServiceAdmission.scale(s, r, NAME, replicas));
  }

  @Test
  void taskStartsOnlyOnRequestAndNotAgainAfterItsNodeHasLeft() {
    deploy(0);
    String job = create(Access.ADMIN);
    assertThat(cluster.running()).isEmpty();
    start(Access.ADMIN, job);
    assertThat(cluster.running()).hasSize(1);
    assertThatThrownBy(() -> request((s, r) -> ServiceAdmission.scale(s, r, job, 2)))
        .hasMessageContaining("cannot be changed");

    cluster.commit(
        new Mutation.Delete(Kind.TASK, taskOf(job).id()),
        new Mutation.Delete(Kind.NODE, Objects.requireNonNull(taskOf(job).node())));
    cluster.advance(Duration.ZERO);
    assertThat(cluster.running()).isEmpty();
  }

  @Test
  void renewalsAndElectionsPostponeTheRemoval() {
    deploy(0);
    String job = run();
    cluster.advance(ALMOST_EXPIRED);
    request((s, r) -> OneOffAdmission.renew(s, r, job));
    cluster.advance(ALMOST_EXPIRED);
    cluster.electLeader();
    cluster.advance(ALMOST_EXPIRED);
    assertThat(taskOf(job).shouldRun()).isTrue();

    cluster.advance(Duration.ofSeconds(1));
    cluster.finishStops();
    assertThat(cluster.state().services()).noneMatch(Service::isOneOff);
  }

  @Test
  void taskEndsWithItsServiceAndAfterARecoveryOfTheCluster() {
    deploy(0);
    run();
    Request force = new Request(Samples.id("force"), cluster.state().time(), "test");
    assertThat(RestoreAdmission.forceNewCluster(cluster.state(), force, Samples.id("n1")).tasks())
        .hasSize(1)
        .noneMatch(Task::shouldRun);

    request((s, r) -> ServiceAdmission.remove(s, r, NAME));
    cluster.finishStops();
    assertThat(cluster.state().services()).isEmpty();
  }

  @Test
  void singletonAndItsOneOffTaskExcludeEachOther() {
    deploy(
        1,
        spec ->
            spec.withTask(
                spec.task()
                    .withIsolation(new IsolationPolicy(null, IsolationPolicy.DEFAULT_LEASE))));
    assertThatThrownBy(this::run).hasMessageContaining("skep service scale shop_web=0");
    scale(0);
    assertThatThrownBy(this::run).hasMessageContaining("may still be running");
    cluster.finishStops();
    String job = run();
    assertThatThrownBy(this::run).hasMessageContaining(job);

    scale(1);
    assertThat(cluster.running()).containsExactly(taskOf(job));
    cluster.report(taskOf(job), TaskState.COMPLETE);
    cluster.advance(Duration.ZERO);
    assertThat(cluster.running()).containsExactly(taskOf(NAME));
  }

  @ParameterizedTest
  @CsvSource({
    "1, data, data, 1",
    "2, data, data, 0",
    "2, {{.Service.Name}}-{{.Task.Slot}}, shop_web-1, 2"
  })
  void taskUsesTheVolumeOfTheFirstReplicaAndBindsNoOther(
      int replicas, String source, String volume, int bindings) {
    deploy(replicas, SpecModifier.volume(source));

    for (Task task : List.of(taskOf(run()), taskOf(run()))) {
      assertThat(task.node()).isEqualTo(taskOf(NAME).node());
      assertThat(VolumeUse.of(cluster.state(), task)).map(VolumeUse::name).containsExactly(volume);
    }
    assertThat(cluster.state().volumes()).hasSize(bindings);
  }

  @Test
  void taskUsesTheVolumeOfTheFirstReplicaAfterThatReplicaHasFailed() {
    RestartPolicy never =
        new RestartPolicy(RestartPolicy.Condition.NONE, Duration.ZERO, 0, Duration.ZERO);
    deploy(
        2,
        SpecModifier.volume("data-{{.Task.Slot}}"),
        spec -> spec.withTask(spec.task().withRestart(never)));
    cluster.report(taskOf(NAME), TaskState.FAILED);
    cluster.advance(Duration.ZERO);
    assertThat(taskOf(NAME).shouldRun()).isFalse();

    Task task = taskOf(run());

    assertThat(VolumeUse.of(cluster.state(), task)).map(VolumeUse::name).containsExactly("data-1");
    assertThat(task.node()).isEqualTo(taskOf(NAME).node());
  }

  @Test
  void taskDoesNotStartWhileABackupOrRestoreHoldsItsVolume() {
    deploy(1, SpecModifier.volume("data"));
    String job = create(Access.ADMIN);
    Volume volume = cluster.state().volumeByName("data").orElseThrow();
    cluster.commit(new Mutation.Put(volume.withHold(new Volume.Hold(Samples.id("restore"), null))));

    assertThatThrownBy(() -> start(Access.ADMIN, job)).hasMessageContaining("not ready");
  }

  @Test
  void taskWaitsWhileItsVolumeIsBeingMoved() {
    deploy(1, SpecModifier.volume("data"));
    Volume volume = cluster.state().volumeByName("data").orElseThrow();
    Id target = Samples.id(volume.hostname().equals("n1") ? "n2" : "n1");
    cluster.commit(
        new Mutation.Put(
            volume.withMove(
                new Volume.Move(target, Samples.id("move"))
                    .withPhase(Volume.Move.Phase.STOPPING))));

    String job = create(Access.ADMIN);
    assertThat(taskOf(job).node()).isNull();
    assertThatThrownBy(() -> start(Access.ADMIN, job)).hasMessageContaining("not ready");
  }

  @Test
  void deployerIsLimitedByItsQuotaAndItsGrants() {
    Access deployer = ManualCluster.deployer(new Quota(2, 0, 0, 0));
    deploy(1);
    start(deployer, create(deployer));
    assertThatThrownBy(() -> create(deployer)).hasMessageContaining("quota exceeded");

    request((s, r) -> ServiceAdmission.update(s, r, NAME, SpecModifier.networks("host")::apply));
    assertThatThrownBy(() -> create(deployer)).hasMessageContaining("host-network");
  }

  @Test
  void runsAlthoughTheReplicasMustBeApart() {
    deploy(1);
    // No node has the label, so the replica occupies the only location.
    Placement apart =
        Placement.unconstrained()
            .withAntiAffinity(List.of(new Affinity(NAME, "node.labels.rack", 0)));
    request((s, r) -> ServiceAdmission.update(s, r, NAME, SpecModifier.placement(apart)::apply));

    assertThat(taskOf(create(Access.ADMIN)).node()).isNotNull();
  }
}
