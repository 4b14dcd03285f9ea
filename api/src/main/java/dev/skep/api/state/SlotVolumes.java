package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.DataMount.Storage;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.SlotVolumeName;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the {@linkplain SlotVolumeName slot volumes} of tasks. A slot's current volumes are those
 * that are bound to a node. Unlike a pinned volume, they do not confine its tasks to that node.
 */
public final class SlotVolumes {
  private static final Duration LISTING_TIMEOUT = Duration.ofMinutes(1);

  private SlotVolumes() {}

  /** A node's copy of a slot volume whose service still exists. */
  public record Copy(Node node, SlotVolumeName name, Service service) {}

  /** Returns whether a volume's name is that of a slot volume. */
  public static boolean isSlotVolume(String name) {
    return SlotVolumeName.parse(name).isPresent();
  }

  /**
   * Returns whether a service's slots keep anonymous volumes. One-time work always starts empty.
   */
  public static boolean applyTo(ClusterState state, Id service) {
    return !OneTimeWork.isPerformedBy(state, service);
  }

  /** Returns the bound volumes of a task's slot that its spec does not rule out, sorted by name. */
  public static List<Volume> of(ClusterState state, Task task) {
    if (state.count(Kind.VOLUME) == 0) {
      return List.of();
    }
    return specOf(state, task).stream()
        .flatMap(spec ->
            current(state, SlotVolumeName.ownerOf(spec.name(), task.service(), task.slotKey()))
                .stream()
                .filter(volume -> isWanted(spec, nameOf(volume))))
        .filter(_ -> applyTo(state, task.service()))
        .toList();
  }

  /**
   * Returns a slot's bound volume for each path, sorted by name. A service that mounts an old one
   * by its name binds that again, which does not return it to the slot.
   *
   * @param owner the {@linkplain SlotVolumeName#ownerOf key of the slot}
   */
  public static List<Volume> current(ClusterState state, String owner) {
    Map<String, Volume> byMount = new TreeMap<>();
    state
        .slotVolumes(owner)
        .filter(volume -> volume.node() != null)
        .sorted(Comparator.comparingLong(Volume::lineage).thenComparing(Volume::name))
        .forEach(volume -> byMount.putIfAbsent(nameOf(volume).mount(), volume));
    return List.copyOf(byMount.values());
  }

  /** Returns the names of the existing volumes that an assigned task mounts. */
  public static List<String> mountedBy(ClusterState state, Task task) {
    return of(state, task).stream()
        .filter(volume -> task.node() != null && task.node().equals(volume.node()))
        .map(Volume::name)
        .toList();
  }

  /** Only the image shows whether a path that the spec does not mention needs its volume. */
  private static boolean isWanted(ServiceSpec spec, SlotVolumeName name) {
    return TaskData.mentionedPaths(spec)
        .filter(name::isFor)
        .allMatch(path -> keptPaths(TaskData.of(spec, List.of(path))).anyMatch(path::equals));
  }

  /** Returns the parts of the name of a slot volume. */
  public static SlotVolumeName nameOf(Volume volume) {
    return SlotVolumeName.parse(volume.name()).orElseThrow();
  }

  /** Returns the task that was assigned to a node last, and so has the slot's latest data. */
  public static Optional<Task> holder(ClusterState state, Id service, SlotKey slot) {
    return state
        .tasksInSlot(service, slot)
        .filter(task -> task.node() != null && !task.isAbandonedMove())
        .max(
            Comparator.comparingLong((Task task) -> task.meta().version()).thenComparing(Task::id));
  }

  /** Returns whether an assigned task has a slot volume, which need not be bound yet. */
  public static boolean areUsedBy(ClusterState state, Task task) {
    return !of(state, task).isEmpty() || areUnboundFor(state, task);
  }

  /** Returns whether a task has created a volume that the cluster knows only through that task. */
  public static boolean areUnboundFor(ClusterState state, Task task) {
    return !listed(state, task).isEmpty() || !expected(state, task).isEmpty();
  }

  /** Returns when the node of a task that has ended must have listed each of the task's volumes. */
  public static Instant listingDeadline(Task task) {
    return task.status().at().plus(LISTING_TIMEOUT);
  }

  /** Returns the volumes that a task has created according to its node, and that are not known. */
  public static List<SlotVolumeName> listed(ClusterState state, Task task) {
    return nodeOf(state, task).stream()
        .flatMap(SlotVolumes::namesOn)
        .filter(name -> name.wasCreatedBy(task.id()) && name.belongsTo(task.service()))
        .filter(name -> state.volumeByName(name.toString()).isEmpty())
        .toList();
  }

