package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.VolumeBinding;
import dev.skep.api.volume.VolumeOperation.Relocation;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.controllers.placement.VolumeRequirement.AnyNode;
import dev.skep.controllers.placement.VolumeRequirement.Blocked;
import dev.skep.controllers.placement.VolumeRequirement.OnNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Determines where the volumes of a task allow it to run. An instance is bound to one cluster state
 * and remembers the assignments of one scheduling pass.
 */
final class VolumePlacement {
  private final ClusterState state;
  private final Map<String, Node> boundInPass = new HashMap<>();
  private final Set<ServiceVolume> assignedInPass = new HashSet<>();
  private @Nullable Map<String, List<Sharer>> sharers;

  private record ServiceVolume(Id service, String volume) {}

  /** A service that follows the binding of a volume. */
  private record Sharer(ServiceSpec spec, boolean pins) {}

  VolumePlacement(ClusterState state) {
    this.state = state;
  }

  /**
   * Returns the requirement for a task with the given volumes. Holds are ignored, so that an update
   * is checked against the node on which its task will run afterward.
   *
   * @param constraints the task's constraints, which can select one of several copies of a volume
   */
  VolumeRequirement requirementOf(List<VolumeUse> uses, List<Constraint> constraints) {
    Map<String, Node> located = new LinkedHashMap<>();
    List<String> unbound = new ArrayList<>();
    for (VolumeUse use : uses.stream().filter(VolumeUse::followsBinding).toList()) {
      @Nullable Volume volume = state.volumeByName(use.name()).orElse(null);
      if (volume != null && volume.node() != null) {
        Optional<Node> node = state.node(volume.node());
        if (node.isEmpty() && !VolumeBinding.isOutdated(volume) && !volume.isFailingOver()) {
          return new Blocked(VolumeWaitReasons.nodeRemoved(state, volume));
        }
        if (Relocation.of(volume).filter(it -> it.move().stopsTasks()).isPresent()) {
          return new Blocked(VolumeWaitReasons.moving(volume));
        }
        Optional<Reason> problem = VolumeRecovery.findDataProblem(state, volume);
        if (problem.isPresent()) {
          return new Blocked(problem.get());
        }
        Optional<Node> awaited =
            VolumeRecovery.findAwaitedNode(state, List.of(use.name()), volume.node());
        if (awaited.isPresent()) {
          return new Blocked(VolumeWaitReasons.unconfirmed(volume.name(), awaited.get()));
        }
        located.put(use.name(), node.orElseThrow());
      } else if (boundInPass.containsKey(use.name())) {
        located.put(use.name(), boundInPass.get(use.name()));
      } else if (mustBind(use)) {
        unbound.add(use.name());
      }
    }
    List<String> names = new ArrayList<>(located.keySet());
    names.addAll(unbound);
    return locateExistingCopies(unbound, constraints, located)
        .or(() -> findLeftBehind(unbound, located))
        .or(() ->
            located.values().stream()
                .flatMap(node -> VolumeCopies.findIncompleteCopy(node, unbound).stream())
                .findFirst()
                .map(Blocked::new))
        .orElseGet(() -> located.isEmpty() ? anyNode(names) : commonNode(names, located));
  }

  /**
   * Returns whether a task binds an unbound volume. A reader binds it on behalf of a service that
   * writes to it, so that the order in which they are scheduled does not matter.
   */
  private boolean mustBind(VolumeUse use) {
    String name = use.name();
    boolean isNetworkVolume =
        state.nodesById().stream().anyMatch(node -> VolumeCopies.hasNonLocalVolume(node, name))
            && VolumeCopies.holders(state, name).isEmpty();
    return !isNetworkVolume && (use.pins() || sharersOf(name).stream().anyMatch(Sharer::pins));
  }

  /**
   * Adds the location of each unbound volume that already exists on a node. Returns a requirement
   * only if a location is unknown or ambiguous.
   */
  private Optional<VolumeRequirement> locateExistingCopies(
      List<String> unbound, List<Constraint> constraints, Map<String, Node> located) {
    Map<String, List<Node>> ambiguous = new LinkedHashMap<>();
    for (String name : unbound) {
      for (Node node : state.nodesById()) {
        // The inventory of a node that is awaited after a restore is as old as the backup.
        boolean unknown =
            node.description().volumes() == null || node.status().reconnectBy() != null;
        if (unknown && !node.isDown()) {
          return Optional.of(new Blocked(VolumeWaitReasons.inventoryMissing(name, node)));
        }
      }
      Optional<Node> awaited = VolumeRecovery.findAwaitedNode(state, List.of(name), null);
      if (awaited.isPresent()) {
        return Optional.of(new Blocked(VolumeWaitReasons.unconfirmed(name, awaited.get())));
      }
      List<Node> holders = VolumeCopies.holders(state, name);
      if (holders.size() == 1) {
        located.put(name, holders.getFirst());
      } else if (holders.size() > 1) {
        ambiguous.put(name, holders);
      } else {
        // A node that is down may have created the volume after the backup.
        for (Node node : state.nodesById()) {
          if (node.status().reconnectBy() != null) {
            return Optional.of(new Blocked(VolumeWaitReasons.unconfirmed(name, node)));
          }
        }
      }
    }
    for (Map.Entry<String, List<Node>> copies : ambiguous.entrySet()) {
      List<Node> possible =
          copies.getValue().stream()
              .filter(node -> constraints.stream().allMatch(c -> c.matches(node)))
              .filter(node -> located.values().stream().allMatch(n -> n.id().equals(node.id())))
              .toList();
      if (possible.size() != 1
          || VolumeCopies.isSuperseded(copies.getKey(), possible.getFirst(), copies.getValue())) {
        Reason reason =
            VolumeWaitReasons.severalCopies(
                copies.getKey(), copies.getValue(), VolumeCopies.released(state, copies.getKey()));
        return Optional.of(new Blocked(reason));
      }
      located.put(copies.getKey(), possible.getFirst());
    }
    return Optional.empty();
  }

