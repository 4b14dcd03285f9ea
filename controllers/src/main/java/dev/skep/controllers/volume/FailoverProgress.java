package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.value.StoredVolume;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The steps of a failover that one leader has performed. A new leader starts without them.
 *
 * @param attempt the ID of the failover's move
 * @param term the leader's term
 * @param observed the copy of each volume, or none if they must be inspected
 * @param promoted whether this leader has promoted the observed copies
 * @param failure the failure of the latest step, or null
 * @param rejections the number of steps that the node has rejected
 * @param failures the number of steps that have failed in any way
 */
public record FailoverProgress(
    Id attempt,
    long term,
    List<Observation> observed,
    boolean promoted,
    @Nullable StepFailure failure,
    int rejections,
    int failures) {
  /** A complete state that a standby copy holds. */
  public record Round(Id capture, Instant capturedAt) {}

  /**
   * A volume on the standby's node.
   *
   * @param copy the volume with that name, or empty if there is none
   * @param rounds the rounds of the standby copy, newest first
   */
  public record Observation(String name, Optional<StoredVolume> copy, List<Round> rounds) {}

  /** Returns the progress before the first step. */
  public static FailoverProgress start(Id attempt, long term) {
    return new FailoverProgress(attempt, term, List.of(), false, null, 0, 0);
  }

  /** Returns the progress after {@link FailoverStep.Inspect}. */
  public FailoverProgress afterInspection(List<Observation> copies) {
    return new FailoverProgress(
        attempt, term, List.copyOf(copies), false, null, rejections, failures);
  }

  /** Returns the progress after any other step has succeeded. */
  public FailoverProgress after(FailoverStep step) {
    return switch (step) {
      case FailoverStep.Promote _ ->
          new FailoverProgress(attempt, term, observed, true, null, rejections, failures);
      case FailoverStep.Wait _, FailoverStep.RecordPromoted _ -> this;
      default -> afterInspection(List.of());
    };
  }

  /** Returns the progress after a step has failed. It may have had its effect. */
  public FailoverProgress afterFailure(StepFailure cause) {
    return new FailoverProgress(
        attempt,
        term,
        List.of(),
        false,
        cause,
        rejections + (cause.unreachable() ? 0 : 1),
        failures + 1);
  }
}
