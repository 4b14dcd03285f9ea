package dev.skep.api.model;

import dev.skep.api.Id;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A route together with the service that has it.
 *
 * @param service the service's ID
 * @param serviceName the service's name
 */
public record ServiceRoute(Id service, String serviceName, Route route) {

  /** Orders routes by host and then by path. */
  public static final Comparator<ServiceRoute> BY_NAME =
      Comparator.comparing((ServiceRoute entry) -> entry.route.host())
          .thenComparing(entry -> entry.route.path())
          .thenComparing(ServiceRoute::service);

  /** Returns the routes of a service. */
  public static Stream<ServiceRoute> of(Id service, ServiceSpec spec) {
    return spec.routes().stream().map(route -> new ServiceRoute(service, spec.name(), route));
  }

  /** Returns why this route cannot exist together with one of the others, or empty if it can. */
  public Optional<String> findConflict(Stream<ServiceRoute> others) {
    return others
        .filter(other -> !other.service.equals(service) && other.route.host().equals(route.host()))
        .filter(other -> other.route.path().equals(route.path()) || !other.route.hasSameTls(route))
        .min(BY_NAME)
        .map(other ->
            other.route.path().equals(route.path())
                ? "route %s is already in use by service %s; use another host or path"
                    .formatted(route.name(), other.serviceName)
                : ("route %s must have the same TLS settings as route %s of service %s, because a"
                        + " host has one certificate")
                    .formatted(route.name(), other.route.name(), other.serviceName));
  }
}
