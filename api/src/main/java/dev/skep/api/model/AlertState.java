package dev.skep.api.model;

import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The alerts of one notification. They are stored so that an election neither repeats nor loses a
 * message.
 *
 * @param causes the causes that are pending, firing, or recently resolved; the subject of an alert
 *     precedes its other causes
 * @param outbox the messages that have not been delivered, oldest first
 * @param dropped the number of resolved alerts that were dropped from a full outbox, until a notice
 *     reports them
 */
@SinceLevel(2)
@Withers
public record AlertState(List<Cause> causes, List<AlertMessage> outbox, int dropped)
    implements AlertStateBuilder.With {
  /** The state of a notification that has nothing to report. */
  public static final AlertState NONE = new AlertState(List.of(), List.of(), 0);

  public AlertState {
    causes = Immutable.list(causes);
    outbox = Immutable.list(outbox);
  }

  /** Returns a notification's alerts, or {@link #NONE}. */
  public static AlertState of(Notification notification) {
    return Objects.requireNonNullElse(notification.alertState(), NONE);
  }

  /** Returns a copy of a notification that has these alerts. */
  public Notification applyTo(Notification notification) {
    return notification.withAlertState(equals(NONE) ? null : this);
  }

  /**
   * A problem that no other problem explains. Its kind, ID, and name are those that {@code skep
   * status} shows.
   *
   * @param reason the name of a {@link HealthReason}; {@code Down} for every kind of node outage
   * @param alert the ID of the open alert, which several causes can share, or empty if there is
   *     none
   * @param affected the objects, as {@code KIND/ID}, that the cause has degraded and that are not
   *     healthy yet
   */
  @Withers
  public record Cause(
      String kind,
      String id,
      String name,
      String reason,
      String alert,
      Timer timer,
      List<String> affected)
      implements AlertStateCauseBuilder.With {
    public Cause {
      id = Immutable.string(id);
      alert = Immutable.string(alert);
      affected = Immutable.list(affected);
    }

    /** Returns whether the cause has an open alert. */
    public boolean hasAlert() {
      return !alert.isEmpty();
    }
  }

  /**
   * Measures how long something has been degraded or healthy. It changes only with the health
   * state.
   *
   * @param degradedFor the total length of the degraded periods that have ended and were not
   *     reported
   * @param degradedSince the start of the current degraded period, or null if there is none or it
   *     was reported
   * @param healthySince the first healthy observation after the last degraded one, or null
   * @param hold how long a recovery must last, or zero if nothing has been reported
   */
  public record Timer(
      Duration degradedFor,
      @Nullable Instant degradedSince,
      @Nullable Instant healthySince,
      Duration hold) {}
}
