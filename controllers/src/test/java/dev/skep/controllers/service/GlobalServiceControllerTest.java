package dev.skep.controllers.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy.Condition;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Change;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.health.TaskCounts;
import dev.skep.controllers.rollback.RollbackController;
import dev.skep.controllers.rollingupdate.RollingUpdateController;
import dev.skep.controllers.slots.SlotChanges;
import dev.skep.controllers.slots.SlotId;
import dev.skep.controllers.task.EvictionController;
import dev.skep.controllers.task.RestartController;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests global services, including their restarts and updates. See
 * docs/internals/swarm-semantics.md#global-services.
 */
class GlobalServiceControllerTest {
  private static final GlobalServiceController GLOBAL = new GlobalServiceController();
  private static final EvictionController EVICTION = new EvictionController();
  private static final RestartController RESTART = new RestartController();
  private static final RollingUpdateController UPDATE = new RollingUpdateController();
  private static final Id WEB = Samples.id("web");

  /** The node that is updated first, which is the one with the lower ID. */
  private static final String FIRST_NODE =
      Samples.id("a").compareTo(Samples.id("b")) < 0 ? "a" : "b";

  private static final String SECOND_NODE = FIRST_NODE.equals("a") ? "b" : "a";
  private static final SpecModifier GLOBAL_MODE = SpecModifier.mode(new Mode.Global());

  private static ClusterFixture nodes(String... names) {
    return ClusterFixture.nodes(names);
  }

  private static ClusterFixture runningService(SpecModifier... modifiers) {
    SpecModifier[] all = Arrays.copyOf(modifiers, modifiers.length + 1);
    all[modifiers.length] = GLOBAL_MODE;
    return nodes("a", "b").service("web", 0, all).tasks("web", "a running@a", "b running@b");
  }

  private static SlotId slotOn(String node) {
    return new SlotId(WEB, SlotKey.forNode(Samples.id(node)));
  }

  private static ClusterFixture setLabels(
      ClusterFixture fixture, String node, Map<String, String> labels) {
    Node before = fixture.node(node);
    return fixture.put(before.withMeta(before.meta().withLabels(labels)));
  }

  @Test
  void createsOneTaskInEachNodeSlot() {
    ClusterFixture fixture = nodes("a", "b").service("web", 0, GLOBAL_MODE).reconcile(GLOBAL, WEB);
    assertThat(fixture.tasks("web")).containsExactly("a pending", "b pending");
    assertThat(fixture.newestTask("web", "a").shortName("web")).isEqualTo("web." + Samples.id("a"));
    fixture.assertSettled(GLOBAL, WEB);
  }

  @ParameterizedTest(name = "node is {0} and {1}, gets a task: {2}")
  @CsvSource({
    "READY,   ACTIVE, true",
    "UNKNOWN, ACTIVE, true",
    "DOWN,    ACTIVE, false",
    "READY,   PAUSE,  false",
    "READY,   DRAIN,  false",
    "DOWN,    PAUSE,  false"
  })
  void createsTaskOnlyForActiveNodeThatIsNotDown(
      Node.State state, Availability availability, boolean getsTask) {
    ClusterFixture fixture = nodes("a").node("a", state).node("a", availability);
    fixture.service("web", 0, GLOBAL_MODE).reconcile(GLOBAL, WEB);
    assertThat(fixture.tasks("web")).hasSize(getsTask ? 1 : 0);
    fixture.assertSettled(GLOBAL, WEB);
  }

  @ParameterizedTest(name = "node becomes {0} and {1}, keeps its task: {2}")
  @CsvSource({
    "READY,   PAUSE, true",
    "UNKNOWN, PAUSE, true",
    "UNKNOWN, ACTIVE, true",
    "DOWN,    ACTIVE, true",
    "DOWN,    PAUSE, true",
    "DOWN,    DRAIN, false",
    "READY,   DRAIN, false"
  })
  void keepsRunningTaskUnlessNodeIsDrained(
      Node.State state, Availability availability, boolean keepsTask) {
    ClusterFixture fixture =
        runningService()
            .node("b", state)
            .node("b", availability)
            .reconcile(GLOBAL, WEB)
            .reconcile(EVICTION, WEB);
    assertThat(fixture.tasks("web"))
        .containsExactly("a running@a", keepsTask ? "b running@b" : "b running@b -> shutdown");
    fixture.assertSettled(GLOBAL, WEB);
    assertThat(fixture.plan(RESTART, slotOn("b"))).isEqualTo(Plan.empty());
  }

