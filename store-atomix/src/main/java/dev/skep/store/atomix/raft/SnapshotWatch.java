package dev.skep.store.atomix.raft;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Tells a snapshot that is stuck from many that follow each other without a pause, as under load.
 */
final class SnapshotWatch {
  /** A snapshot comes into force after ten seconds; one that takes this long never will. */
  static final Duration PATIENCE = Duration.ofMinutes(2);

  private @Nullable Object watched;
  private long sinceNanos;

  /**
   * Whether the same snapshot has been under way for too long.
   *
   * @param underWay stands for it by its identity; null if there is none
   */
  boolean isStuck(@Nullable Object underWay, long nowNanos) {
    if (underWay != watched) {
      watched = underWay;
      sinceNanos = nowNanos;
    }
    return underWay != null && nowNanos - sinceNanos > PATIENCE.toNanos();
  }
}
