package dev.skep.cli.text;

import dev.skep.api.wire.rest.WatchEntry;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** Formats a watch entry as one line with the time, the object, the change and its reason. */
public final class WatchFormatter {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT);

  private static final int OP_WIDTH = 8;

  private WatchFormatter() {}

  /** Returns the formatted entry without a line terminator. */
  public static String format(WatchEntry entry, ZoneId zone) {
    String object = entry.kind() + (entry.name().isEmpty() ? "" : " " + entry.name());
    // A "waiting" entry without a reason means that the object has stopped waiting.
    String op = entry.op().equals("waiting") && entry.reason().isEmpty() ? "updated" : entry.op();
    String padding = " ".repeat(Math.max(0, OP_WIDTH - op.length()));
    String line = TIME.format(entry.at().atZone(zone)) + "  " + op + padding + " " + object;
    if (!entry.summary().isEmpty()) {
      line += ": " + entry.summary();
    }
    if (!entry.reason().isEmpty()) {
      line += " (" + entry.reason() + ")";
    }
    return entry.source().isEmpty() ? line : line + " [" + entry.source() + "]";
  }
}
