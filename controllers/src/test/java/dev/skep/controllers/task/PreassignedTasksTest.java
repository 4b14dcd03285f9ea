package dev.skep.controllers.task;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.Task;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.task.SchedulerController.Scope;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests tasks that are preassigned to a node by their slot. The scheduler only checks its filters
 * against that node. See docs/internals/swarm-semantics.md#global-services.
 */
class PreassignedTasksTest {
  private static final SchedulerController SCHEDULER = new SchedulerController();

  @Test
  void assignsPreassignedTaskOnlyToItsOwnNode() {
    ClusterFixture fixture = ClusterFixture.nodes("a", "b").service("web", 2);
    fixture.tasks("web", "1 running@a", "b pending", "a pending");
    Task onB = fixture.newestTask("web", "b");

    assertThat(fixture.plan(SCHEDULER, Scope.CLUSTER).mutations())
        .contains(
            new Mutation.AssignTask(
                onB.id(), Samples.id("b"), "scheduler confirmed task can run on preassigned node"));
    assertThat(fixture.reconcile(SCHEDULER, Scope.CLUSTER).tasks("web"))
        .containsExactly("1 running@a", "a assigned@a", "b assigned@b");
    fixture.assertSettled(SCHEDULER, Scope.CLUSTER);
  }

  @Test
  void setsWaitReasonIfPreassignedNodeIsUnsuitable() {
    ClusterFixture fixture = ClusterFixture.nodes("a", "b").node("b", Availability.PAUSE);
    fixture.service("web", 2, SpecModifier.constraints("node.labels.disk == ssd"));
    fixture.tasks("web", "a pending", "b pending").reconcile(SCHEDULER, Scope.CLUSTER);

    assertThat(fixture.tasks("web")).containsExactly("a pending", "b pending");
    assertThat(fixture.waitReason(fixture.newestTask("web", "a").id()))
        .isEqualTo(
            "no suitable node (scheduling constraints not satisfied on 1 node); 0/1 nodes are"
                + " available: 1 does not match node.labels.disk == ssd");
    assertThat(fixture.waitReason(fixture.newestTask("web", "b").id()))
        .isEqualTo(
            "no suitable node (1 node not available for new tasks); 0/1 nodes are available: 1 is"
                + " paused");

    Node nodeA = fixture.node("a");
    fixture.put(nodeA.withMeta(nodeA.meta().withLabels(Map.of("disk", "ssd"))));
    assertThat(fixture.reconcile(SCHEDULER, Scope.CLUSTER).tasks("web"))
        .containsExactly("a assigned@a", "b pending");
    fixture.assertSettled(SCHEDULER, Scope.CLUSTER);
  }

  @Test
  void setsWaitReasonIfPreassignedNodeLeftCluster() {
    ClusterFixture fixture = ClusterFixture.nodes("a").service("web", 1);
    Task task =
        Task.pending(
            Samples.id("lost"),
            Samples.id("web"),
            fixture.service("web").revision(),
            dev.skep.api.value.SlotKey.forNode(Samples.id("gone")),
            dev.skep.api.value.TaskState.RUNNING);
    fixture.put(task).reconcile(SCHEDULER, Scope.CLUSTER);
    assertThat(fixture.tasks("web")).containsExactly("gone pending");
    assertThat(fixture.waitReason(task.id()))
        .isEqualTo(
            "no suitable node (1 node not available for new tasks); 0/1 nodes are available: 1 has"
                + " left the cluster");
  }
}
