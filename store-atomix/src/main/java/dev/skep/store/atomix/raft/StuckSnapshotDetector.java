package dev.skep.store.atomix.raft;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Detects a stuck snapshot, and distinguishes it from a series of back-to-back snapshots under
 * load.
 */
final class StuckSnapshotDetector {
  /**
   * Time after which a snapshot is considered stuck. A snapshot normally completes after ten
   * seconds.
   */
  static final Duration SNAPSHOT_TIMEOUT = Duration.ofMinutes(2);

  private @Nullable Object tracked;
  private long sinceNanos;

  /**
   * Returns whether the same snapshot has been in progress for too long.
   *
   * @param inProgress an object whose identity represents the snapshot in progress, or null if
   *     there is none
   */
  @SuppressWarnings("ReferenceEquality") // Compares instances, not values.
  boolean isStuck(@Nullable Object inProgress, long nowNanos) {
    if (inProgress != tracked) {
      tracked = inProgress;
      sinceNanos = nowNanos;
    }
    return inProgress != null && nowNanos - sinceNanos > SNAPSHOT_TIMEOUT.toNanos();
  }
}
