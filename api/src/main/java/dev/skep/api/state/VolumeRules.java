package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the bindings of volumes. A volume is bound in the same commit that assigns its first
 * task, so no task can write to it before the binding exists.
 *
 * @param draft the state that is being modified
 */
record VolumeRules(StateDraft draft) {

  /** Returns the reason why a volume cannot be stored, or null if it can. */
  @Nullable String checkPut(Volume volume, Optional<Resource> existing) {
    Volume before = existing.map(Volume.class::cast).orElse(Volume.unbound(volume.meta()));
    @Nullable Id node = volume.node();
    if (node != null && !node.equals(before.node())) {
      if (before.move() != null && !node.equals(before.move().target())) {
        return "volume " + volume.name() + " is being moved to another node";
      }
      if (draft.findNode(node).isEmpty()) {
        return "node " + node + " does not exist";
      }
    }
    Volume.@Nullable Move move = volume.move();
    if (move == null || move.equals(before.move())) {
      return null;
    }
    if (node == null || node.equals(move.target())) {
      return "volume " + volume.name() + " must be bound to a node other than the move's target";
    }
    return draft.findNode(move.target()).isEmpty()
        ? "node " + move.target() + " does not exist"
        : null;
  }

  /**
   * Binds the unbound volumes among the given ones to the node that a task is being assigned to.
   * Returns the reason to reject the assignment, or null if all volumes are now bound to that node.
   */
  @Nullable String bind(Task task, Node node, List<String> names) {
    for (String name : names) {
      Optional<Volume> existing = find(name);
      Volume volume =
          existing.orElseGet(() ->
              Volume.unbound(Metadata.of(Id.derive(task.id(), "volume " + name), name, Map.of())));
      if (volume.blocksTasks()) {
        return "volume " + name + " is " + volume.activity();
      }
      if (volume.node() == null) {
        store(
            existing,
            volume
                .withNode(node.id())
                .withHostname(node.meta().name())
                .withProvisional(!node.description().hasLocalVolume(name)));
      } else if (!node.id().equals(volume.node())) {
        return "volume " + name + " is bound to node " + volume.hostname();
      }
    }
    // A hold also excludes the writers that do not follow the binding.
    return uses(task)
        .filter(VolumeUse::writable)
        .flatMap(use -> find(use.name()).stream())
        .filter(volume -> volume.hold() != null)
        .map(volume -> "volume " + volume.name() + " is " + volume.activity())
        .findFirst()
        .orElse(null);
  }

  /**
   * Confirms or drops provisional bindings after a task's status changed. A binding is dropped only
   * if the volume cannot contain data.
   *
   * @param reportedByNode whether the new status comes from the task's node
   */
  void afterReport(Task before, Task after, boolean reportedByNode) {
    boolean hadContainer = hadContainer(before) || hadContainer(after);
    if (!hadContainer && (!after.state().isTerminal() || before.state().isTerminal())) {
      return;
    }
    // A node that stopped a task on its own was disconnected, and could not report that it ran.
    boolean fenced = after.state() == TaskState.SHUTDOWN && after.shouldRun();
    for (Volume volume : provisionalVolumes(after)) {
      if (hadContainer || fenced || !reportedByNode || mayExist(volume)) {
        confirm(volume);
      } else if (!hasOtherUser(volume, after)) {
        drop(volume);
      }
    }
  }

  /** Confirms the bindings of a task that is deleted while its container might be running. */
  void afterDeletion(Task task) {
    if (task.occupiesNode()) {
      provisionalVolumes(task).forEach(this::confirm);
    }
  }

