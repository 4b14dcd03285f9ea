package dev.skep.server.leader.backup;

import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.volume.BackupAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ScheduledBackup.Result;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.VolumePositions;
import dev.skep.controllers.backup.BackupObservation;
import dev.skep.controllers.backup.BackupObservation.VolumeStatus;
import dev.skep.controllers.backup.BackupPlanner;
import dev.skep.controllers.backup.BackupStep;
import dev.skep.controllers.backup.RetentionPolicy;
import dev.skep.controllers.backup.SnapshotListing;
import dev.skep.controllers.backup.WriterWatch;
import dev.skep.controllers.volume.StepFailure;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import dev.skep.server.leader.volume.NodeVolumes;
import dev.skep.server.leader.volume.VolumeCaptures;
import dev.skep.server.leader.volume.VolumeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Performs the steps that {@link BackupPlanner} chooses for one run. */
final class BackupActivity implements LeaderTask.Activity {
  /**
   * Time before the expiry of a hold at which restic is stopped, so that it reads no live files.
   */
  private static final Duration HOLD_MARGIN = Duration.ofSeconds(2);

  /** Time for which the run waits for a service's command before it turns to other volumes. */
  private static final Duration COMMAND_WAIT = Duration.ofSeconds(5);

  static final Duration RETRY_DELAY = Duration.ofSeconds(2);

  /** Maximum retries of a step, which take about a minute. Nodes reconnect within seconds. */
  static final int MAX_RETRIES = 30;

  /** Maximum retries while an exclusive lock prevents the opening of the repository. */
  private static final int MAX_LOCK_RETRIES = 10;

  private static final String NOT_PRUNED = "saved, but old snapshots were not removed: ";

  private final TermContext context;
  private final NodeConnections connector;
  private final BackupTask.Manager manager;
  private final Id run;
  private final HookCommands commands;
  private final RunCaptures captures;
  private final CaptureReservations reservations;

  /** The nodes on which the repository has been opened. */
  private final Set<Id> opened = new HashSet<>();

  /** The nodes that could not open it. Their other volumes fail without waiting for a timeout. */
  private final Map<Id, VolumeException> unusable = new HashMap<>();

  /** The result of the previous step if it was an inspection. */
  private Map<String, VolumeStatus> inspected = Map.of();

  /** The containers whose locks have been removed. */
  private final Set<LockOwner> unlocked = new HashSet<>();

  private int retries;

  BackupActivity(
      TermContext context,
      NodeConnections connector,
      VolumeCaptures nodes,
      CaptureReservations reservations,
      BackupTask.Manager manager,
      Id run) {
    this.context = context;
    this.connector = connector;
    this.manager = manager;
    this.run = run;
    this.reservations = reservations;
    commands = new HookCommands(context, connector);
    captures = new RunCaptures(nodes, manager.clock(), context.term(), run);
  }

  @Override
  public void observe(Change change) {
    connector.observe(change);
  }

  @Override
  public NextStep step() throws InterruptedException {
    try {
      ClusterState state = context.state();
      Optional<ScheduledBackup> backup = BackupAdmission.ownerOf(state, run);
      if (backup.isEmpty() || !context.isActive()) {
        cleanUp();
        return NextStep.ON_CHANGE;
      }
      BackupObservation observed =
          new BackupObservation(
              commands.statuses(), inspected, captures.statuses(), reservations.ofOthers(run));
      inspected = Map.of();
      BackupStep step = BackupPlanner.next(state, backup.get(), observed);
      String message = step instanceof BackupStep.Wait wait ? wait.message() : "";
      if (backup.get().running().filter(it -> !it.message().equals(message)).isPresent()) {
        commit((latest, request) -> BackupAdmission.recordWait(latest, request, run, message));
        return NextStep.NOW;
      }
      if (!reservations.reserve(run, step.reserves())) {
        return NextStep.NOW;
      }
      try {
        perform(state, backup.get(), observed, step);
      } catch (RuntimeException e) {
        if (e instanceof RepositoryLockedException && step instanceof BackupStep.Prune) {
          deferPrune(step, NOT_PRUNED + e.getMessage());
        } else {
          fail(step, VolumeException.failureOf(e));
        }
      }
      return NextStep.NOW;
    } catch (InterruptedException e) {
      cleanUp();
      throw e;
    }
  }

  @Override
  public void cleanUp() {
    commands.cancel();
    reservations.release(run);
  }

  private void fail(BackupStep step, StepFailure failure) throws InterruptedException {
    String error = failure.error();
    if (failure.unreachable() && ++retries <= MAX_RETRIES) {
      commands.clearTemporaryFailures();
      context.sleep(RETRY_DELAY);
    } else if (step instanceof BackupStep.MarkComplete) {
      recordMark(step, "cannot mark the snapshot as complete: " + error);
    } else if (step instanceof BackupStep.Prune) {
      recordPrune(step, NOT_PRUNED + error);
    } else {
      record(step.targets().stream().map(target -> Result.failed(target, error)).toList());
    }
  }

