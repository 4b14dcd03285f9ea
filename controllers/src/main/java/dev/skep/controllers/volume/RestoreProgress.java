package dev.skep.controllers.volume;

import dev.skep.api.Withers;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.value.StoredVolume;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The progress of one restore in one leader term.
 *
 * @param restore the restore at the latest inspection, or at the start of the term. The data has
 *     not been exchanged unless it is switching.
 * @param term the leader term
 * @param stage the latest stage that this term has reached since its latest failure
 * @param observed the result of the previous step if it was an inspection, or null
 * @param failure the failure of the previous step, or null
 * @param failures the number of failed steps in the current phase
 */
@Withers
public record RestoreProgress(
    VolumeRestore restore,
    long term,
    Stage stage,
    @Nullable Observation observed,
    @Nullable StepFailure failure,
    int failures)
    implements RestoreProgressBuilder.With {

  /** The stages. A restore only advances through them, whatever its node reports. */
  public enum Stage {
    STARTED,
    /** The staging volume of an earlier download is deleted. */
    DELETED,
    DOWNLOADED,
    /** The volume did not exist, and has been created. */
    CREATED,
    EXCHANGED,
    /** The volume is marked as complete. */
    MARKED,
    /** The staging volume is deleted or has become an ordinary volume. */
    FINISHED;

    boolean isBefore(Stage other) {
      return compareTo(other) < 0;
    }
  }

  /**
   * The result of {@link RestoreStep.Inspect}.
   *
   * @param volume the volume that receives the data, or empty if it does not exist
   * @param staging the staging volume, or empty if it does not exist
   * @param containers the names of the running containers that mount the volume
   */
  public record Observation(
      Optional<StoredVolume> volume, Optional<StoredVolume> staging, List<String> containers) {}

  /** Returns the initial progress of a restore, which must come from a state of the given term. */
  public static RestoreProgress start(VolumeRestore restore, long term) {
    return new RestoreProgress(restore, term, Stage.STARTED, null, null, 0);
  }

  /**
   * Returns the progress after a step has succeeded. After an inspection, the caller adds the
   * observation.
   */
  public RestoreProgress after(RestoreStep step) {
    RestoreProgress next = withObserved(null).withFailure(null);
    return switch (step) {
      case RestoreStep.Inspect inspect -> next.withRestore(inspect.restore());
      case RestoreStep.Advance _ -> next.withFailures(0);
      case RestoreStep.Delete _ ->
          next.withStage(restore.isCancelable() ? Stage.DELETED : Stage.FINISHED);
      case RestoreStep.Download _ -> next.withStage(Stage.DOWNLOADED);
      case RestoreStep.Create _ -> next.withStage(Stage.CREATED);
      case RestoreStep.Exchange _ -> next.withStage(Stage.EXCHANGED);
      case RestoreStep.MarkComplete _ -> next.withStage(Stage.MARKED);
      case RestoreStep.Keep _ -> next.withStage(Stage.FINISHED);
      default -> next;
    };
  }

  /** Returns the progress after a step has failed. A retry starts the phase again. */
  public RestoreProgress afterFailure(StepFailure cause) {
    return new RestoreProgress(restore, term, Stage.STARTED, null, cause, failures + 1);
  }
}
