package dev.skep.manifests.normalize;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.values.GoTime;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Normalizes key-value pairs that are written either as a mapping or as a list of {@code KEY=value}
 * items.
 */
final class KeyValuePairs {
  private KeyValuePairs() {}

  /** Returns the pairs as a mapping of strings. A key without a value maps to an empty string. */
  static Mapping withEmptyValues(Tree tree) {
    return of(tree, false);
  }

  /** Returns the pairs as a mapping of strings. A key without a value maps to null. */
  static Mapping withNulls(Tree tree) {
    return of(tree, true);
  }

  private static Mapping of(Tree tree, boolean keepNulls) {
    return switch (tree) {
      case Mapping mapping -> mapping.mapValues((_, value) -> asText((Scalar) value, keepNulls));
      case Sequence sequence -> {
        LinkedHashMap<String, Entry> entries = new LinkedHashMap<>();
        sequence.items().forEach(item -> addPair(entries, (Scalar) item, keepNulls));
        yield new Mapping(tree.position(), entries);
      }
      case Scalar _ ->
          throw new IllegalStateException(
              "key-value pairs passed validation but are not a list or a mapping");
    };
  }

  private static Scalar asText(Scalar scalar, boolean keepNulls) {
    return scalar.isNull() && keepNulls
        ? scalar
        : Scalar.text(scalar.position(), stringify(scalar));
  }

  /** Converts a scalar to a string in the same way as the Docker CLI. */
  static String stringify(Scalar scalar) {
    return scalar.type() == Type.TIME ? GoTime.toGoString(scalar.text()) : scalar.text();
  }

  private static void addPair(Map<String, Entry> entries, Scalar item, boolean keepNulls) {
    int equals = item.text().indexOf('=');
    String key = equals < 0 ? item.text() : item.text().substring(0, equals);
    Scalar value =
        equals >= 0
            ? Scalar.text(item.position(), item.text().substring(equals + 1))
            : keepNulls ? Scalar.ofNull(item.position()) : Scalar.text(item.position(), "");
    entries.put(key, new Entry(item.position(), value));
  }
}
