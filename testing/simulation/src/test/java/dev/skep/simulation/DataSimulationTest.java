package dev.skep.simulation;

import static dev.skep.simulation.AcknowledgedWriteInvariant.COMMON;
import static dev.skep.simulation.AcknowledgedWriteInvariant.OWN;

import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Durability;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Writes through every kind of mount while services are updated, scaled and constrained, nodes are
 * drained and rebooted, and faults are injected. {@link AcknowledgedWriteInvariant} checks the
 * data.
 */
class DataSimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 180_000;
  private static final long RECOVERY_TIMEOUT = 600_000;

  @Test
  void noAcknowledgedWriteBecomesUnreachable() {
    checkOutcomes(
        "image stayed",
        "image traveled",
        "image started over",
        "anonymous traveled",
        "global stayed",
        "named stayed",
        "shared stayed",
        "bind stayed",
        "copy named");
  }

  private static List<ServiceSpec> services() {
    SpecModifier declaresVolume = SpecModifier.image(SimEngine.IMAGE_WITH_VOLUME);
    return List.of(
        service("image", 1, declaresVolume),
        service("replicas", 2, declaresVolume, SpecModifier.startFirst()),
        service("anonymous", 1, volume("", OWN), SpecModifier.startFirst()),
        service("global", 1, declaresVolume).withMode(new ServiceSpec.Mode.Global()),
        service("named", 1, declaresVolume, volume("named", COMMON)),
        service("shared", 2, volume("shared", COMMON), SpecModifier.startFirst())
            .withSharesVolumes(true),
        service("bind", 1, mount(Mount.of(Mount.Type.BIND, "/srv/data", COMMON, false))),
        service("cache", 1, volume("", "/cache"), DataSimulationTest::withDisposableCache));
  }

  private static ServiceSpec service(String name, int replicas, SpecModifier... modifiers) {
    return SpecModifier.applyAll(Samples.spec(name, replicas), modifiers);
  }

  private static SpecModifier volume(String source, String target) {
    return mount(Mount.of(Mount.Type.VOLUME, source, target, false));
  }

  private static SpecModifier mount(Mount mount) {
    List<Mount> mounts = List.of(mount);
    return spec ->
        spec.withTask(spec.task().withContainer(spec.task().container().withMounts(mounts)));
  }

  private static ServiceSpec withDisposableCache(ServiceSpec spec) {
    return spec.withTask(
        spec.task()
            .withContainer(
                spec.task().container().withData(Map.of("/cache", Durability.DISPOSABLE))));
  }

  @Override
  public Set<String> run(SimWorld world) {
    AcknowledgedWriteInvariant writes = new AcknowledgedWriteInvariant(world);
    world.invariants().add(writes);
    SimVolumeTasks moves = new SimVolumeTasks(world);
    ServiceOperations operations = new ServiceOperations(world, world.generator());
    world.faultSettings().removesGuards = false;
    world.startWithoutOperators();
    moves.start();
    world.hosts().forEach(host -> HostPathSimulationTest.inspect(world, host));
    services().forEach(spec -> world.submit(operations.create(spec)));
    while (world.eventQueue().millis() < FAULT_PHASE_DURATION) {
      world.runFor(world.random().between(500, 8_000));
      world.hosts().forEach(host -> host.engine().write());
      step(world, operations);
    }
    world.stopFaults();
    recover(world, operations, writes);
    return writes.observed();
  }

  private static void step(SimWorld world, ServiceOperations operations) {
    ServiceSpec spec = world.random().pick(services());
    SimHost host = world.random().pick(world.hosts());
    switch (world.random().below(10)) {
      case 0, 1, 2 ->
          world.submit(
              operations.update(
                  spec.name(),
                  it -> it.withTask(it.task().withForceUpdate(it.task().forceUpdate() + 1))));
      case 3 ->
          world.submit(VolumeOperations.setAvailability(host.node(), Node.Availability.DRAIN));
      case 4, 5 -> activateNodes(world);
      case 6 ->
          world.submit(
              operations.update(
                  spec.name(), SpecModifier.constraints("node.hostname != " + host.name())::apply));
      case 7 ->
          spec.replicas()
              .ifPresent(all ->
                  world.submit(
                      ServiceOperations.scale(
                          spec.name(), world.random().between(0, all + 1) % (all + 1))));
      case 8 -> host.depart(Node.Departure.Kind.SHUTDOWN, _ -> reboot(world, host));
      default -> world.faultInjector().changeLeader();
    }
  }

  private static void reboot(SimWorld world, SimHost host) {
    world.managerAt(host.name()).ifPresent(SimManager::kill);
    host.crash(false);
    world.eventQueue().schedule(world.random().between(500, 30_000), () -> world.boot(host));
  }

  private static void activateNodes(SimWorld world) {
    world.consensus().state().nodesById().stream()
        .filter(node -> node.availability() != Node.Availability.ACTIVE)
        .forEach(node ->
            world.submit(VolumeOperations.setAvailability(node.id(), Node.Availability.ACTIVE)));
  }

  /** Restores the original specs, and waits until every slot runs and all writes are reachable. */
  private static void recover(SimWorld world, ServiceOperations operations, Invariant writes) {
    long deadline = world.eventQueue().millis() + RECOVERY_TIMEOUT;
    List<String> problems = new ArrayList<>();
    do {
      problems.clear();
      activateNodes(world);
      world.runFor(10_000);
      ClusterState state = world.consensus().state();
      for (ServiceSpec spec : services()) {
        state
            .serviceByName(spec.name())
            .ifPresentOrElse(
                service -> {
                  ServiceSpec current = state.spec(service.id()).orElseThrow();
                  List<Task> tasks =
                      state.tasksOfService(service.id()).filter(Task::shouldRun).toList();
                  if (!current.mode().equals(spec.mode())
                      || !current.task().placement().constraints().isEmpty()) {
                    world.submit(
                        operations.update(
                            spec.name(),
                            it -> SpecModifier.constraints().apply(it).withMode(spec.mode())));
                    problems.add(spec.name() + " has another spec");
                  } else if (tasks.isEmpty()
                      || tasks.stream().anyMatch(it -> it.state() != TaskState.RUNNING)) {
                    problems.add(
                        spec.name()
                            + " does not run: "
                            + tasks.stream()
                                .map(it -> TraceFormatter.describe(it) + state.waitReason(it.id()))
                                .toList());
                  }
                },
                () -> {
                  world.submit(operations.create(spec));
                  problems.add(spec.name() + " does not exist");
                });
      }
      writes.checkConvergence(world, problems::add);
    } while (!problems.isEmpty() && world.eventQueue().millis() < deadline);
    if (!problems.isEmpty()) {
      throw new InvariantViolation("every service recovers with its data", problems.toString());
    }
  }
}
