package dev.skep.api.wire.rest;

import dev.skep.api.model.HealthReason;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A route and its status, as returned by the native API.
 *
 * @param name the host and path, such as {@code shop.example.com/api}
 * @param url the URL at which clients reach the route
 * @param service the name of the route's service
 * @param stack the name of the service's stack, or empty
 * @param port the port of the service's tasks, or 0 for a redirect
 * @param redirect the target of a redirect, or empty
 * @param tls the origin of the certificate. Allowed values: {@code acme}, {@code internal}, {@code
 *     custom} or {@code none}.
 * @param issuer the name of the certificate's issuer, or empty if there is no certificate
 * @param expiresAt the time at which the certificate expires, or null if there is none
 * @param state the route's state. Allowed values: {@code ready}, {@code pending} while the route is
 *     being set up, {@code degraded} if it serves requests but needs attention, {@code suspended},
 *     or {@code failed}.
 * @param reason the cause of a state other than {@code ready} in CamelCase, or empty
 * @param message what is wrong and how to fix it, or empty
 * @param traffic the recent requests, or null if they are unknown
 */
public record RouteView(
    String name,
    String url,
    String service,
    String stack,
    int port,
    String redirect,
    String tls,
    String issuer,
    @Nullable Instant expiresAt,
    String state,
    String reason,
    String message,
    @Nullable Traffic traffic) {
  /** The route serves requests. */
  public static final String READY = "ready";

  /** The route is being set up and needs no intervention. */
  public static final String PENDING = "pending";

  /** The route serves requests, but needs attention. */
  public static final String DEGRADED = "degraded";

  /** The route cannot serve requests without intervention. */
  public static final String FAILED = "failed";

  /** A user has suspended the route's host, so it serves its maintenance page. */
  public static final String SUSPENDED = "suspended";

  /** Returns whether the route has the given reason. */
  public boolean is(HealthReason expected) {
    return reason.equals(expected.wireName());
  }

  /** Returns a copy with the given traffic. */
  public RouteView withTraffic(@Nullable Traffic measured) {
    return new RouteView(
        name, url, service, stack, port, redirect, tls, issuer, expiresAt, state, reason, message,
        measured);
  }

  /**
   * The requests of the last five minutes, summed over the proxies that have reported.
   *
   * @param requests the number of responses
   * @param errors the requests that got status 5xx
   * @param latencyMillis the average response time in the last five minutes
   */
  public record Traffic(long requests, long errors, long latencyMillis) {}
}
