package dev.skep.net.netlink;

import dev.skep.api.value.Ipv4;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;

/**
 * Builds netlink requests for neighbor (ARP) and forwarding database (FDB) entries
 * (linux/neighbour.h, rtnetlink(7)). With learning disabled, a VXLAN device needs two entries to
 * reach a remote address: one maps the IP address to a MAC address, and the other maps the MAC
 * address to a host. Frames are dropped if only the first exists, so a {@link FdbEntry} is added
 * before its {@link Neighbor} and removed after it.
 */
public final class Neighbors {
  private static final int RTM_NEWNEIGH = 28;
  private static final int RTM_DELNEIGH = 29;
  private static final int RTM_GETNEIGH = 30;

  private static final int NDA_DST = 1;
  private static final int NDA_LLADDR = 2;

  private static final int AF_BRIDGE = 7;
  private static final int PERMANENT = 0x80;
  private static final int NO_ARP = 0x40;
  private static final int SELF = 2;
  private static final int MASTER = 4;

  /** Size of struct ndmsg, and the offsets of its device index, state and flags fields. */
  private static final int HEADER_BYTES = 12;

  private static final int INDEX_OFFSET = 4;
  private static final int STATE_OFFSET = 8;
  private static final int FLAGS_OFFSET = 10;

  private Neighbors() {}

  /**
   * A permanent neighbor entry, which maps an IPv4 address to a MAC address.
   *
   * @param link the index of the device through which the address is reached
   */
  public record Neighbor(int link, Ipv4 address, MacAddress macAddress) {}

  /**
   * An FDB entry of a VXLAN device, which maps a MAC address to a remote host.
   *
   * @param link the index of the VXLAN device
   * @param host the address of the remote host, in the same address family as the device's local
   *     address
   */
  public record FdbEntry(int link, MacAddress macAddress, InetAddress host) {}

  /**
   * Returns a query for the permanent neighbor entries of all devices. Dynamically learned entries
   * are excluded.
   */
  public static NetlinkQuery<Neighbor> listPermanent() {
    return NetlinkQuery.of(
        "list neighbor entries",
        RTM_GETNEIGH,
        header(InterfaceAddresses.AF_INET, 0, 0, 0),
        body -> {
          Attributes attributes = new Attributes(body, HEADER_BYTES);
          return (body.getShort(STATE_OFFSET) & PERMANENT) == 0
              ? Optional.empty()
              : attributes
                  .bytes(NDA_LLADDR)
                  .map(macAddress ->
                      new Neighbor(
                          body.getInt(INDEX_OFFSET),
                          InterfaceAddresses.ipv4(attributes.bytes(NDA_DST).orElseThrow()),
                          MacAddress.of(macAddress)));
        });
  }

  /** Returns a query for the cached MAC addresses of IPv4 or IPv6 neighbors on a device. */
  public static NetlinkQuery<MacAddress> macAddresses(int link, Set<InetAddress> neighbors) {
    return NetlinkQuery.of(
        "list neighbor entries",
        RTM_GETNEIGH,
        header(0, 0, 0, 0),
        body -> {
          Attributes attributes = new Attributes(body, HEADER_BYTES);
          return attributes
              .bytes(NDA_DST)
              .filter(_ -> Routes.isIpFamily(body.get(0)) && body.getInt(INDEX_OFFSET) == link)
              .filter(address -> neighbors.contains(Links.address(address)))
              .flatMap(_ -> attributes.bytes(NDA_LLADDR))
              .map(MacAddress::of);
        });
  }

  /** Returns a query for the FDB entries of all VXLAN devices. Bridge FDB entries are excluded. */
  public static NetlinkQuery<FdbEntry> listFdbEntries() {
    return NetlinkQuery.of(
        "list FDB entries",
        RTM_GETNEIGH,
        header(AF_BRIDGE, 0, 0, 0),
        body -> {
          Attributes attributes = new Attributes(body, HEADER_BYTES);
          return (body.get(FLAGS_OFFSET) & SELF) == 0
              ? Optional.empty()
              : attributes
                  .bytes(NDA_DST)
                  .map(host ->
                      new FdbEntry(
                          body.getInt(INDEX_OFFSET),
                          MacAddress.of(attributes.bytes(NDA_LLADDR).orElseThrow()),
                          Links.address(host)));
        });
  }

