package dev.skep.net.netlink;

import java.util.Optional;

/** The parts that all generic netlink families share (linux/genetlink.h). */
final class GenericNetlink {
  /** Size of struct genlmsghdr, in bytes. */
  static final int HEADER_BYTES = 4;

  private static final int CONTROL = 16;
  private static final int CTRL_CMD_GETFAMILY = 3;
  private static final int CTRL_ATTR_FAMILY_ID = 1;
  private static final int CTRL_ATTR_FAMILY_NAME = 2;

  private GenericNetlink() {}

  /** Returns the header of a request to a family with version 1. */
  static NetlinkBody header(int command) {
    return new NetlinkBody().int8(command).int8(1).int16(0);
  }

  /**
   * Returns the message type of a family, and loads its kernel module if necessary.
   *
   * @throws KernelException if the kernel does not have the family
   */
  static int lookUp(NetlinkSocket socket, String family) {
    return socket
        .query(
            NetlinkQuery.single(
                "look up the " + family + " netlink family",
                CONTROL,
                header(CTRL_CMD_GETFAMILY).attribute(CTRL_ATTR_FAMILY_NAME, family),
                response ->
                    Optional.of(
                        new Attributes(response, HEADER_BYTES).integer(CTRL_ATTR_FAMILY_ID))))
        .getFirst();
  }
}
