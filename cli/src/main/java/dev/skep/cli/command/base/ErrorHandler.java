package dev.skep.cli.command.base;

import dev.skep.api.value.AccessToken;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.text.HumanDuration;
import java.nio.file.InvalidPathException;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.UnmatchedArgumentException;

/** Converts exceptions into error messages and exit codes for all commands. */
public final class ErrorHandler {
  private ErrorHandler() {}

  /** Prints the error message for a failure and returns the exit code. */
  public static int report(Throwable failure, Invocation invocation) {
    return switch (failure) {
      case CliException cliError -> {
        print(invocation, String.valueOf(cliError.getMessage()));
        yield cliError.code().number();
      }
      case DaemonException daemonError -> {
        print(
            invocation,
            HumanDuration.withAges(daemonError.error().message(), invocation.clock().instant()));
        yield exitCodeFor(daemonError).number();
      }
      case InvalidPathException invalid -> {
        // The path is omitted, because users sometimes pass a credential in its place.
        print(invocation, "invalid file path: " + invalid.getReason());
        yield ExitCode.USAGE.number();
      }
      case InterruptedException ignored -> ExitCode.FAILED.number();
      default -> {
        print(invocation, "internal error, please report this as a bug: " + failure);
        failure.printStackTrace(invocation.err());
        yield ExitCode.FAILED.number();
      }
    };
  }

  /** Prints a usage error, or the help if a subcommand is missing, and returns the exit code. */
  public static int reportUsageError(CommandLine.ParameterException error, Invocation invocation) {
    CommandLine line = error.getCommandLine();
    // A command group can fail only because of an unknown argument or a missing subcommand.
    if (line.getCommand() instanceof Callable || error instanceof UnmatchedArgumentException) {
      printUsageError(error, invocation);
    } else {
      line.usage(line.getErr());
    }
    return ExitCode.USAGE.number();
  }

  /** Prints a usage error, a suggestion for a mistyped option, and a pointer to the help. */
  private static void printUsageError(CommandLine.ParameterException error, Invocation invocation) {
    CommandLine line = error.getCommandLine();
    String message =
        error instanceof UnmatchedArgumentException unmatched
            ? Suggestions.describeUnmatched(line, unmatched.getUnmatched().getFirst())
            : error.getMessage();
    String command = line.getCommandSpec().qualifiedName();
    print(invocation, message + "\nSee '" + command + " --help'.");
  }

  static ExitCode exitCodeFor(DaemonException daemonError) {
    return daemonError.hasCode(
            DaemonException.UNREACHABLE,
            ErrorResponse.LOADING,
            ErrorResponse.LOCKED,
            ErrorResponse.NO_QUORUM,
            ErrorResponse.OUTCOME_UNKNOWN)
        ? ExitCode.UNREACHABLE
        : ExitCode.FAILED;
  }

  private static void print(Invocation invocation, String message) {
    if (!message.isEmpty()) {
      invocation.err().println("Error: " + AccessToken.redact(message));
    }
    invocation.err().flush();
  }
}
