package dev.skep.api.state;

import java.util.regex.Pattern;

/** Recognizes task errors and event messages that repeat an earlier one. */
public final class TaskMessages {
  /** Precedes a cause in a task's error that the Docker Engine has not confirmed. */
  public static final String POSSIBLY_KILLED = "killed, possibly ";

  /**
   * The parts of a message that differ between repeats: node names, timestamps, IDs, durations, and
   * long numbers such as ephemeral ports. Exit codes are significant.
   */
  private static final Pattern VARIABLE_PARTS =
      Pattern.compile(
          "\\bnode [^ ,;:]+|\\d{4}-\\d\\d-\\d\\dT[\\d:.]+"
              + "|\\b(?=[a-z]*+\\d)[a-z0-9]{12,}\\b|\\b\\d[\\d.]*+ ?m?s\\b|\\d{5,}");

  private TaskMessages() {}

  /** Returns the part of a message that is the same in all repeats. Use it only for comparison. */
  public static String normalize(String message) {
    return VARIABLE_PARTS.matcher(message).replaceAll("");
  }

  /**
   * Returns a value that is equal for two tasks that failed with the same error. It also ignores
   * how certain the Docker Engine was that a container ran out of memory.
   */
  public static String signature(String error) {
    return normalize(error).replace(POSSIBLY_KILLED, "");
  }
}
