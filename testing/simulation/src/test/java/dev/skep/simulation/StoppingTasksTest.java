package dev.skep.simulation;

import static dev.skep.simulation.ManualCluster.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.JobSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Quota;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tries each way for a deployer to run more containers than its quota permits. */
class StoppingTasksTest {
  private static final Access DEPLOYER = ManualCluster.deployer(new Quota(2, 0, 64 << 20, 0));

  private final ManualCluster cluster = new ManualCluster();

  private void create(ServiceSpec spec) {
    cluster.request(DEPLOYER, (s, r) -> ServiceAdmission.create(s, r, spec));
  }

  private void update(Access access, SpecModifier... changes) {
    cluster.request(
        access,
        (s, r) ->
            ServiceAdmission.update(s, r, "shop_a", spec -> SpecModifier.applyAll(spec, changes)));
  }

  private void remove(String name) {
    cluster.request(DEPLOYER, (s, r) -> ServiceAdmission.remove(s, r, name));
  }

  private static SpecModifier memory(long mebibytes) {
    return SpecModifier.reservation(new TaskSpec.Amount(0, mebibytes << 20, 0, Map.of()));
  }

  private static SpecModifier gracePeriod(Duration time) {
    return spec ->
        spec.withTask(spec.task().withContainer(spec.task().container().withStopGracePeriod(time)));
  }

  @Test
  void redeploymentWaitsForTheTasksOfARemovedService() {
    create(spec("shop_a", 2));
    remove("shop_a");
    create(spec("shop_b", 2));

    assertThat(cluster.running()).hasSize(2).noneMatch(Task::shouldRun);
    assertThat(cluster.state().unassignedTasks())
        .hasSize(2)
        .allMatch(task ->
            cluster.state().waitReason(task.id()).orElseThrow().is(ReasonCode.QUOTA_IN_USE));
    cluster.finishStops();
    assertThat(cluster.running()).hasSize(2).allMatch(Task::shouldRun);
  }

  @Test
  void onlyTheTasksBeyondTheQuotaWaitAfterAScaleDown() {
    create(spec("shop_a", 1));
    update(DEPLOYER, SpecModifier.replicas(0));
    create(spec("shop_b", 2));

    assertThat(cluster.running()).map(Task::shouldRun).containsExactlyInAnyOrder(true, false);
  }

  @Test
  void stoppingTaskKeepsItsReservationAndDoesNotDelayAdministrators() {
    create(spec("shop_a", 1, memory(64)));
    remove("shop_a");
    create(spec("shop_b", 1, memory(8)));
    assertThat(cluster.running()).hasSize(1);

    cluster.request(Access.ADMIN, (s, r) -> ServiceAdmission.create(s, r, spec("shop_c", 2)));
    assertThat(cluster.running()).hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void repeatedUpdatesAtTheQuotaAccumulateNoContainersAndComplete(boolean startFirst) {
    create(spec("shop_a", 2, startFirst ? SpecModifier.startFirst() : SpecModifier.stopFirst()));
    for (int i = 0; i < 5; i++) {
      update(DEPLOYER, SpecModifier.forceUpdate());
      cluster.advance(Duration.ofMinutes(2));
      assertThat(cluster.running()).hasSize(startFirst ? 3 : 2);
    }

    for (int i = 0; i < 5; i++) {
      cluster.finishStops();
      cluster.advance(Duration.ofSeconds(10));
    }
    Id revision = cluster.state().serviceByName("shop_a").orElseThrow().revision();
    assertThat(cluster.running()).map(Task::revision).containsExactly(revision, revision);
  }

  @Test
  void tasksOnALostNodeDoNotDelayTheirReplacements() {
    create(spec("shop_a", 2));
    cluster.commit(
        new Mutation.ReportNode(Samples.id("n1"), new Node.Status(Node.State.DOWN, "lost", "")));
    cluster.advance(Duration.ZERO);

    assertThat(cluster.running()).hasSize(3).filteredOn(Task::shouldRun).hasSize(2);
  }

  @Test
  void tasksThatABlockedUpdateKeepsStillCount() {
    create(spec("shop_a", 1, memory(64)));
    update(
        DEPLOYER,
        memory(8),
        SpecModifier.dependsOn(
            new Dependency("shop_x", Dependency.Condition.SERVICE_STARTED, true, false)));

    assertThatThrownBy(() -> create(spec("shop_b", 1, memory(32))))
        .hasMessageContaining(
            "96MiB of memory, including the tasks that an update has not replaced");
    cluster.request(DEPLOYER, (s, r) -> ServiceAdmission.rollback(s, r, "shop_a"));
  }

  @Test
  void triggeredJobCountsAsOneTask() {
    create(spec("shop_a", 2));
    ServiceSpec job =
        spec("shop_job", 0)
            .withMode(new ServiceSpec.Mode.ReplicatedJob(0, 0))
            .withJob(JobSpec.DEFAULTS);

    assertThatThrownBy(() -> create(SpecModifier.restart(RestartPolicy.Condition.NONE).apply(job)))
        .hasMessageContaining("up to 3 tasks");
  }

  @Test
  void onlyAnAdministratorCanRaiseTheGracePeriodAboveTheLimit() {
    Duration tooLong = Quota.MAX_STOP_GRACE_PERIOD.plusSeconds(1);
    assertThatThrownBy(() -> create(spec("shop_a", 1, gracePeriod(tooLong))))
        .hasMessageContaining("stop_grace_period of at most 10m");
    create(spec("shop_a", 1, gracePeriod(Quota.MAX_STOP_GRACE_PERIOD)));

    update(Access.ADMIN, gracePeriod(tooLong));
    update(DEPLOYER, SpecModifier.forceUpdate());
    assertThatThrownBy(() -> update(DEPLOYER, gracePeriod(tooLong.plusSeconds(1))))
        .hasMessageContaining("stop_grace_period");
  }
}
