package dev.skep.controllers.rollback;

import dev.skep.api.access.Deployers;
import dev.skep.api.access.ReservedEndpoints;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Route;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRoute;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.state.ClusterState;
import dev.skep.api.validation.rules.PortClaims;
import dev.skep.api.validation.rules.ServiceRules;
import dev.skep.controllers.slots.SpecReferences;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A service's previous spec whose networks, secrets and configs still exist.
 *
 * @param spec the previous spec
 * @param dependencies the networks, secrets and configs that the spec refers to, which become
 *     preconditions of the rollback
 */
public record RollbackSpec(ServiceSpec spec, List<Resource> dependencies) {
  public RollbackSpec {
    dependencies = List.copyOf(dependencies);
  }

  /**
   * Returns why the cluster's rules and the limits of the service's deployers forbid a spec, or
   * empty if they allow it. These are the checks of a requested rollback that depend on other
   * objects.
   */
  static Optional<String> findObstacle(ClusterState state, Service service, ServiceSpec spec) {
    ReservedEndpoints reserved = new ReservedEndpoints(state);
    Deployers deployers = Deployers.of(state, service);
    return findPortConflict(state, service, spec)
        .or(() ->
            ServiceRules.findHostIpProblem(spec)
                .map(problem -> "it would open a loopback port to other hosts: " + problem))
        .or(() -> findRouteConflict(state, service, spec))
        .or(() -> reserved.findPortProblem(spec))
        .or(() -> reserved.findHostProblem(spec))
        .or(() ->
            deployers
                .findExceededLimit(spec)
                .or(() -> deployers.findExceededQuota(spec))
                .map(problem -> "a deployer of the stack could not request it: " + problem));
  }

  /** Returns a spec with its dependencies, or empty if one of them no longer exists. */
  static Optional<RollbackSpec> of(ClusterState state, ServiceSpec spec) {
    return SpecReferences.resolve(state, spec)
        .map(dependencies -> new RollbackSpec(spec, dependencies));
  }

  private static Optional<String> findRouteConflict(
      ClusterState state, Service service, ServiceSpec spec) {
    if (spec.routes().isEmpty()) {
      return Optional.empty();
    }
    long others = state.routes().stream().filter(it -> !it.service().equals(service.id())).count();
    return others + spec.routes().size() > Route.MAX_PER_CLUSTER
        ? Optional.of("the cluster would have more than " + Route.MAX_PER_CLUSTER + " routes")
        : ServiceRoute.of(service.id(), spec)
            .flatMap(
                entry -> entry.findConflict(state.routes(entry.route().host()).stream()).stream())
            .findFirst();
  }

  private static Optional<String> findPortConflict(
      ClusterState state, Service service, ServiceSpec spec) {
    if (spec.endpoint().ports().isEmpty() && spec.routes().isEmpty()) {
      return Optional.empty();
    }
    PortClaims<String> claims = new PortClaims<>();
    claims.add(spec.name(), spec);
    state
        .activeServices()
        .filter(
            other -> !other.id().equals(service.id()) && !ProxyService.isProxy(other.meta().name()))
        .forEach(other -> {
          ServiceSpec declared = state.spec(other.id()).orElseThrow();
          List<PublishedPort> allocated = other.allocatedEndpoint().ports();
          claims.add(
              declared.name(), declared.withPorts(declared.endpoint().resolvePorts(allocated)));
        });
    if (!spec.routes().isEmpty()
        || state.proxyDependents().findAny().isPresent()
        || state.routes().stream().anyMatch(it -> !it.service().equals(service.id()))) {
      claims.add(ProxyService.NAME, ProxyService.spec(state.ingress()));
    }
    return Stream.concat(
            claims.findConflicts(spec.name()),
            spec.routes().isEmpty() ? Stream.empty() : claims.findConflicts(ProxyService.NAME))
        .findFirst()
        .map(conflict ->
            "port %s is in use by service %s"
                .formatted(conflict.claim().format(), conflict.other().service()));
  }
}
