package dev.skep.api.wire.json;

import dev.skep.api.value.ControlCharacters;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A value in a YAML or JSON (RFC 8259) document.
 *
 * <p>The accessors ({@link #at}, {@link #items}, {@link #text}, and so on) never throw. They return
 * an empty result if the value is of a different kind.
 */
public sealed interface Tree permits Mapping, Sequence, Scalar {
  /**
   * Returns the position at which the value starts, or {@link Position#NONE} if it does not come
   * from a file.
   */
  Position position();

  /** Returns a description of this value's kind for use in error messages, such as "a list". */
  String kindName();

  /** Creates a string that has no source position. */
  static Scalar of(String text) {
    return Scalar.text(Position.NONE, text);
  }

  /** Creates an integer that has no source position. */
  static Scalar of(long number) {
    return Scalar.integer(Position.NONE, number);
  }

  /** Creates a boolean that has no source position. */
  static Scalar of(boolean flag) {
    return Scalar.bool(Position.NONE, flag);
  }

  /** Creates a number from its JSON representation, with no source position. */
  static Scalar number(String digits) {
    boolean integral = digits.chars().allMatch(c -> c == '-' || Character.isDigit(c));
    return new Scalar(Position.NONE, integral ? Scalar.Type.INTEGER : Scalar.Type.FLOAT, digits);
  }

  /** Creates a list that has no source position. */
  static Sequence of(List<? extends Tree> items) {
    return new Sequence(Position.NONE, List.copyOf(items));
  }

  /** Creates a mapping that has no source position. */
  static Mapping of(Map<String, ? extends Tree> values) {
    LinkedHashMap<String, Mapping.Entry> entries = new LinkedHashMap<>();
    values.forEach((key, value) -> entries.put(key, new Mapping.Entry(Position.NONE, value)));
    return new Mapping(Position.NONE, entries);
  }

  /** Creates a list of strings that has no source position. */
  static Sequence ofStrings(List<String> strings) {
    return Sequence.ofStrings(Position.NONE, strings);
  }

  /** Creates a mapping of strings that has no source position. */
  static Mapping ofStringMap(Map<String, String> strings) {
    LinkedHashMap<String, Tree> values = new LinkedHashMap<>();
    strings.forEach((key, text) -> values.put(key, of(text)));
    return of(values);
  }

  /** Creates a mapping of strings that is sorted by key, which is how Go encodes maps. */
  static Mapping ofSortedStringMap(Map<String, String> strings) {
    return ofStringMap(new TreeMap<>(strings));
  }

  /**
   * Creates a mapping with a fixed set of fields and no source position.
   *
   * @param omittedFields the fields that are omitted from the output; see {@link
   *     Mapping#omittedFields}
   */
  static Mapping record(Map<String, ? extends Tree> values, Map<String, Tree> omittedFields) {
    return new Mapping(Position.NONE, of(values).entries(), Map.copyOf(omittedFields));
  }

  /**
   * Returns a copy for display, with {@link ControlCharacters#escape} applied to all keys and
   * strings.
   */
  default Tree escaped() {
    return switch (this) {
      case Scalar scalar ->
          scalar.type() == Scalar.Type.STRING
              ? of(ControlCharacters.escape(scalar.text()))
              : scalar;
      case Sequence list -> of(list.items().stream().map(Tree::escaped).toList());
      case Mapping mapping -> {
        Map<String, Tree> values = new LinkedHashMap<>();
        mapping
            .fields()
            .forEach((key, value) -> values.put(ControlCharacters.escape(key), value.escaped()));
        yield new Mapping(Position.NONE, of(values).entries(), mapping.omittedFields());
      }
    };
  }

  /** Returns the value for a key, or {@link Scalar#NULL_VALUE} if the key is absent. */
  default Tree at(String key) {
    return Scalar.NULL_VALUE;
  }

  /** Returns the items of a list, or an empty list if this value is not a list. */
  default List<Tree> items() {
    return List.of();
  }

  /** Returns the items of a list as strings. */
  default List<String> strings() {
    // Most lists are absent, and creating a stream for each of them would add measurable overhead.
    return items().isEmpty() ? List.of() : items().stream().map(Tree::text).toList();
  }

  /**
   * Returns the entries of a mapping with their values as strings, or an empty map if this value is
   * not a mapping.
   */
  default Map<String, String> stringMap() {
    return Map.of();
  }

  /** Returns the entries of a mapping, or an empty map if this value is not a mapping. */
  default Map<String, Tree> fields() {
    return Map.of();
  }

  /**
   * Returns a string, number, or boolean as a string. Returns an empty string for any other value.
   */
  default String text() {
    return "";
  }

  /** Returns this value as an integer, or 0 if it is not a number. */
  default long number() {
    return 0;
  }

  /** Returns whether this value is the boolean {@code true}. */
  default boolean isTrue() {
    return false;
  }

  /** Returns whether this value is null. */
  default boolean isNull() {
    return false;
  }

  /** Returns whether this value is neither null nor an empty string, list, or mapping. */
  boolean isPresent();
}
