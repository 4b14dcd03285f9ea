package dev.skep.simulation;

import dev.skep.admission.volume.StandbyAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Standby;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.volume.VolumePositions;
import dev.skep.controllers.volume.StandbyPlanner;
import dev.skep.controllers.volume.StandbyProgress;
import dev.skep.controllers.volume.StandbyStep;
import dev.skep.controllers.volume.StepFailure;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Performs the steps that {@link StandbyPlanner} chooses for one group on simulated volumes. */
final class SimStandbyRounds extends SimLeaderActivity {
  private final StandbyInvariant invariant;
  private final StandbyProgress progress;

  /** The fencing token of the call in progress. */
  private long token;

  SimStandbyRounds(SimWorld world, SimManager manager, StandbyInvariant invariant, String volume) {
    super(world, manager, StandbyAdmission.OPERATION);
    this.invariant = invariant;
    progress = new StandbyProgress(volume, term);
  }

  /** The update that was submitted in the previous step, or null. */
  private StandbyStep.@Nullable Update submitted;

  @Override
  void step() {
    if (state().term() != term) {
      return;
    }
    if (submitted != null) {
      progress.afterUpdate(submitted, state(), now());
      submitted = null;
    }
    StandbyStep step = plan();
    if (step instanceof StandbyStep.Send || step instanceof StandbyStep.Reopen) {
      confirm(() -> begin(plan()), _ -> stepAfter(RETRY_DELAY));
    } else {
      begin(step);
    }
  }

  private StandbyStep plan() {
    return StandbyPlanner.next(state(), progress, now());
  }

  private void begin(StandbyStep step) {
    progress.begin(step, now());
    token = token();
    switch (step) {
      case StandbyStep.Wait(Duration delay) ->
          stepAfter(Math.clamp(delay.toMillis(), 1, RETRY_DELAY));
      case StandbyStep.Retry _, StandbyStep.Abort _ -> stepAfter(0);
      case StandbyStep.Update update -> {
        submitted = update;
        submit(
            "update the standby of " + progress.volume() + ": " + update.outcome(),
            (state, request) -> StandbyAdmission.update(state, request, update.volumes()));
      }
      case StandbyStep.Call next -> {
        note("standby of " + progress.volume() + ": " + next.getClass().getSimpleName());
        invariant.observe("standby " + next.getClass().getSimpleName());
        if (next instanceof StandbyStep.Inherit inherit) {
          invariant.onInheriting(inherit.round());
        }
        disturb(0.01);
        Instant start = now();
        call(() -> perform(next, start), failure -> fail(next, failure));
      }
    }
  }

  private void perform(StandbyStep.Call step, Instant start) {
    switch (step) {
      case StandbyStep.Check check -> {
        Map<String, List<StandbyProgress.Held>> held = new HashMap<>();
        check.copies().forEach((name, copy) -> held.put(name, rounds(name, copy)));
        progress.afterCheck(check, held, now());
      }
      case StandbyStep.Inspect(StandbyStep.Plan plan) -> {
        Map<String, StandbyProgress.Observation> seen = new HashMap<>();
        plan.targets()
            .forEach((name, copy) ->
                seen.put(
                    name,
                    new StandbyProgress.Observation(
                        rounds(name, copy), inspect(copy.node(), name))));
        progress.afterInspection(seen);
      }
      case StandbyStep.Measure measure ->
          progress.afterMeasurement(
              measure, connect(measure.node()).name(), 1, isUnlucky(0.1) ? 0 : 1, now());
      case StandbyStep.Capture capture -> capture(capture, start);
      case StandbyStep.Create(_, String volume, Standby.Copy copy) -> {
        createCopy(copy.node(), volume, copy.id());
        respond();
        progress.afterCreation(volume);
      }
      case StandbyStep.Reopen reopen -> {
        SimEngine engine = connect(reopen.copy().node()).engine();
        Optional<SimVolume> copy =
            engine
                .volume(reopen.volume())
                .filter(it ->
                    it.copy.equals(reopen.copy().id())
                        && it.stamp == null
                        && !engine.hasWriter(it.name));
        copy.ifPresent(it -> it.incomplete = true);
        engine.updateInventory();
        progress.afterReopening(reopen, copy.isPresent(), now());
      }
      case StandbyStep.Inherit inherit -> inherit(inherit);
      case StandbyStep.Reuse(String volume, Standby.Copy copy, long generation) -> {
        createFromPrevious(copy.node(), volume, copy.id(), generation, Optional.empty());
        respond();
        progress.afterCreation(volume);
      }
      case StandbyStep.Send send -> {
        send(send);
        return;
      }
    }
    stepAfter(0);
  }

