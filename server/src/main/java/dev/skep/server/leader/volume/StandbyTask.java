package dev.skep.server.leader.volume;

import dev.skep.admission.volume.StandbyAdmission;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.controllers.volume.StandbyPlanner;
import dev.skep.controllers.volume.StandbyProgress;
import dev.skep.controllers.volume.StandbyStep;
import dev.skep.server.leader.runtime.CallResult;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Runs the rounds of standby volumes. The key of a group is the name of its first volume. This
 * class is thread-safe.
 */
public final class StandbyTask implements LeaderTask<String> {
  /**
   * A wait for a slot is recorded at this interval, which is shorter than the margin for staleness.
   */
  private static final Duration WAIT_REPORT_INTERVAL = Duration.ofSeconds(10);

  private final StandbyCalls calls;
  private final InstantSource clock;
  private final StandbySlots slots;

  public StandbyTask(
      NodeVolumes.Connector connector,
      VolumeTransfer transfer,
      VolumeCaptures captures,
      StandbyCopies copies,
      InstantSource clock) {
    this(connector, transfer, captures, copies, clock, WAIT_REPORT_INTERVAL);
  }

  /** Creates a task whose rounds record a wait for a slot at another interval. */
  public StandbyTask(
      NodeVolumes.Connector connector,
      VolumeTransfer transfer,
      VolumeCaptures captures,
      StandbyCopies copies,
      InstantSource clock,
      Duration waitReportInterval) {
    this.slots = new StandbySlots(waitReportInterval);
    this.calls = new StandbyCalls(connector, transfer, captures, copies, clock);
    this.clock = clock;
  }

  @Override
  public String name() {
    return "standby";
  }

  @Override
  public Set<String> keys(ClusterState state) {
    return StandbyPlanner.keys(state);
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return switch (change.resource()) {
      case Node _, ScheduledBackup _ -> state.count(Kind.VOLUME) > 0;
      case Volume _, Service _ -> StandbyPlanner.isAffectedBy(change, state);
      case null, default -> false;
    };
  }

  @Override
  public Activity start(String volume, TermContext context) {
    slots.forgetRemovedNodes(context.state());
    return new Rounds(context, new StandbyProgress(volume, context.term()));
  }

  /** Performs the steps that {@link StandbyPlanner} chooses for one group. */
  private final class Rounds implements Activity {
    private final TermContext context;
    private final StandbyProgress progress;

    Rounds(TermContext context, StandbyProgress progress) {
      this.context = context;
      this.progress = progress;
    }

    @Override
    public NextStep step() throws InterruptedException {
      StandbyStep step = plan();
      if (!needsSlot(step)) {
        return perform(step);
      } else if (!slots.acquire(context, progress.volume(), () -> needsSlot(plan()))) {
        return NextStep.NOW;
      }
      // The attempt keeps its slot, so that a capture does not age in the queue.
      NextStep next;
      do {
        next = perform(plan());
      } while (progress.isAttempting() && context.isActive());
      return next;
    }

    private StandbyStep plan() {
      return StandbyPlanner.next(context.state(), progress, clock.instant());
    }

    /** Recording a wait changes the volumes, which ends an attempt, so its first step waits. */
    private static boolean needsSlot(StandbyStep step) {
      return step instanceof StandbyStep.Inspect
          || step instanceof StandbyStep.Capture
          || step instanceof StandbyStep.Send;
    }

    private NextStep perform(StandbyStep step) throws InterruptedException {
      if (step instanceof StandbyStep.Capture
          || step instanceof StandbyStep.Send
          || step instanceof StandbyStep.Inherit
          || step instanceof StandbyStep.Reuse
          || step instanceof StandbyStep.Reopen) {
        // A deposed leader must not freeze a service, or name an outdated round to keep.
        step = StandbyPlanner.next(context.confirmedState(), progress, clock.instant());
      }
      progress.begin(step, clock.instant());
      switch (step) {
        case StandbyStep.Wait(Duration delay) -> {
          return NextStep.after(delay);
        }
        case StandbyStep.Update update -> {
          context.commitWithRetry(
              StandbyAdmission.OPERATION,
              (state, request) -> StandbyAdmission.update(state, request, update.volumes()));
          progress.afterUpdate(update, context.state(), clock.instant());
        }
        case StandbyStep.Call call -> supervise(call);
        case StandbyStep.Retry _, StandbyStep.Abort _ -> {}
      }
      return NextStep.NOW;
    }

    /** Performs a call on another thread, so that a node that hangs cannot block the activity. */
    private void supervise(StandbyStep.Call call) throws InterruptedException {
      AtomicReference<Instant> progressAt = new AtomicReference<>(clock.instant());
      CallResult<Consumer<StandbyProgress>, StandbyStep> result =
          context.supervise(
              () ->
                  calls.perform(
                      call, context.state(), context.term(), () -> progressAt.set(clock.instant())),
              state ->
                  StandbyPlanner.interruption(
                      state,
                      progress,
                      call,
                      Objects.requireNonNull(progressAt.get()),
                      clock.instant()),
              () -> {});
      Instant now = clock.instant();
      switch (result) {
        case CallResult.Succeeded(Consumer<StandbyProgress> update) -> update.accept(progress);
        case CallResult.Failed(Throwable cause) ->
            progress.afterFailure(call, VolumeException.failureOf(cause), now);
        case CallResult.Interrupted(StandbyStep replacement) ->
            progress.afterInterruption(call, replacement, now);
      }
    }
  }
}
