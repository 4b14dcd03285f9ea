package dev.skep.agent.task;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The health check of a running container for which the engine has no result yet. The values
 * include those inherited from the image, and the engine's defaults.
 *
 * @param command the program and its arguments
 * @param interval the time between the engine's regular checks
 * @param timeout the time after which a check counts as failed
 * @param retries the number of consecutive failures after which the container is unhealthy
 * @param startPeriod the time after the start during which the engine ignores failures
 * @param startInterval the configured time between the engine's checks during the start period, or
 *     null if it is not set or the engine does not support it
 * @param startedAt when the container started, according to the host's clock
 */
public record PendingHealthCheck(
    List<String> command,
    Duration interval,
    Duration timeout,
    int retries,
    Duration startPeriod,
    @Nullable Duration startInterval,
    Instant startedAt) {

  /** Few applications are ready sooner, and an earlier probe would compete with their startup. */
  private static final Duration FIRST_DELAY = Duration.ofMillis(500);

  /** A probe costs about 60 ms of CPU time in the engine and runc. */
  private static final Duration MIN_DELAY = Duration.ofMillis(300);

  /**
   * The delay between probes is the container's age divided by this number. Readiness is therefore
   * detected at most 20% late, and a startup of two minutes needs about 30 probes.
   */
  private static final int AGE_DIVISOR = 5;

  public PendingHealthCheck {
    command = List.copyOf(command);
  }

  /**
   * Returns the delay before the agent's next probe of a container that has not passed one yet.
   * Returns empty if the engine's regular checks are at least as frequent.
   *
   * @param requested the {@code start_interval} of the task spec, or null if it is not set
   * @param first whether the agent has not probed the container before
   */
  public Optional<Duration> startupDelay(Instant now, @Nullable Duration requested, boolean first) {
    Duration age = Duration.between(startedAt, now);
    if (startInterval != null) {
      // The engine applies the start interval itself until the start period ends.
      return ifShorterThanInterval(startInterval)
          .map(max(Duration.ZERO, startPeriod.minus(age))::plus);
    }
    return ifShorterThanInterval(
        requested != null
            ? requested
            : max(first ? FIRST_DELAY : MIN_DELAY, age.dividedBy(AGE_DIVISOR)));
  }

  private Optional<Duration> ifShorterThanInterval(Duration delay) {
    return delay.compareTo(interval) < 0 ? Optional.of(delay) : Optional.empty();
  }

  private static Duration max(Duration first, Duration second) {
    return first.compareTo(second) >= 0 ? first : second;
  }
}
