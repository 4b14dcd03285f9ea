package dev.skep.api.access;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.DashboardSpec;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Protocol;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The ports and host names that the cluster itself needs, and that no service can have. */
public final class ReservedEndpoints {
  private final Cluster.Spec settings;
  private final Set<String> managerPorts = new HashSet<>();
  private final Set<String> hosts = new HashSet<>(NodeIdentity.ROLE_NAMES);

  /** Collects the endpoints of all nodes, because any worker can be promoted. */
  public ReservedEndpoints(ClusterState state) {
    this(state, state.settings());
  }

  /** Like {@link #ReservedEndpoints(ClusterState)}, but with the settings of a transaction. */
  public ReservedEndpoints(ClusterState state, Cluster.Spec settings) {
    this.settings = settings;
    state
        .nodes()
        .forEach(node -> {
          hosts.add(node.id().toString());
          Stream.concat(Stream.ofNullable(node.manager()), Stream.ofNullable(node.standby()))
              .flatMap(manager -> Stream.of(manager.apiAddress(), manager.raftAddress()))
              .forEach(address -> {
                int colon = address.lastIndexOf(':');
                managerPorts.add(address.substring(colon + 1));
                hosts.add(hostOf(address));
              });
        });
  }

  /** Returns whether a manager uses a TCP port for its API or for Raft. */
  public boolean isManagerPort(int port) {
    return managerPorts.contains(String.valueOf(port));
  }

  /**
   * Returns an error message if a service publishes a reserved port. A service on a manager's port
   * would take that port during the manager's next restart.
   */
  public Optional<String> findPortProblem(ServiceSpec spec) {
    for (PublishedPort port : spec.endpoint().ports()) {
      if (port.protocol() == Protocol.TCP
          && port.published() != 0
          && (isManagerPort(port.published())
              || port.published() == settings.effectiveDashboard().port())) {
        return Optional.of(
            ("service %s cannot publish port %s/tcp, because the managers %s on it; publish a"
                    + " different port")
                .formatted(
                    spec.name(),
                    port.published(),
                    isManagerPort(port.published()) ? "listen" : "serve the dashboard"));
      }
      if (settings.isTunnelPort(port.protocol(), port.published())) {
        return Optional.of(
            ("service %s cannot publish port %s/udp, because the nodes use UDP ports %s and %s for"
                    + " overlay network traffic; publish a different port")
                .formatted(
                    spec.name(),
                    port.published(),
                    settings.dataPathPort(),
                    settings.encryptionPort()));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns an error message if a service routes a name of a manager's certificate. The Docker CLI
   * verifies only the name, so it would accept the route's certificate as that of a manager. A
   * browser would likewise accept it as that of the dashboard.
   */
  public Optional<String> findHostProblem(ServiceSpec spec) {
    return spec.routes().stream()
        .filter(this::coversReservedHost)
        .map(Route::host)
        .findFirst()
        .map(host ->
            ("service %s cannot route host %s, because the certificates of the cluster's nodes use"
                    + " that name; route a different host")
                .formatted(spec.name(), host))
        .or(() -> findDashboardHostProblem(spec));
  }

  private Optional<String> findDashboardHostProblem(ServiceSpec spec) {
    List<String> dashboard = settings.effectiveDashboard().hosts();
    return spec.routes().stream()
        .filter(route -> dashboard.stream().anyMatch(host -> covers(route, host)))
        .findFirst()
        .map(route ->
            "service %s cannot route host %s, because the dashboard uses that name; route a different host"
                .formatted(spec.name(), route.host()));
  }

  /**
   * Returns the names at which browsers open the dashboard, or none if it is off. No wildcard route
   * serves them, because its service could imitate the sign-in page for a user who omits the port.
   */
  public static List<String> dashboardHosts(ClusterState state, Cluster.Spec settings) {
    DashboardSpec dashboard = settings.effectiveDashboard();
    Stream<String> advertised =
        state
            .nodes()
            .flatMap(node -> Stream.ofNullable(node.manager()))
            .map(it -> hostOf(it.apiAddress()));
    return dashboard.enabled()
        ? Stream.concat(dashboard.hosts().stream(), advertised).distinct().sorted().toList()
        : List.of();
  }

  private static String hostOf(String address) {
    return address.substring(0, Math.max(0, address.lastIndexOf(':'))).toLowerCase(Locale.ROOT);
  }

  /** Returns whether a route is for a host, or would get a certificate for it from the cluster. */
  public static boolean covers(Route route, String host) {
    return route.host().equals(host)
        || (route.issuer() == Route.Issuer.CLUSTER_CA
            && route.host().equals(Route.wildcardOf(host)));
  }

  private boolean coversReservedHost(Route route) {
    return hosts.contains(route.host())
        || (Route.isWildcard(route.host())
            && route.issuer() == Route.Issuer.CLUSTER_CA
            && hosts.stream().map(Route::wildcardOf).anyMatch(route.host()::equals));
  }
}
