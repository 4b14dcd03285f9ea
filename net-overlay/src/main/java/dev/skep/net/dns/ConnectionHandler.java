package dev.skep.net.dns;

import dev.skep.api.value.Ipv4;
import dev.skep.net.dns.DnsQuery.Transport;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.timeout.ReadTimeoutException;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles DNS queries on a TCP connection. Each response is sent as soon as it is ready, so
 * responses may be out of order (RFC 7766 §7).
 */
final class ConnectionHandler extends SimpleChannelInboundHandler<ByteBuf> {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionHandler.class);

  private final Responder responder;
  private final Ipv4 client;

  ConnectionHandler(Responder responder, Ipv4 client) {
    this.responder = responder;
    this.client = client;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, ByteBuf message) {
    Channel channel = context.channel();
    DnsQuery.parse(message, Transport.TCP)
        .ifPresent(query -> responder.respond(query, client, response -> send(channel, response)));
  }

  /**
   * Sends a response, and closes the connection if the client keeps sending queries without reading
   * the responses.
   */
  private static void send(Channel channel, ByteBuf response) {
    channel.writeAndFlush(response);
    if (!channel.isWritable()) {
      channel.close();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    boolean isClientError =
        cause instanceof IOException
            || cause instanceof DecoderException
            || cause instanceof ReadTimeoutException;
    if (!isClientError) {
      LOG.warn("failed to handle a DNS query from {}", client, cause);
    }
    context.close();
  }
}
