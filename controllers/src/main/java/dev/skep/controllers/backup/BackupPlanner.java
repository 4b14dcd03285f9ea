package dev.skep.controllers.backup;

import dev.skep.api.Id;
import dev.skep.api.access.Deployers;
import dev.skep.api.model.BackupHook;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.BackupTargets;
import dev.skep.api.volume.VolumeOperation;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.controllers.backup.BackupGroups.HookedTask;
import dev.skep.controllers.backup.BackupObservation.CaptureStatus;
import dev.skep.controllers.backup.BackupObservation.CommandStatus;
import dev.skep.controllers.backup.BackupObservation.VolumeStatus;
import dev.skep.controllers.backup.BackupStep.Source;
import dev.skep.controllers.disruption.StopCause;
import dev.skep.controllers.disruption.StopTime;
import dev.skep.controllers.health.BudgetForecast;
import dev.skep.controllers.placement.PlacementCheck;
import dev.skep.controllers.slots.BudgetClaim;
import dev.skep.controllers.slots.VolumeDisruption;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next step of a backup run. Any leader can continue the run from the cluster state,
 * because it can repeat the observations. Volumes that wait do not delay the others.
 *
 * <p>restic reads a capture of the volumes that have a writer. The volumes of a {@linkplain
 * BackupGroups group} are captured in one step, so that they are consistent with each other. A
 * service that stops for the backup starts again after that step. If there is no capture, restic
 * reads the volume in place, and the snapshot is consistent only if nothing can write to it.
 *
 * <p>A snapshot is marked as complete only after its result has been committed. That commit proves
 * that the run, and a hold that it still had, lasted until restic had read all files.
 */
public final class BackupPlanner {
  /** The error of a volume whose hold expired. */
  public static final String DOWNTIME_EXCEEDED =
      "the allowed downtime has ended; check the connection to the repository, or increase 'x-skep.backup.timeout' of its service and the backup's 'timeout'";

  private final ClusterState state;
  private final ScheduledBackup backup;
  private final BackupObservation observed;
  private final List<String> pending;
  private final Map<Id, BackupGroups> groupsByNode = new HashMap<>();

  /** A backup that waits for a command, and the time between its scheduled runs. */
  private record DelayedBackup(String name, Duration interval) {}

  private BackupPlanner(ClusterState state, ScheduledBackup backup, BackupObservation observed) {
    this.state = state;
    this.backup = backup;
    this.observed = observed;
    pending = BackupTargets.pending(state, backup);
  }

  /** Returns the next step of the backup's run in progress. */
  public static BackupStep next(
      ClusterState state, ScheduledBackup backup, BackupObservation observed) {
    return new BackupPlanner(state, backup, observed).plan();
  }

  private BackupStep plan() {
    List<Volume> held = heldVolumes(state, backup);
    if (!held.isEmpty()) {
      return saveHeld(held);
    }
    List<String> captured = pending.stream().filter(this::isCaptured).toList();
    if (!captured.isEmpty() && !isReserved(captured)) {
      Node node = BackupTargets.locate(state, captured.getFirst()).getFirst();
      return new BackupStep.Save(captured, node, Source.CAPTURE, Optional.empty(), "");
    }
    List<SavedSnapshot> unmarked = backup.unmarked();
    if (!unmarked.isEmpty()) {
      Id node = unmarked.getFirst().node();
      return new BackupStep.MarkComplete(
          unmarked.stream().filter(it -> it.node().equals(node)).toList(), node);
    }
    // Another inspection would replace the latest one, so the step for its volumes comes first.
    List<String> inspected = pending.stream().filter(observed.volumes()::containsKey).toList();
    return (inspected.isEmpty() ? pending : inspected)
        .stream()
            .map(this::prepare)
            .min(Comparator.comparingInt(this::rank))
            .orElseGet(this::prune);
  }

