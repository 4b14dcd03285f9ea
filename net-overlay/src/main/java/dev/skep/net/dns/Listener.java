package dev.skep.net.dns;

import dev.skep.api.value.Ipv4;
import dev.skep.net.sockets.ListeningSockets;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.timeout.ReadTimeoutHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.nio.channels.ServerSocketChannel;

/**
 * The DNS server's UDP and TCP listening sockets.
 *
 * @param udpChannel the UDP socket
 * @param tcpChannel the TCP server socket
 */
record Listener(Channel udpChannel, Channel tcpChannel) {
  /** Idle timeout for TCP connections, in seconds. RFC 7766 §6.2.3 recommends a few seconds. */
  private static final int IDLE_TIMEOUT_SECONDS = 10;

  /** Maximum size of a query over TCP, in bytes. A domain name is at most 255 bytes long. */
  private static final int MAX_QUERY_BYTES = 4096;

  /**
   * Maximum number of bytes buffered for a client. This is enough for two responses of maximum
   * size.
   */
  private static final int MAX_BUFFERED_BYTES = 2 * DnsResponseWriter.MAX_TCP_BYTES;

  /** Maximum number of concurrent TCP connections, in total and per container. */
  private static final int MAX_CONNECTIONS = 512;

  private static final int MAX_CONNECTIONS_PER_CLIENT = 64;

  /** Creates the connection quota of a server. */
  static ClientQuota connectionQuota() {
    return new ClientQuota(MAX_CONNECTIONS, MAX_CONNECTIONS_PER_CLIENT);
  }

  /**
   * Starts listening on an address.
   *
   * @param loop a single-threaded event loop; no other thread may use the responder or the quota
   * @throws IOException if the address does not exist or is already in use for UDP or TCP
   */
  static Listener open(
      EventLoopGroup loop,
      ListeningSockets sockets,
      InetSocketAddress address,
      Responder responder,
      ClientQuota connectionQuota)
      throws IOException {
    // A service may publish the same port, which binds it on the wildcard address. The kernel
    // prefers the socket with the more specific address.
    DatagramChannel udp = sockets.openUdp(address, /* shared= */ true);
    ServerSocketChannel tcp;
    try {
      tcp = sockets.openTcp(address, /* shared= */ true);
    } catch (IOException | RuntimeException e) {
      udp.close();
      throw e;
    }
    return new Listener(
        new Bootstrap()
            .group(loop)
            .channelFactory(() -> new NioDatagramChannel(udp))
            .handler(new DatagramHandler(responder))
            .register()
            .syncUninterruptibly()
            .channel(),
        new ServerBootstrap()
            .group(loop)
            .channelFactory(() -> new NioServerSocketChannel(tcp))
            .childOption(
                ChannelOption.WRITE_BUFFER_WATER_MARK,
                new WriteBufferWaterMark(DnsResponseWriter.MAX_TCP_BYTES, MAX_BUFFERED_BYTES))
            .childHandler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel connection) {
                    accept(connection, responder, connectionQuota);
                  }
                })
            .register()
            .syncUninterruptibly()
            .channel());
  }

  private static void accept(
      SocketChannel connection, Responder responder, ClientQuota connectionQuota) {
    Ipv4 client = DatagramHandler.address(connection.remoteAddress());
    if (!connectionQuota.tryAcquire(client)) {
      connection.close();
      return;
    }
    connection.closeFuture().addListener(closed -> connectionQuota.release(client));
    connection
        .pipeline()
        .addLast(
            new ReadTimeoutHandler(IDLE_TIMEOUT_SECONDS),
            TcpFraming.decoder(MAX_QUERY_BYTES),
            TcpFraming.encoder(),
            new ConnectionHandler(responder, client));
  }

  /** Leaves new queries and connections in the kernel's queues. Responses can still be sent. */
  void stopReading() {
    udpChannel.config().setAutoRead(false);
    tcpChannel.config().setAutoRead(false);
  }

  /** Stops listening. Established connections stay open so that pending queries can complete. */
  void close() {
    udpChannel.close().syncUninterruptibly();
    tcpChannel.close().syncUninterruptibly();
  }
}
