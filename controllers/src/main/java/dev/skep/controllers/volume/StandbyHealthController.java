package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.wire.agent.SessionMessage.PullResult;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.WaitReason;
import dev.skep.controllers.health.StandbyHealth;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Records one event when a standby becomes degraded, and one when that ends. In between, its
 * volumes have a wait reason. This is independent of the task that runs the rounds, so it also
 * reports a task that hangs.
 */
public final class StandbyHealthController implements Controller<Id, StandbyHealthController.View> {
  /**
   * The first volume of a group, or a volume that has a wait reason but no longer needs a standby.
   *
   * @param health the group's standby, or empty in the second case
   */
  public record View(Volume volume, Optional<StandbyHealth> health) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return candidates(state);
  }

  /** Includes the volumes whose standby has no node yet, and those that no longer need one. */
  private static Stream<Id> candidates(ClusterState state) {
    Stream<Volume> reported = state.volumes().filter(it -> state.waitReason(it.id()).isPresent());
    Stream<Volume> first = Standbys.groups(state).stream().map(it -> it.volumes().getFirst());
    return Stream.concat(reported, first).map(Volume::id).distinct();
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    Stream<Id> keys =
        switch (change.resource()) {
          case Volume volume when volume.standby() != null && Standbys.isRoundResult(change) ->
              Stream.of(volume.id());
          case Node node when !keepsNodeStatus(change) -> volumesOn(state, node.id());
          case Volume _, Service _ -> Standbys.regroupedBy(change, state).stream().map(Volume::id);
          case null, default -> Stream.empty();
        };
    return keys.collect(Collectors.toSet());
  }

  /** Returns the volumes that have their primary or a standby copy on a node. */
  private static Stream<Id> volumesOn(ClusterState state, Id node) {
    return (state.standbyServices().findAny().isEmpty() ? Stream.<Volume>empty() : state.volumes())
        .filter(volume ->
            node.equals(volume.node())
                || Standbys.of(volume).copies().anyMatch(copy -> copy.node().equals(node)))
        .map(Volume::id);
  }

  private static boolean keepsNodeStatus(Change change) {
    return change instanceof Change.Updated(Node before, Node after)
        && before.status().equals(after.status());
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    if (!(state.resource(Kind.VOLUME, key).orElse(null) instanceof Volume volume)) {
      return Optional.empty();
    }
    Optional<Standbys.Group> group = Standbys.groupOf(state, volume.name());
    boolean responsible =
        group
            .map(it -> it.name().equals(volume.name()))
            .orElseGet(() -> state.waitReason(key).isPresent());
    return responsible
        ? Optional.of(new View(volume, group.map(it -> health(state, observations, it))))
        : Optional.empty();
  }

  /**
   * The recorded result of the pulls applies until the node has reported to this leader. A new
   * result is noticed at the next round or resync.
   */
  private static StandbyHealth health(
      ClusterState state, Observations nodes, Standbys.Group group) {
    Optional<Standby.Copy> copy = group.latest().map(Standby.Round::copy);
    if (copy.isEmpty()) {
      return new StandbyHealth(state, group, Optional.empty());
    }
    StandbyHealth recorded = new StandbyHealth(state, group);
    boolean reported = true;
    for (Service service : group.services()) {
      Optional<PullResult> result = nodes.pullResult(copy.get().node(), Standbys.pullId(service));
      Optional<String> error = result.map(PullResult::error);
      reported &= error.isPresent();
      Optional<Reason> missingPath =
          result
              .map(PullResult::missingPath)
              .filter(path -> !path.isEmpty())
              .map(path ->
                  ReasonCode.BIND_SOURCE_MISSING.of(
                      copy.get().hostname(), service.meta().name(), path));
      if (missingPath.isPresent()) {
        return new StandbyHealth(state, group, missingPath);
      }
      if (!error.orElse("").isEmpty()
          && (recorded.startProblem().isPresent() || needsCurrentImage(state, service))) {
        Reason reason =
            ReasonCode.STANDBY_IMAGE_MISSING.of(
                copy.get().hostname(), service.meta().name(), error.get());
        return new StandbyHealth(state, group, Optional.of(reason));
      }
    }
    return reported ? new StandbyHealth(state, group, Optional.empty()) : recorded;
  }

  /** An image that no task runs, such as that of a failing update, may not exist at all. */
  private static boolean needsCurrentImage(ClusterState state, Service service) {
    return state
        .tasksOfService(service.id())
        .anyMatch(task -> VolumeMoves.runsCurrentImage(state, task));
  }

  @Override
  public Plan plan(View view, Instant now) {
    Volume volume = view.volume();
    if (view.health().isEmpty()) {
      String message = "the volume is not bound, or no service asks for a standby copy of it";
      return mark(
          List.of(volume),
          Optional.empty(),
          List.of(event(volume, EventReason.STANDBY_DISABLED, message)));
    }
    StandbyHealth health = view.health().get();
    HealthView condition = health.at(now);
    // A first copy neither starts nor ends the report, so failing attempts produce one event.
    boolean degraded =
        condition.is(HealthView.DEGRADED)
            || (condition.is(HealthView.PROGRESSING) && health.isReported());
    EventReason reason = degraded ? EventReason.STANDBY_DEGRADED : EventReason.STANDBY_RECOVERED;
    List<Mutation> events =
        degraded == health.isReported()
            ? List.of()
            : List.of(event(volume, reason, condition.message()));
    Reason waitReason = health.startProblem().orElseGet(ReasonCode.STANDBY_NOT_CURRENT::of);
    return mark(health.group().volumes(), Optional.of(waitReason).filter(_ -> degraded), events)
        .withRequeueAt(Optional.of(health.deadline().plusMillis(1)).filter(_ -> !degraded));
  }

  private static Plan mark(List<Volume> volumes, Optional<Reason> reason, List<Mutation> events) {
    return new Plan(
        List.of(),
        events,
        Optional.empty(),
        volumes.stream().map(volume -> new WaitReason(Kind.VOLUME, volume.id(), reason)).toList());
  }
}
