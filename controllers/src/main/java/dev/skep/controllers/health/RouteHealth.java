package dev.skep.controllers.health;

import static dev.skep.controllers.health.RouteCondition.degraded;
import static dev.skep.controllers.health.RouteCondition.failed;
import static dev.skep.controllers.health.RouteCondition.pending;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteCertificate.Failure;
import dev.skep.api.model.RouteCertificate.Issued;
import dev.skep.api.model.Secret;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRoute;
import dev.skep.api.state.CertificateNames;
import dev.skep.api.state.CertificateSource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PasswordFile;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.RouteView;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the conditions of routes. A route reports its worst problem. Among equally severe
 * problems, the order is proxy, certificate, service, port, responses, authentication. Failing
 * requests precede all problems that do not explain them.
 *
 * <p>Results that routes share are computed on demand and cached, so use one instance for all
 * routes of a response. Not thread-safe.
 */
public final class RouteHealth {
  /** The additional time for a DNS-01 order, whose records must propagate. */
  private static final Duration DNS_ORDER_TIME = Duration.ofMinutes(30);

  private final ClusterHealth cluster;
  private final ClusterState state;
  private final Function<PayloadVersion, Optional<Bytes>> secrets;
  private final Map<Boolean, Optional<RouteCondition>> proxyByHttps = new HashMap<>();
  private final Map<String, Optional<RouteCondition>> certificates = new HashMap<>();
  private final Map<Id, Optional<RouteCondition>> services = new HashMap<>();
  private final Map<Id, List<Node>> serviceNodes = new HashMap<>();
  private final Map<FileReference, Optional<RouteCondition>> passwordFiles = new HashMap<>();

  /** The first node that reports each invalid route, or null until a route needs it. */
  private @Nullable Map<String, String> invalidRoutes;

  /**
   * Creates the conditions of one cluster state.
   *
   * @param secrets returns the decrypted content of a secret, or empty if it is not available
   */
  public RouteHealth(ClusterHealth cluster, Function<PayloadVersion, Optional<Bytes>> secrets) {
    this.cluster = cluster;
    this.state = cluster.state();
    this.secrets = secrets;
  }

  public ClusterState state() {
    return state;
  }

  /** Returns the condition of a route of this state. */
  public RouteCondition of(ServiceRoute entry) {
    Route route = entry.route();
    Service service = state.service(entry.service()).orElseThrow();
    boolean https = route.issuer() != Route.Issuer.NONE;
    Optional<RouteCondition> none = Optional.empty();
    Optional<RouteCondition> suspended =
        state
            .suspension(route.host())
            .map(it ->
                new RouteCondition(
                    RouteView.SUSPENDED,
                    HealthReason.SUSPENDED,
                    it.describe(),
                    it.meta().createdAt()));
    boolean needsTasks = route.forwards() && suspended.isEmpty();
    Optional<RouteCondition> failing =
        service
            .routeFailure(route.name())
            .filter(it -> !it.suspected() && suspended.isEmpty())
            .map(it -> degraded(HealthReason.REQUESTS_FAILING, it.reason().message(), it.since()));
    return Stream.of(
            proxyByHttps.computeIfAbsent(https, _ -> new ProxyHealth(cluster).evaluate(https)),
            https ? certificates.computeIfAbsent(route.host(), _ -> certificate(route)) : none,
            needsTasks ? services.computeIfAbsent(service.id(), _ -> tasks(service)) : none,
            needsTasks ? port(service, route.port()) : none,
            needsTasks ? responses(service, route) : none,
            Optional.ofNullable(route.basicAuth())
                .flatMap(secret -> passwordFiles.computeIfAbsent(secret, this::passwordFile)))
        .flatMap(Optional::stream)
        .filter(it -> failing.isEmpty() || explainsErrors(it))
        .min(RouteCondition.WORST_FIRST)
        .or(() -> failing)
        .or(() -> suspended)
        .orElse(RouteCondition.READY);
  }

  private static boolean explainsErrors(RouteCondition condition) {
    return condition.state().equals(RouteView.FAILED)
        || (condition.needsAttention()
            && List.of(HealthReason.PORT_CLOSED, HealthReason.INVALID_RESPONSES)
                .contains(condition.reason()));
  }

