package dev.skep.agent.disk;

import dev.skep.agent.runtime.ImageStore.DiskUsage;
import dev.skep.agent.runtime.NodeStorage.Disk;
import dev.skep.api.model.DiskPressure;
import dev.skep.api.model.DiskPressure.Content;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The thresholds for disk pressure. They apply to both bytes and inodes.
 *
 * @param percent the usage at which disk pressure begins, or 0 to disable it
 */
public record DiskLimit(int percent) {
  /** Percentage points below the limit at which pressure ends, so that it does not oscillate. */
  private static final int HYSTERESIS = 5;

  /** Cleanup leaves archived logs of 1% of the disk, up to this size. */
  private static final long MAX_KEPT_LOG_BYTES = 16L << 20;

  public boolean isEnabled() {
    return percent > 0;
  }

  /** Returns the condition of the disks, given the previous condition or null. */
  Optional<DiskPressure> evaluate(List<Disk> disks, @Nullable DiskPressure previous) {
    if (previous != null
        && usages(disks, previous.content())
            .map(usage -> previous.inodes() ? usage.inodesPercent() : usage.percent())
            .anyMatch(used -> used > recoveryPercent())) {
      return Optional.of(previous);
    }
    return disks.stream()
        .filter(disk -> fullest(disk.usage()) >= percent)
        .findFirst()
        .map(disk ->
            new DiskPressure(
                disk.contents().getFirst(), disk.usage().percent() < percent, percent));
  }

  /**
   * Returns how many bytes of archived logs can be deleted to end the pressure. Logs cannot be
   * restored, so a small archive is kept, and none are deleted for lack of inodes.
   */
  long expendableLogBytes(List<Disk> disks, long archiveBytes) {
    return usages(disks, Content.STATE)
        .filter(usage -> usage.percent() > recoveryPercent())
        .mapToLong(usage ->
            archiveBytes - Math.min(MAX_KEPT_LOG_BYTES, (usage.used() + usage.free()) / 100))
        .map(bytes -> Math.max(0, bytes))
        .sum();
  }

  /** Returns whether the disk with some content is above the usage at which reclaiming stops. */
  boolean isAboveTarget(List<Disk> disks, Content content) {
    return usages(disks, content).anyMatch(usage -> fullest(usage) > percent - 2 * HYSTERESIS);
  }

  /** Returns whether the disk with some content has reached a usage, in percent. */
  static boolean hasReached(List<Disk> disks, Content content, int percent) {
    return usages(disks, content).anyMatch(usage -> fullest(usage) >= percent);
  }

  /** Returns the usage at which disk pressure ends. */
  int recoveryPercent() {
    return percent - HYSTERESIS;
  }

  private static int fullest(DiskUsage usage) {
    return Math.max(usage.percent(), usage.inodesPercent());
  }

  private static Stream<DiskUsage> usages(List<Disk> disks, Content content) {
    return disks.stream().filter(disk -> disk.contents().contains(content)).map(Disk::usage);
  }
}
