package dev.skep.api.value;

import java.util.Locale;

/** Utility methods for strings. */
public final class Strings {
  private Strings() {}

  /**
   * Shortens a string to at most the given length, including a final ellipsis. A surrogate pair is
   * never split, because half of one cannot be encoded in the Raft log or in a session message.
   */
  public static String truncate(String text, int maxLength) {
    if (text.length() <= maxLength) {
      return text;
    }
    int end = maxLength - 1;
    return text.substring(0, Character.isLowSurrogate(text.charAt(end)) ? end - 1 : end) + "…";
  }

  /**
   * Replaces unpaired surrogates with U+FFFD, as Go does. Escape sequences in JSON and YAML can
   * produce them, but UTF-8 cannot encode them.
   */
  public static String wellFormed(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))) {
        return text.replaceAll("\\p{Cs}", "\uFFFD");
      }
    }
    return text;
  }

  /**
   * Replaces each run of control characters, including line breaks, with a space. Use it for text
   * from an engine, a registry or an image, which must not control the user's terminal.
   */
  public static String oneLine(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (Character.isISOControl(text.charAt(i))) {
        return text.replaceAll("\\p{Cc}+", " ").strip();
      }
    }
    return text;
  }

  /**
   * Returns whether a string matches a pattern in which {@code *} matches any characters. There is
   * no backtracking, so the cost is linear in the length of the string.
   */
  public static boolean matchesWildcard(String pattern, String text) {
    String[] parts = pattern.split("\\*", -1);
    String last = parts[parts.length - 1];
    if (parts.length == 1 || !text.startsWith(parts[0])) {
      return text.equals(pattern);
    }
    int from = parts[0].length();
    for (int i = 1; i < parts.length - 1; i++) {
      int found = text.indexOf(parts[i], from);
      if (found < 0) {
        return false;
      }
      from = found + parts[i].length();
    }
    return text.length() - last.length() >= from && text.endsWith(last);
  }

  /** Formats a count with a regular noun, such as {@code 1 node} or {@code 2 nodes}. */
  public static String pluralize(long number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  /** Converts untrusted text to one well-formed line of at most the given number of characters. */
  public static String storedLine(String text, int maxLength) {
    return truncate(oneLine(wellFormed(text)), maxLength);
  }

  /** Converts the name of a constant, such as {@code CRASH_LOOP}, to {@code CrashLoop}. */
  public static String camelCase(String constant) {
    StringBuilder name = new StringBuilder();
    for (String word : constant.split("_", -1)) {
      name.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
    }
    return name.toString();
  }

  /** Removes repeated and trailing slashes, and makes the path absolute, as the engine does. */
  public static String normalizePath(String path) {
    return path.startsWith("/") && !path.endsWith("/") && !path.contains("//")
        ? path
        : ("/" + path).replaceAll("/+", "/").replaceFirst("(?<=.)/$", "");
  }
}
