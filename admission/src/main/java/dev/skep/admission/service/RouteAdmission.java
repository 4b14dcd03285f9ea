package dev.skep.admission.service;

import static dev.skep.admission.decision.RejectedException.attributeTo;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.access.ReservedEndpoints;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Route;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceRoute;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks routes against the other services, and protects the proxy service and its ports. */
public final class RouteAdmission {

  /** Keeps a warning about a wildcard with many hosts readable. */
  private static final int MAX_LISTED_NAMES = 10;

  private final ClusterState state;
  private final TransactionBuilder tx;

  private RouteAdmission(ClusterState state, TransactionBuilder tx) {
    this.state = state;
    this.tx = tx;
  }

  /**
   * Rejects a transaction after which two routes would conflict, or another service would publish a
   * port that the proxy needs. Also rejects changes to the proxy service, except a forced update.
   */
  public static void check(ClusterState state, TransactionBuilder tx) {
    new RouteAdmission(state, tx).check();
    MaintenancePages.check(state, tx);
  }

  /** Rejects a request to remove the proxy service. */
  static void checkRemoval(Service service) {
    if (ProxyService.isProxy(service.meta().name())) {
      throw Rejection.failedPrecondition(
          "service %s serves the cluster's routes; skep removes it with the last route, unless an Ingress exists"
              .formatted(ProxyService.NAME),
          "To list the routes, run 'skep route ls'.");
    }
  }

  private void check() {
    List<ServiceRevision> written = tx.written(ServiceRevision.class).toList();
    written.stream()
        .map(ServiceRevision::spec)
        .filter(spec -> ProxyService.isProxy(spec.name()))
        .forEach(this::checkProxyUpdate);
    warnAboutSuspensions(written);
    Ingress.Spec ingress = tx.ingressAfter(state);
    List<PublishedPort> ports = ProxyService.spec(ingress).endpoint().ports();
    boolean changesPorts = !ports.equals(ProxyService.spec(state.ingress()).endpoint().ports());
    if (changesPorts) {
      Rejection.check(
          new ReservedEndpoints(state, tx.settingsAfter(state))
              .findPortProblem(ProxyService.spec(ingress)));
    }
    if (!ingress.equals(state.ingress()) || written.stream().anyMatch(this::changesRoutes)) {
      warnAboutAbsentProxies();
    }
    boolean startsProxy = tx.written(Ingress.class).anyMatch(Ingress::startsProxy);
    boolean relevant =
        changesPorts
            || startsProxy
            || written.stream()
                .map(ServiceRevision::spec)
                .anyMatch(spec -> !spec.routes().isEmpty() || findPort(spec, ports).isPresent());
    if (!relevant) {
      return;
    }
    SortedMap<Id, ServiceSpec> after = tx.servicesAfter(state);
    List<ServiceRoute> routes =
        after.entrySet().stream()
            .flatMap(service -> ServiceRoute.of(service.getKey(), service.getValue()))
            .toList();
    if (!routes.isEmpty()) {
      checkRoutes(written, routes);
      checkHosts(written, routes);
      after.values().forEach(spec -> checkPorts(spec, ports, "the cluster's routes"));
    } else if (startsProxy || state.proxyDependents().anyMatch(it -> !tx.deletes(it))) {
      after
          .values()
          .forEach(
              spec -> checkPorts(spec, ports, "as long as an Ingress or a suspended host exists"));
    }
  }

  /** A suspension can be older than the stack, so a deployment's author may not know about it. */
  private void warnAboutSuspensions(List<ServiceRevision> written) {
    written.stream()
        .flatMap(revision -> revision.spec().routes().stream())
        .map(Route::host)
        .distinct()
        .flatMap(host -> state.suspension(host).stream())
        .limit(MAX_LISTED_NAMES)
        .forEach(
            it -> tx.warn(new AdmissionWarning(ChangeRisk.HOST_SUSPENDED, it.describe(), false)));
  }

  private boolean changesRoutes(ServiceRevision revision) {
    return state
        .spec(revision.service())
        .filter(current -> !revision.spec().routes().equals(current.routes()))
        .isPresent();
  }

