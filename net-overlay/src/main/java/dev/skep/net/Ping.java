package dev.skep.net;

import java.io.IOException;
import java.net.InetAddress;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Checks whether hosts are reachable by sending ICMP echo requests (RFC 792). */
public final class Ping {
  private static final int TIMEOUT_MILLIS = 1000;

  /** Number of ping attempts per host, so that a single lost packet is tolerated. */
  private static final int MAX_ATTEMPTS = 2;

  private static final int MAX_CONCURRENCY = 32;

  private Ping() {}

  /**
   * Returns the hosts, given as addresses or hostnames, that reply to a ping. Each host gets two
   * attempts with a one-second timeout. This method blocks, and pings up to 32 hosts concurrently.
   */
  public static Set<String> findReachable(Set<String> hosts) {
    // Use platform threads, because these blocking calls would pin virtual threads to their
    // carriers.
    try (ExecutorService executor =
        Executors.newFixedThreadPool(
            Math.clamp(hosts.size(), 1, MAX_CONCURRENCY),
            Thread.ofPlatform().name("skep-ping-", 0).daemon().factory())) {
      Map<String, Future<Boolean>> probes =
          hosts.stream()
              .collect(
                  Collectors.toMap(
                      Function.identity(), host -> executor.submit(() -> isReachable(host))));
      executor.shutdown();
      return probes.entrySet().stream()
          .filter(host -> awaitResult(host.getValue()))
          .map(Map.Entry::getKey)
          .collect(Collectors.toSet());
    }
  }

  private static boolean awaitResult(Future<Boolean> result) {
    try {
      return result.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (ExecutionException e) {
      throw new IllegalStateException("unexpected error while pinging a host", e);
    }
  }

  /**
   * Returns whether a host, given as an address or a hostname, replies to a ping. This method
   * blocks for up to two seconds.
   */
  public static boolean isReachable(String host) {
    try {
      InetAddress address = InetAddress.getByName(host);
      for (int i = 0; i < MAX_ATTEMPTS; i++) {
        if (address.isReachable(TIMEOUT_MILLIS)) {
          return true;
        }
      }
    } catch (IOException e) {
      // The hostname does not resolve, or there is no route to the host.
    }
    return false;
  }
}
