package dev.skep.controllers.nodeavailability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.state.Change;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests the orphaning of tasks on nodes that stay down. See
 * docs/internals/swarm-semantics.md#nodes.
 */
class OrphanedTaskControllerTest {
  private static final OrphanedTaskController CONTROLLER = new OrphanedTaskController();
  private static final Id NODE_A = Samples.id("a");
  private static final Duration DAY = Duration.ofHours(24);
  private static final Duration ONE_MILLI = Duration.ofMillis(1);

  private static ClusterFixture withDownNode() {
    Amount cpu = new Amount(1_000_000_000L, 0, 0, Map.of());
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b").service("web", 3, SpecModifier.reservation(cpu));
    fixture.tasks("web", "1 running@a -> shutdown", "2 assigned@a", "3 failed@a -> shutdown");
    return fixture.tasks("web", "4 running@b").node("a", Node.State.DOWN);
  }

  @Test
  void orphansActiveTasksAfterOneDayAndReleasesTheirReservations() {
    ClusterFixture fixture = withDownNode();
    assertThat(fixture.plan(CONTROLLER, NODE_A)).isEqualTo(Plan.requeueAt(fixture.now().plus(DAY)));
    fixture.advanceTime(DAY.minus(ONE_MILLI)).assertSettled(CONTROLLER, NODE_A);

    fixture.advanceTime(ONE_MILLI).reconcile(CONTROLLER, NODE_A);

    assertThat(fixture.tasks("web"))
        .containsExactly(
            "1 orphaned@a -> shutdown", "2 orphaned@a", "3 failed@a -> shutdown", "4 running@b");
    assertThat(fixture.state().reservations(NODE_A).nanoCpus()).isZero();
    assertThat(fixture.events())
        .anyMatch(event -> event.startsWith("TasksOrphaned a: orphaned 2 tasks;"));
    fixture.assertSettled(CONTROLLER, NODE_A);
  }

  @Test
  void usesOrphanTimeoutFromClusterSettings() {
    ClusterFixture fixture =
        withDownNode().settings(spec -> spec.withOrphanedAfter(Duration.ofHours(1)));
    fixture.advanceTime(Duration.ofHours(1)).reconcile(CONTROLLER, NODE_A);
    assertThat(fixture.tasks("web")).contains("2 orphaned@a");
  }

  @Test
  void reconcilesDownNodeWhenTimeoutChangesOrTaskIsAssignedToIt() {
    ClusterFixture fixture = withDownNode();
    Change settingsChange =
        new Change.Updated(
            fixture.state().cluster().orElseThrow(),
            fixture
                .settings(spec -> spec.withOrphanedAfter(Duration.ofHours(1)))
                .state()
                .cluster()
                .orElseThrow());
    Task placed = fixture.oldestTask("web", 2);
    Change lateAssignment = new Change.Updated(placed.withNode(null), placed);
    assertThat(CONTROLLER.affectedKeys(settingsChange, fixture.state())).containsExactly(NODE_A);
    assertThat(CONTROLLER.affectedKeys(lateAssignment, fixture.state())).containsExactly(NODE_A);
  }

  @Test
  void timeoutRestartsIfNodeRecoversBriefly() {
    ClusterFixture fixture =
        withDownNode().advanceTime(DAY.minus(ONE_MILLI)).node("a", Node.State.READY);
    fixture.advanceTime(ONE_MILLI).node("a", Node.State.DOWN);
    assertThat(fixture.plan(CONTROLLER, NODE_A)).isEqualTo(Plan.requeueAt(fixture.now().plus(DAY)));
  }

  @Test
  void orphansTasksOnlyOnDownNodes() {
    for (Node.State state : Node.State.values()) {
      ClusterFixture fixture =
          withDownNode().node("a", Node.State.READY).node("a", state).advanceTime(DAY);
      boolean orphaned = !fixture.plan(CONTROLLER, NODE_A).mutations().isEmpty();
      assertThat(orphaned).as(state.name()).isEqualTo(state == Node.State.DOWN);
    }
  }
}
