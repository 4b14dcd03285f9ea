package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Standbys;
import dev.skep.api.value.Kind;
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
    return state.count(Kind.VOLUME) > 0 && state.activeSpecs().anyMatch(it -> it.standby() != null)
        ? state.volumes().map(Volume::id)
        : known(state);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    Stream<Id> keys =
        switch (change.resource()) {
          case Volume volume when volume.standby() != null && Standbys.isRoundResult(change) ->
              Stream.of(volume.id());
          case Volume volume -> Stream.concat(Stream.of(volume.id()), known(state));
          case Service service ->
              state.spec(service.id()).filter(spec -> spec.standby() != null).isPresent()
                  ? state.volumes().map(Volume::id)
                  : known(state);
          case Node _ when !keepsNodeStatus(change) -> known(state);
          case null, default -> Stream.empty();
        };
    return keys.collect(Collectors.toSet());
  }

  private static boolean keepsNodeStatus(Change change) {
    return change instanceof Change.Updated(Node before, Node after)
        && before.status().equals(after.status());
  }

  /** Returns the volumes that have a standby or a wait reason. */
  private static Stream<Id> known(ClusterState state) {
    return state
        .volumes()
        .filter(volume -> volume.standby() != null || state.waitReason(volume.id()).isPresent())
        .map(Volume::id);
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    if (!(state.resource(Kind.VOLUME, key).orElse(null) instanceof Volume volume)) {
      return Optional.empty();
    }
    Optional<Standbys.Group> group =
        state.activeSpecs().anyMatch(spec -> spec.standby() != null)
            ? Standbys.groupOf(state, volume.name())
            : Optional.empty();
    boolean responsible =
        group
            .map(it -> it.name().equals(volume.name()))
            .orElseGet(() -> state.waitReason(key).isPresent());
    return responsible
        ? Optional.of(new View(volume, group.map(it -> new StandbyHealth(state, it))))
        : Optional.empty();
  }

  @Override
  public Plan plan(View view, Instant now) {
    Volume volume = view.volume();
    if (view.health().isEmpty()) {
      String message = "the volume is not bound, or no service asks for a standby copy of it";
      return mark(List.of(volume), false, List.of(event(volume, "StandbyDisabled", message)));
    }
    StandbyHealth health = view.health().get();
    HealthView condition = health.at(now);
    // A first copy neither starts nor ends the report, so failing attempts produce one event.
    boolean degraded =
        condition.is(HealthView.DEGRADED)
            || (condition.is(HealthView.PROGRESSING) && health.isReported());
    String reason = degraded ? "StandbyDegraded" : "StandbyRecovered";
    List<Mutation> events =
        degraded == health.isReported()
            ? List.of()
            : List.of(event(volume, reason, condition.message()));
    return mark(health.group().volumes(), degraded, events)
        .withRequeueAt(Optional.of(health.deadline().plusMillis(1)).filter(_ -> !degraded));
  }

  private static Plan mark(List<Volume> volumes, boolean degraded, List<Mutation> events) {
    Optional<Reason> reason =
        degraded ? Optional.of(ReasonCode.STANDBY_NOT_CURRENT.of()) : Optional.empty();
    return new Plan(
        List.of(),
        events,
        Optional.empty(),
        volumes.stream().map(volume -> new WaitReason(Kind.VOLUME, volume.id(), reason)).toList());
  }
}
