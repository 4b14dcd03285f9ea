package dev.skep.api.model;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The settings with which the updates of a routed service are checked against real traffic.
 *
 * @param maxErrorRate the tolerated fraction of failed requests, above 0 and at most 1. An update
 *     fails if its tasks clearly exceed both this fraction and that of the old tasks.
 * @param canary the canary that precedes an update, or null if there is none
 */
public record RolloutSpec(double maxErrorRate, @Nullable Canary canary) {
  /** The default of {@link #maxErrorRate}. */
  public static final double DEFAULT_MAX_ERROR_RATE = 0.01;

  /**
   * Additional tasks that run the new spec before any task is replaced.
   *
   * @param replicas the number of canary tasks
   * @param trafficPercent the share of the routes' requests that all canary tasks receive together
   * @param duration how long all canary tasks must run before the update continues, or null if it
   *     waits for a user to promote the canary
   */
  public record Canary(int replicas, int trafficPercent, @Nullable Duration duration) {
    /** The default of {@link #trafficPercent}. */
    public static final int DEFAULT_TRAFFIC_PERCENT = 10;

    /** Maximum number of tasks. With more, HAProxy's weights cannot express a small share. */
    public static final int MAX_REPLICAS = 10;
  }
}
