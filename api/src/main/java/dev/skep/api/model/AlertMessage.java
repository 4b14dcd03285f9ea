package dev.skep.api.model;

import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.ControlCharacters;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A message about a problem, a recovery, or a one-time loss. It is independent of the destination,
 * and must not contain secrets. Strings are truncated to {@link #MAX_TEXT_LENGTH} characters.
 *
 * @param id identifies one occurrence of a problem; an alert and its recovery have the same ID
 * @param at the time at which the message was created
 * @param reason the CamelCase reason of the cause, such as {@code NodeDown}
 * @param summary one line that names the cause and its object, without the status
 * @param details further lines for the reader, or empty
 * @param objects the affected objects, starting with the cause; only the first {@link #MAX_OBJECTS}
 *     are kept
 * @param remedy the first remedy, or empty
 * @param link the URL of the dashboard's page for the cause, or empty
 */
@SinceLevel(2)
@Withers
public record AlertMessage(
    String id,
    Status status,
    Instant at,
    String reason,
    String summary,
    String details,
    List<AffectedObject> objects,
    String remedy,
    String link)
    implements AlertMessageBuilder.With {
  /** Maximum length of each text, which is the limit of common paging services for a summary. */
  public static final int MAX_TEXT_LENGTH = 1_000;

  /** Maximum number of objects, which limits the size of a stored message. */
  public static final int MAX_OBJECTS = 100;

  /** Number of objects that {@link #text} names, so that a chat message stays readable. */
  private static final int LISTED_OBJECTS = 10;

  /** The type of a message. */
  public enum Status {
    /** A problem has started. */
    FIRING,
    /** A problem has ended. */
    RESOLVED,
    /** Something happened once, and no recovery follows. */
    NOTICE
  }

  /**
   * An object that a problem affects.
   *
   * @param kind the display name of the object's kind, such as {@code service} or {@code route}
   * @param reason the object's own CamelCase reason
   */
  public record AffectedObject(String kind, String name, String reason) {
    public AffectedObject {
      kind = limit(kind);
      name = limit(name);
      reason = limit(reason);
    }
  }

  public AlertMessage {
    reason = limit(reason);
    summary = limit(summary);
    details = limit(details);
    objects = Immutable.list(objects).stream().limit(MAX_OBJECTS).toList();
    remedy = limit(remedy);
    link = limit(link);
  }

  private static String limit(String text) {
    return Strings.truncate(Immutable.string(text), MAX_TEXT_LENGTH);
  }

  /** Returns the message that {@code skep notification test} sends. */
  public static AlertMessage test(String notification, Instant now) {
    return new AlertMessage(
        "test-" + now.toEpochMilli(),
        Status.NOTICE,
        now,
        "NotificationTested",
        "test message from notification " + notification,
        "No action is required.",
        List.of(new AffectedObject("notification", notification, "NotificationTested")),
        "",
        "");
  }

  /** Returns the status and the summary in one line without control characters. */
  public String title() {
    return "[" + status + "] " + ControlCharacters.escape(summary);
  }

  /** Returns the complete message as lines of plain text. */
  public String text() {
    return Stream.of(
            title(),
            ControlCharacters.escapeText(details),
            objects.size() > 1 ? "Affected: " + objectNames() : "",
            remedy.isEmpty() ? "" : "Remedy: " + ControlCharacters.escape(remedy),
            ControlCharacters.escape(link))
        .filter(line -> !line.isEmpty())
        .collect(Collectors.joining("\n"));
  }

  private String objectNames() {
    return objects.stream()
        .limit(LISTED_OBJECTS)
        .map(object -> ControlCharacters.escape((object.kind() + " " + object.name()).strip()))
        .collect(
            Collectors.joining(", ", "", objects.size() > LISTED_OBJECTS ? ", and others" : ""));
  }

  /** Returns the message's fields, keyed by the names used in notification templates. */
  public Map<String, String> templateFields() {
    return Map.of(
        "id", id,
        "status", status.name().toLowerCase(Locale.ROOT),
        "action", status == Status.RESOLVED ? "resolve" : "trigger",
        "at", at.toString(),
        "reason", ControlCharacters.escape(reason),
        "summary", ControlCharacters.escape(summary),
        "text", text(),
        "objects", objectNames(),
        "remedy", ControlCharacters.escape(remedy),
        "link", ControlCharacters.escape(link));
  }
}
