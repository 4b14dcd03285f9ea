package dev.skep.admission.node;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.access.ReservedEndpoints;
import dev.skep.api.model.DashboardSpec;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Protocol;

/**
 * Checks new dashboard settings against the rest of the cluster. {@link ReservedEndpoints} checks
 * services against the settings.
 */
public final class DashboardRules {
  private DashboardRules() {}

  /** Rejects a transaction that gives the dashboard a port, host, or secret that it cannot use. */
  public static void check(ClusterState state, TransactionBuilder tx) {
    DashboardSpec dashboard = tx.settingsAfter(state).effectiveDashboard();
    if (!dashboard.enabled() || dashboard.equals(state.settings().effectiveDashboard())) {
      return;
    }
    Rejection.check(dashboard.findProblem());
    int port = dashboard.port();
    if (new ReservedEndpoints(state).isManagerPort(port)) {
      throw portInUse(port, "the managers use it for the cluster");
    }
    if (publishes(ProxyService.spec(tx.ingressAfter(state)), port)) {
      throw portInUse(port, "it is reserved for routes");
    }
    for (ServiceSpec service : tx.servicesAfter(state).values()) {
      if (publishes(service, port)) {
        throw portInUse(port, "service " + service.name() + " publishes it");
      }
      dashboard.hosts().forEach(host -> checkHost(service, host));
    }
    dashboard.secrets().forEach(name -> checkSecret(state, tx, name));
  }

  private static boolean publishes(ServiceSpec service, int port) {
    return service.endpoint().publishesExplicitly(Protocol.TCP, port);
  }

  private static RuntimeException portInUse(int port, String reason) {
    return Rejection.failedPrecondition(
        "the dashboard cannot use port %d/tcp, because %s; use a different port"
            .formatted(port, reason));
  }

  private static void checkHost(ServiceSpec service, String host) {
    if (service.routes().stream().anyMatch(route -> ReservedEndpoints.covers(route, host))) {
      throw Rejection.failedPrecondition(
          ("the dashboard cannot use host %s, because service %s has a route for it, whose"
                  + " certificate could impersonate the dashboard; use a different host")
              .formatted(host, service.name()));
    }
  }

  private static void checkSecret(ClusterState state, TransactionBuilder tx, String name) {
    Resource secret =
        tx.find(state, Kind.SECRET, name)
            .orElseThrow(() ->
                Rejection.failedPrecondition(
                    "the dashboard's secret %1$s does not exist; create it with 'skep secret create %1$s FILE'"
                        .formatted(name)));

    if (tx.written(Kind.SECRET, name).isEmpty()) {
      tx.requireUnchanged(secret);
    }
  }
}
