package dev.skep.server.cluster.dispatcher.client;

import dev.skep.api.wire.codec.SessionCodec;
import dev.skep.server.cluster.dispatcher.SessionSocket;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.Credentials;
import io.vertx.core.Vertx;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.http.WebSocketClientOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Opens connections to managers using the node's credentials. Resumed TLS sessions keep their
 * original identity, so a new client is created whenever the credentials are renewed.
 */
public final class WebSocketConnector implements ManagerLink.Connector, AutoCloseable {
  private final Vertx vertx;
  private final ClusterTls tls;
  private WebSocketClient client;
  private Credentials clientCredentials;

  /**
   * @param tls provides this node's current credentials
   */
  public WebSocketConnector(Vertx vertx, ClusterTls tls) {
    this.vertx = vertx;
    this.tls = tls;
    this.clientCredentials = tls.credentials();
    this.client = newClient();
  }

  private WebSocketClient newClient() {
    return vertx.createWebSocketClient(
        tls.configureClient(
            new WebSocketClientOptions()
                // The trust manager identifies the peer by the certificate subject instead of the
                // hostname.
                .setVerifyHost(false)
                .setSslHandshakeTimeout(ClusterTls.HANDSHAKE_TIMEOUT.toSeconds())
                .setSslHandshakeTimeoutUnit(TimeUnit.SECONDS)
                .setConnectTimeout((int) WebSocketLink.CONNECT_TIMEOUT.toMillis())
                .setMaxFrameSize(SessionSocket.MAX_FRAME_BYTES)
                .setMaxMessageSize(WebSocketLink.MAX_MANAGER_MESSAGE_BYTES)));
  }

  /**
   * Opens a connection. If the credentials have been renewed, connections that use the old ones are
   * closed.
   */
  @Override
  public ManagerLink open(String address, Duration timeout)
      throws IOException, InterruptedException {
    SessionCodec.prepare();
    tls.prepare();
    return WebSocketLink.open(currentClient(), address, timeout);
  }

  private synchronized WebSocketClient currentClient() {
    Credentials current = tls.credentials();
    if (!current.equals(clientCredentials)) {
      client.close();
      client = newClient();
      clientCredentials = current;
    }
    return client;
  }

  @Override
  public synchronized void close() {
    client.close();
  }
}
