package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.ClosedPort;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.ImageName;
import dev.skep.simulation.ScriptedSimulationTest.Script;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Scripts releases and drains of services that have no update settings. */
class ScriptedReleaseSimulationTest implements ScriptedSimulation<Script> {
  private static final String WEB = "shop_web";
  private static final String DB = "shop_db";
  private static final SpecModifier NEW_IMAGE = SpecModifier.image(SpecGenerator.image(1));
  private static final SpecModifier PUBLISHED =
      SpecModifier.ports(SpecModifier.ingressPort(80, 8080));
  private static final SpecModifier ONE = SpecModifier.replicas(1);

  @Test
  void everyScriptPasses() {
    checkOutcomes();
  }

  @Override
  public List<Consumer<Script>> scripts() {
    return List.of(
        ScriptedReleaseSimulationTest::oldTaskSurvivesAReleaseThatExitsSoon,
        ScriptedReleaseSimulationTest::oldTaskSurvivesAReleaseThatOpensNoPort,
        ScriptedReleaseSimulationTest::lateCrashesRollTheReleaseBack,
        ScriptedReleaseSimulationTest::crashesOfOneReplicaDoNotFailTheRelease,
        ScriptedReleaseSimulationTest::releaseStaysIfItsPredecessorCrashedToo,
        ScriptedReleaseSimulationTest::orderGivesWayWithoutRoom,
        ScriptedReleaseSimulationTest::newImageOverDataIsNotRolledBack,
        ScriptedReleaseSimulationTest::failedRestartDoesNotRestoreAnEarlierRelease,
        ScriptedReleaseSimulationTest::drainStartsTheDependencyFirst,
        ScriptedReleaseSimulationTest::successorWaitsForASlowWriter,
        ScriptedReleaseSimulationTest::defaultBudgetStopsABadReleaseAtTheFirstMember);
  }

  @Override
  public Script start(SimWorld world) {
    return new ScriptedSimulationTest().start(world);
  }

  private static ServiceSpec web(SpecModifier... modifiers) {
    return SpecModifier.releaseDefaults()
        .apply(SpecModifier.applyAll(Script.web(ONE, PUBLISHED), modifiers));
  }

  private static void oldTaskSurvivesAReleaseThatExitsSoon(Script script) {
    script.deploy(web());
    List<Task> old = script.running();

    script.commit(script.apply(web(NEW_IMAGE)));
    crashNewTasks(script, 3_000);
    script.awaitUpdate(UpdateStatus.State.ROLLBACK_COMPLETED);

    assertThat(script.running()).isEqualTo(old);
  }

  private static void oldTaskSurvivesAReleaseThatOpensNoPort(Script script) {
    script.deploy(web());
    List<Task> old = script.running();
    script.commit(script.apply(web(NEW_IMAGE)));
    script.await("the new task runs", () -> script.running().size() == 2);
    Task next = script.running().stream().filter(it -> !old.contains(it)).findFirst().orElseThrow();
    ClosedPort closed = new ClosedPort(next.service(), 80, List.of(), false, List.of(next.id()));

    script
        .hostOf(next)
        .setNetworkStatus(NodeNetworkStatus.healthy(1500).withClosedPorts(List.of(closed)));
    script.world().runFor(170_000);

    script.awaitUpdate(UpdateStatus.State.ROLLBACK_COMPLETED);
    assertThat(script.running()).isEqualTo(old);
  }

  private static void lateCrashesRollTheReleaseBack(Script script) {
    script.deploy(web());
    script.deploy(web(NEW_IMAGE));
    long releasedAt = script.world().eventQueue().millis();

    crashNewTasks(script, 15_000);
    crashNewTasks(script, 20_000);
    script.awaitUpdate(UpdateStatus.State.ROLLBACK_COMPLETED);

    assertThat(script.world().eventQueue().millis() - releasedAt).isLessThan(120_000);
    assertThat(imageOf(script)).isEqualTo(web().image());
    script.await("the history shows it", () -> script.outcome() == RolloutOutcome.ROLLED_BACK);
  }

  private static void crashesOfOneReplicaDoNotFailTheRelease(Script script) {
    script.deploy(web(SpecModifier.replicas(3)));
    script.deploy(web(SpecModifier.replicas(3), NEW_IMAGE));

    for (int crash = 0; crash < 3; crash++) {
      script.await("all replicas run", () -> script.running().size() == 3);
      script.running().stream().filter(it -> it.slot() == 1).forEach(it -> kill(script, it));
      script.world().runFor(20_000);
    }

    assertKept(script);
  }

  private static void releaseStaysIfItsPredecessorCrashedToo(Script script) {
    script.deploy(web());
    crashNewTasks(script, 10_000);
    script.converge();
    script.deploy(web(NEW_IMAGE));

    crashNewTasks(script, 10_000);
    crashNewTasks(script, 10_000);

    assertKept(script);
  }

