package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.engine.Placeholder;
import dev.skep.api.engine.PlaceholderContext;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Durability;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.value.Kind;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A task's use of a named volume whose data is stored on its node. This type defines which volumes
 * are pinned. Anonymous volumes, network volumes, and volumes whose name depends on the node or on
 * the individual task are not represented.
 *
 * @param name the volume's name, with placeholders expanded
 * @param writable whether at least one of the task's mounts can write to the volume
 * @param scope which tasks of the service share the volume
 */
public record VolumeUse(String name, boolean writable, Scope scope) {
  private static final Id ANY_SERVICE = new Id(0, 0);
  private static final int MAX_SLOT_DIGITS = 9;

  /** Describes which tasks of a service share a volume. */
  public enum Scope {
    /** The name contains the slot number, so each slot has its own volume. */
    SLOT,
    /** The service has at most one replica, or the job has at most one completion. */
    SINGLE,
    /** Several tasks use one copy at the same time. See {@link VolumeSharing}. */
    COMMON,
    /** The service is global or has several replicas, and each node has its own copy. */
    SHARED,
    /** The mount is shared or disposable. See {@link TaskData}. */
    UNPINNED
  }

  /** Returns whether the task must run on the node to which the volume is bound, if it is bound. */
  public boolean followsBinding() {
    return scope == Scope.SLOT || scope == Scope.SINGLE || scope == Scope.COMMON;
  }

  /** Returns whether the task must not run while a backup or restore holds the volume. */
  public boolean conflictsWithHold() {
    return writable || followsBinding();
  }

  /** Returns whether the task binds the volume to its node if the volume is not bound yet. */
  public boolean pins() {
    return writable && followsBinding();
  }

  /** Returns whether the task pins the volume, and no other task of its service may write to it. */
  public boolean isExclusive() {
    return pins() && scope != Scope.COMMON;
  }

  /**
   * Returns the volumes that a task uses. The mounts come from the task's revision, and the number
   * of replicas comes from the service's current spec.
   */
  public static List<VolumeUse> of(ClusterState state, Task task) {
    return state
        .serviceRevision(task.revision())
        .map(ServiceRevision::spec)
        .filter(spec -> !spec.task().container().mounts().isEmpty())
        .map(spec -> of(task.service(), spec, state.spec(task.service()).orElse(spec), task.slot()))
        .orElse(List.of());
  }

  /** Returns the volumes that the tasks of an earlier spec use while another spec is current. */
  public static List<VolumeUse> of(Id service, ServiceSpec spec, ServiceSpec current, int slot) {
    return of(service, VolumeSharing.inherit(current, spec), current.mode(), slot);
  }

  /**
   * Returns the volumes that the tasks in a slot use, in the order of the mounts.
   *
   * @param service the ID of the service
   * @param spec the spec that defines the mounts
   * @param mode the service's current mode
   * @param slot the slot number, or 0 for a global service
   */
  public static List<VolumeUse> of(Id service, ServiceSpec spec, Mode mode, int slot) {
    Map<String, VolumeUse> uses = new LinkedHashMap<>();
    for (Mount mount : spec.task().container().mounts()) {
      nameOf(mount, service, spec, slot)
          .map(name -> new VolumeUse(name, !mount.readOnly(), scopeOf(spec, mount, mode)))
          .ifPresent(use -> uses.merge(use.name, use, VolumeUse::stricter));
    }
    return List.copyOf(uses.values());
  }

  /** Returns the tasks on a node that mount a volume and have not terminated. */
  public static List<Task> usersOn(ClusterState state, Id node, String name) {
    return state
        .tasksOnNode(node)
        .filter(task -> !task.state().isTerminal())
        .filter(task ->
            of(state, task).stream().anyMatch(use -> use.name.equals(name))
                || (SlotVolumes.isSlotVolume(name)
                    && SlotVolumes.mountedBy(state, task).contains(name)))
        .toList();
  }

  /**
   * Returns whether a task mounts a volume and {@linkplain #followsBinding follows its binding}.
   */
  public static boolean follows(ClusterState state, Task task, String name) {
    return of(state, task).stream().anyMatch(use -> use.name.equals(name) && use.followsBinding());
  }

  /** Returns the bound volumes that confine a task to a node. */
  public static List<Volume> bindings(ClusterState state, Task task) {
    return state.count(Kind.VOLUME) == 0
        ? List.of()
        : of(state, task).stream()
            .filter(VolumeUse::followsBinding)
            .flatMap(use -> state.volumeByName(use.name).stream())
            .filter(volume -> volume.node() != null)
            .toList();
  }

  /** Returns whether a task is confined to a node by a volume or a bind mount, or will be. */
  public static boolean isPinned(ClusterState state, Task task) {
    return of(state, task).stream().anyMatch(VolumeUse::pins)
        || !bindings(state, task).isEmpty()
        || !HostPathPins.keptPaths(state, task).isEmpty();
  }

  /** Returns a volume whose hold prevents a task from being assigned. */
  public static Optional<Volume> findHeld(ClusterState state, Task task) {
    return state.count(Kind.VOLUME) == 0
        ? Optional.empty()
        : of(state, task).stream()
            .filter(VolumeUse::conflictsWithHold)
            .flatMap(use -> state.volumeByName(use.name).stream())
            .filter(Volume::isHeld)
            .findFirst();
  }

