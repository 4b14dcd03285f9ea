package dev.skep.server.cluster.policy;

import com.networknt.schema.regex.RegularExpression;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * A regular expression with a limit on the number of matching steps. Java's backtracking engine
 * takes exponential time on some patterns, so this class counts character reads and aborts when
 * there are too many.
 */
record BoundedPattern(Pattern pattern) implements RegularExpression {
  /**
   * Maximum number of character reads, which corresponds to about one second of matching. A
   * legitimate pattern such as {@code .*password.*} needs about n²/2 reads for a value of length n.
   */
  private static final int MAX_CHAR_READS = 50_000_000;

  /**
   * Maximum repetition count in a pattern, far above any legitimate use. It is limited separately
   * because zero-width repetitions do not read characters.
   */
  private static final int MAX_REPETITIONS = 5_000;

  /** Counts the characters read by all patterns during the validation of one value. */
  private static final ScopedValue<int[]> CHAR_READS = ScopedValue.newInstance();

  /**
   * Compiles a pattern.
   *
   * @throws PatternSyntaxException if the pattern is invalid or has too many repetitions
   */
  static BoundedPattern of(String pattern) {
    Pattern compiled = Pattern.compile(pattern);
    if (RegexRepetitionBound.max(pattern) > MAX_REPETITIONS) {
      throw new PatternSyntaxException(
          "part of the pattern is repeated more than " + MAX_REPETITIONS + " times", pattern, -1);
    }
    return new BoundedPattern(compiled);
  }

  /** Runs the validation of one value, with all patterns sharing a single read budget. */
  static <T> T withSharedBudget(Supplier<T> check) {
    return ScopedValue.where(CHAR_READS, new int[1]).call(check::get);
  }

  /** Thrown when matching a value takes too many steps. */
  static final class MatchLimitExceededException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    MatchLimitExceededException(Pattern pattern) {
      super("the pattern " + pattern + " takes too long to match a value", null, false, false);
    }
  }

  @Override
  public boolean matches(String value) {
    try {
      return pattern.matcher(new CountingCharSequence(value, CHAR_READS.get())).find();
    } catch (StackOverflowError e) {
      // The regex engine recurses on each iteration of some loops. The overflow affects only this
      // match.
      throw new MatchLimitExceededException(pattern);
    }
  }

  /** A character sequence that counts how often it is read. */
  private final class CountingCharSequence implements CharSequence {
    private final String text;
    private final int[] reads;

    CountingCharSequence(String text, int[] reads) {
      this.text = text;
      this.reads = reads;
    }

    @Override
    public char charAt(int index) {
      if (++reads[0] > MAX_CHAR_READS) {
        throw new MatchLimitExceededException(pattern);
      }
      return text.charAt(index);
    }

    @Override
    public int length() {
      return text.length();
    }

    @Override
    public CharSequence subSequence(int from, int to) {
      return new CountingCharSequence(text.substring(from, to), reads);
    }

    @Override
    public String toString() {
      return text;
    }
  }
}
