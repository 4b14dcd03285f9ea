package dev.skep.controllers.task;

import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/**
 * Computes the restart backoff for tasks that the engine rejects because of their spec. Retrying
 * the same spec rarely succeeds, so the first retry uses the restart policy's delay, and each
 * further retry waits twice as long. The backoff is derived entirely from task creation times.
 */
final class RestartBackoff {
  /**
   * Maximum restart backoff, which limits how long a task waits after the problem on a node has
   * been fixed. The backoff does not apply to a changed spec.
   */
  static final Duration MAX_BACKOFF = Duration.ofMinutes(5);

  /** Minimum backoff, which applies even if the restart policy has no delay. */
  private static final Duration MIN_BACKOFF = Duration.ofSeconds(5);

  private RestartBackoff() {}

  /**
   * Returns the delay before the next task in a slot starts.
   *
   * @param history the slot's tasks with the same task template, oldest first; at least one
   * @param created the creation time of the next task
   */
  static Duration delay(RestartPolicy policy, List<Task> history, Instant created) {
    if (!isRepeated(history)) {
      return policy.delay();
    }
    Duration doubled =
        Duration.between(history.getLast().meta().createdAt(), created).multipliedBy(2);
    Duration truncated = Duration.ofSeconds(doubled.toSeconds());
    return max(policy.delay(), min(MAX_BACKOFF, max(MIN_BACKOFF, truncated)));
  }

  /**
   * Returns the wait reason of the next task, or an empty string if the last task was not rejected
   * because of its spec.
   *
   * @param next the time of the next attempt
   */
  static String waitReason(Task last, Instant next) {
    return last.status().misconfigured()
        ? "back-off until %s because the engine rejected the service's configuration: %s"
            .formatted(next.truncatedTo(ChronoUnit.SECONDS), last.status().error())
        : "";
  }

  /**
   * Returns whether the last two tasks were rejected. A single rejection can be specific to one
   * node.
   */
  private static boolean isRepeated(List<Task> history) {
    int size = history.size();
    return size > 1
        && history.get(size - 1).status().misconfigured()
        && history.get(size - 2).status().misconfigured();
  }

  private static Duration max(Duration first, Duration second) {
    return first.compareTo(second) > 0 ? first : second;
  }

  private static Duration min(Duration first, Duration second) {
    return first.compareTo(second) < 0 ? first : second;
  }
}
