package dev.skep.agent.disk;

import dev.skep.api.Id;
import dev.skep.api.model.DiskPressure.Content;
import dev.skep.api.model.DiskSpaceWait;
import dev.skep.api.util.Backoff;
import dev.skep.api.wire.agent.AssignedTask;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Delays the new tasks of a service on a node whose disk one of its tasks has filled.
 *
 * @param evicted the evicted task; the backoff applies only to tasks with the same spec
 * @param count the number of consecutive evictions with that spec
 * @param at the time of the latest eviction
 * @param fullDisk the disk that must have room again because a volume has filled it, or null
 * @param cause what the evicted task did
 */
public record EvictionHold(
    AssignedTask evicted, int count, Instant at, @Nullable Content fullDisk, String cause) {
  private static final Backoff BACKOFF = new Backoff(Duration.ofMinutes(1), Duration.ofMinutes(30));

  /** Time without an eviction after which the backoff is reset. */
  private static final Duration RETENTION = Duration.ofHours(6);

  /** Returns the hold after an eviction, given the service's previous hold or null. */
  public static EvictionHold after(
      @Nullable EvictionHold previous,
      AssignedTask task,
      EvictionPolicy.Victim victim,
      Instant now) {
    int count = 1;
    @Nullable Content fullDisk = previous == null ? null : previous.fullDisk;
    if (previous != null && previous.evicted.spec().equals(task.spec())) {
      // Replicas that are evicted together count once.
      count = previous.count + (previous.isBackingOff(now) ? 0 : 1);
    }
    return new EvictionHold(
        task.withLogins(List.of()),
        count,
        now,
        victim.inVolumes() ? victim.disk() : fullDisk,
        victim.cause());
  }

  public Id service() {
    return evicted.service();
  }

  /** Returns a copy that no longer waits for room on a disk. */
  public EvictionHold withRoom() {
    return new EvictionHold(evicted, count, at, null, cause);
  }

  /** Returns whether the backoff is in effect. Setting the clock back does not extend it. */
  public boolean isBackingOff(Instant now) {
    return Duration.between(at, now).abs().compareTo(BACKOFF.delayAfter(count)) < 0;
  }

  public boolean isExpired(Instant now) {
    return fullDisk == null && Duration.between(at, now).abs().compareTo(RETENTION) >= 0;
  }

  /** Returns what a new task of the service waits for, or an empty string if it can start. */
  public String describeWait(AssignedTask task, Instant now) {
    String because = ", because an earlier task of the service " + cause;
    if (fullDisk != null) {
      return DiskSpaceWait.SUBJECT + because;
    }
    return evicted.spec().equals(task.spec()) && isBackingOff(now)
        ? "a delay of " + BACKOFF.delayAfter(count).toMinutes() + " min" + because
        : "";
  }
}
