package dev.skep.simulation;

import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.store.Leadership;
import dev.skep.controllers.volume.StandbyPlanner;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * Runs the rounds and the failovers of each group in each term, lets the running containers write,
 * and registers the invariants of standbys and failovers.
 */
final class SimStandbyTasks {
  private static final long POLL_INTERVAL = 700;

  private final SimWorld world;
  private final StandbyInvariant rounds;
  private final FailoverInvariant failovers;
  private final Set<String> started = new HashSet<>();

  /** The latest state for which the activities have been started. */
  private Revision seen = Revision.ZERO;

  SimStandbyTasks(SimWorld world) {
    this.world = world;
    rounds = new StandbyInvariant(world);
    failovers = new FailoverInvariant(world, rounds);
    world.invariants().add(rounds);
    world.invariants().add(failovers);
  }

  /** Returns the outcomes that have occurred. */
  Set<String> observed() {
    Set<String> all = new TreeSet<>(rounds.observed());
    all.addAll(failovers.observed());
    return all;
  }

  /** Checks a volume that a prune has deleted. */
  void checkPruned(SimHost host, SimVolume volume) {
    rounds.checkRoundsHeld();
    failovers.checkPruned(host, volume);
  }

  /** Starts the missing activities, now and periodically. */
  void start() {
    for (SimManager manager : world.managers()) {
      Leadership.View view = manager.store().leadership().view();
      ClusterState state = manager.store().state();
      if (manager.store().isResponsive()
          && view.isSelf()
          && view.term() == state.term()
          && state.revision().compareTo(seen) > 0) {
        seen = state.revision();
        startActivities(manager, state);
      }
    }
    world.hosts().forEach(host -> host.engine().write());
    rounds.checkRoundsHeld();
    world.eventQueue().schedule(POLL_INTERVAL, this::start);
  }

  private void startActivities(SimManager manager, ClusterState state) {
    for (String volume : StandbyPlanner.keys(state)) {
      if (started.add("rounds " + volume + " " + state.term())) {
        new SimStandbyRounds(world, manager, rounds, volume).step();
      }
    }
    state
        .volumes()
        .filter(volume ->
            volume.standby() != null
                || !volume.diverged().isEmpty()
                || volume.failover().isPresent())
        .map(volume -> volume.name())
        .sorted()
        .filter(volume -> started.add("failovers " + volume + " " + state.term()))
        .forEach(volume -> new SimFailoverActivity(world, manager, failovers, volume).step());
  }
}
