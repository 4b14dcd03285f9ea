package dev.skep.manifests.validate;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.math.BigDecimal;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Describes the values that are valid at one location in a manifest. Versions are given as the
 * minor number of a Compose file version 3.x.
 */
sealed interface ValueSchema {
  /**
   * Returns whether a value has the right type. The contents of lists and mappings are not checked.
   */
  default boolean matchesType(Tree tree) {
    return switch (this) {
      case AnySchema _ -> true;
      case NullSchema _ -> tree.isNull();
      case ScalarSchema single -> tree instanceof Scalar scalar && single.accepts(scalar);
      case EnumSchema choice ->
          tree instanceof Scalar scalar
              && scalar.type() == Type.STRING
              && choice.choices().contains(scalar.text());
      case ListSchema _ -> tree instanceof Sequence;
      case ObjectSchema _, MapSchema _ -> tree instanceof Mapping;
      case OneOf oneOf -> oneOf.choiceFor(tree).isPresent();
      case Since since -> since.schema().matchesType(tree);
    };
  }

  /** Returns a description of the expected type for error messages. */
  default String description() {
    return switch (this) {
      case AnySchema _ -> "any value";
      case NullSchema _ -> "";
      case ScalarSchema single -> single.typeDescription();
      case EnumSchema choice ->
          choice.choices().size() > 3
              ? "one of " + String.join(", ", choice.choices())
              : String.join(" or ", choice.choices());
      case ListSchema _ -> "a list";
      case ObjectSchema _, MapSchema _ -> "a mapping";
      case OneOf oneOf ->
          oneOf.choices().stream()
              .map(ValueSchema::description)
              .filter(description -> !description.isEmpty())
              .distinct()
              .collect(Collectors.joining(" or "));
      case Since since -> since.schema().description();
    };
  }

  /** Returns the schemas that a value can match in any version, with all choices flattened. */
  default Stream<ValueSchema> alternatives() {
    return switch (this) {
      case OneOf oneOf -> oneOf.choices().stream().flatMap(ValueSchema::alternatives);
      case Since since -> since.schema().alternatives();
      default -> Stream.of(this);
    };
  }

  /** Accepts any value. */
  record AnySchema() implements ValueSchema {}

  /** Accepts only null. */
  record NullSchema() implements ValueSchema {}

  /**
   * Accepts a scalar.
   *
   * @param types the accepted scalar types
   * @param format an additional constraint on the format of the value
   */
  record ScalarSchema(Set<Type> types, Format format) implements ValueSchema {
    public ScalarSchema {
      types = Collections.unmodifiableSet(EnumSet.copyOf(types));
    }

    private boolean accepts(Scalar scalar) {
      return types.contains(scalar.type())
          || scalar.type() == Type.TIME && types.contains(Type.STRING)
          || types.contains(Type.INTEGER) && isInteger(scalar);
    }

    /** Returns whether a floating-point number, such as {@code 2.0}, has an integer value. */
    private static boolean isInteger(Scalar scalar) {
      return scalar.type() == Type.FLOAT
          && scalar.text().matches("-?[0-9].*")
          && new BigDecimal(scalar.text()).stripTrailingZeros().scale() <= 0;
    }

    private String typeDescription() {
      if (types.contains(Type.FLOAT)) {
        return types.contains(Type.STRING) ? "a string or a number" : "a number";
      }
      return String.join(
          " or ", types.stream().filter(type -> type != Type.NULL).map(Type::description).toList());
    }
  }

  /**
   * Accepts one of a fixed set of strings.
   *
   * @param choices the accepted strings
   * @param hint how to fix an invalid value, or empty
   */
  record EnumSchema(List<String> choices, String hint) implements ValueSchema {
    public EnumSchema {
      choices = List.copyOf(choices);
    }

    EnumSchema(List<String> choices) {
      this(choices, "");
    }
  }

  /**
   * Accepts a list.
   *
   * @param item the schema of each item
   * @param uniqueBefore the first minor version that allows duplicate items: 0 if all versions do,
   *     or {@link #COMPOSE_SPEC} if only the default mode does
   */
  record ListSchema(ValueSchema item, int uniqueBefore) implements ValueSchema {}

  /**
   * Accepts a mapping with a fixed set of keys. Instances are immutable, so the builder methods
   * return copies.
   *
   * @param keys the known keys by name
   * @param required the keys that must be present
   * @param openSince the first minor version in which unknown keys are accepted and ignored, or
   *     {@link #NEVER}
   * @param extensionsSince the first minor version in which keys that start with {@code x-} are
   *     accepted, or {@link #NEVER}
   */
  record ObjectSchema(
      SequencedMap<String, Key> keys, Set<String> required, int openSince, int extensionsSince)
      implements ValueSchema {
    public ObjectSchema {
      keys = Collections.unmodifiableSequencedMap(new LinkedHashMap<>(keys));
      required = Set.copyOf(required);
    }

    /**
     * Returns the key names to suggest for a file of the given version. Keys that exist only in the
     * Compose Specification are excluded for 3.x files.
     */
    List<String> keyNames(int version) {
      return keys.entrySet().stream()
          .filter(key -> version >= COMPOSE_SPEC || key.getValue().since() < COMPOSE_SPEC)
          .map(Map.Entry::getKey)
          .toList();
    }

    /** Returns a copy with additional keys that exist in all versions. */
    ObjectSchema with(ValueSchema value, String... names) {
      return since(0, value, names);
    }

    /** Returns a copy with additional keys that were introduced in version 3.{@code version}. */
    ObjectSchema since(int version, ValueSchema value, String... names) {
      LinkedHashMap<String, Key> extended = new LinkedHashMap<>(keys);
      List.of(names).forEach(name -> extended.put(name, new Key(value, version)));
      return new ObjectSchema(extended, required, openSince, extensionsSince);
    }

    /** Returns a copy with additional keys that exist only in the Compose Specification. */
    ObjectSchema composeSpec(ValueSchema value, String... names) {
      return since(COMPOSE_SPEC, value, names);
    }

    /** Returns a copy without the given keys. */
    ObjectSchema without(String... names) {
      LinkedHashMap<String, Key> reduced = new LinkedHashMap<>(keys);
      List.of(names).forEach(reduced::remove);
      return new ObjectSchema(reduced, required, openSince, extensionsSince);
    }

    /** Returns a copy that requires exactly the given keys. */
    ObjectSchema requiring(String... names) {
      return new ObjectSchema(keys, Set.of(names), openSince, extensionsSince);
    }

    /**
     * Returns a copy that accepts and ignores unknown keys in version 3.{@code version} and later.
     */
    ObjectSchema openSince(int version) {
      return new ObjectSchema(keys, required, version, extensionsSince);
    }

    /** Returns a copy that accepts extension fields in version 3.{@code version} and later. */
    ObjectSchema extensionsSince(int version) {
      return new ObjectSchema(keys, required, openSince, version);
    }
  }

