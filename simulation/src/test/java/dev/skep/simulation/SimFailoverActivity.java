package dev.skep.simulation;

import dev.skep.admission.volume.FailoverAdmission;
import dev.skep.admission.volume.StandbyAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Standbys;
import dev.skep.controllers.volume.DivergedCopyPlanner;
import dev.skep.controllers.volume.FailoverPlanner;
import dev.skep.controllers.volume.FailoverProgress;
import dev.skep.controllers.volume.FailoverProgress.Round;
import dev.skep.controllers.volume.FailoverStep;
import dev.skep.controllers.volume.StepFailure;
import dev.skep.simulation.SimVolume.Content;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Performs the failovers of one volume and renames its diverged copies during one term. In between,
 * it sends rounds, in the simplest way that keeps the committed one.
 */
final class SimFailoverActivity extends SimLeaderActivity {
  private static final long ROUND_INTERVAL = 3_000;

  private final FailoverInvariant invariant;
  private final Map<SimVolume, List<Held>> rounds;
  private final String name;
  private @Nullable FailoverProgress progress;

  /** A round that a standby copy holds. */
  record Held(Round round, Content content) {}

  /** Creates an activity that shares the rounds of all copies, newest first, with the others. */
  SimFailoverActivity(
      SimWorld world,
      SimManager manager,
      FailoverInvariant invariant,
      Map<SimVolume, List<Held>> rounds,
      String name) {
    super(world, manager, FailoverAdmission.OPERATION);
    this.invariant = invariant;
    this.rounds = rounds;
    this.name = name;
  }

  @Override
  long stepTime() {
    return world.random().between(10, isUnlucky(0.03) ? SLOW_STEP : 700);
  }

  @Override
  void step() {
    if (state().term() != term) {
      return;
    }
    @Nullable Volume volume = state().volumeByName(name).orElse(null);
    if (volume != null && volume.move() != null) {
      failOver(volume.move());
    } else if (volume == null || !(renameDivergedCopy() || startRound(volume))) {
      stepAfter(POLL_INTERVAL);
    }
  }

  private void failOver(Volume.Move move) {
    Id attempt = move.attempt();
    FailoverProgress before =
        progress != null && progress.attempt().equals(attempt)
            ? progress
            : FailoverProgress.start(attempt, term);
    FailoverStep step = FailoverPlanner.next(state(), before);
    progress = before.after(step);
    if (!(step instanceof FailoverStep.Wait)) {
      note("fails over " + name + ": " + step.getClass().getSimpleName());
      disturb(0.08);
    }
    Consumer<StepFailure> fail =
        failure -> {
          progress = before.afterFailure(failure);
          stepAfter(0);
        };
    switch (step) {
      case FailoverStep.Done _, FailoverStep.Wait _ -> stepAfter(POLL_INTERVAL);
      case FailoverStep.Retry _ -> stepAfter(RETRY_DELAY);
      case FailoverStep.Inspect _ ->
          call(
              () -> {
                Optional<SimVolume> copy = connect(move.target()).engine().volume(name);
                List<Round> held =
                    copy.filter(it -> it.incomplete).stream()
                        .flatMap(it -> heldBy(it).stream())
                        .map(Held::round)
                        .toList();
                progress =
                    before.afterInspection(
                        List.of(
                            new FailoverProgress.Observation(
                                name, copy.map(SimVolume::inspect), held)));
                confirm(this::step, fail);
              },
              fail);
      case FailoverStep.Promote(_, Id capture) -> perform(() -> promote(move, capture), fail);
      case FailoverStep.MarkComplete(List<String> copies) ->
          perform(() -> copies.forEach(connect(move.target()).engine()::markComplete), fail);
      case FailoverStep.RecordPromoted(Round round) ->
          submit(
              "promote " + name,
              (state, request) ->
                  FailoverAdmission.recordPromoted(
                      state, request, attempt, round.capture(), round.capturedAt()));
      case FailoverStep.Complete _ ->
          submit(
              "bind " + name,
              (state, request) -> FailoverAdmission.complete(state, request, attempt));
      case FailoverStep.Abort(Reason cause) ->
          submit(
              "abort " + name,
              (state, request) -> FailoverAdmission.abort(state, request, attempt, cause));
    }
  }

  private void perform(Runnable calls, Consumer<StepFailure> onFailure) {
    call(
        () -> {
          calls.run();
          respond();
          stepAfter(0);
        },
        onFailure);
  }

  private void promote(Volume.Move move, Id capture) {
    SimVolume copy = takeOver(move.target(), move.copy());
    Content content =
        heldBy(copy).stream()
            .filter(held -> held.round().capture().equals(capture))
            .findFirst()
            .orElseThrow(() -> new EngineException("the copy does not hold the round", false))
            .content();
    if (copy.content != content) {
      invariant.observe("promotion after an interrupted round");
    }
    copy.content = content;
  }

  /** Returns a standby copy under the conditions of its node's transfer server. */
  private SimVolume takeOver(Id node, String id) {
    SimVolume copy =
        connect(node)
            .engine()
            .volume(name)
            .filter(it -> it.incomplete && it.copy.equals(id) && it.term <= term)
            .orElseThrow(() -> new EngineException("the copy has changed", false));
    copy.term = term;
    return copy;
  }

