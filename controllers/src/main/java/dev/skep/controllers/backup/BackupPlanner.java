package dev.skep.controllers.backup;

import dev.skep.api.Id;
import dev.skep.api.model.BackupHook;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ScheduledBackup.Result;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.Volume;
import dev.skep.api.state.BackupTargets;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.placement.PlacementCheck;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next step of a backup run from the cluster state alone, so that any leader can
 * continue the run. The volumes of a task that has a {@link BackupHook} are saved in one step, so
 * that they are consistent with each other.
 */
public final class BackupPlanner {
  /** The error of a volume whose hold expired. */
  public static final String DOWNTIME_EXCEEDED =
      "the allowed downtime has ended; check the connection to the repository, or increase 'x-skep.backup.timeout' of its service";

  private final ClusterState state;
  private final ScheduledBackup backup;

  /**
   * A task of a service that has a hook. The task is empty if it is stopping or the service has
   * none.
   */
  private record HookedTask(
      String service, BackupHook hook, List<String> volumes, Optional<Task> task) {}

  private BackupPlanner(ClusterState state, ScheduledBackup backup) {
    this.state = state;
    this.backup = backup;
  }

  /** Returns the next step of the backup's run in progress. */
  public static BackupStep next(ClusterState state, ScheduledBackup backup) {
    return new BackupPlanner(state, backup).plan();
  }

  private BackupStep plan() {
    List<String> pending = BackupTargets.pending(state, backup);
    List<Volume> held = heldVolumes(state, backup);
    if (held.isEmpty() && pending.isEmpty()) {
      return prune();
    }
    List<String> next =
        held.isEmpty() ? pending.subList(0, 1) : held.stream().map(Volume::name).toList();
    Optional<String> problem = BackupTargets.findProblem(state, next.getFirst());
    if (problem.isPresent()) {
      return new BackupStep.Fail(next, problem.get(), false);
    } else if (next.contains(ScheduledBackup.CLUSTER_TARGET)) {
      return new BackupStep.SaveCluster(next);
    }
    Node node = BackupTargets.locate(state, next.getFirst()).getFirst();
    if (held.isEmpty()) {
      return prepare(
          node,
          pending.stream()
              .filter(name -> BackupTargets.locate(state, name).equals(List.of(node)))
              .toList());
    }
    // A service can be scaled up before its task is stopped.
    Optional<String> writer = findUnstoppableWriter(node, next);
    if (writer.isPresent()) {
      return new BackupStep.Fail(next, writer.get(), false);
    }
    return conflictingTasks(node, next).findAny().isPresent()
        ? new BackupStep.Wait(next)
        : new BackupStep.Save(next, node, List.of(), Optional.of(expiryOf(held.getFirst())));
  }

  /** Returns the volumes that the run holds and has no result for, sorted by name. */
  static List<Volume> heldVolumes(ClusterState state, ScheduledBackup backup) {
    return backup.runId().stream()
        .flatMap(run -> state.volumes().filter(volume -> volume.isHeldBy(run)))
        .filter(volume -> !backup.hasResult(volume.name()))
        .sorted(Comparator.comparing(Volume::name))
        .toList();
  }

  static Instant expiryOf(Volume held) {
    return Optional.ofNullable(held.hold()).map(Volume.Hold::until).orElseThrow();
  }

  /**
   * A directory can be a different repository on each node, so each node prunes its own targets.
   */
  private BackupStep prune() {
    List<Result> saved = backup.unpruned();
    if (saved.isEmpty()) {
      return new BackupStep.Wait(List.of());
    }
    Id node = Objects.requireNonNull(saved.getLast().node());
    return new BackupStep.Prune(
        saved.stream()
            .filter(it -> !backup.spec().repository().isDirectory() || node.equals(it.node()))
            .map(Result::target)
            .toList(),
        node);
  }

