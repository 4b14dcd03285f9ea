package dev.skep.server.ops.view;

import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteCertificate.Issued;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRoute;
import dev.skep.api.state.CertificateNames;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.RouteView;
import dev.skep.controllers.health.RouteCondition;
import dev.skep.controllers.health.RouteHealth;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Builds the API views of routes. */
public final class RouteViews {
  private RouteViews() {}

  /** Returns the routes of the services that match a filter, sorted by host and then by path. */
  public static List<RouteView> all(RouteHealth health, Predicate<Service> filter) {
    ClusterState state = health.state();
    return state.routes().stream()
        .filter(entry -> state.service(entry.service()).filter(filter).isPresent())
        .map(entry -> of(health, entry))
        .toList();
  }

  /** Returns the routes of one service, sorted by host and then by path. */
  public static List<RouteView> of(RouteHealth health, Service service) {
    return health.state().spec(service.id()).filter(_ -> !service.isRemoving()).stream()
        .flatMap(spec -> ServiceRoute.of(service.id(), spec))
        .sorted(ServiceRoute.BY_NAME)
        .map(entry -> of(health, entry))
        .toList();
  }

  /** Returns the view of one route. */
  public static RouteView of(RouteHealth health, ServiceRoute entry) {
    ClusterState state = health.state();
    Route route = entry.route();
    RouteCondition condition = health.of(entry);
    Optional<Issued> issued =
        CertificateNames.servedFor(state, route).map(RouteCertificate::issued);
    return new RouteView(
        route.name(),
        state.ingress().url(route),
        entry.serviceName(),
        state.service(entry.service()).map(ObjectViews::stackOf).orElse(""),
        route.port(),
        route.redirect(),
        switch (route.issuer()) {
          case ACME -> "acme";
          case CLUSTER_CA -> "internal";
          case USER -> "custom";
          case NONE -> "none";
        },
        issued.map(Issued::issuer).orElse(""),
        issued.map(Issued::notAfter).orElse(null),
        condition.state(),
        condition.reason() == HealthReason.READY ? "" : condition.reason().wireName(),
        state
            .suspension(route.host())
            .filter(_ -> condition.reason() != HealthReason.SUSPENDED)
            .map(it -> condition.message() + "; " + it.describe())
            .orElse(condition.message()),
        null);
  }
}
