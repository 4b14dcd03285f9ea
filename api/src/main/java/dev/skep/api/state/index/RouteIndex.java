package dev.skep.api.state.index;

import dev.skep.api.model.Route;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRoute;
import dev.skep.api.model.ServiceSpec;
import io.vavr.collection.HashMap;
import io.vavr.collection.Map;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Indexes the routes of services that are not being removed.
 *
 * @param byHost the routes of each host that has any, sorted by path
 */
public record RouteIndex(Map<String, List<ServiceRoute>> byHost) {
  static final RouteIndex EMPTY = new RouteIndex(HashMap.empty());

  /** Returns the hosts that have a route, in no particular order. */
  public Stream<String> hosts() {
    return PersistentIterators.stream(byHost.keysIterator());
  }

  /** Returns the routes of a host, sorted by path. */
  public List<ServiceRoute> get(String host) {
    return byHost.getOrElse(host, List.of());
  }

  RouteIndex added(Service service, ServiceSpec spec) {
    if (service.isRemoving()) {
      return this;
    }
    RouteIndex index = this;
    for (var host :
        ServiceRoute.of(service.id(), spec)
            .collect(Collectors.groupingBy(entry -> entry.route().host()))
            .entrySet()) {
      index =
          index.with(
              host.getKey(), Stream.concat(get(host.getKey()).stream(), host.getValue().stream()));
    }
    return index;
  }

  RouteIndex removed(Service service, ServiceSpec spec) {
    RouteIndex index = this;
    for (String host : spec.routes().stream().map(Route::host).distinct().toList()) {
      index =
          index.with(
              host, get(host).stream().filter(entry -> !entry.service().equals(service.id())));
    }
    return index;
  }

  private RouteIndex with(String host, Stream<ServiceRoute> routes) {
    List<ServiceRoute> sorted = routes.sorted(ServiceRoute.BY_NAME).toList();
    return new RouteIndex(sorted.isEmpty() ? byHost.remove(host) : byHost.put(host, sorted));
  }
}
