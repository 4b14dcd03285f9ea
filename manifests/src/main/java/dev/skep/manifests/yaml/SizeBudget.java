package dev.skep.manifests.yaml;

import dev.skep.api.wire.json.Position;
import dev.skep.manifests.yaml.YamlReader.YamlParseException;

/**
 * Tracks how many more values and characters the files of one stack can contain after alias
 * expansion.
 */
final class SizeBudget {
  private long remainingValues = Limits.MAX_VALUES;
  private long remainingCharacters = Limits.MAX_EXPANDED_CHARACTERS;

  /**
   * Deducts values and characters from the budget.
   *
   * @throws YamlParseException if the budget is exceeded
   */
  void spend(Position at, long valueCount, long characterCount) {
    remainingValues -= valueCount;
    remainingCharacters -= characterCount;
    if (remainingValues < 0 || remainingCharacters < 0) {
      throw new YamlParseException(
          at,
          ("the files of a stack can contain at most %s values and %s characters after aliases are"
                  + " expanded")
              .formatted(Limits.MAX_VALUES, Limits.MAX_EXPANDED_CHARACTERS));
    }
  }

  /** Returns the remaining number of values. */
  long remainingValues() {
    return remainingValues;
  }

  /** Returns the remaining number of characters. */
  long remainingCharacters() {
    return remainingCharacters;
  }
}
