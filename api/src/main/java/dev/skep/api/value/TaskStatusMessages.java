package dev.skep.api.value;

import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Defines the task status messages that other components recognize, and interns Swarm's standard
 * messages. Most tasks have one of a few messages, so sharing the string instances saves memory.
 */
public final class TaskStatusMessages {
  /** The prefix of the message of a starting task that is slow to pass its health check. */
  public static final String WAITING_FOR_HEALTH_CHECK = "waiting for the health check";

  /** Precedes the image name in the error of a failed pull. */
  public static final String PULL_FAILED = "failed to pull ";

  /** The Docker Engine's error if it does not have an image. */
  private static final String NO_SUCH_IMAGE = "No such image";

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

  /** Returns whether a task's error says that its image could not be pulled or found. */
  public static boolean isImageError(String error) {
    return error.contains(PULL_FAILED) || error.contains(NO_SUCH_IMAGE);
  }

  /**
   * Returns the shared instance of a standard message, or the given string if it is not a standard
   * message.
   */
  public static String intern(String text) {
    return MESSAGES.getOrDefault(text, text);
  }
}
