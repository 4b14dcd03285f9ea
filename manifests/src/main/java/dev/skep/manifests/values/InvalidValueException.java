package dev.skep.manifests.values;

/** Thrown when a string is not a valid value for the field in which it appears. */
public final class InvalidValueException extends Exception {
  /**
   * Creates an exception whose message describes the error and the correct syntax. The caller adds
   * the source position.
   */
  public InvalidValueException(String problem) {
    super(problem, null, false, false);
  }

  /** Returns the message, which describes the error and the correct syntax. */
  public String problem() {
    return String.valueOf(getMessage());
  }
}
