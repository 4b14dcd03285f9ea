package dev.skep.api.model;

import java.time.Instant;

/**
 * Records that most requests for a route fail. It changes only when the verdict does.
 *
 * @param route the route's {@linkplain Route#name name}
 * @param since the time at which the failure was detected
 * @param suspected whether only the first requests of a deployment have failed, which is too few
 *     for a verdict
 * @param checkedAt the time of the verdict, which is renewed once after each deployment
 * @param errors the failed requests on which the verdict is based
 * @param requests all requests on which the verdict is based
 * @param waitedMillis how long the failed requests had waited. The failure began that much earlier
 *     than the errors.
 */
public record RouteFailure(
    String route,
    Instant since,
    boolean suspected,
    Instant checkedAt,
    long errors,
    long requests,
    long waitedMillis) {
  /** Returns the explanation for users. */
  public Reason reason() {
    return ReasonCode.REQUESTS_FAILING.of(route, errors, requests);
  }
}
