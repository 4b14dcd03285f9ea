package dev.skep.admission.volume;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.JobHistory.Run;
import dev.skep.api.model.JobSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ScheduledBackup.Result;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Starts and cancels backup runs, and records their progress. A report for a run that has ended
 * changes nothing.
 */
public final class BackupAdmission {
  private BackupAdmission() {}

  /** Returns the backup with the given name or ID, or rejects the request. */
  public static ScheduledBackup find(ClusterState state, String reference) {
    return ObjectLookup.named(state, Kind.BACKUP, ScheduledBackup.class, reference);
  }

  /** Returns the backup of a run or restore, or empty if that operation has ended. */
  public static Optional<ScheduledBackup> ownerOf(ClusterState state, Id operation) {
    return state.backups().filter(backup -> backup.operations().contains(operation)).findAny();
  }

  /** Queues a run, even if the schedule is suspended. Rejects it if another one is unfinished. */
  public static AdmittedRequest run(ClusterState state, Request request, String reference) {
    ScheduledBackup backup = find(state, reference);
    unfinished(backup)
        .ifPresent(run -> {
          throw Rejection.failedPrecondition(
              "run %d of backup %s is %s"
                  .formatted(run.number(), backup.meta().name(), run.state().wireName()),
              "Wait until it has finished, or run 'skep backup cancel %s'."
                  .formatted(backup.meta().name()));
        });
    JobHistory queued = backup.history().enqueue(null);
    TransactionBuilder tx = builder(request);
    tx.update(backup, backup.withHistory(queued));
    return tx.event(backup, "BackupRequested", "requested run " + queued.runs().getLast().number())
        .build();
  }

  /** Fails the unfinished run, or rejects the request if there is none. */
  public static AdmittedRequest cancel(ClusterState state, Request request, String reference) {
    ScheduledBackup backup = find(state, reference);
    if (unfinished(backup).isEmpty()) {
      throw Rejection.failedPrecondition("backup " + backup.meta().name() + " is not running");
    }
    TransactionBuilder tx = builder(request);
    tx.update(backup, failRun(tx, backup, "it was canceled"));
    return tx.build();
  }

  /** Fails the unfinished run and all restores of a backup. */
  public static AdmittedRequest abortAll(Request request, ScheduledBackup backup, Reason cause) {
    TransactionBuilder tx = builder(request);
    List<VolumeRestore> restores =
        backup.restores().stream()
            .map(it -> it.isActive() ? it.withPhase(VolumeRestore.Phase.SWITCHING).fail(cause) : it)
            .toList();
    tx.update(backup, failRun(tx, backup, cause.message()).withRestores(restores));
    return tx.build();
  }

  /**
   * Returns the backup with its unfinished run failed, and adds the event. The caller stores it.
   */
  public static ScheduledBackup failRun(
      TransactionBuilder tx, ScheduledBackup backup, String cause) {
    @Nullable Run run = unfinished(backup).orElse(null);
    if (run == null) {
      return backup;
    }
    tx.event(backup, "BackupFailed", "run " + run.number() + " failed: " + cause);
    return backup.withHistory(
        backup
            .history()
            .replace(run.finish(JobHistory.State.FAILED, tx.request().receivedAt(), cause)));
  }

  private static Optional<Run> unfinished(ScheduledBackup backup) {
    return backup.history().blockingRun(JobSpec.Concurrency.FORBID);
  }

  /**
   * Stops the tasks of volumes on one node. Changes nothing if one is busy or has left the node.
   */
  public static AdmittedRequest hold(
      ClusterState state,
      Request request,
      Id run,
      Node node,
      List<String> names,
      Duration downtime) {
    TransactionBuilder tx = builder(request);
    Optional<ScheduledBackup> backup = ownerOf(state, run);
    List<Volume> volumes =
        names.stream()
            .map(name -> VolumeLookup.storedOrNew(state, tx, name))
            .map(volume -> volume.node() == null ? volume.boundTo(node) : volume)
            .toList();
    if (backup.isPresent()
        && names.stream().noneMatch(backup.get()::hasResult)
        && volumes.stream()
            .allMatch(volume -> !volume.blocksTasks() && node.id().equals(volume.node()))) {
      tx.requireUnchanged(backup.get());
      Volume.Hold hold = new Volume.Hold(run, request.receivedAt().plus(downtime));
      volumes.forEach(volume -> VolumeLookup.store(state, tx, volume.withHold(hold)));
    }
    return tx.build();
  }

  /** Records results, which also ends the holds on their volumes. */
  public static AdmittedRequest record(
      ClusterState state, Request request, Id run, List<Result> results) {
    return update(
        state,
        request,
        run,
        backup -> {
          ScheduledBackup after = backup.addResults(results);
          for (Result it : results) {
            if (it.node() != null && !backup.hasResult(it.target())) {
              after =
                  after.addLastSnapshot(
                      new SavedSnapshot(
                          it.target(), it.snapshot(), it.node(), request.receivedAt(), false));
            }
          }
          return after;
        });
  }

  /** Records that the retention policy was applied to targets. The error is empty on success. */
  public static AdmittedRequest recordPrune(
      ClusterState state, Request request, Id run, List<String> targets, String error) {
    return update(
        state,
        request,
        run,
        backup ->
            backup.withResults(
                backup.results().stream()
                    .map(it ->
                        targets.contains(it.target())
                            ? it.withPruned(error.isEmpty()).withError(error)
                            : it)
                    .toList()));
  }

  private static AdmittedRequest update(
      ClusterState state, Request request, Id run, UnaryOperator<ScheduledBackup> change) {
    TransactionBuilder tx = builder(request);
    ownerOf(state, run).ifPresent(backup -> tx.update(backup, change.apply(backup)));
    return tx.build();
  }

  static TransactionBuilder builder(Request request) {
    return new TransactionBuilder(request, ScheduledBackup.EVENT_SOURCE);
  }
}
