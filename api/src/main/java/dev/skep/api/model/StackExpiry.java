package dev.skep.api.model;

import dev.skep.api.Id;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * The lifetime of a stack that is removed, together with the volumes that it created, unless it is
 * renewed in time.
 *
 * <p>The deadline is derived from a past time, because a correction of the cluster's time would
 * shift a stored deadline to an earlier time.
 *
 * @param owner the value of the {@link Volume#OWNER_LABEL} of the volumes that the stack creates. A
 *     later stack with the same name has another value.
 * @param ttl how long the stack lasts after each renewal
 * @param renewedAt the commit time of the latest renewal. The commit replaces the epoch.
 */
public record StackExpiry(Id owner, Duration ttl, Instant renewedAt) {
  /** Maximum time to live. A stack that is needed for longer is not temporary. */
  public static final Duration MAX_TTL = Duration.ofDays(365);

  /** Creates a lifetime that starts when it is committed. */
  public static StackExpiry starting(Id owner, Duration ttl) {
    return new StackExpiry(owner, ttl, Instant.EPOCH);
  }

  /** Returns a copy that starts again when it is committed. */
  public StackExpiry renewed() {
    return starting(owner, ttl);
  }

  /** Returns the time at which the stack is removed. */
  public Instant expiresAt() {
    return renewedAt.plus(ttl);
  }

  /** Returns the {@linkplain #format formatted} time to live. */
  public String ttlText() {
    return format(ttl);
  }

  /** Formats a time to live in its largest exact unit, for example {@code 3d} or {@code 90m}. */
  public static String format(Duration ttl) {
    long seconds = ttl.toSeconds();
    if (seconds % ChronoUnit.DAYS.getDuration().toSeconds() == 0) {
      return ttl.toDays() + "d";
    } else if (ttl.toSecondsPart() != 0) {
      return seconds + "s";
    }
    return ttl.toMinutesPart() == 0 ? ttl.toHours() + "h" : ttl.toMinutes() + "m";
  }
}
