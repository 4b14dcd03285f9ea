package dev.skep.api.model;

import dev.skep.api.Withers;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The inputs to a rollout that do not come from its tasks. Admission writes them, and the rolling
 * update controller acts on them. A new rollout starts without any.
 *
 * @param promoted whether a user has promoted the canary
 * @param errorRate the latest comparison of the error rates of new and old tasks, or null
 * @param answers the {@link UpdateStatus#checkRequestedAt} that the comparison answers, or null if
 *     there was no request
 */
@Withers
public record RolloutReview(boolean promoted, @Nullable Reason errorRate, @Nullable Instant answers)
    implements RolloutReviewBuilder.With {
  /** The review of a rollout that has just started. */
  public static final RolloutReview NONE = new RolloutReview(false, null, null);

  /** Returns the comparison if it fails the update. Such a result is final. */
  public Optional<Reason> failure() {
    return Optional.ofNullable(errorRate).filter(it -> it.is(ReasonCode.ERROR_RATE_EXCEEDED));
  }

  /** Returns the comparison that the update has requested, or empty if there is none yet. */
  public Optional<Reason> answerTo(UpdateStatus update) {
    return Optional.ofNullable(errorRate)
        .filter(_ -> answers != null && answers.equals(update.checkRequestedAt()));
  }
}
