package dev.skep.simulation;

import static dev.skep.api.state.SpecModifier.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.ReadinessCheck;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.Affinity;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.state.SpecModifier;
import dev.skep.simulation.ScriptedSimulationTest.Script;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Scripts the situations of placement rules and budgets that random operations rarely produce. */
class ScriptedPlacementSimulationTest implements ScriptedSimulation<Script> {
  private static final Placement ANYWHERE = new Placement(List.of(), List.of(), 0, List.of());
  private static final SpecModifier NEW_IMAGE = SpecModifier.image(SpecGenerator.image(1));

  @Test
  void everyScriptPasses() {
    checkOutcomes();
  }

  @Override
  public List<Consumer<Script>> scripts() {
    return List.of(
        ScriptedPlacementSimulationTest::groupIsUpdatedOneServiceAtATime,
        ScriptedPlacementSimulationTest::tasksMoveOnlyWhenTheirRulesCanBeMet,
        ScriptedPlacementSimulationTest::replacementStartsInTheZoneOfItsPredecessor,
        ScriptedPlacementSimulationTest::waitingTaskGetsAReleasedAddress,
        ScriptedPlacementSimulationTest::drainedMemberKeepsItsBudgetAndAddress,
        ScriptedPlacementSimulationTest::evictionWaitsForAnUnreadyMember,
        ScriptedPlacementSimulationTest::globalServiceReportsARuleThatNoNodeMeets);
  }

  @Override
  public Script start(SimWorld world) {
    world.hosts().forEach(host -> host.installDevices(4));
    return new ScriptedSimulationTest().start(world);
  }

  private static void groupIsUpdatedOneServiceAtATime(Script script) {
    SpecModifier member =
        spec -> replicas(1).apply(spec).withDisruption(new DisruptionSpec(1, "quorum"));
    SpecModifier force = SpecModifier.forceUpdate();
    script.deploy(Script.spec("shop_a", member), Script.spec("shop_b", member));
    List<Task> old = script.running();

    script.commit(
        script.apply(Script.spec("shop_a", force, member), Script.spec("shop_b", force, member)));
    script.converge();

    assertThat(script.running()).hasSize(2).doesNotContainAnyElementsOf(old);
  }

  private static void tasksMoveOnlyWhenTheirRulesCanBeMet(Script script) {
    List<Node> nodes = script.state().nodesById();
    script.commit(NodeOperations.label(nodes.getFirst(), "east"));
    script.deploy(
        Script.spec(
            "shop_cache",
            SpecModifier.placement(ANYWHERE.withRequire(List.of(RuleGenerator.ZONE))),
            SpecModifier.reservation(new TaskSpec.Amount(0, 0, 0, Map.of(RuleGenerator.GPU, 1L)))),
        Script.web(
            SpecModifier.placement(
                ANYWHERE.withAffinity(List.of(new Affinity("shop_cache", "", 0))))));

    script.commit(NodeOperations.label(nodes.getFirst(), ""));
    script.converge();
    script.commit(RuleOperations.dedicate(nodes.get(1), RuleGenerator.GPU));
    script.commit(NodeOperations.label(nodes.get(1), "west"));
    script.converge();
    script.commit(NodeOperations.label(nodes.getLast(), "west"));
    script.converge();

    assertThat(script.running())
        .hasSize(4)
        .extracting(Task::node)
        .containsOnly(nodes.getLast().id());
  }

  private static void evictionWaitsForAnUnreadyMember(Script script) {
    ServiceSpec web =
        Script.web(SpecModifier.placement(ANYWHERE.withRequire(List.of("!" + RuleGenerator.ZONE))));
    ContainerSpec checked =
        web.task().container().withReadiness(ReadinessCheck.of(List.of("CMD", "ready")));
    script.deploy(
        web.withTask(web.task().withContainer(checked)).withDisruption(new DisruptionSpec(1, "")));
    Task evicted = script.running().getFirst();
    Task unready = script.running().getLast();
    SimEngine engine = script.hostOf(unready).engine();
    engine.setReady(engine.container(unready.id()).orElseThrow(), false);
    script.converge();

    script.commit(NodeOperations.label(script.node(script.hostOf(evicted)), "east"));
    script.converge();
    assertThat(script.running()).contains(evicted);

    engine.setReady(engine.container(unready.id()).orElseThrow(), true);
    script.converge();
    assertThat(script.running()).hasSize(2).doesNotContain(evicted);
  }

