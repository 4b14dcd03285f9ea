package dev.skep.api.value;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * A container ID assigned by an engine. Nearly all engines use 64 hexadecimal digits, but any
 * string is supported. Every running task has a container ID, so hexadecimal IDs are stored as four
 * longs, which takes less than half the memory of a string.
 *
 * @param raw the ID if it is not 64 lowercase hexadecimal digits, or null otherwise
 */
public record ContainerId(long a, long b, long c, long d, @Nullable String raw) {
  private static final int DIGITS_PER_WORD = Long.BYTES * 2;
  private static final int WORDS = 4;
  private static final HexFormat HEX = HexFormat.of();

  /** Creates an ID from the engine's string representation. */
  @JsonCreator
  public static ContainerId of(String text) {
    return isHex(text)
        ? new ContainerId(
            parseWord(text, 0), parseWord(text, 1), parseWord(text, 2), parseWord(text, 3), null)
        : new ContainerId(0, 0, 0, 0, text);
  }

  private static boolean isHex(String text) {
    return text.length() == DIGITS_PER_WORD * WORDS
        && text.chars().allMatch(c -> c >= '0' && c <= '9' || c >= 'a' && c <= 'f');
  }

  private static long parseWord(String text, int index) {
    return HexFormat.fromHexDigitsToLong(
        text, index * DIGITS_PER_WORD, (index + 1) * DIGITS_PER_WORD);
  }

  /** Returns the ID in the engine's string representation. */
  @Override
  @JsonValue
  public String toString() {
    return raw != null
        ? raw
        : HEX.toHexDigits(a) + HEX.toHexDigits(b) + HEX.toHexDigits(c) + HEX.toHexDigits(d);
  }
}
