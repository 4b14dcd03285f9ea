package dev.skep.manifests.flags;

import dev.skep.manifests.values.InvalidValueException;

/** Thrown when a flag is invalid or unsupported. The message names the flag. */
public final class InvalidFlagException extends Exception {
  private final boolean unsupported;

  private InvalidFlagException(String message, boolean unsupported) {
    super(message, null, false, false);
    this.unsupported = unsupported;
  }

  /** Creates an exception for invalid input. */
  static InvalidFlagException invalid(String message) {
    return new InvalidFlagException(message, false);
  }

  /** Creates an exception for an invalid value of the given flag. */
  static InvalidFlagException invalid(String flag, InvalidValueException problem) {
    return invalid("--" + flag + ": " + problem.problem());
  }

  /** Creates an exception for a flag that is valid but that the cluster does not support. */
  static InvalidFlagException unsupported(String message) {
    return new InvalidFlagException(message, true);
  }

  /** Returns whether the flag is valid but unsupported by the cluster, as opposed to invalid. */
  public boolean isUnsupported() {
    return unsupported;
  }

  /** Returns a message that describes the problem and how to fix it. */
  public String problem() {
    return String.valueOf(getMessage());
  }
}
