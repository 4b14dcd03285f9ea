package dev.skep.simulation;

import dev.skep.admission.volume.BackupAdmission;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.DivergedCopies;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.Switchovers;
import dev.skep.api.volume.VolumeAction;
import dev.skep.controllers.slots.VolumeDisruption;
import dev.skep.controllers.volume.CleanupPlanner;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Checks that a {@link VolumeCluster} recovers after the faults have stopped. First all operations
 * must end without a user. Then a user repairs the volumes, and all services must run again.
 */
final class VolumeRecoveryCheck {
  /** Time in milliseconds between two attempts of the user to repair a volume. */
  private static final long REPAIR_INTERVAL = 5_000;

  private final SimWorld world;
  private final VolumeCluster cluster;

  /** The start of the current phase, from which the timeouts count, in milliseconds. */
  private long start;

  VolumeRecoveryCheck(SimWorld world, VolumeCluster cluster) {
    this.world = world;
    this.cluster = cluster;
  }

  void run() {
    checkOperationsEnd();
    checkServicesRun();
    if (cluster.has(VolumeFeature.BACKUPS)) {
      checkBackupsSucceed();
    }
  }

  private void checkOperationsEnd() {
    start = world.eventQueue().millis();
    cluster.backups().forEach(cluster::apply);
    Predicate<Node> absent = node -> node.status().state() != Node.State.READY;
    // A node gets no assignments after a recovery, so its shutdown lasts until the host's timeout.
    Predicate<Node> delayed = node -> node.isShuttingDown() && node.isAwaited();
    awaitNone(
        "every node reconnects", 90, () -> state().nodes().filter(absent.and(delayed.negate())));
    if (state().nodes().anyMatch(delayed)) {
      awaitNone("every reboot ends", 210, () -> state().nodes().filter(absent));
      start = world.eventQueue().millis();
    }
    awaitNone(
        "every failover ends", 90, () -> state().volumes().filter(it -> it.failover().isPresent()));
    // While a binding is outdated, a diverged copy can be the one that a user chooses.
    awaitRenames(90, volume -> volume.newer() == null);
    awaitRestores(120);
    awaitNone(
        "every move and hold ends",
        120,
        () -> state().volumes().filter(it -> it.isBusy() && !awaitsBudget(it)));
    awaitNone(
        "no task stays on a drained node",
        120,
        () ->
            state()
                .nodes()
                .filter(Switchovers::isDraining)
                .flatMap(node -> state().tasksOnNode(node.id()))
                .filter(Task::occupiesNode));
    awaitNone(
        "every abandoned copy is deleted", 120, () -> CleanupPlanner.abandoned(state()).stream());
    awaitNone(
        "the download of every failed restore is deleted",
        120,
        () -> CleanupPlanner.failedDownloads(state()).stream());
    awaitNone(
        "every intact group that has a target gets a current round", 150, this::unprotectedGroups);
  }

  /** A move waits for up to an hour for another member, whose repair can need a user. */
  private boolean awaitsBudget(Volume volume) {
    return volume.move() != null
        && VolumeDisruption.whyMoveWaits(state(), volume.move()).isPresent();
  }

  private Stream<Standbys.Group> unprotectedGroups() {
    return Standbys.groups(state()).stream()
        .filter(group ->
            group.volumes().stream()
                .allMatch(it ->
                    Standbys.isPrimaryIntact(state(), it) && Standbys.of(it).target() != null))
        .filter(group -> !awaitsService(group))
        .filter(group -> group.latest().isEmpty() || group.isStale(world.eventQueue().now()));
  }

  /** The data on a former primary is kept until the service has started, which can need a user. */
  private boolean awaitsService(Standbys.Group group) {
    return group.volumes().stream().anyMatch(it -> !Standbys.of(it).previousNodes().isEmpty())
        && group.services().stream()
            .flatMap(service -> state().tasksOfService(service.id()))
            .anyMatch(task -> task.shouldRun() && task.node() == null);
  }

  private void checkServicesRun() {
    start = world.eventQueue().millis();
    repair();
    awaitNone(
        "the services run again",
        180,
        () -> cluster.volumesByTask().stream().filter(volumes -> !isRunning(volumes.getFirst())));
    awaitNone("every move and hold ends", 240, () -> state().volumes().filter(Volume::isBusy));
    awaitNone("the cluster converges", 240, () -> ConvergenceCheck.problems(world).stream());
    awaitRenames(240, _ -> true);
    awaitNone("the repaired groups get a current round", 240, this::unprotectedGroups);
  }

  private void awaitRestores(int seconds) {
    awaitNone(
        "every restore ends",
        seconds,
        () -> state().backups().flatMap(ScheduledBackup::activeRestores));
  }

