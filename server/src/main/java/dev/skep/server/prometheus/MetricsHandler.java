package dev.skep.server.prometheus;

import dev.skep.server.http.Authentication;
import dev.skep.store.atomix.transport.UnauthenticatedConnections;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.prometheus.metrics.config.EscapingScheme;
import io.prometheus.metrics.expositionformats.ExpositionFormatWriter;
import io.prometheus.metrics.expositionformats.OpenMetricsTextFormatWriter;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.Router;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves metrics in the OpenMetrics format if the client accepts it, and otherwise in the
 * Prometheus text format. Concurrent scrapes share one response, which is rendered and compressed
 * only once.
 */
public final class MetricsHandler {
  /** Path of the metrics endpoint on all listeners. */
  public static final String PATH = "/metrics";

  private static final String GZIP = "gzip";

  /**
   * Idle timeout. Prometheus keeps its connection open between scrapes, which are at most a minute
   * apart.
   */
  private static final int IDLE_TIMEOUT_SECONDS = 120;

  /**
   * Maximum number of connections, far more than the number of Prometheus servers. Above the limit,
   * the oldest connection is closed, and its client can reconnect.
   */
  static final int MAX_CONNECTIONS = 32;

  private static final Duration BIND_RETRY_DELAY = Duration.ofSeconds(2);
  private static final Logger LOG = LoggerFactory.getLogger(MetricsHandler.class);

  private final Vertx vertx;
  private final PrometheusRegistry registry;
  private final ScrapeTargets targets;
  private final ExpositionFormatWriter openMetrics =
      OpenMetricsTextFormatWriter.builder().setCreatedTimestampsEnabled(false).build();
  private final ExpositionFormatWriter prometheus = PrometheusTextFormatWriter.create();
  private final Map<Format, Future<Buffer>> inFlight = new HashMap<>();

  /** The exposition format and compression of a response. */
  private record Format(ExpositionFormatWriter writer, boolean compressed) {}

  /**
   * Creates a handler that scrapes the registry on each request.
   *
   * @param targets serves the list of nodes to scrape, on the dedicated metrics port
   */
  public MetricsHandler(Vertx vertx, PrometheusRegistry registry, ScrapeTargets targets) {
    this.vertx = vertx;
    this.registry = registry;
    this.targets = targets;
  }

  /**
   * Registers the endpoint with the daemon's router, for clients that are allowed to manage the
   * cluster.
   */
  public void addTo(Router router) {
    router
        .get(PATH)
        .handler(Authentication::requireAccess)
        .handler(context -> handle(context.request()));
  }

  /**
   * Serves the metrics and the scrape targets on a dedicated port, without authentication. If
   * binding fails, it keeps retrying, because the address may belong to an interface that comes up
   * later.
   */
  public void listen(String host, int port) {
    bind(host, port)
        .onFailure(failure -> {
          LOG.warn(
              "cannot listen for metrics requests on {} port {}; retrying: {}",
              host,
              port,
              failure.getMessage());
          scheduleRetry(host, port);
        });
  }

  private void scheduleRetry(String host, int port) {
    vertx.setTimer(
        BIND_RETRY_DELAY.toMillis(),
        _ ->
            bind(host, port)
                .onSuccess(_ -> LOG.info("serving metrics on {} port {}", host, port))
                .onFailure(_ -> scheduleRetry(host, port)));
  }

  private Future<HttpServer> bind(String host, int port) {
    HttpServerOptions options =
        new HttpServerOptions()
            .setIdleTimeout(IDLE_TIMEOUT_SECONDS)
            .setIdleTimeoutUnit(TimeUnit.SECONDS)
            // With h2c enabled, Vert.x does not report a connection until its first bytes arrive.
            .setHttp2ClearTextEnabled(false);
    UnauthenticatedConnections<HttpConnection> connections =
        new UnauthenticatedConnections<>(MAX_CONNECTIONS, HttpConnection::close);
    return vertx
        .createHttpServer(options)
        .connectionHandler(connection -> {
          connections.add(connection);
          connection.closeHandler(_ -> connections.remove(connection));
        })
        .requestHandler(request -> {
          String path = request.method().equals(HttpMethod.GET) ? request.path() : "";
          switch (path) {
            case PATH -> handle(request);
            case ScrapeTargets.PATH -> targets.respond(request, port);
            case null, default ->
                request
                    .response()
                    .setStatusCode(HttpResponseStatus.NOT_FOUND.code())
                    .end(
                        "not found: only GET "
                            + PATH
                            + " and GET "
                            + ScrapeTargets.PATH
                            + " are supported\n");
          }
        })
        .listen(port, host);
  }

  private void handle(HttpServerRequest request) {
    String accepted = Optional.ofNullable(request.getHeader("Accept")).orElse("");
    ExpositionFormatWriter writer = openMetrics.accepts(accepted) ? openMetrics : prometheus;
    String encodings = Optional.ofNullable(request.getHeader("Accept-Encoding")).orElse("");
    Format format = new Format(writer, encodings.contains(GZIP));
    render(format)
        .onSuccess(text -> {
          request.response().putHeader("Content-Type", writer.getContentType());
          if (format.compressed()) {
            request.response().putHeader("Content-Encoding", GZIP);
          }
          request.response().end(text);
        })
        .onFailure(failure ->
            request
                .response()
                .setStatusCode(HttpResponseStatus.INTERNAL_SERVER_ERROR.code())
                .end("failed to collect metrics: " + failure.getMessage() + "\n"));
  }

  private synchronized Future<Buffer> render(Format format) {
    @Nullable Future<Buffer> pending = inFlight.get(format);
    if (pending == null) {
      pending = vertx.executeBlocking(() -> write(format), false);
      inFlight.put(format, pending);
      pending.onComplete(done -> clearInFlight(format));
    }
    return pending;
  }

  private synchronized void clearInFlight(Format format) {
    inFlight.remove(format);
  }

  private Buffer write(Format format) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (OutputStream text = format.compressed() ? new GZIPOutputStream(bytes) : bytes) {
      format.writer().write(text, registry.scrape(), EscapingScheme.UNDERSCORE_ESCAPING);
    }
    return Buffer.buffer(bytes.toByteArray());
  }
}
