package dev.skep.manifests.docker;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Fields;
import dev.skep.manifests.values.InvalidValueException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.BiFunction;

/** Builds a JSON object in a request body. Like the Docker CLI, it omits empty values. */
final class BodyBuilder {
  private final Position at;
  private final LinkedHashMap<String, Entry> entries = new LinkedHashMap<>();

  private BodyBuilder(Position at) {
    this.at = at;
  }

  /** Creates a builder for an object with the given source position. */
  static BodyBuilder at(Position at) {
    return new BodyBuilder(at);
  }

  /** Adds a value. */
  BodyBuilder set(String key, Tree value) {
    entries.put(key, new Entry(value.position(), value));
    return this;
  }

  /** Adds a value if it is present. */
  BodyBuilder setIfPresent(String key, Optional<? extends Tree> value) {
    value.ifPresent(tree -> set(key, tree));
    return this;
  }

  /** Adds a nested object. */
  BodyBuilder set(String key, BodyBuilder value) {
    return set(key, value.build());
  }

  /** Adds a nested object built from a section of the file, if that section is present. */
  BodyBuilder section(
      String key, Optional<Fields> section, BiFunction<BodyBuilder, Fields, BodyBuilder> fill) {
    section.ifPresent(fields -> set(key, fill.apply(at(fields.position()), fields)));
    return this;
  }

  /** Adds a string, even if it is empty. */
  BodyBuilder setText(String key, String value) {
    return set(key, Scalar.text(at, value));
  }

  /** Adds a string unless it is empty. */
  BodyBuilder text(String key, String value) {
    return value.isEmpty() ? this : setText(key, value);
  }

  /**
   * Copies a string from the Compose file, preserving its source position. An empty string is
   * omitted.
   */
  BodyBuilder text(String key, Fields from, String name) {
    String value = from.text(name);
    return value.isEmpty() ? this : set(key, Scalar.text(from.at(name), value));
  }

  /** Adds a boolean, even if it is false. */
  BodyBuilder setFlag(String key, boolean value) {
    return set(key, Scalar.bool(at, value));
  }

  /** Adds a boolean only if it is true. */
  BodyBuilder flag(String key, boolean value) {
    return value ? setFlag(key, true) : this;
  }

  /** Adds a number, even if it is zero. */
  BodyBuilder setNumber(String key, long value) {
    return set(key, Scalar.integer(at, value));
  }

  /** Adds a number unless it is zero. */
  BodyBuilder number(String key, long value) {
    return value == 0 ? this : setNumber(key, value);
  }

  /** Copies an integer from the Compose file, preserving its source position. Zero is omitted. */
  BodyBuilder number(String key, Fields from, String name) {
    long value = from.count(name, Long.MAX_VALUE).orElse(0);
    return value == 0 ? this : set(key, Scalar.integer(from.at(name), value));
  }

  /** Parses a quantity, such as a byte size or a CPU count. */
  @FunctionalInterface
  interface QuantityParser {
    long parse(String text) throws InvalidValueException;
  }

  /** Parses a quantity from the Compose file and adds it to the request. Zero is omitted. */
  BodyBuilder number(String key, Fields from, String name, QuantityParser parser) {
    String text = from.text(name);
    try {
      return text.isEmpty() ? this : number(key, parser.parse(text));
    } catch (InvalidValueException e) {
      from.reject(name, e.problem());
      return this;
    }
  }

  /**
   * Copies an integer from the Compose file, including zero, and preserves its source position.
   * Uses the default if the file has no value.
   */
  BodyBuilder setNumber(String key, Fields from, String name, long defaultValue) {
    return set(
        key, Scalar.integer(from.at(name), from.count(name, Long.MAX_VALUE).orElse(defaultValue)));
  }

  /** Copies an optional integer from the Compose file, preserving its source position. */
  BodyBuilder numberIfPresent(String key, Fields from, String name) {
    OptionalLong value = from.count(name, Long.MAX_VALUE);
    return value.isPresent() ? set(key, Scalar.integer(from.at(name), value.getAsLong())) : this;
  }

  /** Copies an optional duration from the Compose file in nanoseconds, including zero. */
  BodyBuilder durationIfPresent(String key, Fields from, String name) {
    return setIfPresent(key, nanos(from, name));
  }

  /** Copies a duration from the Compose file in nanoseconds. Zero is omitted. */
  BodyBuilder duration(String key, Fields from, String name) {
    return setIfPresent(key, nanos(from, name).filter(nanos -> nanos.number() != 0));
  }

  private static Optional<Scalar> nanos(Fields from, String name) {
    return from.duration(name).map(duration -> Scalar.integer(from.at(name), duration.toNanos()));
  }

  /** Adds a null value. */
  BodyBuilder setNull(String key) {
    return set(key, Scalar.ofNull(at));
  }

  /** Adds a list of strings unless it is empty. */
  BodyBuilder strings(String key, List<String> values) {
    return values.isEmpty() ? this : set(key, Sequence.ofStrings(at, values));
  }

  /** Adds a list unless it is empty. */
  BodyBuilder items(String key, List<? extends Tree> values) {
    return values.isEmpty() ? this : set(key, new Sequence(at, List.copyOf(values)));
  }

  /** Adds a string map unless it is empty. */
  BodyBuilder stringMap(String key, Map<String, String> values) {
    return values.isEmpty() ? this : setStringMap(key, values);
  }

  /** Adds a string map, sorted by key, even if it is empty. */
  BodyBuilder setStringMap(String key, Map<String, String> values) {
    BodyBuilder map = at(at);
    new TreeMap<>(values).forEach(map::setText);
    return set(key, map);
  }

  Mapping build() {
    return new Mapping(at, entries);
  }
}
