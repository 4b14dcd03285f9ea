package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Failover;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.Failovers;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeOperation.FailingOver;
import dev.skep.controllers.placement.FailoverTargets;
import dev.skep.controllers.volume.FailoverProgress.Observation;
import dev.skep.controllers.volume.FailoverProgress.Round;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the steps that promote the standby copies of a failover, once {@link
 * dev.skep.controllers.task.FailoverController} has fenced the primary. No step touches the
 * primary.
 *
 * <p>All copies are promoted before any is marked as complete. Until then, they remain standby
 * copies, so a failover that ends has no effect.
 */
public final class FailoverPlanner {
  /** Number of rejected steps after which a failover fails, unless it is already switching. */
  static final int MAX_REJECTIONS = 5;

  /** Number of failed steps before their cause is stored. */
  static final int MAX_QUIET_FAILURES = 10;

  private FailoverPlanner() {}

  /**
   * Returns the next step. It is {@link FailoverStep.Done} once the failover or the term has ended.
   */
  public static FailoverStep next(ClusterState state, FailoverProgress progress) {
    List<Volume> volumes = VolumeMoves.of(state, progress.attempt());
    if (volumes.isEmpty() || state.term() != progress.term()) {
      return new FailoverStep.Done();
    }
    FailingOver operation = FailingOver.of(volumes.getFirst()).orElseThrow();
    Failover failover = operation.failover();
    boolean switching = operation.isSwitching();
    @Nullable Node standby = state.node(operation.move().target()).orElse(null);
    if (!failover.fenced()
        || standby == null
        || standby.status().state() != Node.State.READY
        || (!switching && !FailoverTargets.assess(state, volumes).allowsPromotion())) {
      return new FailoverStep.Wait();
    } else if (progress.failure() != null) {
      Reason cause = progress.failure().reason();
      if (!switching && progress.rejections() >= MAX_REJECTIONS) {
        return new FailoverStep.Abort(cause);
      }
      return progress.failures() > MAX_QUIET_FAILURES && volumes.getFirst().moveFailure() == null
          ? new FailoverStep.RecordFailure(
              ReasonCode.VOLUME_FAILOVER_RETRYING.of(standby.meta().name()).causedBy(cause))
          : new FailoverStep.Retry();
    } else if (progress.observed().isEmpty()) {
      return new FailoverStep.Inspect();
    }
    return switching
        ? planSwitch(volumes, standby, progress, failover)
        : planPromotion(state, volumes, standby, progress, failover);
  }

  private static FailoverStep planPromotion(
      ClusterState state,
      List<Volume> volumes,
      Node standby,
      FailoverProgress progress,
      Failover failover) {
    // A complete volume may have been bound in a history that the cluster state has lost.
    boolean areStandbyCopies =
        volumes.stream()
            .allMatch(it -> copyOf(it, progress).filter(StoredVolume::incomplete).isPresent());
    Optional<Id> round =
        selectRound(progress.observed(), failover)
            .or(() -> Optional.of(failover.capture()).filter(_ -> failover.anyRound()))
            .filter(_ -> areStandbyCopies);
    if (round.isEmpty()
        && areStandbyCopies
        && state.featureLevel() >= FeatureLevel.VOLUME_HISTORY) {
      return new FailoverStep.Abort(
          ReasonCode.VOLUME_COPY_CHANGED.of(
              standby.meta().name(), Failovers.seconds(failover.capturedAt())));
    } else if (round.isEmpty()) {
      return roundMissing(standby, failover);
    }
    return progress.promoted()
        ? new FailoverStep.RecordPromoted(round.get(), earlierTime(progress, failover, round.get()))
        : new FailoverStep.Promote(volumes, round.get());
  }

  /**
   * Returns the newest round that all copies hold, unless it is older than the announced one. It is
   * newer if a round was sent but not committed, or if the cluster state was restored.
   */
  private static Optional<Id> selectRound(List<Observation> observed, Failover failover) {
    return observed.getFirst().rounds().stream()
        // The time of an unchanged round advances only in the cluster state.
        .filter(round ->
            failover.anyRound()
                || round.capture().equals(failover.capture())
                || !round.capturedAt().isBefore(failover.capturedAt()))
        .map(Round::capture)
        .filter(capture -> observed.stream().allMatch(it -> holds(it, capture)))
        .findFirst();
  }

  private static @Nullable Instant earlierTime(
      FailoverProgress progress, Failover failover, Id capture) {
    return progress.observed().getFirst().rounds().stream()
        .filter(round -> round.capture().equals(capture) && !capture.equals(failover.capture()))
        .map(Round::capturedAt)
        .filter(failover.capturedAt()::isAfter)
        .findFirst()
        .orElse(null);
  }

  private static boolean holds(Observation copy, Id capture) {
    return copy.rounds().stream().anyMatch(round -> round.capture().equals(capture));
  }

  /** A new leader promotes the copies again, which makes their node reject earlier leaders. */
  private static FailoverStep planSwitch(
      List<Volume> volumes, Node standby, FailoverProgress progress, Failover failover) {
    if (volumes.stream().anyMatch(volume -> copyOf(volume, progress).isEmpty())) {
      return new FailoverStep.Abort(ReasonCode.VOLUME_COPY_DELETED.of(standby.meta().name()));
    }
    List<Volume> incomplete =
        volumes.stream().filter(it -> copyOf(it, progress).orElseThrow().incomplete()).toList();
    if (incomplete.isEmpty()) {
      // The node lists a copy only after flushing the removal of its marker to disk. It never
      // does if a user deletes the copy first.
      return volumes.stream().map(Volume::name).anyMatch(standby.description()::lacksLocalVolume)
          ? new FailoverStep.Retry()
          : new FailoverStep.Complete();
    } else if (!failover.anyRound()
        && !incomplete.stream()
            .allMatch(it -> holds(observationOf(it, progress), failover.capture()))) {
      return roundMissing(standby, failover);
    }
    return progress.promoted()
        ? new FailoverStep.MarkComplete(incomplete.stream().map(it -> moveOf(it).copy()).toList())
        : new FailoverStep.Promote(incomplete, failover.capture());
  }

  private static FailoverStep roundMissing(Node standby, Failover failover) {
    return new FailoverStep.Abort(
        ReasonCode.VOLUME_ROUND_MISSING.of(
            standby.meta().name(), Failovers.seconds(failover.capturedAt())));
  }

  /** Returns the observed volume if it was created as the standby copy. */
  private static Optional<StoredVolume> copyOf(Volume volume, FailoverProgress progress) {
    return observationOf(volume, progress)
        .copy()
        .filter(it -> it.copy().equals(moveOf(volume).copy()));
  }

  private static Observation observationOf(Volume volume, FailoverProgress progress) {
    return progress.observed().stream()
        .filter(observed -> observed.name().equals(volume.name()))
        .findFirst()
        .orElseThrow();
  }

  private static Volume.Move moveOf(Volume volume) {
    return FailingOver.of(volume).orElseThrow().move();
  }
}
