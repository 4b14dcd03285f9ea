package dev.skep.net.dns;

import io.netty.channel.ChannelHandler;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.LengthFieldPrepender;

/** Framing for DNS over TCP, where each message has a two-byte length prefix (RFC 1035 §4.2.2). */
final class TcpFraming {
  private TcpFraming() {}

  /**
   * Returns a decoder that splits the stream into messages and fails on messages longer than {@code
   * maxMessage} bytes.
   */
  static ChannelHandler decoder(int maxMessage) {
    return new LengthFieldBasedFrameDecoder(
        maxMessage + Short.BYTES, 0, Short.BYTES, 0, Short.BYTES);
  }

  /** Returns an encoder that adds the length prefix to each message. */
  static ChannelHandler encoder() {
    return new LengthFieldPrepender(Short.BYTES);
  }
}
