package dev.skep.controllers.task;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.model.TaskSpec.RestartPolicy.Condition;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.Change;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.slots.SlotId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that constraints and reservations are enforced for running tasks. See
 * docs/internals/swarm-semantics.md#enforcement.
 */
class EvictionControllerTest {
  private static final EvictionController ENFORCEMENT = new EvictionController();
  private static final StartDeadlineController DEADLINES =
      new StartDeadlineController(StartDeadlineController.Timeouts.defaults());
  private static final Id WEB = Samples.id("web");
  private static final SpecModifier REQUIRES_SSD =
      SpecModifier.constraints("node.labels.disk == ssd");

  private static Node withDiskLabel(Node node, String value) {
    return node.withMeta(node.meta().withLabels(Map.of("disk", value)));
  }

  /**
   * Creates a service with tasks on nodes a and b, then changes the label of node a so that it
   * violates the service's constraint.
   */
  private static ClusterFixture withMisplacedTask(SpecModifier... modifiers) {
    ClusterFixture fixture = ClusterFixture.nodes().node("a", node -> withDiskLabel(node, "ssd"));
    fixture.node("b", node -> withDiskLabel(node, "ssd"));
    fixture.service("web", 2, REQUIRES_SSD);
    if (modifiers.length > 0) {
      fixture.updateService("web", modifiers);
    }
    fixture.tasks("web", "1 running@a", "2 running@b");
    return updateNode(fixture, "a", node -> withDiskLabel(node, "hdd"));
  }

  private static ClusterFixture updateNode(
      ClusterFixture fixture, String node, UnaryOperator<Node> change) {
    return fixture.put(change.apply(fixture.node(node)));
  }

  private static ClusterFixture enforce(ClusterFixture fixture) {
    return fixture.reconcile(ENFORCEMENT, WEB);
  }

  @Test
  void planIsEmptyWhenConverged() {
    ClusterFixture fixture =
        updateNode(withMisplacedTask(), "a", node -> withDiskLabel(node, "ssd"));
    fixture.assertSettled(ENFORCEMENT, WEB);
  }

  @Test
  void replacesTaskWhoseNodeNoLongerMeetsConstraints() {
    ClusterFixture fixture = enforce(withMisplacedTask());
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a -> shutdown", "1 pending -> ready", "2 running@b");
    assertThat(fixture.waitReason(fixture.oldestTask("web", 1).id()))
        .isEqualTo("assigned node no longer meets constraints");
    assertThat(fixture.events())
        .endsWith(
            "TaskEvicted web.1: evicting web.1: assigned node no longer meets constraints; its"
                + " replacement will start after it has stopped");
    fixture.assertSettled(ENFORCEMENT, WEB);
    fixture.reconcile(new SchedulerController(), SchedulerController.Scope.CLUSTER);
    assertThat(fixture.tasks("web")).contains("1 assigned@b -> ready");
  }

  @Test
  void leavesChangedConstraintsToRollingUpdate() {
    withMisplacedTask()
        .updateService("web", SpecModifier.constraints("node.labels.disk == nvme"))
        .assertSettled(ENFORCEMENT, WEB);
  }

  @Test
  void enforcesChangedConstraintsOfJob() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a")
            .service("web", 1, SpecModifier.mode(new Mode.ReplicatedJob(1, 1)));
    fixture.tasks("web", "0 running@a").updateService("web", REQUIRES_SSD);
    VolumeCluster cluster = new VolumeCluster(fixture);
    cluster.runControllers();
    assertThat(fixture.tasks("web")).containsExactly("0 running@a");

