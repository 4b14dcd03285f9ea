package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.value.ControlCharacters;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Strings;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A record of an action that the cluster took on an object, and the reason for it.
 *
 * @param number the sequence number, assigned when the event is applied; in an uncommitted event,
 *     the lowest number to assign
 * @param revision the revision of the commit that contains the event, assigned when the event is
 *     applied
 * @param at the commit time, assigned when the event is applied
 * @param source the controller or admission operation that produced the event, for example {@code
 *     scheduling}
 * @param actor the user, token or component that caused the event; for an action that the cluster
 *     took on its own, the same as the source
 * @param kind the kind of the affected object
 * @param object the ID of the affected object
 * @param name the object's display name, for example {@code web.3}
 * @param reason the name of an {@link EventReason}, which may be one of a later release
 * @param text a description of at most {@link #MAX_MESSAGE_LENGTH} characters, or empty if the
 *     event has a detail instead; use {@link #message} for display
 * @param detail the wait reason or failure that the event reports, or null if it reports neither
 */
@Withers
public record Event(
    long number,
    long revision,
    Instant at,
    String source,
    String actor,
    Kind kind,
    Id object,
    String name,
    String reason,
    String text,
    @Nullable Reason detail)
    implements EventBuilder.With {
  /** Maximum message length, in characters. It limits the size of the retained event history. */
  public static final int MAX_MESSAGE_LENGTH = 512;

  public Event {
    text = Strings.truncate(text, MAX_MESSAGE_LENGTH);
  }

  /** Creates an uncommitted event whose actor is its source. */
  public static Event of(
      String source, Kind kind, Id object, String name, EventReason reason, String message) {
    return new Event(
        0, 0, Instant.EPOCH, source, source, kind, object, name, reason.wireName(), message, null);
  }

  /** Creates an uncommitted event for a named resource. */
  public static Event of(String source, Resource resource, EventReason reason, String message) {
    return of(source, resource.kind(), resource.id(), resource.meta().name(), reason, message);
  }

  /** Creates an uncommitted event that reports a wait or a failure of a named resource. */
  public static Event of(String source, Resource resource, EventReason reason, Reason detail) {
    return of(source, resource, reason, "").withDetail(detail);
  }

  /**
   * Returns the human-readable message of at most {@link #MAX_MESSAGE_LENGTH} characters. It starts
   * with the actor, unless the actor is the source.
   */
  public String message() {
    String prefix = actor.equals(source) ? "" : actor + ": ";
    return Strings.truncate(
        prefix + (detail == null ? text : detail.message()), MAX_MESSAGE_LENGTH);
  }

  /** Returns the reason, or empty if this release does not know it. */
  public Optional<EventReason> knownReason() {
    return EventReason.named(reason);
  }

  /** Returns whether the event has the given reason. */
  public boolean is(EventReason expected) {
    return reason.equals(expected.wireName());
  }

  /**
   * Returns whether the event only reports a condition, after a delay. It is not evidence of a
   * change, and a webhook receives it only if its filter names the reason.
   */
  public boolean reportsHealth() {
    return is(EventReason.DEGRADED) || is(EventReason.RECOVERED) || is(EventReason.QUORUM_RESTORED);
  }

  /** Returns whether the event is a warning. An unknown reason is not. */
  public boolean isWarning() {
    return knownReason().filter(EventReason::isWarning).isPresent();
  }

  /** Returns the category of the reason. An unknown reason is routine. */
  public EventReason.Category category() {
    return knownReason().map(EventReason::category).orElse(EventReason.Category.ROUTINE);
  }

  /** Returns a copy with the given sequence number, commit revision, and commit time. */
  public Event committed(long sequenceNumber, long commitRevision, Instant commitTime) {
    return withNumber(sequenceNumber).withRevision(commitRevision).withAt(commitTime);
  }

  /** Returns the event's fields, keyed by the names used in notification templates. */
  public Map<String, String> templateFields() {
    return Map.of(
        "number", String.valueOf(number),
        "revision", String.valueOf(revision),
        "at", at.toString(),
        "source", ControlCharacters.escape(source),
        "actor", ControlCharacters.escape(actor),
        "kind", kind.displayName(),
        "id", object.toString(),
        "name", ControlCharacters.escape(name),
        "reason", ControlCharacters.escape(reason),
        "message", ControlCharacters.escape(message()));
  }
}
