package dev.skep.api.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.CronSchedule;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * How a service follows its image tag, from a periodic {@code pull_policy} and {@code
 * x-skep.image_update}. The services of a stack that share the tag have the same settings.
 *
 * @param interval the longest time between two checks of the tag
 * @param minAge how long the tag must have pointed to a digest before the service takes it
 * @param window when updates can start, or null for any time
 * @param overData whether the file sets the mode to update, which then applies to kept data too
 */
@Withers
public record ImageUpdateSpec(
    Duration interval,
    Mode mode,
    Duration minAge,
    @Nullable Window window,
    @SinceLevel(3) @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean overData)
    implements ImageUpdateSpecBuilder.With {
  /** The shortest interval, which protects registries. */
  public static final Duration MIN_INTERVAL = Duration.ofMinutes(1);

  /** Returns the settings that take each new digest immediately. */
  public static ImageUpdateSpec every(Duration interval) {
    return new ImageUpdateSpec(interval, Mode.UPDATE, Duration.ZERO, null, false);
  }

  /** The reaction to a new digest. */
  public enum Mode {
    /** Starts an update. */
    UPDATE,
    /** Only emits an event. */
    NOTIFY
  }

  /** A recurring period that begins at each due time of a cron expression. */
  public record Window(String cron, String timezone, Duration duration) {
    /** Returns the given time if it is in the window, and otherwise the next beginning. */
    public Instant earliest(Instant time) {
      Instant start = CronSchedule.parse(cron, timezone).next(time.minus(duration));
      return start.isAfter(time) ? start : time;
    }
  }

  /** Returns the policy for a service that sets no failure action. Its updates are unattended. */
  public ServiceSpec.UpdatePolicy withDefaultAction(ServiceSpec.UpdatePolicy update) {
    return mode == Mode.NOTIFY
        ? update
        : update.withOnFailure(ServiceSpec.UpdatePolicy.FailureAction.ROLLBACK);
  }
}
