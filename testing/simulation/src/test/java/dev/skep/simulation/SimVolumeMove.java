package dev.skep.simulation;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.volume.MoveAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.Switchovers;
import dev.skep.controllers.Observations;
import dev.skep.controllers.volume.MovePlanner;
import dev.skep.controllers.volume.MoveProgress;
import dev.skep.controllers.volume.MoveStep;
import dev.skep.controllers.volume.StepFailure;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Performs the steps that {@link MovePlanner} chooses on simulated volumes. */
final class SimVolumeMove extends SimLeaderActivity {
  private static final long PAUSE = 15_000;

  private final VolumeDataInvariant invariant;
  private final List<String> names;
  private final Volume.Move move;
  private final Id source;
  private MoveProgress progress;
  private boolean finished;
  private long inspectedAt;

  SimVolumeMove(SimWorld world, SimManager manager, VolumeDataInvariant invariant, Volume volume) {
    super(world, manager, MoveAdmission.OPERATION);
    this.invariant = invariant;
    progress = MoveProgress.start(state(), volume, now()).orElseThrow();
    names = progress.volumes();
    move = progress.move();
    source = progress.source();
  }

  /** Returns whether the move has ended. */
  boolean isFinished() {
    return finished;
  }

  @Override
  void step() {
    MoveStep step =
        MovePlanner.next(
            state(),
            manager.dispatcher().map(SimDispatcher::observations).orElse(Observations.none()),
            progress,
            now());
    if (!(step instanceof MoveStep.Wait
        || step instanceof MoveStep.Retry
        || step instanceof MoveStep.Done)) {
      note("moves " + names + ": " + step);
      invariant.observe("move " + step.getClass().getSimpleName());
      disturb(step instanceof MoveStep.Delete ? 0.6 : 0.03);
    }
    switch (step) {
      case MoveStep.Done _ -> finished = true;
      case MoveStep.Wait _ -> schedule(POLL_INTERVAL, () -> succeed(step));
      case MoveStep.Retry _ -> schedule(RETRY_DELAY, () -> succeed(step));
      case MoveStep.Stop _ ->
          commit(step, (state, request) -> MoveAdmission.stop(state, request, move.attempt()));
      case MoveStep.RecordVerified _ ->
          commit(
              step,
              (state, request) ->
                  MoveAdmission.recordVerified(state, request, move.attempt(), progress.copies()));
      case MoveStep.Abort(Reason cause) ->
          commit(
              step, (state, request) -> MoveAdmission.abort(state, request, move.attempt(), cause));
      case MoveStep.Complete _ ->
          commit(
              step,
              (state, request) ->
                  MoveAdmission.complete(
                      state,
                      new Request(request.transaction(), now(), request.requester()),
                      move.attempt()));
      case MoveStep.Inspect inspect -> inspect(inspect);
      case MoveStep.InspectCopies _ ->
          inspect(
              step,
              name ->
                  new MoveProgress.Observation(
                      name, Optional.empty(), null, inspect(move.target(), name), List.of()));
      case MoveStep.Reuse reuse -> perform(step, () -> reuse(reuse));
      case MoveStep.Measure _ ->
          perform(
              step,
              () ->
                  progress =
                      progress.withSpace(new MoveProgress.Space(1, isUnlucky(0.03) ? 0 : 1)));
      // A pause gives another leader time to work on the volume.
      case MoveStep.Delete delete ->
          schedule(
              isUnlucky(0.5) ? PAUSE : 0, () -> perform(step, () -> delete(delete.observed())));
      case MoveStep.Create(StoredVolume original, String copy) ->
          perform(step, () -> create(original.name(), copy));
      case MoveStep.LivePass _, MoveStep.FinalPass _ -> pass(step);
      case MoveStep.MarkComplete(List<String> copies) ->
          perform(
              step,
              () -> copies.forEach(copy -> connect(move.target()).engine().markComplete(copy)));
    }
  }

  /** A move has many steps, so most must be short for it to finish before a user cancels it. */
  @Override
  long stepTime() {
    return world.latencyRandom().between(10, isUnlucky(0.04) ? SLOW_STEP : 500);
  }

  private void commit(MoveStep step, BiFunction<ClusterState, Request, AdmittedRequest> admission) {
    progress = progress.after(step, now());
    submit("move " + names + ": " + step, admission);
  }

  private void inspect(MoveStep.Inspect step) {
    inspect(
        step,
        name ->
            new MoveProgress.Observation(
                name,
                inspect(source, name),
                state()
                    .volumeByName(name)
                    .map(it -> MoveProgress.Observation.stampOf(it, () -> readStamp(source, name)))
                    .orElse(null),
                inspect(move.target(), name),
                step.stopped() ? containers(source, name) : List.of()));
  }

  private void inspect(MoveStep step, Function<String, MoveProgress.Observation> calls) {
    call(
        () -> {
          inspectedAt = world.eventQueue().millis();
          List<MoveProgress.Observation> observed = names.stream().map(calls).toList();
          confirm(
              () -> {
                progress = progress.afterInspection(observed);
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

  private void reuse(MoveStep.Reuse step) {
    createFromPrevious(move.target(), step.volume(), step.copy(), step.generation(), step.round());
  }

  private void create(String name, String id) {
    SimVolume original = original(name);
    SimVolume copy = createCopy(move.target(), name, id);
    copy.labels = original.labels;
    copy.creator = original.creator;
    connect(move.target()).engine().updateInventory();
  }

  /** A pass delivers the content from its start, and a running task writes in the meantime. */
  private void pass(MoveStep step) {
    long token = token();
    call(
        () -> {
          List<SimVolume.Content> contents =
              names.stream().map(name -> beginPass(name, token)).toList();
          call(
              () -> {
                for (int i = 0; i < names.size(); i++) {
                  writableCopy(names.get(i), token).content = contents.get(i);
                }
                respond();
                if (step instanceof MoveStep.LivePass) {
                  long bytes = world.latencyRandom().between(0, 12) << 20;
                  progress = progress.afterLivePass(new MoveProgress.Pass(bytes, bytes, now()));
                }
                succeed(step);
              },
              failure -> fail(step, failure));
        },
        failure -> fail(step, failure));
  }

  private SimVolume.Content beginPass(String name, long token) {
    SimVolume original = original(name);
    SimVolume.Content content = original.content;
    SimVolume copy = writableCopy(name, token);
    if (copy.term != 0 && copy.term < term) {
      invariant.observe("move continues the copy of an earlier leader");
    }
    copy.term = term;
    copy.keepRound(
        state().volumeByName(name).flatMap(it -> Switchovers.roundToKeep(it, copy.copy)));
    if (connect(source).engine().hasWriter(name)) {
      invariant.observe("write during a pass");
      original.write(now());
    }
    return content;
  }

  /** Returns the copy under the conditions of the target's transfer server. */
  private SimVolume writableCopy(String name, long token) {
    return takeOver(
        connect(move.target())
            .engine()
            .volume(name)
            .filter(it -> it.copy.equals(progress.copies().get(name)) && it.exchanges.isEmpty()),
        token);
  }

  /** The transfer reads whichever volume has the name. */
  private SimVolume original(String name) {
    return connect(source)
        .engine()
        .volume(name)
        .orElseThrow(() -> new EngineException("the original is missing", false));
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

  private @Nullable VolumeStamp readStamp(Id node, String name) {
    return connect(node).engine().volume(name).map(it -> it.stamp).orElse(null);
  }
}
