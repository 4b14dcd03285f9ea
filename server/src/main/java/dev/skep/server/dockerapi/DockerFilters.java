package dev.skep.server.dockerapi;

import dev.skep.api.wire.docker.ListFilters;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Parses the {@code filters} query parameter. */
final class DockerFilters {
  private DockerFilters() {}

  /**
   * Parses both formats that clients send: {@code {"name":["web"]}} and {@code
   * {"name":{"web":true}}}.
   *
   * @param allowedKeys the filter keys that the endpoint supports
   * @throws DockerException with Docker's message if the input is not valid JSON or contains an
   *     unsupported key
   */
  static ListFilters parse(String text, Set<String> allowedKeys) {
    ListFilters filters = parse(text);
    for (String key : filters.valuesByKey().keySet()) {
      if (!allowedKeys.contains(key)) {
        throw DockerException.invalid("invalid filter '" + key + "'");
      }
    }
    return filters;
  }

  /** Parses filters without restricting their keys. */
  static ListFilters parse(String text) {
    Map<String, List<String>> valuesByKey = new LinkedHashMap<>();
    if (!text.isEmpty()) {
      json(text).fields().forEach((key, values) -> valuesByKey.put(key, values(values)));
    }
    return new ListFilters(valuesByKey);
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
}
