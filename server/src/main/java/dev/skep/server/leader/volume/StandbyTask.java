package dev.skep.server.leader.volume;

import dev.skep.admission.volume.StandbyAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.Standbys;
import dev.skep.controllers.volume.StandbyPlanner;
import dev.skep.controllers.volume.StandbyProgress;
import dev.skep.controllers.volume.StandbyStep;
import dev.skep.server.leader.runtime.ConcurrencyLimit;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs the rounds of standby volumes. The key of a group is the name of its first volume. This
 * class is thread-safe.
 */
public final class StandbyTask implements LeaderTask<String> {
  /** Maximum number of concurrent captures and transfers of one primary that update a copy. */
  private static final int MAX_ROUNDS_PER_NODE = 4;

  /** Maximum number for first copies, which take so long that they must not delay other rounds. */
  private static final int MAX_FIRST_COPIES_PER_NODE = 2;

  private final StandbyCalls calls;
  private final InstantSource clock;

  /** The limits are per node, so that a node that hangs does not delay the others. */
  private final Map<Id, Limits> limits = new ConcurrentHashMap<>();

  private record Limits(ConcurrencyLimit rounds, ConcurrencyLimit firstCopies) {}

  public StandbyTask(
      NodeVolumes.Connector connector,
      VolumeTransfer transfer,
      VolumeCaptures captures,
      StandbyCopies copies,
      InstantSource clock) {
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
    limits.keySet().removeIf(node -> context.state().node(node).isEmpty());
    return new Rounds(context, new StandbyProgress(volume, context.term()));
  }

  /** Performs the steps that {@link StandbyPlanner} chooses for one group. */
  private final class Rounds implements Activity {
    /** The interval at which the planner checks its timeouts. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    private final TermContext context;
    private final StandbyProgress progress;

    Rounds(TermContext context, StandbyProgress progress) {
      this.context = context;
      this.progress = progress;
    }

    @Override
    public NextStep step() throws InterruptedException {
      StandbyStep step = StandbyPlanner.next(context.state(), progress, clock.instant());
      if (step instanceof StandbyStep.Capture || step instanceof StandbyStep.Send) {
        acquireLimit();
      }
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

    private void acquireLimit() throws InterruptedException {
      @Nullable Volume volume = context.state().volumeByName(progress.volume()).orElse(null);
      if (volume != null && volume.node() != null) {
        Limits node =
            limits.computeIfAbsent(
                volume.node(),
                _ ->
                    new Limits(
                        new ConcurrencyLimit(MAX_ROUNDS_PER_NODE),
                        new ConcurrencyLimit(MAX_FIRST_COPIES_PER_NODE)));
        Standby standby = Standbys.of(volume);
        boolean updates =
            standby.latest() != null
                && standby.latest().copy().equals(standby.target())
                && !standby.previousNodes().contains(standby.latest().copy().node());
        context.acquire(updates ? node.rounds() : node.firstCopies());
      }
    }

    /** Performs a call on another thread, so that a node that hangs cannot block the activity. */
    private void supervise(StandbyStep.Call call) throws InterruptedException {
      AtomicReference<Instant> progressAt = new AtomicReference<>(clock.instant());
      FutureTask<Consumer<StandbyProgress>> future =
          new FutureTask<>(() ->
              calls.perform(
                  call, context.state(), context.term(), () -> progressAt.set(clock.instant()))) {
            @Override
            protected void done() {
              context.wakeUp();
            }
          };
      Function<ClusterState, Optional<StandbyStep>> interruption =
          state ->
              StandbyPlanner.interruption(
                  state, progress, call, Objects.requireNonNull(progressAt.get()), clock.instant());
      Thread.ofVirtual().name("skep-standby-step").start(future);
      Optional<StandbyStep> replacement = Optional.empty();
      try {
        while (!future.isDone() && replacement.isEmpty()) {
          context.await(
              state -> future.isDone() || interruption.apply(state).isPresent(), POLL_INTERVAL);
          replacement = interruption.apply(context.state());
        }
      } finally {
        future.cancel(true);
      }
      Instant now = clock.instant();
      switch (future.state()) {
        case SUCCESS -> future.resultNow().accept(progress);
        case FAILED ->
            progress.afterFailure(call, VolumeException.failureOf(future.exceptionNow()), now);
        case CANCELLED, RUNNING -> progress.afterInterruption(call, replacement.orElseThrow(), now);
      }
    }
  }
}
