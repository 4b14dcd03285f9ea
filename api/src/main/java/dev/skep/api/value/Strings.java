package dev.skep.api.value;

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
}
