package dev.skep.controllers.backup;

import dev.skep.api.Id;
import dev.skep.api.model.BudgetOverride;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.JobHistory.Run;
import dev.skep.api.model.JobHistory.State;
import dev.skep.api.model.JobSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ScheduledBackup.Result;
import dev.skep.api.model.Verification;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Strings;
import dev.skep.api.volume.BackupCoverage;
import dev.skep.api.volume.BackupTargets;
import dev.skep.api.volume.RestoreGroups;
import dev.skep.api.wire.compose.ComposeValues;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.slots.DueTimes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts and finishes the runs and verifications of backups, and enforces their deadlines and those
 * of holds and restores.
 */
public final class BackupController implements Controller<Id, BackupController.View> {
  /** Interval at which an operation in progress is compared with its deadlines and nodes. */
  private static final Duration ACTIVE_INTERVAL = Duration.ofSeconds(1);

  /** The order in which queued backups get access to a shared repository. */
  private static final Comparator<ScheduledBackup> QUEUE_ORDER =
      Comparator.comparingLong((ScheduledBackup backup) -> backup.meta().version())
          .thenComparing(ScheduledBackup::id);

  /** A backup, and the state in which its volumes are located. */
  public record View(ClusterState state, ScheduledBackup backup) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.backups().map(ScheduledBackup::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    return change.resource() instanceof ScheduledBackup backup ? Set.of(backup.id()) : Set.of();
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state.backup(key).map(backup -> new View(state, backup));
  }

  @Override
  public Plan plan(View view, Instant now) {
    ClusterState state = view.state();
    ScheduledBackup before = view.backup();
    List<Mutation> mutations = new ArrayList<>();
    ScheduledBackup backup;
    if (before.running().isPresent()) {
      backup = finishIfOver(state, expireHolds(state, before, now), now, mutations);
    } else if (before.verification().running().isPresent()) {
      backup = finishVerificationIfOver(state, before, now, mutations);
    } else if (isQueued(before.history())) {
      backup = startRun(state, before, now, mutations);
    } else {
      backup = startVerification(state, before, now, mutations);
    }
    int limit = backup.spec().job().history();
    DueTimes due = advance(view, backup.history(), backup.spec().job(), now);
    due.skipped()
        .ifPresent(message -> mutations.add(event(before, EventReason.BACKUP_SKIPPED, message)));
    // The first verification is delayed until there is a snapshot.
    JobSpec verifyJob = backup.spec().verifyJob();
    DueTimes dueVerification =
        advance(
            view,
            backup.verification().history(),
            backup.lastSnapshots().isEmpty() ? verifyJob.withCron("") : verifyJob,
            now);
    dueVerification
        .skipped()
        .ifPresent(
            message -> mutations.add(event(before, EventReason.VERIFICATION_SKIPPED, message)));
    backup =
        backup
            .withHistory(due.history().trim(limit))
            .withVerification(
                backup.verification().withHistory(dueVerification.history().trim(limit)));
    for (VolumeRestore restore : before.activeRestores().toList()) {
      Optional<Reason> cause = findFailure(view, restore, now);
      if (cause.isPresent() && backup.restores().contains(restore)) {
        for (VolumeRestore failed : RestoreGroups.fail(backup, restore, cause.get())) {
          mutations.add(
              event(before, failed.eventReason(), Objects.requireNonNull(failed.failure())));
          backup = backup.replace(failed);
        }
      }
    }
    if (backup.runIgnoringBudgets().isEmpty()) {
      backup = backup.withMeta(BudgetOverride.revoke(backup.meta()));
    }
    if (!backup.equals(before)) {
      mutations.addFirst(new Mutation.Put(backup));
      return Plan.of(List.of(Precondition.unchanged(before)), mutations);
    }
    return backup.operations().isEmpty()
            && !isQueued(backup.history())
            && !isQueued(backup.verification().history())
        ? Plan.empty()
            .withRequeueAt(
                Stream.concat(due.next().stream(), dueVerification.next().stream())
                    .min(Comparator.naturalOrder()))
        : Plan.requeueAt(now.plus(ACTIVE_INTERVAL));
  }

  /** Advances a schedule. Its due times pass without a run while there is nothing to save. */
  private static DueTimes advance(View view, JobHistory history, JobSpec job, Instant now) {
    DueTimes due = DueTimes.advance(history, job, now);
    return BackupTargets.haveExpired(view.state(), view.backup().spec())
        ? new DueTimes(
            history.withHandledUntil(due.history().handledUntil()), Optional.empty(), due.next())
        : due;
  }