  private Optional<RouteCondition> certificate(Route route) {
    String name = CertificateNames.neededBy(state, route);
    Optional<RouteCertificate> stored = state.certificate(name);
    String source = CertificateSource.of(state, name).orElse("");
    Instant since = stored.map(found -> found.meta().updatedAt()).orElse(state.time());
    @Nullable Issued issued =
        CertificateNames.servedFor(state, route).map(RouteCertificate::issued).orElse(null);
    Optional<Failure> failure =
        stored.map(RouteCertificate::failure).filter(last -> last.source().equals(source));
    if (CertificateSource.lacksDnsProvider(state, route)) {
      String message = CertificateSource.describeMissingProvider(route.host());
      Instant created = created(route.host());
      return Optional.of(
          issued != null && cluster.now().isBefore(issued.notAfter())
              ? degraded(HealthReason.DNS_PROVIDER_MISSING, message, created)
              : failed(HealthReason.DNS_PROVIDER_MISSING, message, created));
    }
    boolean own = route.issuer() == Route.Issuer.USER;
    String replace = "update the secrets of tls_certificate and tls_key";
    if (issued != null && !cluster.now().isBefore(issued.notAfter())) {
      String fix =
          failure.map(RouteHealth::describe).orElse(own ? replace : "waiting for a new one");
      String message = "the certificate expired at " + format(issued.notAfter()) + "; " + fix;
      return Optional.of(failed(HealthReason.CERTIFICATE_EXPIRED, message, issued.notAfter()));
    } else if (issued == null && failure.filter(Failure::mayBePremature).isPresent()) {
      String message = "waiting for a certificate: " + describe(failure.orElseThrow());
      return Optional.of(awaitCertificate(route, message, since));
    } else if (failure.isPresent()) {
      String cause = describe(failure.get());
      return Optional.of(
          issued == null
              ? failed(HealthReason.CERTIFICATE_FAILED, "no certificate: " + cause, since)
              : degraded(
                  HealthReason.RENEWAL_FAILED,
                  "cannot replace the certificate, which expires at %s: %s"
                      .formatted(format(issued.notAfter()), cause),
                  since));
    } else if (issued == null || !issued.source().equals(source)) {
      return Optional.of(awaitCertificate(route, "waiting for a certificate", since));
    } else if (own && !cluster.now().isBefore(issued.renewAt())) {
      String message = "the certificate expires at " + format(issued.notAfter()) + "; " + replace;
      return Optional.of(degraded(HealthReason.CERTIFICATE_EXPIRING, message, issued.renewAt()));
    }
    return Optional.empty();
  }

  /** The wait began no later than the last change to an object that determines the certificate. */
  private RouteCondition awaitCertificate(Route route, String message, Instant since) {
    String name = CertificateNames.neededBy(state, route);
    Instant progress =
        Stream.<Stream<? extends Resource>>of(
                state.certificate(name).stream(),
                state.cluster().stream(),
                state.resources(Kind.INGRESS),
                state.routes(route.host()).stream()
                    .flatMap(it -> state.service(it.service()).stream()))
            .flatMap(objects -> objects.map(it -> it.meta().updatedAt()))
            .reduce(Instant.EPOCH, ProgressDeadline::latest)
            .plus(CertificateNames.usesDns(name) ? DNS_ORDER_TIME : Duration.ZERO);
    HealthView health =
        ProgressDeadline.apply(
            HealthView.progressing(HealthReason.CERTIFICATE_PENDING, message, since),
            progress,
            cluster.now());
    if (health.is(HealthView.PROGRESSING)) {
      return pending(HealthReason.CERTIFICATE_PENDING, message, since);
    }
    return CertificateNames.servedFor(state, route).map(RouteCertificate::issued).isPresent()
        ? degraded(HealthReason.STALLED, health.message(), health.since())
        : failed(HealthReason.STALLED, health.message(), health.since());
  }

  private Instant created(String host) {
    return state.service(state.routes(host).getFirst().service()).orElseThrow().meta().createdAt();
  }

  private static String describe(Failure failure) {
    @Nullable Instant retryAt = failure.retryAt();
    return failure.message() + (retryAt == null ? "" : "; next attempt at " + format(retryAt));
  }

