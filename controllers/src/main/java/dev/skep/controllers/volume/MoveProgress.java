package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.StoredVolume;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The progress of one move in one leader term. All times come from one monotonic clock.
 *
 * @param volume the volume's name
 * @param source the ID of the node that has the original
 * @param move the move
 * @param term the leader term
 * @param stage the latest stage that this term has reached
 * @param verifiedCopy the ID of the copy that this term has verified, or empty
 * @param replaced whether this term may have deleted a complete volume on the target
 * @param observed the result of the previous step if it was an inspection, or null
 * @param failure the failure of the previous step, or null
 * @param failingSince the time of the first failure since the latest progress, or null
 * @param progressAt the time at which the move last finished a step or transferred data
 */
@Withers
public record MoveProgress(
    String volume,
    Id source,
    Volume.Move move,
    long term,
    Stage stage,
    String verifiedCopy,
    boolean replaced,
    @Nullable Observation observed,
    @Nullable StepFailure failure,
    @Nullable Instant failingSince,
    Instant progressAt)
    implements MoveProgressBuilder.With {

  /** The stages. A move only advances through them, whatever its nodes report. */
  public enum Stage {
    STARTED,
    /** The volume on the target is deleted. */
    DELETED,
    /** The copy is verified, but not marked as complete. */
    COPIED,
    /** An attempt to mark the copy has failed, but may have had its effect. */
    MARKING,
    /** The copy is verified and marked as complete. */
    MARKED,
    /** The move has ended, and its helper containers are removed. */
    DETACHED
  }

  /**
   * The result of {@link MoveStep.Inspect}.
   *
   * @param source the volume on the source, or empty if it does not exist
   * @param stamp the stamp of the volume on the source, or null
   * @param target the volume on the target, or empty if it does not exist
   * @param containers the names of the running containers that mount the volume on the source
   */
  public record Observation(
      Optional<StoredVolume> source,
      @Nullable VolumeStamp stamp,
      Optional<StoredVolume> target,
      List<String> containers) {}

  /** Returns the initial progress, or empty if the volume is not being moved. */
  public static Optional<MoveProgress> start(Volume volume, long term, Instant now) {
    return volume.node() == null || volume.move() == null
        ? Optional.empty()
        : Optional.of(
            new MoveProgress(
                volume.name(),
                volume.node(),
                volume.move(),
                term,
                Stage.STARTED,
                "",
                false,
                null,
                null,
                null,
                now));
  }

  /**
   * Returns the progress after a step has succeeded. After an inspection, the caller adds the
   * observation.
   */
  public MoveProgress after(MoveStep step, Instant now) {
    MoveProgress next = withObserved(null).withFailure(null);
    return switch (step) {
      case MoveStep.Delete delete -> next.deleting(delete).reach(Stage.DELETED, now);
      case MoveStep.Copy(String copy) -> next.withVerifiedCopy(copy).reach(Stage.COPIED, now);
      case MoveStep.Verify(String copy) -> next.withVerifiedCopy(copy).reach(Stage.MARKED, now);
      case MoveStep.MarkComplete _ -> next.reach(Stage.MARKED, now);
      case MoveStep.Detach _ -> next.reach(Stage.DETACHED, now);
      case MoveStep.Wait _ -> next.withFailingSince(null);
      default -> next;
    };
  }

  /** Returns the progress after a step has failed. A failed transfer is never repeated. */
  public MoveProgress afterFailure(MoveStep step, StepFailure cause, Instant now) {
    boolean transfer = step instanceof MoveStep.Copy || step instanceof MoveStep.Verify;
    return (step instanceof MoveStep.Delete delete && cause.unreachable() ? deleting(delete) : this)
        .withStage(step instanceof MoveStep.MarkComplete ? Stage.MARKING : stage)
        .withObserved(null)
        .withFailure(transfer ? new StepFailure(cause.error(), false, cause.reason()) : cause)
        .withFailingSince(failingSince == null ? now : failingSince);
  }

  /** Returns the progress with which {@link MovePlanner#cleanUp} starts. */
  public MoveProgress ended() {
    return withStage(Stage.STARTED).withObserved(null).withFailure(null).withFailingSince(null);
  }

  private MoveProgress deleting(MoveStep.Delete delete) {
    return withReplaced(replaced || !delete.observed().incomplete());
  }

  private MoveProgress reach(Stage next, Instant now) {
    return withStage(next).withFailingSince(null).withProgressAt(now);
  }

  /** Returns the ID of the copy that this term creates. */
  String newCopy() {
    return move.attempt() + "-" + term;
  }

  /** Returns whether this move has created a volume, in this term or an earlier one. */
  boolean created(StoredVolume found) {
    return found.copy().startsWith(move.attempt().toString());
  }
}
