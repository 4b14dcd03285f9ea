package dev.skep.simulation;

import dev.skep.admission.volume.FailoverAdmission;
import dev.skep.admission.volume.StandbyAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.volume.Failbacks;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.controllers.volume.DivergedCopyPlanner;
import dev.skep.controllers.volume.FailoverPlanner;
import dev.skep.controllers.volume.FailoverProgress;
import dev.skep.controllers.volume.FailoverProgress.Round;
import dev.skep.controllers.volume.FailoverStep;
import dev.skep.controllers.volume.RetainedRoundPlanner;
import dev.skep.controllers.volume.StepFailure;
import dev.skep.simulation.SimVolume.Content;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Renames the diverged copies and the retained rounds of one volume during one term, and performs
 * the failovers of the group that begins with it.
 */
final class SimFailoverActivity extends SimLeaderActivity {
  private final FailoverInvariant invariant;
  private final String name;
  private @Nullable FailoverProgress progress;

  SimFailoverActivity(
      SimWorld world, SimManager manager, FailoverInvariant invariant, String name) {
    super(world, manager, FailoverAdmission.OPERATION);
    this.invariant = invariant;
    this.name = name;
  }

  @Override
  long stepTime() {
    return world.latencyRandom().between(10, isUnlucky(0.03) ? SLOW_STEP : 700);
  }

  @Override
  void step() {
    if (state().term() != term) {
      return;
    }
    List<Volume> group =
        state()
            .volumeByName(name)
            .filter(volume -> volume.failover().isPresent())
            .map(volume -> VolumeMoves.of(state(), moveOf(volume).attempt()))
            .orElse(List.of());
    if (!group.isEmpty() && group.getFirst().name().equals(name)) {
      failOver(group);
    } else if (!failBack() && !renameDivergedCopy() && !setAsideRetainedRound()) {
      stepAfterChange();
    }
  }

  private static Volume.Move moveOf(Volume volume) {
    return Objects.requireNonNull(volume.move());
  }