  /**
   * Records which of a node's bound volumes have disappeared or reappeared. The binding of a
   * deleted volume is dropped if no service mounts it, so that a removed stack can be deployed
   * again with new volumes.
   */
  void afterInventory(Node before, Node after) {
    @Nullable VolumeInventory inventory = after.description().volumes();
    if (inventory == null || inventory.equals(before.description().volumes())) {
      return;
    }
    List<Volume> bound =
        draft
            .all(Kind.VOLUME)
            .map(Volume.class::cast)
            .filter(volume -> after.id().equals(volume.node()))
            .sorted(Comparator.comparing(Volume::name))
            .toList();
    for (Volume volume : bound) {
      boolean exists = after.description().hasLocalVolume(volume.name());
      if (exists && volume.missing()) {
        store(Optional.of(volume), volume.withMissing(false));
      } else if (!exists
          && !inventory.truncated()
          && before.description().hasLocalVolume(volume.name())) {
        onDeleted(volume);
      }
    }
  }

  private void onDeleted(Volume volume) {
    if (!volume.blocksTasks() && !isMounted(volume.name())) {
      drop(volume);
    } else {
      store(Optional.of(volume), volume.withProvisional(false).withMissing(true));
    }
  }

  /** Returns whether a service mounts a volume, even if it is scaled to zero. */
  private boolean isMounted(String name) {
    return draft
        .all(Kind.SERVICE)
        .map(Service.class::cast)
        .filter(service -> !service.isRemoving())
        .flatMap(service -> {
          ServiceSpec spec = draft.specOf(service.revision());
          return Stream.concat(
              VolumeUse.of(service.id(), spec, spec.mode(), 1).stream(),
              draft.tasksOfService(service.id()).filter(Task::shouldRun).flatMap(this::uses));
        })
        .anyMatch(use -> use.name().equals(name));
  }

  private static boolean hadContainer(Task task) {
    return task.status().container() != null
        || switch (task.state()) {
          case READY, STARTING, RUNNING, COMPLETE, FAILED -> true;
          default -> false;
        };
  }

  /** Returns whether the node has the volume, or may have used it while it was unreachable. */
  private boolean mayExist(Volume volume) {
    return Optional.ofNullable(volume.node())
        .flatMap(draft::findNode)
        .map(node ->
            node.description().hasLocalVolume(volume.name())
                // The inventory of a node that has just reconnected can be outdated.
                || node.status().state() != Node.State.READY
                || node.status().downTimes().stream()
                    .anyMatch(time -> !time.isBefore(volume.meta().updatedAt())))
        .orElse(true);
  }

  private boolean hasOtherUser(Volume volume, Task task) {
    return Stream.ofNullable(task.node())
        .flatMap(draft::tasksOnNode)
        .filter(Task::occupiesNode)
        .flatMap(this::uses)
        .anyMatch(use -> use.name().equals(volume.name()));
  }

  private List<Volume> provisionalVolumes(Task task) {
    return uses(task)
        .flatMap(use -> find(use.name()).stream())
        .filter(volume -> volume.provisional() && task.node() != null)
        .filter(volume -> Objects.equals(volume.node(), task.node()))
        .toList();
  }

  private Stream<VolumeUse> uses(Task task) {
    ServiceSpec spec = draft.specOf(task.revision());
    return spec.task().container().mounts().isEmpty()
        ? Stream.empty()
        : VolumeUse.of(task.service(), spec, spec.mode(), task.slot()).stream();
  }

  private void confirm(Volume volume) {
    store(Optional.of(volume), volume.withProvisional(false));
  }

  private void drop(Volume volume) {
    if (volume.blocksTasks()) {
      confirm(volume);
    } else if (volume.releasedNodes().isEmpty()) {
      draft.remove(volume);
    } else {
      store(Optional.of(volume), volume.released(List.of()));
    }
  }

  private Optional<Volume> find(String name) {
    return draft
        .idByName(Kind.VOLUME, name)
        .flatMap(id -> draft.find(Kind.VOLUME, id))
        .map(Volume.class::cast);
  }

  /** Stores a volume with a new version, so that concurrent requests for it conflict. */
  private void store(Optional<Volume> existing, Volume volume) {
    Metadata meta =
        volume
            .meta()
            .committed(
                draft.revision().value(),
                existing.map(old -> old.meta().createdAt()).orElse(draft.time()),
                draft.time());
    existing.ifPresentOrElse(
        old -> draft.replace(old, volume.withMeta(meta)),
        () -> draft.insert(volume.withMeta(meta)));
  }
}
