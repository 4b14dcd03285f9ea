package dev.skep.api.model;

import dev.skep.api.Withers;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The inputs to a rollout that do not come from its tasks. Admission writes them, and the rolling
 * update controller acts on them. A new rollout starts without any.
 *
 * @param promoted whether a user has promoted the canary
 * @param errorRate the latest comparison of the error rates of new and old tasks, or null
 * @param answers the {@link UpdateStatus#checkRequestedAt} that the comparison answers, or null if
 *     there was no request or the comparison does not let the update continue
 */
@Withers
public record RolloutReview(boolean promoted, @Nullable Reason errorRate, @Nullable Instant answers)
    implements RolloutReviewBuilder.With {
  /** The review of a rollout that has just started. */
  public static final RolloutReview NONE = new RolloutReview(false, null, null);

  /** Returns the comparison if it fails the update. Such a result is final. */
  public Optional<Reason> failure() {
    return result(ReasonCode.ERROR_RATE_EXCEEDED);
  }

  /** Returns the latest comparison if it has one of the given codes. */
  public Optional<Reason> result(ReasonCode... codes) {
    return Optional.ofNullable(errorRate).filter(it -> Stream.of(codes).anyMatch(it::is));
  }

  /** Returns whether the comparison has stopped the update, so that no other may replace it. */
  public boolean isFinal() {
    return result(ReasonCode.ERROR_RATE_EXCEEDED, ReasonCode.ERROR_RATE_UNDECIDED).isPresent();
  }

  /** Returns the counts of an elevated error rate that no user has accepted. */
  public Optional<Reason> elevated() {
    return Optional.ofNullable(errorRate)
        .filter(it -> !it.is(ReasonCode.ERROR_RATE_OVERRIDDEN))
        .flatMap(it -> it.find(ReasonCode.ERROR_RATE_ELEVATED));
  }

  /** Returns why a canary lasts longer because of a suspension, if it does. */
  public Optional<Reason> postponement() {
    return result(ReasonCode.CANARY_AWAITS_REQUESTS, ReasonCode.CANARY_SERVING);
  }

  /** Returns the comparison that the update has requested, or empty if there is none yet. */
  public Optional<Reason> answerTo(UpdateStatus update) {
    return Optional.ofNullable(errorRate)
        .filter(_ -> answers != null && answers.equals(update.checkRequestedAt()));
  }

  /**
   * Returns a copy with a comparison that answers the update's request. An elevated error rate is
   * not an answer, so a leader of an earlier release does not take it for one either.
   */
  public RolloutReview withResult(Reason result, UpdateStatus update) {
    RolloutReview next = withErrorRate(result);
    boolean open = next.elevated().isPresent() || next.postponement().isPresent();
    return new RolloutReview(promoted, result, open ? null : update.checkRequestedAt());
  }
}