  /**
   * Returns the volumes that a task must have created according to its status, and that are not
   * known. A node reports its tasks and its volumes separately, so either can arrive first.
   */
  public static List<SlotVolumeName> expected(ClusterState state, Task task) {
    Optional<ServiceSpec> spec = specOf(state, task);
    if (task.status().container() == null || spec.isEmpty()) {
      return List.of();
    }
    return keptPaths(TaskData.ofTasks(spec.get(), Stream.of(task)))
        .filter(_ -> nodeOf(state, task).filter(SlotVolumes::areSupportedBy).isPresent())
        .filter(path -> of(state, task).stream().noneMatch(it -> nameOf(it).isFor(path)))
        .map(path ->
            SlotVolumeName.of(spec.get().name(), task.service(), task.slotKey(), task.id(), path))
        .filter(name -> state.volumeByName(name.toString()).isEmpty())
        .filter(_ -> applyTo(state, task.service()))
        .toList();
  }

  private static boolean areSupportedBy(Node node) {
    return FeatureLevel.of(node.description()) >= FeatureLevel.SLOT_VOLUMES;
  }

  /** Returns the copies on a node that can have writes that no other copy has. */
  public static Stream<Copy> originalsOn(ClusterState state, Node node) {
    return namesOn(node)
        .filter(name -> {
          @Nullable VolumeStamp stamp = node.description().volumeStamp(name.toString());
          return stamp == null || stamp.bound();
        })
        .flatMap(name -> serviceOf(state, name).map(it -> new Copy(node, name, it)).stream());
  }

  /**
   * Returns the node that a slot volume was left behind on, if it still has the data. Other copies
   * are the sources of earlier moves.
   */
  public static Optional<Node> findLatestCopy(ClusterState state, String name) {
    return state.volumeByName(name).filter(Volume::isLeftBehind).stream()
        .flatMap(volume -> volume.releasedNodes().reversed().stream())
        .flatMap(node -> state.node(node).stream())
        .filter(node -> node.description().hasLocalVolume(name))
        .findFirst();
  }

  /** Returns whether an intact volume is a slot volume that no service mounts by its name. */
  public static boolean isHeldOnlyBySlot(ClusterState state, Volume volume) {
    return isSlotVolume(volume.name())
        && !volume.isMissingOrOutdated()
        && !VolumeUse.isMounted(state, volume.name());
  }

  /** Returns the bound slot volumes of all services that have had a name, sorted by name. */
  public static List<Volume> ofServiceName(ClusterState state, String service) {
    return state
        .volumes()
        .filter(volume -> volume.node() != null && volume.name().startsWith(service))
        .filter(volume ->
            SlotVolumeName.parse(volume.name())
                .filter(it -> it.service().equals(service))
                .isPresent())
        .filter(volume ->
            Optional.ofNullable(volume.node())
                .flatMap(state::node)
                .filter(node -> node.description().hasLocalVolume(volume.name()))
                .isPresent())
        .sorted(Comparator.comparing(Volume::name))
        .toList();
  }

  /** Returns the service of a slot volume, unless it has been removed. */
  public static Optional<Service> serviceOf(ClusterState state, SlotVolumeName name) {
    return state.serviceByName(name.service()).filter(service -> name.belongsTo(service.id()));
  }

  /** Returns the copies whose slots have continued without them, sorted by name. */
  public static List<Copy> leftBehind(ClusterState state) {
    return state
        .nodes()
        .flatMap(node -> originalsOn(state, node))
        .filter(
            copy -> !VolumeUse.isMounted(state, copy.name.toString()) && isLeftBehind(state, copy))
        .sorted(Comparator.comparing((Copy it) -> it.name.toString()))
        .toList();
  }

  private static boolean isLeftBehind(ClusterState state, Copy copy) {
    Optional<Task> holder =
        copy.name.slotKey().flatMap(slot -> holder(state, copy.service.id(), slot));
    Optional<Volume> volume = state.volumeByName(copy.name.toString());
    if (volume.isEmpty()) {
      return holder.filter(task -> copy.name.wasCreatedBy(task.id())).isEmpty();
    }
    return !current(state, copy.name.owner()).contains(volume.get())
        || holder
            .filter(task -> task.state() == TaskState.RUNNING)
            .flatMap(task -> specOf(state, task).map(it -> TaskData.ofTasks(it, Stream.of(task))))
            .filter(data -> keptPaths(data).noneMatch(copy.name::isFor))
            .isPresent();
  }

  private static Stream<String> keptPaths(TaskData data) {
    return data.kept(Storage.ANONYMOUS_VOLUME).stream().map(DataMount::target);
  }

  private static Stream<SlotVolumeName> namesOn(Node node) {
    return Stream.ofNullable(node.description().volumes())
        .flatMap(inventory -> inventory.local().stream())
        .flatMap(name -> SlotVolumeName.parse(name).stream());
  }

  private static Optional<Node> nodeOf(ClusterState state, Task task) {
    return Optional.ofNullable(task.node()).flatMap(state::node);
  }

  private static Optional<ServiceSpec> specOf(ClusterState state, Task task) {
    return state.serviceRevision(task.revision()).map(ServiceRevision::spec);
  }
}
