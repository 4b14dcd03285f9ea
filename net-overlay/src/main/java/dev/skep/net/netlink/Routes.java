package dev.skep.net.netlink;

import dev.skep.api.value.Cidr;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Builds netlink requests for the routing tables (linux/rtnetlink.h). */
public final class Routes {
  private static final int RTM_NEWROUTE = 24;
  private static final int RTM_DELROUTE = 25;
  private static final int RTM_GETROUTE = 26;
  private static final int RTA_DST = 1;
  private static final int RTA_OIF = 4;
  private static final int RTA_GATEWAY = 5;
  private static final int RT_TABLE_MAIN = 254;
  private static final int RTPROT_KERNEL = 2;
  private static final int RT_SCOPE_LINK = 253;
  private static final int RTN_UNICAST = 1;
  private static final int AF_INET6 = 10;

  /** Size of struct rtmsg, and the offsets of its prefix length and type fields. */
  private static final int HEADER_BYTES = 12;

  private static final int PREFIX_OFFSET = 1;
  private static final int TYPE_OFFSET = 7;

  private Routes() {}

  /**
   * A route to an IPv4 address range.
   *
   * @param link the index of the outgoing device, or 0 if the route has several
   */
  public record Route(Cidr destination, int link) {}

  /** Returns a query for the IPv4 unicast routes in all tables, except for default routes. */
  public static NetlinkQuery<Route> list() {
    return NetlinkQuery.of(
        "list routes",
        RTM_GETROUTE,
        header(InterfaceAddresses.AF_INET, 0),
        body -> {
          Attributes attributes = new Attributes(body, HEADER_BYTES);
          return attributes
              .bytes(RTA_DST)
              .filter(_ -> body.get(TYPE_OFFSET) == RTN_UNICAST)
              .map(
                  bytes -> Cidr.containing(InterfaceAddresses.ipv4(bytes), body.get(PREFIX_OFFSET)))
              .map(range -> new Route(range, attributes.integer(RTA_OIF)));
        });
  }

  /**
   * An IPv4 or IPv6 route.
   *
   * @param link the index of the outgoing device, or 0 if the route has several
   * @param gateway the next hop, or null if the destination is on the link
   */
  public record HostRoute(
      InetAddress destination, int prefix, int link, @Nullable InetAddress gateway) {}

  /** Returns a query for the unicast routes of both families in all tables. */
  public static NetlinkQuery<HostRoute> listAll() {
    return NetlinkQuery.of("list routes", RTM_GETROUTE, header(0, 0), Routes::parseHostRoute);
  }

  private static Optional<HostRoute> parseHostRoute(ByteBuffer body) {
    if (!isIpFamily(body.get(0)) || body.get(TYPE_OFFSET) != RTN_UNICAST) {
      return Optional.empty();
    }
    Attributes attributes = new Attributes(body, HEADER_BYTES);
    byte[] any = new byte[body.get(0) == AF_INET6 ? 16 : 4];
    return Optional.of(
        new HostRoute(
            Links.address(attributes.bytes(RTA_DST).orElse(any)),
            Byte.toUnsignedInt(body.get(PREFIX_OFFSET)),
            attributes.integer(RTA_OIF),
            attributes.bytes(RTA_GATEWAY).map(Links::address).orElse(null)));
  }

  static boolean isIpFamily(int family) {
    return family == InterfaceAddresses.AF_INET || family == AF_INET6;
  }

  /**
   * Returns a query for the index of the device through which an address is reached. The query
   * fails if there is no route.
   */
  public static NetlinkQuery<Integer> deviceFor(InetAddress address) {
    byte[] bytes = address.getAddress();
    int family = address instanceof Inet4Address ? InterfaceAddresses.AF_INET : AF_INET6;
    return NetlinkQuery.single(
        "find the route to " + address.getHostAddress(),
        RTM_GETROUTE,
        header(family, bytes.length * Byte.SIZE).attribute(RTA_DST, bytes),
        body -> Optional.of(new Attributes(body, HEADER_BYTES).integer(RTA_OIF)));
  }

  /**
   * Returns a request that adds the route to a device's own subnet, unless there is another one.
   */
  public static NetlinkRequest add(Route route) {
    return NetlinkRequest.create(
            "add the route to " + route.destination(), RTM_NEWROUTE, body(route))
        .ignoreExisting();
  }

  /** Returns a request that removes a route that {@link #add} has added. */
  public static NetlinkRequest remove(Route route) {
    return NetlinkRequest.delete(
        "remove the route to " + route.destination(), RTM_DELROUTE, body(route));
  }

  private static NetlinkBody body(Route route) {
    NetlinkBody body =
        new NetlinkBody()
            .int8(InterfaceAddresses.AF_INET)
            .int8(route.destination().prefix())
            .int16(0);
    body.int8(RT_TABLE_MAIN).int8(RTPROT_KERNEL).int8(RT_SCOPE_LINK).int8(RTN_UNICAST).int32(0);
    body.attribute(RTA_DST, InterfaceAddresses.bytes(route.destination().first()))
        .attribute(RTA_OIF, route.link());
    return body;
  }

  private static NetlinkBody header(int family, int prefix) {
    return new NetlinkBody().int8(family).int8(prefix).int16(0).int32(0).int32(0);
  }
}
