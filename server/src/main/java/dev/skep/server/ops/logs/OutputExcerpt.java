package dev.skep.server.ops.logs;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Keeps the last lines of untrusted output in a form that is safe to print on a terminal.
 * Thread-safe.
 */
final class OutputExcerpt {
  /** Maximum number of lines, enough for an error message and a short stack trace. */
  static final int MAX_LINES = 20;

  /** Maximum length of a line in code points, enough for a typical structured log entry. */
  static final int MAX_LINE_LENGTH = 1_000;

  /** Matches CSI and OSC escape sequences, and control and format characters except tabs. */
  private static final Pattern CONTROL =
      Pattern.compile(
          "\\e\\[[0-?]*+[ -/]*+[@-~]|\\e][^\\a\\e]*+(?:\\a|\\e\\\\)|[\\p{Cc}\\p{Cf}&&[^\\t]]");

  private final Deque<String> lines = new ArrayDeque<>();

  /** Returns the excerpt of a string, without leading and trailing whitespace. */
  static String of(String text) {
    OutputExcerpt excerpt = new OutputExcerpt();
    excerpt.add(text);
    return String.join("\n", excerpt.lines()).strip();
  }

  /** Appends one or more lines, and drops the oldest lines beyond the limit. */
  synchronized void add(String text) {
    for (String line : text.lines().toList()) {
      lines.addLast(truncate(CONTROL.matcher(line).replaceAll("")));
      if (lines.size() > MAX_LINES) {
        lines.removeFirst();
      }
    }
  }

  /** Returns the lines, oldest first. */
  synchronized List<String> lines() {
    return List.copyOf(lines);
  }

  private static String truncate(String line) {
    return line.codePointCount(0, line.length()) > MAX_LINE_LENGTH
        ? line.substring(0, line.offsetByCodePoints(0, MAX_LINE_LENGTH - 1)) + "…"
        : line;
  }
}
