package dev.skep.net.netlink;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Builds the payload of a netlink message: a family-specific header followed by attributes. Each
 * attribute is prefixed with its length and type, and padded to four bytes (linux/netlink.h).
 * Integers are written in host byte order unless stated otherwise.
 */
final class NetlinkBody {
  /**
   * Buffer size in bytes. All requests in this package are much smaller, so an overflow indicates a
   * bug and throws an exception.
   */
  private static final int CAPACITY = 256;

  private static final int ALIGNMENT = 4;
  private static final int NESTED = 0x8000;

  private final ByteBuffer bytes = ByteBuffer.allocate(CAPACITY).order(ByteOrder.nativeOrder());

  /** Appends an 8-bit header field. */
  NetlinkBody int8(int value) {
    bytes.put((byte) value);
    return this;
  }

  /** Appends a 16-bit header field. */
  NetlinkBody int16(int value) {
    bytes.putShort((short) value);
    return this;
  }

  /** Appends a 32-bit header field. */
  NetlinkBody int32(int value) {
    bytes.putInt(value);
    return this;
  }

  /** Appends a binary attribute. */
  NetlinkBody attribute(int type, byte[] value) {
    return write(type, body -> body.bytes.put(value));
  }

  /** Appends a boolean attribute as one byte (1 or 0). */
  NetlinkBody attribute(int type, boolean value) {
    return write(type, body -> body.int8(value ? 1 : 0));
  }

  /** Appends a 16-bit attribute. */
  NetlinkBody attribute(int type, short value) {
    return write(type, body -> body.int16(value));
  }

  /** Appends a 32-bit attribute. */
  NetlinkBody attribute(int type, int value) {
    return write(type, body -> body.int32(value));
  }

  /** Appends a NUL-terminated string attribute. */
  NetlinkBody attribute(int type, String value) {
    return write(
        type, body -> body.bytes.put(value.getBytes(StandardCharsets.UTF_8)).put((byte) 0));
  }

  /** Appends a port attribute in network byte order. */
  NetlinkBody port(int type, int value) {
    return write(type, body -> body.int8(value >> Byte.SIZE).int8(value));
  }

  /** Appends a nested attribute. Its content may start with a fixed-size header. */
  NetlinkBody nested(int type, Consumer<NetlinkBody> content) {
    return write(type | NESTED, content);
  }

  /** Appends a nested attribute whose content is already encoded. */
  NetlinkBody nested(int type, byte[] content) {
    return attribute(type | NESTED, content);
  }

  private NetlinkBody write(int type, Consumer<NetlinkBody> content) {
    int start = bytes.position();
    int16(0).int16(type);
    content.accept(this);
    bytes.putShort(start, (short) (bytes.position() - start));
    while (bytes.position() % ALIGNMENT != 0) {
      int8(0);
    }
    return this;
  }

  byte[] toBytes() {
    return Arrays.copyOf(bytes.array(), bytes.position());
  }
}
