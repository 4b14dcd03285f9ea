package dev.skep.server.cluster.membership.manager;

import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.UserRequests;
import dev.skep.server.cluster.tunnel.ConnectionGuard;
import dev.skep.store.atomix.transport.RejectionLogger;
import dev.skep.store.atomix.transport.UnauthenticatedConnections;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpConnection;
import java.time.Duration;

/**
 * Limits a manager's connections from clients without a node certificate, such as joining nodes,
 * until they present a valid access token. Each connection must send a complete request within a
 * short time, and the number of such connections is limited.
 */
final class AnonymousConnections {
  /**
   * Time allowed for sending a complete request. A joining node sends it immediately, so this only
   * allows for slow networks.
   */
  static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

  /**
   * Maximum number of anonymous connections, large enough for a rack of new hosts to join at the
   * same time.
   */
  static final int MAX_CONNECTIONS = 256;

  private final Vertx vertx;
  private final Duration timeout;
  private final RejectionLogger rejections;
  private final UnauthenticatedConnections<HttpConnection> awaitingRequest;

  /**
   * Creates a connection limiter.
   *
   * @param timeout the time allowed between the end of the handshake and the end of the request
   * @param maxConnections the maximum number of connections that have not sent a complete request
   */
  AnonymousConnections(
      Vertx vertx, Duration timeout, int maxConnections, RejectionLogger rejections) {
    this.vertx = vertx;
    this.timeout = timeout;
    this.rejections = rejections;
    this.awaitingRequest =
        new UnauthenticatedConnections<>(
            maxConnections,
            oldest ->
                reject(oldest, "too many unauthenticated connections without a complete request"));
  }

  /** Starts tracking a new connection, unless it has a node certificate. */
  void onConnected(HttpConnection connection) {
    if (ClusterTls.peerIdentity(connection.sslSession()).isPresent()) {
      return;
    }
    awaitingRequest.add(connection);
    long timer =
        vertx.setTimer(
            timeout.toMillis(),
            timerId -> {
              if (awaitingRequest.remove(connection)) {
                reject(
                    connection,
                    "no enrollment request received within " + timeout.toSeconds() + " s");
              }
            });
    connection.closeHandler(closed -> {
      vertx.cancelTimer(timer);
      awaitingRequest.remove(connection);
    });
  }

  /**
   * Stops tracking a connection that has sent a complete request. The response has no time limit
   * here, and the connection is closed after it.
   */
  void onRequestReceived(HttpConnection connection) {
    awaitingRequest.remove(connection);
  }

  private void reject(HttpConnection connection, String reason) {
    if (!UserRequests.isAuthenticated(connection)) {
      rejections.record(String.valueOf(connection.remoteAddress()), reason);
      ConnectionGuard.abort(ConnectionGuard.channelOf(connection));
    }
  }
}
