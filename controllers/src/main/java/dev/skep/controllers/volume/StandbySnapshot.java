package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The input of one decision about a standby.
 *
 * @param volumes the volumes of a group, or the one volume that no longer needs its standby
 */
record StandbySnapshot(ClusterState state, List<Volume> volumes, Instant now) {
  /** Returns the step that gives the volumes new standbys, or empty if none would change. */
  Optional<StandbyStep> update(Function<Volume, @Nullable Standby> change) {
    List<Volume> changed = apply(change);
    return changed.equals(volumes)
        ? Optional.empty()
        : Optional.of(new StandbyStep.Update(changed, StandbyStep.Update.Outcome.NONE));
  }

  List<Volume> apply(Function<Volume, @Nullable Standby> change) {
    return volumes.stream().map(volume -> volume.withStandby(change.apply(volume))).toList();
  }

  boolean hasPassed(Duration duration, Instant since) {
    return !remaining(duration, since).isPositive();
  }

  /** A clock that is set back delays nothing for longer than twice the duration. */
  Duration remaining(Duration duration, Instant since) {
    return duration.minus(Duration.between(since, now).abs());
  }

  boolean isReady(Id node) {
    return state.node(node).filter(it -> it.status().state() == Node.State.READY).isPresent();
  }
}
