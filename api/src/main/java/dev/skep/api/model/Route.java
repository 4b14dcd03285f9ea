package dev.skep.api.model;

import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.value.Immutable;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP route, which makes a service reachable through the cluster's proxy
 * (docs/guides/https.md). A request matches the route of its host that has the longest path.
 *
 * @param host the lowercase DNS name, or a wildcard such as {@code *.example.com}. A wildcard
 *     matches one label, and applies only to names without an exact route.
 * @param path the path prefix, which matches whole segments. It is {@code /} or has no trailing
 *     slash.
 * @param port the port on which the tasks listen, or 0 for a redirect
 * @param protocol the protocol between the proxy and the tasks
 * @param stripPrefix whether the proxy removes the path prefix from each request
 * @param redirect the URL to which clients are redirected, followed by the request's path and
 *     query, or empty if the proxy forwards requests to the tasks
 * @param basicAuth the secret with the users that may send requests, in the format of {@link
 *     dev.skep.api.value.PasswordFile}, or null if the route needs no authentication
 * @param allow the IP addresses and CIDR ranges of the permitted clients, or empty for all clients
 * @param timeout how long a task may send nothing during a request, or null for {@link
 *     #DEFAULT_TIMEOUT}
 * @param websocketTimeout how long an upgraded connection may be idle, or null for {@link
 *     #DEFAULT_WEBSOCKET_TIMEOUT}
 * @param tls the issuer of the host's certificate, unless the route has its own
 * @param tlsCertificate the secret with the user's own PEM certificate chain, or null
 * @param tlsKey the secret with the PEM private key of that certificate, or null
 * @param idempotent whether the service tolerates a repetition of any request, whatever its method
 * @param sticky what keeps a client on one task, or null if each request is balanced
 * @param hsts whether responses instruct browsers to use only HTTPS for the host (RFC 6797)
 * @param responseHeaders the headers that the proxy sets in each response, by name. An empty value
 *     removes the header.
 * @param compress whether the proxy compresses text responses
 * @param rateLimit the limit on the requests of each client address, or null if there is none
 * @param maintenancePage the config with the HTML page for the times when no task is ready or the
 *     host is suspended, or null for a plain message
 */
@Withers
public record Route(
    String host,
    String path,
    int port,
    Route.BackendProtocol protocol,
    boolean stripPrefix,
    String redirect,
    @Nullable FileReference basicAuth,
    List<String> allow,
    @Nullable Duration timeout,
    @Nullable Duration websocketTimeout,
    Route.Tls tls,
    @Nullable FileReference tlsCertificate,
    @Nullable FileReference tlsKey,
    boolean idempotent,
    @Nullable Sticky sticky,
    boolean hsts,
    Map<String, String> responseHeaders,
    boolean compress,
    @Nullable RateLimit rateLimit,
    @SinceLevel(2) @Nullable FileReference maintenancePage)
    implements RouteBuilder.With {

  /** Maximum number of routes in a cluster, which bounds the size of the proxy's configuration. */
  public static final int MAX_PER_CLUSTER = 2_000;

  /** Maximum size of a {@link #maintenancePage}, which must fit in one of the proxy's buffers. */
  public static final int MAX_PAGE_BYTES = 32 * 1024;

  /** Maximum number of different pages in a cluster. A node receives them in one message. */
  public static final int MAX_PAGES_PER_CLUSTER = 256;

  /** The {@link #port} of a route in a Compose file that names neither a port nor a redirect. */
  public static final int DEFAULT_PORT = 80;

  /** The default of {@link #timeout}. */
  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

  /** The default of {@link #websocketTimeout}. */
  public static final Duration DEFAULT_WEBSOCKET_TIMEOUT = Duration.ofHours(1);

  /** Domains that are reserved for private use (RFC 6761, RFC 6762, RFC 8375, and ICANN). */
  private static final List<String> PRIVATE_DOMAINS =
      List.of(".localhost", ".test", ".example", ".invalid", ".local", ".home.arpa", ".internal");

  public Route {
    redirect = Immutable.string(redirect);
    allow = Immutable.list(allow);
    responseHeaders = Immutable.map(responseHeaders);
  }

  /** Returns a route that forwards all requests for a host, with the default settings. */
  public static Route of(String host, int port) {
    return new Route(
        host,
        "/",
        port,
        BackendProtocol.HTTP,
        false,
        "",
        null,
        List.of(),
        null,
        null,
        Tls.AUTO,
        null,
        null,
        false,
        null,
        false,
        Map.of(),
        false,
        null,
        null);
  }

  /** Returns an unresolved reference to the secret or config with the given full name. */
  public static FileReference secret(String name) {
    return new FileReference(name, null, "", "", "", "", 0, "");
  }

  /** Returns whether a host is a wildcard, such as {@code *.example.com}. */
  public static boolean isWildcard(String host) {
    return host.startsWith("*.");
  }

  /** Returns the wildcard that matches a host, or the host itself if it has only one label. */
  public static String wildcardOf(String host) {
    return host.contains(".") ? "*" + host.substring(host.indexOf('.')) : host;
  }

  /** Returns the host and path, such as {@code shop.example.com/api}. It is unique in a cluster. */
  public String name() {
    return path.equals("/") ? host : host + path;
  }

  /** Returns whether the proxy sends requests to the service's tasks. */
  public boolean forwards() {
    return redirect.isEmpty();
  }

  /** Returns how the host gets its certificate. */
  public Issuer issuer() {
    if (tlsCertificate != null) {
      return Issuer.USER;
    }
    return switch (tls) {
      case AUTO -> hasPrivateHost() ? Issuer.CLUSTER_CA : Issuer.ACME;
      case ACME -> Issuer.ACME;
      case INTERNAL -> Issuer.CLUSTER_CA;
      case NONE -> Issuer.NONE;
    };
  }

  private boolean hasPrivateHost() {
    return !host.contains(".") || PRIVATE_DOMAINS.stream().anyMatch(host::endsWith);
  }

  /** Returns whether two routes can share a host, which has only one certificate. */
  public boolean hasSameTls(Route other) {
    return issuer() == other.issuer()
        && nameOf(tlsCertificate).equals(nameOf(other.tlsCertificate))
        && nameOf(tlsKey).equals(nameOf(other.tlsKey));
  }

  private static String nameOf(@Nullable FileReference secret) {
    return secret == null ? "" : secret.name();
  }

  /** Returns the secrets that the route refers to. */
  public Stream<FileReference> secrets() {
    return Stream.of(basicAuth, tlsCertificate, tlsKey).filter(Objects::nonNull);
  }

  /** Returns a copy in which each secret reference is replaced. */
  public Route mapSecrets(UnaryOperator<FileReference> mapper) {
    return withBasicAuth(basicAuth == null ? null : mapper.apply(basicAuth))
        .withTlsCertificate(tlsCertificate == null ? null : mapper.apply(tlsCertificate))
        .withTlsKey(tlsKey == null ? null : mapper.apply(tlsKey));
  }

  /** The protocol between the proxy and a service's tasks. */
  public enum BackendProtocol {
    /** HTTP/1.1, including WebSocket upgrades. */
    HTTP,
    /** HTTP/2 without TLS, which gRPC servers use. */
    GRPC,
    /** HTTP/1.1 over TLS. The proxy does not verify the task's certificate. */
    HTTPS
  }

  /** The identity of a sticky client. Every node selects the same task for it. */
  public enum Sticky {
    /** A cookie that the proxy sets. */
    COOKIE,
    /** The client's IP address. */
    ADDRESS
  }

  /**
   * The number of requests that each node accepts from one client address in a sliding period.
   *
   * @param requests from 1 to {@link #MAX_REQUESTS}
   * @param period from one second to {@link #MAX_PERIOD}
   */
  public record RateLimit(int requests, Duration period) {
    /** The {@link #period} of a limit in a Compose file that names none. */
    public static final Duration DEFAULT_PERIOD = Duration.ofSeconds(1);

    /** The highest limit, which is far from overflowing the proxy's counters. */
    public static final int MAX_REQUESTS = 1_000_000;

    /** The longest period, which limits how long the proxy remembers an address. */
    public static final Duration MAX_PERIOD = Duration.ofHours(1);

    public RateLimit {
      Objects.requireNonNull(period, "period");
    }
  }

  /** The {@code tls} setting of a route. */
  public enum Tls {
    /** The cluster's CA for private names, and ACME for all other names. */
    AUTO,
    /** ACME, even for a private name. */
    ACME,
    /** The cluster's CA. */
    INTERNAL,
    /** Plain HTTP without a redirect to HTTPS. */
    NONE
  }

  /** The origin of a host's certificate. */
  public enum Issuer {
    /** The ACME server of the {@link Ingress}. */
    ACME,
    /** The cluster's CA. */
    CLUSTER_CA,
    /** The route's own secrets. */
    USER,
    /** The host has no certificate. */
    NONE
  }
}