  /**
   * Parses a notification. The result is empty for other messages, for entries that the kernel
   * maintains, and for new neighbor entries.
   */
  static Optional<KernelEvent> parseEvent(NetlinkMessage message) {
    if (message.type() != RTM_NEWNEIGH && message.type() != RTM_DELNEIGH) {
      return Optional.empty();
    }
    ByteBuffer body = message.body();
    Attributes attributes = new Attributes(body, HEADER_BYTES);
    boolean removed =
        message.type() == RTM_DELNEIGH || (body.getShort(STATE_OFFSET) & PERMANENT) == 0;
    Optional<byte[]> destination = attributes.bytes(NDA_DST);
    if (body.get(0) == AF_BRIDGE && destination.isPresent()) {
      return attributes
          .bytes(NDA_LLADDR)
          .map(mac -> InterfaceAddresses.ipv4(Arrays.copyOfRange(mac, 2, MacAddress.LENGTH)))
          .map(address ->
              new KernelEvent.EntryChanged(
                  address, removed ? null : Links.address(destination.get())));
    }
    return destination
        .filter(_ -> body.get(0) == InterfaceAddresses.AF_INET && removed && message.sender() != 0)
        .map(address -> new KernelEvent.EntryChanged(InterfaceAddresses.ipv4(address), null));
  }

  /** Returns a request that adds or replaces the neighbor entry for an IP address. */
  public static NetlinkRequest add(Neighbor entry) {
    return NetlinkRequest.replace(
        "add the neighbor entry for " + entry.address(),
        RTM_NEWNEIGH,
        header(InterfaceAddresses.AF_INET, entry.link(), PERMANENT, 0)
            .attribute(NDA_DST, InterfaceAddresses.bytes(entry.address()))
            .attribute(NDA_LLADDR, entry.macAddress().toBytes()));
  }

  /**
   * Returns a request that removes a neighbor entry. It also succeeds if the entry does not exist.
   */
  public static NetlinkRequest remove(Neighbor entry) {
    return NetlinkRequest.delete(
        "remove the neighbor entry for " + entry.address(),
        RTM_DELNEIGH,
        header(InterfaceAddresses.AF_INET, entry.link(), 0, 0)
            .attribute(NDA_DST, InterfaceAddresses.bytes(entry.address())));
  }

  /** Returns a request that adds or replaces the FDB entry for a MAC address. */
  public static NetlinkRequest add(FdbEntry entry) {
    return NetlinkRequest.replace(
        "add the FDB entry for " + entry.macAddress() + " via " + entry.host().getHostAddress(),
        RTM_NEWNEIGH,
        body(entry, PERMANENT | NO_ARP));
  }

  /** Returns a request that removes an FDB entry. It also succeeds if the entry does not exist. */
  public static NetlinkRequest remove(FdbEntry entry) {
    return NetlinkRequest.delete(
        "remove the FDB entry for " + entry.macAddress() + " via " + entry.host().getHostAddress(),
        RTM_DELNEIGH,
        body(entry, 0));
  }

  /**
   * Returns a request that removes a learned MAC address from the bridge's VXLAN port. Otherwise
   * the entry would take five minutes to expire. The request also succeeds if there is no such
   * entry.
   */
  public static NetlinkRequest removeFromBridge(FdbEntry entry) {
    return NetlinkRequest.delete(
        "remove the bridge FDB entry for " + entry.macAddress(),
        RTM_DELNEIGH,
        header(AF_BRIDGE, entry.link(), 0, MASTER)
            .attribute(NDA_LLADDR, entry.macAddress().toBytes()));
  }

  private static NetlinkBody body(FdbEntry entry, int state) {
    return header(AF_BRIDGE, entry.link(), state, SELF)
        .attribute(NDA_LLADDR, entry.macAddress().toBytes())
        .attribute(NDA_DST, entry.host().getAddress());
  }

  private static NetlinkBody header(int family, int link, int state, int flags) {
    return new NetlinkBody()
        .int8(family)
        .int8(0)
        .int16(0)
        .int32(link)
        .int16(state)
        .int8(flags)
        .int8(0);
  }
}
