package dev.skep.api.wire.docker;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.util.List;
import java.util.Map;

/**
 * Reads the fields of a request and checks their types. The accessors of {@link Tree} would return
 * an empty result for a wrong type, which silently drops a setting.
 *
 * <p>Null and empty values are accepted for every type. For any other mismatch, the methods throw
 * an {@link IllegalArgumentException} whose message is phrased to follow the field name.
 */
public final class JsonTypes {
  private JsonTypes() {}

  static String string(Tree value) {
    return require(value, value instanceof Scalar, "a string").text();
  }

  static boolean bool(Tree value) {
    String text = value.text();
    require(value, text.equals("true") || text.equals("false"), "true or false");
    return text.equals("true");
  }

  /** Reads a list of strings. */
  public static List<String> strings(Tree value) {
    require(value, value instanceof Sequence, "a list").items().forEach(JsonTypes::string);
    return value.strings();
  }

  /** Reads an object whose values are strings. */
  public static Map<String, String> stringMap(Tree value) {
    require(value, value instanceof Mapping, "an object")
        .fields()
        .values()
        .forEach(JsonTypes::string);
    return value.stringMap();
  }

  private static Tree require(Tree value, boolean matches, String type) {
    if (!matches && value.isPresent()) {
      throw new IllegalArgumentException("must be " + type + ", not " + value.kindName());
    }
    return value;
  }
}
