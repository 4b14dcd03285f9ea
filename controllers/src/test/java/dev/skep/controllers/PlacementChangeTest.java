package dev.skep.controllers;

import static dev.skep.api.state.SpecModifier.constraints;
import static dev.skep.api.state.SpecModifier.startFirst;
import static dev.skep.api.state.SpecModifier.stopFirst;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.UpdateStatus.State;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.runtime.StandardControllers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the controllers together through placement changes, label changes and drains, and checks how
 * many tasks keep running. Node {@code a} is in zone {@code a}, and node {@code b} in zone {@code
 * b}.
 */
class PlacementChangeTest {
  private static final Id WEB = Samples.id("web");
  private static final SpecModifier ZONE_A = constraints("node.labels.zone == a");
  private static final SpecModifier ZONE_B = constraints("node.labels.zone == b");
  private static final SpecModifier TYPO = constraints("node.labels.zone == bb");
  private static final SpecModifier DELAY = SpecModifier.delay(Duration.ofSeconds(10));
  private static final SpecModifier ONE_PER_NODE =
      SpecModifier.placement(new Placement(List.of(), List.of(), 1, List.of()));
  private static final Set<String> SOURCES = Set.of("service", "task", "rollingupdate", "rollback");

  private final ClusterFixture cluster = ClusterFixture.nodes("a", "b");

  /** The second in which each task of {@code web} was stopped. */
  private final List<Long> stopTimes = new ArrayList<>();

  private int minRunning = Integer.MAX_VALUE;

  PlacementChangeTest() {
    setZone("a", "a");
    setZone("b", "b");
  }

  private void setZone(String name, String zone) {
    Node node = cluster.node(name);
    cluster.put(node.withMeta(node.meta().withLabels(Map.of("zone", zone))));
  }

  private void runThreeTasksOnA(SpecModifier... modifiers) {
    cluster.service("web", 3, modifiers).tasks("web", "1 running@a", "2 running@a", "3 running@a");
  }

  private static SpecModifier order(Order order) {
    return order == Order.START_FIRST ? startFirst() : stopFirst();
  }

  /** Runs the controllers and nodes for the given time. Tasks start and stop in a millisecond. */
  private void run(int seconds) {
    for (int second = 0; second < seconds; second++) {
      ClusterState before;
      do {
        before = cluster.state();
        StandardControllers.all().stream()
            .filter(controller -> SOURCES.contains(controller.eventSource()))
            .forEach(this::reconcile);
        cluster.state().tasks().filter(Task::occupiesNode).toList().forEach(this::advance);
      } while (!cluster.state().revision().equals(before.revision()));
      cluster.advanceTime(Duration.ofSeconds(1));
    }
  }

  private <K, S> void reconcile(Controller<K, S> controller) {
    for (K key : controller.allKeys(cluster.state(), Observations.none()).toList()) {
      Plan plan = cluster.plan(controller, key);
      if (!plan.mutations().isEmpty() || !plan.waitReasons().isEmpty()) {
        cluster.commit(plan);
        minRunning = Math.min(minRunning, runningNodes().size());
      }
    }
  }

  private void advance(Task task) {
    TaskState next = task.shouldRun() ? task.desired() : TaskState.SHUTDOWN;
    if (next.isAfter(task.state())) {
      cluster.advanceTime(Duration.ofMillis(1)).reportTask(task, next);
      if (!task.shouldRun() && task.service().equals(WEB)) {
        stopTimes.add(Duration.between(ClusterFixture.START, cluster.now()).toSeconds());
      }
    }
  }

  /** Returns the nodes of the tasks that are running and have not been asked to stop. */
  private List<String> runningNodes() {
    return cluster.tasks("web").stream()
        .filter(line -> line.matches(".* running@\\w+"))
        .map(line -> line.substring(line.indexOf('@') + 1))
        .toList();
  }

  private UpdateStatus update() {
    return Objects.requireNonNull(cluster.service("web").update());
  }

