package dev.skep.api.value;

import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes text from users, nodes and other programs safe to show in a terminal, a log or a message.
 * Control characters become JSON escape sequences, so they stay visible and JSON stays valid.
 * Escaping a string twice does not change it further.
 */
public final class ControlCharacters {
  /** Includes the Unicode line separators, and the characters that reorder text (UAX #9). */
  private static final Pattern IN_LINE =
      Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}\\x{202A}-\\x{202E}\\x{2066}-\\x{2069}]");

  private static final Pattern IN_TEXT = Pattern.compile("(?!\r\n)[\\p{Cc}&&[^\n\t]]");

  /** Excludes the start of an SGR sequence (ECMA-48), which sets only colors and styles. */
  private static final Pattern IN_STYLED_TEXT =
      Pattern.compile("(?!\\e\\[[0-9;:]{0,64}m|\r$)" + IN_TEXT.pattern());

  private static final String RESET = "\u001b[0m";

  private ControlCharacters() {}

  /** Escapes a value, so that it can neither control a terminal nor start a new line. */
  public static String escape(String value) {
    return escape(value, IN_LINE);
  }

  /** Escapes text that has already been laid out. Line breaks and tabs remain. */
  public static String escapeText(String text) {
    return escape(text, IN_TEXT);
  }

  /**
   * Like {@link #escapeText}, but keeps the colors of a program's output, and ends them after it.
   */
  public static String escapeStyledText(String text) {
    String escaped = escape(text, IN_STYLED_TEXT);
    return escaped.lastIndexOf(RESET.charAt(0)) > escaped.lastIndexOf(RESET)
        ? escaped + RESET
        : escaped;
  }

  private static String escape(String text, Pattern unsafe) {
    return unsafe
        .matcher(text)
        .replaceAll(match ->
            Matcher.quoteReplacement(
                switch (match.group()) {
                  case "\n" -> "\\n";
                  case "\r" -> "\\r";
                  case "\t" -> "\\t";
                  default -> "\\u" + HexFormat.of().toHexDigits(match.group().charAt(0));
                }));
  }
}
