package dev.skep.controllers.slots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.BudgetOverride;
import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.RebalanceStatus;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.PreviousSpec;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.rollingupdate.RollingUpdateController;
import dev.skep.controllers.task.EvictionController;
import dev.skep.controllers.task.VolumeCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs all controllers, and checks how many members they make unavailable together. */
class DisruptionBudgetTest {
  private static final List<String> NODES = List.of("a", "b", "c");
  private static final List<String> GROUP = List.of("ma", "mb", "mc");
  private static final SpecModifier OWN_VOLUMES = SpecModifier.volume("data-{{.Task.Slot}}");
  private static final SpecModifier BUDGET =
      spec -> spec.withDisruption(new DisruptionSpec(1, "etcd"));
  private static final SpecModifier RELEASE =
      spec -> spec.withTask(spec.task().withContainer(spec.task().container().withImage("db:2")));

  private final ClusterFixture fixture = ClusterFixture.nodes("a", "b", "c");
  private final VolumeCluster cluster = new VolumeCluster(fixture);

  private void startReplicas(SpecModifier... modifiers) {
    fixture.service("db", 3, modifiers);
    cluster.settleAfter(Duration.ofMinutes(1));
  }

  private void startGroup(SpecModifier modifier) {
    for (String node : NODES) {
      cluster.hasVolumes(node, "data" + node);
      fixture.service("m" + node, 1, SpecModifier.volume("data" + node), modifier);
    }
    cluster.settleAfter(Duration.ofMinutes(1));
  }

  private void releaseGroup() {
    GROUP.forEach(name -> fixture.updateService(name, RELEASE));
  }

  private long serving() {
    return fixture.state().tasks().filter(task -> task.shouldRun() && task.isServing()).count();
  }

  private List<Task> released() {
    return fixture
        .state()
        .tasks()
        .filter(Task::shouldRun)
        .filter(task ->
            fixture
                .state()
                .serviceRevision(task.revision())
                .orElseThrow()
                .spec()
                .task()
                .container()
                .image()
                .equals("db:2"))
        .toList();
  }

  /** Runs the cluster for a minute, and returns the lowest number of serving tasks. */
  private long run() {
    long lowest = serving();
    for (int round = 0; round < 30; round++) {
      cluster.runControllers();
      lowest = Math.min(lowest, serving());
      cluster.runAgents();
      fixture.advanceTime(Duration.ofSeconds(2));
    }
    return lowest;
  }

  private void reportUnready(Task task) {
    fixture.apply(
        new Mutation.ReportTask(
            task.id(), task.node(), task.status().withCause(Task.StatusCause.NOT_READY)));
  }

  /** Runs for three minutes, with tasks that are ready only while two working ones have started. */
  private void runWithQuorum(Predicate<Task> works) {
    for (int round = 0; round < 36; round++) {
      cluster.runControllers();
      List<Task> live =
          fixture
              .state()
              .tasks()
              .filter(task -> PlacedTask.of(task, fixture.state()).mayBeRunning())
              .toList();
      List<Task> started =
          live.stream().filter(task -> task.desired() == TaskState.RUNNING).toList();
      boolean quorum = started.stream().filter(works).count() >= 2;
      for (Task task : live) {
        if (!task.shouldRun()) {
          fixture.reportTask(task, TaskState.SHUTDOWN);
        } else if (started.contains(task)) {
          reportReadiness(task, quorum && works.test(task));
        }
      }
      fixture.advanceTime(Duration.ofSeconds(5));
    }
  }

  private void reportReadiness(Task task, boolean ready) {
    if (ready && !task.isServing()) {
      fixture.reportTask(task, TaskState.RUNNING);
    } else if (!ready && !task.status().awaitsReadiness()) {
      reportUnready(
          task.isServing() ? task : task.withStatus(Task.Status.of(TaskState.STARTING, "")));
    }
  }

