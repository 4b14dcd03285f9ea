package dev.skep.net.dns;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;

/**
 * Encodes and checks domain names in DNS wire format: a sequence of length-prefixed labels,
 * terminated by an empty label.
 */
final class DnsName {
  /** Maximum lengths of a label and of a complete name, in bytes (RFC 1035 §2.3.4). */
  private static final int MAX_LABEL_BYTES = 63;

  private static final int MAX_NAME_BYTES = 255;

  private DnsName() {}

  /**
   * Returns whether the buffer starts with a name that is within the length limits and has no
   * compression pointer. Does not consume any bytes.
   */
  static boolean startsWithPlainName(ByteBuf in) {
    int limit = Math.min(in.readableBytes(), MAX_NAME_BYTES);
    int offset = 0;
    while (offset < limit) {
      int length = in.getUnsignedByte(in.readerIndex() + offset);
      if (length == 0 || length > MAX_LABEL_BYTES) {
        return length == 0;
      }
      offset += 1 + length;
    }
    return false;
  }

  /**
   * Returns whether a name can be encoded in a DNS message. Network names can exceed the DNS length
   * limits.
   */
  static boolean isEncodable(String name) {
    int length = 1;
    for (String label : name.split("\\.", -1)) {
      int bytes = label.getBytes(StandardCharsets.UTF_8).length;
      if (bytes == 0 || bytes > MAX_LABEL_BYTES) {
        return false;
      }
      length += 1 + bytes;
    }
    return length <= MAX_NAME_BYTES;
  }

  /** Writes a name, which must satisfy {@link #isEncodable}. */
  static void write(String name, ByteBuf out) {
    for (String label : name.split("\\.", -1)) {
      byte[] bytes = label.getBytes(StandardCharsets.UTF_8);
      out.writeByte(bytes.length).writeBytes(bytes);
    }
    out.writeByte(0);
  }
}