  /** Blocks the use of a copy that a move or restore left behind. */
  private Optional<VolumeRequirement> findLeftBehind(
      List<String> unbound, Map<String, Node> located) {
    for (String name : unbound) {
      @Nullable Node node = located.get(name);
      Optional<VolumeRequirement> blocked =
          node == null
              ? Optional.empty()
              : VolumeRecovery.findLeftBehind(state, name, node)
                  .map(
                      stamp -> new Blocked(VolumeWaitReasons.leftBehind(state, name, node, stamp)));
      if (blocked.isPresent()) {
        return blocked;
      }
    }
    return Optional.empty();
  }

  private VolumeRequirement anyNode(List<String> names) {
    return new AnyNode(
        names,
        names.stream()
            .flatMap(name -> sharersOf(name).stream())
            .flatMap(sharer -> Constraint.of(sharer.spec()).stream())
            .toList());
  }

  private VolumeRequirement commonNode(List<String> names, Map<String, Node> located) {
    Map.Entry<String, Node> first = located.entrySet().iterator().next();
    for (Map.Entry<String, Node> other : located.entrySet()) {
      if (!other.getValue().id().equals(first.getValue().id())) {
        // A volume on a node that is down cannot be moved, so that node is the obstacle.
        Map.Entry<String, Node> lost = first.getValue().isDown() ? first : other;
        return new Blocked(
            lost.getValue().isDown()
                ? VolumeWaitReasons.nodeDown(state, lost.getKey(), lost.getValue())
                : VolumeWaitReasons.differentNodes(
                    first.getKey(), first.getValue(), other.getKey(), other.getValue()));
      }
    }
    return new OnNode(names, first.getValue(), first.getKey());
  }

  /** Returns the services whose tasks all follow the binding of a volume. */
  private List<Sharer> sharersOf(String name) {
    if (sharers == null) {
      Map<String, List<Sharer>> all = new HashMap<>();
      for (Service service : state.activeServices().toList()) {
        ServiceSpec spec = state.spec(service.id()).orElseThrow();
        for (VolumeUse use : VolumeUse.of(service.id(), spec, spec.mode(), 1)) {
          if (use.scope() == VolumeUse.Scope.SINGLE || use.scope() == VolumeUse.Scope.COMMON) {
            all.computeIfAbsent(use.name(), _ -> new ArrayList<>())
                .add(new Sharer(spec, use.pins()));
          }
        }
      }
      sharers = all;
    }
    return sharers.getOrDefault(name, List.of());
  }

  /**
   * Returns a volume to which a task must not write yet, because its predecessor may still be
   * writing to it on the node. Predecessors are the other tasks of the same service, unless its
   * replicas share the volume, and the tasks of services that are being removed, such as an earlier
   * deployment of the same stack.
   */
  Optional<String> findVolumeInUse(Task task, Node node, List<String> volumes) {
    List<String> written = writtenVolumes(task).stream().filter(volumes::contains).toList();
    List<String> exclusive =
        VolumeUse.of(state, task).stream()
            .filter(use -> use.isExclusive() && written.contains(use.name()))
            .map(VolumeUse::name)
            .toList();
    return exclusive.stream()
        .filter(name -> assignedInPass.contains(new ServiceVolume(task.service(), name)))
        .findFirst()
        .or(() ->
            state
                .tasksOnNode(node.id())
                .filter(other -> other.occupiesNode() && isPredecessor(other, task))
                .flatMap(other ->
                    writtenVolumes(other).stream()
                        .filter(
                            (other.service().equals(task.service()) ? exclusive : written)
                                ::contains))
                .sorted()
                .findFirst());
  }

  private boolean isPredecessor(Task other, Task task) {
    return other.service().equals(task.service())
        || state.service(other.service()).filter(Service::isRemoving).isPresent();
  }

  private List<String> writtenVolumes(Task task) {
    return VolumeUse.of(state, task).stream()
        .filter(VolumeUse::writable)
        .map(VolumeUse::name)
        .toList();
  }

  /** Records that this pass assigned a task to a node and bound the given volumes to it. */
  void recordAssignment(Task task, Node node, List<String> volumes) {
    for (String name : volumes) {
      boundInPass.put(name, node);
      assignedInPass.add(new ServiceVolume(task.service(), name));
    }
  }
}
