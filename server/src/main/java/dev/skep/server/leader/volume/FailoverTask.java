package dev.skep.server.leader.volume;

import dev.skep.admission.volume.FailoverAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.StoreException;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeOperation.FailingOver;
import dev.skep.controllers.volume.FailoverPlanner;
import dev.skep.controllers.volume.FailoverProgress;
import dev.skep.controllers.volume.FailoverStep;
import dev.skep.controllers.volume.StepFailure;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs the steps that {@link FailoverPlanner} chooses. The key of a failover is its attempt.
 *
 * <p>Calls to the node need no {@link TermContext#supervise supervision}. The planner aborts only
 * because of the result of a call, and a cancellation ends the key, which interrupts the call.
 */
public final class FailoverTask implements LeaderTask<Id> {
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
  private static final Logger LOG = LoggerFactory.getLogger(FailoverTask.class);

  private final NodeVolumes.Connector connector;
  private final StandbyCopies copies;

  public FailoverTask(NodeVolumes.Connector connector, StandbyCopies copies) {
    this.connector = connector;
    this.copies = copies;
  }

  @Override
  public String name() {
    return "volume-failover";
  }

  @Override
  public Set<Id> keys(ClusterState state) {
    return state
        .volumes()
        .flatMap(volume -> FailingOver.of(volume).stream())
        .map(it -> it.move().attempt())
        .collect(Collectors.toSet());
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return (change.resource() instanceof Volume volume && volume.isFailingOver())
        || (change instanceof Change.Updated(Volume before, _) && before.isFailingOver());
  }

  @Override
  public Activity start(Id attempt, TermContext context) {
    return new Promotion(context, FailoverProgress.start(attempt, context.term()));
  }

  private final class Promotion implements Activity {
    private final TermContext context;
    private FailoverProgress progress;

    Promotion(TermContext context, FailoverProgress progress) {
      this.context = context;
      this.progress = progress;
    }

    @Override
    public NextStep step() throws InterruptedException {
      ClusterState state = context.state();
      FailoverStep step = FailoverPlanner.next(state, progress);
      try {
        progress = perform(step, VolumeMoves.of(state, progress.attempt()));
      } catch (VolumeException | StoreException e) {
        StepFailure failure = VolumeException.failureOf(e);
        LOG.warn("a step of a failover failed: {}", failure.error());
        progress = progress.afterFailure(failure);
      }
      return step instanceof FailoverStep.Done ? NextStep.ON_CHANGE : NextStep.NOW;
    }

    private FailoverProgress perform(FailoverStep step, List<Volume> volumes)
        throws InterruptedException {
      Id attempt = progress.attempt();
      switch (step) {
        case FailoverStep.Done _ -> {}
        case FailoverStep.Wait _ ->
            context.await(state -> !FailoverPlanner.next(state, progress).equals(step));
        case FailoverStep.Retry _ ->
            context.await(
                state -> !FailoverPlanner.next(state, progress).equals(step), RETRY_DELAY);
        case FailoverStep.RecordFailure(Reason cause) ->
            commit(
                step,
                (state, request) ->
                    FailoverAdmission.recordFailure(state, request, attempt, cause));
        case FailoverStep.Inspect _ -> {
          return progress.afterInspection(inspect(volumes));
        }
        case FailoverStep.Promote(List<Volume> selected, Id capture) -> {
          for (Volume volume : selected) {
            if (FailingOver.of(volume).filter(FailingOver::acceptsAnyRound).isPresent()) {
              copies.promoteChanged(target(volume), capture);
            } else {
              copies.promote(target(volume), capture);
            }
          }
        }
        case FailoverStep.RecordPromoted(Id capture, Instant capturedAt) ->
            commit(
                step,
                (state, request) ->
                    FailoverAdmission.recordPromoted(state, request, attempt, capture, capturedAt));
        case FailoverStep.MarkComplete(List<String> ids) -> {
          try (NodeVolumes node = connect(volumes)) {
            ids.forEach(id -> node.run(store -> store.markComplete(id)));
          }
        }
        case FailoverStep.Complete _ ->
            commit(step, (state, request) -> FailoverAdmission.complete(state, request, attempt));
        case FailoverStep.Abort(Reason cause) ->
            commit(
                step, (state, request) -> FailoverAdmission.abort(state, request, attempt, cause));
      }
      return progress.after(step);
    }

    private List<FailoverProgress.Observation> inspect(List<Volume> volumes)
        throws InterruptedException {
      List<FailoverProgress.Observation> observed = new ArrayList<>();
      try (NodeVolumes node = connect(volumes)) {
        for (Volume volume : volumes) {
          // The rounds come first, so a copy that is completed in between does not seem to lack
          // them.
          List<FailoverProgress.Round> rounds =
              copies.rounds(target(volume)).stream()
                  .map(round -> new FailoverProgress.Round(round.capture(), round.capturedAt()))
                  .toList();
          observed.add(
              new FailoverProgress.Observation(
                  volume.name(), node.get(store -> store.inspect(volume.name())), rounds));
        }
      }
      // The confirmation comes last, so that the observation shows nothing from a later term.
      context.confirmedState();
      return observed;
    }

    /** A commit has no effect if the controller is about to cancel the failover. */
    private void commit(FailoverStep step, AdmissionFunction admission)
        throws InterruptedException {
      context.commitWithRetry(FailoverAdmission.OPERATION, admission);
      context.await(state -> !FailoverPlanner.next(state, progress).equals(step), RETRY_DELAY);
    }

    private NodeVolumes connect(List<Volume> volumes) {
      return NodeVolumes.connect(connector, context.state(), target(volumes.getFirst()).node());
    }

    private StandbyCopies.Target target(Volume volume) {
      Volume.Move move = FailingOver.of(volume).orElseThrow().move();
      return new StandbyCopies.Target(move.target(), volume.name(), move.copy(), context.term());
    }
  }
}