  @Test
  void nodeThatReturnsKeepsItsRunningTask() {
    ClusterFixture fixture = runningService().node("b", Node.State.DOWN).reconcile(GLOBAL, WEB);
    fixture.node("b", Node.State.READY).assertSettled(GLOBAL, WEB);
    fixture.assertSettled(RESTART, slotOn("b"));
    assertThat(fixture.tasks("web")).containsExactly("a running@a", "b running@b");
  }

  @Test
  void downNodeLosesTaskThatHasNotStarted() {
    ClusterFixture fixture = nodes("a").service("web", 0, GLOBAL_MODE).tasks("web", "a starting@a");
    fixture.node("a", Node.State.DOWN).reconcile(GLOBAL, WEB);
    assertThat(fixture.tasks("web")).containsExactly("a starting@a -> shutdown");
  }

  @Test
  void downNodeLosesTaskThatViolatesNewConstraints() {
    ClusterFixture fixture = runningService().node("b", Node.State.DOWN);
    fixture.updateService("web", SpecModifier.constraints("node.hostname == a"));
    assertThat(fixture.reconcile(GLOBAL, WEB).tasks("web"))
        .containsExactly("a running@a", "b running@b -> shutdown");
  }

  @Test
  void updateCompletesWithoutDownNodeAndContinuesWhenItReturns() {
    ClusterFixture fixture = runningService().node("b", Node.State.DOWN).reconcile(GLOBAL, WEB);
    fixture.updateService("web", SpecModifier.image("web:2")).reconcile(UPDATE, WEB);
    fixture
        .reportTask(fixture.oldestTask("web", "a"), TaskState.SHUTDOWN)
        .reconcile(RESTART, slotOn("a"));
    fixture.placeTask(fixture.newestTask("web", "a"), "a", TaskState.RUNNING);
    fixture.advanceTime(Duration.ofMinutes(1)).reconcile(UPDATE, WEB).assertSettled(UPDATE, WEB);

    Service service = fixture.state().service(WEB).orElseThrow();
    assertThat(service.update()).matches(UpdateStatus::isCompleted);
    assertThat(TaskCounts.of(fixture.state(), service)).isEqualTo(new TaskCounts(1, 1, 0));
    assertThat(fixture.tasks("web")).endsWith("b running@b");

    fixture.node("b", Node.State.READY).reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web")).endsWith("b running@b -> shutdown", "b pending -> ready");
  }

  @Test
  void newTaskOnReactivatedNodeWaitsForOldTaskToStop() {
    ClusterFixture fixture =
        runningService().node("b", Availability.DRAIN).reconcile(EVICTION, WEB);
    fixture.node("b", Availability.ACTIVE).reconcile(GLOBAL, WEB);
    assertThat(fixture.tasks("web"))
        .containsExactly("a running@a", "b running@b -> shutdown", "b pending -> ready");
    fixture.assertSettled(GLOBAL, WEB);

    fixture
        .advanceTime(Duration.ofSeconds(1))
        .reportTask(fixture.oldestTask("web", "b"), TaskState.SHUTDOWN);
    assertThat(fixture.reconcile(RESTART, slotOn("b")).tasks("web")).endsWith("b pending");
  }

  @ParameterizedTest
  @CsvSource({"NONE", "ON_FAILURE", "ANY"})
  void reactivatedNodeGetsNewTaskRegardlessOfRestartPolicy(Condition condition) {
    ClusterFixture fixture =
        runningService(SpecModifier.restart(condition)).node("b", Availability.DRAIN);
    fixture.reconcile(EVICTION, WEB).reportTask(fixture.newestTask("web", "b"), TaskState.SHUTDOWN);
    fixture.assertSettled(GLOBAL, WEB);
    fixture.node("b", Availability.ACTIVE).reconcile(GLOBAL, WEB);
    assertThat(fixture.tasks("web"))
        .containsExactly("a running@a", "b shutdown@b -> shutdown", "b pending");
  }

