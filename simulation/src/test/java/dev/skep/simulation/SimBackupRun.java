package dev.skep.simulation;

import dev.skep.admission.volume.BackupAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ScheduledBackup.Result;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.backup.BackupPlanner;
import dev.skep.controllers.backup.BackupStep;
import java.util.List;
import java.util.function.Function;

/**
 * Performs the steps that {@link BackupPlanner} chooses for one run. A step can fail or hang, and a
 * deposed leader still tries to report its result.
 */
final class SimBackupRun extends SimLeaderActivity {
  private final BackupInvariant invariant;
  private final Id operation;

  SimBackupRun(SimWorld world, SimManager manager, BackupInvariant invariant, Id operation) {
    super(world, manager, ScheduledBackup.EVENT_SOURCE);
    this.invariant = invariant;
    this.operation = operation;
  }

  @Override
  void step() {
    ClusterState state = state();
    BackupAdmission.ownerOf(state, operation)
        .filter(_ -> state.term() == term)
        .ifPresent(backup -> perform(BackupPlanner.next(state, backup)));
  }

  private void perform(BackupStep step) {
    switch (step) {
      case BackupStep.Wait _ -> stepAfter(POLL_INTERVAL);
      case BackupStep.Fail fail -> record(fail, target -> Result.failed(target, fail.cause()));
      case BackupStep.Stop stop ->
          work(() ->
              submit(
                  "hold " + stop.targets(),
                  (state, request) ->
                      BackupAdmission.hold(
                          state,
                          request,
                          operation,
                          stop.node(),
                          stop.targets(),
                          stop.downtime())));
      case BackupStep.Save save -> save(save);
      case BackupStep.SaveCluster _ ->
          work(
              () -> record(step, target -> Result.saved(target, manager.host().node(), "cluster")));
      case BackupStep.Prune _ -> {
        String error = isUnlucky(0.1) ? "the repository is locked" : "";
        work(() ->
            submit(
                "prune",
                (state, request) ->
                    BackupAdmission.recordPrune(state, request, operation, step.targets(), error)));
      }
    }
  }

  /** Ignores the expiry of the hold, because safety must not depend on the leader's clock. */
  private void save(BackupStep.Save save) {
    SimHost host = world.hostOf(save.node().id()).orElseThrow();
    if (save.heldUntil().isPresent()
        && save.targets().stream().anyMatch(host.engine()::hasWriter)) {
      note("waits for a container that uses " + save.targets());
      stepAfter(RETRY_DELAY);
      return;
    }
    String snapshot = world.random().id().toString();
    invariant.onSnapshotStarted(snapshot, host, save.targets());
    work(() -> {
      invariant.onSnapshotFinished(snapshot);
      record(
          save,
          target ->
              isReachable(host) && !isUnlucky(0.1) && host.engine().hasVolume(target)
                  ? Result.saved(target, host.node(), snapshot)
                  : Result.failed(target, "restic failed"));
    });
  }

  private void record(BackupStep step, Function<String, Result> outcome) {
    List<Result> results = step.targets().stream().map(outcome).toList();
    submit(
        "record " + results,
        (state, request) -> BackupAdmission.record(state, request, operation, results));
  }

  /** Runs an action after the duration of a step, or never if the step hangs. */
  private void work(Runnable action) {
    if (!isUnlucky(0.05)) {
      schedule(stepTime(), action);
    }
  }
}