  /** A proxy that is out of contact can still serve, without a new restriction. */
  private void warnAboutAbsentProxies() {
    List<String> nodes =
        state.serviceByName(ProxyService.NAME).stream()
            .flatMap(proxy -> state.tasksOfService(proxy.id()))
            .filter(task -> !task.state().isTerminal())
            .flatMap(task -> Stream.ofNullable(task.node()))
            .flatMap(id -> state.node(id).stream())
            .filter(node -> node.status().isAbsent())
            .map(node -> node.meta().name())
            .distinct()
            .sorted()
            .toList();
    if (!nodes.isEmpty()) {
      String message =
          ("node %s%s is not connected, so its proxy keeps the previous routes, restrictions and"
                  + " keys until it returns; if that is not acceptable, power off the host")
              .formatted(
                  nodes.getFirst(),
                  nodes.size() > 1 ? " (and " + (nodes.size() - 1) + " more)" : "");
      tx.warn(new AdmissionWarning(ChangeRisk.PROXY_OUTDATED, message, false));
    }
  }

  private void checkProxyUpdate(ServiceSpec spec) {
    ServiceSpec current =
        state
            .idByName(Kind.SERVICE, spec.name())
            .flatMap(state::spec)
            .orElseThrow(() ->
                Rejection.invalid(
                    "the service name %s is reserved for the proxy; use another name"
                        .formatted(spec.name())));
    if (!spec.equals(current.withTask(current.task().withForceUpdate(spec.task().forceUpdate())))) {
      throw Rejection.failedPrecondition(
          "service %s is managed by skep; change it with a manifest of kind Ingress"
              .formatted(spec.name()),
          "To restart it, run 'skep service update --force %s'.".formatted(spec.name()));
    }
  }

  private static void checkRoutes(List<ServiceRevision> written, List<ServiceRoute> routes) {
    if (routes.size() > Route.MAX_PER_CLUSTER) {
      throw Rejection.failedPrecondition(
          "the cluster would have %s routes, but the limit is %s; remove unused routes"
              .formatted(routes.size(), Route.MAX_PER_CLUSTER));
    }
    Map<String, List<ServiceRoute>> byHost =
        routes.stream().collect(Collectors.groupingBy(entry -> entry.route().host()));
    for (ServiceRevision revision : written) {
      Optional<String> conflict =
          ServiceRoute.of(revision.service(), revision.spec())
              .flatMap(entry ->
                  entry
                      .findConflict(byHost.getOrDefault(entry.route().host(), List.of()).stream())
                      .stream())
              .findFirst();
      attributeTo(Kind.SERVICE, revision.spec().name(), () -> Rejection.check(conflict));
    }
  }

  /** Rejects reserved hosts, and warns when a service starts to share a host with another stack. */
  private void checkHosts(List<ServiceRevision> written, List<ServiceRoute> routes) {
    ReservedEndpoints reserved = new ReservedEndpoints(state, tx.settingsAfter(state));
    Set<ServiceRoute> remaining = Set.copyOf(routes);
    for (ServiceRevision revision : written) {
      ServiceSpec spec = revision.spec();
      attributeTo(Kind.SERVICE, spec.name(), () -> Rejection.check(reserved.findHostProblem(spec)));
      spec.routes().stream()
          .map(Route::host)
          .distinct()
          .forEach(host -> warnIfShared(revision, host, remaining));
    }
  }

  private void warnIfShared(ServiceRevision revision, String host, Set<ServiceRoute> remaining) {
    List<ServiceRoute> existing = state.routes(host);
    if (existing.stream().anyMatch(other -> other.service().equals(revision.service()))) {
      return;
    }
    String stack = Stack.nameIn(revision.spec().labels());
    warnAboutWildcard(revision.spec(), host, remaining);
    existing.stream()
        .filter(remaining::contains)
        .collect(
            Collectors.groupingBy(
                other -> Stack.nameIn(state.service(other.service()).orElseThrow().meta().labels()),
                TreeMap::new,
                Collectors.mapping(other -> other.route().path(), Collectors.joining(", "))))
        .forEach((owner, paths) -> {
          // Only administrators manage the services outside of stacks.
          if (!owner.equals(stack) && !owner.isEmpty()) {
            String message =
                ("service %s shares host %s with stack %s, which receives the requests for %s and"
                        + " the cookies of the whole host; if that is not intended, use another host"
                        + " or remove the routes of that stack")
                    .formatted(revision.spec().name(), host, owner, paths);
            tx.warn(new AdmissionWarning(ChangeRisk.HOST_SHARED, message, false));
          }
        });
  }

