package dev.skep.api.wire.json;

import dev.skep.api.wire.json.Scalar.Type;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Builds a JSON object for the Docker API. Fields keep their insertion order. Empty fields can be
 * omitted from the output while remaining accessible to format templates. A dotted name, such as
 * {@code Version.Index}, refers to a field of a nested object.
 */
public final class JsonObjectBuilder {
  private final Map<String, Object> fields = new LinkedHashMap<>();
  private final Map<String, Tree> omittedFields = new LinkedHashMap<>();

  /** Adds a field that is always written. */
  public JsonObjectBuilder put(String name, Tree value) {
    int dot = name.indexOf('.');
    if (dot < 0) {
      fields.put(name, value);
    } else {
      nested(name.substring(0, dot), false).put(name.substring(dot + 1), value);
    }
    return this;
  }

  /** Adds a field that is omitted if it is empty, zero, or false, like Go's {@code omitempty}. */
  public JsonObjectBuilder putIfNotEmpty(String name, Tree value) {
    return isNotEmpty(value) ? put(name, value) : putHidden(name, value);
  }

  private static boolean isNotEmpty(Tree value) {
    return value instanceof Scalar scalar && (scalar.isNumber() || scalar.type() == Type.BOOLEAN)
        ? !scalar.text().equals("0") && !scalar.text().equals("false")
        : value.isPresent();
  }

  /** Adds a field that is never written but is accessible to format templates. */
  public JsonObjectBuilder putHidden(String name, Tree value) {
    int dot = name.indexOf('.');
    if (dot < 0) {
      omittedFields.put(name, value.isNull() ? Tree.of("") : value);
    } else {
      nested(name.substring(0, dot), false).putHidden(name.substring(dot + 1), value);
    }
    return this;
  }

  /**
   * Returns the builder for a nested object, creating it if necessary.
   *
   * @param always whether the nested object is written even if it is empty
   */
  public JsonObjectBuilder nested(String name, boolean always) {
    return ((NestedObject)
            fields.computeIfAbsent(name, _ -> new NestedObject(new JsonObjectBuilder(), always)))
        .object;
  }

  private record NestedObject(JsonObjectBuilder object, boolean always) {}

  /** Builds the object. */
  public Mapping build() {
    Map<String, Tree> values = new LinkedHashMap<>();
    Map<String, Tree> omitted = new LinkedHashMap<>(omittedFields);
    fields.forEach((name, value) -> {
      Tree tree = value instanceof NestedObject inner ? inner.object.build() : (Tree) value;
      boolean empty = value instanceof NestedObject inner && !inner.always && !tree.isPresent();
      (empty ? omitted : values).put(name, tree);
    });
    return Tree.record(values, omitted);
  }
}
