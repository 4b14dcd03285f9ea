package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.simulation.SimEngine.Container;
import dev.skep.simulation.SimEngine.Phase;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that no task runs without its data, and that a service never has two containers that write
 * to the same pinned volume, unless its replicas share it. The location of the data is taken from
 * the containers that actually ran, not from the bindings. Only an operator's move or release, or a
 * prune, changes it.
 */
final class VolumeInvariant implements Invariant {
  /** The name of the host that has each volume's data, by volume name. */
  private final Map<String, String> dataHosts = new HashMap<>();

  /** The volume of each task that had to stay with its data when it was assigned, by task ID. */
  private final Map<Id, Mount> pinnedTasks = new HashMap<>();

  /** The services whose replicas have been allowed to write to a volume together. */
  private final Set<Id> sharingServices = new HashSet<>();

  /** The node of each of those tasks. A restored cluster state can assign a task a second time. */
  private final Map<Id, Id> nodes = new HashMap<>();

  /** The node that has reported the deletion of each bound volume, by volume name. */
  private final Map<String, Id> deletedVolumes = new HashMap<>();

  /** The hosts on which a user has deleted a volume since a task last ran with it, by its name. */
  private final Map<String, Set<String>> deletedOn = new HashMap<>();

  /** Returns a task's first mount with the slot number expanded. */
  static Optional<Mount> mountOf(List<Mount> mounts, int slot) {
    return mounts.stream()
        .filter(mount -> mount.type() == Mount.Type.VOLUME)
        .findFirst()
        .filter(mount -> !mount.source().isEmpty())
        .filter(mount -> slot > 0 || !mount.source().contains(SpecGenerator.SLOT))
        .map(mount -> mount.withSource(mount.source().replace(SpecGenerator.SLOT, "" + slot)));
  }

  /** Returns the mount of a task, unless each node of its service has its own copy. */
  static Optional<Mount> pinnedMount(Task task, ClusterState state) {
    List<Mount> mounts =
        state.serviceRevision(task.revision()).stream()
            .flatMap(revision -> revision.spec().task().container().mounts().stream())
            .toList();
    boolean single =
        switch (state.spec(task.service()).map(ServiceSpec::mode).orElse(new Mode.Global())) {
          case Mode.Replicated replicated -> replicated.replicas() <= 1;
          case Mode.ReplicatedJob job -> job.totalCompletions() <= 1;
          case Mode.Global _, Mode.GlobalJob _ -> false;
        };
    return mountOf(mounts, task.slot())
        .filter(mount ->
            single
                || isShared(task, mount, state)
                || mounts.getFirst().source().contains(SpecGenerator.SLOT));
  }

  /** Returns whether the task's spec or the current one asks for one copy of a mount's volume. */
  private static boolean isShared(Task task, Mount mount, ClusterState state) {
    return Stream.concat(
            state.serviceRevision(task.revision()).map(ServiceRevision::spec).stream(),
            state.spec(task.service()).stream())
        .filter(ServiceSpec::sharesVolumes)
        .flatMap(spec -> spec.task().container().mounts().stream())
        .anyMatch(it -> it.source().equals(mount.source()));
  }

  /** Returns whether a task's node has the volume that the task must stay with. */
  static boolean isPinnedToItsNode(Task task, ClusterState state) {
    return binding(task, state)
        .map(Volume::node)
        .filter(node -> node.equals(task.node()))
        .isPresent();
  }

