package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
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
 * @param verification the status of the verifications
 * @param retentionDeferredSince the time since which locks have kept the runs from applying the
 *     retention policy, or null
 */
@Withers
public record ScheduledBackup(
    Metadata meta,
    BackupSpec spec,
    JobHistory history,
    List<Result> results,
    List<VolumeRestore> restores,
    @Nullable Instant lastSuccess,
    List<SavedSnapshot> lastSnapshots,
    Verification verification,
    @Nullable Instant retentionDeferredSince)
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
    return new ScheduledBackup(
        meta,
        spec,
        JobHistory.EMPTY,
        List.of(),
        List.of(),
        null,
        List.of(),
        Verification.NONE,
        null);
  }

  /** Returns the run in progress. */
  public Optional<JobHistory.Run> running() {
    return history.find(JobHistory.State.RUNNING);
  }

  /** Returns the operation ID of the run in progress, which is unique in the cluster. */
  public Optional<Id> runId() {
    return running().map(this::idOf);
  }

  /** Returns the operation ID of one of this backup's runs. */
  public Id idOf(JobHistory.Run run) {
    return Id.derive(id(), "run " + run.number());
  }

  /**
   * Returns the operation ID of the unfinished run that ignores disruption budgets, if there is
   * one.
   */
  public Optional<Id> runIgnoringBudgets() {
    return history
        .blockingRun(JobSpec.Concurrency.FORBID)
        .map(this::idOf)
        .filter(run -> BudgetOverride.covers(meta, run));
  }

  /** Returns the operation ID of the verification in progress, which is unique in the cluster. */
  public Optional<Id> verificationId() {
    return verification.running().map(run -> Id.derive(id(), "verification " + run.number()));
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

  /** Returns the latest run's snapshots that are not yet marked as complete in the repository. */
  public List<SavedSnapshot> unmarked() {
    return snapshotsOf(result -> !result.complete());
  }

  /** Returns the latest run's snapshots after which the retention policy is still to be applied. */
  public List<SavedSnapshot> unpruned() {
    return spec.retention().isEmpty()
        ? List.of()
        : snapshotsOf(result -> result.complete() && !result.pruned() && !result.deferred());
  }

  private List<SavedSnapshot> snapshotsOf(Predicate<Result> condition) {
    return results.stream()
        .filter(result -> result.error().isEmpty() && condition.test(result))
        .map(result -> Objects.requireNonNull(result.snapshot()))
        .toList();
  }

  /** Returns the restores in progress. */
  public Stream<VolumeRestore> activeRestores() {
    return restores.stream().filter(VolumeRestore::isActive);
  }

  /** Returns the IDs of the run, the verification and the restores that are in progress. */
  public List<Id> operations() {
    return Stream.of(
            runId().stream(), verificationId().stream(), activeRestores().map(VolumeRestore::id))
        .flatMap(ids -> ids)
        .toList();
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
   * @param snapshot the snapshot, or null unless restic has read all files
   * @param complete whether the repository records that the snapshot is complete
   * @param pruned whether the retention policy has been applied
   * @param deferred whether a lock has deferred the retention policy to a later run
   * @param error the cause of a failure to save, to mark or to prune, or empty
   */
  @Withers
  public record Result(
      String target,
      @Nullable SavedSnapshot snapshot,
      boolean complete,
      boolean pruned,
      boolean deferred,
      String error)
      implements ScheduledBackupResultBuilder.With {
    public Result {
      error = Strings.storedLine(Immutable.string(error), Event.MAX_MESSAGE_LENGTH);
    }

    /**
     * Returns the result for a snapshot that has all files, and is yet to be marked as complete.
     */
    public static Result saved(SavedSnapshot snapshot) {
      return new Result(snapshot.target(), snapshot, false, false, false, "");
    }

    /** Returns the result for a target that has no complete snapshot. */
    public static Result failed(String target, String error) {
      return new Result(target, null, false, false, false, error);
    }
  }
}
