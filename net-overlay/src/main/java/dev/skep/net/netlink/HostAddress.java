package dev.skep.net.netlink;

import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * An IPv4 or IPv6 address of the host (linux/if_addr.h).
 *
 * @param link the device index
 * @param prefix the prefix length of the attached subnet
 * @param floating whether the address has the form that skep gives a floating address: {@code /32
 *     scope host}, or {@code /128 nodad noprefixroute preferred_lft 0}. This form keeps the kernel
 *     from selecting it as a source address.
 * @param permanent whether the address has an unlimited lifetime
 * @param stable whether the address has global scope, and is not temporary, deprecated or tentative
 */
public record HostAddress(
    int link,
    InetAddress address,
    int prefix,
    boolean floating,
    boolean permanent,
    boolean stable) {
  private static final int RTM_GETADDR = 22;
  private static final int IFA_ADDRESS = 1;
  private static final int IFA_LOCAL = 2;
  private static final int IFA_FLAGS = 8;
  private static final int IFA_F_PERMANENT = 0x80;

  /** IFA_F_NODAD, IFA_F_DEPRECATED and IFA_F_NOPREFIXROUTE. */
  private static final int FLOATING_IPV6_FLAGS = 0x02 | 0x20 | 0x200;

  /**
   * IFA_F_TEMPORARY, which marks secondary IPv4 addresses, IFA_F_DEPRECATED and IFA_F_TENTATIVE.
   */
  private static final int UNSTABLE_FLAGS = 0x01 | 0x20 | 0x40;

  private static final int RT_SCOPE_HOST = 254;
  private static final int LOOPBACK_INDEX = 1;

  /** Size of struct ifaddrmsg, and the offsets of its fields. */
  private static final int HEADER_BYTES = 8;

  private static final int PREFIX_OFFSET = 1;
  private static final int SCOPE_OFFSET = 3;
  private static final int INDEX_OFFSET = 4;

  /** Returns a query for all addresses in the namespace. */
  public static NetlinkQuery<HostAddress> list() {
    return NetlinkQuery.of(
        "list IP addresses", RTM_GETADDR, new NetlinkBody().int32(0).int32(0), HostAddress::parse);
  }

  static Optional<HostAddress> parse(ByteBuffer body) {
    if (!Routes.isIpFamily(body.get(0))) {
      return Optional.empty();
    }
    Attributes attributes = new Attributes(body, HEADER_BYTES);
    int link = body.getInt(INDEX_OFFSET);
    int prefix = Byte.toUnsignedInt(body.get(PREFIX_OFFSET));
    int flags = attributes.integer(IFA_FLAGS);
    boolean marked =
        body.get(0) == InterfaceAddresses.AF_INET
            ? Byte.toUnsignedInt(body.get(SCOPE_OFFSET)) == RT_SCOPE_HOST
            : (flags & FLOATING_IPV6_FLAGS) == FLOATING_IPV6_FLAGS;
    return attributes
        .bytes(IFA_LOCAL)
        .or(() -> attributes.bytes(IFA_ADDRESS))
        .map(bytes ->
            new HostAddress(
                link,
                Links.address(bytes),
                prefix,
                marked && link != LOOPBACK_INDEX && prefix == bytes.length * Byte.SIZE,
                (flags & IFA_F_PERMANENT) != 0,
                body.get(SCOPE_OFFSET) == 0 && (flags & UNSTABLE_FLAGS) == 0));
  }
}
