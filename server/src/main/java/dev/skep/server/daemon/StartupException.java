package dev.skep.server.daemon;

/**
 * Thrown when the daemon cannot start. The message is a single line that gives the operator the
 * cause and the fix.
 */
final class StartupException extends Exception {
  private static final long serialVersionUID = 1L;

  /** The exit code for invalid settings, following the shell convention for usage errors. */
  static final int USAGE = 2;

  /** The exit code for all other startup failures. */
  static final int FAILURE = 1;

  private final int exitCode;

  private StartupException(int exitCode, String message) {
    super(message);
    this.exitCode = exitCode;
  }

  /** Creates an exception for an invalid setting. */
  static StartupException usage(String message) {
    return new StartupException(USAGE, message);
  }

  /** Creates an exception for a startup failure caused by an unavailable resource. */
  static StartupException failure(String message) {
    return new StartupException(FAILURE, message);
  }

  int exitCode() {
    return exitCode;
  }
}
