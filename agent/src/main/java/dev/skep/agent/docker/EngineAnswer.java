package dev.skep.agent.docker;

import dev.skep.api.tree.JsonReader;
import dev.skep.api.tree.Tree;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/**
 * Reads the body of a Docker Engine's answer, as a whole or as a stream of JSON objects. What is
 * too long or no JSON is a {@link ProtocolException}.
 */
final class EngineAnswer {
  /** Some 30,000 containers in a list. */
  private static final int MAX_BYTES = 64 * 1024 * 1024;

  /** An event has all labels of its container, and little else. */
  private static final int MAX_OBJECT_BYTES = 8 * 1024 * 1024;

  private EngineAnswer() {}

  /** A whole body as it is. */
  static String text(InputStream body) throws IOException {
    byte[] bytes = body.readNBytes(MAX_BYTES + 1);
    if (bytes.length > MAX_BYTES) {
      throw tooLong(MAX_BYTES);
    }
    return new String(bytes, StandardCharsets.UTF_8);
  }

  /** The value of a JSON text. */
  static Tree json(String text) throws ProtocolException {
    try {
      return JsonReader.read(text);
    } catch (IllegalArgumentException e) {
      throw new ProtocolException(e.getMessage());
    }
  }

  /** Hands on each object of a stream as soon as it is whole, until the stream ends. */
  static void objects(InputStream body, Consumer<Tree> each) throws IOException {
    InputStream bytes = new BufferedInputStream(body);
    for (int first = bytes.read(); first >= 0; first = bytes.read()) {
      if (!Character.isWhitespace(first)) {
        each.accept(json(object(first, bytes)));
      }
    }
  }

  /** Braces are counted, because the API does not promise a line for each object. */
  private static String object(int first, InputStream rest) throws IOException {
    ByteArrayOutputStream object = new ByteArrayOutputStream();
    int depth = 0;
    boolean quoted = false;
    for (int next = first; next >= 0; next = rest.read()) {
      object.write(next);
      switch (next) {
        case '\\' -> object.write(rest.readNBytes(1));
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
    throw new EOFException("the engine's stream ended within an object");
  }

  private static ProtocolException tooLong(int bound) {
    return new ProtocolException("longer than " + bound + " bytes");
  }
}