  @Test
  void missedStartDeadlineCountsAsAnAttemptBeforeTheTaskHasStopped() {
    ClusterFixture fixture =
        nodes("a")
            .service("web", 0, GLOBAL_MODE, SpecModifier.restart(Condition.NONE))
            .tasks("web", "a preparing@a");

    fixture.apply(
        new Mutation.SetDesiredState(
            fixture.newestTask("web", "a").id(),
            TaskState.SHUTDOWN,
            Task.EvictionCause.START_DEADLINE_EXCEEDED));

    fixture.assertSettled(GLOBAL, WEB);
  }

  @Test
  void removesTasksOfNodeThatLeftCluster() {
    ClusterFixture fixture = runningService().tasks("web", "b pending -> ready");
    fixture.apply(
        new Mutation.Delete(Kind.TASK, fixture.oldestTask("web", "b").id()),
        new Mutation.Delete(Kind.NODE, Samples.id("b")));
    fixture.reconcile(GLOBAL, WEB);
    assertThat(fixture.tasks("web")).containsExactly("a running@a", "gone pending -> remove");
    fixture.assertSettled(GLOBAL, WEB);
  }

  @Test
  void createsTasksOnlyForNodesThatSatisfyConstraints() {
    ClusterFixture fixture = setLabels(nodes("a", "b"), "b", Map.of("disk", "ssd"));
    fixture.service("web", 0, GLOBAL_MODE, SpecModifier.constraints("node.labels.disk == ssd"));
    assertThat(fixture.reconcile(GLOBAL, WEB).tasks("web")).containsExactly("b pending");
  }

  @Test
  void stopsTaskWhenLabelChangesAndRecreatesItWhenLabelIsRestored() {
    ClusterFixture fixture = setLabels(nodes("a"), "a", Map.of("disk", "ssd"));
    fixture.service("web", 0, GLOBAL_MODE, SpecModifier.constraints("node.labels.disk == ssd"));
    fixture.tasks("web", "a running@a");
    setLabels(fixture, "a", Map.of("disk", "hdd")).reconcile(GLOBAL, WEB);
    assertThat(fixture.tasks("web")).containsExactly("a running@a -> shutdown");
    assertThat(fixture.events())
        .containsExactly(
            "NodesIneligible web: node a: stopping tasks because the node no longer satisfies the"
                + " constraints");
    fixture
        .reportTask(fixture.newestTask("web", "a"), TaskState.SHUTDOWN)
        .assertSettled(GLOBAL, WEB);

    setLabels(fixture, "a", Map.of("disk", "ssd")).reconcile(GLOBAL, WEB);
    assertThat(fixture.tasks("web")).containsExactly("a shutdown@a -> shutdown", "a pending");
  }

  @Test
  void failedTaskRestartsOnSameNodeAfterDelay() {
    ClusterFixture fixture = runningService();
    fixture.reportTask(fixture.newestTask("web", "b"), TaskState.FAILED).assertSettled(GLOBAL, WEB);
    fixture.reconcile(RESTART, slotOn("b"));
    assertThat(fixture.tasks("web"))
        .containsExactly("a running@a", "b failed@b -> shutdown", "b pending -> ready");
    fixture.assertSettled(RESTART, slotOn("b"));
    fixture.advanceTime(Duration.ofSeconds(5)).reconcile(RESTART, slotOn("b"));
    assertThat(fixture.tasks("web")).endsWith("b pending");
  }

  @Test
  void restartAttemptsAreCountedPerNodeAndResetAfterNodeWasUnavailable() {
    ClusterFixture fixture = runningService(SpecModifier.restartAttempts(1, Duration.ZERO));
    fixture.tasks("web", "b shutdown@b -> shutdown");
    fixture.apply(
        new Mutation.SetDesiredState(fixture.oldestTask("web", "b").id(), TaskState.SHUTDOWN));
    fixture.reportTask(fixture.oldestTask("web", "b"), TaskState.FAILED).tasks("web", "b failed@b");

    fixture.reconcile(RESTART, slotOn("b"));
    assertThat(fixture.tasks("web")).endsWith("b failed@b -> shutdown", "b pending");

    fixture
        .placeTask(fixture.newestTask("web", "b"), "b", TaskState.FAILED)
        .reconcile(RESTART, slotOn("b"));
    assertThat(fixture.tasks("web")).endsWith("b failed@b -> shutdown", "b failed@b -> shutdown");
    fixture.assertSettled(GLOBAL, WEB);
    assertThat(fixture.tasks("web")).startsWith("a running@a");
  }

