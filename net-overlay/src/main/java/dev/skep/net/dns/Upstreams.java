package dev.skep.net.dns;

import dev.skep.api.value.Ipv4;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines the order in which upstream DNS servers are tried. The configured order is used,
 * except that servers that recently failed to respond come last, so that a dead server does not
 * delay every query. Not thread-safe.
 */
final class Upstreams {
  /**
   * How long an unresponsive DNS server stays at the end of the list before the configured order is
   * restored.
   */
  private static final Duration PENALTY_DURATION = Duration.ofSeconds(30);

  private static final Logger LOG = LoggerFactory.getLogger(Upstreams.class);

  private final Function<Ipv4, List<InetSocketAddress>> configuredServers;
  private final LongSupplier clock;
  private final Map<InetSocketAddress, Long> lastFailureAt = new HashMap<>();
  private final Map<InetSocketAddress, Long> lastResponseAt = new HashMap<>();

  /**
   * Creates an instance that initially treats all servers as responsive.
   *
   * @param configuredServers returns the configured servers for a client
   * @param clock a monotonic clock, such as {@link System#nanoTime}
   */
  Upstreams(Function<Ipv4, List<InetSocketAddress>> configuredServers, LongSupplier clock) {
    this.configuredServers = configuredServers;
    this.clock = clock;
  }

  List<InetSocketAddress> orderedServers(Ipv4 client) {
    List<InetSocketAddress> servers = configuredServers.apply(client);
    long now = clock.getAsLong();
    lastFailureAt.values().removeIf(since -> now - since > PENALTY_DURATION.toNanos());
    lastResponseAt.values().removeIf(since -> now - since > PENALTY_DURATION.toNanos());
    return lastFailureAt.isEmpty()
        ? servers
        : servers.stream().sorted(Comparator.comparing(lastFailureAt::containsKey)).toList();
  }

  /** Returns the current time, to be passed to {@link #recordFailure}. */
  long now() {
    return clock.getAsLong();
  }

  void recordResponse(InetSocketAddress server) {
    lastResponseAt.put(server, clock.getAsLong());
    lastFailureAt.remove(server);
  }

  /**
   * Records that a server did not respond to a query. The failure is ignored if the server has
   * since responded to another query, which shows that the problem is specific to the queried name.
   *
   * @param sentAt the time at which the query was sent
   */
  void recordFailure(InetSocketAddress server, long sentAt) {
    Long last = lastResponseAt.get(server);
    boolean isAlive = last != null && last - sentAt >= 0;
    if (!isAlive && lastFailureAt.put(server, clock.getAsLong()) == null) {
      LOG.warn(
          "DNS server {} is not responding; trying the other servers first for {} s",
          server,
          PENALTY_DURATION.toSeconds());
    }
  }
}
