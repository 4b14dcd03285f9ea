package dev.skep.cli.command.base;

/** Thrown to abort a command with an error message and an exit code. */
public final class CliException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final ExitCode code;

  /**
   * Creates an exception with the given exit code.
   *
   * @param message describes what failed and how to fix it; empty if the error has already been
   *     printed
   */
  public CliException(ExitCode code, String message) {
    super(message, null, false, false);
    this.code = code;
  }

  /** Returns the exit code of the command. */
  public ExitCode code() {
    return code;
  }

  /** Creates an exception for a rejected or failed operation. */
  public static CliException failed(String message) {
    return new CliException(ExitCode.FAILED, message);
  }

  /** Creates an exception for invalid command-line usage. */
  public static CliException usage(String message) {
    return new CliException(ExitCode.USAGE, message);
  }
}
