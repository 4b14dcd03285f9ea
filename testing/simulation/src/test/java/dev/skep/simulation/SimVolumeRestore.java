package dev.skep.simulation;

import dev.skep.admission.volume.VolumeRestoreAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.model.VolumeRestore;
import dev.skep.controllers.volume.RestorePlanner;
import dev.skep.controllers.volume.RestoreProgress;
import dev.skep.controllers.volume.RestoreStep;
import dev.skep.controllers.volume.StepFailure;

/** Performs the steps that {@link RestorePlanner} chooses on simulated volumes. */
final class SimVolumeRestore extends SimLeaderActivity {
  private final VolumeDataInvariant invariant;
  private final Id node;
  private final String name;
  private final String staging;
  private final String id;
  private RestoreProgress progress;
  private long inspectedAt;

  SimVolumeRestore(
      SimWorld world, SimManager manager, VolumeDataInvariant invariant, VolumeRestore restore) {
    super(world, manager, ScheduledBackup.EVENT_SOURCE);
    this.invariant = invariant;
    node = restore.node();
    name = restore.volume();
    staging = restore.stagingVolume();
    id = restore.id().toString();
    progress = RestoreProgress.start(restore, term);
  }

  @Override
  void step() {
    RestoreStep step = RestorePlanner.next(state(), progress);
    if (!(step instanceof RestoreStep.Wait || step instanceof RestoreStep.Done)) {
      String kind = step.getClass().getSimpleName();
      note("restores through " + staging + ": " + kind);
      invariant.observe("restore " + kind);
      disturb(step instanceof RestoreStep.Delete ? 0.3 : 0.03);
    }
    switch (step) {
      case RestoreStep.Done _ -> {}
      case RestoreStep.Wait _ -> schedule(POLL_INTERVAL, () -> succeed(step));
      case RestoreStep.Retry _ -> schedule(RETRY_DELAY, () -> succeed(step));
      case RestoreStep.Mark(Volume volume) ->
          call(
              () -> {
                VolumeMark mark = mark(volume);
                respond();
                progress = progress.after(step);
                submit(
                    "mark " + name,
                    (state, request) ->
                        VolumeRestoreAdmission.recordMark(state, request, name, mark));
              },
              this::fail);
      case RestoreStep.Advance advance -> {
        progress = progress.after(step);
        submit(
            "advance the restore of " + name,
            (state, request) -> VolumeRestoreAdmission.advance(state, request, advance.restore()));
      }
      case RestoreStep.Complete(VolumeRestore restore, boolean replaced) ->
          submit(
              "complete the restore of " + name,
              (state, request) ->
                  VolumeRestoreAdmission.complete(state, request, restore, replaced));
      case RestoreStep.Abort abort ->
          submit(
              "fail the restore of " + name + ": " + abort.cause().message(),
              (state, request) ->
                  VolumeRestoreAdmission.fail(state, request, abort.restore(), abort.cause()));
      case RestoreStep.Inspect _ -> inspect(step);
      case RestoreStep.Delete delete ->
          perform(
              step,
              () ->
                  deleteIfUnchanged(
                      node,
                      delete.observed(),
                      volume -> invariant.checkRestoreDeletes(volume, id)));
      case RestoreStep.Download download ->
          call(
              () -> {
                createCopy(node, staging, download.copy());
                perform(step, this::download);
              },
              this::fail);
      case RestoreStep.Create create -> perform(step, () -> createCopy(node, name, create.copy()));
      case RestoreStep.Exchange _ -> perform(step, this::exchange);
      case RestoreStep.MarkComplete(String copy) -> markComplete(step, copy);
      case RestoreStep.Keep(String copy) -> markComplete(step, copy);
    }
  }

  private void inspect(RestoreStep step) {
    call(
        () -> {
          inspectedAt = world.eventQueue().millis();
          RestoreProgress.Observation observed =
              new RestoreProgress.Observation(
                  inspect(node, name), inspect(node, staging), containers(node, name));
          confirm(
              () -> {
                progress = progress.after(step).withObserved(observed);
                step();
              },
              this::fail);
        },
        this::fail);
  }

  /** Follows the {@code restore} command of restic.sh, which finds the volume by its name. */
  private void download() {
    SimVolume volume = require(staging);
    if (volume.content != SimVolume.Content.EMPTY) {
      throw new EngineException("the staging volume is not empty", false);
    }
    volume.content = SimVolume.Content.download(id);
  }

  /** Follows the {@code exchange} command of restic.sh. */
  private void exchange() {
    SimVolume volume = require(name);
    if (!volume.exchanges.contains(id)) {
      SimVolume other = require(staging);
      if (!other.exchanges.add(id)) {
        throw new EngineException("the restored data was deleted", false);
      }
      invariant.checkExchange(other, inspectedAt);
      SimVolume.Content previous = volume.content;
      volume.replace(other.content, now());
      other.content = previous;
      volume.position = 0;
      volume.exchanges.add(id);
      volume.recreated = other.recreated;
    }
  }

  private void markComplete(RestoreStep step, String copy) {
    perform(step, () -> connect(node).engine().markComplete(copy));
  }

  private SimVolume require(String volume) {
    return connect(node)
        .engine()
        .volume(volume)
        .orElseThrow(() -> new EngineException("volume " + volume + " does not exist", false));
  }

  private void perform(RestoreStep step, Runnable calls) {
    call(
        () -> {
          calls.run();
          respond();
          succeed(step);
        },
        this::fail);
  }

  private void succeed(RestoreStep step) {
    progress = progress.after(step);
    stepAfter(0);
  }

  private void fail(StepFailure failure) {
    progress = progress.afterFailure(failure);
    stepAfter(0);
  }
}
