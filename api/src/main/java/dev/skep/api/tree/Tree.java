package dev.skep.api.tree;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A value of a text in YAML or JSON (RFC 8259).
 *
 * <p>The methods that look into it ({@link #at}, {@link #items}, {@link #text} and so on) never
 * fail: a value of another kind has nothing to say.
 */
public sealed interface Tree permits Mapping, Sequence, Scalar {
  /** Where the value starts; {@link Position#NOWHERE} if it comes from no file. */
  Position position();

  /** What to call it in a message. */
  String kindName();

  /** A text that stands nowhere. */
  static Scalar of(String text) {
    return Scalar.text(Position.NOWHERE, text);
  }

  /** A whole number that stands nowhere. */
  static Scalar of(long number) {
    return Scalar.integer(Position.NOWHERE, number);
  }

  /** A boolean that stands nowhere. */
  static Scalar of(boolean flag) {
    return Scalar.flag(Position.NOWHERE, flag);
  }

  /** A number as JSON writes it, that stands nowhere. */
  static Scalar number(String digits) {
    boolean whole = digits.chars().allMatch(each -> each == '-' || Character.isDigit(each));
    return new Scalar(Position.NOWHERE, whole ? Scalar.Type.INTEGER : Scalar.Type.FLOAT, digits);
  }

  /** A list that stands nowhere. */
  static Sequence of(List<? extends Tree> items) {
    return new Sequence(Position.NOWHERE, List.copyOf(items));
  }

  /** Values by key that stand nowhere. */
  static Mapping of(Map<String, ? extends Tree> values) {
    LinkedHashMap<String, Mapping.Entry> entries = new LinkedHashMap<>();
    values.forEach((key, value) -> entries.put(key, new Mapping.Entry(Position.NOWHERE, value)));
    return new Mapping(Position.NOWHERE, entries);
  }

  /** A list of texts that stands nowhere. */
  static Sequence ofTexts(List<String> texts) {
    return Sequence.ofTexts(Position.NOWHERE, texts);
  }

  /** Texts by key that stand nowhere. */
  static Mapping ofPairs(Map<String, String> texts) {
    LinkedHashMap<String, Tree> values = new LinkedHashMap<>();
    texts.forEach((key, text) -> values.put(key, of(text)));
    return of(values);
  }

  /**
   * A record that stands nowhere.
   *
   * @param silent see {@link Mapping#silent}
   */
  static Mapping record(Map<String, ? extends Tree> values, Map<String, Tree> silent) {
    return new Mapping(Position.NOWHERE, of(values).entries(), Map.copyOf(silent));
  }

  /** What stands under a key; {@link Scalar#NOTHING} if there is none. */
  default Tree at(String key) {
    return Scalar.NOTHING;
  }

  /** The values of a list; none of anything else. */
  default List<Tree> items() {
    return List.of();
  }

  /** The texts of a list. */
  default List<String> texts() {
    // Most lists are not there; a stream for each of them would be felt.
    return items().isEmpty() ? List.of() : items().stream().map(Tree::text).toList();
  }

  /** The texts by key. */
  default Map<String, String> pairs() {
    return Map.of();
  }

  /** The values by key; none of what has no keys. */
  default Map<String, Tree> fields() {
    return Map.of();
  }

  /** The text, the digits of a number, {@code true} or {@code false}; else empty. */
  default String text() {
    return "";
  }

  /** The whole number; 0 if this is none. */
  default long number() {
    return 0;
  }

  /** Whether this is {@code true}. */
  default boolean isTrue() {
    return false;
  }

  /** Whether this is null. */
  default boolean isNull() {
    return false;
  }

  /** Whether there is something: no null, no empty text, list or mapping. */
  boolean isPresent();
}
