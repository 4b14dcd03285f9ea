package dev.skep.server.engineproxy;

import dev.skep.server.cluster.tunnel.HalfCloseReadHandle;
import dev.skep.server.cluster.tunnel.TunnelTarget;
import dev.skep.server.cluster.tunnel.UnreachableException;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The address of a Docker Engine API endpoint.
 *
 * @param text the address as configured, for use in messages
 * @param isTunnel whether connections are tunneled to another node
 */
public record EngineAddress(String text, SocketAddress socket, boolean isTunnel) {
  /** Docker's default port for unencrypted connections. */
  private static final int DEFAULT_PORT = 2375;

  /**
   * Parses an engine address.
   *
   * @param text an address such as {@code unix:///var/run/docker.sock} or {@code
   *     tcp://127.0.0.1:2375}
   * @throws IllegalArgumentException if it is neither a unix nor a tcp address
   */
  public static EngineAddress parse(String text) {
    URI uri = URI.create(text);
    return switch (uri.isOpaque() ? null : uri.getScheme()) {
      case "unix" -> new EngineAddress(text, UnixDomainSocketAddress.of(uri.getPath()), false);
      case "tcp" ->
          new EngineAddress(
              text,
              InetSocketAddress.createUnresolved(
                  uri.getHost(), uri.getPort() < 0 ? DEFAULT_PORT : uri.getPort()),
              false);
      case null, default ->
          throw new IllegalArgumentException(
              "invalid engine address '" + text + "': use unix://PATH or tcp://HOST:PORT");
    };
  }

  /** Returns the address of a local socket that is tunneled to another node. */
  public static EngineAddress ofTunnel(String node, Path socket) {
    return new EngineAddress("node " + node, UnixDomainSocketAddress.of(socket), true);
  }

  /** Returns the error message for a request that got no response. */
  public String noResponseMessage() {
    return isTunnel()
        ? "no response from "
            + text
            + ": check that its skepd and Docker Engine are running and that it can reach this manager, or use another manager"
        : "no response from the Docker Engine at " + text + ": check its log and try again";
  }

  /** Returns this address as a {@code unix} or {@code tcp} URI, with an explicit port. */
  public String toUri() {
    var address = toVertx();
    return address.isDomainSocket()
        ? "unix://" + Path.of(address.path()).toUri().getRawPath()
        : "tcp://" + address.host() + ":" + address.port();
  }

  /** Converts this address to a Vert.x socket address. */
  public io.vertx.core.net.SocketAddress toVertx() {
    return switch (socket) {
      case UnixDomainSocketAddress file ->
          io.vertx.core.net.SocketAddress.domainSocketAddress(file.getPath().toString());
      case InetSocketAddress host ->
          io.vertx.core.net.SocketAddress.inetSocketAddress(host.getPort(), host.getHostString());
      default -> throw new IllegalStateException("unsupported engine address type: " + socket);
    };
  }

  /** Returns the options for an Engine API request with a JSON body. */
  public RequestOptions request(HttpMethod method, String uri) {
    return new RequestOptions()
        .setServer(toVertx())
        .setHost("docker")
        .setPort(0)
        .setMethod(method)
        .setURI(uri)
        .putHeader("Content-Type", "application/json");
  }

  /** Connects a tunnel to this address. See {@link TunnelTarget#connect} for the contract. */
  public CompletionStage<Channel> connect(EventLoop loop) {
    return connectTunnel(
        bootstrap()
            .handler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    HalfCloseReadHandle.install(channel);
                  }
                }),
        loop,
        "cannot connect to " + text + ": check that the daemon is running on that node");
  }

  /**
   * Opens a connection that is not reading yet, for use in a tunnel.
   *
   * @param problem the message of the {@link UnreachableException} if the connection fails
   */
  public static CompletionStage<Channel> connectTunnel(
      Bootstrap bootstrap, EventLoop loop, String problem) {
    CompletableFuture<Channel> result = new CompletableFuture<>();
    ChannelFuture connectFuture =
        bootstrap.group(loop).option(ChannelOption.AUTO_READ, false).connect();
    connectFuture.addListener(done -> {
      if (done.isSuccess()) {
        result.complete(connectFuture.channel());
      } else {
        result.completeExceptionally(new UnreachableException(problem));
      }
    });
    return result;
  }

  /** Returns a Netty bootstrap for connecting to this address. */
  Bootstrap bootstrap() {
    Bootstrap bootstrap = new Bootstrap().remoteAddress(socket);
    return socket instanceof UnixDomainSocketAddress
        ? bootstrap.channel(NioDomainSocketChannel.class)
        : bootstrap.channel(NioSocketChannel.class);
  }
}
