package dev.skep.server.leader.volume;

import dev.skep.admission.volume.MoveAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Standby;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.StoreException;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.Switchovers;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.controllers.volume.MovePlanner;
import dev.skep.controllers.volume.MoveProgress;
import dev.skep.controllers.volume.MoveStep;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.leader.runtime.CallResult;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Performs the steps that {@link MovePlanner} chooses for the moves that one volume leads. */
final class MoveActivity implements LeaderTask.Activity {
  /** The delay before a retry, and the interval at which the planner checks its timeouts. */
  private static final Duration DELAY = Duration.ofSeconds(1);

  private static final Logger LOG = LoggerFactory.getLogger(MoveActivity.class);

  private final TermContext context;
  private final VolumeMoveTask task;
  private final String name;

  /** The progress of the latest move, or null once its last step has ended. */
  private @Nullable MoveProgress current;

  /** The connections for the next step. An interrupted or failed step closes them. */
  private @Nullable MoveNodes nodes;

  private volatile Optional<Instant> transferredAt = Optional.empty();

  MoveActivity(TermContext context, VolumeMoveTask task, String name) {
    this.context = context;
    this.task = task;
    this.name = name;
  }

  @Override
  public NextStep step() throws InterruptedException {
    ClusterState state = context.state();
    if (current == null && state.term() == context.term()) {
      current =
          state
              .volumeByName(name)
              .flatMap(volume -> MoveProgress.start(state, volume, now()))
              .filter(progress -> progress.volumes().getFirst().equals(name))
              .orElse(null);
    }
    @Nullable MoveProgress progress = current;
    if (progress == null) {
      return NextStep.ON_CHANGE;
    }
    try {
      MoveStep step = next(state, progress);
      report(step, progress);
      switch (step) {
        case MoveStep.Done _ -> cleanUp();
        case MoveStep.Wait _,
            MoveStep.Retry _,
            MoveStep.Stop _,
            MoveStep.RecordVerified _,
            MoveStep.Complete _,
            MoveStep.Abort _ ->
            current = perform(step, progress, nodes(progress));
        default -> current = supervise(step, progress);
      }
    } catch (InterruptedException e) {
      disconnect();
      task.clearStatus(name);
      throw e;
    }
    return NextStep.NOW;
  }

  private MoveStep next(ClusterState state, MoveProgress progress) {
    return MovePlanner.next(state, task.observations(), progress, now());
  }

  private void report(MoveStep step, MoveProgress progress) {
    switch (step) {
      case MoveStep.Wait(MoveStep.Awaited awaited) -> reportWait(awaited);
      case MoveStep.Retry _ -> reportWait(MoveStep.Awaited.NODES);
      case MoveStep.LivePass _, MoveStep.FinalPass _ -> reportTransfer(progress, 0, 0);
      default -> {}
    }
  }

  private void reportWait(MoveStep.Awaited awaited) {
    task.setStatus(
        name, new VolumeView.MoveStatus(0, 0, 0, awaited.name().toLowerCase(Locale.ROOT)));
  }

  private void reportTransfer(MoveProgress progress, long doneBytes, long totalBytes) {
    task.setStatus(
        name, new VolumeView.MoveStatus(progress.passes().size() + 1, doneBytes, totalBytes, ""));
  }

  @Override
  public void cleanUp() throws InterruptedException {
    if (current == null) {
      return;
    }
    try {
      context.joinLastCall();
      current = null;
    } finally {
      disconnect();
      task.clearStatus(name);
    }
  }

  private MoveNodes nodes(MoveProgress progress) {
    if (progress.failure() != null) {
      disconnect();
    }
    if (nodes == null) {
      nodes =
          new MoveNodes(
              task.connector(), context::state, progress.source(), progress.move().target());
    }
    return nodes;
  }

  private void disconnect() {
    if (nodes != null) {
      nodes.close();
      nodes = null;
    }
  }

  /** Performs a step on another thread, so that a node that hangs cannot delay an abort. */
  private MoveProgress supervise(MoveStep step, MoveProgress progress) throws InterruptedException {
    MoveNodes connections = nodes(progress);
    transferredAt = Optional.empty();
    CallResult<MoveProgress, MoveStep> result =
        context.supervise(
            () -> perform(step, progress, connections),
            state -> MovePlanner.interruption(state, withTransfer(progress), now()),
            this::disconnect);
    return switch (result) {
      case CallResult.Succeeded(MoveProgress next) -> next;
      case CallResult.Failed(InterruptedException canceled) -> throw canceled;
      case CallResult.Failed(Throwable cause) -> failed(step, progress, cause);
      case CallResult.Interrupted(MoveStep replacement) ->
          perform(replacement, withTransfer(progress), nodes(progress));
    };
  }

  private MoveProgress withTransfer(MoveProgress progress) {
    return transferredAt
        .filter(progress.progressAt()::isBefore)
        .map(progress::advancedAt)
        .orElse(progress);
  }

  private MoveProgress failed(MoveStep step, MoveProgress progress, Throwable cause) {
    return withTransfer(progress).afterFailure(step, VolumeException.failureOf(cause), now());
  }

