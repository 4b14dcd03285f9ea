package dev.skep.net.nftables;

import dev.skep.api.value.Ipv4;
import dev.skep.net.netlink.NetlinkRequest;
import dev.skep.net.netlink.NftablesNetlink;
import dev.skep.net.nftables.Table.NamedSet;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Builds the netlink form of an edit that changes only the elements of address sets and round-robin
 * maps, as the start or stop of a task does. nft reads the whole table before every transaction,
 * which takes about 15 ms with 500 services.
 */
final class ElementTransaction {
  private static final Pattern SUPPORTED_TYPES =
      Pattern.compile("type ipv4_addr( \\. ipv4_addr)*|typeof numgen inc mod \\d+ : ip daddr");
  private static final Pattern KEY_SEPARATOR = Pattern.compile(" : ");
  private static final Pattern FIELD_SEPARATOR = Pattern.compile(" \\. ");

  private final String table;
  private final List<NetlinkRequest> requests = new ArrayList<>();
  private boolean supported;

  /** Creates an empty transaction for the table with the given {@link Table#name}. */
  ElementTransaction(String table) {
    this.table = table;
    this.supported = Table.qualify(table).equals("ip " + table);
  }

  /** Records that the edit has a change which only nft can apply. */
  void markUnsupported() {
    supported = false;
  }

  /** Deletes elements from a set, or all elements from a map, and then adds elements. */
  void update(String name, NamedSet set, Collection<String> deleted, Collection<String> added) {
    supported &=
        SUPPORTED_TYPES.matcher(set.declaration()).matches()
            && requests.size() + deleted.size() + added.size()
                < NftablesNetlink.MAX_TRANSACTION_SIZE;
    if (!supported) {
      return;
    }
    if (set.map()) {
      requests.add(NftablesNetlink.flush(table, name));
    }
    deleted.forEach(key -> requests.add(NftablesNetlink.deleteElement(table, name, encode(key))));
    for (String element : added) {
      String[] parts = KEY_SEPARATOR.split(element, 2);
      byte[] value = set.map() ? encode(parts[1]) : new byte[0];
      requests.add(NftablesNetlink.addElement(table, name, encode(parts[0]), value));
    }
  }

  /** Encodes addresses in network byte order, and numbers in host byte order. */
  private static byte[] encode(String text) {
    String[] fields = FIELD_SEPARATOR.split(text, -1);
    ByteBuffer bytes = ByteBuffer.allocate(fields.length * Integer.BYTES);
    for (String field : fields) {
      if (field.contains(".")) {
        bytes.order(ByteOrder.BIG_ENDIAN).putInt(Ipv4.parse(field).bits());
      } else {
        bytes.order(ByteOrder.nativeOrder()).putInt(Integer.parseInt(field));
      }
    }
    return bytes.array();
  }

  /** Returns the requests, or an empty list if the edit needs nft. */
  List<NetlinkRequest> requests() {
    return supported ? List.copyOf(requests) : List.of();
  }
}
