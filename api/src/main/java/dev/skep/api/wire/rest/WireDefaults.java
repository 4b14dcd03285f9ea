package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Copies the maps of a request or response body. A missing map is empty; null values fail. */
final class WireDefaults {
  private WireDefaults() {}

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
    return Immutable.map(source);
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
}
