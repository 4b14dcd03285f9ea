package dev.skep.admission.volume;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.BudgetAdmission;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.model.BudgetOverride;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.JobHistory.Run;
import dev.skep.api.model.JobSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ScheduledBackup.Result;
import dev.skep.api.model.Task;
import dev.skep.api.model.Verification;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.BackupTargets;
import dev.skep.controllers.disruption.StopCause;
import dev.skep.controllers.slots.BudgetClaim;
import dev.skep.controllers.slots.VolumeDisruption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Starts and cancels backup runs, and records their progress. A report for a run that has ended
 * changes nothing.
 */
public final class BackupAdmission {
  /** Time after which a lock that defers the retention policy fails the run. */
  public static final Duration MAX_RETENTION_DELAY = Duration.ofDays(1);

  private BackupAdmission() {}

  /** Returns the backup with the given name or ID, or rejects the request. */
  public static ScheduledBackup find(ClusterState state, String reference) {
    return ObjectLookup.named(state, Kind.BACKUP, ScheduledBackup.class, reference);
  }

  /** Returns the backup of a run or restore, or empty if that operation has ended. */
  public static Optional<ScheduledBackup> ownerOf(ClusterState state, Id operation) {
    return state.backups().filter(backup -> backup.operations().contains(operation)).findAny();
  }

  /**
   * Queues a run, even if the schedule is suspended. Rejects it if another one is unfinished. The
   * request also resumes the schedules after {@link #suspendAfterRestore}.
   */
  public static AdmittedRequest run(ClusterState state, Request request, String reference) {
    return run(state, request, reference, false);
  }

  /**
   * Queues a run like {@link #run(ClusterState, Request, String)}.
   *
   * @param ignoreBudget whether the run ignores disruption budgets. If a run is unfinished, it gets
   *     the override, and none is queued.
   */
  public static AdmittedRequest run(
      ClusterState state, Request request, String reference, boolean ignoreBudget) {
    ScheduledBackup backup = find(state, reference);
    requireTargets(state, backup);
    TransactionBuilder tx = builder(request);
    JobHistory history = backup.history();
    if (!ignoreBudget || unfinished(history).isEmpty()) {
      history = enqueue(backup, "run", history);
      tx.event(
          backup,
          EventReason.BACKUP_REQUESTED,
          "requested run " + history.runs().getLast().number());
    }
    ScheduledBackup after = setSuspended(backup.withHistory(history), false, request);
    if (ignoreBudget) {
      Run run = unfinished(history).orElseThrow();
      after = after.withMeta(BudgetOverride.grant(backup.meta(), backup.idOf(run)));
      BudgetAdmission.recordOverride(tx, backup, "run " + run.number());
    }
    tx.update(backup, after);
    return tx.build();
  }

  /**
   * Suspends a backup's schedules until a run is requested. The original cluster may still use the
   * repository, in which the snapshots of a restored copy would displace its own.
   */
  public static AdmittedRequest suspendAfterRestore(Request request, ScheduledBackup backup) {
    TransactionBuilder tx = builder(request);
    tx.update(backup, setSuspended(backup, true, request));
    return tx.build();
  }

  /** Unlike the manifest's {@code suspend}, this flag is not reset by an apply or a Git source. */
  private static ScheduledBackup setSuspended(
      ScheduledBackup backup, boolean suspended, Request request) {
    UnaryOperator<JobHistory> set =
        history ->
            history.suspended() == suspended
                ? history
                : history.withSuspended(suspended).withHandledUntil(request.receivedAt());
    Verification verification = backup.verification();
    return backup
        .withHistory(set.apply(backup.history()))
        .withVerification(verification.withHistory(set.apply(verification.history())));
  }

  /** Queues a verification. Rejects it if another one is unfinished, or there is no snapshot. */
  public static AdmittedRequest verify(ClusterState state, Request request, String reference) {
    ScheduledBackup backup = find(state, reference);
    requireTargets(state, backup);
    if (BackupTargets.lastSnapshots(state, backup).isEmpty()) {
      throw Rejection.failedPrecondition(
          "backup " + backup.meta().name() + " has not saved a complete snapshot yet",
          "Run 'skep backup run %s' first.".formatted(backup.meta().name()));
    }
    JobHistory queued = enqueue(backup, "verification", backup.verification().history());
    TransactionBuilder tx = builder(request);
    tx.update(backup, backup.withVerification(backup.verification().withHistory(queued)));
    String message = "requested verification " + queued.runs().getLast().number();
    return tx.event(backup, EventReason.VERIFICATION_REQUESTED, message).build();
  }

  private static void requireTargets(ClusterState state, ScheduledBackup backup) {
    if (BackupTargets.haveExpired(state, backup.spec())) {
      throw Rejection.failedPrecondition(
          "the volumes of backup %s were deleted with an expiring stack"
              .formatted(backup.meta().name()),
          "Deploy the stack again, or change 'volumes' in the backup's manifest.");
    }
  }

  private static JobHistory enqueue(ScheduledBackup backup, String noun, JobHistory history) {
    unfinished(history)
        .ifPresent(run -> {
          throw Rejection.failedPrecondition(
              "%s %d of backup %s is %s"
                  .formatted(noun, run.number(), backup.meta().name(), run.state().wireName()),
              "Wait until it has finished, or run 'skep backup cancel %s'."
                  .formatted(backup.meta().name()));
        });
    return history.enqueue(null);
  }

