package dev.skep.net.netlink;

import dev.skep.api.value.Ipv4;
import java.util.List;
import java.util.Set;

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
  private static final int CTA_IP_V4_SRC = 1;

  /** Size of struct nfgenmsg, in bytes. */
  private static final int HEADER_BYTES = 4;

  private Conntrack() {}

  /**
   * Deletes all conntrack entries whose reply source is one of the given backends, regardless of
   * the original destination.
   *
   * @param socket a socket of the {@link NetlinkSocket.Family#NETFILTER} family
   * @return the number of deleted entries
   */
  public static int deleteByBackend(NetlinkSocket socket, Set<Ipv4> backends) {
    List<NetlinkRequest> deletions = socket.query(deletionsFor(backends));
    socket.run(deletions);
    return deletions.size();
  }

  /**
   * Returns a query that produces one delete request per matching conntrack entry. The kernel
   * cannot delete entries by address, so each request identifies its entry by the attributes
   * returned in the table dump.
   */
  private static NetlinkQuery<NetlinkRequest> deletionsFor(Set<Ipv4> backends) {
    return NetlinkQuery.of(
        "list conntrack entries",
        GET,
        header(),
        body -> {
          Attributes attributes = new Attributes(body, HEADER_BYTES);
          return attributes
              .nested(CTA_TUPLE_REPLY)
              .nested(CTA_TUPLE_IP)
              .bytes(CTA_IP_V4_SRC)
              .map(InterfaceAddresses::ipv4)
              .filter(backends::contains)
              .map(backend -> deletion(backend, attributes));
        });
  }

  private static NetlinkRequest deletion(Ipv4 backend, Attributes connection) {
    NetlinkBody body = header();
    connection.bytes(CTA_TUPLE_ORIG).ifPresent(tuple -> body.nested(CTA_TUPLE_ORIG, tuple));
    for (int type : List.of(CTA_ID, CTA_ZONE)) {
      connection.bytes(type).ifPresent(value -> body.attribute(type, value));
    }
    return NetlinkRequest.delete("delete the conntrack entry for " + backend, DELETE, body);
  }

  private static NetlinkBody header() {
    return new NetlinkBody().int8(InterfaceAddresses.AF_INET).int8(0).int16(0);
  }
}
