package dev.skep.simulation;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.volume.BackupAdmission;
import dev.skep.admission.volume.VolumeRestoreAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ScheduledBackup.Result;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.RestorePhases;
import dev.skep.controllers.backup.BackupPlanner;
import dev.skep.controllers.backup.BackupStep;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Performs one backup run or restore during one term. A step can fail or hang, and a deposed worker
 * still tries to report its result.
 */
final class SimBackupWorker {
  private static final long POLL_INTERVAL = 300;

  /** Maximum duration of a slow step in milliseconds, which exceeds the allowed downtime. */
  private static final long SLOW_STEP = 40_000;

  private final SimWorld world;
  private final SimManager manager;
  private final BackupInvariant invariant;
  private final Id operation;
  private final long term;
  private final SimProcess process;

  SimBackupWorker(SimWorld world, SimManager manager, BackupInvariant invariant, Id operation) {
    this.world = world;
    this.manager = manager;
    this.invariant = invariant;
    this.operation = operation;
    term = manager.store().state().term();
    process = manager.store().process();
  }

  void step() {
    ClusterState state = manager.store().state();
    BackupAdmission.ownerOf(state, operation)
        .filter(_ -> state.term() == term)
        .ifPresent(backup ->
            backup
                .restore(operation)
                .ifPresentOrElse(
                    restore -> restore(state, restore),
                    () -> perform(BackupPlanner.next(state, backup))));
  }

  private void perform(BackupStep step) {
    switch (step) {
      case BackupStep.Wait _ -> stepLater();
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

  /** Ignores the expiry of the hold, because safety must not depend on the worker's clock. */
  private void save(BackupStep.Save save) {
    SimHost host = world.hostOf(save.node().id()).orElseThrow();
    String snapshot = world.random().id().toString();
    invariant.onSnapshotStarted(snapshot, host, save.targets());
    work(() -> {
      invariant.onSnapshotFinished(snapshot);
      record(
          save,
          target ->
              succeedsOn(host) && host.engine().hasVolume(target)
                  ? Result.saved(target, host.node(), snapshot)
                  : Result.failed(target, "restic failed"));
    });
  }

  private void restore(ClusterState state, VolumeRestore restore) {
    if (!restore.isCancelable()) {
      // A switch has no deadline, so it relies on the timeout of the worker's command.
      process.schedule(stepTime(), () -> finishPhase(restore));
    } else if (RestorePhases.canAdvance(state, restore)) {
      work(() -> finishPhase(restore));
    } else {
      stepLater();
    }
  }

  private void finishPhase(VolumeRestore restore) {
    SimHost host = world.hostOf(restore.node()).orElseThrow();
    if (!succeedsOn(host)) {
      submit(
          "fail the restore",
          (state, request) ->
              VolumeRestoreAdmission.fail(state, request, restore, "restic failed"));
    } else if (restore.isCancelable()) {
      submit(
          "advance the restore",
          (state, request) -> VolumeRestoreAdmission.advance(state, request, restore));
    } else {
      submit(
          "complete the restore",
          (state, request) -> {
            host.engine().createVolume(restore.volume());
            return VolumeRestoreAdmission.complete(state, request, restore, true);
          });
    }
  }

  private void record(BackupStep step, Function<String, Result> outcome) {
    List<Result> results = step.targets().stream().map(outcome).toList();
    submit(
        "record " + results,
        (state, request) -> BackupAdmission.record(state, request, operation, results));
  }

  private void submit(
      String description, BiFunction<ClusterState, Request, AdmittedRequest> admission) {
    Operation inTerm =
        Operation.of(
            description,
            (state, request) -> {
              if (state.term() != term) {
                throw Rejection.temporary("the leader has changed");
              }
              return admission.apply(state, request);
            },
            _ -> {});
    new Submission(world, ScheduledBackup.EVENT_SOURCE, inTerm, _ -> stepLater()).admit();
  }

  /** Runs an action after the duration of a step, or never if the worker hangs. */
  private void work(Runnable action) {
    if (!isUnlucky(0.05)) {
      process.schedule(stepTime(), action);
    }
  }

  private void stepLater() {
    process.schedule(POLL_INTERVAL, this::step);
  }

  private long stepTime() {
    return world.random().between(10, isUnlucky(0.15) ? SLOW_STEP : 1_500);
  }

  private boolean succeedsOn(SimHost host) {
    return host.isUp() && world.network().areConnected(manager.host(), host) && !isUnlucky(0.1);
  }

  private boolean isUnlucky(double probability) {
    return !world.isFaultFree() && world.random().withProbability(probability);
  }
}
