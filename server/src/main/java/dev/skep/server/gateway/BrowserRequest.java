package dev.skep.server.gateway;

import io.vertx.core.MultiMap;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The headers with which a browser identifies its target, its page, and its session.
 *
 * @param host the host without its port, which address translation can change, or empty
 * @param isSameOrigin whether the request is from the dashboard's own page, or not from a browser
 * @param cookie the session's cookie, or empty
 * @param key the session's key, or empty
 */
record BrowserRequest(String host, boolean isSameOrigin, String cookie, String key) {
  /** The prefix makes browsers reject the cookie from plain HTTP and from other hosts. */
  static final String COOKIE = "__Host-skep-session";

  static final String KEY_HEADER = "Skep-Session-Key";

  /** A page cannot set the headers of a WebSocket, so it offers the key as a second subprotocol. */
  static final String SUBPROTOCOL_HEADER = "Sec-WebSocket-Protocol";

  private static final Pattern PORT = Pattern.compile(":\\d{1,5}$");

  static BrowserRequest of(MultiMap headers) {
    String authority = single(headers, "Host");
    boolean isSameOrigin =
        headers.getAll("Origin").stream().allMatch(("https://" + authority)::equals)
            && headers.getAll("Sec-Fetch-Site").stream().allMatch("same-origin"::equals);
    // The other cookies are from other applications, and can be malformed.
    String cookie =
        headers.getAll("Cookie").stream()
            .flatMap(cookies -> Stream.of(cookies.split(";", -1)))
            .map(String::strip)
            .filter(pair -> pair.startsWith(COOKIE + "="))
            .map(pair -> pair.substring(COOKIE.length() + 1))
            .findFirst()
            .orElse("");
    String subprotocols = single(headers, SUBPROTOCOL_HEADER);
    String key =
        headers.contains(KEY_HEADER)
            ? single(headers, KEY_HEADER)
            : subprotocols.substring(subprotocols.indexOf(',') + 1).strip();
    String host = PORT.matcher(authority).replaceFirst("").toLowerCase(Locale.ROOT);
    return new BrowserRequest(host, isSameOrigin, cookie, key);
  }

  /** Returns the value of a header, or empty if it is missing or repeated. */
  private static String single(MultiMap headers, String name) {
    List<String> values = headers.getAll(name);
    return values.size() == 1 ? values.getFirst() : "";
  }

  /** Returns a description that omits the secrets. */
  @Override
  public String toString() {
    return "BrowserRequest[" + host + "]";
  }
}
