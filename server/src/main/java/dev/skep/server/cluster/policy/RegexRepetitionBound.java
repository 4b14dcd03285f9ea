package dev.skep.server.cluster.policy;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Computes the number of repetitions that a regular expression requires regardless of the input.
 * For example, {@code (?:a{3}b){5}} repeats {@code a} 15 times. This matters because zero-width
 * elements such as {@code ^} repeat without reading any characters.
 */
final class RegexRepetitionBound {
  private static final Pattern QUANTIFIER = Pattern.compile("\\{([0-9]{1,10})(?:,[0-9]*)?}");

  /**
   * Matches constructs that may contain braces but no quantifiers: quoted sequences, escapes and
   * character classes.
   */
  private static final Pattern LITERAL =
      Pattern.compile(
          "\\\\Q.*?(?:\\\\E|$)|\\\\[xpPN]\\{[^}]*}|\\\\.|\\[\\^?]?(?:\\\\.|[^]\\\\])*+]",
          Pattern.DOTALL);

  private RegexRepetitionBound() {}

  /** Returns the repetition count of the most-repeated part of the pattern. */
  static double max(String pattern) {
    Deque<Double> groups = new ArrayDeque<>();
    double max = 1;
    double last = 1;
    Matcher literal = LITERAL.matcher(pattern);
    Matcher quantifier = QUANTIFIER.matcher(pattern);
    int index = 0;
    while (index < pattern.length()) {
      int next = index + 1;
      if (literal.region(index, pattern.length()).lookingAt()) {
        last = 1;
        next = literal.end();
      } else if (quantifier.region(index, pattern.length()).lookingAt()) {
        last *= Math.max(1, Double.parseDouble(quantifier.group(1)));
        next = quantifier.end();
      } else if (pattern.charAt(index) == '(') {
        groups.push(max);
        max = 1;
        last = 1;
      } else if (pattern.charAt(index) == ')' && !groups.isEmpty()) {
        last = max;
        max = groups.pop();
      } else {
        last = 1;
      }
      max = Math.max(max, last);
      index = next;
    }
    return max;
  }
}
