package dev.skep.cli.client;

import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/**
 * An HTTP response with parsed headers and a streamed body.
 *
 * @param status the status code, such as 200
 * @param headers the header values, keyed by lowercase name
 * @param body a stream that ends at the end of the body and can be read only once; closing it
 *     closes the connection
 */
record HttpResponse(int status, Map<String, String> headers, InputStream body) {
  /**
   * Maximum body size. It exceeds any list response from a large cluster, so a larger body
   * indicates a faulty daemon.
   */
  private static final int MAX_BODY_BYTES = 512 * 1024 * 1024;

  private static final int MAX_LINE_BYTES = 64 * 1024;
  private static final int HEX = 16;

  /** Reads the status line and headers of a response, leaving the body unread. */
  static HttpResponse read(InputStream in) throws IOException {
    String[] status = line(in).split(" ", 3);
    if (status.length < 2 || !status[0].startsWith("HTTP/1.") || !status[1].matches("\\d{3}")) {
      throw new IOException("invalid HTTP status line: " + String.join(" ", status));
    }
    Map<String, String> headers = new HashMap<>();
    for (String line = line(in); !line.isEmpty(); line = line(in)) {
      int colon = line.indexOf(':');
      if (colon > 0) {
        headers.put(
            line.substring(0, colon).toLowerCase(Locale.ROOT), line.substring(colon + 1).strip());
      }
    }
    // A 204 response has no body and usually no Content-Length header.
    if (status[1].equals("204")) {
      headers.putIfAbsent("content-length", "0");
    }
    return new HttpResponse(Integer.parseInt(status[1]), Map.copyOf(headers), body(in, headers));
  }

  private static InputStream body(InputStream in, Map<String, String> headers) throws IOException {
    if ("chunked".equalsIgnoreCase(headers.get("transfer-encoding"))) {
      return new ChunkedStream(in);
    }
    String length = headers.get("content-length");
    try {
      return length == null ? in : new FixedLengthStream(in, Long.parseLong(length));
    } catch (NumberFormatException e) {
      throw new IOException("invalid HTTP response: bad Content-Length: " + length, e);
    }
  }

  /**
   * Returns whether the connection can be reused after the body has been read (RFC 9112, section
   * 9.3).
   */
  boolean isKeepAlive() {
    return headers.containsKey("content-length")
        && !"close".equalsIgnoreCase(headers.get("connection"));
  }

  /**
   * Returns this response from skepd if it is successful.
   *
   * @throws DaemonException if the status indicates an error
   */
  HttpResponse requireSuccess() throws IOException {
    if (status >= HTTP_BAD_REQUEST) {
      throw DaemonException.of(status, text());
    }
    return this;
  }

  /** Reads the entire body as JSON. An empty body is read as null. */
  Tree json() throws IOException {
    String text = text();
    return text.isBlank() ? Scalar.NULL_VALUE : JsonReader.read(text);
  }

  /** Reads the entire body as a UTF-8 string. */
  private String text() throws IOException {
    byte[] bytes = body.readNBytes(MAX_BODY_BYTES);
    if (bytes.length == MAX_BODY_BYTES) {
      throw new IOException("response is larger than " + MAX_BODY_BYTES + " bytes");
    }
    return new String(bytes, StandardCharsets.UTF_8);
  }

  /** Reads one line and returns it without the line terminator. */
  private static String line(InputStream in) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new IOException("connection closed mid-response");
      }
      if (line.size() == MAX_LINE_BYTES) {
        throw new IOException("invalid HTTP response: line too long");
      }
      line.write(next);
    }
    String text = line.toString(StandardCharsets.UTF_8);
    return text.endsWith("\r") ? text.substring(0, text.length() - 1) : text;
  }

  /** A body of fixed length. Reading fails if the stream ends early. */
  private static class FixedLengthStream extends InputStream {
    final InputStream in;
    long remaining;

    FixedLengthStream(InputStream in, long length) {
      this.in = in;
      this.remaining = length;
    }

    @Override
    public int read() throws IOException {
      byte[] singleByte = new byte[1];
      return read(singleByte, 0, 1) < 0 ? -1 : singleByte[0] & 0xFF;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      if (remaining == 0) {
        return -1;
      }
      int count = in.read(target, offset, (int) Math.min(length, remaining));
      if (count < 0) {
        throw new IOException("connection closed mid-response");
      }
      remaining -= count;
      return count;
    }

    @Override
    public void close() throws IOException {
      in.close();
    }
  }

  /** A body with chunked transfer encoding (RFC 9112, section 7.1). Trailers are not read. */
  private static final class ChunkedStream extends FixedLengthStream {
    private boolean first = true;
    private boolean last;

    ChunkedStream(InputStream in) {
      super(in, 0);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      if (remaining == 0 && !last) {
        readChunkHeader();
      }
      return super.read(target, offset, length);
    }

    private void readChunkHeader() throws IOException {
      if (!first) {
        line(in);
      }
      first = false;
      String size = line(in).split(";", 2)[0].strip();
      try {
        remaining = Long.parseLong(size, HEX);
      } catch (NumberFormatException e) {
        throw new IOException("invalid HTTP response: bad chunk size: " + size, e);
      }
      last = remaining == 0;
    }
  }
}
