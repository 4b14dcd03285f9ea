package dev.skep.agent.docker;

import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** Builds the URL paths of engine objects, so that a name can never select another endpoint. */
final class EnginePaths {
  /** Matches a dot segment (RFC 3986, section 3.3), which the engine resolves after decoding. */
  private static final Pattern DOT_SEGMENT =
      Pattern.compile("(?i)(?:/|%2F)(?:\\.|%2E){1,2}(?:/|%2F|$)");

  private EnginePaths() {}

  /** Percent-encodes a name as one path segment. */
  static String segment(String name) {
    return URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /** Percent-encodes an image reference. The engine's image endpoints expect its separators. */
  static String image(String reference) {
    return segment(reference).replace("%2F", "/").replace("%3A", ":").replace("%40", "@");
  }

  /**
   * Checks the path and query of a request before it is sent.
   *
   * @throws EngineApiException with status 400 if the path has a dot segment
   */
  static void check(String uri) throws EngineApiException {
    String path = uri.split("\\?", 2)[0];
    if (DOT_SEGMENT.matcher(path).find()) {
      throw new EngineApiException(
          HTTP_BAD_REQUEST,
          "invalid name in " + path + ": a name must not have '.' or '..' as a path segment");
    }
  }
}
