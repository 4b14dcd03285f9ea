package dev.skep.server.leader.upgrade;

import dev.skep.admission.node.FeatureLevelAdmission;
import dev.skep.admission.node.Finalization;
import dev.skep.admission.node.FinalizationPlanner;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;

/**
 * Records the progress of a {@link Finalization}, as {@link FinalizationPlanner} schedules it. The
 * key is the level to reach.
 */
public final class FinalizationTask implements LeaderTask<Integer> {
  private final InstantSource clock;

  /** Creates the task with the cluster's clock. */
  public FinalizationTask(InstantSource clock) {
    this.clock = clock;
  }

  @Override
  public String name() {
    return "finalization";
  }

  @Override
  public Set<Integer> keys(ClusterState state) {
    Finalization finalization = new Finalization(state);
    return finalization.isPending() && !finalization.isHeld()
        ? Set.of(finalization.targetLevel())
        : Set.of();
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return change.resource() instanceof Node || change.resource() instanceof Cluster;
  }

  @Override
  public Activity start(Integer level, TermContext context) {
    return new Activity() {
      private FinalizationPlanner planner = FinalizationPlanner.INITIAL;

      @Override
      public NextStep step() throws InterruptedException {
        ClusterState state = context.state();
        Instant now = clock.instant();
        planner = planner.observe(state, now);
        Optional<Duration> delay = planner.untilRecord(state, now);
        if (delay.isEmpty() || delay.get().isPositive()) {
          return delay.map(NextStep::after).orElse(NextStep.ON_CHANGE);
        }
        Duration observed = planner.unrecorded(now);
        // A commit that fails may have succeeded, and its time must not count twice.
        planner = new FinalizationPlanner(now);
        context.commit(
            FeatureLevelAdmission.ACTOR,
            (latest, request) -> FeatureLevelAdmission.advance(latest, request, observed));
        return NextStep.NOW;
      }
    };
  }
}
