package dev.skep.agent.docker;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/**
 * Reads a Docker Engine response body, either whole or as a stream of JSON objects. An oversized
 * body or invalid JSON causes a {@link ProtocolException}.
 */
final class EngineResponseReader {
  /** Maximum size of a response body in bytes, enough to list about 30,000 containers. */
  private static final int MAX_BYTES = 64 * 1024 * 1024;

  /**
   * Maximum size of one streamed object in bytes. An event consists mostly of its container's
   * labels.
   */
  private static final int MAX_OBJECT_BYTES = 8 * 1024 * 1024;

  private EngineResponseReader() {}

  /** Reads the whole body as a UTF-8 string. */
  static String readText(InputStream body) throws IOException {
    byte[] bytes = body.readNBytes(MAX_BYTES + 1);
    if (bytes.length > MAX_BYTES) {
      throw tooLong(MAX_BYTES);
    }
    return new String(bytes, StandardCharsets.UTF_8);
  }

  /** Parses a JSON string. */
  static Tree parseJson(String source) throws ProtocolException {
    try {
      return JsonReader.read(source);
    } catch (IllegalArgumentException e) {
      throw new ProtocolException(e.getMessage());
    }
  }

  /**
   * Passes each object in the stream to the consumer as soon as it is complete, until the stream
   * ends.
   */
  static void readObjects(InputStream body, Consumer<Tree> consumer) throws IOException {
    InputStream bytes = new BufferedInputStream(body);
    for (int first = bytes.read(); first >= 0; first = bytes.read()) {
      if (!Character.isWhitespace(first)) {
        consumer.accept(parseJson(object(first, bytes)));
      }
    }
  }

  /**
   * Reads one object by counting braces, because the API does not guarantee one object per line.
   */
  private static String object(int first, InputStream input) throws IOException {
    ByteArrayOutputStream object = new ByteArrayOutputStream();
    int depth = 0;
    boolean quoted = false;
    for (int next = first; next >= 0; next = input.read()) {
      object.write(next);
      switch (next) {
        case '\\' -> object.write(input.readNBytes(1));
        case '"' -> quoted = !quoted;
        case '{' -> depth += quoted ? 0 : 1;
        case '}' -> depth -= quoted ? 0 : 1;
        default -> {}
      }
      if (depth <= 0) {
        return object.toString(StandardCharsets.UTF_8);
      }
      if (object.size() > MAX_OBJECT_BYTES) {
        throw tooLong(MAX_OBJECT_BYTES);
      }
    }
    throw new EOFException("the engine's stream ended in the middle of a JSON object");
  }

  private static ProtocolException tooLong(int limit) {
    return new ProtocolException("response exceeds " + limit + " bytes");
  }
}