  /** Names the hosts that a new wildcard does not get, and the wildcard that a new host leaves. */
  private void warnAboutWildcard(ServiceSpec spec, String host, Set<ServiceRoute> routes) {
    Predicate<String> isCovered =
        other -> !other.equals(host) && Route.wildcardOf(other).equals(host);
    Set<String> kept = new TreeSet<>();
    Set<String> previous = new TreeSet<>();
    for (ServiceRoute other : routes) {
      String name = other.route().host();
      if (Route.isWildcard(host) && isCovered.test(name)) {
        otherStack(spec, other).ifPresent(stack -> kept.add(name + " (stack " + stack + ")"));
      } else if (!Route.isWildcard(host)
          && Route.isWildcard(name)
          && name.equals(Route.wildcardOf(host))
          && state.routes(host).isEmpty()) {
        otherStack(spec, other).ifPresent(previous::add);
      }
    }
    ReservedEndpoints.dashboardHosts(state, tx.settingsAfter(state)).stream()
        .filter(isCovered)
        .forEach(name -> kept.add(name + " (the dashboard)"));
    if (!kept.isEmpty()) {
      tx.warn(
          new AdmissionWarning(
              ChangeRisk.HOST_SHARED,
              "the route %s of service %s does not serve hosts that are already in use: %s; to review them, run 'skep route ls'"
                  .formatted(host, spec.name(), summarize(kept)),
              false));
    }
    if (!previous.isEmpty()) {
      tx.warn(
          new AdmissionWarning(
              ChangeRisk.HOST_SHARED,
              "service %s takes all requests for %s from the route %s of stack %s"
                  .formatted(spec.name(), host, Route.wildcardOf(host), summarize(previous)),
              false));
    }
  }

  private Optional<String> otherStack(ServiceSpec spec, ServiceRoute route) {
    return tx.find(state, Kind.SERVICE, route.serviceName())
        .map(service -> Stack.nameIn(service.meta().labels()))
        .filter(stack -> !stack.isEmpty() && !stack.equals(Stack.nameIn(spec.labels())));
  }

  private static String summarize(Set<String> names) {
    return names.stream().limit(MAX_LISTED_NAMES).collect(Collectors.joining(", "))
        + (names.size() > MAX_LISTED_NAMES
            ? ", and " + (names.size() - MAX_LISTED_NAMES) + " more"
            : "");
  }

  private void checkPorts(ServiceSpec spec, List<PublishedPort> proxyPorts, String purpose) {
    Optional<String> conflict =
        findPort(spec, proxyPorts)
            .map(port ->
                ("service %s publishes port %s, which the proxy needs for %s;"
                        + " replace that port with a route, or move the proxy with 'httpPort' and"
                        + " 'httpsPort' in a manifest of kind Ingress")
                    .formatted(spec.name(), port, purpose));
    if (tx.written(Kind.SERVICE, spec.name()).isPresent()) {
      attributeTo(Kind.SERVICE, spec.name(), () -> Rejection.check(conflict));
    } else {
      Rejection.check(conflict);
    }
  }

  /** Returns one of the proxy's ports if another service publishes it. */
  private static Optional<Integer> findPort(ServiceSpec spec, List<PublishedPort> proxyPorts) {
    return proxyPorts.stream()
        .filter(_ -> !ProxyService.isProxy(spec.name()))
        .filter(port -> spec.endpoint().publishesExplicitly(port.protocol(), port.published()))
        .map(PublishedPort::published)
        .findFirst();
  }
}
