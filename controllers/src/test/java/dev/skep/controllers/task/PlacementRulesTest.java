package dev.skep.controllers.task;

import static dev.skep.api.state.SpecModifier.forceUpdate;
import static dev.skep.api.state.SpecModifier.hostPort;
import static dev.skep.api.state.SpecModifier.parallelism;
import static dev.skep.api.state.SpecModifier.replicas;
import static dev.skep.api.state.SpecModifier.volume;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.Affinity;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.model.TaskSpec.Preference;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.placement.PlacementCheck;
import dev.skep.controllers.placement.PlacementModel;
import dev.skep.controllers.placement.ReplacementNodes;
import dev.skep.controllers.placement.RuleViolations;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the controllers together on services with placement rules. Nodes {@code a} and {@code b} are
 * in zone {@code x}, and {@code c} is in zone {@code y}. Each has 8 GiB of memory.
 */
class PlacementRulesTest {
  private static final String ZONE = "node.labels.zone";

  private final ClusterFixture cluster = ClusterFixture.nodes("a", "b", "c");
  private final VolumeCluster driver = new VolumeCluster(cluster);

  PlacementRulesTest() {
    cluster.finalizeUpgrade();
    Map.of("a", "x", "b", "x", "c", "y").forEach(this::setZone);
  }

  private void setZone(String name, String zone) {
    Node node = cluster.node(name);
    cluster.put(node.withMeta(node.meta().withLabels(Map.of("zone", zone))));
  }

  private static SpecModifier rule(UnaryOperator<Placement> change) {
    return spec -> spec.withTask(spec.task().withPlacement(change.apply(spec.task().placement())));
  }

  private static SpecModifier on(String nodes) {
    return rule(it -> it.withRequire(List.of("node.hostname in (" + nodes + ")")));
  }

  private static SpecModifier prefer(String node) {
    return rule(it -> it.withPrefer(List.of(new Preference("node.hostname == " + node, 50))));
  }

  private static SpecModifier with(String service) {
    return rule(it -> it.withAffinity(List.of(new Affinity(service, "", 0))));
  }

  private static SpecModifier apart(String service) {
    return apart(service, "", 0);
  }

  private static SpecModifier apart(String service, String per, int weight) {
    return rule(it -> it.withAntiAffinity(List.of(new Affinity(service, per, weight))));
  }

  private static SpecModifier gibibytes(long memory) {
    return SpecModifier.reservation(new Amount(0, memory << 30, 0, Map.of()));
  }

  private static SpecModifier order(Order order) {
    return order == Order.START_FIRST ? SpecModifier.startFirst() : SpecModifier.stopFirst();
  }

  private void run() {
    for (int i = 0; i < 3; i++) {
      driver.settleAfter(Duration.ofSeconds(11));
    }
  }

  /** Returns the nodes of a service's running tasks in alphabetical order, as in {@code aab}. */
  private String nodes(String service) {
    return driver.running(service).stream()
        .map(it -> it.substring(it.indexOf('@') + 1))
        .sorted()
        .collect(Collectors.joining());
  }

  private void assertUpdated(String service) {
    assertThat(cluster.state().tasksOfService(Samples.id(service)).filter(Task::shouldRun))
        .allMatch(task ->
            task.isServing() && task.revision().equals(cluster.service(service).revision()));
  }

  private Optional<String> whyStuck(String service) {
    return new RuleViolations(new PlacementModel(cluster.state()))
        .whyStuck(cluster.newestTask(service, 1))
        .map(Reason::message);
  }

  @Test
  void updatePullsItsImageOnANodeThatAnOutdatedTaskStillFills() {
    cluster
        .service("web", 1, on("a"), gibibytes(8), apart("web"))
        .service("db", 1, on("b"), gibibytes(8));
    run();
    cluster.updateService("web", on("b"));
    cluster.updateService("db", on("a"));
    ClusterState state = cluster.state();
    Task task = cluster.newestTask("web", 1);

    assertThat(
            ReplacementNodes.of(
                state,
                new PlacementCheck(state, task.service()),
                List.of(task),
                state.spec(task.service()).orElseThrow().update()))
        .containsExactly(cluster.node("b"));
  }

