package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.admission.volume.SwitchoverAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Switchovers;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Switches volumes over and drains their nodes while the services write and faults are injected.
 * {@link VolumeDataInvariant} checks that a switchover loses no acknowledged write, and {@link
 * StandbyInvariant} that one that fails keeps the committed round.
 */
class SwitchoverSimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 300_000;

  /** Time in milliseconds for the cluster to recover, and for the last switchovers to end. */
  private static final long SETTLE_TIME = 120_000;

  private static final StandbySpec SPEC = StandbySpec.every(Duration.ofSeconds(5));

  /** The volumes. Each has a service with the same name. */
  private static final List<String> VOLUMES = List.of("db", "files", "queue");

  @Test
  void switchoversLoseNoAcknowledgedWriteDespiteFaults() {
    checkSeeds(
        0, 1, "switched over", "drain switched over", "switchover failed", "write during a pass");
  }

  @Override
  public Set<String> run(SimWorld world) {
    SimStandbyTasks standbys = new SimStandbyTasks(world);
    SimVolumeTasks volumes = new SimVolumeTasks(world);
    Outcomes outcomes = new Outcomes();
    world.invariants().add(outcomes);
    world.startWithoutOperators();
    ServiceOperations services = new ServiceOperations(world, world.generator());
    VOLUMES.forEach(name ->
        world.submit(services.create(BackupOperations.service(name, 1, name).withStandby(SPEC))));
    volumes.start();
    standbys.start();
    world.eventQueue().schedule(30_000, () -> act(world));
    world.runUntil(FAULT_PHASE_DURATION);
    world.stopFaults();
    world.runUntil(FAULT_PHASE_DURATION + SETTLE_TIME);

    ClusterState state = world.consensus().state();
    assertThat(state.volumes()).as("every switchover ends").noneMatch(Volume::isBusy);
    assertThat(
            state
                .nodes()
                .filter(Switchovers::isDraining)
                .flatMap(node -> state.tasksOnNode(node.id())))
        .as("no task stays on a drained node")
        .noneMatch(Task::occupiesNode);
    Set<String> observed = new TreeSet<>(outcomes.observed);
    observed.addAll(volumes.observed());
    observed.addAll(standbys.invariant().observed());
    return observed;
  }

  private static void act(SimWorld world) {
    if (world.isFaultFree()) {
      return;
    }
    SimRandom random = world.random();
    ClusterState current = world.consensus().state();
    String name = random.pick(VOLUMES);
    switch (random.below(12)) {
      case 0, 1, 2, 3 ->
          world.submit(
              Operation.of(
                  "switch over volume " + name,
                  (state, request) -> SwitchoverAdmission.start(state, request, name),
                  _ -> {}));
      case 4, 5 ->
          current
              .volumeByName(name)
              .map(Volume::node)
              .ifPresent(node -> set(world, node, Availability.DRAIN));
      case 6, 7, 8 ->
          current.nodesById().stream()
              .filter(node -> node.availability() != Availability.ACTIVE)
              .findFirst()
              .ifPresent(node -> set(world, node.id(), Availability.ACTIVE));
      case 9 ->
          world.submit(VolumeOperations.startMove(name, random.pick(world.hosts()).name(), false));
      default -> world.submit(VolumeOperations.cancelMove(name));
    }
    world.eventQueue().schedule(random.between(500, 8_000), () -> act(world));
  }

  private static void set(SimWorld world, Id node, Availability availability) {
    world.submit(
        Operation.of(
            "set node " + node + " to " + availability,
            (state, request) ->
                NodeAdmission.update(
                    state, request, node.toString(), NodeUpdate.availability(availability)),
            expected -> expected.put(OperationInvariant.availability(node), availability.name())));
  }

  /** Records how the switchovers end. */
  private static final class Outcomes implements Invariant {
    private final Set<String> observed = new TreeSet<>();

    @Override
    public void check(Commit commit) {
      ClusterState state = commit.committed().state();
      for (Change change : commit.committed().changes()) {
        if (change instanceof Change.Updated(Volume before, Volume after)) {
          boolean drained =
              Optional.ofNullable(before.node())
                  .flatMap(state::node)
                  .filter(Switchovers::isDraining)
                  .isPresent();
          if (Switchovers.isInProgress(before) && after.move() == null) {
            observed.add(
                Objects.equals(before.node(), after.node())
                    ? "switchover failed"
                    : drained ? "drain switched over" : "switched over");
          }
        }
      }
    }
  }
}
