package dev.skep.api.wire.rest;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Helpers that substitute empty values for fields that are missing from a request or response body.
 */
final class WireDefaults {
  private WireDefaults() {}

  static <T> List<T> list(@Nullable List<T> source) {
    return source == null ? List.of() : List.copyOf(source);
  }

  static <V> Map<String, V> map(@Nullable Map<String, V> source) {
    if (source == null || source.isEmpty()) {
      return Map.of();
    }
    source.forEach((key, value) -> {
      if (value == null) {
        throw new IllegalArgumentException(
            "'" + key + "' must not be null: specify a value or omit the key");
      }
    });
    return Collections.unmodifiableMap(new TreeMap<>(source));
  }

  /** Returns an immutable map of lists, rejecting null elements. */
  static Map<String, List<String>> lists(@Nullable Map<String, List<String>> source) {
    Map<String, List<String>> lists = map(source);
    lists.forEach((name, values) -> {
      if (values.stream().anyMatch(Objects::isNull)) {
        throw new IllegalArgumentException("'" + name + "' must not contain null values");
      }
    });
    return lists;
  }

  static String string(@Nullable String source) {
    return source == null ? "" : source;
  }
}
