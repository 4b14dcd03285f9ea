package dev.skep.controllers.task;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.DiskPressure;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.placement.PlacementCheck;
import dev.skep.controllers.placement.ReplacementNodes;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the scheduler treats nodes that have a nearly full disk. */
class DiskPressureSchedulingTest {
  private static final DiskPressure PRESSURE =
      new DiskPressure(DiskPressure.Content.IMAGES, false, 90);

  /** Returns a cluster in which the node {@code full} has disk pressure. */
  private static ClusterFixture cluster(String... otherNodes) {
    return ClusterFixture.nodes(otherNodes)
        .node("full", node -> node.withDescription(node.description().withDiskPressure(PRESSURE)));
  }

  private static Id schedule(ClusterFixture cluster, int slot) {
    cluster.reconcile(new SchedulerController(), SchedulerController.Scope.CLUSTER);
    return Objects.requireNonNullElse(cluster.newestTask("web", slot).node(), Samples.id("none"));
  }

  @Test
  void replicasShareANodeInsteadOfUsingOneUnderPressure() {
    ClusterFixture cluster =
        cluster("a").service("web", 3).tasks("web", "1 pending", "2 pending", "3 pending");

    assertThat(List.of(schedule(cluster, 1), schedule(cluster, 2), schedule(cluster, 3)))
        .containsOnly(Samples.id("a"));
  }

  @Test
  void taskThatCanRunNowhereElseUsesTheNode() {
    ClusterFixture only = cluster().service("web", 1).tasks("web", "1 pending");
    ClusterFixture portTaken =
        cluster("a")
            .service("web", 2, SpecModifier.hostPort(80))
            .tasks("web", "2 running@a", "1 pending");

    assertThat(schedule(only, 1)).isEqualTo(Samples.id("full"));
    assertThat(schedule(portTaken, 1)).isEqualTo(Samples.id("full"));
  }

  @Test
  void replacementWaitsForThePortOfItsStoppingPredecessor() {
    ClusterFixture cluster =
        cluster("a").service("web", 1, SpecModifier.hostPort(80)).tasks("web", "1 running@a");
    Task old = cluster.newestTask("web", 1);
    cluster
        .apply(new Mutation.SetDesiredState(old.id(), TaskState.SHUTDOWN))
        .tasks("web", "1 pending");

    assertThat(schedule(cluster, 1)).isEqualTo(Samples.id("none"));
    assertThat(cluster.waitReason(cluster.newestTask("web", 1).id()))
        .contains("1 is under disk pressure");
    assertThat(schedule(cluster.reportTask(old, TaskState.SHUTDOWN), 1)).isEqualTo(Samples.id("a"));
  }

  @Test
  void taskWaitsForANodeThatIsConnectingToANewLeader() {
    ClusterFixture cluster =
        cluster("a").node("a", Node.State.UNKNOWN).service("web", 1).tasks("web", "1 pending");

    assertThat(schedule(cluster, 1)).isEqualTo(Samples.id("none"));
    assertThat(schedule(cluster.node("a", Node.State.DOWN), 1)).isEqualTo(Samples.id("full"));
  }

  @Test
  void updateDoesNotPullItsImageOnTheNode() {
    ClusterFixture cluster =
        cluster("a").service("web", 2).tasks("web", "1 running@a", "2 running@full");
    Id service = cluster.newestTask("web", 1).service();
    ClusterState state = cluster.state();

    assertThat(
            ReplacementNodes.of(
                state,
                new PlacementCheck(state, service),
                state.tasksOfService(service).toList(),
                state.spec(service).orElseThrow().update()))
        .extracting(Node::id)
        .containsExactly(Samples.id("a"));
  }

  @Test
  void rebalanceMovesNoTaskToTheNode() {
    ClusterFixture cluster =
        cluster("a").service("web", 2).tasks("web", "1 running@a", "2 running@a");

    assertThat(RebalancePlan.of(cluster.state(), cluster.service("web"), 1))
        .isEqualTo(new RebalancePlan(List.of(), List.of("node full is under disk pressure")));
  }

  @Test
  void nodeIsDegradedAndNamesTheCommandThatShowsItsDisk() {
    ClusterFixture cluster = cluster();

    HealthView health =
        new ClusterHealth(cluster.state(), Instant.EPOCH).of(cluster.node("full"), List.of());

    assertThat(health.reason()).isEqualTo("DiskPressure");
    assertThat(health.message()).contains("'skep describe node full'");
  }

  @ParameterizedTest
  @CsvSource({"free disk space, Degraded, DiskFull", "a delay of 1 min, Progressing, Starting"})
  void onlyAWaitForDiskSpaceDegradesTheService(String wait, String state, String reason) {
    ClusterFixture cluster = cluster().service("web", 1).tasks("web", "1 pending");
    Id node = schedule(cluster, 1);
    Task.Status status =
        Task.Status.of(TaskState.PREPARING, "waiting for " + wait + ", because it filled the disk")
            .withCause(Task.StatusCause.START_DELAYED);
    cluster.apply(new Mutation.ReportTask(cluster.newestTask("web", 1).id(), node, status));

    var health = new ClusterHealth(cluster.state(), cluster.now()).of(cluster.service("web"));

    assertThat(health.state()).isEqualTo(state);
    assertThat(health.reason()).isEqualTo(reason);
    assertThat(health.message().matches("the task on node full is waiting .*disk-full.md.*"))
        .isEqualTo(reason.equals("DiskFull"));
  }
}
