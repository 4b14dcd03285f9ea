package dev.skep.simulation;

import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.HostPathInventory.Content;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathFindings;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.TaskData;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Runs one service on a local host path and one on a network file system, while nodes fail and
 * users drain them, and update, scale, roll back, unpin and re-create the services.
 */
class HostPathSimulationTest implements FeatureSimulation {
  private static final String DB = "db";
  private static final String LOCAL = "/srv/db";
  private static final String WEB = "web";
  private static final String NETWORK = "/mnt/uploads";
  private static final long DURATION = 500_000;

  @Test
  void singleReplicaStaysWithItsFiles() {
    checkOutcomes("returned", "waits for its node", "unpinned", "re-created");
  }

  @Override
  public Set<String> run(SimWorld world) {
    Set<String> outcomes = new HashSet<>();
    world.invariants().add(new HostPathInvariant(DB, LOCAL, outcomes));
    world.startWithoutOperators();
    for (SimHost host : world.hosts()) {
      host.hostPaths().mountNetwork(NETWORK);
      inspect(world, host);
    }
    while (world.eventQueue().millis() < DURATION) {
      world.runFor(world.random().between(2_000, 15_000));
      ClusterState state = world.consensus().state();
      if (state
          .tasks()
          .flatMap(task -> state.waitReason(task.id()).stream())
          .anyMatch(reason -> reason.is(ReasonCode.HOST_PATH_UNAVAILABLE))) {
        outcomes.add("waits for its node");
      }
      world.submit(nextOperation(world, state, outcomes));
    }
    return outcomes;
  }

  /** Lets a host inspect the requested paths, now and periodically. */
  static void inspect(SimWorld world, SimHost host) {
    if (host.hasSession()) {
      host.hostPaths().inspect(HostPathFindings.requestedPaths(world.consensus().state()));
    }
    world.eventQueue().schedule(world.random().between(500, 10_000), () -> inspect(world, host));
  }

  private static Operation nextOperation(SimWorld world, ClusterState state, Set<String> outcomes) {
    ServiceOperations services = new ServiceOperations(world, world.generator());
    String name = world.random().withProbability(0.8) ? DB : WEB;
    if (state.serviceByName(name).isEmpty()) {
      return services.create(spec(world, name));
    }
    Node node = world.random().pick(state.nodesById());
    Map<String, String> unpinned = Map.of(TaskData.UNPINNED_LABEL, "/data0");
    return world
        .random()
        .pick(
            List.of(
                services.update(name, SpecModifier.forceUpdate()::apply),
                services.update(name, spec -> spec.withLabels(Map.of())),
                world.random().withProbability(0.3)
                    ? services.update(name, spec -> spec.withLabels(unpinned))
                    : services.rollBack(name),
                ServiceOperations.scale(name, world.random().withProbability(0.4) ? 0 : 1),
                ServiceOperations.scale(name, 1),
                new NodeOperations(world).availability(node),
                NodeOperations.availability(node, Node.Availability.ACTIVE),
                hasReportedFiles(state)
                    ? services.remove(DB).then(() -> outcomes.add("re-created"))
                    : NodeOperations.availability(node, Node.Availability.DRAIN)));
  }

  /** A new service can find only the files that their node has reported. */
  private static boolean hasReportedFiles(ClusterState state) {
    return state.serviceByName(DB).stream()
        .flatMap(service -> HostPathPins.of(state, service).stream())
        .flatMap(pin -> state.node(pin.node()).stream())
        .anyMatch(node -> HostPathFindings.on(node, LOCAL) == Content.FILES);
  }

  private static ServiceSpec spec(SimWorld world, String name) {
    return SpecModifier.applyAll(
        Samples.spec(name, 1),
        SpecModifier.mount(
            Mount.of(Mount.Type.BIND, name.equals(DB) ? LOCAL : NETWORK, "/data", false)),
        world.random().withProbability(0.5) ? SpecModifier.startFirst() : SpecModifier.stopFirst());
  }
}
