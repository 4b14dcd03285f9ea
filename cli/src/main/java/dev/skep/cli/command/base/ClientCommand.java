package dev.skep.cli.command.base;

import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.DaemonHost;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Base class for commands that connect to a daemon. */
public abstract class ClientCommand extends Subcommand implements Callable<Integer> {
  /** Interval at which an idle command checks its token. The manager enforces a revocation. */
  private static final Duration TOKEN_CHECK_INTERVAL = Duration.ofSeconds(5);

  @Option(
      names = ConnectionOptions.CONTEXT,
      paramLabel = "CONTEXT",
      description = "Context to use (default: $SKEP_CONTEXT or the current context)")
  private @Nullable String context;

  // There is no long name, because "service create" uses --host for entries in /etc/hosts.
  @Option(
      names = ConnectionOptions.HOST,
      paramLabel = "URL",
      description = "Daemon to connect to, such as ssh://USER@HOST (default: $SKEP_HOST)")
  private @Nullable String host;

  @Option(
      names = ConnectionOptions.SOCKET,
      paramLabel = "PATH",
      description = "Path of the skepd socket (default: $SKEP_SOCKET or /run/skep/skep.sock)")
  private @Nullable String socket;

  private @Nullable DaemonClient daemon;
  private @Nullable DaemonClient cluster;

  /** Returns the client for the selected daemon. Consecutive requests share one connection. */
  public synchronized DaemonClient daemon() {
    if (daemon == null) {
      Map<String, String> options = new HashMap<>();
      putIfSet(options, ConnectionOptions.CONTEXT, context);
      putIfSet(options, ConnectionOptions.HOST, host);
      putIfSet(options, ConnectionOptions.SOCKET, socket);
      daemon = invocation().daemon(options).withKeepAlive();
      warnAboutIgnoredToken(daemon.hosts());
    }
    return daemon;
  }

  /** A user who sets a token expects its role to limit the command. */
  private void warnAboutIgnoredToken(List<DaemonHost> hosts) {
    if (invocation().environment().getOrDefault("SKEP_TOKEN", "").isEmpty()) {
      return;
    }
    hosts.stream()
        .filter(host -> !(host instanceof DaemonHost.Https))
        .findFirst()
        .ifPresent(host ->
            invocation()
                .printNotice(
                    "warning: SKEP_TOKEN is ignored for %s, where you act as an administrator"
                        .formatted(host.url())));
  }

  /** Returns the current context, unless an option or environment variable selects the daemon. */
  public Optional<String> implicitContext() {
    Map<String, String> environment = invocation().environment();
    boolean explicit = context != null || host != null || socket != null;
    return explicit || ConnectionOptions.overridingVariable(environment).isPresent()
        ? Optional.empty()
        : Optional.of(new ContextStore(environment).current());
  }

  /**
   * Returns the context that the command uses, or empty if a host or socket is selected instead.
   */
  public Optional<String> selectedContext() {
    if (context != null || host != null || socket != null) {
      return Optional.ofNullable(context);
    }
    Map<String, String> environment = invocation().environment();
    return ConnectionOptions.overridingVariable(environment)
        .filter("SKEP_CONTEXT"::equals)
        .map(environment::get)
        .or(this::implicitContext);
  }

  private static void putIfSet(Map<String, String> options, String name, @Nullable String value) {
    if (value != null) {
      options.put(name, value);
    }
  }

  /**
   * Returns the client for a command that changes the daemon's own node, such as {@code swarm
   * leave}.
   *
   * @throws CliException if several hosts are selected, because failover could pick any of them
   */
  protected DaemonClient nodeClient() {
    List<DaemonHost> hosts = daemon().hosts();
    if (hosts.size() > 1) {
      throw CliException.usage(
          "this command changes a single node, but %d hosts are selected; choose one, as in '-H %s'"
              .formatted(hosts.size(), hosts.getFirst().url()));
    }
    return daemon();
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
  public synchronized DaemonClient clusterClient() {
    if (cluster == null) {
      cluster = daemon().withFailover(invocation().clock());
    }
    return cluster;
  }

  /**
   * Blocks until the process is interrupted, for a command that serves local connections.
   *
   * @throws DaemonException if the command's token is revoked or expires
   */
  protected void awaitInterrupt() throws InterruptedException {
    while (daemon().usesToken()) {
      invocation().sleeper().sleep(TOKEN_CHECK_INTERVAL);
      try {
        daemon().get("/whoami");
      } catch (DaemonException e) {
        // The command outlives other failures, which its own requests report.
        if (e.isTokenRejected()) {
          throw e;
        }
      }
    }
    new CountDownLatch(1).await();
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
