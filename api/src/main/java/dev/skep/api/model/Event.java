package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Strings;
import java.time.Instant;
import java.util.Map;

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
 * @param kind the kind of the affected object
 * @param object the ID of the affected object
 * @param name the object's display name, for example {@code web.3}
 * @param reason a machine-readable CamelCase reason code, for example {@code TaskAssigned}
 * @param message a human-readable message of at most {@link #MAX_MESSAGE_LENGTH} characters
 */
@Withers
public record Event(
    long number,
    long revision,
    Instant at,
    String source,
    Kind kind,
    Id object,
    String name,
    String reason,
    String message)
    implements EventBuilder.With {
  /** Maximum message length, in characters. It limits the size of the retained event history. */
  public static final int MAX_MESSAGE_LENGTH = 512;

  public Event {
    message = Strings.truncate(message, MAX_MESSAGE_LENGTH);
  }

  /** Creates an uncommitted event. */
  public static Event of(
      String source, Kind kind, Id object, String name, String reason, String message) {
    return new Event(0, 0, Instant.EPOCH, source, kind, object, name, reason, message);
  }

  /** Creates an uncommitted event for a named resource. */
  public static Event of(String source, Resource resource, String reason, String message) {
    return of(source, resource.kind(), resource.id(), resource.meta().name(), reason, message);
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
        "source", source,
        "kind", kind.displayName(),
        "id", object.toString(),
        "name", name,
        "reason", reason,
        "message", message);
  }
}
