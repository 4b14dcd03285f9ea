package dev.skep.controllers.task;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SlotVolumeName;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Binds the {@linkplain SlotVolumes slot volumes} that a node has created. Only the node knows the
 * volumes of an image, so the scheduler cannot bind them with the slot's first task.
 */
public final class SlotVolumeController implements Controller<Id, SlotVolumeController.View> {
  /** Maximum number of volumes in one plan, which is far below the size limit of a transaction. */
  private static final int MAX_VOLUMES = 100;

  /** The new values of volumes that are bound, or that a later volume of their slot replaces. */
  public record View(List<Volume> changed) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.nodes().map(Node::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    Stream<Id> nodes =
        switch (change) {
          case Change.Updated(Node before, Node after)
              when before.status().reconnectBy() != null
                  || !Objects.equals(
                      before.description().volumes(), after.description().volumes()) ->
              Stream.of(after.id());
          case Change.Deleted(Task task) when task.node() != null ->
              Stream.ofNullable(
                  SlotVolumes.holder(state, task.service(), task.slotKey()).orElse(task).node());
          default ->
              change.resource() instanceof Volume volume && SlotVolumes.isSlotVolume(volume.name())
                  ? allKeys(state, Observations.none())
                  : Stream.empty();
        };
    return nodes.collect(Collectors.toSet());
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    List<Volume> changed =
        state.node(key).filter(node -> node.status().reconnectBy() == null).stream()
            .flatMap(node -> SlotVolumes.originalsOn(state, node))
            .map(copy -> changesFor(state, copy))
            .filter(changes -> !changes.isEmpty())
            .limit(MAX_VOLUMES)
            .flatMap(List::stream)
            .toList();
    return changed.isEmpty() ? Optional.empty() : Optional.of(new View(changed));
  }

  private static List<Volume> changesFor(ClusterState state, SlotVolumes.Copy copy) {
    SlotVolumeName name = copy.name();
    Optional<Volume> known = state.volumeByName(name.toString());
    if (known.isPresent()) {
      return known
          .filter(volume -> volume.awaitsFirstMount() && copy.node().id().equals(volume.node()))
          .map(volume -> List.of(volume.withProvisional(false)))
          .orElse(List.of());
    }
    List<Volume> earlier =
        state
            .slotVolumes(name.owner())
            .filter(
                old -> old.node() != null && SlotVolumes.nameOf(old).mount().equals(name.mount()))
            .toList();
    // A scale-down can delete the slot's first task before its node has listed the volume.
    boolean isLatest =
        name.slotKey()
            .flatMap(slot -> SlotVolumes.holder(state, copy.service().id(), slot))
            .map(task -> name.wasCreatedBy(task.id()) && copy.node().id().equals(task.node()))
            .orElse(earlier.isEmpty());
    if (!isLatest) {
      return List.of();
    }
    Id id = Id.derive(copy.service().id(), "volume " + name, state.revision().value());
    List<Volume> changes = new ArrayList<>();
    changes.add(Volume.bound(Metadata.of(id, name.toString(), Map.of()), copy.node()));
    // The task did not get the earlier volume, for example because that was bound too late.
    earlier.forEach(old -> changes.add(old.leftBehind()));
    return changes;
  }

  @Override
  public Plan plan(View view, Instant now) {
    return Plan.of(
        view.changed().stream().map(SlotVolumeController::unchanged).toList(),
        view.changed().stream().flatMap(SlotVolumeController::store).toList());
  }

  /** Also requires that a volume with version 0 does not exist yet. */
  static Precondition unchanged(Volume volume) {
    return new Precondition(Kind.VOLUME, volume.id(), volume.meta().version());
  }

  /** Returns the mutations that store a slot volume, and that report a move or a release. */
  static Stream<Mutation> store(Volume volume) {
    SlotVolumeName name = SlotVolumes.nameOf(volume);
    String slot = name.service() + "." + name.slot();
    Mutation put = new Mutation.Put(volume);
    if (volume.node() == null) {
      String message =
          "task %s continues with a new volume; this one keeps its data, and 'skep status' names it"
              .formatted(slot);
      return Stream.of(put, event(volume, EventReason.VOLUME_RELEASED, message));
    } else if (volume.isBusy()) {
      String message = "following task %s from node %s".formatted(slot, volume.hostname());
      return Stream.of(put, event(volume, EventReason.VOLUME_MOVE_STARTED, message));
    }
    return Stream.of(put);
  }

  private static Mutation event(Volume volume, EventReason reason, String message) {
    return new Mutation.EmitEvent(
        Event.of(
            SchedulerController.EVENT_SOURCE,
            Kind.VOLUME,
            volume.id(),
            volume.name(),
            reason,
            message));
  }
}