  /** Returns whether the tasks of a spec pin volumes, which confines them to a node. */
  public static boolean pinsVolumes(ServiceSpec spec) {
    return !spec.task().container().mounts().isEmpty()
        && of(ANY_SERVICE, spec, spec.mode(), 1).stream().anyMatch(VolumeUse::pins);
  }

  /**
   * Returns whether each task of a spec is the only writer of a pinned volume. Such a task must
   * stop before its replacement starts, because both would write to the same files.
   */
  public static boolean hasExclusiveVolumes(ServiceSpec spec) {
    return !spec.task().container().mounts().isEmpty()
        && of(ANY_SERVICE, spec, spec.mode(), 1).stream().anyMatch(VolumeUse::isExclusive);
  }

  /**
   * Returns whether each replica of a spec has its own data, so that its slot keeps its addresses.
   */
  public static boolean hasStableIdentity(ServiceSpec spec) {
    return !spec.isJob() && hasExclusiveVolumes(spec);
  }

  /** Returns whether the tasks of a spec mount a named local volume. */
  public static boolean usesVolumes(ServiceSpec spec) {
    return !of(ANY_SERVICE, spec, spec.mode(), 1).isEmpty();
  }

  /** Returns whether a spec mounts a volume in any slot, regardless of the number of replicas. */
  public static boolean isMountedBy(Id service, ServiceSpec spec, String name) {
    return slotOf(service, spec, name).isPresent();
  }

  /** Returns whether a service that is not being removed mounts a volume. */
  public static boolean isMounted(ClusterState state, String name) {
    return state.servicesMounting(name).findAny().isPresent();
  }

  /** Returns a slot in which a spec mounts a volume, regardless of the number of replicas. */
  public static OptionalInt slotOf(Id service, ServiceSpec spec, String name) {
    return spec.task().container().mounts().stream()
        .flatMapToInt(mount ->
            candidateSlots(mount, name)
                .filter(slot -> nameOf(mount, service, spec, slot).equals(Optional.of(name))))
        .findFirst();
  }

  /** Returns the mounts of a spec that refer to a local volume in any slot. */
  public static Stream<Mount> mountsOf(Id service, ServiceSpec spec, String name) {
    return spec.task().container().mounts().stream()
        .filter(mount ->
            candidateSlots(mount, name)
                .anyMatch(
                    slot -> nameOf(mount, service, spec, slot).filter(name::equals).isPresent()));
  }

  /** Returns the slots for which a mount might expand to a name, which are the numbers in it. */
  private static IntStream candidateSlots(Mount mount, String name) {
    if (!Placeholder.usesField(mount.source(), PlaceholderContext.SLOT_FIELD)) {
      return IntStream.of(1);
    }
    IntStream.Builder slots = IntStream.builder();
    for (int start = 0; start < name.length(); start++) {
      int limit = Math.min(name.length(), start + MAX_SLOT_DIGITS);
      for (int end = start; end < limit && Character.isDigit(name.charAt(end)); end++) {
        slots.add(Integer.parseInt(name, start, end + 1, 10));
      }
    }
    return slots.build();
  }

  private static VolumeUse stricter(VolumeUse first, VolumeUse second) {
    Scope scope = first.scope.compareTo(second.scope) <= 0 ? first.scope : second.scope;
    return new VolumeUse(first.name, first.writable || second.writable, scope);
  }

  /**
   * Returns the name of the local volume that a mount refers to in a slot, or empty if it has none.
   */
  public static Optional<String> nameOf(Mount mount, Id service, ServiceSpec spec, int slot) {
    boolean namedAndLocal =
        mount.type() == Mount.Type.VOLUME
            && !mount.source().isEmpty()
            && VolumeOptions.storesDataOnNode(mount.volumeDriver(), mount.volumeOptions());
    return namedAndLocal
        ? PlaceholderContext.expandForSlot(mount.source(), service, spec, slot)
        : Optional.empty();
  }

  private static Scope scopeOf(ServiceSpec spec, Mount mount, Mode mode) {
    if (TaskData.durabilityOf(spec, mount) != Durability.KEPT) {
      return Scope.UNPINNED;
    }
    boolean perSlot = Placeholder.usesField(mount.source(), PlaceholderContext.SLOT_FIELD);
    return switch (mode) {
      case Mode.Global _, Mode.GlobalJob _ -> Scope.SHARED;
      case Mode.Replicated(long replicas) -> scopeOf(spec, perSlot, replicas);
      case Mode.ReplicatedJob job -> scopeOf(spec, perSlot, job.totalCompletions());
    };
  }

  private static Scope scopeOf(ServiceSpec spec, boolean perSlot, long tasks) {
    // The autoscaler and a canary add tasks without a change by the user.
    if (spec.sharesVolumes()
        && !perSlot
        && (tasks > 1 || spec.autoscale() != null || spec.canary().isPresent())) {
      return Scope.COMMON;
    }
    return perSlot ? Scope.SLOT : tasks <= 1 ? Scope.SINGLE : Scope.SHARED;
  }
}
