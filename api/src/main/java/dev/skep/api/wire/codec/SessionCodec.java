package dev.skep.api.wire.codec;

import dev.skep.api.wire.agent.SessionMessage;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.exc.InvalidTypeIdException;

/**
 * Encodes and decodes session messages as CBOR. Unknown fields are ignored. An unknown message type
 * is reported differently from corrupt data.
 */
public final class SessionCodec {
  /**
   * Pattern for valid message type names. Any other name indicates corrupt data and must not be
   * logged.
   */
  private static final Pattern TYPE_NAME_PATTERN = Pattern.compile("[a-zA-Z-]{1,40}");

  /** The bits of a CBOR item's first byte that hold its major type (RFC 8949 §3.1). */
  private static final int MAJOR_TYPE_MASK = 0xe0;

  private static final int MAJOR_TYPE_MAP = 0xa0;

  private static final ObjectWriter WRITER = Mappers.LENIENT.writerFor(SessionMessage.class);
  private static final ObjectReader READER = Mappers.LENIENT.readerFor(SessionMessage.class);

  private static boolean prepared;

  private SessionCodec() {}

  /**
   * Builds the serializers and deserializers of all messages, which Jackson otherwise does on first
   * use. That takes seconds on a slow host, so call this method before a session opens, and not on
   * an event loop. It blocks until the work is done, and later calls return immediately.
   */
  public static synchronized void prepare() {
    if (!prepared) {
      prepare(SessionMessage.class, new HashSet<>());
      decodeUntrusted(encode(new SessionMessage.Heartbeat(1, List.of(), "", 0)));
      prepared = true;
    }
  }

  private static void prepare(Type type, Set<Class<?>> seen) {
    if (type instanceof ParameterizedType generic) {
      Stream.of(generic.getActualTypeArguments()).forEach(argument -> prepare(argument, seen));
    } else if (type instanceof Class<?> raw && seen.add(raw)) {
      if (raw.isRecord()) {
        // Both calls add their result to the mapper's cache.
        var _ = Mappers.LENIENT.readerFor(raw);
        var _ = Mappers.LENIENT.writerFor(raw);
        Stream.of(raw.getRecordComponents()).forEach(part -> prepare(part.getGenericType(), seen));
      } else if (raw.isInterface() && raw.isSealed()) {
        Stream.of(raw.getPermittedSubclasses()).forEach(subtype -> prepare(subtype, seen));
      }
    }
  }

  /** Encodes a message as CBOR. */
  public static byte[] encode(SessionMessage message) {
    return WRITER.writeValueAsBytes(message);
  }

  /**
   * Decodes a message from CBOR.
   *
   * @throws UnknownMessageException if the message type was added in a newer version
   * @throws IllegalArgumentException if the bytes are not a valid session message
   */
  public static SessionMessage decode(byte[] bytes) {
    try {
      return READER.readValue(bytes);
    } catch (InvalidTypeIdException e) {
      throw isUnknownMessageType(e)
          ? new UnknownMessageException(e.getTypeId())
          : invalidMessage(e);
    } catch (JacksonException e) {
      throw invalidMessage(e);
    } catch (RuntimeException e) {
      // Callers close the session only for the documented exception.
      throw new IllegalArgumentException("invalid session message", e);
    }
  }

  /**
   * Decodes a message from a node that may be compromised.
   *
   * @throws IllegalArgumentException as for {@link #decode}, and if a required field is missing, a
   *     string is not valid Unicode, or a time is out of range
   */
  public static SessionMessage decodeUntrusted(byte[] bytes) {
    if (bytes.length == 0 || (bytes[0] & MAJOR_TYPE_MASK) != MAJOR_TYPE_MAP) {
      throw new IllegalArgumentException("invalid session message: expected a map");
    }
    return UntrustedValues.requireValid(decode(bytes));
  }

  /**
   * Returns whether the exception was caused by an unknown top-level message type. An unknown
   * nested type is not tolerated, because the rest of the message could be misinterpreted without
   * it.
   */
  private static boolean isUnknownMessageType(InvalidTypeIdException e) {
    return e.getBaseType().hasRawClass(SessionMessage.class)
        && e.getTypeId() != null
        && TYPE_NAME_PATTERN.matcher(e.getTypeId()).matches();
  }

  private static IllegalArgumentException invalidMessage(JacksonException e) {
    return new IllegalArgumentException("invalid session message: " + e.getOriginalMessage(), e);
  }
}
