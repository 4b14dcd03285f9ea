package dev.skep.agent.proxy;

import dev.skep.api.wire.rest.UpdateCountsView.Responses;

/**
 * The number of a route's responses in each status class.
 *
 * @param errors the number of failed connections to tasks, and of invalid or aborted responses
 * @param totalMillis the sum of the response times
 * @param isolatedErrors the responses with status 5xx that affected only a single client
 */
public record RouteCounts(
    long status2xx,
    long status3xx,
    long status4xx,
    long status5xx,
    long errors,
    long totalMillis,
    long isolatedErrors) {
  static final RouteCounts ZERO = new RouteCounts(0, 0, 0, 0, 0, 0, 0);

  /** Returns these counts plus the increase from one sample to the next. */
  RouteCounts plusIncrease(RouteCounts before, RouteCounts after) {
    return new RouteCounts(
        status2xx + Math.max(0, after.status2xx - before.status2xx),
        status3xx + Math.max(0, after.status3xx - before.status3xx),
        status4xx + Math.max(0, after.status4xx - before.status4xx),
        status5xx + Math.max(0, after.status5xx - before.status5xx),
        errors + Math.max(0, after.errors - before.errors),
        totalMillis + Math.max(0, after.totalMillis - before.totalMillis),
        isolatedErrors + Math.max(0, after.isolatedErrors - before.isolatedErrors));
  }

  /** Returns all responses, of which those with status 5xx are errors. */
  Responses responses() {
    return new Responses(status2xx + status3xx + status4xx + status5xx, status5xx);
  }
}