  enum Layout {
    GROUP,
    REPLICAS,
    GLOBAL
  }

  /** Starts one member on each node, and returns the names of their services. */
  private List<String> start(Layout layout) {
    switch (layout) {
      case GROUP -> startGroup(BUDGET);
      case REPLICAS -> startReplicas(OWN_VOLUMES, BUDGET);
      case GLOBAL -> startReplicas(SpecModifier.mode(new ServiceSpec.Mode.Global()), BUDGET);
    }
    return layout == Layout.GROUP ? GROUP : List.of("db");
  }

  /** Lets a release crash on its first member, and returns the node of another member. */
  private String failRelease(Layout layout) {
    start(layout).forEach(name -> fixture.updateService(name, RELEASE));
    cluster.settleAfter(Duration.ofSeconds(2));
    Task first = released().getFirst();
    fixture.reportTask(first, TaskState.FAILED);
    run();
    return Samples.id("c").equals(first.node()) ? "b" : "c";
  }

  private Task taskOn(String node) {
    return fixture
        .state()
        .tasksOnNode(Samples.id(node))
        .filter(Task::shouldRun)
        .findAny()
        .orElseThrow();
  }

  private Optional<Reason> waitOn(String node) {
    return fixture
        .state()
        .tasksOnNode(Samples.id(node))
        .flatMap(task -> fixture.state().waitReason(task.id()).stream())
        .findFirst();
  }

  private HealthView health(String service) {
    return new ClusterHealth(fixture.state(), fixture.now()).of(fixture.service(service));
  }

