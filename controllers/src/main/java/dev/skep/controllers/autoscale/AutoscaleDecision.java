package dev.skep.controllers.autoscale;

import dev.skep.api.model.Autoscale;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The result of one autoscaling round for one service, and an input to the next round.
 *
 * @param current the number of replicas before the decision
 * @param desired the number of replicas after the decision
 * @param recommendations the latest occurrence of each recent result before stabilization, oldest
 *     first
 */
public record AutoscaleDecision(
    Autoscale settings,
    long current,
    long desired,
    Reason reason,
    List<LoadMetric> metrics,
    List<Recommendation> recommendations) {
  public AutoscaleDecision {
    metrics = List.copyOf(metrics);
    recommendations = List.copyOf(recommendations);
  }

  /** The number of replicas that the load required in one round. */
  public record Recommendation(Instant at, long replicas) {}

  /** The reason for a decision. */
  public enum Reason {
    SCALING("the load requires another number of replicas"),
    ON_TARGET("the number of replicas matches the load"),
    REPLICAS_PENDING("waiting, because some replicas are not running; check the service's tasks"),
    REPLICAS_NOT_READY(
        "not scaling down, because some replicas are not ready; check the service's tasks"),
    ROUTE_SUSPENDED("not scaling down, because a route of the service is suspended"),
    AT_MINIMUM("the service has its minimum number of replicas"),
    AT_MAXIMUM("the load requires more replicas than 'max' allows"),
    STABILIZING("waiting until the load has lasted for the stabilization window"),
    WARMING_UP("waiting for measurements of new tasks"),
    METRICS_MISSING(
        "not scaling down, because some measurements are missing; check the service's tasks and"
            + " run 'skep status'"),
    SUSPENDED("the service was scaled to 0; scale it up to resume autoscaling");

    private final String message;

    Reason(String message) {
      this.message = message;
    }

    /** Returns the explanation for users. */
    public String message() {
      return message;
    }
  }

  /** Returns the measurements and their targets, separated by commas. */
  public String describeLoad() {
    return metrics.stream().map(LoadMetric::describe).collect(Collectors.joining(", "));
  }
}