  @ParameterizedTest
  @CsvSource({"START_FIRST, 2, 1", "START_FIRST, 4, 3", "START_FIRST, 4, 0", "STOP_FIRST, 4, 2"})
  void updateKeepsSpreadNextToBusyNode(Order order, int replicas, int parallelism) {
    cluster
        .service("other", 5, on("a"))
        .service("web", replicas, on("a, b"), order(order), parallelism(parallelism));
    for (int update = 0; update < 3; update++) {
      run();
      assertUpdated("web");
      assertThat(nodes("web")).isEqualTo("a".repeat(replicas / 2) + "b".repeat(replicas / 2));
      cluster.updateService("web", forceUpdate());
    }
  }

  @Test
  void replacementWaitsForReservationOfPredecessor() {
    cluster
        .service("other", 1, on("a"), gibibytes(5))
        .service("web", 2, on("a, b"), gibibytes(2))
        .tasks("web", "1 running@b", "2 running@a");
    run();
    cluster.updateService("web", forceUpdate());
    run();
    assertUpdated("web");
    assertThat(nodes("web")).isEqualTo("ab");
  }

  @Test
  void replacementTakesAnotherNodeIfPredecessorDoesNotStop() {
    cluster.service("web", 1, prefer("a"), hostPort(80));
    run();
    cluster.updateService("web", forceUpdate());
    driver.runControllers();
    driver.runControllers();
    assertThat(driver.waitReason("web"))
        .isEqualTo("waiting for the previous task to stop on node a");
    Instant timeout =
        cluster
            .plan(new SchedulerController(), SchedulerController.Scope.CLUSTER)
            .requeueAt()
            .orElseThrow();
    cluster.advanceTime(Duration.between(cluster.now(), timeout));
    driver.runControllers();
    assertThat(cluster.newestTask("web", 1).node()).isIn(Samples.id("b"), Samples.id("c"));
  }

  @Test
  void tasksOnFullNodesCountForTheirZone() {
    cluster.service("web", 2, hostPort(80), rule(it -> it.withSpread(List.of(ZONE))));
    run();
    cluster.updateService("web", forceUpdate());
    run();
    assertUpdated("web");
    assertThat(nodes("web")).isIn("ac", "bc");
  }

  @Test
  void canaryNeedsNoNodeOfItsOwnAndDoesNotRepelReplicas() {
    cluster.service("web", 2, on("a, b"), apart("web")).tasks("web", "1 running@a", "2 running@b");
    Service web = cluster.service("web");
    cluster.put(
        Task.pending(Samples.id("canary"), web.id(), web.revision(), 3, TaskState.RUNNING)
            .withCanary(true));
    cluster.reconcile(new SchedulerController(), SchedulerController.Scope.CLUSTER);
    assertThat(cluster.newestTask("web", 3).node()).isNotNull();
    for (int slot = 1; slot <= 2; slot++) {
      assertThat(
              new PlacementModel(cluster.state()).rank(web.id(), SlotKey.numbered(slot)).getFirst())
          .matches(best -> best.rejection().isEmpty() && best.tasks() == 0);
    }
  }

  @Test
  void weightsPrecedeSpreadingExceptForReplicasWithVolumes() {
    cluster
        .service("web", 2, prefer("b"))
        .service("db", 2, prefer("b"), volume("db-{{.Task.Slot}}"));
    cluster.service("near", 1, rule(it -> it.withAffinity(List.of(new Affinity("web", "", 10)))));
    run();
    assertThat(nodes("web")).isEqualTo("bb");
    assertThat(nodes("db")).isIn("ab", "bc");
    assertThat(nodes("near")).isEqualTo("b");
  }

  @Test
  void preferenceToBeApartKeepsSpreadingWhenAllZonesAreUsed() {
    cluster.service("web", 6, apart("web", ZONE, 10));
    run();
    assertThat(nodes("web")).isIn("aabccc", "abbccc");
  }