  private ScheduledBackup startRun(
      ClusterState state, ScheduledBackup backup, Instant now, List<Mutation> events) {
    if (isRepositoryBusy(state, backup)) {
      return backup;
    }
    Run run = backup.history().find(State.QUEUED).orElseThrow();
    events.add(event(backup, EventReason.BACKUP_STARTED, "started run " + describe(run)));
    return backup.withHistory(backup.history().replace(run.start(now))).withResults(List.of());
  }

  /** Verifications run in turn, because each relies on the free space that it has measured. */
  private ScheduledBackup startVerification(
      ClusterState state, ScheduledBackup backup, Instant now, List<Mutation> events) {
    Verification verification = backup.verification();
    if (!isQueued(verification.history())
        || isRepositoryBusy(state, backup)
        || state
            .backups()
            .anyMatch(other -> precedes(other.verification().history(), other, backup))) {
      return backup;
    }
    Run run = verification.history().find(State.QUEUED).orElseThrow();
    events.add(
        event(backup, EventReason.VERIFICATION_STARTED, "started verification " + describe(run)));
    return backup.withVerification(
        verification
            .withHistory(verification.history().replace(run.start(now)))
            .withResults(List.of()));
  }

  private static String describe(Run run) {
    return run.number() + " " + run.due().map(due -> "for " + due).orElse("on request");
  }

  /** Pruning needs an exclusive lock, and moves the data that a verification reads. */
  private static boolean isRepositoryBusy(ClusterState state, ScheduledBackup backup) {
    return state
        .backups()
        .filter(other -> other.spec().repository().url().equals(backup.spec().repository().url()))
        .anyMatch(other ->
            precedes(other.history(), other, backup)
                || precedes(other.verification().history(), other, backup));
  }

  /** Returns whether a history of {@code owner} has a run for which {@code backup} must wait. */
  private static boolean precedes(
      JobHistory history, ScheduledBackup owner, ScheduledBackup backup) {
    return history.find(State.RUNNING).isPresent()
        || (isQueued(history) && QUEUE_ORDER.compare(owner, backup) < 0);
  }

  private static boolean isQueued(JobHistory history) {
    return history.find(State.QUEUED).isPresent();
  }

  /**
   * Records a failure for each hold that has expired or whose volume is unavailable, which then
   * makes it eligible for release. The hold would otherwise keep the tasks stopped after a
   * failover.
   */
  private static ScheduledBackup expireHolds(
      ClusterState state, ScheduledBackup backup, Instant now) {
    return backup.addResults(
        BackupPlanner.heldVolumes(state, backup).stream()
            .flatMap(volume ->
                Optional.of(BackupPlanner.DOWNTIME_EXCEEDED)
                    .filter(_ -> !BackupPlanner.expiryOf(volume).isAfter(now))
                    .or(() -> BackupTargets.findProblem(state, volume.name()))
                    .map(error -> Result.failed(volume.name(), error))
                    .stream())
            .toList());
  }

  private ScheduledBackup finishIfOver(
      ClusterState state, ScheduledBackup backup, Instant now, List<Mutation> events) {
    boolean done =
        BackupTargets.pending(state, backup).isEmpty()
            && backup.unmarked().isEmpty()
            && backup.unpruned().isEmpty();
    Optional<String> error =
        summarize(backup.results(), Result::target, Result::error)
            .or(() -> summarize(backup.results(), Result::target, BackupController::inconsistency))
            .or(() -> BackupTargets.findExcess(state, backup.spec()));
    @Nullable Run run = finish(backup, backup.running().orElseThrow(), done, error, now);
    if (run == null) {
      return backup;
    }
    ScheduledBackup after = backup.withHistory(backup.history().replace(run));
    List<String> warnings = BackupCoverage.warnings(state, backup);
    if (!warnings.isEmpty()) {
      events.add(
          event(
              backup,
              EventReason.BACKUP_WARNING,
              "run " + run.number() + ": " + String.join(". ", warnings)));
    }
    if (run.state() != State.SUCCEEDED) {
      events.add(
          event(
              backup,
              EventReason.BACKUP_FAILED,
              "run " + run.number() + " failed: " + run.message()));
      return after;
    }
    String saved = Strings.pluralize(backup.results().size(), "snapshot");
    events.add(
        event(backup, EventReason.BACKUP_SUCCEEDED, "run " + run.number() + " saved " + saved));
    return after.withLastSuccess(now);
  }

