package dev.skep.server.engineproxy;

import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import java.util.regex.Pattern;

/**
 * The kind of connection that a request requires.
 *
 * @param hijacked whether the connection is hijacked, so that bytes flow in both directions after
 *     the response starts. The Engine API does this when the client requests an upgrade, and for
 *     {@code attach} and {@code exec} requests from older clients that do not.
 * @param longLived whether the request can stay open indefinitely
 */
record ConnectionRequirements(boolean hijacked, boolean longLived) {
  private static final String VERSION = "(?:/v[0-9.]+)?";

  /**
   * Matches the paths that hijack the connection, including the equivalent paths that are proxied
   * by a node's daemon.
   */
  private static final Pattern HIJACKED_PATHS =
      Pattern.compile(
          "(?:" + VERSION + "|/skep/v1/node)/(?:containers/[^/]+/attach|exec/[^/]+/start)");

  private static final Pattern STREAMING_PATHS =
      Pattern.compile(VERSION + "/(?:events|containers/[^/]+/(?:logs|stats|wait))");

  /**
   * Determines the requirements of a request.
   *
   * @param uri the URI that is sent to the engine
   */
  static ConnectionRequirements of(HttpServerRequest request, String uri) {
    String path = uri.split("\\?", 2)[0];
    ConnectionRequirements requirements =
        of(request.method(), path, request.headers().contains(HttpHeaders.UPGRADE));
    // An HTTP/2 connection cannot be hijacked because it also carries other requests.
    return request.version() == HttpVersion.HTTP_2
        ? new ConnectionRequirements(false, requirements.longLived())
        : requirements;
  }

  static ConnectionRequirements of(HttpMethod method, String path, boolean upgrade) {
    boolean hijacked =
        upgrade || method.equals(HttpMethod.POST) && HIJACKED_PATHS.matcher(path).matches();
    return new ConnectionRequirements(
        hijacked, hijacked || STREAMING_PATHS.matcher(path).matches());
  }
}
