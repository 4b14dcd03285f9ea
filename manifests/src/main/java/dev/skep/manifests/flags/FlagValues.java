package dev.skep.manifests.flags;

import dev.skep.manifests.values.GoDuration;
import dev.skep.manifests.values.InvalidValueException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The flags that the user specified, keyed by name, each with its values in command-line order. */
record FlagValues(Map<String, List<String>> flags) {
  private static final int MAX_DIGITS = 18;

  /** Parses a flag value. */
  @FunctionalInterface
  interface Parser<T> {
    T parse(String text) throws InvalidValueException;
  }

  boolean has(String name) {
    return flags.containsKey(name);
  }

  /** Returns the first of the given flag names that the user specified. */
  Optional<String> firstOf(List<String> names) {
    return names.stream().filter(this::has).findFirst();
  }

  /** Returns the last value of a flag, if it was specified. */
  Optional<String> text(String name) {
    List<String> values = texts(name);
    return values.isEmpty() ? Optional.empty() : Optional.of(values.getLast());
  }

  /** Returns the last value of a flag, or the default if the flag was not specified. */
  String text(String name, String defaultValue) {
    return text(name).orElse(defaultValue);
  }

  /** Parses the last value of a flag, or returns the default if the flag was not specified. */
  <T> T value(String name, Parser<T> parser, Supplier<T> defaultValue) throws InvalidFlagException {
    Optional<String> text = text(name);
    return text.isEmpty() ? defaultValue.get() : parseValue(name, text.get(), parser);
  }

  /** Returns all values of a flag. */
  List<String> texts(String name) {
    return flags.getOrDefault(name, List.of());
  }

  /** Parses all values of a flag, followed by those of its {@code -add} variant. */
  <T> List<T> added(String name, Parser<T> parser) throws InvalidFlagException {
    List<T> added = values(name, parser);
    added.addAll(values(name + "-add", parser));
    return added;
  }

  /** Parses all values of a flag. */
  <T> List<T> values(String name, Parser<T> parser) throws InvalidFlagException {
    List<T> values = new ArrayList<>();
    for (String text : texts(name)) {
      values.add(parseValue(name, text, parser));
    }
    return values;
  }

  private static <T> T parseValue(String name, String text, Parser<T> parser)
      throws InvalidFlagException {
    try {
      return parser.parse(text);
    } catch (InvalidValueException e) {
      throw InvalidFlagException.invalid(name, e);
    }
  }

  /** Parses a boolean flag. Returns null if the flag was not specified. */
  @Nullable Boolean flag(String name) throws InvalidFlagException {
    Optional<String> text = text(name);
    if (text.isEmpty()) {
      return null;
    }
    return switch (text.get().toLowerCase(Locale.ROOT)) {
      case "", "true", "1", "t" -> true;
      case "false", "0", "f" -> false;
      default ->
          throw InvalidFlagException.invalid(
              "--" + name + ": must be true or false, not " + text.get());
    };
  }

  boolean flag(String name, boolean defaultValue) throws InvalidFlagException {
    @Nullable Boolean flag = flag(name);
    return flag == null ? defaultValue : flag;
  }

  Duration duration(String name, Duration defaultValue) throws InvalidFlagException {
    return value(name, GoDuration::parse, () -> defaultValue);
  }

  long number(String name, long max, long defaultValue) throws InvalidFlagException {
    return value(name, text -> parseUnsigned(text, max), () -> defaultValue);
  }

  int number(String name, int defaultValue) throws InvalidFlagException {
    return (int) number(name, Integer.MAX_VALUE, defaultValue);
  }

  static long parseUnsigned(String text, long max) throws InvalidValueException {
    boolean digits = !text.isEmpty() && text.chars().allMatch(c -> c >= '0' && c <= '9');
    if (!digits || text.length() > MAX_DIGITS || Long.parseLong(text) > max) {
      throw new InvalidValueException("'" + text + "' is not an integer between 0 and " + max);
    }
    return Long.parseLong(text);
  }

  /**
   * Parses a flag as an enum constant, written in lower case with hyphens.
   *
   * @param errorFormat the format string of the error message for an unknown value
   */
  <E extends Enum<E>> E enumValue(String name, Class<E> type, E defaultValue, String errorFormat)
      throws InvalidFlagException {
    try {
      Optional<String> text = text(name);
      return text.isEmpty() ? defaultValue : parseEnum(type, text.get(), errorFormat);
    } catch (InvalidValueException e) {
      throw InvalidFlagException.invalid(e.problem());
    }
  }

  static <E extends Enum<E>> E parseEnum(Class<E> type, String text, String errorFormat)
      throws InvalidValueException {
    return Arrays.stream(type.getEnumConstants())
        .filter(constant -> constant.name().toLowerCase(Locale.ROOT).replace('_', '-').equals(text))
        .findFirst()
        .orElseThrow(() -> new InvalidValueException(errorFormat.formatted(text)));
  }

  /**
   * Returns a copy of the list with the values of the {@code -rm} flag removed and the values of
   * the base flag and its {@code -add} variant added.
   */
  List<String> applyEdits(List<String> current, String name) throws InvalidFlagException {
    return applyEdits(current, name, text -> text, item -> item, key -> key);
  }

  /**
   * Adds and removes list items that are identified by a key. If several items have the same key,
   * the last one wins.
   *
   * @param item parses a flag value into an item
   * @param key returns the key of an item
   * @param keyToRemove maps a value of the {@code -rm} flag to the key to remove
   */
  <T> List<T> applyEdits(
      List<T> current,
      String name,
      Parser<T> item,
      Function<T, String> key,
      Function<String, String> keyToRemove)
      throws InvalidFlagException {
    SequencedMap<String, T> items = new LinkedHashMap<>();
    current.forEach(each -> items.put(key.apply(each), each));
    texts(name + "-rm").forEach(text -> items.remove(keyToRemove.apply(text)));
    added(name, item).forEach(each -> items.put(key.apply(each), each));
    return List.copyOf(items.values());
  }

  /**
   * Returns a copy of the map with the keys of the {@code -rm} flag removed and the entries of the
   * base flag and its {@code -add} variant added.
   */
  Map<String, String> applyEdits(Map<String, String> current, String name)
      throws InvalidFlagException {
    Map<String, String> pairs = new LinkedHashMap<>(current);
    texts(name + "-rm").forEach(pairs::remove);
    added(name, FlagValues::pair).forEach(pair -> pairs.put(pair[0], pair[1]));
    return pairs;
  }

  /**
   * Splits a string into name and value at the first {@code =}. The value is empty if there is no
   * {@code =}.
   */
  static String[] pair(String text) throws InvalidValueException {
    String name = nameOf(text);
    if (name.isBlank()) {
      throw new InvalidValueException("'" + text + "' has no name before '='");
    }
    return new String[] {
      name, name.length() == text.length() ? "" : text.substring(name.length() + 1)
    };
  }

  /** Returns the part before the first {@code =}, or the whole string if there is none. */
  static String nameOf(String text) {
    int equals = text.indexOf('=');
    return equals < 0 ? text : text.substring(0, equals);
  }
}
