package dev.skep.simulation;

import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.BackupTargets;
import dev.skep.api.wire.rest.BackupSnapshotView;
import dev.skep.controllers.backup.SnapshotListing;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The snapshots of all simulated backups. It checks each deletion. */
final class SimBackupRepository {
  private static final String MARKER = "marker-";

  /** The snapshots by ID, oldest first. */
  private final Map<String, BackupSnapshotView> snapshots = new LinkedHashMap<>();

  private final Set<String> observed;

  /** Creates a repository that adds the outcomes that occur to the given set. */
  SimBackupRepository(Set<String> observed) {
    this.observed = observed;
  }

  /** Adds an incomplete snapshot of a volume as it is bound in a state. */
  void add(ClusterState state, ScheduledBackup backup, SavedSnapshot saved) {
    snapshots.put(
        saved.id(),
        new BackupSnapshotView(
            saved.id(),
            saved.takenAt(),
            saved.target(),
            backup.meta().name(),
            "",
            BackupTargets.instanceOf(state, saved.target(), saved.node()),
            false,
            false,
            saved.consistent()));
  }

  void markComplete(String id) {
    snapshots.computeIfPresent(
        id,
        (_, it) ->
            new BackupSnapshotView(
                id,
                it.time(),
                it.target(),
                it.backup(),
                it.cluster(),
                it.instance(),
                it.restored(),
                true,
                it.consistent()));
  }

  boolean isComplete(String id) {
    return snapshots.containsKey(id) && snapshots.get(id).complete();
  }

  SnapshotListing list() {
    return new SnapshotListing(
        List.copyOf(snapshots.values()),
        snapshots.keySet().stream()
            .filter(this::isComplete)
            .map(id -> new SnapshotListing.Marker(MARKER + id, "", "", Set.of(id)))
            .toList());
  }

  /** Deletes a snapshot, which must leave as many complete ones as {@code last} requires. */
  void forget(String id, BackupSpec spec) {
    @Nullable BackupSnapshotView deleted = snapshots.remove(id);
    if (deleted == null || !deleted.complete()) {
      return;
    }
    observed.add("snapshot pruned");
    long remaining =
        snapshots.values().stream()
            .filter(it ->
                it.complete() && it.hasSameSource(deleted) && it.backup().equals(deleted.backup()))
            .count();
    if (remaining < spec.retention().getOrDefault("last", 1)) {
      throw new InvariantViolation(
          "retention keeps the complete snapshots of each instance", deleted.toString());
    }
  }
}