  @ParameterizedTest
  @CsvSource({"1, 2", "2, 1", "0, 0"})
  void defaultBudgetOfReplicasWithOwnVolumesIsTheirParallelism(int parallelism, long remaining) {
    startReplicas(OWN_VOLUMES, SpecModifier.parallelism(parallelism));
    NODES.forEach(node -> fixture.node(node, Node.Availability.DRAIN));

    assertThat(run()).isEqualTo(remaining);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void secondDrainWaitsUntilTheFirstMemberHasReturned(boolean global) {
    startReplicas(
        global ? spec -> BUDGET.apply(spec).withMode(new ServiceSpec.Mode.Global()) : OWN_VOLUMES);
    fixture.node("a", Node.Availability.DRAIN);
    cluster.settle();
    fixture.node("b", Node.Availability.DRAIN);

    assertThat(run()).isEqualTo(2);
    assertThat(waitOn("b").orElseThrow().message()).endsWith("(node a is drained)");
    assertThat(waitOn("b").orElseThrow().remedies().getFirst().command())
        .isEqualTo("skep node update --availability active a");
    assertThat(fixture.events()).filteredOn(it -> it.startsWith("WaitingForBudget")).hasSize(1);

    fixture.node("a", Node.Availability.ACTIVE);
    assertThat(run()).isEqualTo(2);
    assertThat(cluster.running("db")).hasSize(2).noneMatch(it -> it.endsWith("@b"));
  }

  @Test
  void waitingDrainCanBeCanceledOrOverridden() {
    startReplicas(OWN_VOLUMES);
    fixture.node("a", Node.State.DOWN).node("b", Node.Availability.DRAIN);
    assertThat(run()).isEqualTo(3);

    fixture.node("b", Node.Availability.ACTIVE);
    cluster.settle();
    assertThat(waitOn("b")).isEmpty();

    fixture.put(BudgetOverride.grant(fixture.node("b").withAvailability(Node.Availability.DRAIN)));
    assertThat(run()).isEqualTo(2);
  }

  @Test
  void shutdownOfAHostDoesNotWait() {
    startReplicas(OWN_VOLUMES);
    fixture.node("a", Node.Availability.DRAIN);
    cluster.settle();
    fixture.node("b", Node.Departure.Kind.SHUTDOWN);

    assertThat(run()).isEqualTo(1);
  }

  @Test
  void memberThatCanMoveLeavesADrainedNodeBeforeAPinnedOne() {
    startGroup(BUDGET);
    fixture.service("witness", 1, BUDGET).tasks("witness", "1 running@a");
    fixture
        .node("a", Node.Availability.DRAIN)
        .reconcile(new EvictionController(), Samples.id("ma"));

    assertThat(run()).isEqualTo(3);
    assertThat(fixture.state().tasksOnNode(Samples.id("a"))).noneMatch(Task::shouldRun);
  }

  @Test
  void evictionsForAConstraintStopOneMemberAtATime() {
    startReplicas(
        SpecModifier.parallelism(0), SpecModifier.constraints("node.labels.old != true"), BUDGET);
    for (Node node : List.of(fixture.node("a"), fixture.node("b"))) {
      fixture.put(node.withMeta(node.meta().withLabels(Map.of("old", "true"))));
    }

    assertThat(run()).isEqualTo(2);
    assertThat(cluster.running("db")).containsExactly("1@c", "2@c", "3@c");
  }

  @Test
  void servicesOfAGroupAreUpdatedOneAtATime() {
    startGroup(BUDGET);
    releaseGroup();

    assertThat(run()).isEqualTo(2);
    assertThat(released()).hasSize(3).allMatch(Task::isServing);
  }

  @Test
  void budgetLimitsTheParallelismOfAGlobalService() {
    startReplicas(
        SpecModifier.mode(new ServiceSpec.Mode.Global()), SpecModifier.parallelism(0), BUDGET);
    fixture.updateService("db", RELEASE);

    assertThat(run()).isEqualTo(2);
    assertThat(released()).hasSize(3);
  }

  @Test
  void groupDoesNotIncludeTheServicesOfAnotherStack() {
    startGroup(BUDGET);
    fixture.service(
        "other", 1, SpecModifier.labels(Map.of(Stack.NAMESPACE_LABEL, "other")), BUDGET);

    assertThat(DisruptionBudget.of(fixture.state(), Samples.id("ma")).orElseThrow().unavailable())
        .isEmpty();
  }

  @Test
  void onlyOneOfTwoConcurrentPlansTakesTheLastUnit() {
    startGroup(BUDGET);
    fixture.updateService("ma", RELEASE).node("b", Node.Availability.DRAIN);
    Plan eviction = fixture.plan(new EvictionController(), Samples.id("mb"));
    fixture.reconcile(new RollingUpdateController(), Samples.id("ma"));

    assertThat(fixture.tryCommit(eviction)).isInstanceOf(TransactionOutcome.Conflicted.class);
  }

  @ParameterizedTest
  @EnumSource(names = {"PAUSE", "ROLLBACK"})
  void releaseThatCrashesAfterItsStartStopsAtTheFirstMember(FailureAction action) {
    startGroup(SpecModifier.onFailure(action, 0));
    GROUP.forEach(name -> fixture.updateService(name, RELEASE, BUDGET));
    cluster.settleAfter(Duration.ofSeconds(2));
    fixture.reportTask(released().getFirst(), TaskState.FAILED);

    assertThat(run()).isEqualTo(2);
    assertThat(GROUP)
        .filteredOn(name -> fixture.tasks(name).size() == 1)
        .hasSize(2)
        .allMatch(name -> health(name).is(HealthReason.UPDATE_BLOCKED));

    GROUP.forEach(name -> fixture.updateService(name, SpecModifier.image("db:3")));
    assertThat(run()).isEqualTo(2);
    assertThat(GROUP).allMatch(name -> health(name).is(HealthView.HEALTHY));
  }

  @Test
  void noMemberStopsUntilTheNodesHaveConnectedToANewLeader() {
    startGroup(BUDGET);
    NODES.forEach(node -> fixture.node(node, Node.State.UNKNOWN));

    assertThat(
            new BudgetClaim(fixture.state())
                .tryStop(List.of(fixture.newestTask("ma", 1)))
                .orElseThrow()
                .message())
        .isEqualTo(
            "the disruption budget of group etcd allows 1 unavailable member; waiting for mb.1 (node b is not connected), mc.1 (node c is not connected)");
  }

  @Test
  void updateThatWaitsIsNotRolledBackAndEventuallyStalls() {
    startGroup(spec -> BUDGET.apply(SpecModifier.onFailure(FailureAction.ROLLBACK, 0).apply(spec)));
    reportUnready(fixture.newestTask("mb", 1));
    fixture.updateService("ma", RELEASE);

    assertThat(run()).isEqualTo(2);
    assertThat(health("ma").is(HealthReason.UPDATING)).isTrue();
    cluster.settleAfter(Duration.ofHours(1));
    assertThat(health("ma").is(HealthReason.STALLED)).isTrue();
    assertThat(health("ma").message()).endsWith("waiting for mb.1 (not ready)");
  }

  @Test
  void overrideLetsAnUpdatePassAnAbsentMemberAndEndsWithIt() {
    startReplicas(OWN_VOLUMES);
    fixture.node("a", Node.Availability.DRAIN);
    cluster.settle();
    fixture.updateService("db", RELEASE);
    assertThat(run()).isEqualTo(2);
    assertThat(fixture.waitReason(Samples.id("db"))).endsWith("(node a is drained)");

    fixture.put(BudgetOverride.grant(fixture.service("db")));
    assertThat(run()).isEqualTo(1);
    assertThat(released()).hasSize(3);

    fixture.node("a", Node.Availability.ACTIVE);
    run();
    assertThat(BudgetOverride.covers(fixture.service("db"))).isFalse();
  }

  @Test
  void membersThatAreAllUnreadyAreReplacedInTurnAlthoughNoneBecomesReady() {
    startReplicas(OWN_VOLUMES);
    fixture.state().tasks().toList().forEach(this::reportUnready);
    fixture.updateService("db", RELEASE);

    for (int expected = 1; expected <= 3; expected++) {
      cluster.settle();
      assertThat(released()).hasSize(expected);
      released().forEach(this::reportUnready);
      fixture.advanceTime(BudgetMember.SETTLE_TIME);
    }
  }

  @Test
  void membersThatAStopMakesUnreadyKeepRunning() {
    startGroup(BUDGET);
    fixture.node("a", Node.Availability.DRAIN);
    cluster.settle();
    List.of("mb", "mc").forEach(name -> reportUnready(fixture.newestTask(name, 1)));
    fixture.node("b", Node.Availability.DRAIN).updateService("mc", RELEASE);
    cluster.settleAfter(Duration.ofSeconds(20));

    assertThat(fixture.tasks("mb")).containsExactly("1 running@b");
    assertThat(fixture.tasks("mc")).containsExactly("1 running@c");
  }

  @Test
  void labelInTheSpecIsNotAnOverride() {
    startReplicas(OWN_VOLUMES);
    fixture.updateService(
        "db", SpecModifier.labels(Map.of(BudgetOverride.LABEL, Samples.id("db").toString())));

    assertThat(BudgetOverride.covers(fixture.service("db"))).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void unavailableMemberDoesNotWaitForTheUpdateOfItsDependency(boolean isNew) {
    startGroup(BUDGET);
    SpecModifier dependency =
        SpecModifier.dependsOn(
            new Dependency("ma", Dependency.Condition.SERVICE_HEALTHY, true, false));
    if (isNew) {
      fixture.service("md", 1, dependency, BUDGET);
    } else {
      reportUnready(fixture.updateService("mb", dependency, BUDGET).newestTask("mb", 1));
    }
    releaseGroup();

    assertThat(run()).isEqualTo(isNew ? 3 : 2);
    assertThat(released()).hasSize(3).allMatch(Task::isServing);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void groupIsUpdatedIfAMemberAwaitsTheMonitoringOfAnother(boolean unready) {
    startGroup(BUDGET);
    fixture.updateService("ma", SpecModifier.onFailure(FailureAction.ROLLBACK, 0), BUDGET);
    fixture.updateService(
        "mb",
        SpecModifier.dependsOn(
            new Dependency("ma", Dependency.Condition.SERVICE_HEALTHY, true, false)),
        BUDGET);
    if (unready) {
      reportUnready(fixture.newestTask("mb", 1));
    }
    releaseGroup();

    assertThat(run()).isEqualTo(2);
    assertThat(released()).hasSize(3).allMatch(Task::isServing);
  }

  @Test
  void crashedMemberKeepsItsSpecWhileItsDependencyIsOnlyMonitored() {
    startGroup(BUDGET);
    fixture.updateService(
        "ma",
        SpecModifier.update(it ->
            new ServiceSpec.UpdatePolicy(
                1, it.delay(), FailureAction.ROLLBACK, Duration.ofSeconds(140), 0, it.order())),
        BUDGET);
    Dependency onFirst = new Dependency("ma", Dependency.Condition.SERVICE_HEALTHY, true, false);
    fixture.updateService("mb", SpecModifier.dependsOn(onFirst), BUDGET);
    fixture.updateService("ma", RELEASE).updateService("mb", RELEASE);
    run();

    fixture.reportTask(fixture.newestTask("mb", 1), TaskState.FAILED);
    run();

    assertThat(serving()).isEqualTo(3);
    assertThat(released()).as("during the monitoring period").hasSize(1);
    run();
    assertThat(released()).hasSize(2);
  }

  @Test
  void unreadyMemberWaitsForAMigrationThatNamesItsGroup() {
    startGroup(BUDGET);
    fixture.service("migrate", 1, BUDGET, SpecModifier.restart(RestartPolicy.Condition.NONE));
    Dependency migration =
        new Dependency("migrate", Dependency.Condition.SERVICE_COMPLETED_SUCCESSFULLY, true, false);
    fixture.updateService(
        "mb", SpecModifier.image("mb:2"), SpecModifier.dependsOn(migration), BUDGET);
    reportUnready(fixture.newestTask("mb", 1));

    Service member = fixture.service("mb");
    ServiceRevision revision = fixture.state().serviceRevision(member.revision()).orElseThrow();
    assertThat(DependencyGate.of(fixture.state(), member, revision).isOpen()).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void failedReleaseDoesNotSpreadThroughCrashesDrainsOrReboots(Layout layout) {
    String node = failRelease(layout);

    fixture.reportTask(taskOn(node), TaskState.FAILED);
    run();
    assertThat(released()).as("after a crash").hasSize(1);

    fixture.node(node, Node.Availability.DRAIN);
    assertThat(run()).isEqualTo(2);
    fixture.node(node, Node.Availability.ACTIVE);
    run();
    assertThat(released()).as("after a drain").hasSize(1);

    rebootAllNodes();
    runWithQuorum(task -> !released().contains(task));
    assertThat(released()).as("after a reboot").hasSize(1);
    assertThat(serving()).isEqualTo(2);
  }

  private void rebootAllNodes() {
    NODES.forEach(node -> fixture.node(node, Node.Departure.Kind.SHUTDOWN));
    cluster.settle();
    NODES.forEach(node -> fixture.node(node, Node.State.DOWN));
    cluster.settleAfter(Duration.ofMinutes(1));
    NODES.forEach(node -> fixture.node(node, Node.State.READY));
    assertThat(serving()).isZero();
  }

  @Test
  void laterReleaseRepairsACrashingMemberDespiteTheFailedOne() {
    String node = failRelease(Layout.GROUP);
    fixture.updateService("m" + node, SpecModifier.image("db:3"));
    for (int crash = 0; crash < 2; crash++) {
      fixture.reportTask(taskOn(node), TaskState.FAILED);
      cluster.settleAfter(Duration.ofSeconds(20));
    }

    assertThat(taskOn(node).revision()).isEqualTo(fixture.service("m" + node).revision());
  }

  @ParameterizedTest
  @EnumSource
  void updateCompletesAfterAColdStart(Layout layout) {
    start(layout).forEach(name -> fixture.updateService(name, RELEASE));
    cluster.settle();
    rebootAllNodes();
    runWithQuorum(_ -> true);

    assertThat(released()).hasSize(3).allMatch(Task::isServing);
  }

  @ParameterizedTest
  @EnumSource
  void updateRestoresALostQuorum(Layout layout) {
    List<String> services = start(layout);
    runWithQuorum(_ -> false);
    services.forEach(name -> fixture.updateService(name, RELEASE));
    runWithQuorum(task -> released().contains(task));

    assertThat(released()).hasSize(3).allMatch(Task::isServing);
  }

  @ParameterizedTest
  @EnumSource
  void updateRestoresALostQuorumWhileANodeIsDown(Layout layout) {
    List<String> services = start(layout);
    fixture.node("a", Node.State.DOWN);
    runWithQuorum(_ -> false);
    services.forEach(name -> fixture.updateService(name, RELEASE));
    runWithQuorum(task -> released().contains(task));

    assertThat(released()).filteredOn(Task::isServing).hasSize(2);
  }

  @ParameterizedTest
  @EnumSource
  void updateCompletesWhenTwoDrainedNodesReturn(Layout layout) {
    List<String> services = start(layout);
    fixture.node("a", Node.Availability.DRAIN).node("b", Node.Availability.DRAIN);
    services.forEach(name -> fixture.updateService(name, RELEASE));
    assertThat(run()).isEqualTo(2);

    for (String node : List.of("a", "b")) {
      fixture.node(node, Node.Availability.ACTIVE);
      assertThat(run()).isEqualTo(2);
    }
    assertThat(released()).hasSize(3).allMatch(Task::isServing);
  }

  @ParameterizedTest
  @EnumSource
  void revertingANeverReadyReleaseReplacesOnlyItsMember(Layout layout) {
    List<String> services = start(layout);
    services.forEach(name -> fixture.updateService(name, RELEASE));
    runWithQuorum(task -> !released().contains(task));
    List<Task> survivors = fixture.state().tasks().filter(Task::isServing).toList();
    assertThat(survivors).hasSize(2);

    for (String name : services) {
      fixture.updateService(
          name, _ -> PreviousSpec.of(fixture.state(), fixture.service(name)).orElseThrow());
    }
    runWithQuorum(task -> !released().contains(task));
    assertThat(fixture.state().tasks().filter(Task::isServing)).hasSize(3).containsAll(survivors);
  }

  @Test
  void constraintOrLabelOfAGlobalServiceStopsOnlyTheExcludedMember() {
    start(Layout.GLOBAL);
    fixture.updateService("db", SpecModifier.constraints("node.labels.old != true"), BUDGET);
    assertThat(run()).isEqualTo(3);

    Node node = fixture.node("a");
    fixture.put(node.withMeta(node.meta().withLabels(Map.of("old", "true"))));
    assertThat(run()).isEqualTo(2);
    assertThat(fixture.tasks("db")).hasSize(3);
    assertThat(DisruptionBudget.of(fixture.state(), Samples.id("db")).orElseThrow().unavailable())
        .isEmpty();
  }

  @Test
  void rebalanceKeepsEveryMemberAvailable() {
    fixture
        .service("db", 3, SpecModifier.parallelism(0), BUDGET)
        .tasks("db", "1 running@a", "2 running@a", "3 running@a")
        .apply(new Mutation.ReportRebalance(Samples.id("db"), RebalanceStatus.REQUESTED));

    assertThat(run()).isEqualTo(3);
    assertThat(NODES).allMatch(node -> taskOn(node).isServing());
  }
}
