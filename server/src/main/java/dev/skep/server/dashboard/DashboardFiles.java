package dev.skep.server.dashboard;

import dev.skep.server.http.Authentication;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Serves the dashboard page at {@code /} and its assets under {@code /dashboard}. */
public final class DashboardFiles {
  /** Matches the path of an asset, whose name is the group {@code file}. */
  public static final Pattern ASSET_PATH =
      Pattern.compile("/dashboard/(?<file>[a-z-]+\\.(css|js|svg))");

  /** Resource path of the upstream standalone bundle of Preact and htm. */
  private static final String PREACT_BUNDLE =
      "/META-INF/resources/_static/htm/3.1.1/preact/standalone.module.js";

  /**
   * Content Security Policy that allows only same-origin resources and forbids framing. Inline
   * styles are allowed because xterm.js generates them and does not support a nonce.
   */
  private static final String CONTENT_SECURITY_POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self'; connect-src 'self';"
          + " base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
          + " require-trusted-types-for 'script'; trusted-types 'none'";

  private static final Map<String, String> CONTENT_TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "svg", "image/svg+xml");

  /** Caches only the files that exist, so that requests for other names cannot grow it. */
  private final Map<String, Asset> files = new ConcurrentHashMap<>();

  private record Asset(Buffer content, String type, String etag) {}

  /** Registers the dashboard routes with the daemon's router. */
  public void addTo(Router router) {
    router
        .get("/")
        .handler(Authentication::requireAccess)
        .handler(context -> send(context.request(), "index.html"));
    router
        .getWithRegex(ASSET_PATH.pattern())
        .handler(Authentication::requireAccess)
        .handler(context -> send(context.request(), context.pathParam("file")));
  }

  /** Responds with a file, or with status 404. */
  public void send(HttpServerRequest request, String name) {
    HttpServerResponse response = request.response();
    @Nullable Asset file = files.computeIfAbsent(name, DashboardFiles::read);
    if (file == null) {
      response.setStatusCode(HttpResponseStatus.NOT_FOUND.code()).end();
      return;
    }
    response
        .putHeader("Content-Type", file.type())
        .putHeader("Content-Security-Policy", CONTENT_SECURITY_POLICY)
        .putHeader("X-Content-Type-Options", "nosniff")
        .putHeader("Referrer-Policy", "no-referrer")
        .putHeader("Cache-Control", "no-cache")
        .putHeader("ETag", file.etag());
    if (file.etag().equals(request.getHeader("If-None-Match"))) {
      response.setStatusCode(HttpResponseStatus.NOT_MODIFIED.code()).end();
    } else {
      response.end(file.content());
    }
  }

  private static @Nullable Asset read(String name) {
    String path = name.equals("preact.js") ? PREACT_BUNDLE : name;
    try (@Nullable InputStream content = DashboardFiles.class.getResourceAsStream(path)) {
      if (content == null) {
        return null;
      }
      byte[] bytes = content.readAllBytes();
      String type =
          CONTENT_TYPES.getOrDefault(name.substring(name.lastIndexOf('.') + 1), "text/plain");
      String etag = "\"" + UUID.nameUUIDFromBytes(bytes) + "\"";
      return new Asset(Buffer.buffer(bytes), type, etag);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read dashboard file " + name, e);
    }
  }
}
