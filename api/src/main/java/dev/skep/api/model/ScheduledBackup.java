package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A {@code Backup} manifest and its status. The snapshots are listed only in the repository.
 *
 * @param meta the metadata
 * @param spec the settings
 * @param history the recent runs
 * @param results the results of the latest run that has started
 * @param restores the restores in progress and the latest finished ones, oldest first
 * @param lastSuccess the time at which the latest successful run finished, or null
 * @param lastSnapshots the latest complete snapshot of each target in the current repository,
 *     oldest first and at most {@link #MAX_LAST_SNAPSHOTS}
 */
@Withers
public record ScheduledBackup(
    Metadata meta,
    BackupSpec spec,
    JobHistory history,
    List<Result> results,
    List<VolumeRestore> restores,
    @Nullable Instant lastSuccess,
    List<SavedSnapshot> lastSnapshots)
    implements Resource, ScheduledBackupBuilder.With {
  /** The source of the events of backups and restores. */
  public static final String EVENT_SOURCE = "backup";

  /** The target that represents the cluster state. It is not a valid volume name. */
  public static final String CLUSTER_TARGET = "(cluster)";

  /** Maximum number of backups in a cluster. Each can run a container at the same time. */
  public static final int MAX_BACKUPS = 100;

  /** Maximum number of restores that a backup records. The oldest finished one is dropped first. */
  public static final int MAX_RESTORES = 20;

  /** Maximum number of targets whose latest snapshot is recorded: those of one run. */
  public static final int MAX_LAST_SNAPSHOTS = BackupSpec.MAX_VOLUMES + 1;

  public ScheduledBackup {
    results = Immutable.list(results);
    restores = Immutable.list(restores);
    lastSnapshots = Immutable.list(lastSnapshots);
  }

  /** Creates a backup that has never run. Its schedule starts when it is committed. */
  public static ScheduledBackup of(Metadata meta, BackupSpec spec) {
    return new ScheduledBackup(meta, spec, JobHistory.EMPTY, List.of(), List.of(), null, List.of());
  }

  /** Returns the run in progress. */
  public Optional<JobHistory.Run> running() {
    return history.find(JobHistory.State.RUNNING);
  }

  /** Returns the operation ID of the run in progress, which is unique in the cluster. */
  public Optional<Id> runId() {
    return running().map(run -> Id.derive(id(), "run " + run.number()));
  }

  /** Returns whether the latest run has a result for a target. */
  public boolean hasResult(String target) {
    return results.stream().anyMatch(result -> result.target().equals(target));
  }

  /** Returns a copy with additional results. The first result for a target is final. */
  public ScheduledBackup addResults(List<Result> added) {
    return withResults(
        Stream.concat(results.stream(), added.stream().filter(it -> !hasResult(it.target())))
            .toList());
  }

  /** Returns the latest complete snapshot of a target. */
  public Optional<SavedSnapshot> lastSnapshot(String target) {
    return lastSnapshots.stream().filter(it -> it.target().equals(target)).findAny();
  }

  /** Returns a copy in which a snapshot is the latest complete one of its target. */
  public ScheduledBackup addLastSnapshot(SavedSnapshot snapshot) {
    List<SavedSnapshot> all =
        Stream.concat(
                lastSnapshots.stream().filter(it -> !it.target().equals(snapshot.target())),
                Stream.of(snapshot))
            .toList();
    return withLastSnapshots(all.subList(Math.max(0, all.size() - MAX_LAST_SNAPSHOTS), all.size()));
  }

  /** Returns the saved targets to which the retention policy has not been applied yet. */
  public List<Result> unpruned() {
    return spec.retention().isEmpty()
        ? List.of()
        : results.stream().filter(result -> result.error().isEmpty() && !result.pruned()).toList();
  }

  /** Returns the restores in progress. */
  public Stream<VolumeRestore> activeRestores() {
    return restores.stream().filter(VolumeRestore::isActive);
  }

  /** Returns the IDs of the run and the restores that are in progress. */
  public List<Id> operations() {
    return Stream.concat(runId().stream(), activeRestores().map(VolumeRestore::id)).toList();
  }

  /** Returns the restore with the given ID, even if it has finished. */
  public Optional<VolumeRestore> restore(Id restore) {
    return restores.stream().filter(it -> it.id().equals(restore)).findFirst();
  }

  /** Returns a copy in which the restore replaces the one with the same ID. */
  public ScheduledBackup replace(VolumeRestore changed) {
    return withRestores(
        restores.stream().map(it -> it.id().equals(changed.id()) ? changed : it).toList());
  }

  /**
   * The outcome of saving one target.
   *
   * @param target a volume name or {@link #CLUSTER_TARGET}
   * @param node the node that ran restic, or null if no snapshot was saved
   * @param snapshot the short ID of the snapshot, or empty if none was saved
   * @param pruned whether the retention policy has been applied
   * @param error the cause of a failure to save or to prune, or empty
   */
  @Withers
  public record Result(
      String target, @Nullable Id node, String snapshot, boolean pruned, String error)
      implements ScheduledBackupResultBuilder.With {
    public Result {
      snapshot = Immutable.string(snapshot);
      error = Strings.storedLine(Immutable.string(error), Event.MAX_MESSAGE_LENGTH);
    }

    /** Returns the result for a complete snapshot. */
    public static Result saved(String target, Id node, String snapshot) {
      return new Result(target, node, snapshot, false, "");
    }

    /** Returns the result for a target that has no complete snapshot. */
    public static Result failed(String target, String error) {
      return new Result(target, null, "", false, error);
    }
  }
}
