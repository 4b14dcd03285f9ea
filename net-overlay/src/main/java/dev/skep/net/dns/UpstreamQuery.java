package dev.skep.net.dns;

import dev.skep.net.dns.DnsQuery.Transport;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufHolder;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A single query to one upstream DNS server. Each query uses its own connected socket on an
 * ephemeral port. Together with the random message ID, this protects against forged responses (RFC
 * 5452 §9.2). Messages that do not match the query are ignored.
 */
final class UpstreamQuery extends ChannelInboundHandlerAdapter {
  /**
   * Minimum size of the UDP receive buffer, in bytes. Some servers send more than the client's
   * advertised limit.
   */
  private static final int MIN_RECEIVE_BUFFER_BYTES = 4096;

  private final DnsMessage queryMessage;
  private final int id;
  private final CompletableFuture<byte[]> response = new CompletableFuture<>();

  private UpstreamQuery(DnsMessage queryMessage, int id) {
    this.queryMessage = queryMessage;
    this.id = id;
  }

  /**
   * Sends the query.
   *
   * @return a stage that completes with the raw response, or fails if the server is unreachable or
   *     the timeout expires
   */
  static CompletionStage<byte[]> start(
      EventLoop loop, InetSocketAddress server, DnsQuery query, int id, Duration timeout) {
    UpstreamQuery call = new UpstreamQuery(query.message(), id);
    ChannelFuture connectFuture = call.bootstrap(loop, query).connect(server);
    Channel channel = connectFuture.channel();
    connectFuture.addListener(done -> {
      if (done.isSuccess()) {
        channel.writeAndFlush(query.copyWithId(id));
      } else {
        // If no socket could be opened, this listener runs outside the event loop.
        loop.execute(() -> call.response.completeExceptionally(done.cause()));
      }
    });
    Future<?> timeoutTask =
        loop.schedule(
            () ->
                call.response.completeExceptionally(
                    new TimeoutException(server + " did not respond in time")),
            timeout.toMillis(),
            TimeUnit.MILLISECONDS);
    return call.response.whenComplete((bytes, failure) -> {
      timeoutTask.cancel(false);
      channel.close();
    });
  }

  private Bootstrap bootstrap(EventLoop loop, DnsQuery query) {
    Bootstrap bootstrap = new Bootstrap().group(loop);
    if (query.transport() == Transport.UDP) {
      int size = Math.max(MIN_RECEIVE_BUFFER_BYTES, query.message().maxUdpPayloadSize());
      return bootstrap
          .channel(NioDatagramChannel.class)
          .option(ChannelOption.RECVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(size))
          .handler(this);
    }
    return bootstrap
        .channel(NioSocketChannel.class)
        .handler(
            new ChannelInitializer<>() {
              @Override
              protected void initChannel(Channel channel) {
                channel
                    .pipeline()
                    .addLast(
                        TcpFraming.decoder(DnsResponseWriter.MAX_TCP_BYTES),
                        TcpFraming.encoder(),
                        UpstreamQuery.this);
              }
            });
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object received) {
    try {
      ByteBuf bytes =
          received instanceof ByteBufHolder datagram ? datagram.content() : (ByteBuf) received;
      if (DnsMessage.parse(bytes).filter(this::matchesQuery).isPresent()) {
        response.complete(ByteBufUtil.getBytes(bytes));
      }
    } finally {
      ReferenceCountUtil.release(received);
    }
  }

  private boolean matchesQuery(DnsMessage message) {
    // A server that cannot parse a query omits the question section from its response.
    boolean isErrorWithoutQuestion =
        message.isResponse()
            && message.questionSection().length == 0
            && !message.code().equals(DnsResponseCode.NOERROR);
    return message.id() == id && (isErrorWithoutQuestion || message.isResponseTo(queryMessage));
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    response.completeExceptionally(new ClosedChannelException());
  }

  /**
   * Fails the query on errors such as ICMP "port unreachable", which a host returns immediately if
   * no server is listening.
   */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    response.completeExceptionally(cause);
  }
}