    fixture.advanceTime(Cluster.Spec.DEFAULT_DRAIN_TIMEOUT);
    cluster.runControllers();
    assertThat(fixture.tasks("web")).contains("0 running@a -> shutdown");
  }

  /**
   * If the replacement used the new revision, a label change could make an update exceed its
   * parallelism or continue while paused.
   */
  @Test
  void replacementKeepsOldRevisionIfUpdateHasNotReachedSlot() {
    ClusterFixture fixture = withMisplacedTask().updateService("web", SpecModifier.image("web:2"));
    Id before = fixture.oldestTask("web", 1).revision();
    enforce(fixture);
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a -> shutdown", "1 pending -> ready", "2 running@b");
    assertThat(fixture.newestTask("web", 1).revision()).isEqualTo(before);
  }

  @Test
  void evictedTaskIsRejectedWithSwarmErrorMessage() {
    ClusterFixture fixture = enforce(withMisplacedTask());
    fixture.assertSettled(DEADLINES, new SlotId(WEB, 1));
    fixture.reportTask(fixture.oldestTask("web", 1), TaskState.SHUTDOWN);
    fixture.reconcile(DEADLINES, new SlotId(WEB, 1));
    Task evicted = fixture.oldestTask("web", 1);
    assertThat(evicted.state()).isEqualTo(TaskState.REJECTED);
    assertThat(evicted.status().error()).isEqualTo("assigned node no longer meets constraints");
    assertThat(fixture.waitReason(evicted.id())).isEmpty();
    fixture.assertSettled(DEADLINES, new SlotId(WEB, 1));
  }

  @Test
  void replacementStartsAfterEvictedTaskStops() {
    ClusterFixture fixture = enforce(withMisplacedTask());
    fixture.reconcile(new SchedulerController(), SchedulerController.Scope.CLUSTER);
    fixture
        .advanceTime(Duration.ofSeconds(1))
        .assertSettled(new RestartController(), new SlotId(WEB, 1));
    fixture.reportTask(fixture.oldestTask("web", 1), TaskState.SHUTDOWN);
    fixture.reconcile(new RestartController(), new SlotId(WEB, 1));
    assertThat(fixture.tasks("web")).contains("1 assigned@b");
  }

  @Test
  void taskThatIsMisplacedAndDisplacedGetsOneReplacement() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b")
            .service(
                "web",
                1,
                SpecModifier.volume("data"),
                SpecModifier.constraints("node.hostname == b"))
            .tasks("web", "1 running@a");
    fixture.put(
        Volume.bound(
            fixture
                .state()
                .volumeByName("data")
                .map(Volume::meta)
                .orElse(Metadata.of(Samples.id("data"), "data", Map.of())),
            fixture.node("b")));

    assertThat(fixture.reconcile(ENFORCEMENT, WEB).tasks("web")).hasSize(2);
  }

  @ParameterizedTest(name = "{0} {1}: enforced {2}")
  @CsvSource({
    "ACTIVE, READY, true",
    "ACTIVE, UNKNOWN, true",
    "PAUSE, READY, false",
    "DRAIN, READY, true",
    "ACTIVE, DOWN, false"
  })
  void skipsNodesThatArePausedOrDown(
      Availability availability, Node.State state, boolean expectEviction) {
    ClusterFixture fixture = withMisplacedTask().node("a", availability).node("a", state);
    assertThat(fixture.plan(ENFORCEMENT, WEB).mutations().isEmpty()).isEqualTo(!expectEviction);
  }

  @Test
  void roleChangeEvictsTaskWithRoleConstraint() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a")
            .service("web", 1, SpecModifier.constraints("node.role == manager"));
    fixture.tasks("web", "1 running@a");
    enforce(updateNode(fixture, "a", node -> node.withRole(Node.Role.WORKER)));
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a -> shutdown", "1 pending -> ready");
  }

  @Test
  void evictsNewestTasksWhenReservationsExceedNodeCapacity() {
    SpecModifier cpu = SpecModifier.reservation(new Amount(1_000_000_000L, 0, 0, Map.of()));
    ClusterFixture fixture = ClusterFixture.nodes("a", "b").service("web", 3, cpu);
    fixture.service("free", 1).tasks("free", "1 running@a");
    fixture.tasks("web", "2 running@a", "1 running@a", "3 running@a");
    fixture.assertSettled(ENFORCEMENT, WEB);

    fixture.apply(
        new dev.skep.api.state.Mutation.DescribeNode(
            Samples.id("a"), withCpus(fixture.node("a").description(), 2)));
    enforce(fixture);
    assertThat(fixture.tasks("web"))
        .containsExactly(
            "1 running@a", "2 running@a", "3 running@a -> shutdown", "3 pending -> ready");
    fixture.assertSettled(ENFORCEMENT, Samples.id("free"));
  }

  /** Swarm enforces reservations for all service modes. */
  @Test
  void evictsGlobalTaskFromOvercommittedNode() {
    SpecModifier cpu = SpecModifier.reservation(new Amount(1_000_000_000L, 0, 0, Map.of()));
    ClusterFixture fixture =
        ClusterFixture.nodes("a").service("web", 1, cpu, SpecModifier.startFirst());
    fixture.service(
        "each", 1, cpu, SpecModifier.mode(new Mode.Global()), SpecModifier.startFirst());
    fixture.tasks("web", "1 running@a").tasks("each", "a running@a");
    fixture.apply(
        new dev.skep.api.state.Mutation.DescribeNode(
            Samples.id("a"), withCpus(fixture.node("a").description(), 1)));
    fixture.assertSettled(ENFORCEMENT, WEB);

    fixture.reconcile(ENFORCEMENT, Samples.id("each"));
    assertThat(fixture.tasks("each"))
        .containsExactly("a running@a -> shutdown", "a pending -> ready");
    fixture.assertSettled(ENFORCEMENT, Samples.id("each"));
  }

  private static Node.Description withCpus(Node.Description current, long cpus) {
    return new Node.Description(
        current.hostname(),
        current.os(),
        current.architecture(),
        cpus * 1_000_000_000L,
        current.memoryBytes(),
        current.genericResources(),
        current.engineVersion(),
        current.engineLabels(),
        current.plugins(),
        current.runtime(),
        current.skepVersion(),
        "",
        List.of(),
        VolumeInventory.EMPTY,
        null,
        false,
        null,
        current.featureLevel(),
        null,
        0,
        Map.of(),
        null);
  }

  @Test
  void evictedTaskIsNotReplacedIfRestartConditionIsNone() {
    ClusterFixture fixture = enforce(withMisplacedTask(SpecModifier.restart(Condition.NONE)));
    assertThat(fixture.tasks("web")).containsExactly("1 running@a -> shutdown", "2 running@b");
  }

  @Test
  void startFirstRunsReplacementBeforeStoppingEvictedTask() {
    ClusterFixture fixture = enforce(withMisplacedTask(SpecModifier.startFirst()));
    assertThat(fixture.tasks("web")).containsExactly("1 running@a", "1 pending", "2 running@b");
    fixture.assertSettled(ENFORCEMENT, WEB);
    fixture.placeTask(fixture.newestTask("web", 1), "b", TaskState.PREPARING);
    fixture.assertSettled(ENFORCEMENT, WEB);
    fixture.reportTask(fixture.newestTask("web", 1), TaskState.RUNNING);
    enforce(fixture);
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a -> shutdown", "1 running@b", "2 running@b");
  }

  @Test
  void usesRollbackOrderDuringRollback() {
    ClusterFixture fixture = withMisplacedTask(SpecModifier.startFirst());
    Service web = fixture.service("web");
    fixture.apply(
        new Mutation.ReportUpdate(
            web.id(),
            UpdateStatus.rollingBack(
                web.revision(), fixture.now(), ReasonCode.ROLLBACK_REQUESTED.of())));
    assertThat(enforce(fixture).tasks("web")).contains("1 running@a -> shutdown");
  }

  @Test
  void startFirstKeepsEvictedTaskIfReplacementCannotStart() {
    ClusterFixture slow = enforce(withMisplacedTask(SpecModifier.startFirst()));
    slow.placeTask(slow.newestTask("web", 1), "b", TaskState.PREPARING);
    slow.advanceTime(Duration.ofHours(1)).assertSettled(ENFORCEMENT, WEB);

    ClusterFixture unschedulable =
        withMisplacedTask(SpecModifier.startFirst()).node("b", Availability.PAUSE);
    enforce(unschedulable).reconcile(new SchedulerController(), SchedulerController.Scope.CLUSTER);
    unschedulable.assertSettled(ENFORCEMENT, WEB);

    ClusterFixture failed = enforce(withMisplacedTask(SpecModifier.startFirst()));
    failed.placeTask(failed.newestTask("web", 1), "b", TaskState.REJECTED);
    failed.assertSettled(ENFORCEMENT, WEB);
  }

  @Test
  void doesNotStopTaskAndItsRunningReplacementTogether() {
    ClusterFixture fixture = enforce(withMisplacedTask(SpecModifier.startFirst()));
    fixture.placeTask(fixture.newestTask("web", 1), "b", TaskState.RUNNING);
    enforce(updateNode(fixture, "b", node -> withDiskLabel(node, "hdd")));
    assertThat(fixture.tasks("web")).startsWith("1 running@a -> shutdown", "1 running@b");
  }

  @Test
  void limitsConcurrentEvictionsPerService() {
    ClusterFixture fixture =
        ClusterFixture.nodes()
            .node("a", node -> withDiskLabel(node, "ssd"))
            .service("web", 12, REQUIRES_SSD, SpecModifier.parallelism(0));
    for (int slot = 1; slot <= 12; slot++) {
      fixture.tasks("web", slot + " running@a");
    }
    enforce(updateNode(fixture, "a", node -> withDiskLabel(node, "hdd")));
    assertThat(fixture.tasks("web").stream().filter(line -> line.contains("-> shutdown")))
        .hasSize(Eviction.MAX_CONCURRENT_PER_SERVICE);
    fixture.assertSettled(ENFORCEMENT, WEB);
    // A replacement that cannot be scheduled does not count as an eviction in progress.
    fixture.reconcile(new SchedulerController(), SchedulerController.Scope.CLUSTER);
    enforce(fixture);
    assertThat(fixture.tasks("web").stream().filter(line -> line.contains("-> shutdown")))
        .hasSize(12);
  }

  @Test
  void repeatedEvictionsOfSlotBackOffExponentially() {
    ClusterFixture fixture = withMisplacedTask();
    for (long delaySeconds : new long[] {0, 5, 10, 20, 40, 60, 60}) {
      if (delaySeconds > 0) {
        fixture
            .advanceTime(Duration.ofSeconds(delaySeconds).minusMillis(1))
            .assertSettled(ENFORCEMENT, WEB);
        fixture.advanceTime(Duration.ofMillis(1));
      }
      enforce(fixture);
      assertThat(fixture.tasks("web")).contains("1 pending -> ready");
      fixture.placeTask(fixture.newestTask("web", 1), "a", TaskState.RUNNING);
      fixture.apply(
          new dev.skep.api.state.Mutation.SetDesiredState(
              fixture.newestTask("web", 1).id(), TaskState.RUNNING));
    }
  }

  @Test
  void reconcilesServicesWhenNodeLabelOrRoleChanges() {
    ClusterFixture fixture = withMisplacedTask();
    Node node = fixture.node("a");
    assertThat(
            ENFORCEMENT.affectedKeys(
                new Change.Updated(node, withDiskLabel(node, "x")), fixture.state()))
        .containsExactly(WEB);
    assertThat(
            ENFORCEMENT.affectedKeys(
                new Change.Updated(node, node.withRole(Node.Role.WORKER)), fixture.state()))
        .containsExactly(WEB);
    assertThat(ENFORCEMENT.affectedKeys(new Change.Updated(node, node), fixture.state())).isEmpty();
  }

  /**
   * Without this trigger, a task placed under earlier constraints would go unnoticed until the next
   * resync, a minute later.
   */
  @Test
  void reconcilesOnTaskStartOnlyIfNodeViolatesConstraints() {
    ClusterFixture fixture = ClusterFixture.nodes().node("a", node -> withDiskLabel(node, "ssd"));
    fixture.node("b", node -> withDiskLabel(node, "hdd"));
    fixture.service("web", 2, REQUIRES_SSD).tasks("web", "1 starting@a", "2 starting@b");
    assertThat(affectedKeysWhenTaskStartsRunning(fixture, 1)).isEmpty();
    assertThat(affectedKeysWhenTaskStartsRunning(fixture, 2)).containsExactly(WEB);
  }

  private static Set<Id> affectedKeysWhenTaskStartsRunning(ClusterFixture fixture, int slot) {
    Task before = fixture.newestTask("web", slot);
    Task after = fixture.reportTask(before, TaskState.RUNNING).newestTask("web", slot);
    return ENFORCEMENT.affectedKeys(new Change.Updated(before, after), fixture.state());
  }

  /**
   * All nodes become unknown after a leader change, and this does not affect whether a task
   * satisfies its constraints.
   */
  @Test
  void doesNotReconcileWhenNodeBecomesUnknown() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a").service("web", 1).tasks("web", "1 running@a");
    Node before = fixture.node("a");
    Node after = fixture.node("a", Node.State.UNKNOWN).node("a");
    assertThat(
            new EvictionController()
                .affectedKeys(new Change.Updated(before, after), fixture.state()))
        .isEmpty();
  }
}
