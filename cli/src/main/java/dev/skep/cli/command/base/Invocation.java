package dev.skep.cli.command.base;

import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.progress.ConvergenceWaiter;
import dev.skep.cli.progress.PlainDisplay;
import dev.skep.cli.progress.ProgressDisplay;
import dev.skep.cli.progress.TerminalDisplay;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;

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
    ConvergenceWaiter.Sleeper sleeper,
    InterruptRegistry interrupts) {
  /** Default path of the skepd socket. */
  public static final String DEFAULT_SOCKET = "/run/skep/skep.sock";

  /** Environment variable that overrides the socket path. */
  public static final String SOCKET_VARIABLE = "SKEP_SOCKET";

  public Invocation {
    environment = Map.copyOf(environment);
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
   * Returns a client for the socket given by the option, the environment or the default, in that
   * order of precedence.
   */
  public DaemonClient daemon(String socketOption) {
    String socketPath =
        socketOption.isEmpty()
            ? environment.getOrDefault(SOCKET_VARIABLE, DEFAULT_SOCKET)
            : socketOption;
    return new DaemonClient(Path.of(socketPath.isEmpty() ? DEFAULT_SOCKET : socketPath));
  }

  /** Prints a line to standard error immediately. */
  public void printNotice(String line) {
    err.println(line);
    err.flush();
  }

  /** Returns whether standard output is a terminal and {@code NO_COLOR} is empty or not set. */
  public boolean useColor() {
    return terminal && environment.getOrDefault("NO_COLOR", "").isEmpty();
  }

  /** Returns the progress display for standard output, depending on whether it is a terminal. */
  public ProgressDisplay progressDisplay() {
    return terminal ? new TerminalDisplay(out) : new PlainDisplay(out);
  }
}
