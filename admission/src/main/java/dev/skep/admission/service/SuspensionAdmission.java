package dev.skep.admission.service;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.Access;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteSuspension;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRoute;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.validation.rules.RouteRules;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Strings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Suspends and resumes hosts. Repeating a request changes nothing. */
public final class SuspensionAdmission {
  /** Maximum number of a deployer's suspended hosts without routes, which no quota counts. */
  private static final int MAX_WITHOUT_ROUTES = 50;

  private SuspensionAdmission() {}

  /**
   * Suspends a host, or replaces the exceptions of its suspension.
   *
   * @param allow the IP addresses and CIDR ranges of the clients that still reach the tasks
   */
  public static AdmittedRequest suspend(
      ClusterState state, Request request, Access access, String host, List<String> allow) {
    Optional<RouteSuspension> existing = find(state, host);
    checkRanges(allow);
    TransactionBuilder tx = new TransactionBuilder(request, "route suspend");
    if (existing.isEmpty()) {
      checkNew(state, access);
    } else if (existing.get().allow().equals(allow)) {
      tx.requireUnchanged(existing.get());
      return tx.build();
    }
    existing.ifPresent(tx::requireUnchanged);
    Metadata meta =
        existing
            .map(RouteSuspension::meta)
            .orElseGet(
                () -> tx.newMetadata(Kind.ROUTE_SUSPENSION, host, labels(state, access, host)));
    tx.mutate(new Mutation.Put(new RouteSuspension(meta, allow)));
    String message =
        "suspended host "
            + host
            + (allow.isEmpty() ? "" : ", except for " + String.join(", ", allow));
    subjects(state, host).forEach(it -> tx.event(it, EventReason.ROUTE_SUSPENDED, message));
    return tx.build();
  }

  /** Ends the suspension of a host. */
  public static AdmittedRequest resume(ClusterState state, Request request, String host) {
    TransactionBuilder tx = new TransactionBuilder(request, "route resume");
    find(state, host)
        .ifPresent(suspension -> {
          tx.requireUnchanged(suspension);
          tx.mutate(new Mutation.Delete(suspension.kind(), suspension.id()));
          subjects(state, host)
              .forEach(it -> tx.event(it, EventReason.ROUTE_RESUMED, "resumed host " + host));
        });
    return tx.build();
  }

  private static Optional<RouteSuspension> find(ClusterState state, String host) {
    if (!RouteRules.isHost(host)) {
      throw Rejection.invalid(
          "'%s' is not a host name; omit the scheme, the port and the path"
              .formatted(Strings.oneLine(host)));
    }
    Optional<RouteSuspension> suspension = state.suspension(host);
    if (suspension.isEmpty() && state.routes(host).isEmpty()) {
      throw Rejection.notFound(
          state.routes(Route.wildcardOf(host)).isEmpty()
              ? "no route has the host %s; list the routes with 'skep route ls'".formatted(host)
              : "host %s is served only by a wildcard route; specify '%s'"
                  .formatted(host, Route.wildcardOf(host)));
    }
    return suspension;
  }

  private static void checkRanges(List<String> allow) {
    if (allow.size() > RouteRules.MAX_ADDRESS_RANGES) {
      throw Rejection.invalid(
          "a suspension can allow at most %s addresses; use CIDR ranges"
              .formatted(RouteRules.MAX_ADDRESS_RANGES));
    }
    for (String range : allow) {
      if (!RouteRules.isAddressRange(range)) {
        throw Rejection.invalid(
            "'%s' is not an IP address or a CIDR range, such as 10.20.0.0/16"
                .formatted(Strings.oneLine(range)));
      }
    }
  }

  private static void checkNew(ClusterState state, Access access) {
    if (state.featureLevel() < FeatureLevel.MAINTENANCE_PAGES) {
      throw Rejection.failedPrecondition(
          "suspending a host requires feature level %s; upgrade all nodes, and run 'skep cluster finalize'"
              .formatted(FeatureLevel.MAINTENANCE_PAGES));
    }
    List<String> unused =
        state
            .suspensions()
            .filter(it -> access.manages(Stack.nameIn(it.meta().labels())))
            .map(RouteSuspension::host)
            .filter(host -> state.routes(host).isEmpty())
            .toList();
    if (unused.size() >= (access.isAdmin() ? Route.MAX_PER_CLUSTER : MAX_WITHOUT_ROUTES)) {
      throw Rejection.failedPrecondition(
          "%s suspended hosts have no routes, which is the limit; resume them, as in 'skep route resume %s'"
              .formatted(unused.size(), unused.getFirst()));
    }
  }

  /**
   * Returns the labels that name the owner after the routes are gone. A deployer manages all stacks
   * of the host, so any of them can own its suspension.
   */
  private static Map<String, String> labels(ClusterState state, Access access, String host) {
    List<String> stacks =
        subjects(state, host).map(it -> Stack.nameIn(it.meta().labels())).distinct().toList();
    return (stacks.size() == 1 || !access.isAdmin()) && !stacks.getFirst().isEmpty()
        ? Map.of(Stack.NAMESPACE_LABEL, stacks.getFirst())
        : Map.of();
  }

  /** Returns the services of a host, or the proxy if there are none. */
  private static Stream<Service> subjects(ClusterState state, String host) {
    return state.routes(host).isEmpty()
        ? state.serviceByName(ProxyService.NAME).stream()
        : state.routes(host).stream()
            .map(ServiceRoute::service)
            .distinct()
            .flatMap(id -> state.service(id).stream());
  }
}
