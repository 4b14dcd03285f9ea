package dev.skep.api.wire.codec;

import dev.skep.api.Id;
import java.io.Serial;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Function;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.deser.std.StdScalarDeserializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.std.StdScalarSerializer;

/**
 * A Jackson module with compact internal encodings for the most common values in Raft log entries,
 * snapshots, and session messages. Instants and durations are written as nanoseconds, and IDs as 16
 * bytes. Encoding these values as strings would take longer than encoding the rest of an entry.
 *
 * <p>The string forms are still accepted on input. They are also written for times beyond the
 * 292-year range of a long, and for IDs that are map keys.
 */
final class CompactValueModule extends SimpleModule {
  @Serial private static final long serialVersionUID = 1;

  private static final long NANOS_PER_SECOND = 1_000_000_000;

  /**
   * The compact encoding of one type. Writing throws {@link ArithmeticException} if the value is
   * out of range for the encoding.
   */
  private interface Encoding<T> {
    void write(T value, JsonGenerator out);

    T read(JsonParser in);
  }

  CompactValueModule() {
    add(
        Instant.class,
        Instant::parse,
        new Encoding<>() {
          @Override
          public void write(Instant time, JsonGenerator out) {
            out.writeNumber(Duration.between(Instant.EPOCH, time).toNanos());
          }

          @Override
          public Instant read(JsonParser in) {
            long nanos = in.getLongValue();
            return Instant.ofEpochSecond(
                Math.floorDiv(nanos, NANOS_PER_SECOND), Math.floorMod(nanos, NANOS_PER_SECOND));
          }
        });
    add(
        Duration.class,
        Duration::parse,
        new Encoding<>() {
          @Override
          public void write(Duration duration, JsonGenerator out) {
            out.writeNumber(duration.toNanos());
          }

          @Override
          public Duration read(JsonParser in) {
            return Duration.ofNanos(in.getLongValue());
          }
        });
    add(
        Id.class,
        Id::parse,
        new Encoding<>() {
          @Override
          public void write(Id id, JsonGenerator out) {
            byte[] bytes = new byte[2 * Long.BYTES];
            ByteBuffer.wrap(bytes).putLong(id.high()).putLong(id.low());
            out.writeBinary(bytes);
          }

          @Override
          public Id read(JsonParser in) {
            ByteBuffer bytes = ByteBuffer.wrap(in.getBinaryValue());
            return new Id(bytes.getLong(), bytes.getLong());
          }
        });
  }

  private <T> void add(Class<T> type, Function<String, T> parse, Encoding<T> encoding) {
    addSerializer(new CompactSerializer<>(type, encoding));
    addDeserializer(type, new CompactDeserializer<>(type, parse, encoding));
  }

  private static final class CompactSerializer<T> extends StdScalarSerializer<T> {
    private final Encoding<T> encoding;

    CompactSerializer(Class<T> type, Encoding<T> encoding) {
      super(type);
      this.encoding = encoding;
    }

    @Override
    public void serialize(T value, JsonGenerator out, SerializationContext context) {
      try {
        encoding.write(value, out);
      } catch (ArithmeticException e) {
        out.writeString(value.toString());
      }
    }
  }

  private static final class CompactDeserializer<T> extends StdScalarDeserializer<T> {
    private final Function<String, T> parse;
    private final Encoding<T> encoding;

    CompactDeserializer(Class<T> type, Function<String, T> parse, Encoding<T> encoding) {
      super(type);
      this.parse = parse;
      this.encoding = encoding;
    }

    @Override
    public T deserialize(JsonParser in, DeserializationContext context) {
      try {
        return in.currentToken() == JsonToken.VALUE_STRING
            ? parse.apply(in.getString())
            : encoding.read(in);
      } catch (IllegalArgumentException | DateTimeException | BufferUnderflowException e) {
        return context.reportInputMismatch(this, "invalid %s: %s", handledType(), e);
      }
    }
  }
}
