package dev.skep.api.wire.codec;

import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.exc.MismatchedInputException;
import tools.jackson.databind.exc.UnrecognizedPropertyException;
import tools.jackson.databind.exc.ValueInstantiationException;
import tools.jackson.databind.json.JsonMapper;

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
    return decode(Mappers.JSON, json, type);
  }

  private static <T> T decode(JsonMapper mapper, String json, Class<T> type) {
    try {
      @Nullable T value = mapper.readValue(json, type);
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
   * Deserializes the body of a request. A field that the type does not have must be empty, zero, or
   * false, as a newer client sends it when the feature is not used. Ignoring any other value would
   * do something else than the client asked for.
   *
   * @throws IllegalArgumentException as for {@link #decode}, and if an unknown field has a value
   */
  public static <T extends Record> T decodeRequest(String json, Class<T> type) {
    return decode(Mappers.REQUEST, json, type);
  }

  /**
   * Returns the values of the selected top-level flags of a JSON object, including repeated ones.
   * Null is returned as {@code false}, as it is decoded. A list or an object is returned as its
   * opening bracket, and needs no additional memory.
   *
   * @param name selects a field by its name
   * @throws IllegalArgumentException if the string is not one JSON object. The message does not
   *     quote the input.
   */
  public static List<Map.Entry<String, String>> flags(String json, Predicate<String> name) {
    try (JsonParser parser = Mappers.JSON.createParser(json)) {
      List<Map.Entry<String, String>> fields = new ArrayList<>();
      if (parser.nextToken() == JsonToken.START_OBJECT) {
        while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
          String field = parser.currentName();
          boolean isNull = parser.nextToken() == JsonToken.VALUE_NULL;
          if (name.test(field)) {
            fields.add(Map.entry(field, isNull ? "false" : parser.getString()));
          }
          parser.skipChildren();
        }
        if (parser.nextToken() == null) {
          return fields;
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
      case UnrecognizedPropertyException unknown ->
          location + "unknown field; " + describeFields(unknown.getReferringClass());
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

  private static String describeFields(Class<?> record) {
    List<String> names =
        Arrays.stream(record.getRecordComponents()).map(RecordComponent::getName).toList();
    return names.isEmpty() ? "expected no fields" : "the fields are " + String.join(", ", names);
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
