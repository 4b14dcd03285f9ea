package dev.skep.net.netlink;

import dev.skep.api.value.Ipv4;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Operations on the kernel's connection tracking table (linux/netfilter/nfnetlink_conntrack.h).
 * After an entry is deleted, the next packet of that flow is treated as a new connection: a TCP
 * client receives a reset, and a UDP datagram is sent to a current backend.
 */
public final class Conntrack {
  private static final int CONNTRACK = 1 << Byte.SIZE;
  private static final int GET = CONNTRACK | 1;
  private static final int DELETE = CONNTRACK | 2;

  private static final int CTA_TUPLE_ORIG = 1;
  private static final int CTA_TUPLE_REPLY = 2;
  private static final int CTA_ID = 12;
  private static final int CTA_ZONE = 18;
  private static final int CTA_TUPLE_IP = 1;
  private static final int CTA_TUPLE_PROTO = 2;
  private static final int CTA_IP_V4_SRC = 1;
  private static final int CTA_IP_V4_DST = 2;
  private static final int CTA_PROTO_NUM = 1;
  private static final int CTA_PROTO_SRC_PORT = 2;
  private static final int CTA_PROTO_DST_PORT = 3;

  /** Size of struct nfgenmsg, in bytes. */
  private static final int HEADER_BYTES = 4;

  private Conntrack() {}

  /**
   * A tracked connection.
   *
   * @param protocol the IANA protocol number
   * @param destination the address to which the client sent its first packet
   * @param port the port to which the client sent its first packet
   * @param backend the destination address after NAT
   * @param backendPort the destination port after NAT
   */
  public record Flow(int protocol, Ipv4 destination, int port, Ipv4 backend, int backendPort) {}

  /**
   * Deletes the matching entries. The kernel cannot delete entries by address, so each request
   * identifies its entry by the attributes that the table dump returned.
   *
   * @param socket a socket of the {@link NetlinkSocket.Family#NETFILTER} family
   */
  public static void deleteIf(NetlinkSocket socket, Predicate<Flow> condition) {
    socket.run(
        socket.query(
            NetlinkQuery.of(
                "list conntrack entries",
                GET,
                header(),
                body -> {
                  Attributes entry = new Attributes(body, HEADER_BYTES);
                  return parse(entry).filter(condition).map(flow -> deletion(flow, entry));
                })));
  }

  private static Optional<Flow> parse(Attributes entry) {
    Attributes original = entry.nested(CTA_TUPLE_ORIG);
    Attributes reply = entry.nested(CTA_TUPLE_REPLY);
    Attributes transport = original.nested(CTA_TUPLE_PROTO);
    return address(original, CTA_IP_V4_DST)
        .flatMap(destination ->
            address(reply, CTA_IP_V4_SRC)
                .map(backend ->
                    new Flow(
                        transport
                            .bytes(CTA_PROTO_NUM)
                            .map(number -> Byte.toUnsignedInt(number[0]))
                            .orElse(0),
                        destination,
                        transport.port(CTA_PROTO_DST_PORT),
                        backend,
                        reply.nested(CTA_TUPLE_PROTO).port(CTA_PROTO_SRC_PORT))));
  }

  private static Optional<Ipv4> address(Attributes tuple, int type) {
    return tuple.nested(CTA_TUPLE_IP).bytes(type).map(InterfaceAddresses::ipv4);
  }

  private static NetlinkRequest deletion(Flow flow, Attributes entry) {
    NetlinkBody body = header();
    entry.bytes(CTA_TUPLE_ORIG).ifPresent(tuple -> body.nested(CTA_TUPLE_ORIG, tuple));
    for (int type : List.of(CTA_ID, CTA_ZONE)) {
      entry.bytes(type).ifPresent(value -> body.attribute(type, value));
    }
    return NetlinkRequest.delete("delete the conntrack entry for " + flow.backend(), DELETE, body);
  }

  private static NetlinkBody header() {
    return new NetlinkBody().int8(InterfaceAddresses.AF_INET).int8(0).int16(0);
  }
}