  @ParameterizedTest
  @CsvSource({"STOP_FIRST, 2", "START_FIRST, 3"})
  void constraintChangeFollowsUpdatePolicy(Order order, int expectedMinimum) {
    runThreeTasksOnA(ZONE_A, DELAY, order(order));
    cluster.updateService("web", ZONE_B);
    run(31);
    assertThat(runningNodes()).containsExactly("b", "b", "b");
    assertThat(stopTimes).containsExactly(0L, 10L, 20L);
    assertThat(minRunning).isEqualTo(expectedMinimum);
    assertThat(update().state()).isEqualTo(State.COMPLETED);
  }

  @Test
  void switchingToStopFirstStopsNoTaskUntilItsReplacementHasANode() {
    runThreeTasksOnA(startFirst());
    cluster.updateService("web", TYPO);
    run(1);
    cluster.updateService("web", stopFirst());
    run(1);
    assertThat(minRunning).isEqualTo(3);

    setZone("b", "bb");
    run(1);
    assertThat(runningNodes()).containsExactly("b", "b", "b");
  }

  @Test
  void switchingToStopFirstFreesThePortThatAReplacementNeeds() {
    cluster
        .service("web", 1, ZONE_A, startFirst(), SpecModifier.hostPort(80))
        .tasks("web", "1 running@a")
        .updateService("web", SpecModifier.image("web:2"));
    run(1);
    assertThat(cluster.tasks("web")).containsExactly("1 running@a", "1 pending");

    cluster.updateService("web", stopFirst());
    run(1);
    assertThat(cluster.tasks("web")).containsExactly("1 shutdown@a -> shutdown", "1 running@a");
  }

  @Test
  void constraintChangeKeepsTasksOnMatchingNodes() {
    cluster.service("web", 2).tasks("web", "1 running@a", "2 running@b");
    cluster.updateService("web", ZONE_B);
    run(1);
    assertThat(cluster.tasks("web"))
        .containsExactly("1 shutdown@a -> shutdown", "1 running@b", "2 running@b");
  }

  @Test
  void keptTaskIsEvictedWithoutUpdateWhenItsNodeLaterViolatesNewConstraints() {
    runThreeTasksOnA(SpecModifier.onFailure(FailureAction.ROLLBACK, 0));
    cluster.updateService("web", ZONE_A);
    run(1);
    assertThat(stopTimes).isEmpty();
    setZone("a", "c");
    setZone("b", "a");
    run(1);
    assertThat(runningNodes()).containsExactly("b", "b", "b");
    assertThat(cluster.service("web").update()).isNull();
  }

  @Test
  void constraintChangeKeepsGlobalTasksOnMatchingNodes() {
    cluster.service("web", 1, SpecModifier.mode(new Mode.Global()));
    cluster.tasks("web", "a running@a", "b running@b").updateService("web", ZONE_B);
    run(1);
    assertThat(cluster.tasks("web")).containsExactly("a shutdown@a -> shutdown", "b running@b");
  }

  static Stream<Arguments> unsatisfiableChangeStopsNoTask() {
    Map<String, SpecModifier> changes =
        Map.of(
            "constraint",
            TYPO,
            "platform",
            SpecModifier.placement(new Placement(List.of(), List.of(), 0, List.of("linux/s390x"))),
            "reservation",
            SpecModifier.reservation(new Amount(0, Long.MAX_VALUE / 4, 0, Map.of())));
    List<Arguments> cases = new ArrayList<>();
    for (String name : changes.keySet().stream().sorted().toList()) {
      for (Order order : Order.values()) {
        for (FailureAction action : FailureAction.values()) {
          cases.add(arguments(name, order, action, changes.get(name)));
        }
      }
    }
    return cases.stream();
  }

