package dev.skep.controllers.rollingupdate;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import java.util.HashSet;
import java.util.Set;

/**
 * Compares the error rates of the new and old tasks of an update.
 *
 * <p>The comparison is repeated while the counts grow, so a test for a fixed sample would fail good
 * releases far too often. This one is a mixture likelihood ratio test (Robbins, 1970): by Ville's
 * inequality, the probability that it <em>ever</em> rejects a true hypothesis is at most {@link
 * #ALPHA}. See docs/internals/services.md#error-rates.
 */
final class ErrorRateComparison {
  /** The broken request that represents the refused connections of tasks that are starting. */
  static final String STARTING = "starting";

  /** The probability that a release fails although its error rate is that of its predecessor. */
  private static final double ALPHA = 0.001;

  /** The significance level of the tests that cannot fail an update. */
  private static final double WEAK_ALPHA = 0.05;

  /**
   * The likelihood ratio below which an elevated error rate is attributed to chance. With a limit
   * of 1%, one error in 10 requests reaches it, and so do five in 200.
   */
  private static final double CHANCE_RATIO = 4;

  /** The error rate above which the old tasks count as failing. Static files often still work. */
  private static final double FAILING_RATE = 0.1;

  /** The number of concurrent requests of the old tasks from which earlier ones are ignored. */
  private static final long SUFFICIENT_BASELINE = 100;

  /** The error rate above which a release fails even without a baseline. */
  private static final double OUTAGE_RATE = 0.5;

  /** The requests of each group at which chance explains an outage less often than ALPHA. */
  private static final long OUTAGE_REQUESTS = 5;

  private final double limit;
  private final Responses reportedConcurrent;
  private final Responses reportedNew;
  private final Responses reportedOld;

  /** The responses of the new tasks, except for requests that are also broken in the old ones. */
  private final Responses updated;

  /**
   * A copy of {@link #updated} in which each broken request, or each failing client, counts once.
   */
  private final Responses independent;

  private final Responses concurrent;
  private final Responses old;

  /**
   * Creates a comparison. It prefers the concurrent responses of the old tasks, because they
   * include an outage that affects both releases. A fast update leaves few of them.
   *
   * @param limit the value of {@code max_error_rate}
   */
  ErrorRateComparison(Responses updated, Responses concurrent, Responses earlier, double limit) {
    Responses allOld = concurrent.plus(earlier);
    Set<String> shared = new HashSet<>(updated.brokenRequests().keySet());
    shared.retainAll(allOld.brokenRequests().keySet());
    this.limit = limit;
    this.reportedNew = updated;
    this.reportedConcurrent = concurrent;
    this.updated = discount(updated, shared, Long.MAX_VALUE);
    Responses byRequest = discount(updated, shared, 1);
    Responses byClient = discountClients(updated);
    this.independent = byClient.errors() < byRequest.errors() ? byClient : byRequest;
    this.concurrent = discount(concurrent, shared, 1);
    Responses before = discount(earlier, shared, 1);
    boolean onlyConcurrent =
        this.concurrent.requests() >= SUFFICIENT_BASELINE
            || isWorse(this.concurrent, before, WEAK_ALPHA)
            || isWorse(before, this.concurrent, WEAK_ALPHA);
    this.reportedOld = onlyConcurrent ? concurrent : allOld;
    this.old = discount(reportedOld, shared, 1);
  }

  /** Removes the shared broken requests, and limits how often each other one counts. */
  private static Responses discount(Responses sample, Set<String> shared, long maxCount) {
    long excess =
        sample.brokenRequests().entrySet().stream()
            .filter(it -> !it.getKey().startsWith(Responses.CLIENT_PREFIX))
            .mapToLong(
                it -> Math.max(0, it.getValue() - (shared.contains(it.getKey()) ? 0 : maxCount)))
            .sum();
    return withoutErrors(sample, excess);
  }

