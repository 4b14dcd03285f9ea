package dev.skep.agent.docker;

import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;
import static java.net.HttpURLConnection.HTTP_OK;

import com.github.dockerjava.transport.DockerHttpClient.Request;
import com.github.dockerjava.transport.DockerHttpClient.Response;
import dev.skep.api.wire.docker.ApiVersion;
import dev.skep.api.wire.docker.ApiVersionRange;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Adds an API version to the requests for one engine, so that a newer engine keeps responding in a
 * tested format. The version is {@link ApiVersion#NEWEST_TESTED}, or the closest one that the
 * engine accepts. An engine that reports no version gets unversioned requests. This class is
 * thread-safe.
 *
 * <p>The engine can be replaced at any time. Every response carries its newest version, so an
 * upgrade is noticed with the first one. If the new engine rejects the old version, it has not
 * executed the request, which is then repeated.
 */
final class ApiVersionNegotiator {
  private static final String PING = "/_ping";

  /** Maximum size of the response to {@code /version}, which usually has about 1 KiB. */
  private static final int MAX_VERSION_BYTES = 64 * 1024;

  /**
   * The result of a negotiation.
   *
   * @param engineMax the newest version of the engine, or empty if it reports none
   * @param prefix the path prefix for requests
   */
  private record Selection(Optional<ApiVersion> engineMax, String prefix) {
    /** Assumes that the engine's minimum is not too new, which saves a slow query. */
    static Selection of(Optional<ApiVersion> engineMax) {
      return new Selection(
          engineMax,
          engineMax.map(max -> max.atMost(ApiVersion.NEWEST_TESTED).prefix()).orElse(""));
    }
  }

  private final boolean enabled;
  private volatile @Nullable Selection selection;

  ApiVersionNegotiator() {
    this(true);
  }

  private ApiVersionNegotiator(boolean enabled) {
    this.enabled = enabled;
  }

  /** Returns a negotiator that sends all requests unchanged. */
  static ApiVersionNegotiator disabled() {
    return new ApiVersionNegotiator(false);
  }

  /** Sends an unversioned request through a transport, with the negotiated version. */
  Response execute(Request request, Function<Request, Response> transport) {
    if (!enabled || request.path().equals(PING)) {
      return observe(transport.apply(request));
    }
    // A streamed body cannot be sent twice, so its version must be right the first time.
    boolean repeatable = request.body() == null || request.bodyBytes() != null;
    String prefix = repeatable ? currentPrefix(transport) : negotiate(transport);
    Response response = observe(transport.apply(withPrefix(request, prefix)));
    if (repeatable && response.getStatusCode() == HTTP_BAD_REQUEST) {
      String corrected = negotiate(transport);
      if (!corrected.equals(prefix)) {
        response.close();
        return observe(transport.apply(withPrefix(request, corrected)));
      }
    }
    return response;
  }

  /** Queries the engine, and returns a path prefix that it accepts, which may be empty. */
  String negotiate(Function<Request, Response> transport) {
    Selection latest = ping(transport);
    if (latest.engineMax().filter(max -> max.compareTo(ApiVersion.NEWEST_TESTED) > 0).isPresent()) {
      Optional<ApiVersionRange> range = range(transport);
      if (range.isPresent()) {
        latest =
            new Selection(
                latest.engineMax(), range.get().negotiate(ApiVersion.NEWEST_TESTED).prefix());
      }
    }
    selection = latest;
    return latest.prefix();
  }

  private String currentPrefix(Function<Request, Response> transport) {
    @Nullable Selection current = selection;
    if (current == null) {
      current = ping(transport);
      selection = current;
    }
    return current.prefix();
  }

  private Response observe(Response response) {
    Optional<ApiVersion> engineMax = maxVersionOf(response);
    @Nullable Selection current = selection;
    if (engineMax.isPresent() && (current == null || !current.engineMax().equals(engineMax))) {
      selection = Selection.of(engineMax);
    }
    return response;
  }

  private static Selection ping(Function<Request, Response> transport) {
    try (Response response = transport.apply(get(PING))) {
      // A connection can be reused only after its response has been read.
      var _ = body(response);
      return Selection.of(maxVersionOf(response));
    }
  }

  private static Optional<ApiVersionRange> range(Function<Request, Response> transport) {
    try (Response response = transport.apply(get("/version"))) {
      return response.getStatusCode() == HTTP_OK
          ? ApiVersionRange.parse(body(response))
          : Optional.empty();
    }
  }

  private static String body(Response response) {
    try {
      return new String(response.getBody().readNBytes(MAX_VERSION_BYTES), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Optional<ApiVersion> maxVersionOf(Response response) {
    return response.getHeaders().entrySet().stream()
        .filter(header -> header.getKey().equalsIgnoreCase("Api-Version"))
        .flatMap(header -> header.getValue().stream())
        .findFirst()
        .flatMap(ApiVersion::parse);
  }

  private static Request get(String path) {
    return Request.builder().method(Request.Method.GET).path(path).build();
  }

  private static Request withPrefix(Request request, String prefix) {
    return Request.builder().from(request).path(prefix + request.path()).build();
  }
}
