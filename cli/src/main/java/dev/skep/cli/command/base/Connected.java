package dev.skep.cli.command.base;

import dev.skep.cli.client.DaemonClient;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** What every command that talks to a daemon has. */
public abstract class Connected extends Subcommand implements Callable<Integer> {
  @Option(
      names = "--socket",
      paramLabel = "PATH",
      description = "skepd's socket; by default $SKEP_SOCKET, else /run/skep/skep.sock")
  private String socket = "";

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show how this command is called")
  private boolean help;

  private @Nullable DaemonClient daemon;

  /** The daemon of this host; requests that follow each other share a connection. */
  public synchronized DaemonClient daemon() {
    if (daemon == null) {
      daemon = invocation().daemon(socket).overOneConnection();
    }
    return daemon;
  }

  /** The command has ended: closes its connection. */
  public synchronized void hangUp() {
    if (daemon != null) {
      daemon.hangUp();
    }
  }

  /**
   * The daemon for commands that stay for long and are about the cluster alone: if it is a manager
   * that dies, they go on at another one, as far as this user may.
   */
  protected DaemonClient cluster() {
    return daemon().ofCluster(invocation().clock());
  }

  public Instant now() {
    return invocation().clock().instant();
  }

  public void print(String text) {
    invocation().out().print(text);
  }

  public void println(String line) {
    invocation().out().println(line);
  }

  public static int ok() {
    return ExitCode.OK.number();
  }

  /**
   * Does the same for each of several arguments, goes on after a failure, and fails in the end if
   * any did, as Docker's commands do.
   */
  public int each(List<String> arguments, Consumer<String> action) {
    int worst = ok();
    for (String argument : arguments) {
      try {
        action.accept(argument);
      } catch (CliFailure | dev.skep.cli.client.DaemonException failure) {
        invocation().out().flush();
        worst = Math.max(worst, Failures.report(failure, invocation()));
      }
    }
    return worst;
  }

  /** Removes what the daemon has at the path of each name, and says which ones went. */
  protected int removeAll(List<String> names, UnaryOperator<String> path) {
    return each(
        names,
        name -> {
          daemon().delete(path.apply(name));
          println(name);
        });
  }
}