  private List<Held> heldBy(SimVolume copy) {
    return rounds.getOrDefault(copy, List.of());
  }

  private boolean renameDivergedCopy() {
    Optional<DivergedCopyPlanner.Entry> finished = own(DivergedCopyPlanner.finished(state()));
    finished.ifPresent(entry ->
        submit(
            "record " + entry.newName(),
            (state, request) ->
                FailoverAdmission.recordRename(state, request, name, entry.copy(), entry.node())));
    Optional<DivergedCopyPlanner.Entry> due =
        own(DivergedCopyPlanner.renamable(state())).filter(_ -> finished.isEmpty());
    due.ifPresent(entry -> perform(() -> rename(entry), _ -> stepAfter(RETRY_DELAY)));
    return finished.isPresent() || due.isPresent();
  }

  private Optional<DivergedCopyPlanner.Entry> own(List<DivergedCopyPlanner.Entry> entries) {
    return entries.stream().filter(entry -> entry.volume().name().equals(name)).findFirst();
  }

  private void rename(DivergedCopyPlanner.Entry entry) {
    SimEngine engine = connect(entry.node().id()).engine();
    if (engine.hasVolume(entry.newName())
        || engine.hasWriter(name)
        || engine
            .volume(name)
            .filter(it -> !it.incomplete)
            .filter(it ->
                it.stamp == null
                    || !it.stamp.bound()
                    || it.stamp.generation() <= entry.copy().generation())
            .isEmpty()) {
      throw new EngineException("the volume cannot be renamed", false);
    }
    note("renames " + name + " to " + entry.newName());
    invariant.observe("renamed");
    engine.renameVolume(name, entry.newName());
  }

  private boolean startRound(Volume volume) {
    if (!Standbys.isPrimaryIntact(state(), volume)) {
      return false;
    }
    Standby standby = Standbys.of(volume);
    Standby.@Nullable Copy target = standby.target();
    if (target != null
        && state().node(target.node()).filter(node -> canReceive(volume, node)).isPresent()) {
      call(() -> capture(volume, target), _ -> stepAfter(RETRY_DELAY));
      return true;
    }
    Optional<Node> next =
        state().nodesById().stream().filter(node -> canReceive(volume, node)).findFirst();
    next.ifPresent(node -> {
      Standby.Copy copy =
          Standbys.newCopy(volume, node.id(), node.meta().name(), world.random().id());
      update(volume, standby.without(node.id()).withTarget(copy));
    });
    return next.isPresent();
  }

  private boolean canReceive(Volume volume, Node node) {
    return !node.isDown()
        && !node.id().equals(volume.node())
        && !node.description().hasLocalVolume(name);
  }

  private void capture(Volume volume, Standby.Copy target) {
    SimVolume original =
        connect(Objects.requireNonNull(volume.node()))
            .engine()
            .volume(name)
            .filter(it -> volume.matches(it.stamp))
            .orElseThrow(() -> new EngineException("the original is missing", false));
    Held sent = new Held(new Round(world.random().id(), state().time()), original.content);
    invariant.onCaptured(sent.round().capture(), sent.content());
    original.content = original.content.modified();
    confirm(
        () -> call(() -> send(volume, target, sent), _ -> stepAfter(RETRY_DELAY)),
        _ -> stepAfter(RETRY_DELAY));
  }

  /** The copy has no complete state while a round is being written to it. */
  private void send(Volume volume, Standby.Copy target, Held sent) {
    requireCurrent(volume);
    SimEngine engine = connect(target.node()).engine();
    if (engine
        .volume(name)
        .filter(it -> it.incomplete && it.term <= term && !it.copy.equals(target.id()))
        .isPresent()) {
      engine.removeVolume(name);
    }
    if (!engine.hasVolume(name)) {
      createCopy(target.node(), name, target.id());
    }
    SimVolume copy = takeOver(target.node(), target.id());
    Optional<Id> keep = Standbys.latest(List.of(volume)).map(Standby.Round::capture);
    rounds.put(
        copy,
        heldBy(copy).stream()
            .filter(it -> keep.equals(Optional.of(it.round().capture())))
            .toList());
    copy.content = Content.EMPTY;
    schedule(
        world.random().between(0, ROUND_INTERVAL),
        () ->
            call(
                () -> {
                  requireCurrent(volume);
                  connect(Objects.requireNonNull(volume.node()));
                  takeOver(target.node(), target.id()).content = sent.content();
                  rounds.put(copy, Stream.concat(Stream.of(sent), heldBy(copy).stream()).toList());
                  respond();
                  Round round = sent.round();
                  update(
                      volume,
                      Standbys.of(volume)
                          .withLatest(
                              new Standby.Round(
                                  target, round.capture(), round.capturedAt(), Duration.ZERO, 0)));
                },
                _ -> stepAfter(POLL_INTERVAL)));
  }

  /** A manager interrupts a round when it sees a failover, which a deposed leader does not. */
  private void requireCurrent(Volume volume) {
    if (state().volumeByName(name).filter(it -> it.meta().equals(volume.meta())).isEmpty()) {
      throw new EngineException("the round was interrupted", false);
    }
  }

  private void update(Volume volume, Standby standby) {
    submit(
        "update the standby of " + name,
        (state, request) ->
            StandbyAdmission.update(state, request, List.of(volume.withStandby(standby))));
  }
}
