package dev.skep.net.netlink;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/**
 * A netlink message received from the kernel (struct nlmsghdr in linux/netlink.h).
 *
 * @param type the message type
 * @param flags the message flags
 * @param sequence the sequence number of the corresponding request
 * @param sender the address of the socket whose request caused the message, or 0
 * @param body the payload, which is valid only until the next message is received
 */
record NetlinkMessage(int type, int flags, int sequence, int sender, ByteBuffer body) {
  private static final int HEADER_BYTES = 16;
  private static final int NLMSG_ERROR = 2;
  private static final int NLMSG_DONE = 3;
  private static final int DUMP_INTERRUPTED = 0x10;
  private static final int CAPPED = 0x100;
  private static final int ACK_TLVS = 0x200;
  private static final int NLMSGERR_ATTR_MSG = 1;

  /**
   * Returns the total length of a message with the given body, including the header and padding.
   */
  static int totalLength(byte[] body) {
    return Attributes.align(HEADER_BYTES + body.length);
  }

  static void write(ByteBuffer out, int type, int flags, int sequence, byte[] body) {
    int start = out.position();
    out.putInt(HEADER_BYTES + body.length).putShort((short) type).putShort((short) flags);
    out.putInt(sequence).putInt(0).put(body);
    out.position(start + totalLength(body));
  }

  /** Parses all messages in a received datagram. */
  static List<NetlinkMessage> parse(ByteBuffer bytes) {
    List<NetlinkMessage> messages = new ArrayList<>();
    for (int offset = 0; offset + HEADER_BYTES <= bytes.limit(); ) {
      int length = bytes.getInt(offset);
      messages.add(
          new NetlinkMessage(
              Short.toUnsignedInt(bytes.getShort(offset + 4)),
              Short.toUnsignedInt(bytes.getShort(offset + 6)),
              bytes.getInt(offset + 8),
              bytes.getInt(offset + 12),
              bytes
                  .slice(offset + HEADER_BYTES, length - HEADER_BYTES)
                  .order(ByteOrder.nativeOrder())));
      offset += Attributes.align(length);
    }
    return messages;
  }

  /**
   * Returns whether this message is an acknowledgment, which reports the success or failure of a
   * request.
   */
  boolean isAck() {
    return type == NLMSG_ERROR;
  }

  /** Returns whether this message marks the end of a dump. */
  boolean isDone() {
    return type == NLMSG_DONE;
  }

  /** Returns whether the kernel's tables changed during the dump. */
  boolean isInterrupted() {
    return (flags & DUMP_INTERRUPTED) != 0;
  }

  /**
   * Returns the positive error number, or 0 on success. Valid only for an acknowledgment or the end
   * of a dump.
   */
  int errno() {
    return body.limit() < Integer.BYTES ? 0 : -body.getInt(0);
  }

  /**
   * Returns the kernel's extended error message, or an empty string if there is none. Valid only
   * for an acknowledgment.
   */
  String errorMessage() {
    if ((flags & ACK_TLVS) == 0) {
      return "";
    }
    // The error number is followed by the original request's header. The request body follows too,
    // unless the acknowledgment is capped (NETLINK_CAP_ACK).
    int requestLength = (flags & CAPPED) != 0 ? HEADER_BYTES : Attributes.align(body.getInt(4));
    int start = isDone() ? Integer.BYTES : Integer.BYTES + requestLength;
    return new Attributes(body, start).string(NLMSGERR_ATTR_MSG);
  }
}
