package dev.skep.api.wire.codec;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import dev.skep.api.Bytes;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.MapperBuilder;
import tools.jackson.databind.deser.DeserializationProblemHandler;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.dataformat.cbor.CBORMapper;

/** Shared Jackson mappers. They are immutable and thread-safe. */
final class Mappers {
  /**
   * Component types that may be omitted from a serialized record. An omitted component is read as
   * empty, zero, or false.
   */
  private static final List<Class<?>> OMITTABLE_TYPES =
      List.of(
          boolean.class,
          int.class,
          long.class,
          double.class,
          String.class,
          List.class,
          Map.class,
          Set.class,
          byte[].class);

  /** Mapper for Raft log entries and snapshots. It rejects unknown fields. */
  static final ObjectMapper STRICT = omitEmptyValues(configure(CBORMapper.builder(), true)).build();

  /** Mapper for session messages. It ignores unknown fields. */
  static final ObjectMapper LENIENT =
      omitEmptyValues(configure(CBORMapper.builder(), false)).build();

  /** Mapper for the native HTTP API. */
  static final JsonMapper JSON =
      configure(JsonMapper.builder(), false)
          .addModule(new SimpleModule().addSerializer(Tree.class, new TreeSerializer()))
          .build();

  /** Mapper for the request bodies of the native HTTP API. It ignores only empty unknown fields. */
  static final JsonMapper REQUEST =
      JSON.rebuild()
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .addHandler(new EmptyFieldHandler())
          .build();

  /** Accepts an unknown field that is null, false, zero, or empty. */
  private static final class EmptyFieldHandler extends DeserializationProblemHandler {
    @Override
    public boolean handleUnknownProperty(
        DeserializationContext context,
        JsonParser in,
        ValueDeserializer<?> deserializer,
        Object record,
        String name) {
      return switch (in.currentToken()) {
        case VALUE_NULL, VALUE_FALSE -> true;
        case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> in.getDoubleValue() == 0;
        case VALUE_STRING -> in.getStringLength() == 0;
        case START_ARRAY, START_OBJECT -> in.nextToken().isStructEnd();
        default -> false;
      };
    }
  }

  /** Serializes a {@link Tree} as the JSON value that it represents. */
  private static final class TreeSerializer extends ValueSerializer<Tree> {
    @Override
    public void serialize(Tree tree, JsonGenerator out, SerializationContext context) {
      JsonWriter.write(tree, out);
    }
  }

  private static final class RecordModule extends SimpleModule {
    private static final long serialVersionUID = 1;

    @Override
    public void setupModule(SetupContext context) {
      context.addValueInstantiators(new RecordInstantiators());
    }
  }

  private Mappers() {}

  /**
   * Configures the mapper to omit empty values, because most components of most resources are
   * empty.
   */
  private static <M extends ObjectMapper, B extends MapperBuilder<M, B>> B omitEmptyValues(
      B builder) {
    builder.changeDefaultPropertyInclusion(
        inclusion -> inclusion.withValueInclusion(JsonInclude.Include.NON_EMPTY));
    // Always write Bytes values, because an empty file is still valid content.
    builder.withConfigOverride(
        Bytes.class,
        override ->
            override.setInclude(
                JsonInclude.Value.construct(
                    JsonInclude.Include.ALWAYS, JsonInclude.Include.ALWAYS)));
    for (Class<?> type : OMITTABLE_TYPES) {
      builder.withConfigOverride(
          type,
          override -> {
            override.setNullHandling(JsonSetter.Value.forValueNulls(Nulls.AS_EMPTY));
            if (type.isPrimitive()) {
              override.setInclude(
                  JsonInclude.Value.construct(
                      JsonInclude.Include.NON_DEFAULT, JsonInclude.Include.ALWAYS));
            }
          });
    }
    return builder.addModule(new CompactValueModule());
  }

  private static <M extends ObjectMapper, B extends MapperBuilder<M, B>> B configure(
      B builder, boolean strict) {
    return builder
        .addModule(new RecordModule())
        .configure(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES, strict)
        .configure(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES, strict)
        .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
        .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
        .disable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
        // Serialize only record components. Derived accessors such as isX() are not part of the
        // format.
        .changeDefaultVisibility(checker ->
            checker
                .withVisibility(PropertyAccessor.FIELD, JsonAutoDetect.Visibility.ANY)
                .withVisibility(PropertyAccessor.GETTER, JsonAutoDetect.Visibility.NONE)
                .withVisibility(PropertyAccessor.IS_GETTER, JsonAutoDetect.Visibility.NONE))
        .disable(StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION);
  }
}
