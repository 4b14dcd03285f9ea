package dev.skep.testbed.image;

import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Writes JSON with object members sorted by name, so that equal values produce identical output.
 */
final class Json {
  private Json() {}

  /**
   * Serializes a Map, Iterable, String, Number or Boolean, including nested values of these types.
   */
  static String write(Object value) {
    return switch (value) {
      case Map<?, ?> map -> object(map);
      case Iterable<?> list -> array(list);
      case String text -> string(text);
      case Number number -> number.toString();
      case Boolean bool -> bool.toString();
      default ->
          throw new IllegalArgumentException("cannot serialize to JSON: " + value.getClass());
    };
  }

  private static String object(Map<?, ?> map) {
    TreeMap<String, Object> sorted = new TreeMap<>();
    map.forEach((key, value) -> sorted.put(key.toString(), value));
    return sorted.entrySet().stream()
        .map(item -> string(item.getKey()) + ":" + write(item.getValue()))
        .collect(Collectors.joining(",", "{", "}"));
  }

  private static String array(Iterable<?> list) {
    StringBuilder text = new StringBuilder("[");
    for (Object item : list) {
      text.append(text.length() == 1 ? "" : ",").append(write(item));
    }
    return text.append(']').toString();
  }

  /** Quotes and escapes a string as specified in RFC 8259, section 7. */
  private static String string(String value) {
    StringBuilder text = new StringBuilder("\"");
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      if (c == '"' || c == '\\') {
        text.append('\\').append(c);
      } else if (c < 0x20) {
        text.append("\\u%04x".formatted((int) c));
      } else {
        text.append(c);
      }
    }
    return text.append('"').toString();
  }
}
