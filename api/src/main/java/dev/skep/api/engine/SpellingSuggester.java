package dev.skep.api.engine;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Suggests the closest known word for a misspelled word. */
public final class SpellingSuggester {
  /**
   * Number of input characters per allowed edit. Longer words may therefore differ more from their
   * suggestions.
   */
  private static final int CHARACTERS_PER_EDIT = 3;

  /**
   * Maximum length of a word for which suggestions are computed. Longer input cannot resemble any
   * known word and would be expensive to compare.
   */
  private static final int MAX_LENGTH = 40;

  /** Maximum number of suggested names, so that the message fits on a line. */
  private static final int MAX_NAMES = 3;

  private SpellingSuggester() {}

  /**
   * Returns a {@code ; did you mean …?} suffix for an error message about an unknown word, or an
   * empty string if no known word is similar.
   */
  public static String suggestion(String word, Collection<String> known) {
    return findClosest(word, known).map(match -> "; did you mean '" + match + "'?").orElse("");
  }

  /**
   * Like {@link #suggestion}, for the name of an object. It prefers the names that only add a
   * stack's prefix, and suggests nothing if the name is known.
   */
  public static String nameSuggestion(String name, Collection<String> known) {
    if (known.contains(name)) {
      return "";
    }
    List<String> prefixed =
        known.stream()
            .filter(it -> it.endsWith("_" + name))
            .distinct()
            .sorted()
            .limit(MAX_NAMES)
            .toList();
    return prefixed.isEmpty()
        ? suggestion(name, known)
        : "; did you mean '" + String.join("' or '", prefixed) + "'?";
  }

  /**
   * Returns the known word that is most similar to the given word, or empty if none is similar
   * enough.
   */
  public static Optional<String> findClosest(String word, Collection<String> known) {
    if (word.length() > MAX_LENGTH) {
      return Optional.empty();
    }
    String normalized = normalize(word);
    return known.stream()
        .filter(
            candidate -> editDistance(normalized, normalize(candidate)) <= maxDistance(normalized))
        .min(
            Comparator.comparingInt(
                    (String candidate) -> editDistance(normalized, normalize(candidate)))
                .thenComparing(Comparator.naturalOrder()));
  }

  private static int maxDistance(String word) {
    // Any single character is one edit away from any other, so a suggestion would be meaningless.
    return word.length() <= 1 ? 0 : Math.max(1, word.length() / CHARACTERS_PER_EDIT);
  }

  private static String normalize(String word) {
    return word.toLowerCase(Locale.ROOT).replace('-', '_');
  }

  /**
   * Returns the edit distance between two strings, counting insertions, deletions, substitutions,
   * and transpositions of adjacent characters.
   */
  private static int editDistance(String a, String b) {
    int[][] cost = new int[a.length() + 1][b.length() + 1];
    for (int i = 0; i <= a.length(); i++) {
      for (int j = 0; j <= b.length(); j++) {
        if (i == 0 || j == 0) {
          cost[i][j] = i + j;
          continue;
        }
        int substitution = cost[i - 1][j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        cost[i][j] = Math.min(substitution, Math.min(cost[i - 1][j], cost[i][j - 1]) + 1);
        if (i > 1
            && j > 1
            && a.charAt(i - 1) == b.charAt(j - 2)
            && a.charAt(i - 2) == b.charAt(j - 1)) {
          cost[i][j] = Math.min(cost[i][j], cost[i - 2][j - 2] + 1);
        }
      }
    }
    return cost[a.length()][b.length()];
  }
}