  private void perform(
      ClusterState planned, ScheduledBackup backup, BackupObservation observed, BackupStep step)
      throws InterruptedException {
    switch (step) {
      case BackupStep.Wait _ ->
          context.await(
              state ->
                  !state.revision().equals(planned.revision())
                      || !commands.statuses().equals(observed.commands()),
              // No commit marks the end of a reservation.
              observed.reserved().isEmpty() ? NextStep.ON_CHANGE.delay() : RETRY_DELAY);
      case BackupStep.Fail fail -> throw new VolumeException(fail.cause(), fail.temporary());
      case BackupStep.RunCommand command ->
          onNode(
              backup,
              command.node().id(),
              _ -> commands.start(command, manager.clock().instant()).join(COMMAND_WAIT));
      case BackupStep.Stop stop -> {
        boolean wasOpen = opened.contains(stop.node().id());
        onNode(
            backup,
            stop.node().id(),
            _ ->
                commit((state, request) ->
                    !stillApplies(state, observed, stop)
                        ? new TransactionBuilder(request, ScheduledBackup.EVENT_SOURCE).build()
                        : BackupAdmission.hold(
                            state, request, run, stop.node(), stop.targets(), stop.downtime())));
        // Only admission knows the cluster's time, so it alone waits for members to settle.
        context.await(state -> !wasOpen || !stillApplies(state, observed, stop), RETRY_DELAY);
      }
      case BackupStep.Prepare prepare ->
          onNode(backup, prepare.node().id(), _ -> captures.prepare(planned, prepare));
      case BackupStep.Capture capture ->
          onNode(backup, capture.node().id(), _ -> captures.take(planned, capture));
      case BackupStep.Start start ->
          commit((state, request) -> BackupAdmission.release(state, request, run, start.targets()));
      case BackupStep.Inspect inspect ->
          onNode(
              backup,
              inspect.node().id(),
              restic ->
                  inspected =
                      inspect.targets().stream()
                          .collect(
                              Collectors.toMap(
                                  name -> name, name -> inspect(restic.node(), name))));
      case BackupStep.Save save ->
          onNode(
              backup,
              save.node().id(),
              restic -> {
                List<Result> results = new ArrayList<>();
                for (String volume : save.targets()) {
                  save(planned, restic, save, volume).ifPresent(results::add);
                }
                record(results);
              });
      case BackupStep.SaveCluster _ ->
          onNode(
              backup,
              manager.node(),
              restic -> {
                Instant start = manager.clock().instant();
                ResticOutput.Saved saved =
                    restic.saveCluster(manager.export().apply(context.confirmedState()));
                record(
                    List.of(
                        Result.saved(
                            new SavedSnapshot(
                                ScheduledBackup.CLUSTER_TARGET,
                                saved.id(),
                                manager.node(),
                                start,
                                saved.onVolumeDisk()))));
              });
      case BackupStep.MarkComplete mark ->
          onNode(
              backup,
              mark.node(),
              restic -> {
                restic.markComplete(mark.snapshots());
                recordMark(mark, "");
              });
      case BackupStep.Prune prune -> onNode(backup, prune.node(), restic -> prune(restic, prune));
    }
  }

  /** Since the step was planned, the node may have been paused or an update may have started. */
  private boolean stillApplies(
      ClusterState state, BackupObservation observed, BackupStep.Stop stop) {
    return BackupAdmission.ownerOf(state, run)
        .map(backup -> BackupPlanner.next(state, backup, observed))
        .filter(step -> step instanceof BackupStep.Stop && step.targets().equals(stop.targets()))
        .isPresent();
  }

  @FunctionalInterface
  private interface Action {
    void run(ResticClient restic) throws InterruptedException;
  }

  /**
   * The first call for a node only pulls the image and opens the repository, so that no service
   * stops for a backup that cannot succeed. That can take minutes, so the step is planned again.
   */
  private void onNode(ScheduledBackup backup, Id id, Action action) throws InterruptedException {
    if (unusable.containsKey(id)) {
      throw unusable.get(id);
    }
    try (NodeVolumes node = NodeVolumes.connect(connector, context.state(), id)) {
      ResticClient restic = new ResticClient(context.cluster(), backup, node, run);
      if (opened.contains(id)) {
        action.run(restic);
      } else {
        restic.open();
        opened.add(id);
      }
    } catch (VolumeException e) {
      if (e instanceof RepositoryLockedException locked) {
        if (locked.owner().isPresent() && unlock(backup, locked.owner().get())) {
          return;
        } else if (!opened.contains(id) && ++retries <= MAX_LOCK_RETRIES) {
          context.sleep(RETRY_DELAY);
          return;
        }
      }
      if (!opened.contains(id) && !e.isUnreachable()) {
        unusable.put(id, e);
      }
      throw e;
    }
  }