  private void failOver(List<Volume> group) {
    Volume.Move move = moveOf(group.getFirst());
    Id attempt = move.attempt();
    long token = token();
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
      case FailoverStep.RecordFailure(Reason cause) ->
          submit(
              "record the failure of " + name,
              (state, request) -> FailoverAdmission.recordFailure(state, request, attempt, cause));
      case FailoverStep.Inspect _ ->
          call(
              () -> {
                progress = before.afterInspection(group.stream().map(this::inspect).toList());
                confirm(this::step, fail);
              },
              fail);
      case FailoverStep.Promote(List<Volume> volumes, Id capture) ->
          perform(volumes, volume -> promote(volume, capture, token), fail);
      case FailoverStep.MarkComplete(List<String> copies) ->
          perform(copies, copy -> connect(move.target()).engine().markComplete(copy), fail);
      case FailoverStep.RecordPromoted(Id capture, Instant capturedAt) ->
          submit(
              "promote " + name,
              (state, request) ->
                  FailoverAdmission.recordPromoted(state, request, attempt, capture, capturedAt));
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

  /** Makes one call for each item, so that a failure can leave a group half done. */
  private <T> void perform(List<T> items, Consumer<T> action, Consumer<StepFailure> onFailure) {
    if (items.isEmpty()) {
      stepAfter(0);
      return;
    }
    call(
        () -> {
          action.accept(items.getFirst());
          respond();
          perform(items.subList(1, items.size()), action, onFailure);
        },
        onFailure);
  }

  private FailoverProgress.Observation inspect(Volume volume) {
    List<Round> rounds =
        findCopy(volume).stream()
            .flatMap(copy -> copy.rounds.stream())
            .map(round -> new Round(round.capture(), round.capturedAt()))
            .toList();
    return new FailoverProgress.Observation(
        volume.name(), inspect(moveOf(volume).target(), volume.name()), rounds);
  }

  private void promote(Volume volume, Id capture, long token) {
    SimVolume copy = takeOver(findCopy(volume), token);
    Content content =
        copy.round(capture)
            .orElseThrow(() -> new EngineException("the copy does not hold the round", false))
            .content();
    if (copy.content != content) {
      invariant.observe("promotion after an interrupted round");
    }
    copy.content = content;
  }

  private Optional<SimVolume> findCopy(Volume volume) {
    return connect(moveOf(volume).target())
        .engine()
        .volume(volume.name())
        .filter(it -> it.incomplete && it.copy.equals(moveOf(volume).copy()));
  }

  private boolean failBack() {
    Optional<DivergedCopyPlanner.Failback> due = DivergedCopyPlanner.failback(state(), name);
    due.ifPresent(failback ->
        call(
            () -> {
              Id node = failback.node().id();
              boolean current =
                  failback.group().stream()
                      .allMatch(it ->
                          mark(
                                  node,
                                  it.name(),
                                  Failbacks.stampOf(it),
                                  Objects.requireNonNull(it.former()).position())
                              .isPresent());
              Failbacks.Finding finding =
                  current ? checkCopies(failback.group()) : Failbacks.Finding.PRIMARY_REWOUND;
              submit(
                  "fail back " + name,
                  (state, request) ->
                      FailoverAdmission.failBack(state, request, failback.group(), node, finding));
            },
            _ -> stepAfter(RETRY_DELAY)));
    return due.isPresent();
  }

  private Failbacks.Finding checkCopies(List<Volume> group) {
    try {
      return Failbacks.canCheckCopies(state(), group) && group.stream().allMatch(this::isUnchanged)
          ? Failbacks.Finding.COPIES_UNCHANGED
          : Failbacks.Finding.COPIES_DIVERGED;
    } catch (EngineException _) {
      return Failbacks.Finding.COPIES_DIVERGED;
    }
  }

  private boolean isUnchanged(Volume promoted) {
    return connect(Objects.requireNonNull(promoted.node()))
        .engine()
        .volume(promoted.name())
        .filter(copy -> promoted.matches(copy.stamp))
        .filter(copy -> copy.rounds.stream().anyMatch(round -> round.content() == copy.content))
        .isPresent();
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
    due.ifPresent(entry -> perform(List.of(entry), this::rename, _ -> stepAfter(RETRY_DELAY)));
    return finished.isPresent() || due.isPresent();
  }

  private boolean setAsideRetainedRound() {
    Optional<RetainedRoundPlanner.Entry> due =
        RetainedRoundPlanner.due(state()).stream()
            .filter(entry -> entry.volume().equals(name))
            .findFirst();
    due.ifPresent(entry ->
        call(
            () -> {
              Optional<String> newName = setAside(entry);
              respond();
              submit(
                  "record the retained round of " + name,
                  (state, request) ->
                      StandbyAdmission.recordSetAside(
                          state, request, name, entry.round(), newName));
            },
            _ -> stepAfter(RETRY_DELAY)));
    return due.isPresent();
  }

  private Optional<String> setAside(RetainedRoundPlanner.Entry entry) {
    Standby.Copy recorded = entry.round().copy();
    SimEngine engine = connect(recorded.node()).engine();
    String newName = entry.newName();
    Optional<SimVolume> found =
        engine
            .volume(name)
            .filter(it -> it.incomplete && it.copy.equals(recorded.id()) && !it.rounds.isEmpty());
    List<Id> held =
        found.stream().flatMap(it -> it.rounds.stream()).map(SimVolume.Round::capture).toList();
    if (!(RetainedRoundPlanner.plan(entry, engine.hasVolume(newName), held)
        instanceof RetainedRoundPlanner.Rename rename)) {
      return Optional.empty();
    }
    found.ifPresent(copy -> {
      if (engine.hasVolume(newName)) {
        throw new EngineException("volume " + newName + " already exists", false);
      }
      note("renames the standby copy of " + name + " to " + newName);
      invariant.onSetAside(copy);
      rename.promote().ifPresent(it -> copy.content = copy.round(it).orElseThrow().content());
      engine.renameVolume(name, newName);
    });
    return Optional.of(newName);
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
}
