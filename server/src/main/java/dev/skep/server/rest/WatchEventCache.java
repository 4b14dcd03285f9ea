package dev.skep.server.rest;

import dev.skep.api.Id;
import dev.skep.api.store.CommitResult;
import dev.skep.server.ops.view.WatchEntries;
import dev.skep.server.ops.watch.SseEncoder;
import io.vertx.core.buffer.Buffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Caches commits as human-readable server-sent events, so that each commit is encoded only once for
 * all watchers.
 */
final class WatchEventCache {
  /**
   * Number of commits to cache. If a watcher lags further behind, which is rare, its commits are
   * encoded again.
   */
  private static final int CAPACITY = 64;

  /** Maximum size of a cached entry, which limits the cache to 16 MiB. */
  private static final int MAX_ENTRY_BYTES = 256 * 1024;

  private final AtomicReferenceArray<@Nullable CacheEntry> cache =
      new AtomicReferenceArray<>(CAPACITY);

  private record CacheEntry(Id transaction, Buffer text) {}

  /**
   * Returns the encoded events of a commit, or an SSE comment if it has none. Only the last event
   * has an ID.
   */
  Buffer get(CommitResult committed) {
    int index = (int) (committed.revision().value() % CAPACITY);
    @Nullable CacheEntry cached = cache.get(index);
    if (cached != null && cached.transaction().equals(committed.transaction())) {
      return cached.text();
    }
    Buffer text = encode(committed);
    if (text.length() <= MAX_ENTRY_BYTES) {
      cache.set(index, new CacheEntry(committed.transaction(), text));
    }
    return text;
  }

  private static Buffer encode(CommitResult committed) {
    List<String> events =
        WatchEntries.of(committed).stream()
            .map(entry -> SseEncoder.encode("change", entry))
            .toList();
    return Buffer.buffer(
        events.isEmpty() ? SseEncoder.COMMENT : SseEncoder.join(events, committed.revision()));
  }
}
