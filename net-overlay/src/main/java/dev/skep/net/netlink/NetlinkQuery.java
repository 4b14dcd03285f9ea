package dev.skep.net.netlink;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Function;

/**
 * A netlink request that reads kernel state.
 *
 * @param <T> the type of each result
 * @param operation the operation, as a verb phrase that follows "cannot" in error messages
 * @param type the message type
 * @param dump whether this is a dump request; otherwise the kernel sends a single response
 * @param body the message payload
 * @param parser parses the payload of one response, or returns empty to skip it
 */
public record NetlinkQuery<T>(
    String operation,
    int type,
    boolean dump,
    byte[] body,
    Function<ByteBuffer, Optional<T>> parser) {
  static <T> NetlinkQuery<T> of(
      String operation, int type, NetlinkBody body, Function<ByteBuffer, Optional<T>> parser) {
    return new NetlinkQuery<>(operation, type, true, body.toBytes(), parser);
  }

  /** Creates a query that has a single response. */
  static <T> NetlinkQuery<T> single(
      String operation, int type, NetlinkBody body, Function<ByteBuffer, Optional<T>> parser) {
    return new NetlinkQuery<>(operation, type, false, body.toBytes(), parser);
  }
}
