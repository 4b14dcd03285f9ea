package dev.skep.cli.client;

import dev.skep.api.value.AccessToken;
import dev.skep.cli.platform.ClientPlatform;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The daemons that a command can connect to, and the credentials for them.
 *
 * @param hosts one daemon, or several managers of one cluster in the order in which to try them,
 *     starting with the one that worked last
 * @param token the access token; it is sent only to {@code https} hosts, because only they are
 *     verified against its CA pin
 * @param environment the environment variables, for {@code ssh} and the cache directory
 * @param warnings receives a message if a command has to switch to another host
 */
public record DaemonTarget(
    List<DaemonHost> hosts,
    Optional<AccessToken> token,
    Map<String, String> environment,
    Consumer<String> warnings) {
  public DaemonTarget {
    hosts = List.copyOf(hosts);
    environment = Map.copyOf(environment);
  }

  /** Creates a target that discards warnings. */
  public DaemonTarget(
      List<DaemonHost> hosts, Optional<AccessToken> token, Map<String, String> environment) {
    this(hosts, token, environment, _ -> {});
  }

  /** Returns a copy that reports its warnings. */
  public DaemonTarget withWarnings(Consumer<String> listener) {
    return new DaemonTarget(hosts, token, environment, listener);
  }

  /** Returns the target for a daemon on this machine. */
  public static DaemonTarget local(Path socket) {
    return new DaemonTarget(List.of(new DaemonHost.Unix(socket)), Optional.empty(), Map.of());
  }

  /** Returns the socket if the only host is a daemon on this machine. */
  Optional<Path> localSocket() {
    return hosts.size() == 1 && hosts.getFirst() instanceof DaemonHost.Unix unix
        ? Optional.of(unix.socket())
        : Optional.empty();
  }

  /**
   * Creates a connector for the hosts.
   *
   * @param timeout the timeout for each read
   * @param interactive whether {@code ssh} can prompt the user, and whether warnings are reported
   * @throws DaemonException if a host requires a token and there is none
   */
  Connector connector(Duration timeout, boolean interactive) {
    List<Connector> connectors = new ArrayList<>();
    for (DaemonHost host : hosts) {
      // A pattern switch would add its bootstrap time to every command.
      if (host instanceof DaemonHost.Unix unix) {
        connectors.add(new UnixSocketConnector(unix.socket(), timeout));
      } else if (host instanceof DaemonHost.Ssh ssh) {
        connectors.add(
            new SshConnector(ssh, environment, timeout, interactive, ClientPlatform.current()));
      } else {
        connectors.add(TlsConnector.withToken((DaemonHost.Https) host, token, timeout));
      }
    }
    return connectors.size() == 1
        ? connectors.getFirst()
        : new ManagerListConnector(
            connectors,
            new LastHostCache(hosts, environment),
            interactive ? warnings : _ -> {},
            InstantSource.system());
  }

  /** Returns the hosts. The environment is omitted, because it can contain secrets. */
  @Override
  public String toString() {
    return "DaemonTarget" + hosts;
  }
}
