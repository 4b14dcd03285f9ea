package dev.skep.net.dns;

import dev.skep.api.value.Ipv4;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Iterator;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * Forwards DNS queries to the host's DNS servers. All work runs on one event loop, so no locking is
 * needed.
 */
final class Forwarder {
  /** Maximum number of pending upstream queries. Each one uses its own socket. */
  private static final int MAX_PENDING = 1024;

  /**
   * Maximum number of pending upstream queries per container. The limit is high enough for a web
   * crawler but leaves capacity for other containers.
   */
  static final int MAX_PENDING_PER_CLIENT = 256;

  /**
   * Response codes that indicate a server failure rather than a lookup result. They cause the query
   * to be retried on the next server.
   */
  private static final Set<DnsResponseCode> RETRYABLE_CODES =
      Set.of(DnsResponseCode.SERVFAIL, DnsResponseCode.REFUSED, DnsResponseCode.NOTIMP);

  private final EventLoop loop;
  private final Upstreams upstreams;
  private final Duration timeout;
  private final RandomGenerator random;
  private final ClientQuota pendingQuota = new ClientQuota(MAX_PENDING, MAX_PENDING_PER_CLIENT);

  /**
   * Creates a forwarder.
   *
   * @param timeout how long to wait for one server before trying the next
   * @param random the source of query IDs, which must be unpredictable (RFC 5452 §9.2)
   */
  Forwarder(EventLoop loop, Upstreams upstreams, Duration timeout, RandomGenerator random) {
    this.loop = loop;
    this.upstreams = upstreams;
    this.timeout = timeout;
    this.random = random;
  }

  /**
   * Tries the upstream servers in order until one returns a usable response.
   *
   * @return the raw response, or empty if no server responded or too many queries are already
   *     pending
   */
  CompletionStage<Optional<byte[]>> forward(DnsQuery query, Ipv4 client) {
    Iterator<InetSocketAddress> servers = upstreams.orderedServers(client).iterator();
    if (!pendingQuota.tryAcquire(client)) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return tryNextServer(query, servers, Optional.empty())
        .whenComplete((response, failure) -> pendingQuota.release(client));
  }

  /** Returns whether no query is waiting for an upstream server. */
  boolean isIdle() {
    return pendingQuota.isUnused();
  }

  private CompletionStage<Optional<byte[]>> tryNextServer(
      DnsQuery query, Iterator<InetSocketAddress> servers, Optional<byte[]> lastErrorResponse) {
    if (!servers.hasNext()) {
      return CompletableFuture.completedFuture(lastErrorResponse);
    }
    InetSocketAddress server = servers.next();
    long sentAt = upstreams.now();
    return UpstreamQuery.start(loop, server, query, random.nextInt(1 << Short.SIZE), timeout)
        .handle((response, failure) -> {
          if (failure != null) {
            upstreams.recordFailure(server, sentAt);
            return tryNextServer(query, servers, lastErrorResponse);
          }
          upstreams.recordResponse(server);
          return isRetryable(response)
              ? tryNextServer(query, servers, Optional.of(response))
              : CompletableFuture.completedFuture(Optional.of(response));
        })
        .thenCompose(Function.identity());
  }

  private static boolean isRetryable(byte[] response) {
    return DnsMessage.parse(Unpooled.wrappedBuffer(response))
        .filter(message -> RETRYABLE_CODES.contains(message.code()))
        .isPresent();
  }
}
