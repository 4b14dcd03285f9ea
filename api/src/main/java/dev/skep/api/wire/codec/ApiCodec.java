package dev.skep.api.wire.codec;

import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.exc.MismatchedInputException;
import tools.jackson.databind.exc.ValueInstantiationException;

/**
 * Encodes and decodes JSON for the native API. It supports all model records and all API request
 * and response types.
 */
public final class ApiCodec {
  private ApiCodec() {}

  /** Serializes a value to JSON. */
  public static String encode(Object value) {
    return Mappers.JSON.writeValueAsString(value);
  }

  /**
   * Converts a value to generic lists, maps, strings, numbers, and booleans that mirror its JSON
   * form. Use this method to traverse all components of a model record without naming each one.
   */
  public static Object toTree(Object value) {
    return Mappers.JSON.convertValue(value, Object.class);
  }

  /**
   * Deserializes a JSON string, ignoring unknown fields.
   *
   * @throws IllegalArgumentException if the string is not valid JSON for the given type. The
   *     message gives the location of the error but does not quote the input, which may contain
   *     keys or secret data.
   */
  public static <T> T decode(String json, Class<T> type) {
    try {
      @Nullable T value = Mappers.JSON.readValue(json, type);
      if (value != null) {
        return value;
      }
    } catch (JacksonException e) {
      // Omit the cause because its message quotes the input.
      throw new IllegalArgumentException(describeError(e));
    }
    throw new IllegalArgumentException("at the top level: expected " + describeType(type));
  }

  /**
   * Deserializes a JSON string from a node that may be compromised or is not authenticated.
   *
   * @throws IllegalArgumentException as for {@link #decode}, and if a required field is missing, a
   *     string is not valid Unicode, or a time is out of range
   */
  public static <T extends Record> T decodeUntrusted(String json, Class<T> type) {
    return UntrustedValues.requireValid(decode(json, type));
  }

  /**
   * Returns whether a JSON object sets a top-level field to anything but {@code false}. Values are
   * skipped, so a large document needs no additional memory.
   *
   * @param name selects the field by its name
   * @throws IllegalArgumentException if the string is not one JSON object. The message does not
   *     quote the input.
   */
  public static boolean setsFlag(String json, Predicate<String> name) {
    try (JsonParser parser = Mappers.JSON.createParser(json)) {
      boolean set = false;
      if (parser.nextToken() == JsonToken.START_OBJECT) {
        while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
          boolean selected = name.test(parser.currentName());
          set |= parser.nextToken() != JsonToken.VALUE_FALSE && selected;
          parser.skipChildren();
        }
        if (parser.nextToken() == null) {
          return set;
        }
      }
    } catch (JacksonException e) {
      throw new IllegalArgumentException(describeError(e));
    }
    throw new IllegalArgumentException("at the top level: expected one object");
  }

  private static String describeError(JacksonException failure) {
    String path =
        failure.getPath().stream().map(ApiCodec::pathSegment).collect(Collectors.joining());
    String location =
        "at " + (path.isEmpty() ? "the top level" : path.replaceFirst("^\\.", "")) + ": ";
    return switch (failure) {
      case ValueInstantiationException instantiation
          when instantiation.getCause() instanceof IllegalArgumentException cause ->
          location + cause.getMessage();
      case MismatchedInputException mismatch when mismatch.getTargetType() != null ->
          location + "expected " + describeType(mismatch.getTargetType());
      case DatabindException _ -> location + "invalid value";
      // An exceeded limit has no location.
      case JacksonException _ when failure.getLocation() == null ->
          location + "the nesting is too deep, or a value is too long";
      default ->
          "at line %d, column %d: invalid JSON"
              .formatted(failure.getLocation().getLineNr(), failure.getLocation().getColumnNr());
    };
  }

  private static String describeType(Class<?> type) {
    if (Collection.class.isAssignableFrom(type)) {
      return "a list";
    } else if (Map.class.isAssignableFrom(type) || type.isRecord()) {
      return "an object";
    } else if (type == boolean.class) {
      return "true or false";
    } else if (type.isPrimitive()) {
      return "a number";
    }
    return type.isEnum() ? "one of " + Arrays.toString(type.getEnumConstants()) : "a string";
  }

  private static String pathSegment(JacksonException.Reference pathSegment) {
    return pathSegment.getPropertyName() == null
        ? "[" + pathSegment.getIndex() + "]"
        : "." + pathSegment.getPropertyName();
  }
}
