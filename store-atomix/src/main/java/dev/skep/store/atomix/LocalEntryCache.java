package dev.skep.store.atomix;

import dev.skep.api.state.LogEntry;
import dev.skep.api.wire.codec.StoreCodec;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Caches the in-flight log entries that this manager has proposed, keyed by their encoded form.
 * This saves the leader from decoding its own entries, which takes longer than applying them. This
 * class is thread-safe.
 */
final class LocalEntryCache {
  private record ByteArrayKey(byte[] content) {
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof ByteArrayKey bytes && Arrays.equals(content, bytes.content);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(content);
    }
  }

  private final Map<ByteArrayKey, LogEntry> entries = new ConcurrentHashMap<>();

  /** Caches an entry until {@link #remove} is called. */
  void add(byte[] encoded, LogEntry entry) {
    entries.put(new ByteArrayKey(encoded), entry);
  }

  void remove(byte[] encoded) {
    entries.remove(new ByteArrayKey(encoded));
  }

  /** Returns the cached entry for the given bytes, or decodes them if the entry is not cached. */
  LogEntry read(byte[] encoded) {
    LogEntry cached = entries.isEmpty() ? null : entries.get(new ByteArrayKey(encoded));
    return cached == null ? StoreCodec.decodeEntry(encoded) : cached;
  }
}