  /** Fails the unfinished run and verification, or rejects the request if there is neither. */
  public static AdmittedRequest cancel(ClusterState state, Request request, String reference) {
    ScheduledBackup backup = find(state, reference);
    if (unfinished(backup.history())
        .or(() -> unfinished(backup.verification().history()))
        .isEmpty()) {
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
   * Returns the backup with its unfinished run and verification failed, and adds the events. The
   * caller stores it.
   */
  public static ScheduledBackup failRun(
      TransactionBuilder tx, ScheduledBackup backup, String cause) {
    Verification verification = backup.verification();
    unfinished(backup.history())
        .ifPresent(run ->
            tx.event(
                backup, EventReason.BACKUP_FAILED, "run " + run.number() + " failed: " + cause));
    unfinished(verification.history())
        .ifPresent(run ->
            tx.event(
                backup,
                EventReason.VERIFICATION_FAILED,
                "verification " + run.number() + " failed: " + cause));
    Instant now = tx.request().receivedAt();
    return backup
        .withHistory(fail(backup.history(), now, cause))
        .withVerification(verification.withHistory(fail(verification.history(), now, cause)));
  }

  private static JobHistory fail(JobHistory history, Instant now, String cause) {
    return unfinished(history)
        .map(run -> history.replace(run.finish(JobHistory.State.FAILED, now, cause)))
        .orElse(history);
  }

  private static Optional<Run> unfinished(JobHistory history) {
    return history.blockingRun(JobSpec.Concurrency.FORBID);
  }

  /**
   * Stops the tasks of volumes on one node. Changes nothing if one is busy or has left the node, or
   * if a disruption budget blocks the stop.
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
      BudgetClaim claim = new BudgetClaim(state, request.receivedAt());
      List<Task> tasks = VolumeDisruption.stoppedTasks(state, node.id(), names);
      if (claim.tryStop(StopCause.Backup.of(backup.get()), tasks).isPresent()) {
        return tx.build();
      }
      BudgetAdmission.claim(tx, claim);
      tx.requireUnchanged(backup.get());
      Volume.Hold hold = new Volume.Hold(run, request.receivedAt().plus(downtime));
      volumes.forEach(volume -> VolumeLookup.store(state, tx, volume.withHold(hold)));
    }
    return tx.build();
  }

  /** Ends a run's hold on volumes before they have a result, so that their tasks start again. */
  public static AdmittedRequest release(
      ClusterState state, Request request, Id run, List<String> names) {
    TransactionBuilder tx = builder(request);
    names.stream()
        .flatMap(name -> state.volumeByName(name).stream())
        .filter(volume -> volume.isHeldBy(run))
        .forEach(volume -> tx.update(volume, volume.withHold(null)));
    return tx.build();
  }

  /** Records what a run waits for, or that it no longer waits if the message is empty. */
  public static AdmittedRequest recordWait(
      ClusterState state, Request request, Id run, String message) {
    return update(
        state,
        request,
        run,
        backup ->
            backup.withHistory(
                backup.history().replace(backup.running().orElseThrow().withMessage(message))));
  }

  /** Records results, which also ends the holds on their volumes. */
  public static AdmittedRequest record(
      ClusterState state, Request request, Id run, List<Result> results) {
    return update(state, request, run, backup -> backup.addResults(results));
  }

  /**
   * Records that the snapshots of targets were marked as complete. The error is empty on success.
   */
  public static AdmittedRequest recordMark(
      ClusterState state, Request request, Id run, List<String> targets, String error) {
    return update(
        state,
        request,
        run,
        backup -> {
          ScheduledBackup after =
              changeResults(
                  backup, targets, it -> it.withComplete(error.isEmpty()).withError(error));
          for (SavedSnapshot snapshot : backup.unmarked()) {
            if (error.isEmpty() && targets.contains(snapshot.target())) {
              after = after.addLastSnapshot(snapshot);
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
        backup -> {
          ScheduledBackup after =
              changeResults(backup, targets, it -> it.withPruned(error.isEmpty()).withError(error));
          // With a directory, each node can have its own repository and its own locks.
          return after.results().stream().allMatch(it -> it.pruned() || !it.complete())
              ? after.withRetentionDeferredSince(null)
              : after;
        });
  }

  /**
   * Records that a lock prevented the retention policy from being applied to targets.
   *
   * @param error the targets' error if that has been so for {@link #MAX_RETENTION_DELAY}
   */
  public static AdmittedRequest deferPrune(
      ClusterState state, Request request, Id run, List<String> targets, String error) {
    Instant now = request.receivedAt();
    return update(
        state,
        request,
        run,
        backup -> {
          Instant since = Objects.requireNonNullElse(backup.retentionDeferredSince(), now);
          boolean overdue = !now.isBefore(since.plus(MAX_RETENTION_DELAY));
          return changeResults(
                  backup, targets, it -> it.withDeferred(true).withError(overdue ? error : ""))
              .withRetentionDeferredSince(since);
        });
  }

  private static ScheduledBackup changeResults(
      ScheduledBackup backup, List<String> targets, UnaryOperator<Result> change) {
    return backup.withResults(
        backup.results().stream()
            .map(it -> targets.contains(it.target()) ? change.apply(it) : it)
            .toList());
  }

  /** Records the outcome of restoring one snapshot into a scratch volume. */
  public static AdmittedRequest recordVerification(
      ClusterState state, Request request, Id verification, Verification.Result result) {
    return update(
        state,
        request,
        verification,
        backup -> backup.withVerification(backup.verification().addResult(result)));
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