  /**
   * Returns the error of a snapshot that should have been consistent, or an empty string. The
   * snapshot is kept, because it is better than none.
   */
  private static String inconsistency(Result result) {
    @Nullable SavedSnapshot snapshot = result.snapshot();
    return snapshot == null || snapshot.consistent() || snapshot.captureError().isEmpty()
        ? ""
        : "the snapshot is not consistent, because the capture failed: %s; fix the cause, set 'x-skep.backup.stop', or accept such snapshots with 'x-skep.backup.capture: false'"
            .formatted(snapshot.captureError());
  }

  private ScheduledBackup finishVerificationIfOver(
      ClusterState state, ScheduledBackup backup, Instant now, List<Mutation> events) {
    Verification verification = backup.verification();
    boolean done = BackupTargets.unverified(state, backup).isEmpty();
    Optional<String> error =
        verification.results().isEmpty()
            ? Optional.of("none of the backup's volumes has a complete snapshot")
            : summarize(
                    verification.results(), Verification.Result::target, Verification.Result::error)
                .or(() -> findUnsavedTarget(state, backup));
    @Nullable Run run = finish(backup, verification.running().orElseThrow(), done, error, now);
    if (run == null) {
      return backup;
    }
    Verification after = verification.withHistory(verification.history().replace(run));
    String name = "verification " + run.number();
    if (run.state() != State.SUCCEEDED) {
      events.add(
          event(backup, EventReason.VERIFICATION_FAILED, name + " failed: " + run.message()));
      return backup.withVerification(after);
    }
    String restored = Strings.pluralize(verification.results().size(), "snapshot");
    events.add(event(backup, EventReason.VERIFICATION_SUCCEEDED, name + " restored " + restored));
    return backup.withVerification(after.withLastSuccess(now));
  }

  /** Returns an error for a target that every run so far has failed to save. */
  private static Optional<String> findUnsavedTarget(ClusterState state, ScheduledBackup backup) {
    return summarize(
        BackupTargets.of(state, backup.spec()).stream()
            .filter(target -> backup.hasResult(target) && backup.lastSnapshot(target).isEmpty())
            .toList(),
        target -> target,
        _ -> "it has no complete snapshot to verify");
  }

  /** Returns a run or verification with its outcome, or null if it continues. */
  private static @Nullable Run finish(
      ScheduledBackup backup, Run run, boolean done, Optional<String> error, Instant now) {
    return done
        ? run.finish(error.isEmpty() ? State.SUCCEEDED : State.FAILED, now, error.orElse(""))
        : findTimeout(backup, Objects.requireNonNull(run.startedAt()), now)
            .map(timeout ->
                timeout.message() + (run.message().isEmpty() ? "" : "; " + run.message()))
            .map(message -> run.finish(State.TIMED_OUT, now, message))
            .orElse(null);
  }

  private static <T> Optional<String> summarize(
      List<T> results, Function<T, String> target, Function<T, String> error) {
    List<T> failed = results.stream().filter(it -> !error.apply(it).isEmpty()).toList();
    String others = failed.size() > 1 ? " (and " + (failed.size() - 1) + " more)" : "";
    return failed.stream()
        .findFirst()
        .map(it -> target.apply(it) + others + ": " + error.apply(it));
  }

  private static Optional<Reason> findTimeout(ScheduledBackup backup, Instant start, Instant now) {
    return Optional.of(backup.spec().timeout())
        .filter(timeout -> !start.plus(timeout).isAfter(now))
        .map(
            timeout -> ReasonCode.BACKUP_TIMEOUT_EXCEEDED.of(ComposeValues.of("timeout", timeout)));
  }

  private static Optional<Reason> findFailure(View view, VolumeRestore restore, Instant now) {
    @Nullable Node node = view.state().node(restore.node()).orElse(null);
    if (node == null) {
      return Optional.of(unavailable(restore.node().toString(), ReasonCode.NODE_REMOVED));
    }
    // An interrupted switch of the data that is in use must be completed when the node returns.
    boolean inPlace = BackupTargets.locate(view.state(), restore.volume()).contains(node);
    if (node.isDown() && (restore.isCancelable() || !inPlace)) {
      return Optional.of(unavailable(node.meta().name(), ReasonCode.NODE_DOWN));
    }
    return findTimeout(view.backup(), restore.startedAt(), now).filter(_ -> restore.isCancelable());
  }

  private static Reason unavailable(String node, ReasonCode cause) {
    return ReasonCode.VOLUME_OPERATION_NODE_UNAVAILABLE.of(node).causedBy(cause.of(""));
  }
}
