package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.SlotKey;
import dev.skep.api.volume.Switchovers;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.controllers.placement.MoveTargets;
import dev.skep.controllers.placement.PlacementModel;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Volumes on one node that {@linkplain VolumeMoves#companions move together}, and their users.
 *
 * @param volumes the volumes, sorted by name
 * @param users the slots that follow their bindings, starting with the active ones
 */
record VolumeGroup(List<Volume> volumes, List<User> users) {
  /**
   * A slot of a service that follows the binding of a volume.
   *
   * @param volumes the names of all volumes that the slot follows, on any node
   * @param active whether the slot needs a running task now, unlike a scheduled job between two
   *     runs or a service that is scaled to 0
   */
  record User(Id service, SlotKey slot, ServiceSpec spec, List<String> volumes, boolean active) {}

  /** Returns the groups of the pinned volumes on a node, sorted by their first name. */
  static List<VolumeGroup> on(ClusterState state, Node node) {
    Comparator<Volume> byName = Comparator.comparing(Volume::name);
    List<Volume> bound =
        state
            .volumes()
            .filter(it -> node.id().equals(it.node()) && !SlotVolumes.isSlotVolume(it.name()))
            .sorted(byName)
            .toList();
    List<User> users =
        state
            .activeServices()
            .flatMap(service -> usersOf(state, service, bound))
            .distinct()
            .sorted(
                Comparator.comparing((User it) -> !it.active).thenComparing(it -> it.spec.name()))
            .toList();
    List<VolumeGroup> groups = new ArrayList<>();
    Set<String> grouped = new HashSet<>();
    for (Volume volume : bound) {
      if (!grouped.contains(volume.name())) {
        List<Volume> volumes =
            Stream.concat(
                    Stream.of(volume), VolumeMoves.companions(state, volume.name(), node).stream())
                .sorted(byName)
                .toList();
        List<String> names = volumes.stream().map(Volume::name).toList();
        grouped.addAll(names);
        groups.add(
            new VolumeGroup(
                volumes,
                users.stream().filter(it -> !Collections.disjoint(names, it.volumes)).toList()));
      }
    }
    return groups;
  }

  private static Stream<User> usersOf(ClusterState state, Service service, List<Volume> bound) {
    Id id = service.id();
    ServiceSpec spec = state.spec(id).orElseThrow();
    // During an update, a task can have other mounts than the spec.
    List<User> active =
        state
            .tasksOfService(id)
            .filter(task -> task.shouldRun() && !task.hasCompleted())
            .filter(task -> !spec.isJob() || !task.state().isTerminal())
            .map(task -> new User(id, task.slotKey(), spec, followed(state, spec, task), true))
            .toList();
    Stream<User> idle =
        bound.stream()
            .map(Volume::name)
            .filter(name -> active.stream().noneMatch(user -> user.volumes.contains(name)))
            .flatMapToInt(name -> VolumeUse.slotOf(id, spec, name).stream())
            .mapToObj(slot ->
                new User(
                    id,
                    SlotKey.numbered(slot),
                    spec,
                    followed(VolumeUse.of(id, spec, spec.mode(), slot).stream()),
                    false));
    return Stream.concat(active.stream(), idle);
  }

  private static List<String> followed(ClusterState state, ServiceSpec spec, Task task) {
    return followed(
        Stream.concat(
            VolumeUse.of(state, task).stream(),
            VolumeUse.of(task.service(), spec, spec.mode(), task.slot()).stream()));
  }

  private static List<String> followed(Stream<VolumeUse> uses) {
    return uses.filter(VolumeUse::followsBinding).map(VolumeUse::name).distinct().sorted().toList();
  }

  MoveTargets targetsIn(PlacementModel model) {
    return new MoveTargets(
        model,
        users.stream()
            .map(it -> new MoveTargets.User(it.service, it.slot, it.active))
            .distinct()
            .toList());
  }

  List<String> names() {
    return volumes.stream().map(Volume::name).toList();
  }

  List<String> services() {
    return users.stream().map(user -> user.spec.name()).distinct().sorted().toList();
  }

  /** Returns the nodes that have or receive a standby copy of one of the volumes. */
  List<Id> standbyNodes() {
    return volumes.stream()
        .flatMap(Switchovers::copies)
        .map(Standby.Copy::node)
        .distinct()
        .toList();
  }

  boolean isMoving() {
    return volumes.stream().anyMatch(Volume::isRelocating);
  }
}
