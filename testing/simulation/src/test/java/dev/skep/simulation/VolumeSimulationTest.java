package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.volume.VolumeAdmission;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.volume.CleanupPlanner;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Moves and restores volumes with the real planners while faults are injected. Users also run
 * backups, cancel operations, scale services, and release, remove, re-create and prune volumes.
 */
class VolumeSimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 500_000;

  /** Time in milliseconds for the cluster to recover, and for hung operations to time out. */
  private static final long SETTLE_TIME = 120_000;

  /** The volumes. Each has a service with the same name. */
  private static final List<String> VOLUMES = List.of("db", "files", "queue");

  private static final String BACKUP_NAME = "nightly";
  private static final ScheduledBackup BACKUP =
      BackupOperations.backup(BACKUP_NAME, "/local", "db");

  @Test
  void lastCompleteCopyIsNeverDeletedDespiteFaults() {
    checkSeeds(
        0,
        4,
        "move succeeded",
        "write during a pass",
        "move continues the copy of an earlier leader",
        "move Delete",
        "move cleanup Delete",
        "deposed leader deletes",
        "restore succeeded",
        "restore Keep",
        "restore Delete",
        "restore cleanup Delete");
  }

  @Test
  void restoreDoesNotSwitchToARecreatedStagingVolume() {
    checkSeed(5);
  }

  @Override
  public Set<String> run(SimWorld world) {
    Scenario scenario = new Scenario(world);
    scenario.run();
    return scenario.tasks.observed();
  }

  private static final class Scenario {
    private final SimWorld world;
    private final SimRandom random;
    private final SimVolumeTasks tasks;
    private final VolumeInstanceInvariant instances = new VolumeInstanceInvariant();

    Scenario(SimWorld world) {
      this.world = world;
      random = world.random();
      tasks = new SimVolumeTasks(world);
      world.invariants().add(instances);
    }

    void run() {
      world.startWithoutOperators();
      ServiceOperations services = new ServiceOperations(world, world.generator());
      VOLUMES.forEach(
          name -> world.submit(services.create(BackupOperations.service(name, 1, name))));
      world.submit(BackupOperations.apply(BACKUP, true));
      tasks.start();
      world.eventQueue().schedule(15_000, this::act);
      world.runUntil(FAULT_PHASE_DURATION);
      world.stopFaults();
      world.runUntil(FAULT_PHASE_DURATION + SETTLE_TIME);
      assertThat(state().backups().flatMap(ScheduledBackup::activeRestores))
          .as("every restore ends")
          .isEmpty();
      assertThat(state().volumes()).as("every move and hold ends").noneMatch(Volume::isBusy);
      assertThat(CleanupPlanner.abandoned(state())).as("every abandoned copy is deleted").isEmpty();
    }

    private void act() {
      if (world.isFaultFree()) {
        return;
      }
      String volume = random.pick(VOLUMES);
      // With few nodes, an operation often finds the copies that earlier ones have left.
      SimHost host = random.pick(world.hosts().subList(2, 5));
      switch (random.below(21)) {
        case 0, 1, 2, 3, 4, 5 ->
            world.submit(
                VolumeOperations.startMove(
                    volume, moveTarget(volume, host).name(), random.withProbability(0.7)));
        case 6, 7 -> world.submit(VolumeOperations.cancelMove(volume));
        case 8, 9 -> world.submit(BackupOperations.restore(BACKUP_NAME, volume, host.name()));
        case 10 -> world.submit(BackupOperations.cancelRestore(volume));
        case 11 -> world.submit(BackupOperations.run(BACKUP_NAME));
        case 12 ->
            world.submit(
                random.withProbability(0.3) ? replaceBackup() : VolumeOperations.release(volume));
        case 13, 14, 15 -> world.submit(ServiceOperations.scale(volume, random.below(2)));
        case 16 -> world.faultInjector().deleteVolumes();
        case 17 -> prune(host);
        default -> remove(volume, host);
      }
      world.eventQueue().schedule(random.between(100, 4_000), this::act);
    }

    /** Deleting a backup ends its restores in any phase. */
    private Operation replaceBackup() {
      return BackupOperations.delete(BACKUP_NAME)
          .then(() -> world.submit(BackupOperations.apply(BACKUP, true)));
    }

    /** Prefers a host that has an earlier copy, because prunes leave few of them. */
    private SimHost moveTarget(String volume, SimHost fallback) {
      String bound = state().volumeByName(volume).map(Volume::hostname).orElse("");
      return world.hosts().stream()
          .filter(host -> host.engine().hasVolume(volume) && !host.name().equals(bound))
          .findFirst()
          .filter(_ -> random.withProbability(0.7))
          .orElse(fallback);
    }

    private void prune(SimHost host) {
      if (host.isUp() && host.isMember() && host.engine().isAvailable()) {
        for (SimVolume volume : host.engine().pruneVolumes(false)) {
          world.trace().log(host.name(), "a prune deletes volume " + volume.name);
          if (host.node().equals(volume.stampedBy)) {
            instances.checkPruned(state(), volume);
          }
          world.invariants().onVolumeDeleted(host, volume);
        }
      }
    }

    /** Follows {@code skep volume rm --node}. */
    private void remove(String name, SimHost host) {
      Node node;
      try {
        node = VolumeAdmission.selectForRemoval(state(), name, host.name(), false, true).getFirst();
      } catch (RejectedException _) {
        return;
      }
      SimEngine engine = host.engine();
      if (host.isUp() && engine.isAvailable() && !engine.isInUse(name)) {
        engine
            .volume(name)
            .ifPresent(volume -> {
              world.trace().log("anna", "removes volume " + name + " on " + host.name());
              engine.removeVolume(name);
              world.invariants().onVolumeDeleted(host, volume);
              world.submit(
                  Operation.of(
                      "record the removal of " + name,
                      (state, request) -> VolumeAdmission.recordRemoval(state, request, name, node),
                      _ -> {}));
            });
      }
    }

    private ClusterState state() {
      return world.consensus().state();
    }
  }
}
