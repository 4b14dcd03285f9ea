package dev.skep.api.wire.docker;

import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The filters of a list request, with Docker's semantics. An object matches a key if it matches any
 * of the key's values. For labels, it must match all values.
 *
 * @param valuesByKey the filter values by key
 */
public record ListFilters(Map<String, List<String>> valuesByKey) {
  /** Returns whether there is a filter for the key. */
  public boolean has(String key) {
    return valuesByKey.containsKey(key);
  }

  /** Returns the values for the key, or an empty list if there is no filter for it. */
  public List<String> values(String key) {
    return valuesByKey.getOrDefault(key, List.of());
  }

  /** Returns whether the filter is absent or one of its values satisfies the predicate. */
  public boolean matches(String key, Predicate<String> test) {
    return !has(key) || values(key).stream().anyMatch(test);
  }

  /** Returns whether the filter is absent or one of its values is a prefix of the text. */
  public boolean matchesPrefix(String key, String text) {
    return matches(key, text::startsWith);
  }

  /** Returns whether the filter is absent or one of its values equals the text. */
  public boolean matchesExactly(String key, String text) {
    return matches(key, text::equals);
  }

  /** Returns whether the labels match all values, each {@code KEY} or {@code KEY=VALUE}. */
  public boolean matchesLabels(String key, Map<String, String> labels) {
    return values(key).stream()
        .map(label -> label.split("=", 2))
        .allMatch(label ->
            label.length == 1
                ? labels.containsKey(label[0])
                : label[1].equals(labels.get(label[0])));
  }
}