  @Test
  void nodesWithoutLabelAreNotApart() {
    setZone("a", "");
    setZone("b", "");
    cluster.service("web", 3, apart("web", ZONE, 0));
    run();
    assertThat(nodes("web")).isIn("ac", "bc");
    assertThat(cluster.waitReason(cluster.newestTask("web", 3).id()))
        .endsWith("3 have a task of web in the same node.labels.zone ('apart' rule)");
  }

  @Test
  void apartBindsNamedServiceUntilTaskHasStopped() {
    cluster.service("db", 0, on("a")).service("web", 1, on("a"), apart("db"));
    run();
    cluster.updateService("db", replicas(1)).updateService("web", replicas(0));
    driver.runControllers();
    driver.runControllers();
    assertThat(driver.waitReason("db")).contains("1 has a task of web");
    run();
    assertThat(nodes("db")).isEqualTo("a");
  }

  @Test
  void ruleDoesNotBindAnotherStack() {
    cluster
        .service(
            "web",
            1,
            on("a"),
            apart("db"),
            SpecModifier.labels(Map.of(Stack.NAMESPACE_LABEL, "other")))
        .service("db", 1, on("a"));
    run();
    assertThat(nodes("web") + nodes("db")).isEqualTo("aa");
  }

  @Test
  void globalServiceKeepsItsNodes() {
    cluster
        .service("web", 3, apart("agent"))
        .service("agent", 1, on("a, b"), SpecModifier.mode(new Mode.Global()));
    run();
    assertThat(nodes("agent") + nodes("web")).isEqualTo("abccc");
  }

  @ParameterizedTest
  @CsvSource({
    "'a, b', 2, 0",
    "'a, b, c', 2, 0",
    "'a, b, c', 3, 0",
    "'a, b, c', 2, 5",
    "'a, b, c', 12, 1"
  })
  void servicesThatAreApartDoNotStarveEachOther(String nodes, int replicas, int memory) {
    cluster
        .service("web", replicas, on(nodes), apart("db"))
        .service("db", replicas, on(nodes), gibibytes(memory));
    run();
    assertThat(nodes("web")).hasSize(replicas);
    assertThat(nodes("db")).hasSize(replicas).doesNotContain(nodes("web").split(""));
  }

  @Test
  void replicasWithoutTasksYetKeepTheirNode() {
    cluster
        .service("web", 2, on("a, b"), apart("db"))
        .service("db", 1, on("a"))
        .tasks("web", "1 pending", "2 pending");
    cluster.reconcile(new SchedulerController(), SchedulerController.Scope.CLUSTER);
    run();
    assertThat(nodes("db") + nodes("web")).isEqualTo("abb");
  }

  @Test
  void targetGoesWhereAllFollowersFit() {
    cluster.service("other", 2, on("a, b"), gibibytes(3));
    cluster
        .service("web", 3, with("db"), gibibytes(2))
        .service("db", 1, prefer("a"), gibibytes(2), volume("data"));
    run();
    assertThat(nodes("db") + nodes("web")).isEqualTo("cccc");
  }

  @ParameterizedTest
  @CsvSource({"1, 1, 1", "2, 2, 2", "3, 1, 1", "1, 3, 1", "2, 3, 2"})
  void mutualRulesPlaceBothServices(int web, int cache, int nodes) {
    cluster.service("web", web, with("cache")).service("cache", cache, with("web"));
    run();
    assertThat(cluster.state().tasks()).hasSize(web + cache).allMatch(Task::isServing);
    assertThat(nodes("web").chars().distinct())
        .hasSize(nodes)
        .isEqualTo(nodes("cache").chars().distinct().boxed().toList());
  }

  @ParameterizedTest
  @EnumSource
  void mutualPairLeavesDedicatedNode(Order order) {
    cluster
        .service("web", 1, with("cache"), order(order))
        .service("cache", 1, with("web"), order(order));
    run();
    String first = nodes("web");
    cluster.put(cluster.node(first).withDedicated("gpu"));
    run();
    assertThat(nodes("web")).hasSize(1).isNotEqualTo(first).isEqualTo(nodes("cache"));
    assertThat(cluster.state().tasks()).hasSize(4);
  }

