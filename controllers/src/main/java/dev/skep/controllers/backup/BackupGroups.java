package dev.skep.controllers.backup;

import dev.skep.api.model.BackupHook;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.BackupTargets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Determines which volumes of one node are saved together, and which settings apply to them. */
final class BackupGroups {
  private final ClusterState state;
  private final Node node;
  private final List<String> pending;
  private final List<Service> hookedServices;
  private final List<HookedTask> hooked;

  /** The volumes that each of the node's tasks can write to. */
  private final List<List<String>> written;

  /**
   * A task of a service that has a hook. The task is empty if it is stopping or the service has
   * none.
   */
  record HookedTask(String service, BackupHook hook, List<String> volumes, Optional<Task> task) {}

  /** Creates the groups of the targets that have no result yet. */
  BackupGroups(ClusterState state, Node node, List<String> pending) {
    this.state = state;
    this.node = node;
    this.pending = pending;
    hookedServices =
        state
            .activeServices()
            .filter(service -> state.spec(service.id()).orElseThrow().backup() != null)
            .sorted(Comparator.comparing(Service::id))
            .toList();
    hooked = hookedServices.stream().flatMap(this::hookedTasks).toList();
    written =
        state
            .tasksOnNode(node.id())
            .filter(Task::occupiesNode)
            .sorted(Comparator.comparing(Task::id))
            .map(task -> writable(VolumeUse.of(state, task)))
            .filter(names -> !names.isEmpty())
            .toList();
  }

  /**
   * Returns a target, followed by the pending volumes that are linked to it by a task that has a
   * hook or writes to both. Only hooks link the volumes of a stop, so that no other service stops.
   */
  List<String> of(String target) {
    List<String> linked = linkedByHooks(target);
    return downtime(linked).isPresent()
        ? linked
        : linked(
            target,
            Stream.concat(hooked.stream().map(HookedTask::volumes), written.stream()).toList(),
            name -> downtime(linkedByHooks(name)).isEmpty());
  }

  private List<String> linkedByHooks(String target) {
    return linked(target, hooked.stream().map(HookedTask::volumes).toList(), _ -> true);
  }

  private List<String> linked(String target, List<List<String>> links, Predicate<String> allowed) {
    List<String> group = new ArrayList<>(List.of(target));
    for (int i = 0; i < group.size(); i++) {
      for (List<String> link : links) {
        if (link.contains(group.get(i))) {
          group.addAll(
              link.stream()
                  .filter(name -> !group.contains(name) && pending.contains(name))
                  .filter(name -> BackupTargets.locate(state, name).equals(List.of(node)))
                  .filter(name -> BackupTargets.findProblem(state, name).isEmpty())
                  .filter(allowed)
                  .toList());
        }
      }
    }
    return group;
  }

  /** Returns the tasks that have a hook and mount one of the volumes. */
  Stream<HookedTask> users(List<String> volumes) {
    return hooked.stream().filter(user -> user.volumes().stream().anyMatch(volumes::contains));
  }

  /** Returns the time for which the volumes' tasks may stop, or empty if they keep running. */
  Optional<Duration> downtime(List<String> volumes) {
    return users(volumes)
        .map(HookedTask::hook)
        .filter(BackupHook::stop)
        .map(BackupHook::timeout)
        .min(Comparator.naturalOrder());
  }

  /** Returns whether the cluster state has a task that can write to a volume. */
  boolean hasWriter(String volume) {
    return written.stream().anyMatch(names -> names.contains(volume));
  }

  /** Returns whether a service stops for the volume's backups, and has no task that uses it. */
  boolean expectsNoWriter(String volume) {
    return !hasWriter(volume) && hooksOfWriters(volume).anyMatch(BackupHook::stop);
  }

  /** Returns false if a service that writes to the volume has opted out of captures. */
  boolean allowsCapture(String volume) {
    return hooksOfWriters(volume).allMatch(BackupHook::capture);
  }

  /** Returns the lowest limit among the hooks of the services that write to the volumes. */
  Duration maxPause(List<String> volumes) {
    return volumes.stream()
        .flatMap(this::hooksOfWriters)
        .map(BackupHook::maxPause)
        .min(Comparator.naturalOrder())
        .orElse(BackupHook.DEFAULT_MAX_PAUSE);
  }

  /** This depends only on the specs, so the result does not change while the tasks are stopped. */
  private Stream<BackupHook> hooksOfWriters(String volume) {
    return hookedServices.stream()
        .flatMap(service -> {
          ServiceSpec spec = state.spec(service.id()).orElseThrow();
          boolean writes =
              VolumeUse.slotOf(service.id(), spec, volume).stream()
                  .anyMatch(slot ->
                      writable(VolumeUse.of(service.id(), spec, spec.mode(), slot))
                          .contains(volume));
          return writes ? Stream.ofNullable(spec.backup()) : Stream.empty();
        });
  }

  private static List<String> writable(List<VolumeUse> uses) {
    return uses.stream().filter(VolumeUse::writable).map(VolumeUse::name).toList();
  }

  private Stream<HookedTask> hookedTasks(Service service) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    BackupHook hook = Objects.requireNonNull(spec.backup());
    List<HookedTask> tasks =
        state
            .tasksOfService(service.id())
            .filter(task -> task.shouldRun() || task.occupiesNode())
            .filter(task -> task.node() == null || node.id().equals(task.node()))
            .sorted(Comparator.comparing(Task::id))
            .map(task ->
                new HookedTask(
                    spec.name(),
                    hook,
                    names(VolumeUse.of(state, task)),
                    Optional.of(task).filter(Task::shouldRun)))
            .toList();
    return tasks.isEmpty()
        ? Stream.of(
            new HookedTask(
                spec.name(),
                hook,
                names(VolumeUse.of(service.id(), spec, spec.mode(), 1)),
                Optional.empty()))
        : tasks.stream();
  }

  private static List<String> names(List<VolumeUse> uses) {
    return uses.stream().map(VolumeUse::name).toList();
  }
}
