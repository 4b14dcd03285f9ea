package dev.skep.server.dockerapi;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * The filters of a list request. An object matches a key if it matches any of the key's values. For
 * {@code label}, it must match all values.
 *
 * @param valuesByKey the filter values by key
 */
record DockerFilters(Map<String, List<String>> valuesByKey) {
  /**
   * Parses both formats that clients send: {@code {"name":["web"]}} and {@code
   * {"name":{"web":true}}}.
   *
   * @param allowedKeys the filter keys that the endpoint supports
   * @throws DockerException with Docker's message if the input is not valid JSON or contains an
   *     unsupported key
   */
  static DockerFilters parse(String text, Set<String> allowedKeys) {
    DockerFilters filters = parse(text);
    for (String key : filters.valuesByKey.keySet()) {
      if (!allowedKeys.contains(key)) {
        throw DockerException.invalid("invalid filter '" + key + "'");
      }
    }
    return filters;
  }

  /** Parses filters without restricting their keys. */
  static DockerFilters parse(String text) {
    Map<String, List<String>> valuesByKey = new LinkedHashMap<>();
    if (!text.isEmpty()) {
      json(text).fields().forEach((key, values) -> valuesByKey.put(key, values(values)));
    }
    return new DockerFilters(valuesByKey);
  }

  private static Mapping json(String text) {
    try {
      if (JsonReader.read(text) instanceof Mapping filters) {
        return filters;
      }
    } catch (IllegalArgumentException e) {
      // The Docker Engine does not report the details of the parse error either.
    }
    throw DockerException.invalid("invalid filter");
  }

  private static List<String> values(Tree values) {
    return switch (values) {
      case Sequence list when list.items().stream().allMatch(DockerFilters::isText) ->
          list.strings();
      case Mapping set when set.fields().values().stream().noneMatch(DockerFilters::isText) ->
          List.copyOf(set.fields().keySet());
      default -> throw DockerException.invalid("invalid filter");
    };
  }

  private static boolean isText(Tree value) {
    return value instanceof Scalar scalar && scalar.isText();
  }

  boolean has(String key) {
    return valuesByKey.containsKey(key);
  }

  List<String> values(String key) {
    return valuesByKey.getOrDefault(key, List.of());
  }

  /** Returns whether the filter is absent or one of its values matches. */
  boolean matches(String key, BiPredicate<String, String> matcher, String actual) {
    return !has(key) || values(key).stream().anyMatch(value -> matcher.test(actual, value));
  }

  boolean matchesPrefix(String key, String actual) {
    return matches(key, String::startsWith, actual);
  }

  boolean matchesExactly(String key, String actual) {
    return matches(key, String::equals, actual);
  }

  /**
   * Returns whether the labels satisfy all label filters, each of the form {@code key} or {@code
   * key=value}.
   */
  boolean matchesLabels(String key, Map<String, String> labels) {
    return values(key).stream()
        .map(label -> label.split("=", 2))
        .allMatch(label ->
            label.length == 1
                ? labels.containsKey(label[0])
                : label[1].equals(labels.get(label[0])));
  }
}
