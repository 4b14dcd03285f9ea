package dev.skep.controllers.health;

import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.ServiceRoute;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.RouteView;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The status of a route.
 *
 * @param state one of the states of {@link RouteView}
 * @param reason the cause of the state
 * @param message what is wrong and how to fix it, or empty if the route is ready
 * @param since the time at which the condition began, as far as the cluster has a record of it
 */
public record RouteCondition(String state, HealthReason reason, String message, Instant since) {

  static final RouteCondition READY =
      new RouteCondition(RouteView.READY, HealthReason.READY, "", Instant.EPOCH);

  private static final List<String> STATES =
      List.of(RouteView.FAILED, RouteView.PENDING, RouteView.DEGRADED, RouteView.READY);

  /** Orders the conditions that prevent requests before those that only need attention. */
  static final Comparator<RouteCondition> WORST_FIRST =
      Comparator.comparingInt(condition -> STATES.indexOf(condition.state()));

  static RouteCondition failed(HealthReason reason, String message, Instant since) {
    return new RouteCondition(RouteView.FAILED, reason, message, since);
  }

  static RouteCondition pending(HealthReason reason, String message, Instant since) {
    return new RouteCondition(RouteView.PENDING, reason, message, since);
  }

  static RouteCondition degraded(HealthReason reason, String message, Instant since) {
    return new RouteCondition(RouteView.DEGRADED, reason, message, since);
  }

  /** Returns whether the route has a problem that is neither temporary nor deliberate. */
  public boolean needsAttention() {
    return state.equals(RouteView.DEGRADED)
        || (state.equals(RouteView.FAILED) && reason != HealthReason.SCALED_TO_ZERO);
  }

  /**
   * Returns the condition of a route that {@linkplain #needsAttention needs attention}, with its
   * remedy.
   */
  public HealthView asProblem(ServiceRoute route) {
    HealthView health = HealthView.degraded(reason, message, since);
    @Nullable FileReference certificate = route.route().tlsCertificate();
    return switch (reason) {
      case CERTIFICATE_FAILED, RENEWAL_FAILED, CERTIFICATE_EXPIRED, CERTIFICATE_EXPIRING, STALLED ->
          certificate != null
              ? health.withRemedy(
                  "skep secret update " + certificate.name() + " FILE", "replace the certificate")
              : health.withRemedy(
                  "skep route renew " + route.route().host(),
                  "retry after you have fixed the cause");
      case PORT_PUBLISHED, PORT_UNAVAILABLE ->
          health.withRemedy("skep describe ingress", "see the ports of the proxy");
      case PROXY_FAILED -> health.withDefaultRemedy(Kind.SERVICE, ProxyService.NAME);
      default -> health.withDefaultRemedy(Kind.SERVICE, route.serviceName());
    };
  }
}
