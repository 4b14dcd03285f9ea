package dev.skep.api.value;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Creates unmodifiable copies for the model's records, replacing null with an empty value. */
public final class Immutable {
  private Immutable() {}

  public static <T> List<T> list(@Nullable List<T> source) {
    return source == null ? List.of() : List.copyOf(source);
  }

  /**
   * Returns an unmodifiable copy sorted by key, so that equal maps are printed and encoded
   * identically.
   */
  public static <V> Map<String, V> map(@Nullable Map<String, V> source) {
    return source == null || source.isEmpty()
        ? Map.of()
        : Collections.unmodifiableMap(new TreeMap<>(source));
  }

  public static String string(@Nullable String source) {
    return source == null ? "" : source;
  }
}
