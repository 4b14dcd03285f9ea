package dev.skep.simulation;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.api.Id;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.VolumePositions;
import dev.skep.controllers.volume.StepFailure;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * The work of a manager on one backup run, restore or move during one term. Nothing interrupts a
 * step, so the step of a deposed leader can have its effect long after the election.
 */
abstract class SimLeaderActivity {
  static final long POLL_INTERVAL = 300;
  static final long RETRY_DELAY = 2_000;

  /** Maximum duration of a slow step in milliseconds, which exceeds the allowed downtime. */
  static final long SLOW_STEP = 40_000;

  final SimWorld world;
  final SimManager manager;
  final long term;
  private final SimProcess process;
  private final String actor;

  /** Thrown by an engine call that fails. */
  static final class EngineException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean unreachable;

    EngineException(String message, boolean unreachable) {
      super(message, null, false, false);
      this.unreachable = unreachable;
    }
  }

  SimLeaderActivity(SimWorld world, SimManager manager, String actor) {
    this.world = world;
    this.manager = manager;
    this.actor = actor;
    term = manager.store().state().term();
    process = manager.store().process();
  }

  /** Performs the next step, and schedules the one after it. */
  abstract void step();

  final ClusterState state() {
    return manager.store().state();
  }

  /**
   * Returns the time on the reference clock. The activities date their rounds with it, so that an
   * invariant can compare a round with the times of the writes.
   */
  final Instant now() {
    return world.eventQueue().now();
  }

  /** Performs the next step once the manager's state has changed. */
  final void stepAfterChange() {
    awaitChange(state());
  }

  private void awaitChange(ClusterState seen) {
    schedule(
        POLL_INTERVAL,
        () -> {
          if (state().revision().equals(seen.revision())) {
            awaitChange(seen);
          } else {
            step();
          }
        });
  }

  final void stepAfter(long millis) {
    schedule(millis, this::step);
  }

  /** Runs an action later, unless the manager crashes first. */
  final void schedule(long millis, Runnable action) {
    process.schedule(millis, action);
  }

  /** Commits a request in this term, and then performs the next step. */
  final void submit(
      String description, BiFunction<ClusterState, Request, AdmittedRequest> admission) {
    Operation inTerm =
        Operation.of(
            description,
            (state, request) -> {
              if (state.term() != term || !process.isAlive()) {
                throw Rejection.temporary("the leader has changed");
              }
              AdmittedRequest admitted = admission.apply(state, request);
              return admitted.withTransaction(admitted.transaction().withTerm(term));
            },
            _ -> {});
    new Submission(world, actor, inTerm, _ -> stepAfter(POLL_INTERVAL)).admit();
  }

  /** Makes engine calls after the duration of a step. */
  final void call(Runnable calls, Consumer<StepFailure> onFailure) {
    schedule(
        stepTime(),
        () -> {
          try {
            calls.run();
          } catch (EngineException e) {
            note("failed: " + e.getMessage());
            onFailure.accept(new StepFailure(String.valueOf(e.getMessage()), e.unreachable));
          }
        });
  }

  /** Has a quorum confirm the term. */
  final void confirm(Runnable onSuccess, Consumer<StepFailure> onFailure) {
    manager
        .store()
        .latest()
        .whenComplete((state, failure) ->
            schedule(
                0,
                failure == null && state.term() == term
                    ? onSuccess
                    : () -> onFailure.accept(new StepFailure("no quorum", true))));
  }

  /** Returns the host of a node, or throws if the manager cannot reach its engine. */
  final SimHost connect(Id node) {
    return world
        .hostOf(node)
        .filter(host -> isReachable(host) && host.engine().isAvailable())
        .orElseThrow(() -> new EngineException("the node is unreachable", true));
  }

  /** Occasionally fails a call that has had its effect. */
  final void respond() {
    if (isUnlucky(0.08)) {
      throw new EngineException("the call failed", world.failureRandom().withProbability(0.5));
    }
  }

  /** Increments the counter of a copy, unless it lacks the stamp or has gone back in time. */
  final Optional<VolumeMark> mark(Id node, String name, VolumeStamp stamp, long expected) {
    return connect(node)
        .engine()
        .volume(name)
        .filter(it -> it.stamp != null && it.stamp.isSameInstance(stamp) && it.position >= expected)
        .map(it -> new VolumeMark(stamp.generation(), ++it.position));
  }

  /** Marks the bound copy of a volume, or throws if its node does not have the current data. */
  final VolumeMark mark(Volume volume) {
    return mark(
            Objects.requireNonNull(volume.node()),
            volume.name(),
            volume.stamp(),
            VolumePositions.expected(state(), volume))
        .orElseThrow(() -> new EngineException("the volume is not the bound one", false));
  }

  final Optional<StoredVolume> inspect(Id node, String name) {
    return connect(node).engine().volume(name).map(SimVolume::inspect);
  }

  /** Like the real store, this ignores a container that was created but never started. */
  final List<String> containers(Id node, String name) {
    return connect(node).engine().hasWriter(name) ? List.of("task") : List.of();
  }

  final SimVolume createCopy(Id node, String name, String copy) {
    SimEngine engine = connect(node).engine();
    if (engine.volume(name).isPresent()) {
      throw new EngineException("volume " + name + " already exists", false);
    }
    return engine.createCopy(name, copy);
  }

  /** Turns an outdated copy into an incomplete one, whose content can become a round. */
  final void createFromPrevious(
      Id node, String name, String copy, long generation, Optional<Standby.Round> round) {
    SimEngine engine = connect(node).engine();
    if (engine.volume(name).filter(it -> it.incomplete && it.copy.equals(copy)).isPresent()) {
      return;
    }
    SimVolume previous =
        engine
            .volume(name)
            .filter(
                it -> it.stamp != null && !it.stamp.bound() && it.stamp.generation() <= generation)
            .orElseThrow(() -> new EngineException("the volume is not an outdated copy", false));
    deleteIfUnchanged(node, previous.inspect(), _ -> {});
    SimVolume created = createCopy(node, name, copy);
    round.ifPresent(it -> {
      created.content = previous.content;
      created.rounds =
          List.of(new SimVolume.Round(it.capture(), previous, previous.content, it.capturedAt()));
    });
    engine.updateInventory();
  }

  /** Deletes a volume under the same conditions as a real engine, and calls a check first. */
  final void deleteIfUnchanged(Id node, StoredVolume observed, Consumer<SimVolume> check) {
    SimHost host = connect(node);
    host.engine()
        .volume(observed.name())
        .ifPresent(volume -> {
          if (!volume.inspect().isUnchangedSince(observed)
              || host.engine().hasProcess(volume.name)) {
            throw new EngineException("volume " + volume.name + " has changed or is in use", false);
          }
          note("deletes " + volume.inspect() + " on " + host.name());
          check.accept(volume);
          host.engine().removeVolume(volume.name);
        });
  }

  /** Returns the fencing token for a step that has just been planned. */
  final long token() {
    return state().revision().value();
  }

  /** Lets a request write to a copy, unless a later one or a restore has overtaken it. */
  static SimVolume takeOver(Optional<SimVolume> copy, long token) {
    SimVolume found =
        copy.filter(it -> it.incomplete && it.token <= token && it.exchanges.isEmpty())
            .orElseThrow(() -> new EngineException("the copy has changed", false));
    found.token = token;
    return found;
  }

  final boolean isDeposed() {
    return world.consensus().state().term() != term;
  }

  final boolean isReachable(SimHost host) {
    return world.network().areConnected(manager.host(), host);
  }

  long stepTime() {
    return world.latencyRandom().between(10, isUnlucky(0.15) ? SLOW_STEP : 1_500);
  }

  /** Sometimes crashes this manager or starts an election while a step is in progress. */
  final void disturb(double probability) {
    if (!isDeposed() && isUnlucky(probability)) {
      if (world.faultRandom().withProbability(0.3)) {
        schedule(world.faultRandom().between(0, 1_500), () -> world.faultInjector().crash(manager));
      } else {
        world.faultInjector().changeLeader();
      }
    }
  }

  final boolean isUnlucky(double probability) {
    return !world.isFaultFree() && world.failureRandom().withProbability(probability);
  }

  final void note(String message) {
    world.trace().log(actor, manager.host().name() + " in term " + term + " " + message);
  }
}
