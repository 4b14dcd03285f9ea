package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.volume.FailoverAdmission;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.DivergedCopies;
import dev.skep.simulation.SimNetwork.Link;
import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Cuts the power and the network of primaries while other faults are injected. A singleton fails
 * over automatically, and users fail over, cancel, and prune at any time.
 */
class FailoverSimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 400_000;
  private static final long SETTLE_TIME = 90_000;

  /** The volumes. Each has a service with the same name, and only the first is a singleton. */
  private static final List<String> VOLUMES = List.of("db", "files");

  @Test
  void failoverLosesNothingButTheAnnouncedWrites() {
    checkSeeds(
        0,
        3,
        "automatic",
        "forced",
        "renamed",
        "VolumePrimaryReturned",
        "promotion after an interrupted round");
  }

  @Override
  public Set<String> run(SimWorld world) {
    Scenario scenario = new Scenario(world);
    scenario.run();
    return scenario.invariant.observed();
  }

  private static final class Scenario {
    private final SimWorld world;
    private final SimRandom random;
    private final FailoverInvariant invariant;
    private final IdentityHashMap<SimVolume, List<SimFailoverActivity.Held>> rounds =
        new IdentityHashMap<>();

    Scenario(SimWorld world) {
      this.world = world;
      random = world.random();
      invariant = new FailoverInvariant(world);
      world.invariants().add(invariant);
      world.invariants().add(new VolumeInstanceInvariant());
    }

    void run() {
      world.startWithoutOperators();
      ServiceOperations services = new ServiceOperations(world, world.generator());
      StandbySpec standby = StandbySpec.every(Duration.ofSeconds(10));
      ServiceSpec db = BackupOperations.service("db", 1, "db");
      world.submit(
          services.create(
              db.withTask(
                      db.task().withIsolation(new IsolationPolicy(null, Duration.ofSeconds(15))))
                  .withStandby(standby.withFailover(StandbySpec.Failover.AUTOMATIC))));
      world.submit(
          services.create(BackupOperations.service("files", 1, "files").withStandby(standby)));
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
        VOLUMES.forEach(
            name -> new SimFailoverActivity(world, manager, invariant, rounds, name).step());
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
          state().volumeByName(name).map(Volume::node).flatMap(world::hostOf);
      boolean allUp = state().nodes().noneMatch(Node::isDown);
      switch (random.below(16)) {
        case 0 -> primary.filter(host -> allUp && host.isUp()).ifPresent(this::cutPower);
        case 1, 2 -> primary.filter(_ -> allUp).ifPresent(this::isolate);
        case 3 -> world.submit(VolumeOperations.cancelMove(name));
        case 4, 5, 6 -> prune(random.pick(world.hosts()));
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

    private void cutPower(SimHost host) {
      world.trace().log("! " + host.name(), "loses power");
      world.managerAt(host.name()).ifPresent(SimManager::kill);
      host.crash(false);
      world.eventQueue().schedule(random.between(5_000, 70_000), () -> world.boot(host));
    }

    private void isolate(SimHost host) {
      List<Link> links =
          world.hosts().stream()
              .filter(other -> !other.equals(host))
              .flatMap(other ->
                  Stream.of(
                      new Link(host.name(), other.name()), new Link(other.name(), host.name())))
              .toList();
      world.trace().log("! network", host.name() + " is isolated");
      world.network().cut(links);
      world.eventQueue().schedule(random.between(5_000, 70_000), () -> world.network().heal(links));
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