  @Test
  void pausedNodeIsNotUpdatedUntilActive() {
    ClusterFixture fixture =
        runningService(SpecModifier.parallelism(0)).node("b", Availability.PAUSE);
    fixture.updateService("web", SpecModifier.image("web:2")).reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web"))
        .containsExactly("a running@a -> shutdown", "a pending -> ready", "b running@b");

    fixture
        .reportTask(fixture.oldestTask("web", "a"), TaskState.SHUTDOWN)
        .reconcile(RESTART, slotOn("a"));
    fixture.placeTask(fixture.newestTask("web", "a"), "a", TaskState.RUNNING);
    fixture.advanceTime(Duration.ofSeconds(6)).reconcile(UPDATE, WEB);
    assertThat(fixture.events()).contains("UpdateCompleted web: update completed");
    fixture.assertSettled(UPDATE, WEB);

    fixture.node("b", Availability.ACTIVE).reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web")).endsWith("b running@b -> shutdown", "b pending -> ready");
  }

  @Test
  void updateRespectsParallelismAndReportsNodeNames() {
    ClusterFixture fixture =
        runningService(SpecModifier.parallelism(1))
            .updateService("web", SpecModifier.image("web:2"));
    fixture.reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web"))
        .containsExactlyInAnyOrder(
            FIRST_NODE + " running@" + FIRST_NODE + " -> shutdown",
            FIRST_NODE + " pending -> ready",
            SECOND_NODE + " running@" + SECOND_NODE);
    assertThat(fixture.waitReason(WEB))
        .isEqualTo(
            "update: 1 of 2 slots still run an earlier revision; waiting for node "
                + FIRST_NODE
                + " to start");
    assertThat(fixture.events().getFirst())
        .startsWith(
            "UpdateProgressing web: node " + FIRST_NODE + ": updating to service revision 2");
  }

  @Test
  void startFirstKeepsOldTaskOnNodeUntilNewTaskRuns() {
    ClusterFixture fixture =
        runningService(SpecModifier.startFirst()).updateService("web", SpecModifier.image("web:2"));
    fixture.reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web"))
        .containsExactlyInAnyOrder(
            FIRST_NODE + " running@" + FIRST_NODE,
            FIRST_NODE + " pending",
            SECOND_NODE + " running@" + SECOND_NODE);
    fixture
        .placeTask(fixture.newestTask("web", FIRST_NODE), FIRST_NODE, TaskState.RUNNING)
        .reconcile(UPDATE, WEB);
    assertThat(fixture.oldestTask("web", FIRST_NODE).desired()).isEqualTo(TaskState.SHUTDOWN);
    assertThat(fixture.newestTask("web", FIRST_NODE).desired()).isEqualTo(TaskState.RUNNING);
  }

  @Test
  void updateDoesNotWaitForDrainedNode() {
    ClusterFixture fixture =
        runningService(SpecModifier.parallelism(1))
            .updateService("web", SpecModifier.image("web:2"));
    fixture.reconcile(UPDATE, WEB).node(FIRST_NODE, Availability.DRAIN).reconcile(GLOBAL, WEB);
    fixture.reconcile(UPDATE, WEB);
    assertThat(fixture.tasks("web"))
        .containsExactlyInAnyOrder(
            FIRST_NODE + " running@" + FIRST_NODE + " -> shutdown",
            FIRST_NODE + " pending -> shutdown",
            SECOND_NODE + " running@" + SECOND_NODE + " -> shutdown",
            SECOND_NODE + " pending -> ready");
  }

