package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.Switchovers;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.health.Switchover;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts the switchovers of a drained node's volumes, whose tasks {@linkplain
 * Switchovers#keepsRunning keep running} until then. If a switchover is impossible, it records why,
 * which stops the tasks. A switchover that has failed is not repeated during the same drain. A
 * shutdown counts as a drain, but its tasks stop immediately.
 */
public final class SwitchoverController implements Controller<Id, SwitchoverController.View> {
  private static final String EVENT_SOURCE = "volume switchover";

  /**
   * The changes that the volumes of a node need.
   *
   * @param preconditions ensure that the decisions are still current
   * @param updated the new values of the volumes
   * @param events one event for each switchover that starts or has become impossible
   */
  public record View(List<Precondition> preconditions, List<Volume> updated, List<Event> events) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return keys(state, candidates(state));
  }

  /** A volume has no standby until the leader has looked for a node. */
  private static Stream<Volume> candidates(ClusterState state) {
    return state.standbyServices().findAny().isPresent() ? state.volumes() : state.standbyVolumes();
  }

  private static Stream<Id> keys(ClusterState state, Stream<Volume> volumes) {
    return volumes
        .flatMap(volume ->
            Optional.ofNullable(volume.node())
                .flatMap(state::node)
                .filter(node -> Switchovers.isDraining(node) || volume.hasGivenUpSwitchover())
                .stream())
        .map(Node::id)
        .distinct();
  }

  /** A task matters if it releases a volume or the capacity of a standby's node. */
  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    boolean relevant =
        change instanceof Change.Updated(Task before, Task after)
            ? before.shouldRun() != after.shouldRun()
                || before.occupiesNode() != after.occupiesNode()
            : switch (change.resource()) {
              case Volume _, Node _, Service _, ScheduledBackup _, Task _ -> true;
              case null, default -> false;
            };
    if (!relevant || !mayHaveWork(change, state)) {
      return Set.of();
    }
    boolean frequent = change.resource() instanceof Task || Standbys.isRoundResult(change);
    return keys(state, frequent ? state.standbyVolumes() : candidates(state))
        .collect(Collectors.toSet());
  }

  /** Without a drain, the only work is to clear the outcome of the previous one. */
  private static boolean mayHaveWork(Change change, ClusterState state) {
    return change.resource() instanceof Node
        || (change.resource() instanceof Volume volume && volume.hasGivenUpSwitchover())
        || (candidates(state).findAny().isPresent()
            && state.nodesById().stream().anyMatch(Switchovers::isDraining));
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state.node(key).map(node -> view(state, node)).filter(it -> !it.updated.isEmpty());
  }

  private static View view(ClusterState state, Node node) {
    View view = new View(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    view.preconditions.add(Precondition.unchanged(node));
    if (!node.isDrained()) {
      state
          .volumes()
          .filter(volume -> node.id().equals(volume.node()) && volume.hasGivenUpSwitchover())
          .sorted(Comparator.comparing(Volume::name))
          .forEach(volume -> update(view, volume, afterDrain(volume)));
    } else if (Switchovers.canSend(node)) {
      // A restore must not start at the same time.
      state.backups().map(Precondition::unchanged).forEach(view.preconditions::add);
      Switchover.from(state, node).stream()
          .filter(switchover -> isDue(switchover) && !awaitsNode(state, node, switchover))
          .forEach(switchover -> decide(state, view, node, switchover));
    }
    return view;
  }

  /** The next drain tries again. */
  private static Volume afterDrain(Volume volume) {
    return volume.withMoveFailure(
        Optional.ofNullable(volume.moveFailure())
            .filter(_ -> Switchovers.hasFailed(volume))
            .flatMap(failure -> failure.causes().stream().findFirst())
            .orElse(null));
  }

  /** A target that is down makes the switchover impossible, so no binding would change. */
  private static boolean awaitsNode(ClusterState state, Node node, Switchover switchover) {
    List<String> names = switchover.volumes().stream().map(Volume::name).toList();
    return VolumeRecovery.findAwaitedNode(state, names, node.id())
        .filter(awaited -> !awaited.isDown() || !awaited.equals(switchover.target()))
        .isPresent();
  }

  /** A node that is reconnecting, as all do after an election, is soon either ready or down. */
  private static boolean isDue(Switchover switchover) {
    @Nullable Node target = switchover.target();
    return switchover.volumes().stream()
            .noneMatch(volume -> volume.isRelocating() || Switchovers.hasFailed(volume))
        && (target == null || target.isDown() || target.status().state() == Node.State.READY);
  }

  private static void decide(ClusterState state, View view, Node source, Switchover switchover) {
    Volume first = switchover.volumes().getFirst();
    for (Volume volume : switchover.volumes()) {
      if (switchover.drainObstacle() != null) {
        Reason reason =
            ReasonCode.SWITCHOVER_UNAVAILABLE
                .of(volume.name())
                .causedBy(switchover.drainObstacle());
        if (!reason.equals(volume.moveFailure())) {
          update(view, volume, volume.withMoveFailure(reason));
          view.events.add(event(volume, EventReason.SWITCHOVER_UNAVAILABLE, "").withDetail(reason));
        }
      } else {
        Node target = Objects.requireNonNull(switchover.target());
        Id attempt = Id.derive(first.id(), "switchover " + state.revision().value());
        update(
            view,
            volume,
            VolumeMoves.begin(state, volume, source, new Volume.Move(target.id(), attempt)));
        view.events.add(
            event(
                volume,
                EventReason.VOLUME_MOVE_STARTED,
                "switching over from %s node %s to node %s"
                    .formatted(
                        source.isShuttingDown() ? "stopping" : "drained",
                        source.meta().name(),
                        target.meta().name())));
      }
    }
  }

  private static void update(View view, Volume before, Volume after) {
    view.preconditions.add(Precondition.unchanged(before));
    view.updated.add(after);
  }

  private static Event event(Volume volume, EventReason reason, String message) {
    return Event.of(EVENT_SOURCE, Kind.VOLUME, volume.id(), volume.name(), reason, message);
  }

  @Override
  public Plan plan(View view, Instant now) {
    return Plan.of(
        view.preconditions(),
        Stream.<Mutation>concat(
                view.updated().stream().map(Mutation.Put::new),
                view.events().stream().map(Mutation.EmitEvent::new))
            .toList());
  }
}