  private static void orderGivesWayWithoutRoom(Script script) {
    // The ingress network of some seeds has no room for a task on every node.
    Node node = script.state().nodesById().getLast();
    List<String> others =
        List.of("node.hostname != " + script.state().nodesById().getFirst().meta().name());
    int nodes = script.state().nodesById().size() - 1;
    SpecModifier full =
        spec ->
            SpecModifier.applyAll(
                spec,
                SpecModifier.replicas(nodes),
                SpecModifier.placement(new TaskSpec.Placement(others, List.of(), 1, List.of())));
    script.deploy(web(full));

    script.deploy(web(full, NEW_IMAGE));
    assertThat(script.running()).hasSize(nodes);
    assertThat(script.state().events())
        .anyMatch(it -> it.message().contains("first, because no node has room for both tasks"));

    script.commit(NodeOperations.availability(node, Node.Availability.DRAIN));
    script.await("the task stops", () -> script.running().size() == nodes - 1);
  }

  private static void newImageOverDataIsNotRolledBack(Script script) {
    SpecModifier data = SpecModifier.volume("data");
    script.deploy(web(data));

    script.commit(script.apply(web(NEW_IMAGE, data)));
    crashNewTasks(script, 1_000);
    script.awaitUpdate(UpdateStatus.State.PAUSED);

    assertThat(Objects.requireNonNull(script.service().update()).message())
        .contains("run 'skep service rollback shop_web'");
  }

  private static void failedRestartDoesNotRestoreAnEarlierRelease(Script script) {
    script.deploy(web());
    script.deploy(web(NEW_IMAGE));

    script.update(WEB, SpecModifier.forceUpdate());
    crashNewTasks(script, 1_000);

    assertKept(script);
  }

  private static void drainStartsTheDependencyFirst(Script script) {
    List<Node> nodes = script.state().nodesById();
    SpecModifier inEast = SpecModifier.constraints("node.labels.zone == east");
    Dependency onDb = new Dependency(DB, Dependency.Condition.SERVICE_HEALTHY, true, false);
    script.commit(NodeOperations.label(nodes.getFirst(), "east"));
    script.deploy(Script.spec(DB, ONE, inEast), web(inEast, SpecModifier.dependsOn(onDb)));
    script.commit(NodeOperations.label(nodes.getLast(), "east"));
    script.slowDownStops();

    script.commit(
        NodeOperations.availability(
            script.state().nodesById().getFirst(), Node.Availability.DRAIN));

    script.await(
        "the application moves",
        () -> script.running(WEB).stream().anyMatch(it -> nodes.getLast().id().equals(it.node())));
    assertThat(script.running(DB)).as("the database's tasks").hasSize(1);
  }

  private static void successorWaitsForASlowWriter(Script script) {
    SpecModifier files =
        spec ->
            SpecModifier.applyAll(
                spec,
                SpecModifier.mount(Mount.of(Mount.Type.VOLUME, "", "/tmp/spool", false)),
                SpecModifier.ports());
    script.deploy(web(files));
    Task old = script.running().getFirst();
    script.world().faultSettings().stopTime = 100_000;

    script.commit(script.apply(web(NEW_IMAGE, files)));

    script.await(
        "the successor runs",
        () -> !script.running().contains(old) && script.running().size() == 1);
    assertThat(script.state().task(old.id()).filter(Task::occupiesNode)).isEmpty();
  }

  private static void defaultBudgetStopsABadReleaseAtTheFirstMember(Script script) {
    SpecModifier members =
        spec ->
            SpecModifier.applyAll(
                spec, SpecModifier.replicas(3), SpecModifier.volume("data-" + SpecGenerator.SLOT));
    script.deploy(web(members));
    List<Task> old = script.running();

    script.commit(script.apply(web(NEW_IMAGE, members)));
    crashNewTasks(script, 3_000);
    script.awaitUpdate(UpdateStatus.State.PAUSED);

    assertThat(script.running()).filteredOn(old::contains).hasSize(2);
  }

  /** Waits until tasks of the current revision run, and kills them after the given time. */
  private static void crashNewTasks(Script script, long millis) {
    Id revision = script.service().revision();
    Predicate<Task> isNew = task -> task.revision().equals(revision);
    script.await("a new task runs", () -> script.running().stream().anyMatch(isNew));
    script.world().runFor(millis);
    List<Task> victims = script.running().stream().filter(isNew).toList();
    victims.forEach(task -> kill(script, task));
    script.await("the crash is known", () -> Collections.disjoint(script.running(), victims));
  }

  private static void kill(Script script, Task task) {
    script.hostOf(task).engine().kill(task.id());
  }

  private static void assertKept(Script script) {
    script.world().runFor(90_000);
    assertThat(imageOf(script)).isEqualTo(web(NEW_IMAGE).image());
  }

  private static ImageName imageOf(Script script) {
    return script.state().spec(script.service().id()).orElseThrow().image();
  }
}
