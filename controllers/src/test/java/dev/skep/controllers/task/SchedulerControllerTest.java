package dev.skep.controllers.task;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.state.Change;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.placement.Placement;
import dev.skep.controllers.task.SchedulerController.Scope;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how the scheduler ranks nodes and what its plans contain. See
 * docs/internals/swarm-semantics.md#scheduling.
 */
class SchedulerControllerTest {
  private static final SchedulerController SCHEDULER = new SchedulerController();

  private static ClusterFixture addPendingService(
      ClusterFixture fixture, String service, int count, SpecModifier... modifiers) {
    fixture.service(service, count, modifiers);
    for (int slot = 1; slot <= count; slot++) {
      fixture.tasks(service, slot + " pending");
    }
    return fixture;
  }

  private static ClusterFixture schedule(ClusterFixture fixture) {
    return fixture.reconcile(SCHEDULER, Scope.CLUSTER);
  }

  /** Returns the number of desired tasks of a service on each node. */
  private static Map<String, Long> replicasPerNode(ClusterFixture fixture, String service) {
    return fixture
        .state()
        .tasksOfService(Samples.id(service))
        .filter(task -> task.shouldRun() && task.node() != null)
        .map(task -> fixture.state().node(task.node()).orElseThrow().meta().name())
        .collect(Collectors.groupingBy(name -> name, TreeMap::new, Collectors.counting()));
  }

  private static Node withLabel(Node node, String key, String value) {
    return node.withMeta(node.meta().withLabels(Map.of(key, value)));
  }

  private static SpecModifier spread(String... labels) {
    return SpecModifier.placement(new TaskSpec.Placement(List.of(), List.of(labels), 0, List.of()));
  }

  @Test
  void assignsPendingTaskAndRecordsEvent() {
    ClusterFixture fixture = addPendingService(ClusterFixture.nodes("a"), "web", 1);
    Task task = fixture.newestTask("web", 1);

    Plan plan = fixture.plan(SCHEDULER, Scope.CLUSTER);

    assertThat(plan.mutations())
        .startsWith(
            new Mutation.AssignTask(task.id(), Samples.id("a"), "scheduler assigned task to node"));
    assertThat(fixture.commit(plan).tasks("web")).containsExactly("1 assigned@a");
    assertThat(fixture.events()).containsExactly("TaskAssigned web.1: assigned to node a");
    fixture.assertSettled(SCHEDULER, Scope.CLUSTER);
  }

  @Test
  void assignsReplacementWhileItWaitsToStart() {
    ClusterFixture fixture = ClusterFixture.nodes("a").service("web", 1);
    fixture.tasks("web", "1 failed@a -> shutdown", "1 pending -> ready");
    assertThat(schedule(fixture).tasks("web")).endsWith("1 assigned@a -> ready");
  }

