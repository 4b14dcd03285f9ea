package dev.skep.net.netlink;

import static dev.skep.net.netlink.GenericNetlink.HEADER_BYTES;
import static dev.skep.net.netlink.GenericNetlink.header;

import dev.skep.api.value.Ipv4;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Builds netlink requests for IPVS, the kernel's load balancer (linux/ip_vs.h). Virtual services
 * are matched by firewall mark (fwmark) instead of by address and port, and balance connections
 * across their destinations round-robin.
 *
 * @param family the generic netlink family ID, which the kernel assigns when it loads the IPVS
 *     module
 */
public record Ipvs(int family) {

  private static final int NEW_SERVICE = 1;
  private static final int SET_SERVICE = 2;
  private static final int DEL_SERVICE = 3;
  private static final int GET_SERVICE = 4;
  private static final int NEW_DEST = 5;
  private static final int SET_DEST = 6;
  private static final int DEL_DEST = 7;
  private static final int GET_DEST = 8;
  private static final int SET_CONFIG = 12;
  private static final int GET_CONFIG = 13;

  private static final int IPVS_CMD_ATTR_SERVICE = 1;
  private static final int IPVS_CMD_ATTR_DEST = 2;
  private static final int IPVS_CMD_ATTR_TIMEOUT_TCP = 4;
  private static final int IPVS_CMD_ATTR_TIMEOUT_TCP_FIN = 5;
  private static final int IPVS_CMD_ATTR_TIMEOUT_UDP = 6;

  private static final int IPVS_SVC_ATTR_AF = 1;
  private static final int IPVS_SVC_ATTR_FWMARK = 5;
  private static final int IPVS_SVC_ATTR_SCHED_NAME = 6;
  private static final int IPVS_SVC_ATTR_FLAGS = 7;
  private static final int IPVS_SVC_ATTR_TIMEOUT = 8;
  private static final int IPVS_SVC_ATTR_NETMASK = 9;

  private static final int IPVS_DEST_ATTR_ADDR = 1;
  private static final int IPVS_DEST_ATTR_PORT = 2;
  private static final int IPVS_DEST_ATTR_FWD_METHOD = 3;
  private static final int IPVS_DEST_ATTR_WEIGHT = 4;
  private static final int IPVS_DEST_ATTR_U_THRESH = 5;
  private static final int IPVS_DEST_ATTR_L_THRESH = 6;
  private static final int IPVS_DEST_ATTR_ADDR_FAMILY = 11;

  /** Flag that enables client affinity (IP_VS_SVC_F_PERSISTENT). */
  private static final int PERSISTENT = 1;

  private static final int ALL_BITS = -1;
  private static final int IPV4_LENGTH = 4;

  /**
   * Size of an address field, in bytes. IPv4 addresses are padded to the size of an IPv6 address.
   */
  private static final int ADDRESS_LENGTH = 16;

  /**
   * An IPVS virtual service.
   *
   * @param mark the firewall mark that the service matches; never 0
   * @param scheduler the scheduling algorithm, such as {@code rr} for round-robin
   * @param persistent whether all connections from a client go to the same destination
   */
  public record Service(int mark, String scheduler, boolean persistent) {
    /** Creates a service that uses round-robin scheduling. */
    public static Service roundRobin(int mark) {
      return new Service(mark, "rr", false);
    }
  }

  /**
   * A backend (real server) of an IPVS virtual service, reached through NAT. Its weight is normally
   * 1. A draining backend has weight 0, so it keeps existing connections but receives no new ones.
   *
   * @param port the backend port, or 0 to keep the original destination port
   */
  public record Destination(Ipv4 address, int port) {
    @Override
    public String toString() {
      return port == 0 ? address.toString() : address + ":" + port;
    }
  }

  /** The idle timeouts of IPVS connections, in seconds. */
  public record Timeouts(int tcp, int tcpClosing, int udp) {}

  /**
   * Looks up the IPVS netlink family, which loads the kernel module if necessary.
   *
   * @param socket a socket of the {@link NetlinkSocket.Family#GENERIC} family
   * @throws KernelException with {@link Errno#ENOENT} if the kernel does not support IPVS
   */
  public static Ipvs of(NetlinkSocket socket) {
    return new Ipvs(GenericNetlink.lookUp(socket, "IPVS"));
  }

  /** Returns a query for all IPv4 services that match on a firewall mark. */
  public NetlinkQuery<Service> services() {
    return NetlinkQuery.of("list IPVS services", family, header(GET_SERVICE), Ipvs::service);
  }

  private static Optional<Service> service(ByteBuffer body) {
    Attributes service = new Attributes(body, HEADER_BYTES).nested(IPVS_CMD_ATTR_SERVICE);
    int mark = service.integer(IPVS_SVC_ATTR_FWMARK);
    return mark == 0 || service.integer(IPVS_SVC_ATTR_AF) != InterfaceAddresses.AF_INET
        ? Optional.empty()
        : Optional.of(
            new Service(
                mark,
                service.string(IPVS_SVC_ATTR_SCHED_NAME),
                (service.integer(IPVS_SVC_ATTR_FLAGS) & PERSISTENT) != 0));
  }

  /** Returns a query for the destinations of a service and their weights. */
  public NetlinkQuery<Map.Entry<Destination, Integer>> destinations(Service service) {
    return NetlinkQuery.of(
        "list the destinations of " + describe(service),
        family,
        header(GET_DEST).nested(IPVS_CMD_ATTR_SERVICE, key(service)),
        Ipvs::destination);
  }

