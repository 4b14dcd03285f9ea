package dev.skep.api.wire.docker;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads or writes an object in Swarm's JSON format, one key at a time. A single mapping function
 * serves both directions:
 *
 * <pre>{@code
 * static LogDriver log(FieldCodec codec, LogDriver value) {
 *   return new LogDriver(
 *       codec.text("Name", value.name()), codec.stringMap("Options", value.options()));
 * }
 * }</pre>
 *
 * <p>A writer stores each given value in the object and returns it unchanged. A reader returns the
 * value from the object, or the given value if the key is absent.
 */
abstract class FieldCodec {
  /**
   * Returns a codec for the same JSON object that writes zero and empty values instead of omitting
   * them.
   */
  abstract FieldCodec always();

  /** Returns a codec for the nested object under the given key. */
  abstract FieldCodec within(String key);

  /**
   * Returns whether the key has a value. A reader checks the object, and a writer checks the given
   * value.
   */
  abstract boolean has(String key, @Nullable Object value);

  /** Reads or writes a value with the given conversion functions. */
  abstract <T> T value(String key, T value, Function<T, Tree> write, Function<Tree, T> read);

  /** Reads or writes a list of objects. The default element supplies the values of absent keys. */
  abstract <T> List<T> list(
      String key, List<T> values, T defaults, BiFunction<FieldCodec, T, T> mapping);

  /** Reads or writes an optional object. The default object supplies the values of absent keys. */
  final <T> @Nullable T optional(
      String key, @Nullable T value, T defaults, BiFunction<FieldCodec, T, T> mapping) {
    return has(key, value)
        ? mapping.apply(always().within(key), Objects.requireNonNullElse(value, defaults))
        : value;
  }

  final String text(String key, String value) {
    return value(key, value, Tree::of, JsonTypes::string);
  }

  final List<String> strings(String key, List<String> value) {
    return value(key, value, Tree::ofStrings, JsonTypes::strings);
  }

  final Map<String, String> stringMap(String key, Map<String, String> value) {
    return value(key, value, Tree::ofStringMap, JsonTypes::stringMap);
  }

  final boolean bool(String key, boolean value) {
    return value(key, value, Tree::of, JsonTypes::bool);
  }

  final @Nullable Boolean optionalBool(String key, @Nullable Boolean value) {
    return has(key, value) ? (Boolean) always().bool(key, Boolean.TRUE.equals(value)) : value;
  }

  /** Reads or writes an integer within an inclusive range. */
  final long number(String key, long value, long min, long max) {
    return value(key, value, Tree::of, tree -> parseInteger(tree.text(), min, max));
  }

  final long count(String key, long value) {
    return number(key, value, 0, Long.MAX_VALUE);
  }

  final int count(String key, int value) {
    return (int) number(key, value, 0, Integer.MAX_VALUE);
  }

  private static long parseInteger(String text, long min, long max) {
    try {
      long value = new BigDecimal(text).longValueExact();
      if (value >= min && value <= max) {
        return value;
      }
    } catch (ArithmeticException | NumberFormatException e) {
      // Fractions and non-numeric values are reported below.
    }
    throw new IllegalArgumentException(
        "must be an integer" + describeRange(min, max) + ", not " + text);
  }

  private static String describeRange(long min, long max) {
    if (max != Long.MAX_VALUE) {
      return " between " + min + " and " + max;
    }
    return min == Long.MIN_VALUE ? "" : " of at least " + min;
  }

  /**
   * Reads or writes a floating-point number. A non-numeric value is read as NaN, which fails every
   * range check.
   */
  final double decimal(String key, double value) {
    return value(
        key,
        value,
        number -> Tree.number(BigDecimal.valueOf(number).stripTrailingZeros().toPlainString()),
        tree -> parseDouble(tree.text()));
  }

  private static double parseDouble(String text) {
    try {
      return Double.parseDouble(text);
    } catch (NumberFormatException e) {
      return Double.NaN;
    }
  }

  /** Reads or writes a duration in nanoseconds. */
  final Duration nanos(String key, Duration value) {
    return value(
        key,
        value,
        duration -> Tree.of(duration.toNanos()),
        tree -> Duration.ofNanos(parseInteger(tree.text(), Long.MIN_VALUE, Long.MAX_VALUE)));
  }

  final @Nullable Duration optionalNanos(String key, @Nullable Duration value) {
    return has(key, value)
        ? always().nanos(key, Objects.requireNonNullElse(value, Duration.ZERO))
        : value;
  }

  /**
   * Reads or writes a skep-specific record that Swarm does not support, using its component names
   * as keys.
   *
   * @param defaultValue the default value, which is omitted when writing
   */
  final <T extends Record> T extension(String key, T value, T defaultValue) {
    return value(
        key,
        value,
        record ->
            record.equals(defaultValue) ? Scalar.NULL_VALUE : RecordMapper.writeSparse(record),
        tree -> RecordMapper.read(tree, type(defaultValue)));
  }

  @SuppressWarnings("unchecked")
  private static <T extends Record> Class<T> type(T record) {
    return (Class<T>) record.getClass();
  }

  final Instant instant(String key, Instant value) {
    return value(key, value, time -> Tree.of(time.toString()), tree -> Instant.parse(tree.text()));
  }

  /**
   * Reads or writes an enum constant. For example, {@code STOP_FIRST} is written as {@code
   * stop-first}.
   */
  final <E extends Enum<E>> E enumValue(String key, E value) {
    return value(
        key,
        value,
        constant -> Tree.of(enumName(constant)),
        tree -> tree.isPresent() ? parseEnum(tree, value) : value);
  }

  private static <E extends Enum<E>> E parseEnum(Tree tree, E sample) {
    E[] all = sample.getDeclaringClass().getEnumConstants();
    return Arrays.stream(all)
        .filter(constant -> enumName(constant).equals(tree.text()))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "must be one of "
                    + String.join(", ", Arrays.stream(all).map(FieldCodec::enumName).toList())
                    + ", not '"
                    + tree.text()
                    + "'"));
  }

  private static String enumName(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
