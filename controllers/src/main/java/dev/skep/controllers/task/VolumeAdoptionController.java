package dev.skep.controllers.task;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.placement.VolumeCopies;
import dev.skep.controllers.slots.SlotId;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Binds a volume to the node on which a running task already uses it. The scheduler binds most
 * volumes, but a volume can also become pinned later, for example when its service is scaled down
 * to one replica.
 */
public final class VolumeAdoptionController
    implements Controller<Id, VolumeAdoptionController.View> {

  /**
   * A running task that pins an unbound volume.
   *
   * @param service the task's service
   * @param node the task's node
   * @param volume the unbound volume; its version is 0 if it is not stored yet
   */
  public record View(Service service, Task task, Node node, Volume volume) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.services().map(Service::id).filter(id -> pinsVolumes(state, id));
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    Stream<Id> services =
        switch (change) {
          case Change.Updated(Service _, Service after) -> Stream.of(after.id());
          case Change.Updated(Node before, Node _) when before.status().reconnectBy() != null ->
              state.services().map(Service::id);
          case Change.Deleted(Node _) -> state.services().map(Service::id);
          case Change.Updated(Node _, Node after) ->
              state.tasksOnNode(after.id()).map(Task::service).distinct();
          case Change.Updated(Task _, Task after) ->
              SlotId.affectedBy(change).stream().map(_ -> after.service());
          default ->
              change.resource() instanceof Volume volume
                  ? VolumeUsers.followersOf(state, volume.name()).map(Task::service)
                  : Stream.empty();
        };
    return services.filter(id -> pinsVolumes(state, id)).collect(Collectors.toSet());
  }

  /** Checks all revisions, because a task keeps its mounts while an update is blocked. */
  private static boolean pinsVolumes(ClusterState state, Id service) {
    return state.spec(service).stream()
        .flatMap(current ->
            state
                .revisionsOf(service)
                .flatMap(revision -> VolumeUse.of(service, revision.spec(), current, 1).stream()))
        .anyMatch(VolumeUse::pins);
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    List<Task> desired =
        state
            .tasksOfService(key)
            .filter(Task::shouldRun)
            .sorted(Comparator.comparing(Task::slotKey).thenComparing(Task::id))
            .toList();
    return state.service(key).filter(service -> !service.isRemoving()).stream()
        .flatMap(
            service -> desired.stream().flatMap(task -> unbound(state, service, task, desired)))
        // The new generation would supersede a newer copy on an awaited node.
        .filter(view ->
            VolumeRecovery.findAwaitedNode(state, List.of(view.volume().name()), null).isEmpty())
        .findFirst();
  }

  /** Ignores a task's unassigned replacement, which might be waiting for the volume to be bound. */
  private static boolean isOnlyTask(Task task, List<Task> desired) {
    return desired.stream()
        .allMatch(other ->
            other.equals(task) || (other.node() == null && other.slotKey().equals(task.slotKey())));
  }

  /**
   * Returns whether the service uses no other copy of a volume than the task's. Until a scale-down
   * has removed the other tasks, it is unknown which copy remains in use.
   */
  private static boolean hasOnlyCopy(Task task, VolumeUse use, List<Task> desired) {
    return use.scope() == VolumeUse.Scope.COMMON
        ? desired.stream().allMatch(it -> it.node() == null || it.node().equals(task.node()))
        : use.scope() == VolumeUse.Scope.SLOT || isOnlyTask(task, desired);
  }

  /** Returns the unbound volumes that a task pins, given the desired tasks of its service. */
  private static Stream<View> unbound(
      ClusterState state, Service service, Task task, List<Task> desired) {
    return Optional.ofNullable(task.node())
        .flatMap(state::node)
        .filter(node -> task.state() == TaskState.RUNNING)
        .filter(node -> node.status().state() != Node.State.DOWN)
        .filter(node -> node.description().volumes() != null)
        .stream()
        .flatMap(node ->
            VolumeUse.of(state, task).stream()
                .filter(use -> use.pins() && hasOnlyCopy(task, use, desired))
                .filter(use -> !VolumeCopies.hasNonLocalVolume(node, use.name()))
                .map(
                    use -> state.volumeByName(use.name()).orElseGet(() -> create(state, task, use)))
                .filter(volume -> volume.node() == null)
                .map(volume -> new View(service, task, node, volume)));
  }

  private static Volume create(ClusterState state, Task task, VolumeUse use) {
    Id id = Id.derive(task.id(), "volume " + use.name(), state.revision().value());
    return Volume.unbound(Metadata.of(id, use.name(), Map.of()));
  }

  /** Binds one volume. The resulting change triggers the reconciliation of the next one. */
  @Override
  public Plan plan(View view, Instant now) {
    Volume volume = view.volume();
    Volume bound = volume.boundTo(view.node());
    String message =
        "bound to node %s, where task %s uses it"
            .formatted(bound.hostname(), view.task().shortName(view.service().meta().name()));
    return Plan.of(
        List.of(
            new Precondition(Kind.VOLUME, volume.id(), volume.meta().version()),
            Precondition.unchanged(view.service())),
        List.of(new Mutation.Put(bound), event(bound, EventReason.VOLUME_BOUND, message)));
  }
}