  /** Returns the volume of a task's {@link #pinnedMount}, if the cluster knows it. */
  static Optional<Volume> binding(Task task, ClusterState state) {
    return pinnedMount(task, state).flatMap(mount -> state.volumeByName(mount.source()));
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      // A restore recreates the volume before the node reports it.
      if (change instanceof Change.Updated(ScheduledBackup before, ScheduledBackup after)) {
        before
            .activeRestores()
            .filter(restore ->
                after.restores().stream()
                    .anyMatch(now ->
                        now.id().equals(restore.id())
                            && now.phase() == VolumeRestore.Phase.SUCCEEDED))
            .forEach(restore -> deletedVolumes.remove(restore.volume()));
      }
      switch (change) {
        case Change.Updated(Task before, Task after)
            when before.node() == null && after.node() != null ->
            pinnedMount(after, commit.planned().orElseThrow().baseState())
                .filter(mount -> !mount.readOnly())
                .ifPresent(mount -> {
                  if (isShared(after, mount, commit.planned().orElseThrow().baseState())) {
                    sharingServices.add(after.service());
                  }
                  onAssigned(after, mount);
                });
        // A user can delete a copy just before the commit of a move that binds it.
        case Change.Deleted(Volume volume)
            when !volume.stamped()
                && deletedOn.getOrDefault(volume.name(), Set.of()).contains(volume.hostname()) ->
            dataHosts.remove(volume.name(), volume.hostname());
        case Change.Updated(Node before, Node after) -> onInventory(before, after, commit);
        case Change.Updated(Task before, Task after) when after.state() == TaskState.ORPHANED -> {
          if (after.desired() == TaskState.REMOVE || !isPinnedToItsNode(before, commit.before())) {
            pinnedTasks.remove(after.id());
          }
        }
        case Change.Deleted(Task task) -> {
          if (!task.occupiesNode() || !isPinnedToItsNode(task, commit.before())) {
            pinnedTasks.remove(task.id());
          }
        }
        case Change.Updated(Volume before, Volume after) when isByOperator(before, after, commit) ->
            relocate(after);
        case Change.Created(Volume volume) when commit.planned().isEmpty() -> relocate(volume);
        default -> {}
      }
    }
    // A release, a move or a takeover ends the wait.
    deletedVolumes
        .entrySet()
        .removeIf(deleted ->
            !commit
                .after()
                .volumeByName(deleted.getKey())
                .map(Volume::node)
                .equals(Optional.of(deleted.getValue())));
  }

  /** {@link ClusterRestoreInvariant} checks the data of the first tasks after a restore. */
  @Override
  public void onClusterRestored(ClusterState lost, ClusterState restored) {
    dataHosts.clear();
    pinnedTasks.clear();
    deletedVolumes.clear();
  }

  private void onAssigned(Task task, Mount mount) {
    if (deletedVolumes.containsKey(mount.source())) {
      throw new InvariantViolation(
          "no task is assigned to a deleted volume",
          "volume %s is deleted: %s".formatted(mount.source(), TraceFormatter.describe(task)));
    }
    pinnedTasks.put(task.id(), mount);
    nodes.put(task.id(), Objects.requireNonNull(task.node()));
  }

  private void onInventory(Node before, Node after, Commit commit) {
    commit
        .after()
        .volumes()
        .filter(volume -> after.id().equals(volume.node()))
        .map(Volume::name)
        .forEach(name -> {
          if (after.description().hasLocalVolume(name)) {
            deletedVolumes.remove(name);
          } else if (before.description().hasLocalVolume(name)) {
            deletedVolumes.put(name, after.id());
          }
        });
  }

  @Override
  public void onVolumeDeleted(SimHost host, SimVolume volume) {
    dataHosts.remove(volume.name, host.name());
    deletedOn.computeIfAbsent(volume.name, _ -> new HashSet<>()).add(host.name());
  }

  @Override
  public void onVolumeOpened(SimVolume volume) {
    deletedOn.remove(volume.name);
  }

  private static boolean isByOperator(Volume before, Volume after, Commit commit) {
    boolean reportedByNode =
        commit.committed().changes().stream().anyMatch(change -> change.resource() instanceof Task);
    return commit.planned().isEmpty()
        && !reportedByNode
        && !before.hostname().equals(after.hostname());
  }

  private void relocate(Volume volume) {
    pinnedTasks.values().removeIf(mount -> mount.source().equals(volume.name()));
    dataHosts.compute(volume.name(), (_, _) -> volume.node() == null ? null : volume.hostname());
  }

  @Override
  public void checkContainers(ClusterState state, List<SimHost> hosts) {
    Map<List<Object>, Id> writers = new HashMap<>();
    for (SimHost host : hosts) {
      for (Container container : host.engine().containers()) {
        Id task = container.task().id();
        @Nullable Mount mount = pinnedTasks.get(task);
        if (mount == null
            || container.phase() != Phase.RUNNING
            || !container.task().node().equals(nodes.get(task))) {
          continue;
        }
        String volume = mount.source();
        String dataHost = dataHosts.computeIfAbsent(volume, _ -> host.name());
        if (!dataHost.equals(host.name())) {
          throw new InvariantViolation(
              "no task runs without its data",
              "%s runs on %s, but volume %s is on %s"
                  .formatted(task, host.name(), volume, dataHost));
        }
        @Nullable Id other = writers.put(List.of(container.task().service(), volume), task);
        if (other != null && !sharingServices.contains(container.task().service())) {
          throw new InvariantViolation(
              "a service has only one writer for a pinned volume",
              "%s and %s both write to volume %s".formatted(task, other, volume));
        }
      }
    }
  }

  @Override
  public void checkConvergence(SimWorld world, Consumer<String> problem) {
    ClusterState state = world.consensus().state();
    for (Task task : state.tasks().filter(t -> t.state() == TaskState.RUNNING).toList()) {
      Optional<Volume> bound = binding(task, state).filter(volume -> volume.node() != null);
      boolean writes = pinnedMount(task, state).filter(mount -> !mount.readOnly()).isPresent();
      if ((writes || bound.isPresent()) && !isPinnedToItsNode(task, state)) {
        problem.accept("the volume is not bound to the node of " + TraceFormatter.describe(task));
      }
      if (bound.map(Volume::move).filter(Volume.Move::stopsTasks).isPresent()) {
        problem.accept("a volume that is being moved is used by " + TraceFormatter.describe(task));
      }
    }
    for (Volume volume :
        state.volumes().filter(v -> v.node() != null && v.move() == null).toList()) {
      world.hosts().stream()
          .filter(host -> host.name().equals(volume.hostname()) && host.isMember())
          .filter(
              host -> state.node(host.node()).isPresent() && host.engine().hasVolume(volume.name()))
          .filter(host -> !host.node().equals(volume.node()))
          .forEach(
              host -> problem.accept(host.name() + " has not taken over volume " + volume.name()));
    }
  }
}
