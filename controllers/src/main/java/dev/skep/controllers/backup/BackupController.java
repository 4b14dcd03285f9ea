package dev.skep.controllers.backup;

import dev.skep.api.Id;
import dev.skep.api.model.JobHistory.Run;
import dev.skep.api.model.JobHistory.State;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ScheduledBackup.Result;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.BackupTargets;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Strings;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts and finishes the runs of backups, and enforces the deadlines of runs, holds and restores.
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
    ScheduledBackup backup =
        before.running().isPresent()
            ? finishIfOver(state, expireHolds(state, before, now), now, mutations)
            : startQueuedRun(state, before, now, mutations);
    DueTimes due = DueTimes.advance(backup.history(), backup.spec().job(), now);
    due.skipped().ifPresent(message -> mutations.add(event(before, "BackupSkipped", message)));
    backup = backup.withHistory(due.history().trim(backup.spec().job().history()));
    for (VolumeRestore restore : before.activeRestores().toList()) {
      Optional<VolumeRestore> failed = findFailure(view, restore, now).map(restore::fail);
      failed.ifPresent(it ->
          mutations.add(event(before, it.eventReason(), Objects.requireNonNull(it.failure()))));
      backup = backup.replace(failed.orElse(restore));
    }
    if (!backup.equals(before)) {
      mutations.addFirst(new Mutation.Put(backup));
      return Plan.of(List.of(Precondition.unchanged(before)), mutations);
    }
    return backup.operations().isEmpty() && !isQueued(backup)
        ? Plan.empty().withRequeueAt(due.next())
        : Plan.requeueAt(now.plus(ACTIVE_INTERVAL));
  }

  /** Backups with the same repository run in turn, because pruning needs an exclusive lock. */
  private ScheduledBackup startQueuedRun(
      ClusterState state, ScheduledBackup backup, Instant now, List<Mutation> events) {
    if (!isQueued(backup)
        || state
            .backups()
            .filter(
                other -> other.spec().repository().url().equals(backup.spec().repository().url()))
            .anyMatch(other ->
                other.running().isPresent()
                    || (isQueued(other) && QUEUE_ORDER.compare(other, backup) < 0))) {
      return backup;
    }
    Run run = backup.history().find(State.QUEUED).orElseThrow();
    String trigger = run.due().map(due -> "for " + due).orElse("on request");
    events.add(event(backup, "BackupStarted", "started run " + run.number() + " " + trigger));
    return backup.withHistory(backup.history().replace(run.start(now))).withResults(List.of());
  }

  private static boolean isQueued(ScheduledBackup backup) {
    return backup.history().find(State.QUEUED).isPresent();
  }

  /** Records a failure for each expired hold, which then makes it eligible for release. */
  private static ScheduledBackup expireHolds(
      ClusterState state, ScheduledBackup backup, Instant now) {
    return backup.addResults(
        BackupPlanner.heldVolumes(state, backup).stream()
            .filter(volume -> !BackupPlanner.expiryOf(volume).isAfter(now))
            .map(volume -> Result.failed(volume.name(), BackupPlanner.DOWNTIME_EXCEEDED))
            .toList());
  }

  private ScheduledBackup finishIfOver(
      ClusterState state, ScheduledBackup backup, Instant now, List<Mutation> events) {
    Run run = backup.running().orElseThrow();
    Run finished;
    if (BackupTargets.pending(state, backup).isEmpty() && backup.unpruned().isEmpty()) {
      Optional<String> error =
          summarizeErrors(backup).or(() -> BackupTargets.findExcess(state, backup.spec()));
      finished =
          run.finish(error.isEmpty() ? State.SUCCEEDED : State.FAILED, now, error.orElse(""));
    } else {
      Optional<Reason> timeout = findTimeout(backup, Objects.requireNonNull(run.startedAt()), now);
      if (timeout.isEmpty()) {
        return backup;
      }
      finished = run.finish(State.TIMED_OUT, now, timeout.get().message());
    }
    ScheduledBackup after = backup.withHistory(backup.history().replace(finished));
    if (finished.state() != State.SUCCEEDED) {
      events.add(
          event(backup, "BackupFailed", "run " + run.number() + " failed: " + finished.message()));
      return after;
    }
    String saved = Strings.pluralize(backup.results().size(), "snapshot");
    events.add(event(backup, "BackupSucceeded", "run " + run.number() + " saved " + saved));
    return after.withLastSuccess(now);
  }

  private static Optional<String> summarizeErrors(ScheduledBackup backup) {
    List<Result> failed = backup.results().stream().filter(it -> !it.error().isEmpty()).toList();
    String others = failed.size() > 1 ? " (and " + (failed.size() - 1) + " more)" : "";
    return failed.stream().findFirst().map(first -> first.target() + others + ": " + first.error());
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
