package dev.skep.cli.command.base;

import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.progress.PlainDisplay;
import dev.skep.cli.progress.ProgressDisplay;
import dev.skep.cli.progress.TerminalDisplay;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Objects;

/**
 * The process context in which a command runs.
 *
 * @param in standard input
 * @param out standard output
 * @param err standard error
 * @param terminal whether standard output is a terminal
 * @param environment the environment variables
 * @param directory the absolute path of the working directory
 * @param clock the source of the current time
 * @param sleeper the function used to sleep
 * @param interrupts registers handlers for Ctrl-C
 */
public record Invocation(
    InputStream in,
    PrintStream out,
    PrintStream err,
    boolean terminal,
    Map<String, String> environment,
    Path directory,
    InstantSource clock,
    Sleeper sleeper,
    InterruptRegistry interrupts) {
  /** Environment variable that overrides the socket path. */
  public static final String SOCKET_VARIABLE = "SKEP_SOCKET";

  public Invocation {
    environment = Map.copyOf(environment);
  }

  /** Suspends the current thread. Tests replace it to control time. */
  @FunctionalInterface
  public interface Sleeper {
    /**
     * Sleeps for the given duration.
     *
     * @throws InterruptedException if the thread is interrupted
     */
    void sleep(Duration duration) throws InterruptedException;
  }

  /** Registers handlers for Ctrl-C. */
  @FunctionalInterface
  public interface InterruptRegistry {
    /**
     * Registers an action that runs if the user interrupts the process.
     *
     * @return a registration that removes the action when it is closed
     */
    Registration register(Runnable action);

    /** A registered interrupt handler. Closing it removes the handler. */
    @FunctionalInterface
    interface Registration extends AutoCloseable {
      @Override
      void close();
    }
  }

  /**
   * Returns a client for the daemon given by the options, the environment or the current context,
   * in that order of precedence.
   *
   * @param options the values of the {@link ConnectionOptions} on the command line, by name
   */
  public DaemonClient daemon(Map<String, String> options) {
    return new DaemonClient(
        ConnectionOptions.resolve(options, environment).withWarnings(this::printNotice));
  }

  /**
   * Flushes standard output.
   *
   * @throws CliException if this or an earlier write failed; it has no message if the reader closed
   *     the pipe, as in {@code skep logs web | head}
   */
  public void flushOutput() {
    if (out.checkError()) {
      String reason = StandardOutput.errorOf(out);
      // Windows reports "The pipe is being closed" or "The pipe has been ended".
      throw reason.equals("Broken pipe") || reason.startsWith("The pipe ")
          ? new CliException(ExitCode.BROKEN_PIPE, "")
          : CliException.failed("cannot write to standard output: " + reason);
    }
  }

  /** Prints a line to standard error immediately. */
  public void printNotice(String line) {
    err.println(line);
    err.flush();
  }

  /**
   * Prints a question to standard error, and returns the next line of input without surrounding
   * whitespace. The result is empty at the end of the input.
   *
   * @throws CliException if the input cannot be read
   */
  public String prompt(String question) {
    out.flush();
    err.print(question);
    err.flush();
    try {
      return Objects.requireNonNullElse(
              new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8)).readLine(), "")
          .strip();
    } catch (IOException e) {
      throw CliException.failed("error reading from STDIN: " + e.getMessage());
    }
  }

  /** Returns whether standard output is a terminal and {@code NO_COLOR} is empty or not set. */
  public boolean useColor() {
    return terminal && environment.getOrDefault("NO_COLOR", "").isEmpty();
  }

  /** Returns whether standard error is a terminal, which it can be while the output is captured. */
  public boolean isErrorTerminal() {
    return StandardOutput.isTerminal(err);
  }

  /** Returns the progress display for standard output, depending on whether it is a terminal. */
  public ProgressDisplay progressDisplay() {
    return terminal ? new TerminalDisplay(out) : new PlainDisplay(out);
  }
}