  @ParameterizedTest
  @CsvSource({"START_FIRST, 0", "STOP_FIRST, 0", "STOP_FIRST, 5"})
  void followerStaysWhileTargetIsUpdatedRestartedOrScaled(Order order, int memory) {
    cluster
        .service("cache", 2, order(order), gibibytes(memory), prefer("c"))
        .tasks("cache", "1 running@a", "2 running@b");
    cluster.service("web", 1, with("cache")).tasks("web", "1 running@a");
    cluster.updateService("cache", forceUpdate());
    run();
    assertUpdated("cache");
    cluster.reportTask(cluster.newestTask("cache", 1), TaskState.FAILED);
    run();
    cluster.updateService("cache", replicas(0));
    run();
    assertThat(whyStuck("web").orElseThrow())
        .startsWith("task web.1 cannot move, although its node a has no task of cache");
    cluster.updateService("cache", replicas(1));
    run();
    assertThat(nodes("cache")).isEqualTo("a");
    assertThat(cluster.tasks("web")).containsExactly("1 running@a");
  }

  @Test
  void remainingTargetJoinsFollowerAfterScalingDown() {
    cluster.service("cache", 2).tasks("cache", "1 running@a", "2 running@b");
    cluster.service("web", 1, with("cache"), on("b")).tasks("web", "1 running@b");
    cluster.updateService("cache", replicas(1));
    run();
    assertThat(nodes("cache")).isEqualTo("b");
    assertThat(cluster.tasks("web")).containsExactly("1 running@b");
  }

  @ParameterizedTest
  @EnumSource
  void drainMovesTargetToNodeThatSuitsFollower(Order order) {
    cluster.service("cache", 1, prefer("b"), order(order)).tasks("cache", "1 running@a");
    cluster.service("web", 1, with("cache"), on("a, c")).tasks("web", "1 running@a");
    cluster.node("a", Availability.DRAIN);
    run();
    assertThat(nodes("cache") + nodes("web")).isEqualTo("cc");
  }

  @ParameterizedTest
  @CsvSource({"START_FIRST, true", "STOP_FIRST, true", "START_FIRST, false", "STOP_FIRST, false"})
  void targetReturnsToFollowerThatHasOnlyOneNode(Order order, boolean pinned) {
    cluster
        .service("cache", 1, prefer("a"), order(order))
        .service("db", 1, with("cache"), pinned ? volume("data") : on("a"));
    run();
    cluster.node("a", Availability.DRAIN);
    run();
    assertThat(nodes("cache") + nodes("db")).isIn("b", "c");
    cluster.node("a", Availability.ACTIVE);
    run();
    assertThat(nodes("cache") + nodes("db")).isEqualTo("aa");
  }

