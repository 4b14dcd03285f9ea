package dev.skep.server.leader.backup;

import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.volume.BackupAdmission;
import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.api.Id;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ScheduledBackup.Result;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.backup.BackupPlanner;
import dev.skep.controllers.backup.BackupStep;
import dev.skep.controllers.volume.StepFailure;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import dev.skep.server.leader.volume.NodeVolumes;
import dev.skep.server.leader.volume.VolumeException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Performs the steps that {@link BackupPlanner} chooses for one run. */
final class BackupActivity implements LeaderTask.Activity {
  /**
   * Time before the expiry of a hold at which restic is stopped, so that it reads no live files.
   */
  private static final Duration HOLD_MARGIN = Duration.ofSeconds(2);

  private static final Duration RETRY_DELAY = Duration.ofSeconds(2);

  /** Maximum retries of a step, which take about a minute. Nodes reconnect within seconds. */
  private static final int MAX_RETRIES = 30;

  private final TermContext context;
  private final NodeVolumes.Connector connector;
  private final BackupTask.Manager manager;
  private final Id run;

  /** The nodes on which the repository has been opened. */
  private final Set<Id> opened = new HashSet<>();

  /** The nodes that could not open it. Their other volumes fail without waiting for a timeout. */
  private final Map<Id, VolumeException> unusable = new HashMap<>();

  private int retries;

  BackupActivity(
      TermContext context, NodeVolumes.Connector connector, BackupTask.Manager manager, Id run) {
    this.context = context;
    this.connector = connector;
    this.manager = manager;
    this.run = run;
  }

  @Override
  public NextStep step() throws InterruptedException {
    ClusterState state = context.state();
    Optional<ScheduledBackup> backup = BackupAdmission.ownerOf(state, run);
    if (backup.isEmpty() || !context.isActive()) {
      return NextStep.ON_CHANGE;
    }
    BackupStep step = BackupPlanner.next(state, backup.get());
    try {
      perform(state, backup.get(), step);
    } catch (RuntimeException e) {
      StepFailure failure = VolumeException.failureOf(e);
      if (failure.unreachable() && ++retries <= MAX_RETRIES) {
        context.sleep(RETRY_DELAY);
        return NextStep.NOW;
      }
      String error = failure.error();
      if (step instanceof BackupStep.Prune) {
        recordPrune(step, "saved, but old snapshots were not removed: " + error);
      } else {
        record(step.targets().stream().map(target -> Result.failed(target, error)).toList());
      }
    }
    return NextStep.NOW;
  }

  private void perform(ClusterState planned, ScheduledBackup backup, BackupStep step)
      throws InterruptedException {
    switch (step) {
      case BackupStep.Wait _ ->
          context.await(state -> !state.revision().equals(planned.revision()));
      case BackupStep.Fail fail -> throw new VolumeException(fail.cause(), fail.temporary());
      case BackupStep.Stop stop ->
          onNode(
              backup,
              stop.node().id(),
              restic -> {
                stop.commands().forEach(call -> runHook(restic.node(), call));
                commit((state, request) ->
                    !stillApplies(state, stop)
                        ? new TransactionBuilder(request, ScheduledBackup.EVENT_SOURCE).build()
                        : BackupAdmission.hold(
                            state, request, run, stop.node(), stop.targets(), stop.downtime()));
              });
      case BackupStep.Save save ->
          onNode(
              backup,
              save.node().id(),
              restic -> {
                save.commands().forEach(call -> runHook(restic.node(), call));
                if (save.heldUntil().isPresent()) {
                  save.targets().forEach(volume -> requireNoWriter(restic.node(), volume));
                }
                record(save.targets().stream().map(volume -> save(restic, save, volume)).toList());
              });
      case BackupStep.SaveCluster _ ->
          onNode(
              backup,
              manager.node(),
              restic -> {
                String snapshot =
                    restic.saveCluster(manager.export().apply(context.confirmedState()));
                record(
                    List.of(
                        Result.saved(ScheduledBackup.CLUSTER_TARGET, manager.node(), snapshot)));
              });
      case BackupStep.Prune prune ->
          onNode(
              backup,
              prune.node(),
              restic -> {
                restic.prune(prune.targets());
                recordPrune(prune, "");
              });
    }
  }

  /** While the commands ran, the node may have been paused or an update may have started. */
  private boolean stillApplies(ClusterState state, BackupStep.Stop stop) {
    return BackupAdmission.ownerOf(state, run)
        .map(backup -> BackupPlanner.next(state, backup))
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
      if (!opened.contains(id) && !e.isUnreachable()) {
        unusable.put(id, e);
      }
      throw e;
    }
  }

  /**
   * The cluster state does not show the container of an orphaned task, which runs until its node
   * has reconnected and stopped it.
   */
  private static void requireNoWriter(NodeVolumes node, String volume) {
    List<String> writers = node.get(store -> store.writingTasks(volume));
    if (!writers.isEmpty()) {
      throw new VolumeException(
          "container %s still writes to volume %s; run the backup again after it has stopped"
              .formatted(writers.getFirst(), volume),
          true);
    }
  }

  /** The output is not reported, because it can contain credentials or data. */
  private static void runHook(NodeVolumes node, BackupStep.HookCall call) {
    int code =
        node.get(store ->
                store
                    .containers()
                    .exec(
                        call.container().toString(), call.hook().command(), call.hook().timeout()))
            .code();
    if (code != 0) {
      String problem =
          code == ContainerRunner.Exit.TIMED_OUT
              ? "timed out; increase 'x-skep.backup.timeout'"
              : "exited with code %d; to see its output, run it with 'skep exec %s'"
                  .formatted(code, call.service());
      throw new VolumeException(
          "the backup command of service " + call.service() + " " + problem, false);
    }
  }

  private Result save(ResticClient restic, BackupStep.Save step, String volume) {
    Supplier<Duration> remaining =
        () ->
            step.heldUntil()
                .map(until -> Duration.between(manager.clock().instant(), until).minus(HOLD_MARGIN))
                .orElse(restic.backup().spec().timeout());
    try {
      if (remaining.get().isPositive()) {
        return Result.saved(volume, step.node().id(), restic.saveVolume(volume, remaining.get()));
      }
    } catch (VolumeException e) {
      if (e.isUnreachable()) {
        throw e;
      } else if (remaining.get().isPositive()) {
        return Result.failed(volume, String.valueOf(e.getMessage()));
      }
    }
    return Result.failed(volume, BackupPlanner.DOWNTIME_EXCEEDED);
  }

  private void record(List<Result> results) throws InterruptedException {
    commit((state, request) -> BackupAdmission.record(state, request, run, results));
  }

  private void recordPrune(BackupStep step, String error) throws InterruptedException {
    commit((state, request) ->
        BackupAdmission.recordPrune(state, request, run, step.targets(), error));
  }

  /** Commits progress, but only in this term, because the next leader repeats the step. */
  private void commit(AdmissionFunction admission) throws InterruptedException {
    retries = 0;
    context.commitWithRetry(ScheduledBackup.EVENT_SOURCE, admission);
  }
}
