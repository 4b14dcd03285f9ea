package dev.skep.cli.command.base;

import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Base class for commands that connect to a daemon. */
public abstract class ClientCommand extends Subcommand implements Callable<Integer> {
  @Option(
      names = "--socket",
      paramLabel = "PATH",
      description = "Path of the skepd socket (default: $SKEP_SOCKET or /run/skep/skep.sock)")
  private String socket = "";

  private @Nullable DaemonClient daemon;

  /** Returns the client for the local daemon. Consecutive requests share one connection. */
  public synchronized DaemonClient daemon() {
    if (daemon == null) {
      daemon = invocation().daemon(socket).withKeepAlive();
    }
    return daemon;
  }

  /** Closes the connection to the daemon after the command has finished. */
  public synchronized void disconnect() {
    if (daemon != null) {
      daemon.disconnect();
    }
  }

  /**
   * Returns a client for long-running commands that do not depend on the local node. If the local
   * manager fails, the client fails over to another manager, provided that the user has permission.
   */
  protected DaemonClient clusterClient() {
    return daemon().withFailover(invocation().clock());
  }

  public Instant now() {
    return invocation().clock().instant();
  }

  /**
   * Runs an action for each argument and returns the highest exit code. As in the Docker CLI, a
   * failure is reported but does not stop the remaining arguments.
   */
  public int forEachArgument(List<String> arguments, Consumer<String> action) {
    int highestExitCode = ok();
    for (String argument : arguments) {
      try {
        action.accept(argument);
      } catch (CliException | DaemonException failure) {
        invocation().out().flush();
        highestExitCode = Math.max(highestExitCode, ErrorHandler.report(failure, invocation()));
      }
    }
    return highestExitCode;
  }

  /** Deletes each named object and prints the names of those that were deleted. */
  protected int removeAll(List<String> names, UnaryOperator<String> path) {
    return forEachArgument(
        names,
        name -> {
          daemon().delete(path.apply(name));
          println(name);
        });
  }
}
