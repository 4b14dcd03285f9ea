package dev.skep.net.netlink;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/** Encodes and decodes ARP (RFC 826) and neighbor discovery (RFC 4861) messages for Ethernet. */
final class NeighborMessages {
  /** The types and lengths of Ethernet and IPv4 addresses. */
  private static final byte[] ARP_HEADER = {0, 1, 8, 0, 6, 4};

  private static final short ARP_REQUEST = 1;
  private static final int ARP_BYTES = 28;
  private static final int ARP_SENDER_OFFSET = 8;

  /** The ICMPv6 type and code. */
  private static final byte[] SOLICITATION = {(byte) 135, 0};

  private static final byte[] ADVERTISEMENT = {(byte) 136, 0};

  /** The type and length of the options for link-layer addresses. */
  private static final byte[] SOURCE_OPTION = {1, 1};

  private static final byte[] TARGET_OPTION = {2, 1};
  private static final int TARGET_OFFSET = 8;
  private static final int OPTIONS_OFFSET = 24;
  private static final int OPTION_UNIT_BYTES = 8;

  private NeighborMessages() {}

  /**
   * Returns an ARP probe (RFC 5227), or a neighbor solicitation whose checksum the kernel adds. The
   * solicitation is an ordinary one, because the response to duplicate address detection would
   * update the caches of all neighbors.
   */
  static byte[] probe(MacAddress sender, InetAddress target) {
    if (target instanceof Inet4Address) {
      ByteBuffer arp = ByteBuffer.allocate(ARP_BYTES).put(ARP_HEADER).putShort(ARP_REQUEST);
      return arp.put(sender.toBytes()).put(ARP_BYTES - Integer.BYTES, target.getAddress()).array();
    }
    ByteBuffer ndp = ByteBuffer.allocate(OPTIONS_OFFSET + OPTION_UNIT_BYTES).put(SOLICITATION);
    ndp.position(TARGET_OFFSET).put(target.getAddress());
    return ndp.put(SOURCE_OPTION).put(sender.toBytes()).array();
  }

  /** Returns the multicast group that the owner of an IPv6 address joins (RFC 4291). */
  static byte[] solicitedNodeAddress(InetAddress target) {
    byte[] group = InetAddress.ofLiteral("ff02::1:ff00:0").getAddress();
    System.arraycopy(target.getAddress(), 13, group, 13, 3);
    return group;
  }

  /** Returns the hardware address for which an untrusted message claims the target, if any. */
  static Optional<MacAddress> owner(byte[] message, InetAddress target) {
    if (target instanceof Inet4Address) {
      return has(message, 0, ARP_HEADER)
              && has(message, ARP_SENDER_OFFSET + MacAddress.LENGTH, target.getAddress())
          ? Optional.of(macAddress(message, ARP_SENDER_OFFSET))
          : Optional.empty();
    }
    if (has(message, 0, ADVERTISEMENT) && has(message, TARGET_OFFSET, target.getAddress())) {
      int option = OPTIONS_OFFSET;
      while (option + OPTION_UNIT_BYTES <= message.length && message[option + 1] != 0) {
        if (has(message, option, TARGET_OPTION)) {
          return Optional.of(macAddress(message, option + TARGET_OPTION.length));
        }
        option += Byte.toUnsignedInt(message[option + 1]) * OPTION_UNIT_BYTES;
      }
    }
    return Optional.empty();
  }

  private static boolean has(byte[] message, int offset, byte[] expected) {
    int end = offset + expected.length;
    return end <= message.length
        && Arrays.equals(message, offset, end, expected, 0, expected.length);
  }

  private static MacAddress macAddress(byte[] message, int offset) {
    return MacAddress.of(Arrays.copyOfRange(message, offset, offset + MacAddress.LENGTH));
  }
}
