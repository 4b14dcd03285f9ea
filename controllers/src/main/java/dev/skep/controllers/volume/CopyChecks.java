package dev.skep.controllers.volume;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.Switchovers;
import dev.skep.controllers.volume.MoveProgress.Observation;
import java.util.Optional;

/** Checks what a move has observed of its originals and copies. */
record CopyChecks(
    ClusterState state, MoveProgress progress, Volume.Move move, Node source, Node target) {
  boolean isReusable(Observation observed) {
    return observed.target().filter(it -> it.local() && !it.incomplete()).isPresent()
        && Switchovers.hasReusableCopy(state.volumeByName(observed.name()).orElseThrow(), target);
  }

  Optional<Reason> findSourceProblem(Observation observed) {
    String node = source.meta().name();
    if (!hasOriginal(observed)) {
      boolean exists = observed.source().filter(it -> !it.incomplete()).isPresent();
      return Optional.of(
          (exists ? ReasonCode.VOLUME_NOT_BOUND_INSTANCE : ReasonCode.VOLUME_NOT_ON_NODE)
              .of(observed.name(), node));
    }
    return observed.source().orElseThrow().isMovable()
        ? findContainer(observed)
        : Optional.of(ReasonCode.VOLUME_NOT_MOVABLE.of(observed.name(), node));
  }

  Optional<Reason> findContainer(Observation observed) {
    return observed.containers().stream()
        .findFirst()
        .map(container -> ReasonCode.VOLUME_USED_BY_CONTAINER.of(container, source.meta().name()));
  }

  /** Returns why the volume on the target can be neither used nor deleted. */
  Optional<Reason> findConflict(Observation observed) {
    if (progress.copies().containsKey(observed.name())) {
      return findLostCopy(observed);
    }
    return observed
        .target()
        .filter(existing ->
            !existing.local()
                || holdsRound(existing)
                || !(existing.incomplete() || move.replace() || isReusable(observed)))
        .map(_ -> ReasonCode.VOLUME_EXISTS_ON_TARGET.of(observed.name(), target.meta().name()));
  }

  /**
   * Returns whether a copy that the move cannot adopt has a round, such as a retained one. A copy
   * that a failed switchover has marked as complete keeps its round until it is stamped.
   */
  private boolean holdsRound(StoredVolume existing) {
    return (existing.incomplete() || target.description().volumeStamp(existing.name()) == null)
        && Standbys.of(state.volumeByName(existing.name()).orElseThrow())
            .rounds()
            .anyMatch(round -> round.copy().id().equals(existing.copy()));
  }

  /** A copy is complete too early if a user has deleted its marker. */
  Optional<Reason> findLostCopy(Observation observed) {
    return observed
            .target()
            .filter(copy ->
                copy.incomplete() && copy.copy().equals(progress.copies().get(observed.name())))
            .isPresent()
        ? Optional.empty()
        : Optional.of(ReasonCode.VOLUME_COPY_DELETED.of(target.meta().name()));
  }

  boolean hasUnfinishedCopy(Observation observed) {
    return observed
        .target()
        .filter(copy -> copy.incomplete() && progress.created(copy))
        .isPresent();
  }

  /** A re-created or outdated volume on the source is not the original. */
  boolean hasOriginal(Observation observed) {
    return observed.source().filter(original -> !original.incomplete()).isPresent()
        && state
            .volumeByName(observed.name())
            .filter(volume -> !volume.isMissingOrOutdated() && volume.matches(observed.stamp()))
            .isPresent();
  }
}
