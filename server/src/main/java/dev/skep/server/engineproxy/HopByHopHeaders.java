package dev.skep.server.engineproxy;

import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import java.util.List;
import java.util.Set;

/**
 * Handles hop-by-hop headers, which apply to a single connection and must not be forwarded (RFC
 * 9110, section 7.6.1).
 */
final class HopByHopHeaders {
  private static final List<CharSequence> HOP_BY_HOP_HEADERS =
      List.of(
          HttpHeaderNames.CONNECTION,
          "proxy-connection",
          "keep-alive",
          HttpHeaderNames.TE,
          HttpHeaderNames.UPGRADE);

  private static final Set<HttpMethod> METHODS_WITHOUT_BODY =
      Set.of(HttpMethod.GET, HttpMethod.HEAD, HttpMethod.DELETE);

  private HopByHopHeaders() {}

  /**
   * Returns the request headers to send to the engine. Keep-alive is disabled, but connection
   * upgrades are allowed.
   */
  static HttpHeaders toEngine(HttpServerRequest request, ConnectionRequirements requirements) {
    HttpHeaders headers =
        DefaultHttpHeadersFactory.headersFactory().withValidation(false).newHeaders();
    request.headers().forEach((name, value) -> headers.add(name, value));
    // The client's credentials must not reach another node, which may be a compromised worker.
    headers.remove(HttpHeaderNames.AUTHORIZATION).remove(HttpHeaderNames.COOKIE);
    String upgrade = headers.get(HttpHeaderNames.UPGRADE, "");
    removeHopByHop(headers);
    if (requirements.hijacked() && !upgrade.isEmpty()) {
      headers.set(HttpHeaderNames.UPGRADE, upgrade);
      // The client's bytes are relayed even if the upgrade is rejected, so the other end must then
      // close the connection. Vert.x recognizes "close" only on a header line of its own.
      headers.set(HttpHeaderNames.CONNECTION, List.of("Upgrade", "close"));
    } else {
      headers.set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    }
    if (!headers.contains(HttpHeaderNames.HOST)) {
      headers.set(HttpHeaderNames.HOST, "docker");
    }
    boolean framed =
        headers.contains(HttpHeaderNames.CONTENT_LENGTH)
            || headers.contains(HttpHeaderNames.TRANSFER_ENCODING);
    if (request.version() == HttpVersion.HTTP_2
        && !framed
        && !METHODS_WITHOUT_BODY.contains(request.method())) {
      headers.set(HttpHeaderNames.TRANSFER_ENCODING, HttpHeaderValues.CHUNKED);
    }
    return headers;
  }

  /**
   * Copies the engine's response headers to the client's response, without the hop-by-hop headers.
   */
  static void toClient(HttpHeaders responseHeaders, MultiMap headers) {
    removeHopByHop(responseHeaders);
    // The client connection may need a different transfer encoding.
    responseHeaders.remove(HttpHeaderNames.TRANSFER_ENCODING);
    responseHeaders.forEach(header -> headers.add(header.getKey(), header.getValue()));
  }

  private static void removeHopByHop(HttpHeaders headers) {
    for (String connectionValue : headers.getAllAsString(HttpHeaderNames.CONNECTION)) {
      for (String name : connectionValue.split(",", -1)) {
        if (!name.isBlank()) {
          headers.remove(name.strip());
        }
      }
    }
    HOP_BY_HOP_HEADERS.forEach(headers::remove);
  }
}
