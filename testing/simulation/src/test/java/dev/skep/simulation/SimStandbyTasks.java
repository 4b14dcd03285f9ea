package dev.skep.simulation;

import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Leadership;
import dev.skep.controllers.volume.StandbyPlanner;
import java.util.HashSet;
import java.util.Set;

/**
 * Runs the rounds of each group in each term, lets the running containers write, and registers the
 * {@link StandbyInvariant}.
 */
final class SimStandbyTasks {
  private static final long POLL_INTERVAL = 700;

  private final SimWorld world;
  private final StandbyInvariant invariant;
  private final Set<String> started = new HashSet<>();

  SimStandbyTasks(SimWorld world) {
    this.world = world;
    invariant = new StandbyInvariant(world);
    world.invariants().add(invariant);
  }

  StandbyInvariant invariant() {
    return invariant;
  }

  /** Starts the missing activities, now and periodically. */
  void start() {
    for (SimManager manager : world.managers()) {
      Leadership.View view = manager.store().leadership().view();
      ClusterState state = manager.store().state();
      if (manager.store().isResponsive() && view.isSelf() && view.term() == state.term()) {
        StandbyPlanner.keys(state).stream()
            .filter(volume -> started.add(volume + " " + view.term()))
            .forEach(volume -> new SimStandbyRounds(world, manager, invariant, volume).step());
      }
    }
    world.hosts().stream().filter(SimHost::isUp).forEach(host -> write(host.engine()));
    invariant.checkRoundsHeld();
    world.eventQueue().schedule(POLL_INTERVAL, this::start);
  }

  /**
   * A container that writes to a volume also writes to its log, whose name ends with {@code -wal}.
   */
  private void write(SimEngine engine) {
    for (SimVolume volume : engine.volumes()) {
      if (engine.hasWriter(volume.name.replaceFirst("-wal$", ""))) {
        volume.content = volume.content.modified();
        invariant.acknowledge(volume);
      }
    }
  }
}
