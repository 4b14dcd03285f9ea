package dev.skep.manifests.tree;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.values.GoDuration;
import dev.skep.manifests.values.InvalidValueException;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Provides typed access to the values of a mapping. The structure has already been validated, so a
 * value of the wrong type indicates a bug in skep, whereas a value that is out of range is an error
 * in the manifest.
 *
 * @param mapping the underlying mapping
 * @param problems collects errors for values that are out of range
 */
public record Fields(Mapping mapping, Problems problems) {
  /** Returns the position at which the mapping starts. */
  public Position position() {
    return mapping.position();
  }

  /** Returns the position of a value, or of the mapping if the key is missing. */
  public Position at(String key) {
    return mapping.positionOf(key);
  }

  /** Reports an error at the position of a value. */
  public void reject(String key, String problem) {
    problems.error(at(key), problem);
  }

  /** Returns a string value, or an empty string if the key is missing. */
  public String text(String key) {
    return mapping.text(key);
  }

  /** Returns a string value, or the default if the value is missing or empty. */
  public String text(String key, String defaultValue) {
    return text(key).isEmpty() ? defaultValue : text(key);
  }

  /** Runs a parser, and reports its {@link IllegalArgumentException} at the position of a value. */
  public void check(String key, Runnable parser) {
    try {
      parser.run();
    } catch (IllegalArgumentException e) {
      reject(key, String.valueOf(e.getMessage()));
    }
  }

  /** Returns a boolean value, if it is present. */
  public Optional<Boolean> flag(String key) {
    return scalar(key).map(scalar -> Boolean.parseBoolean(scalar.text()));
  }

  /** Returns whether a boolean value is present and true. */
  public boolean isSet(String key) {
    return flag(key).orElse(false);
  }

  /**
   * Returns an integer between 0 and {@code max}, if it is present. An invalid value is reported as
   * an error and yields empty.
   */
  public OptionalLong count(String key, long max) {
    return count(key, max, key);
  }

  /** Like {@link #count(String, long)}, but uses the given name for the key in error messages. */
  public OptionalLong count(String key, long max, String displayName) {
    Optional<Scalar> scalar = scalar(key);
    if (scalar.isEmpty()) {
      return OptionalLong.empty();
    }
    try {
      long value = new BigDecimal(scalar.get().text()).longValueExact();
      if (value >= 0 && value <= max) {
        return OptionalLong.of(value);
      }
    } catch (ArithmeticException | NumberFormatException e) {
      // Fractions, infinities and values that exceed 64 bits are reported below.
    }
    problems.error(
        scalar.get().position(),
        "'%s' must be an integer %s, not %s"
            .formatted(
                displayName,
                max == Long.MAX_VALUE ? "greater than or equal to 0" : "between 0 and " + max,
                scalar.get().text()));
    return OptionalLong.empty();
  }

  /**
   * Returns an integer between 0 and {@code max}, or the default if the value is missing or
   * invalid.
   */
  public int count(String key, int max, int defaultValue) {
    return (int) count(key, (long) max).orElse(defaultValue);
  }

  /**
   * Returns a duration, if it is present. An invalid value is reported as an error and yields
   * empty.
   */
  public Optional<Duration> duration(String key) {
    Optional<Scalar> scalar = scalar(key);
    if (scalar.isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(GoDuration.parse(scalar.get().text()));
    } catch (InvalidValueException e) {
      problems.error(scalar.get().position(), "'" + key + "': " + e.problem());
      return Optional.empty();
    }
  }

  /** Returns a list of strings, or an empty list if the key is missing. */
  public List<String> texts(String key) {
    return mapping.at(key).strings();
  }

  /** Returns the items of a list, or an empty list if the key is missing. */
  public List<Tree> items(String key) {
    return mapping.at(key).items();
  }

  /** Returns the mappings in a list, or an empty list if the key is missing. */
  public List<Fields> mappings(String key) {
    return mapping.mappings(key).stream().map(item -> new Fields(item, problems)).toList();
  }

  /** Returns a map of strings, or an empty map if the key is missing. */
  public Map<String, String> pairs(String key) {
    return mapping.at(key).stringMap();
  }

  /** Returns a nested mapping, or an empty mapping if the key is missing. */
  public Fields within(String key) {
    return inner(key).orElseGet(() -> new Fields(Mapping.empty(mapping.position()), problems));
  }

  /** Returns a nested mapping, if it is present. */
  public Optional<Fields> inner(String key) {
    return mapping.findMapping(key).map(inner -> new Fields(inner, problems));
  }

  private Optional<Scalar> scalar(String key) {
    return mapping.get(key).map(Scalar.class::cast).filter(scalar -> !scalar.isNull());
  }
}
