package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Leadership;
import dev.skep.api.volume.VolumeMoves;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Starts an activity for each backup run, verification, restore and move in each term, as the
 * leader's background tasks do, and registers their invariants.
 */
final class SimVolumeTasks {
  private static final long POLL_INTERVAL = 500;

  private final SimWorld world;
  private final BackupInvariant backups = new BackupInvariant();
  private final SimBackupRepository repository = new SimBackupRepository(backups.observed());
  private final VolumeDataInvariant data;
  private final Set<String> operations = new HashSet<>();
  private final Map<String, SimVolumeMove> moves = new HashMap<>();

  SimVolumeTasks(SimWorld world) {
    this.world = world;
    data = new VolumeDataInvariant(world);
    world.invariants().add(backups);
    world.invariants().add(data);
  }

  /** Returns the outcomes that have occurred. */
  Set<String> observed() {
    Set<String> all = new TreeSet<>(backups.observed());
    all.addAll(data.observed());
    return all;
  }

  /** Starts the missing activities, now and periodically. */
  void start() {
    for (SimManager manager : world.managers()) {
      Leadership.View view = manager.store().leadership().view();
      ClusterState state = manager.store().state();
      if (manager.store().isResponsive() && view.isSelf() && view.term() == state.term()) {
        if (operations.add("cleanup " + view.term())) {
          new SimCopyCleanup(world, manager, data).step();
        }
        state
            .backups()
            .sorted(Comparator.comparing(ScheduledBackup::id))
            .forEach(backup -> startOperations(manager, backup, view.term()));
        state
            .volumes()
            .filter(volume -> volume.move() != null && volume.failover().isEmpty())
            .filter(volume ->
                VolumeMoves.of(state, Objects.requireNonNull(volume.move()).attempt())
                    .getFirst()
                    .equals(volume))
            .sorted(Comparator.comparing(Volume::name))
            .forEach(volume -> startMove(manager, volume, view.term()));
      }
    }
    world.eventQueue().schedule(POLL_INTERVAL, this::start);
  }

  private void startOperations(SimManager manager, ScheduledBackup backup, long term) {
    for (Id operation : backup.operations()) {
      if (operations.add(operation + " " + term)) {
        backup
            .restore(operation)
            .<SimLeaderActivity>map(restore -> new SimVolumeRestore(world, manager, data, restore))
            .orElseGet(() ->
                backup.verificationId().filter(operation::equals).isPresent()
                    ? new SimVerification(world, manager, backups, repository, operation)
                    : new SimBackupRun(world, manager, backups, repository, operation))
            .step();
      }
    }
  }

  /** A move waits until the previous move of the volume in the same term has ended. */
  private void startMove(SimManager manager, Volume volume, long term) {
    String key = volume.name() + " " + term;
    @Nullable SimVolumeMove previous = moves.get(key);
    if (previous == null || previous.isFinished()) {
      SimVolumeMove move = new SimVolumeMove(world, manager, data, volume);
      moves.put(key, move);
      move.step();
    }
  }
}