  @Test
  void failedUpdateRollsBackOnlyUpdatedNodes() {
    ClusterFixture fixture = runningService(SpecModifier.onFailure(FailureAction.ROLLBACK, 0));
    fixture.updateService("web", SpecModifier.image("web:2")).reconcile(UPDATE, WEB);
    fixture.advanceTime(Duration.ofSeconds(1));
    fixture
        .reportTask(fixture.oldestTask("web", FIRST_NODE), TaskState.SHUTDOWN)
        .reconcile(RESTART, slotOn(FIRST_NODE));
    fixture
        .placeTask(fixture.newestTask("web", FIRST_NODE), FIRST_NODE, TaskState.FAILED)
        .reconcile(UPDATE, WEB);
    fixture.reconcile(new RollbackController(), WEB);
    assertThat(fixture.state().spec(WEB).orElseThrow().task().container().image())
        .isEqualTo("web:1");
    fixture.reconcile(UPDATE, WEB).reconcile(RESTART, slotOn(FIRST_NODE));
    assertThat(fixture.tasks("web")).contains(SECOND_NODE + " running@" + SECOND_NODE);
    assertThat(fixture.newestTask("web", FIRST_NODE).revision())
        .isEqualTo(fixture.service("web").revision());
  }

  @Test
  void removingServiceMarksAllTasksForRemoval() {
    ClusterFixture fixture = runningService().removeService("web").reconcile(GLOBAL, WEB);
    assertThat(fixture.tasks("web"))
        .containsExactly("a running@a -> remove", "b running@b -> remove");
    fixture.assertSettled(GLOBAL, WEB);
  }

  @Test
  void planConflictsIfNodeChangesBeforeCommit() {
    ClusterFixture fixture = nodes("a").service("web", 0, GLOBAL_MODE);
    Plan stalePlan = fixture.plan(GLOBAL, WEB);
    fixture.node("a", Availability.DRAIN);
    assertThat(fixture.tryCommit(stalePlan)).isInstanceOf(TransactionOutcome.Conflicted.class);
  }

  @Test
  void limitsNumberOfTasksCreatedPerPlan() {
    String[] names =
        IntStream.range(0, SlotChanges.MAX_TASKS_PER_PLAN + 5)
            .mapToObj(n -> "n" + n)
            .toArray(String[]::new);
    ClusterFixture fixture = nodes(names).service("web", 0, GLOBAL_MODE).reconcile(GLOBAL, WEB);
    assertThat(fixture.tasks("web")).hasSize(SlotChanges.MAX_TASKS_PER_PLAN);
    assertThat(fixture.reconcile(GLOBAL, WEB).tasks("web"))
        .hasSize(SlotChanges.MAX_TASKS_PER_PLAN + 5);
    fixture.assertSettled(GLOBAL, WEB);
  }

  @Test
  void nodeChangesAffectOnlyGlobalServices() {
    ClusterFixture fixture = runningService().service("other", 1);
    Node node = fixture.node("a");
    List<Change> relevantChanges =
        List.of(
            new Change.Created(node),
            new Change.Deleted(node),
            new Change.Updated(node, node.withAvailability(Availability.PAUSE)),
            new Change.Updated(node, node.withMeta(node.meta().withLabels(Map.of("x", "y")))));
    assertThat(relevantChanges)
        .allSatisfy(change ->
            assertThat(GLOBAL.affectedKeys(change, fixture.state())).containsExactly(WEB));
    Task task = fixture.newestTask("web", "a");
    assertThat(
            GLOBAL.affectedKeys(
                new Change.Updated(task, task.withDesired(TaskState.SHUTDOWN)), fixture.state()))
        .containsExactly(WEB);
    assertThat(GLOBAL.allKeys(fixture.state(), dev.skep.controllers.Observations.none()))
        .containsExactly(WEB);
  }

  @Test
  void nodeChangeTriggersUpdateControllerEvenIfTaskIsUnassigned() {
    ClusterFixture fixture = nodes("a").service("web", 0, GLOBAL_MODE).reconcile(GLOBAL, WEB);
    assertThat(fixture.newestTask("web", "a").node()).isNull();
    Node node = fixture.node("a");
    Change paused = new Change.Updated(node, node.withAvailability(Availability.PAUSE));
    assertThat(UPDATE.affectedKeys(paused, fixture.state())).containsExactly(WEB);
  }
}
