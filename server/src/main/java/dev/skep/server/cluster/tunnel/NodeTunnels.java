package dev.skep.server.cluster.tunnel;

import dev.skep.api.Id;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.wire.agent.SessionMessage.ContainerPort;
import dev.skep.api.wire.agent.SessionMessage.DaemonTunnelRequest;
import dev.skep.api.wire.agent.SessionMessage.EngineTunnelRequest;
import dev.skep.api.wire.agent.SessionMessage.PortTunnelRequest;
import dev.skep.api.wire.agent.SessionMessage.TransferTunnelRequest;
import dev.skep.api.wire.agent.SessionMessage.TunnelRejected;
import dev.skep.api.wire.agent.SessionMessage.TunnelRequest;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.vertx.core.http.HttpServerRequest;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The manager side of reverse tunnels to endpoints on other nodes. This class is thread-safe and
 * non-blocking.
 */
public final class NodeTunnels implements AutoCloseable {
  /** The path on which managers accept tunnel connections from nodes. */
  public static final String PATH = "/skep/v1/tunnel";

  static final String PROTOCOL = "skep-tunnel";
  static final String TOKEN_HEADER = "Skep-Token";

  /**
   * Header with the URL-encoded reason why the node cannot reach the tunnel target. It is absent on
   * success.
   */
  static final String PROBLEM_HEADER = "Skep-Error";

  /** Response header with the node's URL-encoded ticket, which requests a {@link BulkTunnel}. */
  static final String TICKET_HEADER = "Skep-Ticket";

  private static final int TOKEN_BYTES = 32;

  /**
   * How long to wait for a node to connect. A healthy node needs a few milliseconds, or a few
   * seconds under heavy CPU load.
   */
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(15);

  /**
   * Maximum number of tunnels, which is far above normal use. Each one needs two sockets and about
   * 50 KiB.
   */
  private static final int MAX_TUNNELS = 8_192;

  private static final String TIMEOUT_MESSAGE =
      "the node did not connect in time; it may be overloaded, unable to reach this manager, or"
          + " running an older version of skepd";

  /** A node inspects the container first, which blocks while the Docker Engine copies files. */
  private static final String PORT_TIMEOUT_MESSAGE =
      "the node did not connect in time; a file copy may be blocking the container, or the node"
          + " may be overloaded or unable to reach this manager";

  /** Delay before a request is repeated while this manager or the node reconnects to the leader. */
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  /**
   * How long a request is repeated. A certificate renewal or an election interrupts a session for
   * less than a second on an idle host, and for about three seconds under heavy CPU load. Checks
   * that query all nodes wait five seconds, and must get the rejection before then.
   */
  private static final Duration RECONNECT_WAIT = Duration.ofSeconds(4);

  /**
   * A request for which the node has not connected yet.
   *
   * @param sent false while the request waits to be sent, so that it is repeated only once at a
   *     time
   */
  private record PendingRequest(
      TunnelRequest request,
      CompletableFuture<PendingTunnel> tunnel,
      AtomicInteger retries,
      AtomicBoolean sent) {}

  private final Predicate<TunnelRequest> sendToLeader;
  private final RandomGenerator random;
  private final Duration timeout;
  private final long maxRetries;
  private final Map<String, PendingRequest> pendingRequests = new ConcurrentHashMap<>();
  private final ChannelGroup channels = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

  /**
   * Creates an instance with the default timeouts.
   *
   * @param sendToLeader sends a tunnel request to the leader, and returns false if the leader is
   *     currently unreachable
   * @param random the source of tokens; must be cryptographically secure
   */
  public NodeTunnels(Predicate<TunnelRequest> sendToLeader, RandomGenerator random) {
    this(sendToLeader, random, CONNECT_TIMEOUT, RECONNECT_WAIT);
  }

  /**
   * Creates an instance with custom timeouts.
   *
   * @param timeout how long to wait for a node to connect
   * @param reconnectWait how much of that time a request may wait for this manager or the node to
   *     reconnect to the leader
   */
  public NodeTunnels(
      Predicate<TunnelRequest> sendToLeader,
      RandomGenerator random,
      Duration timeout,
      Duration reconnectWait) {
    this.sendToLeader = sendToLeader;
    this.random = random;
    this.timeout = timeout;
    this.maxRetries = reconnectWait.dividedBy(RETRY_DELAY);
  }

  /**
   * Requests a tunnel to a node's Docker Engine.
   *
   * @return a stage that completes with the tunnel, or fails with an {@link UnreachableException}
   *     whose message gives the reason but does not name the node
   */
  public CompletionStage<PendingTunnel> toEngine(Id node) {
    return open(token -> new EngineTunnelRequest(token, node));
  }

  /**
   * Requests a tunnel to the API of a node's daemon.
   *
   * @return a stage that completes or fails as described for {@link #toEngine}
   */
  public CompletionStage<PendingTunnel> toDaemon(Id node) {
    return open(token -> new DaemonTunnelRequest(token, node));
  }

