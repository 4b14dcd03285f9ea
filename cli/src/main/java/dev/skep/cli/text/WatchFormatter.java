package dev.skep.cli.text;

import dev.skep.api.value.ControlCharacters;
import dev.skep.api.wire.rest.WatchEntry;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;

/**
 * Formats a watch entry as one line with the time, the object, the change and its reason.
 *
 * @param now the current time in the user's time zone; entries from another day show their date
 * @param colored whether to use ANSI colors
 */
public record WatchFormatter(ZonedDateTime now, boolean colored) {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT);
  private static final int OP_WIDTH = 8;

  private static final String BOLD = "1";
  private static final String DIM = "2";
  private static final String RED = "31";
  private static final String CYAN = "36";

  /** Returns the line without a terminator, or empty for an update that has nothing to show. */
  public Optional<String> format(WatchEntry entry) {
    if (entry.op().equals("updated") && entry.summary().isEmpty() && entry.reason().isEmpty()) {
      return Optional.empty();
    }
    String op = op(entry);
    String object = entry.kind() + (entry.name().isEmpty() ? "" : " " + entry.name());
    StringBuilder line = new StringBuilder(style(DIM, time(entry.at()))).append("  ");
    line.append(style(entry.warning() ? RED : DIM, op));
    line.repeat(' ', Math.max(1, OP_WIDTH + 1 - op.length())).append(style(CYAN, object));
    if (!entry.summary().isEmpty()) {
      line.append(": ").append(style(entry.warning() ? RED : BOLD, summaryWithCount(entry)));
    }
    if (!entry.reason().isEmpty()) {
      line.append(" (").append(ControlCharacters.escape(entry.reason())).append(')');
    }
    if (!entry.source().isEmpty()) {
      line.append(' ').append(style(DIM, "[" + entry.source() + "]"));
    }
    if (entry.firstAt() != null) {
      line.append(' ').append(style(DIM, "since " + time(entry.firstAt())));
    }
    return Optional.of(line.toString());
  }

  /** Returns the summary, followed by the number of occurrences if repeats were folded. */
  static String summaryWithCount(WatchEntry entry) {
    return entry.count() > 1 ? entry.summary() + " x" + entry.count() : entry.summary();
  }

  private static String op(WatchEntry entry) {
    if (entry.warning()) {
      return "warning";
    }
    // A "waiting" entry without a reason means that the object has stopped waiting.
    return entry.op().equals("waiting") && entry.reason().isEmpty() ? "updated" : entry.op();
  }

  private String time(Instant instant) {
    ZonedDateTime at = instant.atZone(now.getZone());
    String date = at.toLocalDate().equals(now.toLocalDate()) ? "" : at.toLocalDate() + " ";
    return date + TIME.format(at);
  }

  private String style(String code, String text) {
    return colored
        ? "\u001b[" + code + "m" + ControlCharacters.escape(text) + "\u001b[0m"
        : ControlCharacters.escape(text);
  }
}