  private static void globalServiceReportsARuleThatNoNodeMeets(Script script) {
    SpecModifier global = SpecModifier.mode(new ServiceSpec.Mode.Global());
    script.deploy(Script.web(global));
    List<Task> old = script.running();

    script.commit(
        script.apply(
            Script.web(
                global,
                SpecModifier.placement(ANYWHERE.withRequire(List.of(RuleGenerator.ZONE))))));
    script.converge();
    assertThat(script.running()).isEqualTo(old);

    script.commit(NodeOperations.label(script.state().nodesById().getFirst(), "east"));
    script.converge();
    assertThat(script.running()).hasSize(1);
  }

  /** The nodes without a label form the second zone. */
  private static void replacementStartsInTheZoneOfItsPredecessor(Script script) {
    SpecModifier apart =
        SpecModifier.placement(
            ANYWHERE.withAntiAffinity(List.of(new Affinity("shop_web", RuleGenerator.ZONE, 0))));
    script.commit(NodeOperations.label(script.state().nodesById().getFirst(), "east"));
    script.deploy(Script.web(apart, SpecModifier.startFirst()));

    script.commit(script.apply(Script.web(apart, SpecModifier.startFirst(), NEW_IMAGE)));
    script.converge();
    script.commit(ServiceOperations.scale("shop_web", 3));
    script.converge();

    assertThat(script.running()).hasSize(2);
  }

  /** The address of a task without a node is free immediately, so its network does not change. */
  private static void waitingTaskGetsAReleasedAddress(Script script) {
    SpecModifier attached = SpecModifier.networks("shop_net");
    // The subnet also has 3 reserved addresses, 2 virtual IPs and one address for each node.
    int addresses = 1 << (32 - script.state().settings().subnetSize());
    int forTasks = addresses - 5 - script.state().nodesById().size();
    SpecModifier nowhere = SpecModifier.constraints("node.hostname == none");
    ServiceSpec idle = Script.spec("shop_idle", attached, nowhere, replicas(forTasks - 4));
    ServiceSpec web = Script.web(attached, replicas(4), SpecModifier.parallelism(0));
    script.commit(script.apply(idle, web));
    script.converge();
    script.slowDownStops();
    script.commit(script.apply(idle, NEW_IMAGE.apply(web)));
    script.await("a task lacks an address", () -> script.state().tasks().anyMatch(Task::isNew));

    script.commit(ServiceOperations.scale("shop_idle", 0));

    script.converge();
  }

  private static void drainedMemberKeepsItsBudgetAndAddress(Script script) {
    SpecModifier attached = SpecModifier.networks("shop_net");
    script.deploy(
        Script.spec("shop_db", attached, SpecModifier.volume("data-" + SpecGenerator.SLOT)),
        Script.web(attached, replicas(0)));
    List<Node> nodes =
        script.running().stream()
            .flatMap(task -> PlacementOracle.locationOf(script.state(), task).stream())
            .toList();
    for (Node node : nodes) {
      script.commit(NodeOperations.availability(node, Availability.DRAIN));
      script.converge();
    }
    assertThat(script.running()).hasSize(1);

    // These tasks use every free address of the subnet at least once.
    for (int round = 0; round < 10; round++) {
      script.commit(ServiceOperations.scale("shop_web", 3));
      script.await("the tasks run", () -> script.running().size() == 4);
      script.commit(ServiceOperations.scale("shop_web", 0));
      script.await(
          "the tasks stop", () -> script.state().tasks().filter(Task::occupiesNode).count() == 1);
    }
    script.commit(NodeOperations.availability(nodes.getFirst(), Availability.ACTIVE));
    script.converge();

    assertThat(script.running()).hasSize(2);
  }
}
