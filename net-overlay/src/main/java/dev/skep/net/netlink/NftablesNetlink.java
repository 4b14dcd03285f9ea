package dev.skep.net.netlink;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;

/**
 * Builds netlink queries for nftables state, bypassing libnftables (linux/netfilter/nf_tables.h).
 */
public final class NftablesNetlink {
  private static final int GET_GENERATION = 10 << Byte.SIZE | 16;
  private static final int NEW_GENERATION = 10 << Byte.SIZE | 15;
  private static final int NFTA_GEN_ID = 1;
  private static final int NFTA_GEN_PROC_NAME = 3;

  private static final int GET_OBJECT = 10 << Byte.SIZE | 19;
  private static final int NFTA_OBJ_TABLE = 1;
  private static final int NFTA_OBJ_NAME = 2;
  private static final int NFTA_OBJ_TYPE = 3;
  private static final int NFTA_OBJ_DATA = 4;
  private static final int NFTA_COUNTER_PACKETS = 2;

  /** The object type of a counter (NFT_OBJECT_COUNTER), in network byte order. */
  private static final byte[] COUNTER = {0, 0, 0, 1};

  /** Size of struct nfgenmsg, in bytes. */
  private static final int HEADER_BYTES = 4;

  private NftablesNetlink() {}

  /**
   * Returns a query for the ruleset generation ID. The kernel increments the ID with every
   * transaction that changes a rule, set or map in the namespace, so an unchanged ID means an
   * unchanged ruleset.
   */
  public static NetlinkQuery<Integer> generation() {
    return NetlinkQuery.single(
        "read the nftables ruleset generation",
        GET_GENERATION,
        new NetlinkBody().int32(0),
        body ->
            new Attributes(body, HEADER_BYTES)
                .bytes(NFTA_GEN_ID)
                .map(number -> ByteBuffer.wrap(number).getInt()));
  }

  /** Parses a notification. The result is present only for the commit of another program. */
  static Optional<KernelEvent> parseEvent(NetlinkMessage message) {
    boolean external =
        message.type() == NEW_GENERATION
            && !new Attributes(message.body(), HEADER_BYTES)
                .string(NFTA_GEN_PROC_NAME)
                .equals(NetworkNamespace.THREAD_NAME);
    return external ? Optional.of(new KernelEvent.ConfigChanged()) : Optional.empty();
  }

  /** Returns a query for the named counters of an IPv4 table and their packet counts. */
  public static NetlinkQuery<Map.Entry<String, Long>> counters(String table) {
    return NetlinkQuery.of(
        "read nftables counters",
        GET_OBJECT,
        new NetlinkBody()
            .int8(InterfaceAddresses.AF_INET)
            .int8(0)
            .int16(0)
            .attribute(NFTA_OBJ_TABLE, table)
            .attribute(NFTA_OBJ_TYPE, COUNTER),
        body -> {
          Attributes counter = new Attributes(body, HEADER_BYTES);
          return counter
              .nested(NFTA_OBJ_DATA)
              .bytes(NFTA_COUNTER_PACKETS)
              .map(number ->
                  Map.entry(counter.string(NFTA_OBJ_NAME), ByteBuffer.wrap(number).getLong()));
        });
  }
}