  /** Ranks the steps by how much their duration depends on a service. The lowest comes first. */
  private int rank(BackupStep step) {
    return switch (step) {
      // A prepared capture becomes outdated while other volumes are saved.
      case BackupStep.Stop stop when stop.targets().stream().allMatch(this::isPrepared) -> -1;
      case BackupStep.Prepare _, BackupStep.Stop _ -> 1;
      case BackupStep.RunCommand _ -> 2;
      case BackupStep.Fail fail when fail.temporary() -> 3;
      case BackupStep.Wait _ -> 4;
      default -> 0;
    };
  }

  private BackupStep saveHeld(List<Volume> held) {
    List<String> next = held.stream().map(Volume::name).toList();
    for (String volume : next) {
      Optional<String> problem = BackupTargets.findProblem(state, volume);
      if (problem.isPresent()) {
        return new BackupStep.Fail(List.of(volume), problem.get(), false);
      }
    }
    if (next.stream().allMatch(this::isCaptured)) {
      return new BackupStep.Start(next);
    }
    Node node = BackupTargets.locate(state, next.getFirst()).getFirst();
    // A service can be scaled up before its task is stopped.
    Optional<String> writer = findUnstoppableWriter(node, next);
    if (writer.isPresent()) {
      return new BackupStep.Fail(next, writer.get(), false);
    }
    return conflictingTasks(node, next).findAny().isPresent() || isReserved(next)
        ? new BackupStep.Wait(next)
        : save(node, next, Optional.of(expiryOf(held.getFirst())));
  }

  private BackupStep save(Node node, List<String> volumes, Optional<Instant> heldUntil) {
    for (String volume : volumes) {
      @Nullable VolumeStatus status = observed.volumes().get(volume);
      if (status == null) {
        return new BackupStep.Inspect(volumes, node);
      } else if (status.stored().filter(it -> !it.incomplete()).isEmpty()) {
        // The engine would create a missing volume, and the snapshot would be empty.
        return new BackupStep.Fail(List.of(volume), BackupTargets.describeMissing(node), false);
      } else if (!status.writers().isEmpty()
          && (heldUntil.isPresent() || groups(node).expectsNoWriter(volume))) {
        // The cluster state does not show the container of an orphaned task, which runs until its
        // node has reconnected and stopped it.
        return new BackupStep.Fail(
            volumes,
            "container %s still writes to volume %s; run the backup again after it has stopped"
                .formatted(status.writers().getFirst(), volume),
            true);
      }
    }
    return heldUntil.isPresent()
        ? saveStopped(node, volumes, heldUntil)
        : saveRunning(node, volumes);
  }

  private BackupStep saveStopped(Node node, List<String> volumes, Optional<Instant> heldUntil) {
    Optional<String> error = findCaptureError(volumes);
    if (error.isEmpty() && volumes.stream().allMatch(groups(node)::allowsCapture)) {
      return new BackupStep.Capture(volumes, node, groups(node).maxPause(volumes));
    }
    Source source = volumes.stream().anyMatch(this::hasContainer) ? Source.LIVE : Source.IDLE;
    return new BackupStep.Save(volumes, node, source, heldUntil, error.orElse(""));
  }

  /** Plans the volumes that need a capture first. The others follow once those have a result. */
  private BackupStep saveRunning(Node node, List<String> volumes) {
    List<String> written =
        volumes.stream()
            .filter(name ->
                groups(node).hasWriter(name)
                    || hasContainer(name)
                    || observed.captures().containsKey(name))
            .toList();
    List<String> wanted = written.stream().filter(groups(node)::allowsCapture).toList();
    if (written.isEmpty()) {
      return new BackupStep.Save(volumes, node, Source.IDLE, Optional.empty(), "");
    } else if (wanted.isEmpty()) {
      return new BackupStep.Save(written, node, Source.LIVE, Optional.empty(), "");
    }
    List<Task> members = VolumeDisruption.frozenTasks(state, node.id(), wanted);
    // The long copy is a separate step, so that the budget is asked shortly before the freeze.
    boolean prepares = !members.isEmpty() && !wanted.stream().allMatch(this::isPrepared);
    return findCaptureError(wanted)
        .or(() -> findBudgetBlock(members))
        .<BackupStep>map(
            error -> new BackupStep.Save(wanted, node, Source.LIVE, Optional.empty(), error))
        .orElseGet(() ->
            prepares
                ? new BackupStep.Prepare(wanted, node)
                : new BackupStep.Capture(wanted, node, groups(node).maxPause(wanted)));
  }