  @ParameterizedTest(name = "{0}, {1}, {2}")
  @MethodSource
  void unsatisfiableChangeStopsNoTask(
      String name, Order order, FailureAction action, SpecModifier change) {
    runThreeTasksOnA(order(order), SpecModifier.parallelism(0), SpecModifier.onFailure(action, 0));
    cluster.updateService("web", change);
    run(10);
    assertThat(update().state()).isEqualTo(State.UPDATING);
    run(1);
    cluster.advanceTime(Duration.ofHours(1));
    run(1);
    assertThat(stopTimes).isEmpty();
    assertThat(runningNodes()).containsExactly("a", "a", "a");
    assertThat(update().state())
        .isEqualTo(action == FailureAction.ROLLBACK ? State.ROLLBACK_COMPLETED : State.UPDATING);
  }

  @Test
  void rollbackExplainsUnsatisfiableConstraint() {
    runThreeTasksOnA(ZONE_A, SpecModifier.onFailure(FailureAction.ROLLBACK, 0));
    cluster.updateService("web", TYPO);
    run(11);
    assertThat(cluster.events())
        .contains(
            "UpdateRolledBack web: update rolled back due to unsatisfiable placement requirements");
    assertThat(cluster.service("web").changes().getLast().cause().message())
        .endsWith("2 do not match node.labels.zone == bb");
  }

  @ParameterizedTest
  @EnumSource
  void waitingUpdateContinuesWhenNodeIsLabeled(Order order) {
    runThreeTasksOnA(ZONE_A, order(order));
    cluster.updateService("web", TYPO);
    run(15);
    setZone("b", "bb");
    run(1);
    assertThat(runningNodes()).containsExactly("b", "b", "b");
  }

  @Test
  void updateWaitsWithoutRollbackWhileOnlyMatchingNodeIsDown() {
    runThreeTasksOnA(ZONE_A, SpecModifier.onFailure(FailureAction.ROLLBACK, 0));
    cluster.node("b", Node.State.DOWN).updateService("web", ZONE_B);
    run(15);
    assertThat(stopTimes).isEmpty();
    assertThat(cluster.waitReason(WEB))
        .startsWith("update: 3 of 3 slots keep running an earlier revision: no suitable node")
        .contains("1 is down");
  }

  @Test
  void crashedTaskRestartsWithPreviousConstraintsWhileNewOnesAreUnsatisfiable() {
    runThreeTasksOnA(ZONE_A);
    cluster.updateService("web", TYPO).reportTask(cluster.newestTask("web", 1), TaskState.FAILED);
    run(6);
    assertThat(runningNodes()).containsExactly("a", "a", "a");
  }

  @Test
  void replicaLimitThatDoesNotFitAllTasksKeepsRemainingTask() {
    cluster.service("web", 3).tasks("web", "1 running@b", "2 running@a", "3 running@a");
    cluster.node("a", Availability.PAUSE).updateService("web", ONE_PER_NODE);
    run(1);
    assertThat(runningNodes()).containsExactly("b", "a", "a");
    assertThat(cluster.waitReason(WEB)).contains("2 of 3 slots", "max replicas per node");
  }

  @Test
  void constraintThatExcludesNodeOfPinnedVolumeStopsNoTask() {
    cluster.put(Volume.bound(Metadata.of(Samples.id("data"), "data", Map.of()), cluster.node("a")));
    cluster.service("web", 1, SpecModifier.volume("data")).tasks("web", "1 running@a");
    cluster.updateService("web", ZONE_B);
    run(1);
    assertThat(cluster.tasks("web")).containsExactly("1 running@a");
    assertThat(cluster.waitReason(WEB)).contains("volume data on node a, which does not match");
  }

  @Test
  void taskCannotBeMovedToRevisionWithAnotherImage() {
    runThreeTasksOnA();
    cluster.updateService("web", SpecModifier.image("web:2"));
    Mutation move =
        new Mutation.SetTaskRevision(
            cluster.newestTask("web", 1).id(), cluster.service("web").revision());
    assertThat(cluster.tryCommit(Plan.of(List.of(move))))
        .isInstanceOf(TransactionOutcome.Rejected.class);
  }

