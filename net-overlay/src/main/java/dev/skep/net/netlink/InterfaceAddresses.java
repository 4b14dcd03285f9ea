package dev.skep.net.netlink;

import dev.skep.api.value.Ipv4;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Builds netlink requests for IPv4 interface addresses and routes (linux/if_addr.h). */
public final class InterfaceAddresses {
  private static final int RTM_NEWADDR = 20;
  private static final int RTM_DELADDR = 21;
  private static final int RTM_GETADDR = 22;
  private static final int RTM_NEWROUTE = 24;
  private static final int RTM_GETROUTE = 26;

  private static final int IFA_ADDRESS = 1;
  private static final int IFA_LOCAL = 2;
  private static final int IFA_LABEL = 3;
  private static final int IFA_TARGET_NETNSID = 10;
  private static final int RT_SCOPE_HOST = 254;
  private static final int RTA_GATEWAY = 5;

  static final int AF_INET = 2;
  private static final int RT_TABLE_MAIN = 254;
  private static final int RTPROT_STATIC = 4;
  private static final int RT_SCOPE_UNIVERSE = 0;
  private static final int RTN_UNICAST = 1;

  /** Size of struct ifaddrmsg, in bytes. */
  private static final int ADDRESS_HEADER_BYTES = 8;

  /** Size of struct rtmsg, in bytes. */
  private static final int ROUTE_HEADER_BYTES = 12;

  private static final int PREFIX_OFFSET = 1;
  private static final int INDEX_OFFSET = 4;

  private InterfaceAddresses() {}

  /**
   * An address that is assigned to a device.
   *
   * @param link the device index
   * @param address the IPv4 address
   * @param prefix the prefix length of the attached subnet; 32 for a host address without a subnet
   *     route
   */
  public record InterfaceAddress(int link, Ipv4 address, int prefix) {
    /** Returns the address in CIDR notation, such as {@code 10.0.0.5/24}. */
    @Override
    public String toString() {
      return address + "/" + prefix;
    }
  }

  /** Returns a query for all IPv4 addresses in the namespace. */
  public static NetlinkQuery<InterfaceAddress> list() {
    return NetlinkQuery.of(
        "list IP addresses",
        RTM_GETADDR,
        new NetlinkBody().int8(AF_INET).int8(0).int16(0).int32(0),
        InterfaceAddresses::parse);
  }

  /**
   * Returns a query for all IPv4 addresses in another namespace. It needs a {@linkplain
   * NetlinkSocket#enableStrictChecks strict} socket.
   *
   * @param namespace the namespace ID; see {@link Link.Peer}
   */
  public static NetlinkQuery<InterfaceAddress> list(int namespace) {
    return NetlinkQuery.of(
        "list the IP addresses of a container",
        RTM_GETADDR,
        new NetlinkBody()
            .int8(AF_INET)
            .int8(0)
            .int16(0)
            .int32(0)
            .attribute(IFA_TARGET_NETNSID, namespace),
        InterfaceAddresses::parse);
  }

  /** Returns a query for the IPv4 addresses of a device, which does not have to exist. */
  public static NetlinkQuery<InterfaceAddress> listOf(String device) {
    return NetlinkQuery.of(
        "list the IP addresses of " + device,
        RTM_GETADDR,
        new NetlinkBody().int8(AF_INET).int8(0).int16(0).int32(0),
        body ->
            device.equals(new Attributes(body, ADDRESS_HEADER_BYTES).string(IFA_LABEL))
                ? parse(body)
                : Optional.empty());
  }

  private static Optional<InterfaceAddress> parse(ByteBuffer body) {
    Attributes attributes = new Attributes(body, ADDRESS_HEADER_BYTES);
    return attributes
        .bytes(IFA_LOCAL)
        .or(() -> attributes.bytes(IFA_ADDRESS))
        .map(bytes ->
            new InterfaceAddress(
                body.getInt(INDEX_OFFSET),
                ipv4(bytes),
                Byte.toUnsignedInt(body.get(PREFIX_OFFSET))));
  }

  static Ipv4 ipv4(byte[] bytes) {
    return new Ipv4(ByteBuffer.wrap(bytes).getInt());
  }

  static byte[] bytes(Ipv4 address) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(address.bits()).array();
  }

  /**
   * Returns a request that adds an address to a device. It also succeeds if the device already has
   * the address.
   */
  public static NetlinkRequest add(InterfaceAddress address) {
    return NetlinkRequest.create(
            "add address " + address, RTM_NEWADDR, body(address, RT_SCOPE_UNIVERSE))
        .ignoreExisting();
  }

  /** Like {@link #add}, but the kernel never selects the address as the source of a connection. */
  public static NetlinkRequest addWithHostScope(InterfaceAddress address) {
    return NetlinkRequest.create(
            "add address " + address, RTM_NEWADDR, body(address, RT_SCOPE_HOST))
        .ignoreExisting();
  }

  /**
   * Returns a request that removes an address from a device. It also succeeds if the address does
   * not exist.
   */
  public static NetlinkRequest remove(InterfaceAddress address) {
    return NetlinkRequest.delete(
        "remove address " + address, RTM_DELADDR, body(address, RT_SCOPE_UNIVERSE));
  }

  private static NetlinkBody body(InterfaceAddress address, int scope) {
    return new NetlinkBody()
        .int8(AF_INET)
        .int8(address.prefix())
        .int8(0)
        .int8(scope)
        .int32(address.link())
        .attribute(IFA_LOCAL, bytes(address.address()))
        .attribute(IFA_ADDRESS, bytes(address.address()));
  }

  /** Returns a query for the gateways of all default routes. */
  public static NetlinkQuery<Ipv4> defaultGateways() {
    return NetlinkQuery.of(
        "list routes",
        RTM_GETROUTE,
        new NetlinkBody().int8(AF_INET).int8(0).int16(0).int32(0).int32(0),
        body ->
            body.get(PREFIX_OFFSET) == 0
                ? new Attributes(body, ROUTE_HEADER_BYTES)
                    .bytes(RTA_GATEWAY)
                    .map(InterfaceAddresses::ipv4)
                : Optional.empty());
  }

  /** Returns a request that sets the default route (struct rtmsg in linux/rtnetlink.h). */
  public static NetlinkRequest setDefaultRoute(Ipv4 gateway) {
    NetlinkBody body = new NetlinkBody().int8(AF_INET).int8(0).int8(0).int8(0);
    body.int8(RT_TABLE_MAIN).int8(RTPROT_STATIC).int8(RT_SCOPE_UNIVERSE).int8(RTN_UNICAST).int32(0);
    return NetlinkRequest.replace(
        "set the default route to " + gateway,
        RTM_NEWROUTE,
        body.attribute(RTA_GATEWAY, bytes(gateway)));
  }
}
