package dev.skep.agent.disk;

import dev.skep.agent.runtime.ImageStore.DiskUsage;
import dev.skep.api.wire.rest.ImageSpaceView;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Decides how much of a disk images may use, and when an image that did not fit is tried again.
 *
 * <p>Downloads leave a margin free. It is larger than the free space at which tasks are evicted or
 * a manager releases its Raft reserve, but it never begins below the disk limit.
 */
record DownloadPolicy(DiskLimit limit) {
  static final Duration INITIAL_DELAY = Duration.ofMinutes(1);
  static final Duration MAX_DELAY = Duration.ofHours(1);

  private static final int MARGIN_PERCENT = 3;
  private static final long MIN_MARGIN_BYTES = 128L << 20;
  private static final long MAX_MARGIN_BYTES = 1536L << 20;
  private static final long MAX_MARGIN_INODES = 50_000;

  // These rates are several times those at which an engine unpacks an image.
  private static final long MAX_BYTES_PER_MILLI = 4L << 20;
  private static final long MAX_INODES_PER_MILLI = 500;

  private static final long MIN_CHECK_MILLIS = 20;
  private static final long MAX_CHECK_MILLIS = 2_000;

  /**
   * A download that did not fit.
   *
   * @param disk the usage when it began
   * @param at when it failed
   * @param delay the time until the next attempt, unless more space becomes free
   * @param cause the download's own error, or an empty string if it was canceled
   */
  record Failure(DiskUsage disk, Instant at, Duration delay, String cause) {
    /** Creates a failure whose delay is twice that of the image's previous one, if any. */
    static Failure after(@Nullable Failure previous, DiskUsage disk, Instant at, String cause) {
      Duration delay = previous == null ? INITIAL_DELAY : previous.delay.multipliedBy(2);
      return new Failure(disk, at, delay.compareTo(MAX_DELAY) < 0 ? delay : MAX_DELAY, cause);
    }

    /** Returns whether the failure is at least this old. The clock may have been set back. */
    boolean isOlderThan(Duration age, Instant now) {
      return Duration.between(at, now).abs().compareTo(age) >= 0;
    }
  }

  /** Returns whether no download may begin or continue. */
  boolean isFull(DiskUsage disk) {
    return disk.free() < marginBytes(disk) || disk.freeInodes() < marginInodes(disk);
  }

  /** Returns the time until the next measurement, in which downloads cannot reach the margin. */
  Duration checkInterval(DiskUsage disk) {
    long millis = (disk.free() - marginBytes(disk)) / MAX_BYTES_PER_MILLI;
    if (disk.usedInodes() + disk.freeInodes() > 0) {
      millis = Math.min(millis, (disk.freeInodes() - marginInodes(disk)) / MAX_INODES_PER_MILLI);
    }
    return Duration.ofMillis(Math.clamp(millis, MIN_CHECK_MILLIS, MAX_CHECK_MILLIS));
  }

  ImageSpaceView space(DiskUsage disk) {
    return new ImageSpaceView(
        isFull(disk) ? 0 : disk.free() - marginBytes(disk),
        (disk.used() + disk.free()) / 100 * limit.recoveryPercent() - disk.used());
  }

  /** Returns whether an image that did not fit may be downloaded again. */
  boolean mayRetry(Failure failure, DiskUsage disk, Instant now) {
    return failure.isOlderThan(failure.delay(), now) || hasClearlyMore(disk, failure.disk());
  }

  /** Returns whether one measurement has enough additional space to justify another attempt. */
  boolean hasClearlyMore(DiskUsage disk, DiskUsage other) {
    return isClearlyMore(disk.free(), other.free(), marginBytes(disk))
        || isClearlyMore(disk.freeInodes(), other.freeInodes(), marginInodes(disk));
  }

  private static boolean isClearlyMore(long free, long other, long margin) {
    return free - other > Math.max(other / 10, margin / 4);
  }

  private long marginBytes(DiskUsage disk) {
    return margin(disk.used() + disk.free(), MIN_MARGIN_BYTES, MAX_MARGIN_BYTES);
  }

  private long marginInodes(DiskUsage disk) {
    return margin(disk.usedInodes() + disk.freeInodes(), 0, MAX_MARGIN_INODES);
  }

  private long margin(long capacity, long min, long max) {
    return Math.min(
        Math.clamp(capacity / 100 * MARGIN_PERCENT, min, max),
        capacity / 100 * (100 - limit.percent()));
  }
}
