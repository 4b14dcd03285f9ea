package dev.skep.store.atomix.transport;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests to peers and serves their requests over mutual TLS 1.3. There is one connection
 * per peer and direction, and each response uses the same connection as its request. This class is
 * thread-safe.
 */
public final class PeerTransport implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerTransport.class);

  /**
   * Number of event loop threads. With two, a snapshot transfer to one peer does not delay
   * heartbeats to another.
   */
  private static final int THREADS = 2;

  /** Maximum number of concurrent TLS handshakes, which is far more than the number of managers. */
  static final int MAX_PENDING_HANDSHAKES = 64;

  private static final long CLOSE_TIMEOUT_SECONDS = 5;

  /**
   * Transport settings.
   *
   * @param nodeId this node's ID, as it appears in its certificate
   * @param bind the listen address; port 0 selects a free port
   * @param addresses resolves the peers' addresses
   * @param tls provides the TLS context with this node's key and the trust anchor for each
   *     connection
   * @param verifier authorizes peers
   * @param rejections logs rejected connections
   */
  public record Settings(
      String nodeId,
      InetSocketAddress bind,
      AddressBook addresses,
      TlsContextProvider tls,
      PeerVerifier verifier,
      RejectionLogger rejections) {}

  private final Settings settings;
  private final EventLoopGroup loops;
  private final Channel server;
  private final Map<String, PeerConnection> connections = new ConcurrentHashMap<>();
  private final Map<Byte, RequestHandler> handlers = new ConcurrentHashMap<>();
  private final ChannelGroup accepted = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

  private PeerTransport(Settings settings, EventLoopGroup loops) throws IOException {
    this.settings = settings;
    this.loops = loops;
    this.server = listen();
  }

  /**
   * Creates a transport and starts listening.
   *
   * @throws IOException if the address cannot be bound; the message includes the address
   */
  public static PeerTransport open(Settings settings) throws IOException {
    EventLoopGroup loops =
        new MultiThreadIoEventLoopGroup(
            THREADS, new DefaultThreadFactory("peer-transport", true), NioIoHandler.newFactory());
    try {
      return new PeerTransport(settings, loops);
    } catch (IOException e) {
      loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
      throw e;
    }
  }

  private Channel listen() throws IOException {
    var bound =
        new ServerBootstrap()
            .group(loops)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_REUSEADDR, true)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .handler(new PendingHandshakes(MAX_PENDING_HANDSHAKES, settings.rejections()))
            .childHandler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel socket) throws GeneralSecurityException {
                    accept(socket);
                  }
                })
            .bind(settings.bind())
            .awaitUninterruptibly();
    Throwable cause = bound.cause();
    if (cause != null) {
      throw new IOException(
          "cannot listen for managers on " + settings.bind() + ": " + cause.getMessage(), cause);
    }
    return bound.channel();
  }

  private void accept(SocketChannel socket) throws GeneralSecurityException {
    accepted.add(socket);
    TlsPipeline.install(
        socket,
        settings.tls().context(),
        TlsPipeline.Side.SERVER,
        settings.verifier(),
        peer -> new InboundPeerHandler(peer, handlers),
        error -> {
          // Log only verification failures here. PendingHandshakes already logs failed handshakes.
          if (error instanceof CertificateException) {
            settings.rejections().record(PendingHandshakes.address(socket), error);
          }
        });
  }

  /** Returns this node's ID. */
  public String nodeId() {
    return settings.nodeId();
  }

  /** Returns the address on which this transport is listening. */
  public InetSocketAddress localAddress() {
    return (InetSocketAddress) server.localAddress();
  }

  /** Registers the handler for a request type, replacing any previous handler. */
  public void registerHandler(byte kind, RequestHandler handler) {
    handlers.put(kind, handler);
  }

  /** Unregisters the handler for a request type. Later requests of that type are rejected. */
  public void unregisterHandler(byte kind) {
    handlers.remove(kind);
  }

  /**
   * Sends a request to a peer.
   *
   * @param peer the peer's node ID, which must not be this node's ID
   * @param timeout the time after which the request fails
   * @return a future that completes with the response body, or fails with {@link PeerException}
   */
  public CompletableFuture<byte[]> request(String peer, byte kind, byte[] body, Duration timeout) {
    return connections
        .computeIfAbsent(peer, name -> new PeerConnection(name, settings, loops.next().next()))
        .request(kind, body, timeout);
  }

  /** Returns whether an authenticated connection to the peer is currently open. */
  public boolean isConnected(String peer) {
    PeerConnection connection = connections.get(peer);
    return connection != null && connection.connected();
  }

  /**
   * Returns whether the peer accepted the last TCP connection and has not closed or rejected it.
   * This is also true of a peer that is too slow to respond. For a host that disappears without
   * closing its connections, the result changes after about four seconds of unanswered requests.
   */
  public boolean isListening(String peer) {
    PeerConnection connection = connections.get(peer);
    return connection != null && connection.isListening();
  }

  /**
   * Verifies every connected peer again, and closes the connections of peers that are no longer
   * accepted.
   */
  public void recheckPeers() {
    connections.values().forEach(PeerConnection::recheck);
    for (Channel channel : accepted) {
      channel
          .eventLoop()
          .execute(() -> {
            if (!isStillAccepted(channel, settings.verifier())) {
              channel.close();
            }
          });
    }
  }

  static boolean isStillAccepted(Channel channel, PeerVerifier verifier) {
    @Nullable SslHandler ssl = channel.pipeline().get(SslHandler.class);
    if (ssl == null || !ssl.handshakeFuture().isSuccess()) {
      return true;
    }
    try {
      verifier.verify(TlsPipeline.certificates(ssl.engine()));
      return true;
    } catch (CertificateException | SSLPeerUnverifiedException e) {
      LOG.info("closing the connection to {}: {}", channel.remoteAddress(), e.getMessage());
      return false;
    }
  }

  /** Stops listening, closes all connections and fails all pending requests. */
  @Override
  public void close() {
    server.close().awaitUninterruptibly();
    connections.values().forEach(PeerConnection::close);
    accepted.close().awaitUninterruptibly(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    loops
        .shutdownGracefully(0, CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .awaitUninterruptibly(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }
}
