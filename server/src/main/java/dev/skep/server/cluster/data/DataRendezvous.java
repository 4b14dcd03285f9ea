package dev.skep.server.cluster.data;

import dev.skep.agent.data.DataTicket;
import dev.skep.api.Id;
import dev.skep.server.cluster.tunnel.ConnectionGuard;
import dev.skep.server.metrics.DataMetrics;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The manager side of data connections. It pairs two members that present the same token and name
 * each other. It does not need to know the token, because a node only opens tickets from a manager,
 * and both ends verify each other. This class is thread-safe.
 */
public final class DataRendezvous implements AutoCloseable {
  /** The path on which managers accept data connections. */
  public static final String PATH = "/skep/v1/data";

  static final String PROTOCOL = "skep-data";
  static final String TOKEN_HEADER = "Skep-Token";
  static final String PEER_HEADER = "Skep-Peer";

  /** Each socket needs a thread and up to 220 KiB of buffers. */
  private static final int MAX_SOCKETS = 1_024;

  /** Prevents one node from using all sockets. */
  private static final int MAX_SOCKETS_PER_NODE = 128;

  private record Key(String token, Id node, Id peer) {}

  private final Id self;
  private final Predicate<Id> isMember;
  private final DataMetrics metrics;
  private final Duration timeout;
  private final int maxSockets;
  private final int maxSocketsPerNode;
  private final Set<AcceptedSocket> sockets = new HashSet<>();
  private final Map<Key, AcceptedSocket> waiting = new HashMap<>();
  private boolean closed;

  /**
   * @param self this manager's node ID
   * @param isMember returns whether a node is in the current cluster state
   */
  public DataRendezvous(Id self, Predicate<Id> isMember, DataMetrics metrics) {
    this(self, isMember, metrics, DataEndpoint.TIMEOUT, MAX_SOCKETS, MAX_SOCKETS_PER_NODE);
  }

  DataRendezvous(
      Id self,
      Predicate<Id> isMember,
      DataMetrics metrics,
      Duration timeout,
      int maxSockets,
      int maxSocketsPerNode) {
    this.self = self;
    this.isMember = isMember;
    this.metrics = metrics;
    this.timeout = timeout;
    this.maxSockets = maxSockets;
    this.maxSocketsPerNode = maxSocketsPerNode;
  }

  /**
   * Handles the request of an authenticated node. Must be called on the connection's event loop.
   */
  public synchronized void onConnection(Id node, HttpServerRequest request) {
    String token = String.valueOf(request.getHeader(TOKEN_HEADER));
    Id peer = Id.tryParse(String.valueOf(request.getHeader(PEER_HEADER))).orElse(node);
    Key key = new Key(token, node, peer);
    if (!DataTicket.isToken(token)
        || peer.equals(node)
        || !PROTOCOL.equals(request.getHeader(HttpHeaders.UPGRADE))) {
      reject(request, HttpResponseStatus.BAD_REQUEST, "malformed request");
    } else if (!isMember.test(node) || !isMember.test(peer)) {
      reject(request, HttpResponseStatus.FORBIDDEN, "both nodes must be members of the cluster");
    } else if (waiting.containsKey(key)) {
      reject(request, HttpResponseStatus.FORBIDDEN, "the ticket was already used");
    } else if (closed) {
      reject(request, HttpResponseStatus.SERVICE_UNAVAILABLE, "the manager is shutting down");
    } else if (sockets.size() >= maxSockets
        || sockets.stream().filter(it -> it.node().equals(node)).count() >= maxSocketsPerNode) {
      reject(
          request,
          HttpResponseStatus.TOO_MANY_REQUESTS,
          "too many data connections; try again later");
    } else {
      admit(key, request);
    }
  }

  private void admit(Key key, HttpServerRequest request) {
    Channel channel = ConnectionGuard.channelOf(request.connection());
    AcceptedSocket socket = new AcceptedSocket(key.node(), channel);
    sockets.add(socket);
    @Nullable AcceptedSocket other =
        waiting.remove(new Key(key.token(), /* node= */ key.peer(), /* peer= */ key.node()));
    if (other == null) {
      waiting.put(key, socket);
      notifyAll();
    }
    var expiry =
        channel
            .eventLoop()
            .schedule(
                () -> expire(key, socket, request), timeout.toMillis(), TimeUnit.MILLISECONDS);
    channel
        .closeFuture()
        .addListener(_ -> {
          expiry.cancel(false);
          remove(key, socket);
        });
    if (other != null) {
      new SocketRelay(other, socket, metrics.forwarded()).start();
    }
  }

  private synchronized void expire(Key key, AcceptedSocket socket, HttpServerRequest request) {
    if (waiting.remove(key, socket)) {
      reject(request, HttpResponseStatus.GATEWAY_TIMEOUT, "the other node did not connect in time");
    }
  }

  private synchronized void remove(Key key, AcceptedSocket socket) {
    waiting.remove(key, socket);
    sockets.remove(socket);
  }

  /** Nodes read only the status line of a rejection. */
  private static void reject(HttpServerRequest request, HttpResponseStatus status, String reason) {
    request.response().setStatusMessage(reason);
    ConnectionGuard.reject(request, status.code(), "{}");
  }

  /** Waits for the peer of a ticket that this manager opens itself. It has no timeout. */
  synchronized AcceptedSocket accept(DataTicket ticket) throws IOException, InterruptedException {
    while (!closed) {
      @Nullable AcceptedSocket socket =
          waiting.remove(new Key(ticket.token(), ticket.peer(), self));
      if (socket != null) {
        return socket;
      }
      wait();
    }
    throw new IOException("the manager is shutting down");
  }

  synchronized List<AcceptedSocket> sockets() {
    return List.copyOf(sockets);
  }

  /** Closes the connections of the nodes that were removed from the cluster. */
  public void retainMembers() {
    for (AcceptedSocket socket : sockets()) {
      if (!isMember.test(socket.node())) {
        socket.close();
      }
    }
  }

  /** Closes all connections to and through this manager. */
  @Override
  public synchronized void close() {
    closed = true;
    notifyAll();
    sockets().forEach(AcceptedSocket::close);
  }
}