  /** Plans the first of a node's pending volumes, and the others that share a hook with it. */
  private BackupStep prepare(Node node, List<String> pending) {
    List<HookedTask> hooked =
        state
            .activeServices()
            .sorted(Comparator.comparing(Service::id))
            .flatMap(service -> hookedTasks(service, node))
            .toList();
    List<String> group = new ArrayList<>(pending.subList(0, 1));
    Set<HookedTask> users = new LinkedHashSet<>();
    for (int i = 0; i < group.size(); i++) {
      for (HookedTask user : hooked) {
        if (user.volumes().contains(group.get(i)) && users.add(user)) {
          group.addAll(
              user.volumes().stream()
                  .filter(name -> pending.contains(name) && !group.contains(name))
                  .toList());
        }
      }
    }
    if (state
        .backups()
        .flatMap(ScheduledBackup::activeRestores)
        .anyMatch(it -> group.contains(it.volume()))) {
      return new BackupStep.Fail(group, "a restore is in progress", false);
    } else if (group.stream()
        .flatMap(name -> state.volumeByName(name).stream())
        .anyMatch(volume -> volume.hold() != null)) {
      // The hold of another backup can last much longer than the retries of a failure.
      return new BackupStep.Wait(group);
    }
    Optional<Duration> downtime =
        users.stream()
            .map(HookedTask::hook)
            .filter(BackupHook::stop)
            .map(BackupHook::timeout)
            .min(Comparator.naturalOrder());
    Optional<String> obstacle = findObstacle(node, group, downtime.isPresent());
    return obstacle.isPresent()
        ? new BackupStep.Fail(group, obstacle.get(), true)
        : withCommands(node, group, users, downtime);
  }

  private static BackupStep withCommands(
      Node node, List<String> group, Set<HookedTask> users, Optional<Duration> downtime) {
    List<BackupStep.HookCall> commands = new ArrayList<>();
    for (HookedTask user : users) {
      if (user.task().isPresent() && !user.hook().command().isEmpty()) {
        Task task = user.task().get();
        Task.@Nullable ContainerStatus container = task.status().container();
        if (task.state() != TaskState.RUNNING || container == null) {
          return new BackupStep.Fail(
              group,
              "cannot run the backup command, because service %1$s is not running; see 'skep service ps %1$s'"
                  .formatted(user.service()),
              true);
        }
        commands.add(new BackupStep.HookCall(user.service(), container.id(), user.hook()));
      }
    }
    return downtime.isPresent()
        ? new BackupStep.Stop(group, node, commands, downtime.get())
        : new BackupStep.Save(group, node, commands, Optional.empty());
  }

  private Stream<HookedTask> hookedTasks(Service service, Node node) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    @Nullable BackupHook hook = spec.backup();
    if (hook == null) {
      return Stream.empty();
    }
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

  private Optional<String> findObstacle(Node node, List<String> group, boolean stops) {
    return group.stream()
        .flatMap(name -> state.volumeByName(name).stream())
        .filter(Volume::blocksTasks)
        .map(volume -> "volume " + volume.name() + " is " + volume.activity())
        .findFirst()
        .or(() -> findUnstoppableWriter(node, group).filter(_ -> stops))
        .or(() ->
            conflictingTasks(node, group)
                .filter(task -> stops && task.shouldRun())
                .flatMap(task -> findReasonNotToStop(node, task).stream())
                .sorted()
                .findFirst());
  }

  /** A hold stops only the tasks that follow the binding. */
  private Optional<String> findUnstoppableWriter(Node node, List<String> volumes) {
    return conflictingTasks(node, volumes)
        .filter(Task::shouldRun)
        .filter(task ->
            VolumeUse.of(state, task).stream()
                .noneMatch(use -> use.followsBinding() && volumes.contains(use.name())))
        .map(task -> state.spec(task.service()).orElseThrow().name())
        .sorted()
        .findFirst()
        .map(
            "service %s cannot be stopped, because it does not pin the volume; give each replica its own pinned volume, or remove 'x-skep.backup.stop'"
                ::formatted);
  }

  /** A backup stops a task only if its replacement can start, and no work is lost. */
  private Optional<String> findReasonNotToStop(Node node, Task task) {
    ServiceSpec spec = state.spec(task.service()).orElseThrow();
    String prefix = "service " + spec.name() + " was not stopped, because ";
    if (spec.isJob()) {
      return Optional.of(prefix + "it is a job that has not finished");
    } else if (!node.acceptsTasks()) {
      return Optional.of(
          prefix
              + "it could not start again until node "
              + node.meta().name()
              + " accepts new tasks");
    } else if (state
        .service(task.service())
        .map(Service::update)
        .filter(UpdateStatus::isInProgress)
        .isPresent()) {
      return Optional.of(prefix + "it is being updated");
    }
    return new PlacementCheck(state, task.service())
        .whyUnsatisfiable(task)
        .map(cause -> prefix + "it could not start again: " + cause);
  }

  private Stream<Task> conflictingTasks(Node node, List<String> volumes) {
    return state
        .tasksOnNode(node.id())
        .filter(Task::occupiesNode)
        .filter(task ->
            VolumeUse.of(state, task).stream()
                .anyMatch(use -> use.conflictsWithHold() && volumes.contains(use.name())));
  }
}