  /** Returns whether the inspection has found a container that may write to a volume. */
  private boolean hasContainer(String volume) {
    VolumeStatus status = Objects.requireNonNull(observed.volumes().get(volume));
    return status.standalone() || !status.writers().isEmpty();
  }

  /** A capture no longer counts after a restore or a failover has bound other data. */
  private boolean isCaptured(String volume) {
    return observed.captures().get(volume) instanceof CaptureStatus.Taken taken
        && BackupTargets.findProblem(state, volume).isEmpty()
        && taken.equals(
            CaptureStatus.Taken.of(
                state, volume, BackupTargets.locate(state, volume).getFirst().id()));
  }

  private boolean isPrepared(String volume) {
    return observed.captures().get(volume) instanceof CaptureStatus.Prepared;
  }

  private boolean isReserved(List<String> volumes) {
    return volumes.stream().anyMatch(observed.reserved()::contains);
  }

  private Optional<String> findCaptureError(List<String> volumes) {
    return volumes.stream()
        .flatMap(name ->
            observed.captures().get(name) instanceof CaptureStatus.Failed(String error)
                ? Stream.of(error)
                : Stream.empty())
        .findFirst();
  }

  private BackupGroups groups(Node node) {
    return groupsByNode.computeIfAbsent(node.id(), _ -> new BackupGroups(state, node, pending));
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
    return held.holdExpiry().orElseThrow();
  }

  /**
   * A directory can be a different repository on each node, so each node prunes its own targets.
   */
  private BackupStep prune() {
    List<SavedSnapshot> saved = backup.unpruned();
    if (saved.isEmpty()) {
      return new BackupStep.Wait(List.of());
    }
    Id node = saved.getLast().node();
    return new BackupStep.Prune(
        saved.stream()
            .filter(it -> !backup.spec().repository().isDirectory() || node.equals(it.node()))
            .toList(),
        node);
  }

  /** Plans a pending target, and the other volumes of its group. */
  private BackupStep prepare(String target) {
    Optional<String> problem = BackupTargets.findProblem(state, target);
    if (problem.isPresent()) {
      return new BackupStep.Fail(List.of(target), problem.get(), false);
    } else if (target.equals(ScheduledBackup.CLUSTER_TARGET)) {
      return new BackupStep.SaveCluster(List.of(target));
    }
    Node node = BackupTargets.locate(state, target).getFirst();
    List<String> group = groups(node).of(target);
    if (group.stream().anyMatch(name -> VolumeOperation.findRestore(state, name).isPresent())) {
      return new BackupStep.Fail(group, "a restore is in progress", false);
    } else if (group.stream()
            .flatMap(name -> state.volumeByName(name).stream())
            .anyMatch(Volume::isHeld)
        || isReserved(group)) {
      // The hold or capture of another backup can last much longer than the retries of a failure.
      return new BackupStep.Wait(group);
    }
    Optional<Duration> downtime = groups(node).downtime(group);
    Optional<String> obstacle = findObstacle(node, group, downtime.isPresent());
    if (obstacle.isPresent()) {
      return new BackupStep.Fail(group, obstacle.get(), true);
    }
    return findBudgetStep(node, group, downtime.isPresent())
        .or(() ->
            groups(node)
                .users(group)
                .flatMap(user -> findCommandStep(node, user, group).stream())
                .findFirst())
        .or(() ->
            downtime.map(limit ->
                stop(
                    node,
                    group,
                    limit.plus(StopTime.allowed(state, conflictingTasks(node, group))))))
        .orElseGet(() -> save(node, group, Optional.empty()));
  }

