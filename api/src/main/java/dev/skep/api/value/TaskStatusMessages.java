package dev.skep.api.value;

import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Interns Swarm's standard task status messages. Most tasks have one of a few messages, so sharing
 * the string instances saves memory.
 */
public final class TaskStatusMessages {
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

  /**
   * Returns the shared instance of a standard message, or the given string if it is not a standard
   * message.
   */
  public static String intern(String text) {
    return MESSAGES.getOrDefault(text, text);
  }
}
