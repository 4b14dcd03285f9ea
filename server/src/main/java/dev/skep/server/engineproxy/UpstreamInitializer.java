package dev.skep.server.engineproxy;

import dev.skep.server.cluster.tunnel.HalfCloseReadHandle;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestEncoder;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.vertx.core.http.HttpServerRequest;
import java.util.function.BiConsumer;

/** Sets up the pipeline of the engine connection for one proxied request. */
final class UpstreamInitializer extends ChannelInitializer<Channel> {
  /**
   * Maximum size of a response's status line and headers, in bytes. The same limit applies to
   * requests.
   */
  private static final int MAX_HEAD_BYTES = 1024 * 1024;

  private static final int MAX_CHUNK_BYTES = 64 * 1024;

  private final EngineAddress address;
  private final HttpServerRequest request;
  private final String uri;
  private final ConnectionRequirements requirements;
  private final ChannelHandlerContext client;
  private final BiConsumer<ChannelHandlerContext, Channel> join;

  UpstreamInitializer(
      EngineAddress address,
      HttpServerRequest request,
      String uri,
      ConnectionRequirements requirements,
      ChannelHandlerContext client,
      BiConsumer<ChannelHandlerContext, Channel> join) {
    this.address = address;
    this.request = request;
    this.uri = uri;
    this.requirements = requirements;
    this.client = client;
    this.join = join;
  }

  /**
   * Returns a bootstrap for the engine connection, which uses the client connection's event loop.
   */
  Bootstrap bootstrap() {
    return address
        .bootstrap()
        .group(client.channel().eventLoop())
        // An engine that rejects a large body stops reading it, but its response must still be
        // read.
        .option(ChannelOption.AUTO_CLOSE, false)
        // For a hijacked connection, do not read until both connections are joined.
        .option(ChannelOption.AUTO_READ, !requirements.hijacked())
        .handler(this);
  }

  @Override
  protected void initChannel(Channel engine) {
    HalfCloseReadHandle.install(engine);
    ChannelPipeline pipeline = engine.pipeline();
    pipeline.addLast(
        new FlushConsolidationHandler(
            FlushConsolidationHandler.DEFAULT_EXPLICIT_FLUSH_AFTER_FLUSHES, true));
    if (requirements.hijacked()) {
      pipeline.addLast(new HttpRequestEncoder());
      pipeline.addLast(new RequestForwarder(request, head(), () -> join(engine)));
    } else {
      pipeline.addLast(new HttpClientCodec(MAX_HEAD_BYTES, MAX_HEAD_BYTES, MAX_CHUNK_BYTES));
      pipeline.addLast(new RequestForwarder(request, head(), () -> {}));
      pipeline.addLast(new ResponseForwarder(request, address));
    }
  }

  private HttpRequest head() {
    return new DefaultHttpRequest(
        HttpVersion.HTTP_1_1,
        HttpMethod.valueOf(request.method().name()),
        uri,
        HopByHopHeaders.toEngine(request, requirements));
  }

  private void join(Channel engine) {
    request.response().closeHandler(null);
    join.accept(client, engine);
  }
}
