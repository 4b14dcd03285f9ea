package dev.skep.simulation;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.service.RebalanceAdmission;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.controllers.task.RebalancePlan;
import java.util.Comparator;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Runs the whole simulation while an administrator keeps creating an uneven service and rebalancing
 * all services.
 */
class RebalanceSimulationTest implements FeatureSimulation {
  private static final String UNEVEN = "uneven";

  @Test
  void rebalancingEndsAndKeepsTasksServingDespiteFaults() {
    checkOutcomes("moved", "COMPLETED");
  }

  @Override
  public Set<String> run(SimWorld world) {
    RebalanceInvariant invariant = new RebalanceInvariant();
    world.invariants().add(invariant);
    scheduleStep(world);
    Simulation.runPhases(world);
    return invariant.observed();
  }

  private static void scheduleStep(SimWorld world) {
    world.eventQueue().schedule(world.random().between(500, 5_000), () -> step(world));
  }

  private static void step(SimWorld world) {
    if (!world.isFaultFree()) {
      new Submission(world, "carla", nextOperation(world), _ -> scheduleStep(world)).admit();
    }
  }

  /** Starts a service on one node, lifts its constraint, rebalances it, and removes it again. */
  private static Operation nextOperation(SimWorld world) {
    ClusterState state = world.consensus().state();
    ServiceOperations operations = new ServiceOperations(world, world.generator());
    @Nullable Service service = state.serviceByName(UNEVEN).orElse(null);
    if (service == null) {
      return operations.create(unevenSpec(state, world.random()));
    }
    if (!state.spec(service.id()).orElseThrow().task().placement().constraints().isEmpty()) {
      return operations.update(UNEVEN, SpecModifier.constraints()::apply);
    }
    boolean rebalancing = service.rebalance() != null && service.rebalance().isInProgress();
    return rebalancing || hasMoves(state, service) || world.random().withProbability(0.5)
        ? Operation.of("rebalance all services", RebalanceSimulationTest::rebalanceAll, _ -> {})
        : operations.remove(UNEVEN);
  }

  private static ServiceSpec unevenSpec(ClusterState state, SimRandom random) {
    String host =
        state.nodesById().stream()
            .filter(Node::acceptsTasks)
            .map(node -> node.meta().name())
            .findFirst()
            .orElse("h1");
    return SpecModifier.applyAll(
        Samples.spec(UNEVEN, 5),
        SpecModifier.image(SpecGenerator.image(random.below(4))),
        SpecModifier.constraints("node.hostname == " + host),
        SpecModifier.parallelism(1 + random.below(2)),
        random.withProbability(0.5) ? SpecModifier.startFirst() : SpecModifier.stopFirst());
  }

  static AdmittedRequest rebalanceAll(ClusterState state, Request request) {
    return RebalanceAdmission.start(
        request,
        state
            .activeServices()
            .filter(service -> hasMoves(state, service))
            .sorted(Comparator.comparing(Service::id))
            .toList());
  }

  private static boolean hasMoves(ClusterState state, Service service) {
    return !RebalancePlan.of(state, service, 1).moves().isEmpty();
  }
}
