package dev.skep.net.netlink;

import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * An IPv4 or IPv6 address of the host (linux/if_addr.h).
 *
 * @param link the device index
 * @param prefix the prefix length of the attached subnet
 * @param floating whether the address has the form that skep gives a floating address: {@code /32
 *     scope host}, or {@code /128 nodad noprefixroute preferred_lft 0}. This form keeps the kernel
 *     from selecting it as a source address. See also {@link #readAll}.
 * @param permanent whether the address has an unlimited lifetime
 * @param created when the address was added, in hundredths of a second since the boot
 * @param stable whether the address has global scope, and is not temporary, deprecated or tentative
 */
public record HostAddress(
    int link,
    InetAddress address,
    int prefix,
    boolean floating,
    boolean permanent,
    int created,
    boolean stable) {
  private static final int RTM_GETADDR = 22;
  private static final int IFA_ADDRESS = 1;
  private static final int IFA_LOCAL = 2;
  private static final int IFA_CACHEINFO = 6;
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

  /** The offset of the creation time in struct ifa_cacheinfo. */
  private static final int CREATED_OFFSET = 8;

  /** The longest time between the creation of a marker and its address, which is 1 second. */
  private static final int MAX_MARKER_DELAY = 100;

  /**
   * Returns all addresses in a namespace. A floating address is permanent only until its first
   * renewal, and keepalived adds it directly after a marker in 127.0.0.0/8. Any other permanent
   * address belongs to the administrator, even if it has the same form.
   *
   * @throws KernelException if the query fails
   */
  public static List<HostAddress> readAll(NetlinkSocket kernel) {
    List<HostAddress> all = kernel.query(list());
    return all.stream()
        .map(it ->
            it.floating && it.permanent && all.stream().noneMatch(it::followsMarker)
                ? new HostAddress(
                    it.link, it.address, it.prefix, false, true, it.created, it.stable)
                : it)
        .toList();
  }

  private boolean followsMarker(HostAddress marker) {
    int delay = created - marker.created;
    return marker.floating
        && marker.address.isLoopbackAddress()
        && delay >= 0
        && delay <= MAX_MARKER_DELAY;
  }

  private static NetlinkQuery<HostAddress> list() {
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
    int created =
        attributes
            .bytes(IFA_CACHEINFO)
            .map(info -> ByteBuffer.wrap(info).order(body.order()).getInt(CREATED_OFFSET))
            .orElse(0);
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
                created,
                body.get(SCOPE_OFFSET) == 0 && (flags & UNSTABLE_FLAGS) == 0));
  }
}
