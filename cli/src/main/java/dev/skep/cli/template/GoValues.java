package dev.skep.cli.template;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Formats values and determines their truth value as Go templates do. */
final class GoValues {
  private GoValues() {}

  /** Formats a value as {@code {{.}}} prints it. */
  static String format(Tree value) {
    return value.isNull() ? "<no value>" : formatNested(value);
  }

  private static String formatNested(Tree value) {
    return switch (value) {
      case Scalar scalar -> scalar.isNull() ? "<nil>" : scalar.text();
      case Sequence items ->
          items.items().stream()
              .map(GoValues::formatNested)
              .collect(Collectors.joining(" ", "[", "]"));
      case Mapping fields ->
          sortedFields(fields).entrySet().stream()
              .map(field -> field.getKey() + ":" + formatNested(field.getValue()))
              .collect(Collectors.joining(" ", "map[", "]"));
    };
  }

  /**
   * Returns whether {@code {{if}}} treats a value as true. Null, zero, false and empty values are
   * false.
   */
  static boolean isTrue(Tree value) {
    return switch (value) {
      case Scalar scalar when scalar.type() == Type.BOOLEAN -> scalar.isTrue();
      case Scalar scalar when scalar.isNumber() -> Double.parseDouble(scalar.text()) != 0;
      default -> value.isPresent();
    };
  }

  /**
   * Returns the fields of an object sorted by key, which is the order in which Go iterates over a
   * map.
   */
  static SortedMap<String, Tree> sortedFields(Tree value) {
    return new TreeMap<>(value.fields());
  }
}
