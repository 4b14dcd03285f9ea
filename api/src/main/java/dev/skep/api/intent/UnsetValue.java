package dev.skep.api.intent;

import java.util.List;

/**
 * A value in a stack's files that lacks the content of a variable, because the variable is not set.
 *
 * @param path the keys that lead to the value in the stored manifest, or to the list that has it
 * @param item the value's index in that list, or {@link #NO_ITEM}
 * @param object the name in the cluster of the service, secret or config that has the value, or
 *     empty for another section of the file
 * @param variable the name of the variable
 * @param origin how the value depends on the variable
 */
public record UnsetValue(
    List<String> path, int item, String object, String variable, Origin origin) {
  /** The {@link #item} of a value that is not in a list. */
  public static final int NO_ITEM = -1;

  public UnsetValue {
    path = List.copyOf(path);
  }

  /** How a value depends on a variable. */
  public enum Origin {
    /** The value refers to the variable without a default. */
    REFERENCE,
    /** The value is an entry of a container's environment that only names the variable. */
    PASS_THROUGH,
    /**
     * An env file builds the variable from another one that is not set. That one has no name here,
     * because it is often the part of a password that follows a dollar sign.
     */
    ENV_FILE
  }
}
