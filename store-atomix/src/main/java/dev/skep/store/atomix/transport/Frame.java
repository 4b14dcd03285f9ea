package dev.skep.store.atomix.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import java.nio.charset.StandardCharsets;

/**
 * A message on a peer connection. It consists of a 4-byte length (handled by Netty's length
 * codecs), the frame type, the request ID, the request type and the body.
 */
record Frame(Type type, long id, byte kind, byte[] body) {
  /**
   * Maximum frame size. It exceeds the largest command plus its envelope, so a larger frame is a
   * protocol error.
   */
  static final int MAX_BYTES = 56 << 20;

  static final int LENGTH_BYTES = 4;
  private static final int HEADER_BYTES = 1 + 8 + 1;

  enum Type {
    REQUEST,
    RESPONSE,
    FAILURE
  }

  private static final Type[] TYPES = Type.values();

  static Frame failure(long id, byte kind, String message) {
    return new Frame(Type.FAILURE, id, kind, message.getBytes(StandardCharsets.UTF_8));
  }

  String text() {
    return new String(body, StandardCharsets.UTF_8);
  }

  @SuppressWarnings("EnumOrdinal") // The ordinal is the wire code.
  ChannelFuture writeTo(Channel channel) {
    ByteBuf buffer = channel.alloc().buffer(HEADER_BYTES + body.length);
    buffer.writeByte(type.ordinal()).writeLong(id).writeByte(kind).writeBytes(body);
    return channel.writeAndFlush(buffer);
  }

  /**
   * Decodes a frame.
   *
   * @throws IllegalArgumentException if the buffer does not contain a valid frame
   */
  static Frame read(ByteBuf buffer) {
    if (buffer.readableBytes() < HEADER_BYTES) {
      throw new IllegalArgumentException(
          "frame is too short: " + buffer.readableBytes() + " bytes");
    }
    int type = buffer.readByte();
    if (type < 0 || type >= TYPES.length) {
      throw new IllegalArgumentException("unknown frame type " + type);
    }
    long id = buffer.readLong();
    byte kind = buffer.readByte();
    byte[] body = new byte[buffer.readableBytes()];
    buffer.readBytes(body);
    return new Frame(TYPES[type], id, kind, body);
  }

  static boolean fits(byte[] body) {
    return body.length <= MAX_BYTES - HEADER_BYTES;
  }
}