  /**
   * Removes the locks of a container of this cluster that no other operation is waiting for.
   * Returns false if they remain, for example because the container's node is unreachable.
   */
  private boolean unlock(ScheduledBackup backup, LockOwner owner) throws InterruptedException {
    ClusterState state = context.confirmedState();
    if (unlocked.contains(owner)
        || (!owner.operation().equals(run)
            && BackupAdmission.ownerOf(state, owner.operation()).isPresent())) {
      return false;
    }
    try (NodeVolumes node = NodeVolumes.connect(connector, state, owner.node())) {
      new ResticClient(context.cluster(), backup, node, owner.operation()).unlock();
      return unlocked.add(owner);
    } catch (VolumeException _) {
      // The caller reports the lock, which expires even if the node never returns.
      return false;
    }
  }

  private static VolumeStatus inspect(NodeVolumes node, String volume) {
    return node.get(store ->
        new VolumeStatus(
            store.inspect(volume),
            store.writingTasks(volume),
            !store.standaloneContainers(volume, false).isEmpty()));
  }

  /** Returns empty if a writer has appeared, so that the volume must be saved again. */
  private Optional<Result> save(
      ClusterState planned, ResticClient restic, BackupStep.Save step, String volume)
      throws InterruptedException {
    Supplier<Duration> remaining =
        () ->
            step.heldUntil()
                .map(until -> Duration.between(manager.clock().instant(), until).minus(HOLD_MARGIN))
                .orElse(restic.backup().spec().timeout());
    try (WriterWatch watch =
        new WriterWatch(context.cluster().store(), planned, step.node().id(), volume)) {
      if (remaining.get().isPositive()) {
        Result result = Result.saved(snapshot(planned, restic, step, volume, remaining.get()));
        if (step.assumesNoWriter()
            && (watch.hasSeenWriter() || inspect(restic.node(), volume).standalone())) {
          captures.require(volume);
          return Optional.empty();
        }
        return Optional.of(result);
      }
    } catch (VolumeException e) {
      if (e.isUnreachable()) {
        throw e;
      } else if (remaining.get().isPositive()) {
        return Optional.of(Result.failed(volume, String.valueOf(e.getMessage())));
      }
    }
    return Optional.of(Result.failed(volume, BackupPlanner.DOWNTIME_EXCEEDED));
  }

  private SavedSnapshot snapshot(
      ClusterState planned,
      ResticClient restic,
      BackupStep.Save step,
      String volume,
      Duration timeout)
      throws InterruptedException {
    boolean consistent = step.source() != BackupStep.Source.LIVE;
    Instant time;
    ResticOutput.Saved saved;
    if (step.source() == BackupStep.Source.CAPTURE) {
      RunCaptures.Capture capture = captures.get(volume);
      time = capture.time();
      saved = restic.saveCapture(planned, volume, capture, timeout);
      captures.requireValid(capture);
    } else {
      requireBound(restic.node(), volume);
      time = manager.clock().instant();
      saved = restic.saveVolume(volume, consistent, timeout);
      // The volume may have been re-created before restic's container referred to it.
      requireBound(restic.node(), volume);
    }
    return new SavedSnapshot(
        volume,
        saved.id(),
        step.node().id(),
        time,
        saved.onVolumeDisk(),
        consistent,
        step.captureError(),
        mark(volume, step.node().id()).orElse(null));
  }

  private Optional<VolumeMark> mark(String name, Id node) throws InterruptedException {
    ClusterState current = context.state();
    Optional<Volume> volume =
        current
            .volumeByName(name)
            .filter(it -> node.equals(it.node()) && VolumePositions.appliesTo(current, it));
    return volume.isPresent() ? captures.mark(current, volume.get()) : Optional.empty();
  }

  private void prune(ResticClient restic, BackupStep.Prune step) throws InterruptedException {
    SnapshotListing listing = restic.list(restic.backup().spec().timeout());
    // The confirmation comes last, so that the listing shows nothing from a later run or term.
    List<String> obsolete =
        BackupAdmission.ownerOf(context.confirmedState(), run)
            .map(backup -> RetentionPolicy.obsolete(backup, step.snapshots(), listing))
            .orElse(List.of());
    if (!obsolete.isEmpty()) {
      restic.prune(obsolete);
    }
    recordPrune(step, "");
  }

  private void recordMark(BackupStep step, String error) throws InterruptedException {
    commit(
        (state, request) -> BackupAdmission.recordMark(state, request, run, step.targets(), error));
  }

  private void requireBound(NodeVolumes node, String volume) {
    context.state().volumeByName(volume).ifPresent(node::requireBound);
  }

  private void record(List<Result> results) throws InterruptedException {
    commit((state, request) -> BackupAdmission.record(state, request, run, results));
  }

  private void recordPrune(BackupStep step, String error) throws InterruptedException {
    commit((state, request) ->
        BackupAdmission.recordPrune(state, request, run, step.targets(), error));
  }

  private void deferPrune(BackupStep step, String error) throws InterruptedException {
    commit(
        (state, request) -> BackupAdmission.deferPrune(state, request, run, step.targets(), error));
  }

  /** Commits progress, but only in this term, because the next leader repeats the step. */
  private void commit(AdmissionFunction admission) throws InterruptedException {
    retries = 0;
    context.commitWithRetry(ScheduledBackup.EVENT_SOURCE, admission);
  }
}
