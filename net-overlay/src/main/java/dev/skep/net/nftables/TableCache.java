package dev.skep.net.nftables;

import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NftablesNetlink;
import java.util.Optional;

/**
 * Caches one nftables table of one network namespace. Reading a large table takes about 100 ms, so
 * it is reread only when the kernel's ruleset generation has changed. Not thread-safe. The calling
 * thread must be in the table's namespace.
 */
public final class TableCache {
  private static final int UNKNOWN = -1;

  private final Nftables nftables;
  private final String name;
  private long generation = UNKNOWN;
  private Optional<KernelTable> cached = Optional.empty();

  /** Creates a cache for the named table, which does not need to exist yet. */
  public TableCache(Nftables nftables, String name) {
    this.nftables = nftables;
    this.name = name;
  }

  /** Returns the current state of the table, or empty if it does not exist. */
  public Optional<KernelTable> read() {
    long current = currentGeneration();
    if (current == UNKNOWN || current != generation) {
      cached = nftables.table(name);
      // This generation was read before the table, so a concurrent change causes another reload.
      generation = current;
    }
    return cached;
  }

  /**
   * Returns a number that changes with every change to the ruleset of the calling thread's
   * namespace, or a negative number if the kernel does not report one.
   */
  public static long currentGeneration() {
    try (NetlinkSocket kernel = NetlinkSocket.open(Family.NETFILTER)) {
      return kernel.query(NftablesNetlink.generation()).stream()
          .mapToLong(Integer::toUnsignedLong)
          .findFirst()
          .orElse(UNKNOWN);
    }
  }

  /**
   * Updates the table to the desired state.
   *
   * @param edit the changes relative to the state that was last {@linkplain #read read}. If they
   *     fail because the table was modified externally, the whole table is recreated.
   * @param kernel a socket of the {@link Family#NETFILTER} family. Closing one after a transaction
   *     takes about 10 ms, so callers should use it for all their changes.
   */
  public void apply(TableEdit edit, Table desired, NetlinkSocket kernel) {
    try {
      if (edit.requests().isEmpty()) {
        String ignored = nftables.run(edit.commands());
      } else {
        kernel.runTransaction(edit.requests());
      }
      if (generation != UNKNOWN) {
        // Count only this transaction. If there was another one, the kernel's generation is higher
        // and the table is reread.
        generation++;
      }
      cached = Optional.of(KernelTable.of(desired));
    } catch (NftablesException | KernelException e) {
      generation = UNKNOWN;
      String ignored = nftables.run(TableEdit.replaceCommands(desired));
    }
  }

  /** Removes the table. */
  public void remove() {
    generation = UNKNOWN;
    String ignored = nftables.run(TableEdit.removeCommands(name));
  }
}
