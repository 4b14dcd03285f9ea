package dev.skep.controllers.health;

import dev.skep.api.wire.rest.RouteView;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;

/**
 * The status of a route.
 *
 * @param state one of the states of {@link RouteView}
 * @param reason the cause of the state in CamelCase, or empty if the route is ready
 * @param message what is wrong and how to fix it, or empty if the route is ready
 * @param since the time at which the condition began, as far as the cluster has a record of it
 */
public record RouteCondition(String state, String reason, String message, Instant since) {
  /** The reason for a route whose service deliberately has no replicas. */
  public static final String SCALED_TO_ZERO = RouteView.SCALED_TO_ZERO;

  static final RouteCondition READY = new RouteCondition(RouteView.READY, "", "", Instant.EPOCH);

  private static final List<String> STATES =
      List.of(RouteView.FAILED, RouteView.PENDING, RouteView.DEGRADED, RouteView.READY);

  /** Orders the conditions that prevent requests before those that only need attention. */
  static final Comparator<RouteCondition> WORST_FIRST =
      Comparator.comparingInt(condition -> STATES.indexOf(condition.state()));

  static RouteCondition failed(String reason, String message, Instant since) {
    return new RouteCondition(RouteView.FAILED, reason, message, since);
  }

  static RouteCondition pending(String reason, String message, Instant since) {
    return new RouteCondition(RouteView.PENDING, reason, message, since);
  }

  static RouteCondition degraded(String reason, String message, Instant since) {
    return new RouteCondition(RouteView.DEGRADED, reason, message, since);
  }

  /** Returns whether the route has a problem that is neither temporary nor deliberate. */
  public boolean needsAttention() {
    return state.equals(RouteView.DEGRADED)
        || (state.equals(RouteView.FAILED) && !reason.equals(SCALED_TO_ZERO));
  }
}
