package dev.skep.simulation;

import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy.Condition;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Drains nodes and restarts engines while a service and jobs run that must never be restarted, so
 * that every rule of {@link InterruptionInvariant} applies often.
 */
class InterruptionSimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 200_000;
  private static final List<ServiceSpec> SPECS =
      List.of(
          spec("web", new Mode.Replicated(3)),
          spec("batch", new Mode.ReplicatedJob(4, 100)),
          spec("each", new Mode.GlobalJob()));

  private static ServiceSpec spec(String name, Mode mode) {
    return SpecModifier.applyAll(
        Samples.spec(name, 1), SpecModifier.mode(mode), SpecModifier.restart(Condition.NONE));
  }

  @Test
  void workIsNeitherEndedNorRepeatedSilentlyDespiteFaults() {
    checkOutcomes("INTERRUPTED", "DRAIN_TIMEOUT_EXCEEDED");
  }

  @Override
  public Set<String> run(SimWorld world) {
    world.startWithoutOperators();
    act(world);
    world.runFor(FAULT_PHASE_DURATION);
    Set<String> outcomes = new HashSet<>();
    for (Task task : world.consensus().state().tasks().toList()) {
      outcomes.add(String.valueOf(task.status().cause()));
      outcomes.add(String.valueOf(task.eviction()));
    }
    return outcomes;
  }

  private static void act(SimWorld world) {
    ClusterState current = world.consensus().state();
    SPECS.stream()
        .filter(spec -> current.serviceByName(spec.name()).isEmpty())
        .forEach(spec -> create(world, spec));
    SimHost host = world.random().pick(world.hosts());
    if (world.random().withProbability(0.7)) {
      boolean active =
          current
              .node(host.node())
              .filter(node -> node.availability() == Availability.ACTIVE)
              .isPresent();
      setAvailability(world, host, active ? Availability.DRAIN : Availability.ACTIVE);
    } else if (host.engine().isAvailable()) {
      world.trace().log("! " + host.name(), "engine restarts");
      host.engine().beginOutage(false);
      world.eventQueue().schedule(2_000, host.engine()::endOutage);
    }
    world.eventQueue().schedule(world.random().between(2_000, 15_000), () -> act(world));
  }

  private static void create(SimWorld world, ServiceSpec spec) {
    world.submit(
        Operation.of(
            "create " + spec.name(),
            (state, request) -> ServiceAdmission.create(state, request, spec),
            expected ->
                expected.put(
                    OperationInvariant.service(spec.name()), OperationInvariant.of(spec))));
  }

  private static void setAvailability(SimWorld world, SimHost host, Availability availability) {
    NodeUpdate update = NodeUpdate.availability(availability);
    Id node = host.node();
    world.submit(
        Operation.of(
            "set " + host.name() + " to " + availability,
            (state, request) -> NodeAdmission.update(state, request, node.toString(), update),
            expected -> expected.put(OperationInvariant.availability(node), availability.name())));
  }
}
