package dev.skep.server.engineproxy;

import dev.skep.server.cluster.tunnel.Tunnel;
import dev.skep.server.http.UnixListener;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.BiConsumer;

/** A test fixture that runs a proxy on its own socket in front of a {@link FakeEngine}. */
final class ProxyFixture implements AutoCloseable {
  final Path socket;
  final FakeEngine engine;
  volatile BiConsumer<ChannelHandlerContext, Channel> join = Tunnel::join;
  private final Optional<EngineAddress> address;
  private final EngineProxy proxy;
  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));

  ProxyFixture(Path files) throws IOException {
    this(files, EngineProxy.Limits.DEFAULT);
  }

  ProxyFixture(Path files, EngineProxy.Limits limits) throws IOException {
    socket = files.resolve("skep.sock");
    Path engineSocket = files.resolve("docker.sock");
    engine = new FakeEngine(engineSocket);
    address = Optional.of(EngineAddress.parse("unix://" + engineSocket));
    proxy = new EngineProxy(limits);
    UnixListener.listen(
            vertx, socket, request -> proxy.forward(request, address, request.uri(), join))
        .await();
  }

  /** Also serves the proxy on a loopback TCP port. */
  Port listen(HttpServerOptions options) {
    return new Port(
        vertx
            .createHttpServer(options)
            .requestHandler(request -> proxy.forward(request, address, request.uri()))
            .listen(0, "127.0.0.1")
            .await());
  }

  record Port(HttpServer server) implements AutoCloseable {
    int number() {
      return server.actualPort();
    }

    @Override
    public void close() {
      server.close().await();
    }
  }

  RawConnection client() throws IOException {
    return RawConnection.connect(socket);
  }

  @Override
  public void close() throws IOException {
    proxy.close();
    vertx.close().await();
    engine.close();
  }
}
