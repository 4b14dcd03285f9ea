package dev.skep.net.dns;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Optional;

/**
 * A DNS query received from a client.
 *
 * @param message the parsed message
 * @param bytes the raw message
 * @param transport the transport that the query arrived on. The query is forwarded over the same
 *     transport, because a client that uses TCP expects a response too large for UDP.
 */
record DnsQuery(DnsMessage message, byte[] bytes, Transport transport) {
  /** The transport protocol of a DNS message. */
  enum Transport {
    UDP,
    TCP
  }

  /** Parses a DNS query. Returns empty if the message is not a query. */
  static Optional<DnsQuery> parse(ByteBuf bytes, Transport transport) {
    return DnsMessage.parse(bytes)
        .filter(message -> !message.isResponse())
        .map(message -> new DnsQuery(message, ByteBufUtil.getBytes(bytes), transport));
  }

  /** Returns the maximum size of a locally generated response to this query, in bytes. */
  int maxResponseSize() {
    return transport == Transport.TCP
        ? DnsResponseWriter.MAX_TCP_BYTES
        : Math.min(message.maxUdpPayloadSize(), DnsResponseWriter.MAX_UDP_BYTES);
  }

  /** Returns a copy of the message with a different ID, for forwarding to an upstream server. */
  ByteBuf copyWithId(int id) {
    return withId(bytes, id);
  }

  /**
   * Prepares an upstream response for the client by restoring the original message ID. Returns a
   * truncated response instead if it exceeds the client's UDP limit.
   */
  ByteBuf toClientResponse(byte[] response) {
    boolean tooLong = transport == Transport.UDP && response.length > message.maxUdpPayloadSize();
    return tooLong ? DnsResponseWriter.truncated(message) : withId(response, message.id());
  }

  private static ByteBuf withId(byte[] bytes, int id) {
    return Unpooled.copiedBuffer(bytes).setShort(0, id);
  }
}
