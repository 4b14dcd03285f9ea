package dev.skep.api.state;

import dev.skep.api.model.Task;
import java.util.regex.Pattern;

/** Recognizes task errors and event messages that repeat an earlier one. */
public final class TaskMessages {

  /**
   * The parts of a message that differ between repeats: node names, timestamps, IDs, durations, and
   * long numbers such as ephemeral ports. Exit codes are significant.
   */
  private static final Pattern VARIABLE_PARTS =
      Pattern.compile(
          "\\bnode [^ ,;:]+|\\d{4}-\\d\\d-\\d\\dT[\\d:.]+"
              + "|\\b(?=[a-z]*+\\d)[a-z0-9]{12,}\\b|\\b\\d[\\d.]*+ ?m?s\\b|\\d{5,}");

  /**
   * IP addresses, which differ between the tasks of a slot. They are not in {@link
   * #VARIABLE_PARTS}, because all managers must combine events in the same way, whatever their
   * version.
   */
  private static final Pattern ADDRESSES =
      Pattern.compile("\\b\\d{1,3}(?:\\.\\d{1,3}){3}\\b|\\[\\p{XDigit}*+:[\\p{XDigit}:.]++]");

  private TaskMessages() {}

  /** Returns the part of a message that is the same in all repeats. Use it only for comparison. */
  public static String normalize(String message) {
    return VARIABLE_PARTS.matcher(message).replaceAll("");
  }

  /**
   * Returns a value that is equal for two tasks that failed with the same error. All out-of-memory
   * kills count as the same error, whether or not the Docker Engine has confirmed them.
   */
  public static String signature(Task.Status status) {
    return status.cause() == Task.StatusCause.OUT_OF_MEMORY
        ? status.cause().name()
        : normalize(ADDRESSES.matcher(status.error()).replaceAll(""));
  }
}
