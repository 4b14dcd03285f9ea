package dev.skep.simulation;

import dev.skep.api.model.Ingress;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Route;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRoute;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Checks that each route has one owner, and that the proxy service exists exactly while the cluster
 * has a route, a suspended host, or an Ingress that starts or keeps it. It reads the services
 * directly, so it also checks the index of routes.
 */
final class RouteInvariant implements Invariant {

  private final Set<String> observed = new TreeSet<>();

  static boolean isProxy(Service service) {
    return ProxyService.isProxy(service.meta().name());
  }

  /** Returns the kinds of changes to the proxy service that have occurred. */
  Set<String> observed() {
    return observed;
  }

  @Override
  public void check(Commit commit) {
    List<Change> changes = commit.committed().changes();
    if (changes.stream().anyMatch(change -> change.resource() instanceof Service)) {
      checkState(commit.after());
    }
    for (Change change : changes) {
      switch (change) {
        case Change.Created(Service service) when isProxy(service) -> {
          observed.add("created");
          require(wasNeeded(commit), "the proxy is created only if it is needed", service);
        }
        case Change.Updated(Service before, Service after) when isProxy(after) -> {
          if (after.isRemoving() && !before.isRemoving()) {
            observed.add("removed");
            require(!wasNeeded(commit), "the proxy is removed only if it is not needed", after);
          } else if (!before.revision().equals(after.revision())) {
            observed.add("updated");
          }
        }
        default -> {}
      }
    }
  }

  private static boolean wasNeeded(Commit commit) {
    return isNeeded(commit.planned().orElseThrow().baseState());
  }

  private static boolean isNeeded(ClusterState state) {
    boolean exists = state.activeServices().anyMatch(RouteInvariant::isProxy);
    return !routes(state).isEmpty()
        || state.count(Kind.ROUTE_SUSPENSION) > 0
        || state.resources(Kind.INGRESS).anyMatch(it -> exists || ((Ingress) it).startsProxy());
  }

  @Override
  public void checkState(ClusterState state) {
    List<ServiceRoute> routes = routes(state);
    require(routes.equals(state.routes()), "the index lists all routes", state.routes());
    Set<String> names = new HashSet<>();
    Map<String, Route.Issuer> issuers = new HashMap<>();
    for (ServiceRoute entry : routes) {
      Route route = entry.route();
      require(names.add(route.name()), "a route has one service", entry);
      require(
          issuers.computeIfAbsent(route.host(), _ -> route.issuer()) == route.issuer(),
          "a host has one issuer",
          entry);
    }
  }

  @Override
  public void checkConvergence(SimWorld world, Consumer<String> problem) {
    ClusterState state = world.consensus().state();
    Optional<ServiceSpec> actual =
        state.idByName(Kind.SERVICE, ProxyService.NAME).flatMap(state::spec);
    Optional<ServiceSpec> expected =
        Optional.of(ProxyService.spec(state.ingress())).filter(_ -> isNeeded(state));
    if (!actual.equals(expected)) {
      problem.accept("the proxy service is " + actual + ", but must be " + expected);
    }
  }

  private static List<ServiceRoute> routes(ClusterState state) {
    return state
        .activeServices()
        .flatMap(service -> ServiceRoute.of(service.id(), state.spec(service.id()).orElseThrow()))
        .sorted(ServiceRoute.BY_NAME)
        .toList();
  }

  private static void require(boolean condition, String invariant, Object subject) {
    if (!condition) {
      throw new InvariantViolation(invariant, subject.toString());
    }
  }
}
