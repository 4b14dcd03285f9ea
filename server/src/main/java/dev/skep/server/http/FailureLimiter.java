package dev.skep.server.http;

import dev.skep.api.util.TokenBucket;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.HexFormat;
import java.util.LinkedHashMap;

/**
 * Limits the rate of failed authentications for each client address. Valid credentials never pass
 * through it, so an attacker cannot lock out a client, even from the same address. This class is
 * thread-safe.
 */
final class FailureLimiter {
  /** Failures allowed at once. One Docker CLI command sends several requests. */
  static final int BURST = 20;

  /** The interval at which one more failure is allowed. */
  static final Duration INTERVAL = Duration.ofSeconds(1);

  /** Maximum number of tracked addresses. The one that failed longest ago is dropped first. */
  static final int MAX_ADDRESSES = 4_096;

  /** An IPv6 host usually controls a whole /64 network, which therefore counts as one address. */
  private static final int IPV6_PREFIX_BYTES = 8;

  private final LinkedHashMap<String, TokenBucket> buckets = new LinkedHashMap<>();

  /**
   * Records a failure, and returns whether it is within the limit.
   *
   * @param now the current {@link System#nanoTime}
   */
  synchronized boolean tryRecord(SocketAddress client, long now) {
    String key = keyOf(client);
    TokenBucket bucket = buckets.computeIfAbsent(key, _ -> new TokenBucket(INTERVAL, BURST, now));
    buckets.putLast(key, bucket);
    if (buckets.size() > MAX_ADDRESSES) {
      buckets.pollFirstEntry();
    }
    return bucket.tryConsume(now);
  }

  private static String keyOf(SocketAddress client) {
    if (!(client instanceof InetSocketAddress remote)) {
      return "local";
    }
    byte[] address = remote.getAddress().getAddress();
    int length = remote.getAddress() instanceof Inet6Address ? IPV6_PREFIX_BYTES : address.length;
    return HexFormat.of().formatHex(address, 0, length);
  }
}
