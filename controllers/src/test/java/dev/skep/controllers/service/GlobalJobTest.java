package dev.skep.controllers.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.TaskSpec.RestartPolicy.Condition;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.slots.SlotId;
import dev.skep.controllers.task.EvictionController;
import dev.skep.controllers.task.RestartController;
import org.junit.jupiter.api.Test;

/** Tests global jobs. See docs/internals/swarm-semantics.md#jobs. */
class GlobalJobTest {
  private static final JobController JOB = new JobController();
  private static final Id WORK = Samples.id("work");
  private static final SpecModifier GLOBAL_JOB_MODE = SpecModifier.mode(new Mode.GlobalJob());

  private static ClusterFixture job(SpecModifier... modifiers) {
    SpecModifier[] all = java.util.Arrays.copyOf(modifiers, modifiers.length + 1);
    all[modifiers.length] = GLOBAL_JOB_MODE;
    return ClusterFixture.nodes("a", "b").service("work", 0, all);
  }

  @Test
  void runsOnceOnEachEligibleNodeIncludingNodesThatJoinLater() {
    ClusterFixture fixture = job().reconcile(JOB, WORK);
    assertThat(fixture.tasks("work")).containsExactly("a pending", "b pending");
    fixture.placeTask(fixture.newestTask("work", "a"), "a", TaskState.COMPLETE);
    fixture
        .placeTask(fixture.newestTask("work", "b"), "b", TaskState.COMPLETE)
        .assertSettled(JOB, WORK);

    fixture.node("c", node -> node).reconcile(JOB, WORK);
    assertThat(fixture.tasks("work")).containsExactly("a complete@a", "b complete@b", "c pending");
  }

  @Test
  void rerunsOnlyInterruptedTasksWhenNodesAreReactivated() {
    ClusterFixture fixture = job().tasks("work", "a complete@a", "b running@b");
    fixture.node("a", Availability.DRAIN).node("b", Availability.DRAIN);
    expireDrainTimeout(fixture);
    assertThat(fixture.tasks("work")).containsExactly("a complete@a", "b running@b -> shutdown");
    fixture
        .reportTask(fixture.newestTask("work", "b"), TaskState.SHUTDOWN)
        .assertSettled(JOB, WORK);

    fixture.node("a", Availability.ACTIVE).node("b", Availability.ACTIVE).reconcile(JOB, WORK);
    assertThat(fixture.tasks("work"))
        .containsExactly("a complete@a", "b shutdown@b -> shutdown", "b pending");
  }

  @Test
  void failedTaskIsNotRetriedIfRestartPolicyForbidsIt() {
    ClusterFixture fixture =
        job(SpecModifier.restart(Condition.NONE)).tasks("work", "a failed@a", "b complete@b");
    fixture
        .reconcile(new RestartController(), SlotId.of(fixture.newestTask("work", "a")))
        .reconcile(JOB, WORK);
    assertThat(fixture.tasks("work")).containsExactly("a failed@a -> shutdown", "b complete@b");
    assertThat(fixture.waitReason(WORK))
        .isEqualTo("job: node a failed; the restart policy allows no further attempts");
    fixture.assertSettled(JOB, WORK);
  }

  @Test
  void taskThatMayHaveRunOnALostNodeIsNotRepeatedWithoutARetry() {
    ClusterFixture fixture =
        job(SpecModifier.restart(Condition.NONE)).tasks("work", "a complete@a", "b preparing@b");
    fixture.node("b", Node.State.DOWN).reconcile(JOB, WORK);
    fixture.reportTask(fixture.newestTask("work", "b"), TaskState.SHUTDOWN);

    fixture.node("b", Node.State.READY).reconcile(JOB, WORK);

    assertThat(fixture.tasks("work")).containsExactly("a complete@a", "b shutdown@b -> shutdown");
    assertThat(fixture.waitReason(WORK))
        .isEqualTo("job: node b failed; the restart policy allows no further attempts");
  }

  @Test
  void specChangeStartsNewRunThatWaitsForOldTaskOnEachNode() {
    ClusterFixture fixture = job().tasks("work", "a complete@a", "b running@b");
    fixture.updateService("work", SpecModifier.image("work:2")).reconcile(JOB, WORK);
    assertThat(fixture.tasks("work"))
        .containsExactly(
            "a complete@a -> remove", "a pending", "b running@b -> remove", "b pending -> ready");
    fixture.reportTask(fixture.oldestTask("work", "b"), TaskState.SHUTDOWN);
    fixture.reconcile(new RestartController(), SlotId.of(fixture.newestTask("work", "b")));
    assertThat(fixture.tasks("work")).endsWith("b pending");
    fixture.reconcile(JOB, WORK).assertSettled(JOB, WORK);
  }

  @Test
  void taskFromEarlierRunIsNotRestarted() {
    ClusterFixture fixture =
        job().tasks("work", "a failed@a").updateService("work", SpecModifier.image("work:2"));
    assertThat(fixture.plan(new RestartController(), SlotId.of(fixture.newestTask("work", "a"))))
        .isEqualTo(Plan.empty());
  }

  @Test
  void skipsDownNodeAndRemovesTasksWhenJobIsRemoved() {
    ClusterFixture fixture = job().node("b", Node.State.DOWN).reconcile(JOB, WORK);
    assertThat(fixture.tasks("work")).containsExactly("a pending");
    fixture.removeService("work").reconcile(JOB, WORK);
    assertThat(fixture.tasks("work")).containsExactly("a pending -> remove");
  }

  /**
   * A dependency blocks only the next job run. Tasks on drained or removed nodes are still stopped.
   */
  @Test
  void stopsTaskOnDrainedNodeWhileNextRunWaitsForDependency() {
    ClusterFixture fixture = job().tasks("work", "a running@a", "b running@b");
    ServiceSpec.Dependency db =
        new ServiceSpec.Dependency(
            "db", ServiceSpec.Dependency.Condition.SERVICE_HEALTHY, true, false);
    fixture
        .updateService("work", SpecModifier.image("work:2"), SpecModifier.dependsOn(db))
        .reconcile(JOB, WORK);
    assertThat(fixture.tasks("work")).containsExactly("a running@a", "b running@b");

    expireDrainTimeout(fixture.node("b", Availability.DRAIN));
    assertThat(fixture.tasks("work")).containsExactly("a running@a", "b running@b -> shutdown");
    fixture.assertSettled(JOB, WORK);
  }

  private static void expireDrainTimeout(ClusterFixture fixture) {
    fixture.reconcile(new EvictionController(), WORK).assertSettled(JOB, WORK);
    fixture
        .advanceTime(Cluster.Spec.DEFAULT_DRAIN_TIMEOUT)
        .reconcile(new EvictionController(), WORK);
  }
}
