package dev.skep.server.leader.volume;

import dev.skep.admission.volume.MoveAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.StoreException;
import dev.skep.controllers.volume.MovePlanner;
import dev.skep.controllers.volume.MoveProgress;
import dev.skep.controllers.volume.MoveStep;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Performs the steps that {@link MovePlanner} chooses for the moves of one volume. */
final class MoveActivity implements LeaderTask.Activity {
  /** The delay before a retry, and the interval at which the planner checks its timeouts. */
  private static final Duration DELAY = Duration.ofSeconds(1);

  private static final Logger LOG = LoggerFactory.getLogger(MoveActivity.class);

  private final TermContext context;
  private final NodeVolumes.Connector connector;
  private final String name;

  /** The progress of the latest move, or null once its cleanup has finished. */
  private @Nullable MoveProgress current;

  /** The thread of the latest step. It can outlive the step if that was interrupted. */
  private @Nullable Thread stepThread;

  private volatile Instant transferredAt = now();

  MoveActivity(TermContext context, NodeVolumes.Connector connector, String name) {
    this.context = context;
    this.connector = connector;
    this.name = name;
  }

  @Override
  public NextStep step() throws InterruptedException {
    ClusterState state = context.state();
    if (current == null && state.term() == context.term()) {
      current =
          state
              .volumeByName(name)
              .flatMap(volume -> MoveProgress.start(volume, context.term(), now()))
              .orElse(null);
    }
    @Nullable MoveProgress progress = current;
    if (progress == null) {
      return NextStep.ON_CHANGE;
    }
    MoveStep step = MovePlanner.next(state, progress, now());
    switch (step) {
      case MoveStep.Done _ -> cleanUp();
      case MoveStep.Wait _, MoveStep.Retry _, MoveStep.Complete _, MoveStep.Abort _ ->
          current = perform(step, progress);
      default -> current = supervise(step, progress);
    }
    return NextStep.NOW;
  }

  @Override
  public void cleanUp() throws InterruptedException {
    if (current == null) {
      return;
    }
    if (stepThread != null) {
      stepThread.join();
    }
    MoveProgress progress = current.ended();
    MoveStep step = MovePlanner.cleanUp(context.state(), progress, now());
    while (!(step instanceof MoveStep.Done)) {
      progress = perform(step, progress);
      step = MovePlanner.cleanUp(context.state(), progress, now());
    }
    if (progress.failure() != null) {
      LOG.warn("cannot clean up after the move of volume {}: {}", name, progress.failure().error());
    }
    current = null;
  }

  /** Performs a step on another thread, so that a node that hangs cannot delay an abort. */
  private MoveProgress supervise(MoveStep step, MoveProgress progress) throws InterruptedException {
    FutureTask<MoveProgress> task =
        new FutureTask<>(() -> perform(step, progress)) {
          @Override
          protected void done() {
            context.wakeUp();
          }
        };
    transferredAt = progress.progressAt();
    stepThread = Thread.ofVirtual().name("skep-volume-move-step").start(task);
    Optional<MoveStep> interruption = Optional.empty();
    try {
      while (!task.isDone() && interruption.isEmpty()) {
        context.await(state -> task.isDone() || interruption(state, progress).isPresent(), DELAY);
        interruption = interruption(context.state(), progress);
      }
    } finally {
      task.cancel(true);
    }
    if (task.state() == Future.State.FAILED
        && task.exceptionNow() instanceof InterruptedException canceled) {
      throw canceled;
    }
    return switch (task.state()) {
      case SUCCESS -> task.resultNow();
      case FAILED ->
          progress.afterFailure(step, VolumeException.failureOf(task.exceptionNow()), now());
      case CANCELLED, RUNNING -> perform(interruption.orElseThrow(), progress);
    };
  }

  private Optional<MoveStep> interruption(ClusterState state, MoveProgress progress) {
    return MovePlanner.interruption(state, progress.withProgressAt(transferredAt), now());
  }