  @ParameterizedTest
  @EnumSource
  void labelChangeEvictsOneSideOnceItHasANode(Order order) {
    cluster.service("db", 1, order(order)).tasks("db", "1 running@a");
    cluster
        .service(
            "web",
            1,
            apart("db", ZONE, 0),
            order(order),
            SpecModifier.restart(TaskSpec.RestartPolicy.Condition.NONE))
        .tasks("web", "1 running@c");
    setZone("c", "x");
    run();
    assertThat(cluster.state().tasks()).hasSize(2).allMatch(Task::shouldRun);
    assertThat(whyStuck("web")).isPresent();
    setZone("b", "y");
    assertThat(whyStuck("web")).isEmpty();
    run();
    assertThat(cluster.tasks("db")).containsExactly("1 running@a");
    assertThat(nodes("web")).isEqualTo("b");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void newRuleOfServiceWithOnlyOneNodeMovesOtherSide(boolean pinned) {
    cluster
        .service("web", 1, prefer("a"))
        .service("db", 1, prefer("a"), pinned ? volume("data") : on("a"));
    run();
    cluster.updateService("db", apart("web"));
    run();
    assertUpdated("db");
    assertThat(cluster.tasks("db")).containsExactly("1 running@a");
    assertThat(nodes("web")).isIn("b", "c");
  }

  @Test
  void dedicationEvictsOnlyTasksThatHaveAnotherNode() {
    cluster
        .service("web", 3, on("a, b"), gibibytes(2), parallelism(0))
        .tasks("web", "1 running@a", "2 running@a", "3 running@a");
    cluster
        .service("other", 1, on("b"), gibibytes(5))
        .service("db", 1, prefer("a"), volume("data"));
    run();
    cluster.put(cluster.node("a").withDedicated("gpu"));
    run();
    assertThat(nodes("web")).isEqualTo("aab");
    assertThat(whyStuck("db").orElseThrow())
        .contains("a is dedicated to gpu", "skep volume move data");
  }

  @ParameterizedTest
  @CsvSource({"START_FIRST, 1", "START_FIRST, 0", "STOP_FIRST, 2"})
  void replicasThatAreApartUpdateOnFullSetOfNodes(Order order, int parallelism) {
    cluster.service("web", 3, apart("web"), order(order), parallelism(parallelism));
    run();
    cluster.updateService("web", forceUpdate());
    run();
    assertUpdated("web");
    assertThat(nodes("web")).isEqualTo("abc");
  }

  @ParameterizedTest
  @EnumSource
  void newRuleStopsOnlyTasksThatHaveANode(Order order) {
    cluster
        .service("web", 3, on("a, b"), order(order), parallelism(0))
        .tasks("web", "1 running@a", "2 running@a", "3 running@a");
    cluster.updateService("web", apart("web"));
    run();
    assertThat(nodes("web")).isEqualTo("aab");
  }

  @ParameterizedTest
  @EnumSource
  void impossibleRuleStopsNoTaskAndBlocksNoRestart(Order order) {
    cluster.service("db", 1, on("a")).service("web", 1, on("a"), order(order));
    run();
    cluster.updateService("web", apart("db"));
    run();
    assertThat(cluster.state().tasks()).allMatch(Task::shouldRun);
    cluster.reportTask(cluster.oldestTask("db", 1), TaskState.FAILED);
    run();
    assertThat(nodes("db")).isEqualTo("a");
    cluster.reportTask(cluster.oldestTask("web", 1), TaskState.FAILED);
    run();
    assertThat(nodes("web")).isEqualTo("a");
  }

  @Test
  void impossibleRuleIsRolledBack() {
    cluster
        .service("db", 1, on("b"))
        .service("web", 1, on("a"), SpecModifier.onFailure(FailureAction.ROLLBACK, 0));
    run();
    cluster.updateService("web", with("db"));
    run();
    assertThat(cluster.tasks("web")).containsExactly("1 running@a");
    assertThat(cluster.events()).anyMatch(it -> it.startsWith("UpdateRolledBack"));
  }

  @Test
  void impossibleRequirementStopsNoGlobalTask() {
    cluster.service("agent", 1, SpecModifier.mode(new Mode.Global()));
    run();
    cluster.updateService("agent", on("typo"));
    run();
    assertThat(nodes("agent")).isEqualTo("abc");
    cluster.updateService("agent", on("b"));
    run();
    assertThat(nodes("agent")).isEqualTo("b");
  }

  @Test
  void changeOfTaskWakesControllersOfRelatedServices() {
    cluster.service("cache", 1).service("web", 1, with("cache")).service("other", 1);
    run();
    Task task = cluster.newestTask("cache", 1);
    Change stop = new Change.Updated(task, task.withDesired(TaskState.SHUTDOWN));
    assertThat(new SchedulerController().affectedKeys(stop, cluster.state())).isNotEmpty();
    assertThat(new EvictionController().affectedKeys(stop, cluster.state()))
        .containsExactlyInAnyOrder(Samples.id("cache"), Samples.id("web"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"1 running@a", "1 pending"})
  void replacementLeavesTheNodeThatAFollowerNeeds(String follower) {
    cluster.service("cache", 1, on("b")).tasks("cache", "1 running@b");
    cluster.service("batch", 1, prefer("b")).tasks("batch", "1 running@b");
    cluster.service("web", 1, with("cache"), apart("batch")).tasks("web", follower);
    cluster.updateService("batch", forceUpdate());
    run();
    assertUpdated("batch");
    assertThat(nodes("cache") + nodes("web")).isEqualTo("bb");
  }
}