  private static Optional<Map.Entry<Destination, Integer>> destination(ByteBuffer body) {
    Attributes destination = new Attributes(body, HEADER_BYTES).nested(IPVS_CMD_ATTR_DEST);
    return destination
        .bytes(IPVS_DEST_ATTR_ADDR)
        .map(address ->
            Map.entry(
                new Destination(
                    InterfaceAddresses.ipv4(Arrays.copyOf(address, IPV4_LENGTH)),
                    destination.port(IPVS_DEST_ATTR_PORT)),
                destination.integer(IPVS_DEST_ATTR_WEIGHT)));
  }

  /** Returns a query for the IPVS timeouts of the namespace. */
  public NetlinkQuery<Timeouts> timeouts() {
    return NetlinkQuery.single(
        "read the IPVS timeouts",
        family,
        header(GET_CONFIG),
        body -> {
          Attributes attributes = new Attributes(body, HEADER_BYTES);
          return Optional.of(
              new Timeouts(
                  attributes.integer(IPVS_CMD_ATTR_TIMEOUT_TCP),
                  attributes.integer(IPVS_CMD_ATTR_TIMEOUT_TCP_FIN),
                  attributes.integer(IPVS_CMD_ATTR_TIMEOUT_UDP)));
        });
  }

  /**
   * Returns a request that sets the IPVS timeouts of the namespace. Existing connections keep their
   * current timeouts.
   */
  public NetlinkRequest setTimeouts(Timeouts desired) {
    return NetlinkRequest.change(
        "set the IPVS timeouts",
        family,
        header(SET_CONFIG)
            .attribute(IPVS_CMD_ATTR_TIMEOUT_TCP, desired.tcp())
            .attribute(IPVS_CMD_ATTR_TIMEOUT_TCP_FIN, desired.tcpClosing())
            .attribute(IPVS_CMD_ATTR_TIMEOUT_UDP, desired.udp()));
  }

  /**
   * Returns a request that creates a service. The service rejects connections until it has a
   * destination.
   */
  public NetlinkRequest add(Service desired) {
    return NetlinkRequest.change("create " + describe(desired), family, body(NEW_SERVICE, desired))
        .ignoreExisting();
  }

  /**
   * Returns a request that updates the scheduling settings of a service. Existing connections are
   * not affected.
   */
  public NetlinkRequest update(Service desired) {
    return NetlinkRequest.change("update " + describe(desired), family, body(SET_SERVICE, desired));
  }

  /**
   * Returns a request that removes a service and its destinations. It also succeeds if the service
   * does not exist.
   */
  public NetlinkRequest remove(Service existing) {
    return NetlinkRequest.delete(
        "remove " + describe(existing),
        family,
        header(DEL_SERVICE).nested(IPVS_CMD_ATTR_SERVICE, key(existing)));
  }

  /**
   * Returns a request that adds a destination to a service. The new destination is scheduled before
   * the existing ones.
   */
  public NetlinkRequest add(Service service, Destination desired, int weight) {
    return NetlinkRequest.change(
            "add destination " + desired + " to " + describe(service),
            family,
            body(NEW_DEST, service, desired, weight))
        .ignoreExisting();
  }

  /** Returns a request that updates the weight of a destination. */
  public NetlinkRequest update(Service service, Destination desired, int weight) {
    return NetlinkRequest.change(
        "update destination " + desired + " of " + describe(service),
        family,
        body(SET_DEST, service, desired, weight));
  }

  /**
   * Returns a request that removes a destination from a service. It also succeeds if the
   * destination does not exist.
   */
  public NetlinkRequest remove(Service service, Destination existing) {
    return NetlinkRequest.delete(
        "remove destination " + existing + " from " + describe(service),
        family,
        body(DEL_DEST, service, existing, 0));
  }

  private static String describe(Service service) {
    return "the IPVS service with fwmark " + Integer.toUnsignedString(service.mark());
  }

  private static Consumer<NetlinkBody> key(Service service) {
    return body ->
        body.attribute(IPVS_SVC_ATTR_AF, (short) InterfaceAddresses.AF_INET)
            .attribute(IPVS_SVC_ATTR_FWMARK, service.mark());
  }

  private static NetlinkBody body(int command, Service service) {
    ByteBuffer flags = ByteBuffer.allocate(2 * Integer.BYTES).order(ByteOrder.nativeOrder());
    flags.putInt(service.persistent() ? PERSISTENT : 0).putInt(ALL_BITS);
    return header(command)
        .nested(
            IPVS_CMD_ATTR_SERVICE,
            key(service)
                .andThen(body ->
                    body.attribute(IPVS_SVC_ATTR_SCHED_NAME, service.scheduler())
                        .attribute(IPVS_SVC_ATTR_FLAGS, flags.array())
                        .attribute(IPVS_SVC_ATTR_TIMEOUT, 0)
                        .attribute(IPVS_SVC_ATTR_NETMASK, ALL_BITS)));
  }

  /** Encodes a destination request. Forwarding method 0 is NAT (masquerading). */
  private static NetlinkBody body(
      int command, Service service, Destination destination, int weight) {
    byte[] address = Arrays.copyOf(InterfaceAddresses.bytes(destination.address()), ADDRESS_LENGTH);
    return header(command)
        .nested(IPVS_CMD_ATTR_SERVICE, key(service))
        .nested(
            IPVS_CMD_ATTR_DEST,
            body ->
                body.attribute(IPVS_DEST_ATTR_ADDR_FAMILY, (short) InterfaceAddresses.AF_INET)
                    .attribute(IPVS_DEST_ATTR_ADDR, address)
                    .port(IPVS_DEST_ATTR_PORT, destination.port())
                    .attribute(IPVS_DEST_ATTR_FWD_METHOD, 0)
                    .attribute(IPVS_DEST_ATTR_WEIGHT, weight)
                    .attribute(IPVS_DEST_ATTR_U_THRESH, 0)
                    .attribute(IPVS_DEST_ATTR_L_THRESH, 0));
  }
}