  /**
   * Waits for a budget that can recover automatically. Otherwise, a stop fails, and a freeze counts
   * as a failed capture, so that the files of the remaining members are still saved.
   */
  private Optional<BackupStep> findBudgetStep(Node node, List<String> group, boolean stops) {
    List<Task> members =
        stops
            ? VolumeDisruption.stoppedTasks(state, node.id(), group)
            : VolumeDisruption.frozenTasks(
                state, node.id(), group.stream().filter(groups(node)::allowsCapture).toList());
    Optional<String> block = findBudgetBlock(members);
    if (block.isEmpty()) {
      return Optional.empty();
    } else if (new BudgetForecast(state, state.time()).findObstacle(members).isEmpty()) {
      return Optional.of(new BackupStep.Wait(group, block.get()));
    }
    return stops ? Optional.of(new BackupStep.Fail(group, block.get(), false)) : Optional.empty();
  }

  private Optional<String> findBudgetBlock(List<Task> members) {
    return new BudgetClaim(state)
        .tryStop(StopCause.Backup.of(backup), members)
        .map(reason ->
            "%s; to interrupt the tasks anyway, run 'skep backup run --ignore-budget %s'"
                .formatted(reason.message(), backup.meta().name()));
  }

  /** A service that does not stop must leave time for the volumes after it. */
  private BackupStep stop(Node node, List<String> group, Duration downtime) {
    if (findCaptureError(group).isEmpty()
        && group.stream().allMatch(groups(node)::allowsCapture)
        && !group.stream().allMatch(this::isPrepared)) {
      return new BackupStep.Prepare(group, node);
    }
    Duration share = backup.spec().timeout().dividedBy(2);
    return new BackupStep.Stop(
        group,
        node,
        group.size() < pending.size() && share.compareTo(downtime) < 0 ? share : downtime);
  }

  /**
   * Returns the next step for a task's command, or empty if it has none or it has succeeded. A
   * failure affects only the volumes that the task mounts.
   */
  private Optional<BackupStep> findCommandStep(Node node, HookedTask user, List<String> group) {
    if (user.task().isEmpty() || user.hook().command().isEmpty()) {
      return Optional.empty();
    }
    List<String> volumes = group.stream().filter(user.volumes()::contains).toList();
    Task task = user.task().get();
    Task.@Nullable ContainerStatus container = task.status().container();
    if (task.state() != TaskState.RUNNING || container == null) {
      return Optional.of(
          new BackupStep.Fail(
              volumes,
              "cannot run the backup command, because service %1$s is not running; see 'skep service ps %1$s'"
                  .formatted(user.service()),
              true));
    }
    String prefix = "the backup command of service " + user.service();
    Optional<DelayedBackup> delayed =
        findDelayedBackup(user).filter(it -> it.interval().compareTo(user.hook().timeout()) < 0);
    Duration timeout = delayed.map(DelayedBackup::interval).orElse(user.hook().timeout());

    Optional<String> exceeded = findExceededLimit(task, user.hook());
    if (exceeded.isPresent()) {
      String message =
          "%s cannot run in a task of an earlier spec, in which %s; complete the service's update"
              .formatted(prefix, exceeded.get());
      return Optional.of(new BackupStep.Fail(volumes, message, false));
    }
    return Optional.ofNullable(
        switch (observed.commands().get(container.id())) {
          case null ->
              new BackupStep.RunCommand(
                  volumes,
                  node,
                  container.id(),
                  user.hook().withTimeout(timeout),
                  commandDeadline());
          case CommandStatus.Running _ -> new BackupStep.Wait(group);
          case CommandStatus.Failed failed ->
              new BackupStep.Fail(
                  volumes, prefix + " failed: " + failed.error(), failed.temporary());
          case CommandStatus.Exited(int code) ->
              code == 0
                  ? null
                  : new BackupStep.Fail(
                      volumes, prefix + describeExit(code, user.service(), delayed), false);
        });
  }

