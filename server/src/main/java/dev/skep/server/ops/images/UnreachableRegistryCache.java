package dev.skep.server.ops.images;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A short-lived cache of unreachable registries, so that only the first request has to wait for the
 * timeout. Thread-safe.
 */
final class UnreachableRegistryCache {
  /**
   * How long a registry is cached as unreachable. It is long enough to cover several apply
   * attempts, and short enough that a recovered registry is retried soon.
   */
  static final Duration TTL = Duration.ofSeconds(30);

  /**
   * Maximum number of entries, well above the number of registries that a cluster uses. The oldest
   * entry is evicted first.
   */
  private static final int MAX_REGISTRIES = 100;

  private final InstantSource clock;
  private final Map<String, CacheEntry> entries = new LinkedHashMap<>();

  private record CacheEntry(Instant expiresAt, String problem) {}

  UnreachableRegistryCache(InstantSource clock) {
    this.clock = clock;
  }

  synchronized void put(String registry, String problem) {
    entries.remove(registry);
    entries.put(registry, new CacheEntry(clock.instant().plus(TTL), problem));
    if (entries.size() > MAX_REGISTRIES) {
      entries.remove(entries.keySet().iterator().next());
    }
  }

  /** Returns the recent error for a registry, or empty if the registry should be queried. */
  synchronized Optional<String> problem(String registry) {
    return Optional.ofNullable(entries.get(registry))
        .filter(entry -> clock.instant().isBefore(entry.expiresAt()))
        .map(CacheEntry::problem);
  }
}
