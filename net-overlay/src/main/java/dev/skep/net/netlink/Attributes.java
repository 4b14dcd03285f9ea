package dev.skep.net.netlink;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Parses the attributes of a netlink message and provides access to them by type. Unknown
 * attributes are ignored.
 */
final class Attributes {
  private static final int HEADER_BYTES = 4;
  private static final int TYPE_MASK = 0x3fff;

  private final Map<Integer, byte[]> values = new HashMap<>();

  /** Parses the attributes from the given offset to the end of the buffer. */
  Attributes(ByteBuffer bytes, int start) {
    forEach(bytes, start, values::put);
  }

  private static void forEach(ByteBuffer bytes, int start, BiConsumer<Integer, byte[]> action) {
    int offset = start;
    while (offset + HEADER_BYTES <= bytes.limit()) {
      int length = Short.toUnsignedInt(bytes.getShort(offset));
      if (length < HEADER_BYTES || offset + length > bytes.limit()) {
        return;
      }
      byte[] value = new byte[length - HEADER_BYTES];
      bytes.get(offset + HEADER_BYTES, value);
      action.accept(bytes.getShort(offset + 2) & TYPE_MASK, value);
      offset += align(length);
    }
  }

  /** Returns the items of an attribute that contains a list of nested attributes. */
  List<Attributes> list(int type) {
    List<Attributes> items = new ArrayList<>();
    bytes(type)
        .ifPresent(list ->
            forEach(buffer(list), 0, (_, item) -> items.add(new Attributes(buffer(item), 0))));
    return items;
  }

  /** Rounds a length up to netlink's four-byte alignment. */
  static int align(int length) {
    return length + HEADER_BYTES - 1 & -HEADER_BYTES;
  }

  Optional<byte[]> bytes(int type) {
    return Optional.ofNullable(values.get(type));
  }

  /** Returns a 16-bit or 32-bit integer attribute, or 0 if it is absent. */
  int integer(int type) {
    return bytes(type).map(Attributes::integer).orElse(0);
  }

  private static int integer(byte[] value) {
    ByteBuffer bytes = buffer(value);
    return value.length == Short.BYTES ? Short.toUnsignedInt(bytes.getShort(0)) : bytes.getInt(0);
  }

  /** Returns a port attribute, which is stored in network byte order, or 0 if it is absent. */
  int port(int type) {
    return bytes(type)
        .map(value -> Short.toUnsignedInt(ByteBuffer.wrap(value).getShort(0)))
        .orElse(0);
  }

  /** Returns a NUL-terminated string attribute, or an empty string if it is absent. */
  String string(int type) {
    return bytes(type)
        .map(value -> new String(value, 0, value.length - 1, StandardCharsets.UTF_8))
        .orElse("");
  }

  /**
   * Returns the attributes nested in an attribute. The result is empty if the attribute is absent.
   */
  Attributes nested(int type) {
    return new Attributes(buffer(bytes(type).orElse(new byte[0])), 0);
  }

  private static ByteBuffer buffer(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder());
  }
}
