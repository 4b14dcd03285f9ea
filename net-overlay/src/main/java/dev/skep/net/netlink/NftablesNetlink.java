package dev.skep.net.netlink;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Builds netlink queries and requests for nftables, without running nft
 * (linux/netfilter/nf_tables.h).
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

  /** Maximum number of requests in a transaction, which must fit in the socket's send buffer. */
  public static final int MAX_TRANSACTION_SIZE = 1_000;

  private static final int NEW_ELEMENT = 10 << Byte.SIZE | 12;
  private static final int DELETE_ELEMENT = 10 << Byte.SIZE | 14;
  private static final int NFTA_SET_ELEM_LIST_TABLE = 1;
  private static final int NFTA_SET_ELEM_LIST_SET = 2;
  private static final int NFTA_SET_ELEM_LIST_ELEMENTS = 3;
  private static final int NFTA_LIST_ELEM = 1;
  private static final int NFTA_SET_ELEM_KEY = 1;
  private static final int NFTA_SET_ELEM_DATA = 2;
  private static final int NFTA_DATA_VALUE = 1;

  /** NFNL_MSG_BATCH_BEGIN and NFNL_MSG_BATCH_END, which enclose a transaction. */
  static final NetlinkRequest BEGIN = delimiter(16);

  static final NetlinkRequest END = delimiter(17);

  private NftablesNetlink() {}

  private static NetlinkRequest delimiter(int type) {
    // The last two bytes are NFNL_SUBSYS_NFTABLES in network byte order.
    return NetlinkRequest.change(
        "commit an nftables transaction", type, new NetlinkBody().int16(0).int8(0).int8(10));
  }

  static boolean isDelimiter(NetlinkRequest request) {
    return request.operation().equals(BEGIN.operation());
  }

  /** Returns a request that deletes all elements of a set or map in an IPv4 table. */
  public static NetlinkRequest flush(String table, String set) {
    return NetlinkRequest.change("flush set " + set, DELETE_ELEMENT, setHeader(table, set));
  }

  /**
   * Returns a request that adds an element to a set or map in an IPv4 table.
   *
   * @param value the value for a map, or an empty array for a set
   */
  public static NetlinkRequest addElement(String table, String set, byte[] key, byte[] value) {
    return NetlinkRequest.create("add to set " + set, NEW_ELEMENT, element(table, set, key, value));
  }

  /** Returns a request that deletes an element from a set or map in an IPv4 table. */
  public static NetlinkRequest deleteElement(String table, String set, byte[] key) {
    return NetlinkRequest.change(
        "delete from set " + set, DELETE_ELEMENT, element(table, set, key, new byte[0]));
  }

  private static NetlinkBody element(String table, String set, byte[] key, byte[] value) {
    Consumer<NetlinkBody> element =
        body -> {
          body.nested(NFTA_SET_ELEM_KEY, data -> data.attribute(NFTA_DATA_VALUE, key));
          if (value.length > 0) {
            body.nested(NFTA_SET_ELEM_DATA, data -> data.attribute(NFTA_DATA_VALUE, value));
          }
        };
    return setHeader(table, set)
        .nested(NFTA_SET_ELEM_LIST_ELEMENTS, list -> list.nested(NFTA_LIST_ELEM, element));
  }

  private static NetlinkBody setHeader(String table, String set) {
    return new NetlinkBody()
        .int8(InterfaceAddresses.AF_INET)
        .int8(0)
        .int16(0)
        .attribute(NFTA_SET_ELEM_LIST_TABLE, table)
        .attribute(NFTA_SET_ELEM_LIST_SET, set);
  }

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

  /**
   * Parses a notification. The result is present only for the commit of another process. That
   * includes the nft processes of skep, after which a repair finds nothing to change.
   */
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
