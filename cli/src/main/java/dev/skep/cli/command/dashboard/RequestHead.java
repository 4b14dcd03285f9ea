package dev.skep.cli.command.dashboard;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * The request line and headers of an HTTP request (RFC 9112).
 *
 * @param target the path and query, exactly as received
 * @param headers the headers, in the order received
 */
record RequestHead(String method, String target, List<Header> headers) {
  /** Maximum size of a request head, well above what any browser sends. */
  private static final int MAX_BYTES = 64 * 1024;

  /** Headers that are not forwarded, because they are hop-by-hop or must not reach the daemon. */
  private static final Set<String> NOT_FORWARDED =
      Set.of("connection", "cookie", "host", "keep-alive", "origin", "proxy-connection", "referer");

  RequestHead {
    headers = List.copyOf(headers);
  }

  /**
   * An HTTP header.
   *
   * @param name the header name, in lowercase
   */
  record Header(String name, String value) {}

  /**
   * Reads a request head up to the blank line that ends it.
   *
   * @throws IOException if the head is malformed or too long
   */
  static RequestHead read(InputStream in) throws IOException {
    String[] lines = readHead(in).split("\r\n");
    String[] requestLine = lines[0].split(" ");
    if (requestLine.length != 3
        || !requestLine[1].startsWith("/")
        || !requestLine[2].equals("HTTP/1.1")) {
      throw new IOException("invalid request line");
    }
    List<Header> headers = new ArrayList<>();
    for (int i = 1; i < lines.length; i++) {
      int colon = lines[i].indexOf(':');
      if (colon < 1 || !lines[i].substring(0, colon).matches("[\\w!#$%&'*+.^`|~-]+")) {
        throw new IOException("invalid header line");
      }
      String name = lines[i].substring(0, colon).toLowerCase(Locale.ROOT);
      headers.add(new Header(name, lines[i].substring(colon + 1).strip()));
    }
    return new RequestHead(requestLine[0], requestLine[1], headers);
  }

  /** Reads the head one byte at a time, so that the body remains in the stream. */
  private static String readHead(InputStream in) throws IOException {
    ByteArrayOutputStream head = new ByteArrayOutputStream();
    int terminatorBytes = 0;
    while (terminatorBytes < 4) {
      int next = in.read();
      if (next < 0 || head.size() == MAX_BYTES) {
        throw new IOException("request head is incomplete or too large");
      }
      head.write(next);
      terminatorBytes =
          next == (terminatorBytes % 2 == 0 ? '\r' : '\n')
              ? terminatorBytes + 1
              : next == '\r' ? 1 : 0;
    }
    return head.toString(StandardCharsets.ISO_8859_1);
  }

  /**
   * Returns the value of a header, or empty if it is missing or repeated. Browsers do not repeat
   * these headers.
   */
  Optional<String> header(String name) {
    List<String> values =
        headers.stream().filter(header -> header.name().equals(name)).map(Header::value).toList();
    return values.size() == 1 ? Optional.of(values.getFirst()) : Optional.empty();
  }

  boolean hasHeader(String name) {
    return headers.stream().anyMatch(header -> header.name().equals(name));
  }

  /** Returns the value of a cookie. */
  Optional<String> cookie(String name) {
    return header("cookie").stream()
        .flatMap(cookies -> List.of(cookies.split("; *")).stream())
        .filter(cookie -> cookie.startsWith(name + "="))
        .map(cookie -> cookie.substring(name.length() + 1))
        .findFirst();
  }

  /** Returns the path without the query. */
  String path() {
    return target.split("\\?", 2)[0];
  }

  /**
   * Serializes the head for the daemon. Unless the request is an upgrade, the daemon closes the
   * connection after its response.
   */
  byte[] toForwardedBytes() {
    StringBuilder head = new StringBuilder(method + " " + target + " HTTP/1.1\r\nHost: skepd\r\n");
    head.append(hasHeader("upgrade") ? "Connection: Upgrade\r\n" : "Connection: close\r\n");
    headers.stream()
        .filter(header -> !NOT_FORWARDED.contains(header.name()))
        .forEach(header -> head.append(header.name() + ": " + header.value() + "\r\n"));
    return head.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1);
  }
}
