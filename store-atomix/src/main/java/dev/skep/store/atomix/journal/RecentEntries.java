package dev.skep.store.atomix.journal;

import io.atomix.protocols.raft.storage.log.entry.CommandEntry;
import io.atomix.protocols.raft.storage.log.entry.KeepAliveEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.journal.Indexed;
import org.jspecify.annotations.Nullable;

/**
 * Caches the most recent entries of a segment for readers that are nearly caught up. Only immutable
 * entries are cached. Configuration entries are excluded because Atomix continues to use the member
 * objects that they contain.
 */
final class RecentEntries {
  private static final int MAX_ENTRIES = 64;
  private static final int MAX_BYTES = 1 << 20;

  /** Ring buffer in which each entry is stored at its index modulo the buffer length. */
  private final @Nullable Indexed<RaftLogEntry>[] ring = newRing();

  private long oldest = 1;
  private long newest;
  private int bytes;

  @SuppressWarnings({"unchecked", "rawtypes"})
  private static @Nullable Indexed<RaftLogEntry>[] newRing() {
    return new Indexed[MAX_ENTRIES];
  }

  /**
   * Adds an entry. If it does not directly follow the previous entry, the cache is cleared first.
   */
  void add(Indexed<RaftLogEntry> entry) {
    if (entry.index() != newest + 1) {
      clear();
      oldest = entry.index();
    }
    newest = entry.index();
    if (newest - oldest >= MAX_ENTRIES) {
      evictOldest();
    }
    if (entry.entry() instanceof CommandEntry || entry.entry() instanceof KeepAliveEntry) {
      ring[slot(newest)] = entry;
      bytes += entry.size();
    }
    while (bytes > MAX_BYTES) {
      evictOldest();
    }
  }

  /** Returns the entry with the given index, or null if it is not cached. */
  @Nullable Indexed<RaftLogEntry> get(long index) {
    return index < oldest || index > newest ? null : ring[slot(index)];
  }

  void clear() {
    while (oldest <= newest) {
      evictOldest();
    }
  }

  private void evictOldest() {
    Indexed<RaftLogEntry> evicted = ring[slot(oldest)];
    if (evicted != null) {
      bytes -= evicted.size();
      ring[slot(oldest)] = null;
    }
    oldest++;
  }

  private static int slot(long index) {
    return (int) (index % MAX_ENTRIES);
  }
}
