package dev.skep.net.dns;

import dev.skep.api.value.Ipv4;
import dev.skep.net.dns.DnsQuery.Transport;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles DNS queries over UDP and sends each response to the source address of its query. */
final class DatagramHandler extends SimpleChannelInboundHandler<DatagramPacket> {
  private static final Logger LOG = LoggerFactory.getLogger(DatagramHandler.class);

  private final Responder responder;

  DatagramHandler(Responder responder) {
    this.responder = responder;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
    InetSocketAddress sender = packet.sender();
    Channel channel = context.channel();
    DnsQuery.parse(packet.content(), Transport.UDP)
        .ifPresent(query ->
            responder.respond(query, address(sender), response -> send(channel, response, sender)));
  }

  /**
   * Sends a response, or drops it if the channel is not writable. UDP clients tolerate loss, and
   * dropping prevents an unbounded backlog.
   */
  private static void send(Channel channel, ByteBuf response, InetSocketAddress client) {
    if (channel.isWritable()) {
      channel.writeAndFlush(new DatagramPacket(response, client));
    } else {
      response.release();
    }
  }

  /** Converts an IPv4 socket address. The listening sockets are IPv4-only. */
  static Ipv4 address(InetSocketAddress sender) {
    return new Ipv4(ByteBuffer.wrap(sender.getAddress().getAddress()).getInt());
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.warn("failed to handle a DNS query over UDP", cause);
  }
}
