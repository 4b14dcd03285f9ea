package dev.skep.server.leader.runtime;

import java.time.Duration;

/**
 * When an activity runs its next step. A wake-up always ends the delay, including one that arrived
 * during the previous step.
 *
 * @param delay the longest time to wait; a negative value means no delay
 */
public record NextStep(Duration delay) {
  /** Runs the next step immediately. */
  public static final NextStep NOW = new NextStep(Duration.ZERO);

  /** Runs the next step only after a change that {@linkplain LeaderTask#affects affects} it. */
  public static final NextStep ON_CHANGE = new NextStep(Duration.ofNanos(Long.MAX_VALUE));

  /** Runs the next step after a delay, or earlier after a change. */
  public static NextStep after(Duration delay) {
    return new NextStep(delay);
  }
}
