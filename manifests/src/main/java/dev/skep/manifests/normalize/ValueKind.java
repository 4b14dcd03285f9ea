package dev.skep.manifests.normalize;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/**
 * The type of a value in the Docker CLI's model of a stack file. The type determines how the value
 * is written in the canonical form and when it is omitted.
 */
sealed interface ValueKind {
  /** Scalars and collections of scalars. */
  enum Plain implements ValueKind {
    /** A string that is omitted when empty. */
    TEXT,
    /** A string that is written even when empty. */
    SET_TEXT,
    /** A boolean that is omitted when false. */
    FLAG,
    /** A boolean that is written even when false. */
    SET_FLAG,
    /** A signed integer that is omitted when zero. */
    INTEGER,
    /** A signed integer that is written even when zero. */
    SET_INTEGER,
    /** A non-negative integer that is omitted when zero. */
    COUNT,
    /** A non-negative integer that is written even when zero. */
    SET_COUNT,
    /**
     * An unsigned 32-bit integer that is omitted when zero. Larger values are truncated to their
     * low 32 bits.
     */
    COUNT_32,
    /** An unsigned 32-bit integer that is written even when zero. */
    SET_COUNT_32,
    /** A single-precision floating-point number that is omitted when zero. */
    RATIO,
    /** A duration that is omitted when zero. */
    DURATION,
    /** A duration that is written even when zero. */
    SET_DURATION,
    /** A memory size that is written as a string of digits and omitted when zero. */
    BYTES,
    /** A list of strings that is omitted when empty. */
    STRINGS,
    /** A list of strings or numbers, all of which are written as strings. */
    MIXED,
    /** A map with string values. */
    PAIRS,
    /** A map whose values are strings or null. */
    PAIRS_OR_NULLS,
    /** A ulimit: either a single number or a soft and a hard limit. */
    LIMIT
  }

  /**
   * A mapping with a fixed set of keys.
   *
   * @param keys the keys and their types, in output order
   * @param keepsEmpty whether the mapping is written even when empty
   * @param extensions whether keys that start with {@code x-} are kept
   */
  record ObjectKind(SequencedMap<String, ValueKind> keys, boolean keepsEmpty, boolean extensions)
      implements ValueKind {
    public ObjectKind {
      keys = Collections.unmodifiableSequencedMap(new LinkedHashMap<>(keys));
    }

    /** Returns a copy that is written even when empty. */
    ObjectKind keepEmpty() {
      return new ObjectKind(keys, true, extensions);
    }

    /** Returns a copy that keeps extension fields. */
    ObjectKind withExtensions() {
      return new ObjectKind(keys, keepsEmpty, true);
    }

    /** Returns a copy with additional keys of the same type. */
    ObjectKind with(ValueKind kind, String... names) {
      LinkedHashMap<String, ValueKind> extended = new LinkedHashMap<>(keys);
      List.of(names).forEach(name -> extended.put(name, kind));
      return new ObjectKind(extended, keepsEmpty, extensions);
    }
  }

  /** A list of mappings. */
  record ListKind(ValueKind item) implements ValueKind {}

  /**
   * A mapping with user-defined keys.
   *
   * @param value the type of the values
   * @param keepsNulls whether a null value stays null instead of becoming an empty mapping
   */
  record MapKind(ValueKind value, boolean keepsNulls) implements ValueKind {}

  /** Returns a mapping type with no keys, to which keys can then be added. */
  static ObjectKind group() {
    return new ObjectKind(new LinkedHashMap<>(), false, false);
  }
}