  /** The writers are frozen, so the volumes are captured at one moment. */
  private void capture(StandbyStep.Capture step, Instant start) {
    SimEngine engine = connect(step.plan().primary()).engine();
    List<SimVolume> originals = new ArrayList<>();
    step.plan()
        .stamps()
        .forEach((name, stamp) ->
            originals.add(
                engine
                    .volume(name)
                    .filter(it -> it.stamp != null && it.stamp.isSameInstance(stamp))
                    .orElseThrow(
                        () -> new EngineException("the volume is not the bound one", false))));
    if (isUnlucky(0.05)) {
      originals.forEach(it -> it.capture = null);
      throw new EngineException("the pause would be too long", false);
    }
    List<Id> ids =
        originals.stream()
            .map(it ->
                it.capture != null && it.capture.content() == it.content
                    ? it.capture.capture()
                    : step.id())
            .distinct()
            .toList();
    Id id = ids.size() == 1 ? ids.getFirst() : step.id();
    if (!id.equals(step.id())) {
      invariant.observe("unchanged capture");
    }
    originals.forEach(it -> it.capture = new SimVolume.Round(id, it, it.content, start));
    Map<String, VolumeMark> marks = new HashMap<>();
    originals.stream()
        .flatMap(it -> state().volumeByName(it.name).stream())
        .filter(volume -> VolumePositions.appliesTo(state(), volume))
        .forEach(volume -> marks.put(volume.name(), mark(volume)));
    respond();
    progress.afterCapture(new StandbyProgress.Captured(id, start, Duration.ZERO, Map.of(), marks));
  }

  private void inherit(StandbyStep.Inherit step) {
    Standby.Copy copy = step.round().copy();
    createFromPrevious(
        copy.node(), step.volume(), copy.id(), step.generation(), Optional.of(step.round()));
    respond();
    progress.afterInheriting(step, rounds(step.volume(), copy));
  }

  /** A transfer gives up a round when it starts, and has the new one only if it finishes. */
  private void send(StandbyStep.Send step) {
    captured(step);
    SimVolume copy = writable(step.volume(), step.copy());
    copy.keepRound(step.keep());
    copy.content = SimVolume.Content.EMPTY;
    invariant.checkRoundsHeld();
    call(
        () -> {
          SimVolume.Round round = captured(step);
          SimVolume receiver = writable(step.volume(), step.copy());
          receiver.content = round.content();
          receiver.rounds =
              Stream.concat(
                      Stream.of(
                          new SimVolume.Round(
                              round.capture(),
                              round.original(),
                              round.content(),
                              step.capturedAt(),
                              step.mark())),
                      receiver.rounds.stream().limit(1))
                  .toList();
          respond();
          progress.afterSend(step.volume());
          stepAfter(0);
        },
        failure -> fail(step, failure));
  }

  private SimVolume.Round captured(StandbyStep.Send step) {
    return connect(step.primary())
        .engine()
        .volume(step.volume())
        .map(it -> it.capture)
        .filter(it -> it.capture().equals(step.capture()))
        .orElseThrow(() -> new EngineException("the source has another capture", false));
  }

  private SimVolume writable(String name, Standby.Copy copy) {
    return takeOver(find(name, copy), token);
  }

  private List<StandbyProgress.Held> rounds(String name, Standby.Copy copy) {
    return find(name, copy).stream()
        .flatMap(it -> it.rounds.stream())
        .map(it -> new StandbyProgress.Held(it.capture(), it.capturedAt(), it.mark()))
        .toList();
  }

  private Optional<SimVolume> find(String name, Standby.Copy copy) {
    Optional<SimVolume> found =
        connect(copy.node())
            .engine()
            .volume(name)
            .filter(it -> it.incomplete && it.copy.equals(copy.id()));
    if (found.filter(it -> it.token > token).isPresent()) {
      throw new EngineException("a later request has taken over the copy", false);
    }
    return found;
  }

  @Override
  long stepTime() {
    return world.latencyRandom().between(10, isUnlucky(0.02) ? SLOW_STEP : 400);
  }

  private void fail(StandbyStep.Call step, StepFailure failure) {
    progress.afterFailure(step, failure, now());
    stepAfter(0);
  }
}
