package dev.skep.api.wire.codec;

import dev.skep.api.Id;
import java.io.Serial;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.function.BiConsumer;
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

  CompactValueModule() {
    addSerializer(new CompactSerializer<>(Instant.class, CompactValueModule::writeInstant));
    addSerializer(new CompactSerializer<>(Duration.class, CompactValueModule::writeDuration));
    addSerializer(new CompactSerializer<>(Id.class, CompactValueModule::writeId));
    addReader(Instant.class, Instant::parse, in -> Instant.EPOCH.plusNanos(in.getLongValue()));
    addReader(Duration.class, Duration::parse, in -> Duration.ofNanos(in.getLongValue()));
    addReader(Id.class, Id::parse, CompactValueModule::readId);
  }

  private <T> void addReader(
      Class<T> type, Function<String, T> parse, Function<JsonParser, T> read) {
    addDeserializer(type, new CompactDeserializer<>(type, parse, read));
  }

  private static void writeInstant(Instant time, JsonGenerator out) {
    writeDuration(Duration.between(Instant.EPOCH, time), out);
  }

  private static void writeDuration(Duration duration, JsonGenerator out) {
    out.writeNumber(duration.toNanos());
  }

  private static void writeId(Id id, JsonGenerator out) {
    out.writeBinary(
        ByteBuffer.allocate(2 * Long.BYTES).putLong(id.high()).putLong(id.low()).array());
  }

  private static Id readId(JsonParser in) {
    ByteBuffer bytes = ByteBuffer.wrap(in.getBinaryValue());
    return new Id(bytes.getLong(), bytes.getLong());
  }

  /** Writes the compact encoding, or the string form if the value overflows that encoding. */
  private static final class CompactSerializer<T> extends StdScalarSerializer<T> {
    private final BiConsumer<T, JsonGenerator> write;

    CompactSerializer(Class<T> type, BiConsumer<T, JsonGenerator> write) {
      super(type);
      this.write = write;
    }

    @Override
    public void serialize(T value, JsonGenerator out, SerializationContext context) {
      try {
        write.accept(value, out);
      } catch (ArithmeticException e) {
        out.writeString(value.toString());
      }
    }
  }

  private static final class CompactDeserializer<T> extends StdScalarDeserializer<T> {
    private final Function<String, T> parse;
    private final Function<JsonParser, T> read;

    CompactDeserializer(Class<T> type, Function<String, T> parse, Function<JsonParser, T> read) {
      super(type);
      this.parse = parse;
      this.read = read;
    }

    @Override
    public T deserialize(JsonParser in, DeserializationContext context) {
      try {
        return in.currentToken() == JsonToken.VALUE_STRING
            ? parse.apply(in.getString())
            : read.apply(in);
      } catch (IllegalArgumentException | DateTimeException | BufferUnderflowException e) {
        return context.reportInputMismatch(this, "invalid %s: %s", handledType(), e);
      }
    }
  }
}
