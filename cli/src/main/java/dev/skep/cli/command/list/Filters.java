package dev.skep.cli.command.list;

import dev.skep.api.wire.json.Tree;
import dev.skep.cli.command.base.CliException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * List filters with Docker's semantics: values of the same key are combined with OR, and different
 * keys with AND.
 */
public final class Filters {
  private final Map<String, List<String>> valuesByKey;

  private Filters(Map<String, List<String>> valuesByKey) {
    this.valuesByKey = valuesByKey;
  }

  /**
   * Parses {@code key=value} filters.
   *
   * @param supportedKeys the supported filter keys
   */
  public static Filters parse(List<String> filters, String... supportedKeys) {
    Map<String, List<String>> valuesByKey = new LinkedHashMap<>();
    for (String text : filters) {
      int equals = text.indexOf('=');
      if (equals <= 0) {
        throw CliException.usage(
            "invalid filter '" + text + "': use KEY=VALUE, for example name=web");
      }
      String key = text.substring(0, equals).strip();
      if (!List.of(supportedKeys).contains(key)) {
        throw CliException.usage(
            "Invalid filter '" + key + "'; supported filters are " + List.of(supportedKeys));
      }
      valuesByKey
          .computeIfAbsent(key, k -> new ArrayList<>())
          .add(text.substring(equals + 1).strip());
    }
    return new Filters(valuesByKey);
  }

  /**
   * Returns whether any filter value for the key satisfies the predicate. Returns true if there is
   * no filter for the key.
   */
  public boolean matches(String key, Predicate<String> test) {
    List<String> values = valuesByKey.getOrDefault(key, List.of());
    return values.isEmpty() || values.stream().anyMatch(test);
  }

  /**
   * Returns whether a string starts with any filter value for the key. Returns true if there is no
   * filter for the key.
   */
  public boolean matchesPrefix(String key, String text) {
    return matches(key, text::startsWith);
  }

  /**
   * Returns whether the labels match every filter value for the key. Each value has the form {@code
   * KEY} or {@code KEY=VALUE}.
   */
  public boolean matchesLabels(String key, Tree labels) {
    return valuesByKey.getOrDefault(key, List.of()).stream()
        .allMatch(label -> {
          String[] parts = label.split("=", 2);
          return labels.fields().containsKey(parts[0])
              && (parts.length == 1 || labels.at(parts[0]).text().equals(parts[1]));
        });
  }
}