  /** Counts a client that gets only errors once, however it varies its URLs. */
  private static Responses discountClients(Responses sample) {
    return withoutErrors(
        sample,
        sample.brokenRequests().entrySet().stream()
            .filter(it -> it.getKey().startsWith(Responses.CLIENT_PREFIX))
            .mapToLong(it -> it.getValue() - 1)
            .sum());
  }

  static Responses withoutErrors(Responses sample, long excess) {
    long removed = Math.min(excess, sample.errors());
    return new Responses(sample.requests() - removed, sample.errors() - removed);
  }

  /**
   * Returns the result with both counts.
   *
   * @param complete whether all responses are known. Partial counts can fail an update, because
   *     each proxy samples both groups, but they are never accepted.
   */
  Reason result(boolean complete) {
    if (isExceeded()) {
      return describe(ReasonCode.ERROR_RATE_EXCEEDED);
    } else if (updated.errorRate() > toleratedRate()) {
      return describe(ReasonCode.ERROR_RATE_ELEVATED);
    } else if (complete && isImproved()) {
      return describe(ReasonCode.ERROR_RATE_IMPROVED);
    }
    boolean accepted =
        complete && isBelow(updated, Math.min(toleratedRate(), Math.max(limit, OUTAGE_RATE)));
    return describe(accepted ? ReasonCode.ERROR_RATE_ACCEPTED : ReasonCode.ERROR_RATE_UNKNOWN);
  }

  /** Returns a reason with the counts that the proxies have reported. */
  Reason describe(ReasonCode code) {
    return code.of(
        reportedNew.errors(), reportedNew.requests(), reportedOld.errors(), reportedOld.requests());
  }

  /** Returns whether a release with the tolerated error rate would often have such counts. */
  boolean isLikelyChance() {
    return evidence(updated, toleratedRate()) < StrictMath.log(CHANCE_RATIO);
  }

  /** A single error of the old tasks, which can be one in two requests, excuses nothing. */
  private double toleratedRate() {
    return limit + (old.errors() > 1 ? old.errorRate() : 0);
  }

  /** If the old tasks have too few requests and no errors, most new requests must clearly fail. */
  boolean isExceeded() {
    return isOutage()
        || (exceeds(independent, limit, ALPHA)
            && (isWorse(independent, old, ALPHA)
                || (old.errors() == 0 && exceeds(independent, OUTAGE_RATE, ALPHA))));
  }

  /**
   * Returns whether the new tasks have failed every request while the old ones have failed none.
   * Both get the same requests, so it does not matter how many clients and URLs there are.
   */
  private boolean isOutage() {
    return limit < 1
        && !reportedNew.brokenRequests().containsKey(STARTING)
        && Math.min(updated.requests(), reportedConcurrent.requests()) >= OUTAGE_REQUESTS
        && updated.errors() == updated.requests()
        && reportedConcurrent.errors() == 0;
  }

  private boolean isImproved() {
    return updated.errorRate() <= limit
        && exceeds(concurrent, Math.max(limit, FAILING_RATE), WEAK_ALPHA)
        && isWorse(concurrent, updated, WEAK_ALPHA);
  }

  private static boolean exceeds(Responses sample, double rate, double alpha) {
    return sample.errorRate() > rate
        && evidence(sample, rate) - penalty(sample) > -StrictMath.log(alpha);
  }

  /** The pooled rate is the common rate that explains both samples best. */
  private static boolean isWorse(Responses sample, Responses other, double alpha) {
    double pooled = sample.plus(other).errorRate();
    return other.requests() > 0
        && sample.errorRate() > other.errorRate()
        && evidence(sample, pooled) + evidence(other, pooled) - penalty(sample) - penalty(other)
            > -StrictMath.log(alpha);
  }

  /** Uses the Chernoff bound. Without errors, a limit of 1% takes 299 requests. */
  private static boolean isBelow(Responses sample, double rate) {
    return rate >= 1
        || (sample.errorRate() < rate && evidence(sample, rate) >= -StrictMath.log(WEAK_ALPHA));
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
