package dev.skep.controllers.service;

import dev.skep.api.model.JobSpec;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Caches the next due times of jobs, so that a resync does not parse and evaluate every cron
 * expression. A key contains all inputs of the result, so the cache never affects a plan. This
 * class is thread-safe.
 */
final class DueTimeCache {
  /**
   * The size at which the cache is cleared, which limits it to about 2 MB. Each run adds an entry.
   */
  private static final int MAX_ENTRIES = 16_384;

  private final Map<Key, Optional<Instant>> entries = new HashMap<>();

  private record Key(String cron, String timezone, Instant after) {}

  /** Returns a job's first due time after the given time, or empty if it has no schedule. */
  synchronized Optional<Instant> next(JobSpec job, Instant after) {
    if (entries.size() >= MAX_ENTRIES) {
      entries.clear();
    }
    return entries.computeIfAbsent(
        new Key(job.cron(), job.timezone(), after),
        _ -> job.schedule().map(schedule -> schedule.next(after)));
  }
}
