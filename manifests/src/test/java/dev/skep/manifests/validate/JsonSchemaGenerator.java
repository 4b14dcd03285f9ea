package dev.skep.manifests.validate;

import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.manifests.validate.ValueSchema.AnySchema;
import dev.skep.manifests.validate.ValueSchema.EnumSchema;
import dev.skep.manifests.validate.ValueSchema.Key;
import dev.skep.manifests.validate.ValueSchema.ListSchema;
import dev.skep.manifests.validate.ValueSchema.MapSchema;
import dev.skep.manifests.validate.ValueSchema.NullSchema;
import dev.skep.manifests.validate.ValueSchema.ObjectSchema;
import dev.skep.manifests.validate.ValueSchema.OneOf;
import dev.skep.manifests.validate.ValueSchema.ScalarSchema;
import dev.skep.manifests.validate.ValueSchema.Since;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Generates the Compose JSON Schemas, as maps and lists, from the schemas that the manifest reader
 * uses.
 *
 * <p>The schema for editors covers all Compose versions. Where a number, a boolean or a formatted
 * value is expected, it also accepts a string with a variable, because the variable's value is not
 * known yet. The version-specific schemas describe a file after variable interpolation.
 */
final class JsonSchemaGenerator {
  private static final String VARIABLE = "\\$";
  private static final String DURATION =
      "^[-+]?(0|(([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$";

  /** The first minor version in which the {@code version} key is optional. */
  private static final int VERSION_OPTIONAL_SINCE = 10;

  private static final int DURATIONS_CHECKED_SINCE = 4;

  private final boolean editor;
  private final int version;

  private static final String PORT =
      "^(.*:)?([0-9]+(-[0-9]+)?)?:?[0-9]+(-[0-9]+)?(/([tT][cC][pP]|[uU][dD][pP]|[sS][cC][tT][pP])?)?$";

  private static final String FILE_MODE = "^(0[oO])?[0-7]{1,5}$";

  private JsonSchemaGenerator(boolean editor, int version) {
    this.editor = editor;
    this.version = version;
  }

  /**
   * Returns the schema of a Compose file version.
   *
   * @param version the minor version, such as 8 for version 3.8
   */
  static Map<String, Object> version(int version) {
    Map<String, Object> schema = new LinkedHashMap<>();
    schema.put("$schema", "https://json-schema.org/draft/2020-12/schema");
    schema.put("title", "Compose file, version 3." + version);
    schema.put(
        "description", "A version 3." + version + " stack file, after variable interpolation.");
    schema.putAll(new JsonSchemaGenerator(false, version).of(ComposeSchema.FILE));
    if (version < VERSION_OPTIONAL_SINCE) {
      schema.put("required", List.of("version"));
    }
    return schema;
  }

  /** Returns the JSON Schema that editors use to validate stack files. */
  static Map<String, Object> file() {
    Map<String, Object> schema = new LinkedHashMap<>();
    schema.put("$schema", "https://json-schema.org/draft/2020-12/schema");
    schema.put("title", "skep stack file");
    schema.put("description", "A Compose file for skep, version 3.0 to 3.13.");
    schema.putAll(new JsonSchemaGenerator(true, ValueSchema.COMPOSE_SPEC).of(ComposeSchema.FILE));
    return schema;
  }

  private Map<String, Object> of(ValueSchema valueSchema) {
    return switch (valueSchema) {
      case AnySchema _ -> Map.of();
      case NullSchema _ -> Map.of("type", "null");
      case EnumSchema choice -> Map.of("enum", choice.choices());
      case ScalarSchema scalar -> scalar(scalar);
      case Since since -> of(since.schema());
      case OneOf oneOf -> {
        List<Map<String, Object>> choices =
            oneOf.choices().stream()
                .filter(choice -> !(choice instanceof Since since) || since.version() <= version)
                .map(this::of)
                .toList();
        yield choices.size() == 1 ? choices.getFirst() : Map.of("anyOf", choices);
      }
      case ListSchema list -> {
        Map<String, Object> schema = new LinkedHashMap<>();
        schema.put("type", "array");
        schema.put("items", of(list.item()));
        if (!editor && version < list.uniqueBefore()) {
          schema.put("uniqueItems", true);
        }
        yield schema;
      }
      case MapSchema map -> {
        Map<String, Object> schema = new LinkedHashMap<>();
        schema.put("type", "object");
        schema.put("patternProperties", Map.of("^" + map.name() + "$", of(map.value())));
        if (!map.allowsOtherKeys()) {
          schema.put("additionalProperties", false);
        } else if (!map.name().matcher("Any_key").matches()) {
          // The validator also checks the values of keys that do not match the pattern.
          schema.put("additionalProperties", of(map.value()));
        }
        yield schema;
      }
      case ObjectSchema object -> object(object);
    };
  }