  @Test
  void servicesCanExchangeHostPorts() {
    cluster.service("web", 1, ZONE_A, SpecModifier.hostPort(80)).tasks("web", "1 running@a");
    cluster.service("db", 1, ZONE_A, SpecModifier.hostPort(81)).tasks("db", "1 running@a");
    cluster.updateService("web", SpecModifier.hostPort(81));
    run(1);
    assertThat(stopTimes).as("stopped tasks while the port is in use").isEmpty();
    cluster.updateService("db", SpecModifier.hostPort(80));
    run(1);
    assertThat(cluster.tasks("web")).containsExactly("1 shutdown@a -> shutdown", "1 running@a");
    assertThat(cluster.tasks("db")).containsExactly("1 shutdown@a -> shutdown", "1 running@a");
  }

  @Test
  void renamingLabelTogetherWithConstraintStopsNoTask() {
    runThreeTasksOnA(ZONE_A);
    setZone("a", "c");
    cluster.updateService("web", constraints("node.labels.zone == c"));
    run(1);
    assertThat(stopTimes).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"STOP_FIRST, 2", "START_FIRST, 3"})
  void labelChangeFollowsUpdatePolicy(Order order, int expectedMinimum) {
    runThreeTasksOnA(ZONE_A, DELAY, order(order));
    setZone("a", "b");
    setZone("b", "a");
    run(21);
    assertThat(runningNodes()).containsExactly("b", "b", "b");
    assertThat(stopTimes).containsExactly(0L, 10L, 20L);
    assertThat(minRunning).isEqualTo(expectedMinimum);
  }

  @Test
  void startFirstKeepsTasksWhenOnlyMatchingNodeLosesItsLabel() {
    runThreeTasksOnA(ZONE_A, startFirst());
    setZone("a", "c");
    run(1);
    cluster.advanceTime(Duration.ofHours(1));
    run(1);
    assertThat(cluster.tasks("web"))
        .containsExactly("1 running@a", "1 pending", "2 running@a", "3 running@a");
  }

  @ParameterizedTest
  @CsvSource({"STOP_FIRST, 0", "START_FIRST, 3"})
  void drainFollowsUpdateOrder(Order order, int expectedMinimum) {
    runThreeTasksOnA(order(order));
    cluster.node("a", Availability.DRAIN);
    run(1);
    assertThat(runningNodes()).containsExactly("b", "b", "b");
    assertThat(minRunning).isEqualTo(expectedMinimum);
    assertThat(cluster.oldestTask("web", 1).state()).isEqualTo(TaskState.SHUTDOWN);
  }

  private void blockDrain() {
    cluster.service("web", 2, startFirst(), ONE_PER_NODE);
    cluster.tasks("web", "1 running@a", "2 running@b").node("a", Availability.DRAIN);
    run(1);
    assertThat(cluster.tasks("web")).containsExactly("1 running@a", "1 pending", "2 running@b");
  }

  @Test
  void reactivatingNodeCancelsBlockedDrain() {
    blockDrain();
    cluster.node("a", Availability.ACTIVE);
    run(1);
    assertThat(cluster.tasks("web"))
        .containsExactly("1 running@a", "1 pending -> shutdown", "2 running@b");
  }

  @Test
  void switchingToStopFirstCompletesBlockedDrain() {
    blockDrain();
    cluster.updateService("web", stopFirst());
    run(1);
    assertThat(runningNodes()).containsExactly("b");
  }

  @Test
  void failureOfDrainedNodeReplacesRemainingTasksImmediately() {
    runThreeTasksOnA(startFirst(), DELAY);
    cluster.node("a", Availability.DRAIN);
    run(1);
    cluster.node("a", Node.State.DOWN);
    run(1);
    assertThat(runningNodes()).containsExactly("b", "b", "b");
  }
}