  private static String format(Instant time) {
    return time.truncatedTo(ChronoUnit.SECONDS).toString();
  }

  private Optional<RouteCondition> tasks(Service service) {
    if (hasRunningTask(state, service)) {
      return Optional.empty();
    }
    HealthView health = cluster.ofTasks(service);
    String name = service.meta().name();
    if (health.is(HealthReason.SCALED_TO_ZERO)) {
      String message =
          "service %1$s has no replicas; run 'skep service scale %1$s=1'".formatted(name);
      return Optional.of(failed(HealthReason.SCALED_TO_ZERO, message, health.since()));
    } else if (!health.is(HealthView.PROGRESSING)) {
      String message =
          "service %1$s has no running task: %2$s; run 'skep describe service %1$s'"
              .formatted(name, health.message());
      return Optional.of(failed(HealthReason.SERVICE_UNAVAILABLE, message, health.since()));
    }
    String message = "service %s is starting: %s".formatted(name, health.message());
    return Optional.of(pending(HealthReason.SERVICE_STARTING, message, health.since()));
  }

  private Optional<RouteCondition> port(Service service, int port) {
    // The update reports its wait. It matters to the route only if no old task serves it.
    if (state
            .waitReason(service.id())
            .flatMap(it -> it.find(ReasonCode.PORT_AWAITED))
            .filter(it -> it.argument("port").equals(String.valueOf(port)))
            .isPresent()
        && state
            .tasksOfService(service.id())
            .anyMatch(it ->
                it.shouldRun() && it.isServing() && !it.revision().equals(service.revision()))) {
      return Optional.empty();
    }
    List<Node> nodes =
        serviceNodes.computeIfAbsent(
            service.id(), _ -> nodesWithRunningTask(state, service).toList());
    return ClosedPortHealth.evaluate(service, port, nodes);
  }

  private Optional<RouteCondition> responses(Service service, Route route) {
    if (invalidRoutes == null) {
      invalidRoutes = new HashMap<>();
      for (Node node : state.nodesById()) {
        @Nullable NodeNetworkStatus network = node.description().network();
        if (network != null && !node.isDown()) {
          for (String name : network.invalidRoutes()) {
            invalidRoutes.putIfAbsent(name, node.meta().name());
          }
        }
      }
    }
    return Optional.ofNullable(invalidRoutes.get(route.name()))
        .map(node ->
            ("the proxy on %s has received no valid response from port %s of service %s; check that"
                    + " the route's protocol (%s) is the one that the port uses: http, https, or grpc")
                .formatted(
                    node,
                    route.port(),
                    service.meta().name(),
                    route.protocol().name().toLowerCase(Locale.ROOT)))
        .map(message ->
            degraded(HealthReason.INVALID_RESPONSES, message, service.meta().updatedAt()));
  }

  /** Returns whether a service has a task that serves on a node that is not down. */
  public static boolean hasRunningTask(ClusterState state, Service service) {
    return nodesWithRunningTask(state, service).findAny().isPresent();
  }

  private static Stream<Node> nodesWithRunningTask(ClusterState state, Service service) {
    return state
        .tasksOfService(service.id())
        .filter(task -> task.shouldRun() && task.isServing())
        .flatMap(task -> Optional.ofNullable(task.node()).stream())
        .distinct()
        .flatMap(node -> state.node(node).stream())
        .filter(node -> !node.isDown());
  }

  private Optional<RouteCondition> passwordFile(FileReference reference) {
    Optional<Secret> secret = Optional.ofNullable(reference.object()).flatMap(state::secret);
    Optional<Bytes> content =
        secret.flatMap(found -> found.version(reference.digest())).flatMap(secrets);
    try {
      content.ifPresent(PasswordFile::parse);
      return Optional.empty();
    } catch (IllegalArgumentException e) {
      String message =
          "all requests are rejected because the basic_auth secret %s is invalid: %s"
              .formatted(reference.name(), e.getMessage());
      return Optional.of(
          failed(
              HealthReason.INVALID_BASIC_AUTH, message, secret.orElseThrow().meta().updatedAt()));
    }
  }
}