  /** Returns the progress after a step has succeeded or failed. */
  private MoveProgress perform(MoveStep step, MoveProgress progress, MoveNodes on)
      throws InterruptedException {
    Id attempt = progress.move().attempt();
    try {
      switch (step) {
        case MoveStep.Done _ -> {}
        case MoveStep.Wait(MoveStep.Awaited awaited) -> {
          // A report of the volumes is newer than the inspection, which need not be repeated.
          if (context.await(state -> !next(state, progress).equals(step), DELAY)
              && awaited == MoveStep.Awaited.INVENTORY) {
            return progress;
          }
        }
        case MoveStep.Retry _ -> context.sleep(DELAY);
        case MoveStep.Inspect(boolean stopped) -> {
          List<MoveProgress.Observation> observed =
              progress.volumes().stream().map(volume -> on.inspect(volume, stopped)).toList();
          // The confirmation comes last, so that the observation shows nothing from a later term.
          context.confirmedState();
          return progress.afterInspection(observed);
        }
        case MoveStep.InspectCopies _ -> {
          List<MoveProgress.Observation> observed =
              progress.volumes().stream().map(on::inspectCopy).toList();
          context.confirmedState();
          return progress.afterInspection(observed);
        }
        case MoveStep.Reuse(
                String volume,
                String copy,
                long generation,
                Optional<Standby.Round> round) ->
            task.standbyCopies()
                .createFromPrevious(
                    new StandbyCopies.Target(
                        progress.move().target(), volume, copy, context.term()),
                    generation,
                    round.map(StandbyCopies.Round::of));
        case MoveStep.Measure _ -> {
          MoveProgress.Space space = measure(progress);
          return progress.after(step, now()).withSpace(space);
        }
        case MoveStep.Delete(StoredVolume observed) ->
            on.target().run(volumes -> volumes.removeIfUnchanged(observed));
        case MoveStep.Create(StoredVolume original, String copy) ->
            on.target().run(volumes -> volumes.createCopy(original, copy));
        case MoveStep.LivePass _ -> {
          return progress.afterLivePass(copy(progress, VolumeTransfer.Pass.LIVE, on));
        }
        case MoveStep.Stop _ -> {
          commit((state, request) -> MoveAdmission.stop(state, request, attempt));
          // Only admission knows the cluster's time, so it alone waits for members to settle.
          context.await(state -> !next(state, progress).equals(step), DELAY);
        }
        case MoveStep.FinalPass _ -> copy(progress, VolumeTransfer.Pass.FINAL, on);
        case MoveStep.RecordVerified _ ->
            commit((state, request) ->
                MoveAdmission.recordVerified(state, request, attempt, progress.copies()));
        case MoveStep.MarkComplete(List<String> copies) ->
            copies.forEach(copy -> on.target().run(volumes -> volumes.markComplete(copy)));
        case MoveStep.Complete _ ->
            commit((state, request) -> MoveAdmission.complete(state, request, attempt));
        case MoveStep.Abort(Reason cause) ->
            commit((state, request) -> MoveAdmission.abort(state, request, attempt, cause));
      }
      return progress.after(step, now());
    } catch (VolumeException | StoreException e) {
      return failed(step, progress, e);
    }
  }

  private void commit(AdmissionFunction admission) throws InterruptedException {
    context.commitWithRetry(MoveAdmission.OPERATION, admission);
  }

  private MoveProgress.Space measure(MoveProgress progress) throws InterruptedException {
    long needed = 0;
    long available = Long.MAX_VALUE;
    for (String volume : progress.volumes()) {
      VolumeTransfer.Space space =
          task.transfer().measure(volume, progress.source(), progress.move().target());
      needed += space.neededBytes();
      available = Math.min(available, space.availableBytes());
    }
    return new MoveProgress.Space(needed, available);
  }

  /**
   * Runs one pass for each volume. The final pass is not limited, because the tasks wait for it.
   */
  private MoveProgress.Pass copy(MoveProgress progress, VolumeTransfer.Pass pass, MoveNodes on)
      throws InterruptedException {
    long limit = pass == VolumeTransfer.Pass.LIVE ? progress.move().bytesPerSecond() : 0;
    long changed = 0;
    long sent = 0;
    for (Map.Entry<String, String> copy : progress.copies().entrySet()) {
      var request =
          new VolumeTransfer.Request(
              copy.getKey(),
              progress.source(),
              progress.move().target(),
              copy.getValue(),
              context.term(),
              pass,
              limit,
              context
                  .state()
                  .volumeByName(copy.getKey())
                  .flatMap(volume -> Switchovers.roundToKeep(volume, copy.getValue())));
      long earlier = changed;
      var latest = new AtomicReference<>(new VolumeTransfer.Progress(0, 0, 0));
      try {
        VolumeTransfer.Result result =
            task.transfer()
                .copy(
                    request,
                    update -> {
                      // A node repeats its last report while it hangs, for example on its disk.
                      if (!update.equals(latest.getAndSet(update))) {
                        transferredAt = Optional.of(now());
                      }
                      reportTransfer(
                          progress, earlier + update.doneBytes(), earlier + update.totalBytes());
                    });
        LOG.info(
            "volume {}: a {} pass read {} bytes and sent {} in {} ms",
            copy.getKey(),
            pass.name().toLowerCase(Locale.ROOT),
            result.changedBytes(),
            result.sentBytes(),
            result.duration().toMillis());
        changed += result.changedBytes();
        sent += result.sentBytes();
      } catch (VolumeException e) {
        // A deleted copy shows up as an error of whichever call comes next.
        if (!e.isUnreachable()) {
          on.target().requireCopy(copy.getKey(), copy.getValue());
        }
        throw e;
      }
    }
    return new MoveProgress.Pass(changed, sent, now());
  }

  /** Returns the time on a monotonic clock, which only measures the planner's timeouts. */
  private static Instant now() {
    return Instant.EPOCH.plusNanos(System.nanoTime());
  }
}