  /** Returns the progress after a step has succeeded or failed. */
  private MoveProgress perform(MoveStep step, MoveProgress progress) throws InterruptedException {
    Id target = progress.move().target();
    try {
      switch (step) {
        case MoveStep.Done _ -> {}
        case MoveStep.Wait _ ->
            context.await(state -> !MovePlanner.next(state, progress, now()).equals(step), DELAY);
        case MoveStep.Retry _ -> context.sleep(DELAY);
        case MoveStep.Complete _ ->
            context.commitWithRetry(
                MoveAdmission.OPERATION,
                (state, request) -> MoveAdmission.complete(state, request, name, progress.move()));
        case MoveStep.Abort abort ->
            context.commitWithRetry(
                MoveAdmission.OPERATION,
                (state, request) ->
                    MoveAdmission.abort(state, request, name, progress.move(), abort.cause()));
        case MoveStep.Inspect _ -> {
          return progress.after(step, now()).withObserved(inspect(progress));
        }
        case MoveStep.Delete delete ->
            on(target, volumes -> volumes.removeIfUnchanged(delete.observed()));
        case MoveStep.Copy(String copy) -> create(progress, copy);
        case MoveStep.Verify(String copy) -> verify(progress, copy);
        case MoveStep.MarkComplete(String copy) ->
            on(target, volumes -> volumes.markComplete(copy));
        case MoveStep.Detach _ -> {
          try {
            on(progress.source(), volumes -> volumes.detach(name));
          } finally {
            on(target, volumes -> volumes.detach(name));
          }
        }
      }
      return progress.after(step, now());
    } catch (VolumeException | StoreException e) {
      return progress.afterFailure(step, VolumeException.failureOf(e), now());
    }
  }

  private MoveProgress.Observation inspect(MoveProgress progress) throws InterruptedException {
    MoveProgress.Observation observed;
    try (NodeVolumes source = connect(progress.source());
        NodeVolumes target = connect(progress.move().target())) {
      observed =
          new MoveProgress.Observation(
              source.get(volumes -> volumes.inspect(name)),
              source.stampOf(binding()),
              target.get(volumes -> volumes.inspect(name)),
              source.get(volumes -> volumes.runningContainers(name)));
    }
    // The confirmation comes last, so that the observation shows nothing from a later term.
    context.confirmedState();
    return observed;
  }

  private void create(MoveProgress progress, String copy) {
    try (NodeVolumes source = connect(progress.source());
        NodeVolumes target = connect(progress.move().target())) {
      copier(source, target).create(copy);
    }
  }

  /** A complete copy that differs from the original becomes incomplete, so that no task uses it. */
  private void verify(MoveProgress progress, String copy) throws InterruptedException {
    try (NodeVolumes source = connect(progress.source());
        NodeVolumes target = connect(progress.move().target())) {
      Optional<String> difference = copier(source, target).findDifference(copy);
      if (difference.isPresent()) {
        // In a later term, the copy may differ because it is bound and in use.
        context.confirmedState();
        target.run(volumes -> volumes.markIncomplete(name, copy));
        throw VolumeCopy.mismatch(difference.get());
      }
    }
  }

  private VolumeCopy copier(NodeVolumes source, NodeVolumes target) {
    return new VolumeCopy(binding(), source, target, () -> transferredAt = now());
  }

  private Volume binding() {
    return context
        .state()
        .volumeByName(name)
        .orElseThrow(() -> new VolumeException("volume " + name + " is no longer bound", false));
  }

  private void on(Id node, NodeVolumes.Action action) {
    try (NodeVolumes volumes = connect(node)) {
      volumes.run(action);
    }
  }

  private NodeVolumes connect(Id node) {
    return NodeVolumes.connect(connector, context.state(), node);
  }

  /** Returns the time on a monotonic clock, which only measures the planner's timeouts. */
  private static Instant now() {
    return Instant.EPOCH.plusNanos(System.nanoTime());
  }
}
