package dev.skep.admission.node;

import dev.skep.api.state.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long one leader has seen the cluster ready for its {@link Finalization}, and decides
 * when it records that.
 *
 * @param since the start of the time that is not recorded yet, or null if the wait does not advance
 */
public record FinalizationPlanner(@Nullable Instant since) {
  /** The planner of a new leader, which counts no time from before its term. */
  public static final FinalizationPlanner INITIAL = new FinalizationPlanner(null);

  /** Returns the planner after it has seen a state. */
  public FinalizationPlanner observe(ClusterState state, Instant now) {
    Finalization finalization = new Finalization(state);
    if (!finalization.isCounting()) {
      return INITIAL;
    }
    return since == null || now.isBefore(since) || finalization.elapsed().isEmpty()
        ? new FinalizationPlanner(now)
        : this;
  }

  /** Returns the time until the next record, or empty if only a change can require one. */
  public Optional<Duration> untilRecord(ClusterState state, Instant now) {
    Finalization finalization = new Finalization(state);
    if (!finalization.isCounting()) {
      return Optional.of(Duration.ZERO).filter(_ -> finalization.isOutdated());
    }
    return Optional.of(
        finalization
            .elapsed()
            .map(Finalization.DELAY::minus)
            .map(left -> Collections.min(List.of(left, Finalization.RECORD_INTERVAL)))
            .map(period -> period.minus(unrecorded(now)))
            .orElse(Duration.ZERO));
  }

  /** Returns the time to add to the recorded progress. */
  public Duration unrecorded(Instant now) {
    return since == null ? Duration.ZERO : Duration.between(since, now);
  }
}
