package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Checks that updates and rollbacks leave a service as evenly spread as a new deployment, on nodes
 * that have room but different loads. No node fails, because tasks do not move back afterward.
 */
class SpreadSimulationTest implements FeatureSimulation {
  private static final String WEB = "web";
  private static final long ROLLOUT_TIMEOUT = 240_000;

  @Test
  void updatesKeepTasksSpread() {
    checkOutcomes("START_FIRST", "STOP_FIRST", "zones", "nodes");
  }

  @Override
  public Set<String> run(SimWorld world) {
    SimRandom random = world.random();
    ServiceOperations services = new ServiceOperations(world, world.generator());
    world.startWithoutOperators();
    world.stopFaults();
    List<Node> nodes =
        random.shuffled(world.consensus().state().nodesById()).subList(0, 2 + random.below(3));
    nodes.forEach(
        node -> world.submit(NodeOperations.label(node, random.pick(RuleGenerator.ZONES))));
    world.submit(
        services.create(
            SpecModifier.constraints("node.hostname == " + nodes.getFirst().meta().name())
                .apply(Samples.spec("load", 3))));
    world.runFor(15_000);

    boolean byZone = random.withProbability(0.5);
    TaskSpec.Placement placement =
        new TaskSpec.Placement(
                List.of(), byZone ? List.of(RuleGenerator.ZONE) : List.of(), 0, List.of())
            .withRequire(List.of(RuleGenerator.ZONE));
    ServiceSpec spec =
        SpecModifier.applyAll(
            Samples.spec(WEB, nodes.size() + random.pick(List.of(0, 0, 1, 2))),
            SpecModifier.placement(placement),
            SpecModifier.parallelism(random.pick(List.of(0, 1, 1, 2))),
            random.withProbability(0.7) ? SpecModifier.startFirst() : SpecModifier.stopFirst());
    for (Operation operation :
        List.of(
            services.create(spec.withRollback(spec.update())),
            services.update(WEB, SpecModifier.image(SpecGenerator.image(1))::apply),
            services.rollBack(WEB))) {
      world.submit(operation);
      awaitRollout(world);
      checkSpread(world.consensus().state(), byZone);
    }
    return Set.of(spec.update().order().name(), byZone ? "zones" : "nodes");
  }

  private static void awaitRollout(SimWorld world) {
    long deadline = world.eventQueue().millis() + ROLLOUT_TIMEOUT;
    do {
      world.runFor(5_000);
      if (world.eventQueue().millis() > deadline) {
        throw new InvariantViolation(
            "the rollout ends", ConvergenceCheck.problems(world).toString());
      }
    } while (world
            .consensus()
            .state()
            .serviceByName(WEB)
            .map(Service::update)
            .filter(UpdateStatus::isInProgress)
            .isPresent()
        || !ConvergenceCheck.problems(world).isEmpty());
  }

  /** The zones differ by at most one task, and so do the nodes of each zone. */
  private static void checkSpread(ClusterState state, boolean byZone) {
    Id service = state.serviceByName(WEB).orElseThrow().id();
    Map<String, List<Long>> counts = new TreeMap<>();
    for (Node node : state.nodesById()) {
      @Nullable String zone = node.meta().labels().get("zone");
      if (zone != null) {
        counts
            .computeIfAbsent(byZone ? zone : "all", _ -> new ArrayList<>())
            .add(
                state
                    .tasksOnNode(node.id())
                    .filter(task -> task.shouldRun() && task.service().equals(service))
                    .count());
      }
    }
    List<Long> totals =
        counts.values().stream().map(zone -> zone.stream().reduce(0L, Long::sum)).toList();
    if (Stream.concat(Stream.of(totals), counts.values().stream())
        .anyMatch(it -> Collections.max(it) - Collections.min(it) > 1)) {
      throw new InvariantViolation(
          "an update leaves tasks as well spread as a new deployment", "tasks per node: " + counts);
    }
  }
}
