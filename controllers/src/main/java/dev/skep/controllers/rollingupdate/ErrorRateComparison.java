package dev.skep.controllers.rollingupdate;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;

/**
 * Compares the error rates of the new and old tasks of an update.
 *
 * <p>The comparison is repeated while the counts grow, so a test for a fixed sample would fail good
 * releases far too often. This one is a mixture likelihood ratio test: by Ville's inequality, the
 * probability that it <em>ever</em> rejects a true hypothesis is at most {@link #ALPHA}. See
 * docs/internals/services.md#error-rates.
 */
final class ErrorRateComparison {
  /** The probability that a release fails although its error rate is that of its predecessor. */
  private static final double ALPHA = 0.001;

  /** The probability that a release at the limit is reported as accepted by one check. */
  private static final double BETA = 0.05;

  /** Minimum number of requests of each group for a comparison. */
  private static final long MIN_REQUESTS = 20;

  /** The number of concurrent requests of the old tasks from which earlier ones are ignored. */
  private static final long SUFFICIENT_BASELINE = 100;

  /** The error rate above which a release fails even without a baseline. */
  private static final double OUTAGE_RATE = 0.5;

  private ErrorRateComparison() {}

  /**
   * Returns the responses of the old tasks to compare with. Concurrent ones are preferred, because
   * they include an outage that affects both releases. A fast update leaves few of them.
   */
  static Responses baseline(Responses concurrent, Responses earlier) {
    boolean showsOutage =
        concurrent.requests() >= MIN_REQUESTS && concurrent.errorRate() > earlier.errorRate();
    return concurrent.requests() >= SUFFICIENT_BASELINE || showsOutage
        ? concurrent
        : concurrent.plus(earlier);
  }

  /**
   * Returns the result with both counts.
   *
   * @param complete whether every proxy has reported. Partial counts can fail an update, because
   *     each proxy samples both groups, but they are never accepted.
   */
  static Reason compare(Responses updated, Responses old, double maxErrorRate, boolean complete) {
    ReasonCode code = ReasonCode.ERROR_RATE_UNKNOWN;
    if (isExceeded(updated, old, maxErrorRate)) {
      code = ReasonCode.ERROR_RATE_EXCEEDED;
    } else if (complete
        && suffice(updated, old)
        && isBelow(updated, old.errorRate() + maxErrorRate)) {
      code = ReasonCode.ERROR_RATE_ACCEPTED;
    }
    return code.of(updated.errors(), updated.requests(), old.errors(), old.requests());
  }

  /**
   * Returns whether the new tasks clearly exceed both the limit and the rate of the old tasks. If
   * the old tasks have too few requests and no outage, the new ones must clearly fail most of
   * theirs.
   */
  static boolean isExceeded(Responses updated, Responses old, double maxErrorRate) {
    return suffice(updated, old)
        ? exceeds(updated, maxErrorRate) && isWorse(updated, old)
        : updated.requests() >= MIN_REQUESTS
            && old.errorRate() < OUTAGE_RATE
            && exceeds(updated, Math.max(maxErrorRate, OUTAGE_RATE));
  }

  private static boolean suffice(Responses updated, Responses old) {
    return updated.requests() >= MIN_REQUESTS && old.requests() >= MIN_REQUESTS;
  }

  private static boolean exceeds(Responses sample, double rate) {
    return sample.errorRate() > rate
        && evidence(sample, rate) - penalty(sample) > -StrictMath.log(ALPHA);
  }

  /** The pooled rate is the common rate that explains both samples best. */
  private static boolean isWorse(Responses updated, Responses old) {
    double pooled = updated.plus(old).errorRate();
    return updated.errorRate() > old.errorRate()
        && evidence(updated, pooled) + evidence(old, pooled) - penalty(updated) - penalty(old)
            > -StrictMath.log(ALPHA);
  }

  /** Uses the Chernoff bound. Without errors, a limit of 1% takes 299 requests. */
  private static boolean isBelow(Responses sample, double rate) {
    return rate >= 1
        || (sample.errorRate() < rate && evidence(sample, rate) >= -StrictMath.log(BETA));
  }

  /** Returns the log-likelihood ratio of the sample's own error rate to the given one. */
  private static double evidence(Responses sample, double rate) {
    return term(sample.errors(), sample.errorRate(), rate)
        + term(sample.requests() - sample.errors(), 1 - sample.errorRate(), 1 - rate);
  }

  private static double term(long count, double observed, double expected) {
    return count == 0 ? 0 : (double) count * StrictMath.log(observed / expected);
  }

  /**
   * Returns how far the log-likelihood of the Krichevsky-Trofimov mixture can be below the best.
   */
  private static double penalty(Responses sample) {
    return StrictMath.log(2 * Math.sqrt((double) sample.requests()));
  }
}
