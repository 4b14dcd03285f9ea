package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.volume.FailoverAdmission;
import dev.skep.admission.volume.SwitchoverAdmission;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.DivergedCopies;
import dev.skep.api.state.Failovers;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.Standbys;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Cuts the power and the network of primaries while other faults are injected. The real planners
 * run the rounds. A singleton with two volumes fails over automatically, and users fail over,
 * switch over, cancel, and prune at any time.
 */
class FailoverSimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 300_000;
  private static final long SETTLE_TIME = 90_000;

  /** The number of times that a fault checks whether a switchover has ended. */
  private static final int SWITCHOVER_POLLS = 200;

  /** The volumes. The first two belong to the singleton. */
  private static final List<String> VOLUMES = List.of("db", "db-wal", "files");

  @Test
  void failoverLosesNothingButTheAnnouncedWrites() {
    checkSeeds(
        47,
        2,
        "automatic",
        "forced",
        "promoted db-wal",
        "promoted the former primary",
        "move succeeded",
        "renamed",
        "VolumePrimaryReturned",
        "promotion after an interrupted round");
  }

  @Override
  public Set<String> run(SimWorld world) {
    Scenario scenario = new Scenario(world);
    scenario.run();
    Set<String> observed = new TreeSet<>(scenario.invariant.observed());
    observed.addAll(scenario.volumes.observed());
    return observed;
  }

  private static final class Scenario {
    private final SimWorld world;
    private final SimRandom random;
    private final FailoverInvariant invariant;
    private final SimStandbyTasks standbys;
    private final SimVolumeTasks volumes;

    Scenario(SimWorld world) {
      this.world = world;
      random = world.random();
      standbys = new SimStandbyTasks(world);
      volumes = new SimVolumeTasks(world);
      invariant = new FailoverInvariant(world, standbys.invariant());
      world.invariants().add(invariant);
      world.invariants().add(new VolumeInstanceInvariant());
    }

    void run() {
      world.startWithoutOperators();
      ServiceOperations services = new ServiceOperations(world, world.generator());
      StandbySpec standby =
          StandbySpec.every(Duration.ofSeconds(5)).withMaxAge(Duration.ofMinutes(10));
      ServiceSpec db = SpecModifier.volume("db-wal").apply(BackupOperations.service("db", 1, "db"));
      world.submit(
          services.create(
              db.withTask(
                      db.task().withIsolation(new IsolationPolicy(null, Duration.ofSeconds(15))))
                  .withStandby(standby.withFailover(StandbySpec.Failover.AUTOMATIC))));
      world.submit(
          services.create(BackupOperations.service("files", 1, "files").withStandby(standby)));
      standbys.start();
      volumes.start();
      world.onEachTerm(this::startActivities);
      world.eventQueue().schedule(20_000, this::act);
      world.runUntil(FAULT_PHASE_DURATION);
      world.stopFaults();
      world.runUntil(FAULT_PHASE_DURATION + SETTLE_TIME);
      assertThat(state().volumes()).as("every failover ends").noneMatch(Volume::isBusy);
      assertThat(state().volumes().flatMap(it -> DivergedCopies.pending(state(), it)))
          .as("every diverged copy is renamed")
          .isEmpty();
    }

    private void startActivities(SimManager manager) {
      long term = manager.store().leadership().view().term();
      if (manager.store().state().term() == term) {
        VOLUMES.forEach(name -> new SimFailoverActivity(world, manager, invariant, name).step());
      } else if (manager.store().leadership().view().isSelf()) {
        manager
            .store()
            .process()
            .schedule(SimLeaderActivity.POLL_INTERVAL, () -> startActivities(manager));
      }
    }

    private void act() {
      if (world.isFaultFree()) {
        return;
      }
      String name = random.pick(VOLUMES);
      Optional<SimHost> primary =
          state()
              .volumeByName(name)
              .filter(this::canFailOver)
              .map(Volume::node)
              .flatMap(world::hostOf)
              .filter(SimHost::isUp);
      switch (random.below(16)) {
        case 0, 8 -> primary.ifPresent(this::cutPower);
        case 1, 2, 9 -> primary.ifPresent(host -> Partition.isolate(world, host, 80_000));
        case 3 -> world.submit(VolumeOperations.cancelMove(name));
        case 4, 5, 6 -> prune(random.pick(world.hosts()));
        case 7, 10 -> {
          world.submit(
              "switch over " + name,
              (state, request) -> SwitchoverAdmission.start(state, request, name));
          if (random.withProbability(0.5)) {
            cutPowerAfterSwitchover(name, SWITCHOVER_POLLS);
          }
        }
        default -> {
          // The singleton mostly fails over without a user.
          String selected = random.withProbability(0.8) ? "files" : name;
          world.submit(
              "fail over " + selected,
              (state, request) -> FailoverAdmission.start(state, request, selected, null));
        }
      }
      world.eventQueue().schedule(random.between(500, 6_000), this::act);
    }

    private boolean canFailOver(Volume volume) {
      return Standbys.isPrimaryIntact(state(), volume)
          && Failovers.latestRound(state(), volume)
              .flatMap(round -> state().node(round.copy().node()))
              .filter(node -> !node.isDown())
              .isPresent();
    }

    private void cutPowerAfterSwitchover(String name, int polls) {
      Optional<Volume> switched =
          state().volumeByName(name).filter(it -> Standbys.of(it).inherited() != null);
      if (switched.isPresent()) {
        switched
            .map(Volume::node)
            .flatMap(world::hostOf)
            .filter(SimHost::isUp)
            .ifPresent(this::cutPower);
      } else if (polls > 0 && !world.isFaultFree()) {
        world
            .eventQueue()
            .schedule(
                SimLeaderActivity.POLL_INTERVAL, () -> cutPowerAfterSwitchover(name, polls - 1));
      }
    }

    private void cutPower(SimHost host) {
      world.trace().log("! " + host.name(), "loses power");
      world.managerAt(host.name()).ifPresent(SimManager::kill);
      host.crash(false);
      world.eventQueue().schedule(random.between(15_000, 80_000), () -> world.boot(host));
    }

    /** A prune is not a deletion that a user has asked for, so no invariant is notified. */
    private void prune(SimHost host) {
      if (host.isUp() && host.engine().isAvailable()) {
        host.engine()
            .pruneVolumes(false)
            .forEach(
                volume -> world.trace().log(host.name(), "a prune deletes volume " + volume.name));
      }
    }

    private ClusterState state() {
      return world.consensus().state();
    }
  }
}
