package dev.skep.server;

import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An HTTP/1.1 connection that sends requests exactly as a test writes them. */
public record RawHttp(Socket socket) implements AutoCloseable {
  private static final int TIMEOUT_MILLIS = 60_000;
  private static final Pattern LENGTH = Pattern.compile("(?i)content-length: (\\d+)");

  /** A response. The body is empty if the response has no Content-Length header. */
  public record Response(int status, String head, String body) {}

  /** Sends a request, such as {@code GET /path}, without waiting for the response. */
  public RawHttp send(String request, String body, String... headers) throws IOException {
    StringBuilder text = new StringBuilder(request + " HTTP/1.1\r\nHost: skep\r\n");
    for (String header : headers) {
      text.append(header).append("\r\n");
    }
    text.append("Content-Length: ").append(body.length()).append("\r\n\r\n").append(body);
    socket.setSoTimeout(TIMEOUT_MILLIS);
    socket.getOutputStream().write(text.toString().getBytes(StandardCharsets.UTF_8));
    return this;
  }

  /**
   * Returns a header for {@link #send} that ends the request and starts a second one in the same
   * packet. The headers after it belong to the second request.
   */
  public static String pipelined(String request) {
    return "Content-Length: 0\r\n\r\n" + request + " HTTP/1.1\r\nHost: skep";
  }

  /** Reads the next response. */
  public Response read() throws IOException {
    InputStream in = socket.getInputStream();
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      int next = in.read();
      if (next < 0) {
        throw new IOException("connection closed before the response: " + head);
      }
      head.append((char) next);
    }
    Matcher length = LENGTH.matcher(head);
    byte[] body = in.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
    return new Response(
        Integer.parseInt(head.substring(9, 12)),
        head.toString(),
        new String(body, StandardCharsets.UTF_8));
  }

  /** Reads until the server closes the connection, and returns the data. Fails on timeout. */
  public String awaitClose() throws IOException {
    try {
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    } catch (SocketException reset) {
      return "";
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
