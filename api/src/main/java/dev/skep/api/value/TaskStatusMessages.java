package dev.skep.api.value;

import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Interns Swarm's standard task status messages. Most tasks have one of a few messages, so sharing
 * the string instances saves memory.
 */
public final class TaskStatusMessages {
  /** The prefix of the message of a starting task that is slow to pass its health check. */
  public static final String WAITING_FOR_HEALTH_CHECK = "waiting for the health check";

  private static final Map<String, String> MESSAGES =
      Stream.of(
              "pending task scheduling",
              "scheduler assigned task to node",
              "accepted",
              "preparing",
              "prepared",
              "starting",
              "started",
              "finished",
              "shutdown")
          .collect(Collectors.toUnmodifiableMap(message -> message, message -> message));

  private TaskStatusMessages() {}

  /** Returns whether a status says that the task is still waiting for its health check to pass. */
  public static boolean isWaitingForHealthCheck(TaskState state, String message) {
    return state == TaskState.STARTING && message.startsWith(WAITING_FOR_HEALTH_CHECK);
  }

  /**
   * Returns the shared instance of a standard message, or the given string if it is not a standard
   * message.
   */
  public static String intern(String text) {
    return MESSAGES.getOrDefault(text, text);
  }
}
