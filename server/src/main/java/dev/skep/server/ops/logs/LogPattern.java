package dev.skep.server.ops.logs;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * A search pattern in RE2 syntax. Any client can send one, so the time and memory for compiling and
 * matching it are limited. The matching time is linear in the length of the line.
 */
public final class LogPattern {
  /** Maximum length of a pattern, which is part of a URL. */
  private static final int MAX_LENGTH = 300;

  /** Maximum size of a compiled pattern. Each character of a line can visit each instruction. */
  private static final int MAX_INSTRUCTIONS = 1_000;

  /** Limits the memory that the compiler needs before the exact size is known. */
  private static final int MAX_ESTIMATED_INSTRUCTIONS = 300_000;

  /** A counted repetition, and the preceding text if the repeated part can contain another one. */
  private static final java.util.regex.Pattern REPETITION =
      java.util.regex.Pattern.compile("(?:(?<=[)}?*+]|\\\\E)()|)\\{(\\d{1,9})(?:,(\\d{1,9})?)?}");

  private static final java.util.regex.Pattern CASE_INSENSITIVE =
      java.util.regex.Pattern.compile("\\(\\?[a-zA-Z-]*i");

  /** RE2/J cannot fold the case of U+1C80 to U+1C88, which a range or an escape can include. */
  private static final java.util.regex.Pattern UNFOLDABLE =
      java.util.regex.Pattern.compile("[\\x{1c80}-\\x{1c88}]|-\\\\?[^\\x00-\\x{1c7f}]|\\\\x\\{");

  private static final java.util.regex.Pattern ALTERNATIVE_WORDS =
      java.util.regex.Pattern.compile("[^\\\\.*+?()\\[\\]{}^$]*");

  /** A search of one log may take this long, plus {@link #NANOS_PER_CHAR} for each character. */
  private static final Duration BASE_BUDGET = Duration.ofSeconds(5);

  /** About 30 times what an ordinary pattern needs, so that a busy node does not exceed it. */
  private static final long NANOS_PER_CHAR = 5_000;

  /** A search pauses after this time, because the agent's threads share its carrier threads. */
  private static final Duration TIME_SLICE = Duration.ofMillis(5);

  private static final Duration PAUSE = Duration.ofNanos(100_000);

  /** The number of characters after which the time is checked within a line. */
  private static final int CHECK_INTERVAL = 1_024;

  /**
   * Limits the searches that run on this node at a time. They can use all processors, but another
   * virtual thread waits for about one time slice instead of one for each search.
   */
  private static final Semaphore NODE_PERMITS =
      new Semaphore(Runtime.getRuntime().availableProcessors(), true);

  private final Pattern pattern;

  /** The alternatives if all are plain text, which is much faster to find. Otherwise empty. */
  private final List<String> words;

