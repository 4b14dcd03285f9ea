package dev.skep.simulation;

import dev.skep.admission.volume.MoveAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Volume;
import dev.skep.api.value.StoredVolume;
import dev.skep.controllers.volume.MovePlanner;
import dev.skep.controllers.volume.MoveProgress;
import dev.skep.controllers.volume.MoveStep;
import dev.skep.controllers.volume.StepFailure;
import java.time.Instant;
import java.util.Optional;

/** Performs the steps that {@link MovePlanner} chooses on simulated volumes. */
final class SimVolumeMove extends SimLeaderActivity {
  private static final long PAUSE = 15_000;

  private final VolumeDataInvariant invariant;
  private final String name;
  private final Volume.Move move;
  private final Id source;
  private MoveProgress progress;
  private boolean ended;
  private boolean finished;
  private long inspectedAt;

  SimVolumeMove(SimWorld world, SimManager manager, VolumeDataInvariant invariant, Volume volume) {
    super(world, manager, MoveAdmission.OPERATION);
    this.invariant = invariant;
    progress = MoveProgress.start(volume, term, now()).orElseThrow();
    name = progress.volume();
    move = progress.move();
    source = progress.source();
  }

  /** Returns whether the move and its cleanup have ended. */
  boolean isFinished() {
    return finished;
  }

  @Override
  void step() {
    MoveStep step =
        ended
            ? MovePlanner.cleanUp(state(), progress, now())
            : MovePlanner.next(state(), progress, now());
    if (!(step instanceof MoveStep.Wait || step instanceof MoveStep.Done)) {
      note((ended ? "cleans up " : "moves ") + name + ": " + step);
      invariant.observe((ended ? "move cleanup " : "move ") + step.getClass().getSimpleName());
      disturb(step instanceof MoveStep.Delete ? 0.6 : 0.06);
    }
    switch (step) {
      case MoveStep.Done _ -> {
        finished = ended;
        if (!ended) {
          ended = true;
          progress = progress.ended();
          step();
        }
      }
      case MoveStep.Wait _ -> schedule(POLL_INTERVAL, () -> succeed(step));
      case MoveStep.Retry _ -> schedule(RETRY_DELAY, () -> succeed(step));
      case MoveStep.Abort abort ->
          submit(
              "abort the move of " + name,
              (state, request) -> MoveAdmission.abort(state, request, name, move, abort.cause()));
      case MoveStep.Complete _ ->
          submit(
              "complete the move of " + name,
              (state, request) -> MoveAdmission.complete(state, request, name, move));
      case MoveStep.Inspect _ -> inspect(step);
      // A pause gives another leader time to work on the volume.
      case MoveStep.Delete delete ->
          schedule(
              isUnlucky(0.5) ? PAUSE : 0, () -> perform(step, () -> delete(delete.observed())));
      case MoveStep.Copy copy -> copy(copy);
      case MoveStep.Verify verify -> perform(step, () -> verify(verify.copy()));
      case MoveStep.MarkComplete mark ->
          perform(step, () -> connect(move.target()).engine().markCopy(mark.copy(), true));
      case MoveStep.Detach _ -> perform(step, () -> connect(move.target()));
    }
  }

  private void inspect(MoveStep step) {
    call(
        () -> {
          inspectedAt = world.eventQueue().millis();
          MoveProgress.Observation observed =
              new MoveProgress.Observation(
                  inspect(source, name),
                  connect(source).engine().volume(name).map(it -> it.stamp).orElse(null),
                  inspect(move.target(), name),
                  containers(source, name));
          confirm(
              () -> {
                progress = progress.after(step, now()).withObserved(observed);
                step();
              },
              failure -> fail(step, failure));
        },
        failure -> fail(step, failure));
  }

  private void delete(StoredVolume observed) {
    if (isDeposed()) {
      invariant.observe("deposed leader deletes");
    }
    deleteIfUnchanged(
        move.target(), observed, volume -> invariant.checkMoveDeletes(volume, move, inspectedAt));
  }

  /** The transfer writes through a helper container, which a deletion or an exchange removes. */
  private void copy(MoveStep.Copy step) {
    call(
        () -> {
          SimVolume.Content content = original().content;
          SimVolume original = original();
          SimVolume copy = createCopy(move.target(), name, step.copy());
          copy.labels = original.labels;
          copy.creator = original.creator;
          respond();
          perform(
              step,
              () -> {
                if (connect(move.target()).engine().volume(name).equals(Optional.of(copy))
                    && copy.exchanges.isEmpty()) {
                  copy.content = content;
                }
                verify(step.copy());
              });
        },
        failure -> fail(step, failure));
  }

  private void verify(String copy) {
    SimVolume.Content content = original().content;
    if (connect(move.target())
        .engine()
        .volume(name)
        .filter(volume -> volume.copy.equals(copy) && volume.content == content)
        .isEmpty()) {
      if (!isDeposed()) {
        connect(move.target()).engine().markCopy(copy, false);
      }
      throw new EngineException("verification failed", false);
    }
  }

  private SimVolume original() {
    return connect(source)
        .engine()
        .volume(name)
        .filter(_ -> containers(source, name).isEmpty())
        .filter(found ->
            state()
                .volumeByName(name)
                .filter(it -> !it.isMissingOrOutdated() && it.matches(found.stamp))
                .isPresent())
        .orElseThrow(
            () -> new EngineException("the original is missing, re-created or in use", false));
  }

  private void perform(MoveStep step, Runnable calls) {
    call(
        () -> {
          calls.run();
          respond();
          succeed(step);
        },
        failure -> fail(step, failure));
  }

  private void succeed(MoveStep step) {
    progress = progress.after(step, now());
    stepAfter(0);
  }

  private void fail(MoveStep step, StepFailure failure) {
    progress = progress.afterFailure(step, failure, now());
    stepAfter(0);
  }

  private Instant now() {
    return world.eventQueue().now();
  }
}