  @Test
  void doesNotRebalanceTasksOntoNewNode() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a").service("web", 2).tasks("web", "1 running@a", "2 running@a");
    fixture.node("b", node -> node);
    assertThat(fixture.plan(SCHEDULER, Scope.CLUSTER)).isEqualTo(Plan.empty());
  }

  @Test
  void doesNotAssignTasksMarkedForShutdownOrRemoval() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a").service("web", 0).tasks("web", "1 pending -> shutdown");
    fixture.tasks("web", "2 pending -> remove").assertSettled(SCHEDULER, Scope.CLUSTER);
  }

  @Test
  void tasksAreSpreadEvenlyOverNodes() {
    ClusterFixture fixture =
        schedule(addPendingService(ClusterFixture.nodes("a", "b", "c"), "web", 7));
    assertThat(replicasPerNode(fixture, "web").values()).containsExactlyInAnyOrder(2L, 2L, 3L);
  }

  @Test
  void prefersFewerReplicasOfServiceOverFewerTotalTasks() {
    ClusterFixture fixture = ClusterFixture.nodes("a", "b").service("other", 3).service("web", 2);
    fixture.tasks("other", "1 running@a", "2 running@a", "3 running@a");
    fixture.tasks("web", "1 running@b", "2 pending");
    assertThat(schedule(fixture).tasks("web")).containsExactly("1 running@b", "2 assigned@a");
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b", "c"})
  void breaksTiesByTotalTaskCount(String leastLoaded) {
    ClusterFixture fixture = ClusterFixture.nodes("a", "b", "c").service("other", 6);
    for (String node : List.of("a", "b", "c")) {
      fixture.tasks("other", "1 running@" + node);
      if (!node.equals(leastLoaded)) {
        fixture.tasks("other", "2 running@" + node);
      }
    }
    assertThat(replicasPerNode(schedule(addPendingService(fixture, "web", 1)), "web"))
        .containsOnlyKeys(leastLoaded);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b"})
  void spreadsTasksWithReservationsInsteadOfBinPacking(String usedNode) {
    Amount cpu = new Amount(1_000_000_000L, 0, 0, Map.of());
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b").service("other", 1, SpecModifier.reservation(cpu));
    fixture.tasks("other", "1 running@" + usedNode);
    assertThat(
            replicasPerNode(
                schedule(addPendingService(fixture, "web", 1, SpecModifier.reservation(cpu))),
                "web"))
        .containsOnlyKeys(usedNode.equals("a") ? "b" : "a");
  }

  /** Unlike skep, Swarm considers only the number of tasks. */
  @ParameterizedTest(name = "{0} of 4 CPUs reserved on a, {1} other tasks on b: chooses {2}")
  @CsvSource({"2, 3, b", "1, 1, b", "0, 1, a"})
  void prefersMoreFreeCapacityOverFewerTotalTasks(long cpus, int tasksOnB, String expectedNode) {
    Amount reserved = new Amount(cpus * 1_000_000_000L, 0, 0, Map.of());
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b").service("big", 1, SpecModifier.reservation(reserved));
    fixture.service("other", 3);
    if (cpus > 0) {
      fixture.tasks("big", "1 running@a");
    }
    for (int n = 1; n <= tasksOnB; n++) {
      fixture.tasks("other", n + " running@b");
    }
    assertThat(replicasPerNode(schedule(addPendingService(fixture, "web", 1)), "web"))
        .containsOnlyKeys(expectedNode);
  }

  @Test
  void ignoresCapacityDifferencesBelowTenPercent() {
    SpecModifier smallReservation = SpecModifier.reservation(new Amount(0, 64L << 20, 0, Map.of()));
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b").service("little", 1, smallReservation).service("other", 1);
    fixture.tasks("little", "1 running@a").tasks("other", "1 running@b", "2 running@b");
    assertThat(replicasPerNode(schedule(addPendingService(fixture, "web", 1)), "web"))
        .containsOnlyKeys("a");
  }

  @Test
  void prefersFewerReplicasOfServiceOverMoreFreeCapacity() {
    SpecModifier halfNode = SpecModifier.reservation(new Amount(2_000_000_000L, 0, 0, Map.of()));
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b").service("big", 1, halfNode).tasks("big", "1 running@a");
    fixture.service("web", 2).tasks("web", "1 running@b", "2 pending");
    assertThat(schedule(fixture).tasks("web")).contains("2 assigned@a");
  }

  @ParameterizedTest(name = "{0} failures on a, {1} on b, {2} s ago: {3}")
  @CsvSource({
    "4, 0, 0,   a",
    "5, 0, 0,   b",
    "5, 3, 0,   b",
    "6, 5, 0,   b",
    "5, 6, 0,   a",
    "5, 0, 299, b",
    "5, 0, 300, a",
    "5, 0, 301, a"
  })
  void deprioritizesNodeWithFiveFailuresInFiveMinutes(
      int onA, int onB, long secondsAgo, String expectedNode) {
    // Without the failures, node a would be preferred because node b already runs a replica.
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b").service("web", 3).tasks("web", "2 running@b");
    addFailedTasks(fixture, onA, "a");
    addFailedTasks(fixture, onB, "b");
    fixture.advanceTime(Duration.ofSeconds(secondsAgo)).tasks("web", "1 pending");
    assertThat(schedule(fixture).tasks("web")).contains("1 assigned@" + expectedNode);
  }

  private static void addFailedTasks(ClusterFixture fixture, int times, String node) {
    for (int n = 0; n < times; n++) {
      fixture.tasks(
          "web", "1 " + (n % 2 == 0 ? "failed" : "rejected") + "@" + node + " -> shutdown");
    }
  }

  @Test
  void countsOnlyFailuresOfSameServiceRevision() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b").service("web", 2).tasks("web", "2 running@b");
    addFailedTasks(fixture, 9, "a");
    fixture.updateService("web", SpecModifier.image("web:2")).tasks("web", "1 pending");
    assertThat(schedule(fixture).tasks("web")).contains("1 assigned@a");
  }

  @Test
  void usesNodeWithFailuresIfThereIsNoAlternative() {
    ClusterFixture fixture = ClusterFixture.nodes("a").service("web", 1);
    addFailedTasks(fixture, 9, "a");
    assertThat(schedule(fixture.tasks("web", "1 pending")).tasks("web")).endsWith("1 assigned@a");
  }

  @Test
  void spreadDividesTasksEvenlyAmongLabelValues() {
    ClusterFixture fixture = ClusterFixture.nodes().node("a", node -> withLabel(node, "zone", "1"));
    fixture.node("b", node -> withLabel(node, "zone", "2"));
    fixture.node("c", node -> withLabel(node, "zone", "2"));
    schedule(addPendingService(fixture, "web", 8, spread("node.labels.zone")));
    assertThat(replicasPerNode(fixture, "web")).isEqualTo(Map.of("a", 4L, "b", 2L, "c", 2L));
  }

  @Test
  void spreadTreatsUnlabeledNodesAsOneGroup() {
    ClusterFixture fixture =
        ClusterFixture.nodes("b", "c").node("a", node -> withLabel(node, "zone", "1"));
    schedule(addPendingService(fixture, "web", 8, spread("node.labels.zone")));
    assertThat(replicasPerNode(fixture, "web")).isEqualTo(Map.of("a", 4L, "b", 2L, "c", 2L));
  }

  @Test
  void spreadCountsExistingTasks() {
    ClusterFixture fixture = ClusterFixture.nodes().node("a", node -> withLabel(node, "zone", "1"));
    fixture
        .node("b", node -> withLabel(node, "zone", "2"))
        .service("web", 4, spread("node.labels.zone"));
    fixture.tasks("web", "1 running@a", "2 running@a", "3 pending", "4 pending");
    assertThat(replicasPerNode(schedule(fixture), "web")).isEqualTo(Map.of("a", 2L, "b", 2L));
  }

  @Test
  void appliesMultipleSpreadPreferencesHierarchically() {
    ClusterFixture fixture = ClusterFixture.nodes();
    addNodeInRack(fixture, "a", "1", "1");
    addNodeInRack(fixture, "b", "1", "2");
    addNodeInRack(fixture, "c", "1", "2");
    addNodeInRack(fixture, "d", "2", "1");
    schedule(addPendingService(fixture, "web", 8, spread("node.labels.zone", "node.labels.rack")));
    assertThat(replicasPerNode(fixture, "web"))
        .isEqualTo(Map.of("a", 2L, "b", 1L, "c", 1L, "d", 4L));
  }

  private static void addNodeInRack(
      ClusterFixture fixture, String name, String zone, String rackName) {
    Map<String, String> labels = Map.of("zone", zone, "rack", rackName);
    fixture.node(name, node -> node.withMeta(node.meta().withLabels(labels)));
  }

  @Test
  void taskThatDoesNotFitStaysPendingWithReason() {
    SpecModifier halfNode = SpecModifier.reservation(new Amount(2_000_000_000L, 0, 0, Map.of()));
    ClusterFixture fixture =
        schedule(addPendingService(ClusterFixture.nodes("a", "b"), "web", 5, halfNode));
    assertThat(replicasPerNode(fixture, "web")).isEqualTo(Map.of("a", 2L, "b", 2L));
    assertThat(fixture.waitReason(fixture.newestTask("web", 5).id()))
        .isEqualTo(
            "no suitable node (insufficient resources on 2 nodes); 0/2 nodes are available: 2 have"
                + " insufficient CPU");
    assertThat(fixture.events())
        .endsWith(
            "NoSuitableNode web: 1 task is pending: no suitable node (insufficient resources on 2"
                + " nodes); 0/2 nodes are available: 2 have insufficient CPU");
  }

  @Test
  void nodeThatIsConnectingCausesAWarningOnlyAfterItIsDown() {
    ClusterFixture fixture = ClusterFixture.nodes("a").node("a", Node.State.UNKNOWN);
    schedule(addPendingService(fixture, "web", 1));
    assertThat(fixture.waitReason(fixture.newestTask("web", 1).id())).contains("still connecting");
    assertThat(fixture.events()).noneMatch(event -> event.startsWith("NoSuitableNode"));

    schedule(fixture.node("a", Node.State.DOWN));
    assertThat(fixture.events()).anyMatch(event -> event.startsWith("NoSuitableNode"));
  }

  @Test
  void connectingNodeCausesNoWarningOnlyIfTheTaskMightFit() {
    SpecModifier tooLarge = SpecModifier.reservation(new Amount(64_000_000_000L, 0, 0, Map.of()));
    ClusterFixture known = ClusterFixture.nodes("a", "b").node("a", Node.State.UNKNOWN);
    ClusterFixture joined =
        ClusterFixture.nodes("a", "b")
            .node("a", Node.State.UNKNOWN)
            .apply(new Mutation.DescribeNode(Samples.id("a"), Node.Description.unknown("a")));

    schedule(addPendingService(known, "web", 1, tooLarge));
    schedule(addPendingService(joined, "web", 1, tooLarge));

    assertThat(known.events().getLast()).startsWith("NoSuitableNode").contains("unknown state");
    assertThat(joined.events()).noneMatch(event -> event.startsWith("NoSuitableNode"));
  }

  @Test
  void nodeThatHasNotReturnedAfterARestoreCausesAWarning() {
    Node.Status awaited =
        Node.Status.unknown().withReconnectBy(ClusterFixture.START.plusSeconds(3600));
    ClusterFixture fixture =
        ClusterFixture.nodes("a").apply(new Mutation.ReportNode(Samples.id("a"), awaited));

    schedule(addPendingService(fixture, "web", 1));

    assertThat(fixture.events().getLast()).startsWith("NoSuitableNode").contains("unknown state");
  }

  @Test
  void olderServiceGetsScarceCapacityFirst() {
    SpecModifier wholeNode = SpecModifier.reservation(new Amount(4_000_000_000L, 0, 0, Map.of()));
    ClusterFixture fixture =
        addPendingService(
            addPendingService(ClusterFixture.nodes("a"), "web", 1, wholeNode), "api", 1, wholeNode);
    schedule(fixture);
    assertThat(fixture.tasks("web")).containsExactly("1 assigned@a");
    assertThat(fixture.tasks("api")).containsExactly("1 pending");
  }

  @Test
  void schedulesEachTaskUsingItsOwnRevision() {
    ClusterFixture fixture =
        addPendingService(
            ClusterFixture.nodes("a", "b"),
            "web",
            1,
            SpecModifier.constraints("node.hostname == b"));
    SpecModifier otherNode = SpecModifier.constraints("node.hostname == a");
    fixture.updateService("web", otherNode, SpecModifier.image("web:2")).tasks("web", "2 pending");
    assertThat(schedule(fixture).tasks("web")).containsExactly("1 assigned@b", "2 assigned@a");
  }

  @Test
  void waitReasonIsSetOnceAndClearedOnAssignment() {
    ClusterFixture fixture =
        schedule(
            addPendingService(ClusterFixture.nodes("a").node("a", Availability.PAUSE), "web", 1));
    Id task = fixture.newestTask("web", 1).id();
    assertThat(fixture.waitReason(task)).startsWith("no suitable node");
    fixture.assertSettled(SCHEDULER, Scope.CLUSTER);

    schedule(fixture.node("a", Availability.ACTIVE));
    assertThat(fixture.waitReason(task)).isEmpty();
    assertThat(fixture.tasks("web")).containsExactly("1 assigned@a");
  }

  @Test
  void planConflictsIfNodeChangesBeforeCommit() {
    ClusterFixture fixture = addPendingService(ClusterFixture.nodes("a"), "web", 1);
    Plan stalePlan = fixture.plan(SCHEDULER, Scope.CLUSTER);
    assertThat(stalePlan.preconditions())
        .containsExactly(Precondition.unchanged(fixture.node("a")));
    fixture.node("a", Availability.DRAIN);
    assertThat(fixture.tryCommit(stalePlan)).isInstanceOf(TransactionOutcome.Conflicted.class);
  }

  @Test
  void placementIsIncompleteWhenAssignmentLimitIsReached() {
    ClusterFixture fixture = addPendingService(ClusterFixture.nodes("a"), "web", 3);
    Placement truncated = Placement.of(fixture.state(), fixture.now(), 2);
    assertThat(truncated.assignments()).hasSize(2);
    assertThat(truncated.complete()).isFalse();
  }

  @Test
  void capacityChangesTriggerScheduler() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a").service("web", 1).tasks("web", "1 running@a");
    Task running = fixture.newestTask("web", 1);
    Task failed = running.withStatus(Task.Status.of(TaskState.FAILED, ""));
    Task stopping = running.withDesired(TaskState.SHUTDOWN);
    Node node = fixture.node("a");
    assertThat(
            List.of(
                new Change.Created(running),
                new Change.Deleted(running),
                new Change.Updated(running, failed),
                new Change.Created(node),
                new Change.Deleted(node),
                new Change.Updated(node, node.withAvailability(Availability.PAUSE))))
        .allSatisfy(change ->
            assertThat(SCHEDULER.affectedKeys(change, fixture.state())).contains(Scope.CLUSTER));
    assertThat(SCHEDULER.affectedKeys(new Change.Updated(running, stopping), fixture.state()))
        .isEmpty();
  }

  /**
   * A constraint change does not rerun a job, so its pending tasks must use the new constraints.
   */
  @Test
  void appliesCurrentConstraintsToPendingJobTask() {
    ClusterFixture fixture = ClusterFixture.nodes("a");
    fixture.service(
        "web",
        1,
        SpecModifier.mode(new Mode.ReplicatedJob(1, 1)),
        SpecModifier.constraints("node.labels.disk == ssd"));
    fixture.tasks("web", "0 pending").reconcile(SCHEDULER, Scope.CLUSTER);
    assertThat(fixture.tasks("web")).containsExactly("0 pending");
    fixture.updateService("web", SpecModifier.constraints("node.labels.disk != ssd"));
    assertThat(fixture.reconcile(SCHEDULER, Scope.CLUSTER).tasks("web"))
        .containsExactly("0 assigned@a");
  }
}
