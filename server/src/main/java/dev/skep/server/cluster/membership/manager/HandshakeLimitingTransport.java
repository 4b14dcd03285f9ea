package dev.skep.server.cluster.membership.manager;

import dev.skep.store.atomix.transport.PendingHandshakes;
import dev.skep.store.atomix.transport.RejectionLogger;
import io.netty.bootstrap.ServerBootstrap;
import io.vertx.core.impl.transports.NioTransport;
import io.vertx.core.net.TcpConfig;
import io.vertx.core.transport.Transport;
import org.jspecify.annotations.Nullable;

/**
 * A Vert.x transport that limits and monitors the TLS handshakes on TCP servers. Vert.x itself
 * neither limits concurrent handshakes nor reports which clients failed them.
 *
 * @param maxHandshakes the maximum number of concurrent handshakes per server
 * @param rejections logs failed handshakes
 */
public record HandshakeLimitingTransport(int maxHandshakes, RejectionLogger rejections)
    implements Transport {
  /**
   * Default handshake limit. All nodes of a large cluster reconnect at the same time when their
   * manager fails.
   */
  private static final int DEFAULT_MAX_HANDSHAKES = 4_096;

  /** Creates a transport with the default handshake limit for a manager. */
  public HandshakeLimitingTransport(RejectionLogger rejections) {
    this(DEFAULT_MAX_HANDSHAKES, rejections);
  }

  @Override
  public String name() {
    return NIO.name();
  }

  @Override
  public boolean available() {
    return true;
  }

  @Override
  public @Nullable Throwable unavailabilityCause() {
    return null;
  }

  @Override
  public io.vertx.core.spi.transport.Transport implementation() {
    return new LimitingNioTransport();
  }

  private final class LimitingNioTransport extends NioTransport {
    @Override
    public void configure(TcpConfig options, boolean domainSocket, ServerBootstrap server) {
      super.configure(options, domainSocket, server);
      if (!domainSocket) {
        server.handler(new PendingHandshakes(maxHandshakes, rejections));
      }
    }
  }
}