  /**
   * Requests a tunnel to the socket on which a node sends and receives volumes.
   *
   * @return a stage that completes or fails as described for {@link #toEngine}
   */
  public CompletionStage<PendingTunnel> toTransfers(Id node) {
    return open(token -> new TransferTunnelRequest(token, node));
  }

  /**
   * Requests a tunnel to a port in a container.
   *
   * @return a stage that completes or fails as described for {@link #toEngine}
   */
  public CompletionStage<PendingTunnel> toPort(Id node, ContainerPort port) {
    return open(token -> new PortTunnelRequest(token, node, port));
  }

  private CompletionStage<PendingTunnel> open(Function<String, TunnelRequest> requestFactory) {
    if (channels.size() + pendingRequests.size() >= MAX_TUNNELS) {
      return CompletableFuture.failedStage(
          new UnreachableException(
              ("too many open tunnels to other nodes (%d): close some connections, or use another"
                      + " manager")
                  .formatted(MAX_TUNNELS)));
    }
    byte[] tokenBytes = new byte[TOKEN_BYTES];
    random.nextBytes(tokenBytes);
    String token = HexFormat.of().formatHex(tokenBytes);
    CompletableFuture<PendingTunnel> tunnel = new CompletableFuture<>();
    TunnelRequest request = requestFactory.apply(token);
    pendingRequests.put(
        token, new PendingRequest(request, tunnel, new AtomicInteger(), new AtomicBoolean()));
    String message = request instanceof PortTunnelRequest ? PORT_TIMEOUT_MESSAGE : TIMEOUT_MESSAGE;
    CompletableFuture.delayedExecutor(timeout.toMillis(), TimeUnit.MILLISECONDS, Runnable::run)
        .execute(() -> fail(token, message));
    send(token);
    return tunnel;
  }

  private void send(String token) {
    @Nullable PendingRequest pending = pendingRequests.get(token);
    if (pending != null) {
      pending.sent().set(true);
      if (!sendToLeader.test(pending.request())) {
        retryOrFail(token, "the cluster has no leader: try again in a few seconds");
      }
    }
  }

  private void retryOrFail(String token, String message) {
    @Nullable PendingRequest pending = pendingRequests.get(token);
    if (pending == null || !pending.sent().getAndSet(false)) {
      return;
    }
    if (pending.retries().incrementAndGet() <= maxRetries) {
      CompletableFuture.delayedExecutor(
              RETRY_DELAY.toMillis(), TimeUnit.MILLISECONDS, Runnable::run)
          .execute(() -> send(token));
    } else {
      fail(token, message);
    }
  }

  private void fail(String token, String message) {
    @Nullable PendingRequest pending = pendingRequests.remove(token);
    if (pending != null) {
      pending.tunnel().completeExceptionally(new UnreachableException(message));
    }
  }

  /**
   * Repeats the pending requests, because they or their rejections may have been lost with this
   * manager's previous session. If a node connects twice, its second connection is refused. The
   * session must be usable shortly after this call, but not during it.
   */
  public void onSessionEstablished() {
    pendingRequests
        .keySet()
        .forEach(token ->
            retryOrFail(token, "this manager lost its connection to the leader: try again"));
  }

  /** Repeats or fails a tunnel request that the leader could not deliver to the node. */
  public void onRejected(TunnelRejected rejection) {
    if (rejection.retryable()) {
      retryOrFail(rejection.token(), rejection.reason());
    } else {
      fail(rejection.token(), rejection.reason());
    }
  }

  /** Handles a tunnel connection from a node. Must be called on the connection's event loop. */
  public void onConnection(NodeIdentity peer, HttpServerRequest request) {
    String token = request.headers().get(TOKEN_HEADER);
    @Nullable PendingRequest pending = token == null ? null : pendingRequests.get(token);
    if (pending == null
        || !pending.request().node().equals(peer.node())
        || !pendingRequests.remove(token, pending)) {
      request
          .response()
          .setStatusCode(HttpResponseStatus.FORBIDDEN.code())
          .end("unknown or expired tunnel token");
      return;
    }
    @Nullable String error = request.getHeader(PROBLEM_HEADER);
    if (error != null) {
      pending.tunnel().completeExceptionally(new UnreachableException(decodeError(error)));
      request.response().setStatusCode(HttpResponseStatus.NO_CONTENT.code()).end();
      return;
    }
    request.pause();
    PendingTunnel tunnel = new PendingTunnel(request);
    channels.add(tunnel.channel());
    pending.tunnel().complete(tunnel);
  }

  private static String decodeError(String error) {
    try {
      return URLDecoder.decode(error, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return "the node could not open the tunnel and sent a malformed error message";
    }
  }

  /** Fails all pending requests and closes all open tunnels. */
  @Override
  public void close() {
    pendingRequests.keySet().forEach(token -> fail(token, "this manager is shutting down"));
    channels.close();
  }
}