  /**
   * Returns the most frequent backup whose other volumes wait for a task's command, because runs of
   * one repository do not overlap. The command may last at most one interval of that backup.
   */
  private Optional<DelayedBackup> findDelayedBackup(HookedTask user) {
    Instant start = backup.running().map(JobHistory.Run::startedAt).orElseThrow();
    return state
        .backups()
        .filter(it -> it.spec().repository().url().equals(backup.spec().repository().url()))
        .filter(it -> !user.volumes().containsAll(BackupTargets.of(state, it.spec())))
        .flatMap(it ->
            it.spec().job().schedule().stream()
                .filter(schedule -> schedule.next(start).isBefore(Instant.MAX))
                .map(schedule -> {
                  Instant due = schedule.next(start);
                  return new DelayedBackup(
                      it.meta().name(), Duration.between(due, schedule.next(due)));
                }))
        .min(Comparator.comparing(DelayedBackup::interval).thenComparing(DelayedBackup::name));
  }

  /** A new command must not give a deployer the old container that it may not enter with exec. */
  private Optional<String> findExceededLimit(Task task, BackupHook hook) {
    return state
        .serviceRevision(task.revision())
        .map(ServiceRevision::spec)
        .filter(spec -> !hook.equals(spec.backup()))
        .flatMap(spec ->
            Deployers.of(state, state.service(task.service()).orElseThrow())
                .findExceededLimit(spec));
  }

  /** Reserves a tenth of the run's time, so that the run can report a command that hangs. */
  private Instant commandDeadline() {
    Duration timeout = backup.spec().timeout();
    return backup
        .running()
        .map(JobHistory.Run::startedAt)
        .orElseThrow()
        .plus(timeout.minus(timeout.dividedBy(10)));
  }

  /** The output is not reported, because it can contain credentials or data. */
  private static String describeExit(int code, String service, Optional<DelayedBackup> delayed) {
    return switch (code) {
      case CommandStatus.Exited.TIMED_OUT ->
          delayed
              .map(it ->
                  " timed out after one interval of backup %s, whose other volumes wait for it; if it needs more time, save its volumes in a separate repository"
                      .formatted(it.name()))
              .orElse(" timed out; increase 'x-skep.backup.timeout' and the backup's 'timeout'");
      case BackupHook.NO_PIPEFAIL ->
          " has a pipeline, but the image's shell cannot detect a failure in it; write to a file instead of a pipe, or install bash";
      default ->
          " exited with code %d; to see its output, run it with 'skep exec %s'"
              .formatted(code, service);
    };
  }

  private Optional<String> findObstacle(Node node, List<String> group, boolean stops) {
    return group.stream()
        .flatMap(name -> state.volumeByName(name).stream())
        .filter(Volume::blocksTasks)
        .map(volume -> "volume " + volume.name() + " is " + volume.activity())
        .findFirst()
        .or(() -> findUnconfirmedCopy(node, group))
        .or(() -> findUnstoppableWriter(node, group).filter(_ -> stops))
        .or(() ->
            conflictingTasks(node, group)
                .filter(task -> stops && task.shouldRun())
                .flatMap(task -> findReasonNotToStop(node, task).stream())
                .sorted()
                .findFirst());
  }

  /** The snapshot of an outdated copy would be the latest one, although it lacks later writes. */
  private Optional<String> findUnconfirmedCopy(Node node, List<String> group) {
    return VolumeRecovery.findAwaitedNode(state, group, node.id())
        .map(awaited -> ReasonCode.VOLUME_BINDING_UNCONFIRMED.of(awaited.meta().name()).message());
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
