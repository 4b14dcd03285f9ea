package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The autoscaler's status for a service. The leader keeps it in memory, so it starts empty after an
 * election.
 *
 * @param min the minimum number of replicas, or 0 if the service is not autoscaled
 * @param max the maximum number of replicas, or 0 if the service is not autoscaled
 * @param load the latest measurements and their targets, or empty if there are none
 * @param message the explanation of the latest decision
 * @param samples the rounds of the last hour, oldest first
 */
public record AutoscaleView(int min, int max, String load, String message, List<Sample> samples) {
  public AutoscaleView {
    samples = Immutable.list(samples);
  }

  /**
   * One autoscaling round.
   *
   * @param at the time of the round
   * @param replicas the number of replicas at the start of the round
   * @param loadPercent the highest measured load as a percentage of the target of all replicas, or
   *     null if it is unknown
   */
  public record Sample(Instant at, long replicas, @Nullable Long loadPercent) {}
}