  /**
   * Accepts a mapping with user-defined keys.
   *
   * @param name the pattern that keys must match
   * @param value the schema of each value
   * @param allowsOtherKeys whether keys that do not match the pattern are also accepted, because
   *     the official schema does not restrict them. Their values must still match the schema, since
   *     other values cannot be converted.
   */
  record MapSchema(Pattern name, ValueSchema value, boolean allowsOtherKeys)
      implements ValueSchema {
    MapSchema(Pattern name, ValueSchema value) {
      this(name, value, false);
    }
  }

  /**
   * Accepts one of several alternatives. A value is validated against the first alternative that
   * matches its type.
   */
  record OneOf(List<ValueSchema> choices) implements ValueSchema {
    public OneOf {
      choices = List.copyOf(choices);
    }

    Optional<ValueSchema> choiceFor(Tree tree) {
      return choices.stream().filter(choice -> choice.matchesType(tree)).findFirst();
    }
  }

  /**
   * An alternative that was added in a later version.
   *
   * @param version the minor version that added it
   * @param schema the schema of the alternative
   */
  record Since(int version, ValueSchema schema) implements ValueSchema {}

  /** Matches any non-empty key. An empty key is rejected only in 3.x files. */
  Pattern ANY_NAME = Pattern.compile(".+", Pattern.DOTALL);

  /** A version number that is higher than all others, for features that no version supports. */
  int NEVER = Integer.MAX_VALUE;

  /**
   * The pseudo-version for features that exist only in the Compose Specification, which is
   * unversioned.
   */
  int COMPOSE_SPEC = 1_000;

  /**
   * A known key of a mapping.
   *
   * @param value the schema of its value
   * @param since the minor version that introduced the key
   */
  record Key(ValueSchema value, int since) {}

  /** Returns a mapping schema with no keys, to which keys can then be added. */
  static ObjectSchema objectSchema() {
    return new ObjectSchema(new LinkedHashMap<>(), Set.of(), NEVER, NEVER);
  }

  /** Returns a schema for a mapping with arbitrary keys and the given value schema. */
  static ValueSchema mapOf(ValueSchema value) {
    return new MapSchema(ANY_NAME, value);
  }

  /** Returns a schema for a mapping with arbitrary keys, including the empty key. */
  static ValueSchema openMapOf(ValueSchema value) {
    return new MapSchema(ANY_NAME, value, true);
  }

  /** Returns a schema for a list. */
  static ValueSchema listOf(ValueSchema item) {
    return new ListSchema(item, 0);
  }

  /** Returns a schema for a list whose items must be unique in strict mode. */
  static ValueSchema setOf(ValueSchema item) {
    return new ListSchema(item, COMPOSE_SPEC);
  }

  /** Returns a schema that accepts any of the given alternatives. */
  static ValueSchema oneOf(ValueSchema... choices) {
    return new OneOf(List.of(choices));
  }

  /** Restricts a schema to files that follow the Compose Specification. */
  static ValueSchema composeSpec(ValueSchema schema) {
    return new Since(COMPOSE_SPEC, schema);
  }

  /** Returns a schema for a string. */
  static ValueSchema text() {
    return text(Format.ANY);
  }

  /** Returns a schema for a string in the given format. */
  static ValueSchema text(Format format) {
    return new ScalarSchema(EnumSet.of(Type.STRING), format);
  }

  /** Returns a schema for a boolean. */
  static ValueSchema flag() {
    return new ScalarSchema(EnumSet.of(Type.BOOLEAN), Format.ANY);
  }

  /** Returns a schema for an integer. */
  static ValueSchema integer() {
    return new ScalarSchema(EnumSet.of(Type.INTEGER), Format.ANY);
  }

  /** Returns a schema for a number. */
  static ValueSchema number() {
    return new ScalarSchema(EnumSet.of(Type.INTEGER, Type.FLOAT), Format.ANY);
  }

  /** Returns a schema for a string or a number. */
  static ValueSchema textOrNumber(Format format) {
    return new ScalarSchema(EnumSet.of(Type.STRING, Type.INTEGER, Type.FLOAT), format);
  }

  /** Returns a schema for a string, a number or null. */
  static ValueSchema textNumberOrNull() {
    return new ScalarSchema(
        EnumSet.of(Type.STRING, Type.INTEGER, Type.FLOAT, Type.NULL), Format.AS_TEXT);
  }

  /** Returns a schema that also accepts null. */
  static ValueSchema nullable(ValueSchema schema) {
    return oneOf(schema, new NullSchema());
  }
}