  /** Thrown when a search exceeds its time limit. */
  static final class SlowPatternException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    SlowPatternException() {
      super(
          "the search pattern is too slow: it exceeded the limit of %d s plus %d s per MB; use a simpler pattern"
              .formatted(BASE_BUDGET.toSeconds(), NANOS_PER_CHAR / 1_000),
          null,
          false,
          false);
    }
  }

  private LogPattern(Pattern pattern, List<String> words) {
    this.pattern = pattern;
    this.words = words;
  }

  /**
   * Compiles a pattern.
   *
   * @throws IllegalArgumentException if the pattern is invalid or exceeds a limit
   */
  public static LogPattern of(String text) {
    if (text.length() > MAX_LENGTH) {
      throw invalid("it is longer than the limit of " + MAX_LENGTH + " characters");
    }
    if (CASE_INSENSITIVE.matcher(text).find() && UNFOLDABLE.matcher(text).find()) {
      throw invalid(
          "(?i) cannot be combined with \\x{...}, U+1C80 to U+1C88, or a range that ends above U+1C7F");
    }
    if (estimateSize(text) > MAX_ESTIMATED_INSTRUCTIONS) {
      throw tooComplex();
    }
    try {
      Pattern pattern = Pattern.compile(text);
      if (pattern.programSize() > MAX_INSTRUCTIONS) {
        throw tooComplex();
      }
      boolean plain = ALTERNATIVE_WORDS.matcher(text).matches();
      return new LogPattern(pattern, plain ? List.of(text.split("\\|", -1)) : List.of());
    } catch (PatternSyntaxException e) {
      throw invalid(e.getDescription() + " in '" + text + "'; use RE2 syntax");
    }
  }

  /** Returns an upper bound on the number of elements after all repetitions are expanded. */
  private static double estimateSize(String text) {
    double nested = 1;
    double innermost = 1;
    var repetition = REPETITION.matcher(text);
    while (repetition.find()) {
      String max = repetition.group(3) == null ? repetition.group(2) : repetition.group(3);
      int count = Math.max(1, Integer.parseInt(max));
      if (repetition.group(1) == null) {
        innermost = Math.max(innermost, count);
      } else {
        nested *= count;
      }
    }
    return text.length() * nested * innermost;
  }

  private static IllegalArgumentException tooComplex() {
    return invalid(
        "it exceeds the limit of "
            + MAX_INSTRUCTIONS
            + " instructions; use fewer or smaller repetitions");
  }

  private static IllegalArgumentException invalid(String reason) {
    return new IllegalArgumentException("invalid search pattern: " + reason);
  }

  /** Returns the pattern's text. */
  @Override
  public String toString() {
    return pattern.pattern();
  }

  /**
   * Starts the search of one log, which measures its time with a monotonic clock in nanoseconds.
   */
  Search search(LongSupplier clock) {
    return search(clock, NODE_PERMITS);
  }

  Search search(LongSupplier clock, Semaphore permits) {
    return new Search(clock, permits);
  }

  /** The search of one log. It is not thread-safe. */
  final class Search {
    private final LongSupplier clock;
    private final Semaphore permits;
    private final Matcher matcher = pattern.matcher("");
    private long budgetNanos = BASE_BUDGET.toNanos();
    private long sliceNanos;
    private long checkedAt;
    private boolean hasPermit;

    private Search(LongSupplier clock, Semaphore permits) {
      this.clock = clock;
      this.permits = permits;
    }

    /**
     * Runs a batch of calls to {@link #matches}, which must not block, taking turns with the node's
     * other searches. Waiting does not count against the time limit.
     *
     * @throws CancellationException if the thread is interrupted
     */
    void withPermit(Runnable batch) {
      acquire();
      try {
        batch.run();
      } finally {
        release();
      }
    }

    private void acquire() {
      try {
        permits.acquire();
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new CancellationException();
      }
      hasPermit = true;
    }

    private void release() {
      if (hasPermit) {
        hasPermit = false;
        permits.release();
      }
    }

    /**
     * Returns whether a line contains a match.
     *
     * @throws SlowPatternException if the search has exceeded its time limit
     * @throws CancellationException if the thread is interrupted
     */
    boolean matches(String line) {
      budgetNanos += (line.length() + 1) * NANOS_PER_CHAR;
      checkedAt = clock.getAsLong();
      boolean found =
          words.isEmpty()
              ? matcher.reset(line.length() > CHECK_INTERVAL ? new TimedLine(line) : line).find()
              : containsWord(line);
      checkTime();
      return found;
    }

    private boolean containsWord(String line) {
      for (String word : words) {
        if (line.contains(word)) {
          return true;
        }
      }
      return false;
    }

    private void checkTime() {
      long now = clock.getAsLong();
      budgetNanos -= now - checkedAt;
      sliceNanos += now - checkedAt;
      checkedAt = now;
      if (budgetNanos < 0) {
        throw new SlowPatternException();
      }
      if (sliceNanos > TIME_SLICE.toNanos()) {
        if (Thread.currentThread().isInterrupted()) {
          throw new CancellationException();
        }
        boolean hadPermit = hasPermit;
        release();
        LockSupport.parkNanos(PAUSE.toNanos());
        if (hadPermit) {
          acquire();
        }
        sliceNanos = 0;
        checkedAt = clock.getAsLong();
      }
    }

    /** A long line that checks the time while it is read. */
    private final class TimedLine implements CharSequence {
      private final String text;
      private int reads;

      TimedLine(String text) {
        this.text = text;
      }

      @Override
      public char charAt(int index) {
        if (++reads % CHECK_INTERVAL == 0) {
          checkTime();
        }
        return text.charAt(index);
      }

      @Override
      public int length() {
        return text.length();
      }

      @Override
      public CharSequence subSequence(int from, int to) {
        return text.substring(from, to);
      }

      @Override
      public String toString() {
        return text;
      }
    }
  }
}
