package dev.skep.admission.service;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.RolloutReview;
import dev.skep.api.model.Service;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.slots.Canaries;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Writes the {@link RolloutReview} of a service: promotions, and comparisons of error rates. */
public final class RolloutAdmission {
  private RolloutAdmission() {}

  /**
   * Promotes a service's canary. The update continues after a last check of the error rate. If that
   * check has already extended or paused an update, with or without a canary, its errors are
   * accepted.
   *
   * @throws dev.skep.admission.decision.RejectedException if the service has no canary, or if the
   *     canary has failed
   */
  public static AdmittedRequest promote(ClusterState state, Request request, String reference) {
    Service service = ObjectLookup.service(state, reference);
    String name = service.meta().name();
    @Nullable UpdateStatus update = service.update();
    RolloutReview review = service.reviewOrEmpty();
    TransactionBuilder tx = new TransactionBuilder(request, "service promote");
    if (update != null && awaitsDecision(update, review)) {
      Reason accepted =
          ReasonCode.ERROR_RATE_OVERRIDDEN.of().causedBy(review.elevated().orElseThrow());
      return requestPromotion(tx, service, review.withResult(accepted, update));
    }
    if (Canaries.stableRevision(state, service).isEmpty()) {
      throw Rejection.failedPrecondition(
          "service %s has no canary to promote; see 'skep describe service %s'"
              .formatted(name, name));
    }
    if (update != null && (!update.isWatched() || review.failure().isPresent())) {
      throw Rejection.failedPrecondition(
          ("cannot promote the canary of service %s, because its update has failed: %s; undo the"
                  + " update with 'skep service rollback %s', or retry it with 'skep service update %s'")
              .formatted(name, review.failure().orElse(update.reason()).message(), name, name));
    }
    if (review.promoted()) {
      tx.reportUnchanged(service);
      return tx.build();
    }
    return requestPromotion(tx, service, review);
  }

  private static boolean awaitsDecision(UpdateStatus update, RolloutReview review) {
    return update.checkRequestedAt() != null
        && (update.isWatched() || update.reason().has(ReasonCode.ERROR_RATE_UNDECIDED))
        && review
            .result(ReasonCode.ERROR_RATE_CHECK_EXTENDED, ReasonCode.ERROR_RATE_UNDECIDED)
            .isPresent();
  }

  private static AdmittedRequest requestPromotion(
      TransactionBuilder tx, Service service, RolloutReview review) {
    tx.update(service, service.withReview(review.withPromoted(true)));
    String message = "requested the promotion of service revision " + service.number();
    return tx.event(service, EventReason.CANARY_PROMOTION_REQUESTED, message).build();
  }

  /**
   * Records a comparison of error rates. It changes nothing if the rollout has ended, or has a
   * final result. Only a failure replaces a review that has changed in the meantime.
   *
   * @param observed the service from before the proxies were queried
   */
  public static AdmittedRequest recordErrorRate(
      ClusterState state, Request request, Service observed, Reason result) {
    TransactionBuilder tx = new TransactionBuilder(request, "error rate");
    UpdateStatus update = Objects.requireNonNull(observed.update());
    state
        .service(observed.id())
        .filter(live -> !live.isRemoving() && live.rollout() == observed.rollout())
        .filter(live -> live.hasWatchedUpdate() && !live.reviewOrEmpty().isFinal())
        .filter(live ->
            result.is(ReasonCode.ERROR_RATE_EXCEEDED)
                || live.reviewOrEmpty().equals(observed.reviewOrEmpty()))
        .ifPresent(live ->
            tx.update(live, live.withReview(live.reviewOrEmpty().withResult(result, update))));
    return tx.build();
  }
}