  private void awaitRenames(int seconds, Predicate<Volume> volumes) {
    awaitNone(
        "every diverged copy is renamed",
        seconds,
        () -> state().volumes().filter(volumes).flatMap(it -> DivergedCopies.pending(state(), it)));
  }

  private boolean isRunning(String volume) {
    return state()
        .tasks()
        .filter(task -> task.shouldRun() && task.state() == TaskState.RUNNING)
        .flatMap(task -> VolumeInvariant.pinnedMount(task, state()).stream())
        .anyMatch(mount -> mount.source().equals(volume));
  }

  /** The repairs are repeated, because a request from the time of the faults can arrive late. */
  private void repair() {
    state().nodesById().stream()
        .filter(Node::isDrained)
        .forEach(node ->
            world.submit(VolumeOperations.setAvailability(node.id(), Node.Availability.ACTIVE)));
    cluster.applyMissing();
    cluster.volumesByTask().forEach(this::repair);
    world.eventQueue().schedule(REPAIR_INTERVAL, this::repair);
  }

  /** Binds the newest copies of a task's volumes, and restores those that its node lacks. */
  private void repair(List<String> names) {
    List<Volume> volumes =
        names.stream().flatMap(name -> state().volumeByName(name).stream()).toList();
    if (volumes.stream()
        .anyMatch(volume -> VolumeAction.SEND_ROUND.isBlocked(state(), volume.name()))) {
      return;
    }
    for (Volume volume : volumes) {
      if (volume.newer() != null) {
        world.submit(
            state().nodesById().stream()
                .filter(volume::hasNewerCopyOn)
                .findFirst()
                .map(node -> VolumeOperations.startMove(volume.name(), node.meta().name(), false))
                .orElseGet(() -> VolumeOperations.release(volume.name())));
        return;
      }
    }
    SimHost host =
        names.stream()
            .flatMap(name -> cluster.hostOf(name).stream())
            .findFirst()
            .orElse(world.hosts().getLast());
    for (String name : names) {
      Optional<Volume> bound = state().volumeByName(name).filter(it -> it.node() != null);
      if (bound
          .map(it -> it.missing() || !host.node().equals(it.node()))
          .orElseGet(() ->
              state()
                  .nodes()
                  .anyMatch(node ->
                      node.description().hasLocalVolume(name) || hasIncompleteCopy(node, name)))) {
        world.submit(BackupOperations.restore(VolumeCluster.RESTORED_BACKUP, name, host.name()));
      }
    }
  }

  private static boolean hasIncompleteCopy(Node node, String name) {
    return Optional.ofNullable(node.description().volumes())
        .filter(it -> it.incomplete().containsKey(name))
        .isPresent();
  }

  private void checkBackupsSucceed() {
    start = world.eventQueue().millis();
    awaitNone(
        "every run ends",
        180,
        () ->
            state()
                .backups()
                .flatMap(it -> Stream.of(it.history(), it.verification().history()))
                .flatMap(history -> history.runs().stream())
                .filter(run -> !run.isFinished()));
    awaitRestores(180);
    checkSucceeds("runs", BackupOperations::run, ScheduledBackup::history);
    checkSucceeds("verifications", BackupOperations::verify, it -> it.verification().history());
    awaitNone("every hold ends", 120, () -> state().volumes().filter(Volume::blocksTasks));
    awaitNone("the cluster converges", 120, () -> ConvergenceCheck.problems(world).stream());
  }

  private void checkSucceeds(
      String kind,
      Function<String, Operation> operation,
      Function<ScheduledBackup, JobHistory> history) {
    start = world.eventQueue().millis();
    Function<String, Stream<JobHistory.Run>> runs =
        name -> history.apply(BackupAdmission.find(state(), name)).runs().stream();
    Map<String, Integer> previousRuns = new TreeMap<>();
    for (ScheduledBackup backup : cluster.backups()) {
      String name = backup.meta().name();
      previousRuns.put(
          name,
          runs.apply(name)
              .filter(JobHistory.Run::isFinished)
              .mapToInt(JobHistory.Run::number)
              .max()
              .orElse(0));
      world.submit(operation.apply(name));
    }
    awaitNone(
        kind + " succeed without faults",
        120,
        () ->
            previousRuns.entrySet().stream()
                .filter(previous ->
                    runs.apply(previous.getKey())
                        .filter(run -> run.number() > previous.getValue())
                        .noneMatch(run -> run.state() == JobHistory.State.SUCCEEDED)));
  }

  /** Runs the world until there are no problems, for at most the seconds since the phase began. */
  private void awaitNone(String invariant, int seconds, Supplier<Stream<?>> problems) {
    if (!cluster.runUntil(start + seconds * 1_000L, () -> problems.get().findAny().isEmpty())) {
      throw new InvariantViolation(invariant, problems.get().toList().toString());
    }
  }

  private ClusterState state() {
    return cluster.state();
  }
}