  private Map<String, Object> object(ObjectSchema object) {
    Map<String, Object> properties = new TreeMap<>();
    for (Map.Entry<String, Key> key : object.keys().entrySet()) {
      if (key.getValue().since() > version) {
        continue;
      }
      Map<String, Object> value = new LinkedHashMap<>();
      if (key.getValue().since() == ValueSchema.COMPOSE_SPEC) {
        value.put(
            "description",
            "Defined by the Compose Specification. Not supported by docker stack deploy.");
      } else if (key.getValue().since() > 0) {
        value.put(
            "description", "Available in version 3." + key.getValue().since() + " and later.");
      }
      Map<String, Object> of = of(key.getValue().value());
      boolean mayBeEmpty = editor && EmptyKeys.mayBeEmpty(key.getValue().value());
      value.putAll(mayBeEmpty ? nullable(of) : of);
      properties.put(key.getKey(), value);
    }
    Map<String, Object> schema = new LinkedHashMap<>();
    schema.put("type", "object");
    schema.put("properties", properties);
    if (!object.required().isEmpty()) {
      schema.put("required", object.required().stream().sorted().toList());
    }
    if (version >= object.extensionsSince()) {
      schema.put("patternProperties", Map.of("^x-", Map.of()));
    }
    if (version < object.openSince()) {
      schema.put("additionalProperties", false);
    }
    return schema;
  }

  /** Extends a schema to accept null, because lists and mappings may be left empty. */
  private static Map<String, Object> nullable(Map<String, Object> schema) {
    Map<String, Object> result = new LinkedHashMap<>(schema);
    if (schema.get("type") instanceof String type) {
      result.put("type", List.of(type, "null"));
    }
    Map<String, Object> nullSchema = Map.of("type", "null");
    if (schema.get("anyOf") instanceof List<?> choices && !choices.contains(nullSchema)) {
      List<Object> extended = new ArrayList<>(choices);
      extended.add(nullSchema);
      result.put("anyOf", extended);
    }
    return result;
  }

  private Map<String, Object> scalar(ScalarSchema scalar) {
    List<String> types = new ArrayList<>();
    for (Type type : scalar.types()) {
      switch (type) {
        case STRING -> types.add("string");
        case INTEGER -> types.add(scalar.types().contains(Type.FLOAT) ? "number" : "integer");
        case BOOLEAN -> types.add("boolean");
        case NULL -> types.add("null");
        case FLOAT, TIME -> {}
      }
    }
    if (!editor) {
      return interpolatedScalar(scalar, types);
    }
    String pattern = pattern(scalar.format());
    Map<String, Object> schema = new LinkedHashMap<>();
    schema.put("type", types.size() == 1 ? types.getFirst() : types);
    if (!pattern.isEmpty()) {
      schema.put("pattern", VARIABLE + "|" + pattern);
    }
    return scalar.types().contains(Type.STRING)
        ? schema
        : Map.of(
            "anyOf", List.of(schema, new TreeMap<>(Map.of("type", "string", "pattern", VARIABLE))));
  }

  /**
   * Returns the schema of an interpolated scalar. Constraints that a pattern cannot express, such
   * as the order of a port range or the maximum duration, use a named format for validators that
   * support it.
   */
  private Map<String, Object> interpolatedScalar(ScalarSchema scalar, List<String> types) {
    Map<String, Object> schema = new LinkedHashMap<>();
    schema.put("type", types.size() == 1 ? types.getFirst() : types);
    boolean duration =
        scalar.format() == Format.DURATION
            || scalar.format() == Format.DURATION_SINCE_3_4 && version >= DURATIONS_CHECKED_SINCE;
    if (duration) {
      schema.put("pattern", DURATION);
      schema.put("format", "go-duration");
    }
    switch (scalar.format()) {
      case PORT -> {
        schema.put("pattern", PORT);
        schema.put("format", "compose-ports");
      }
      case UPDATE_ORDER -> schema.put("enum", List.of("start-first", "stop-first"));
      case NOT_NEGATIVE -> schema.put("minimum", 0);
      case FILE_MODE -> schema.put("pattern", FILE_MODE);
      case ANY, AS_TEXT, PORT_NUMBER, DURATION, DURATION_SINCE_3_4, BYTES, CPUS -> {}
    }
    return schema;
  }

  private String pattern(Format format) {
    return switch (format) {
      case ANY, AS_TEXT, PORT_NUMBER, DURATION_SINCE_3_4, BYTES, CPUS, NOT_NEGATIVE -> "";
      case DURATION -> DURATION;
      case PORT -> PORT;
      case FILE_MODE -> FILE_MODE;
      case UPDATE_ORDER -> "^(start-first|stop-first)$";
    };
  }
}
