package dev.skep.api.state.index;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.value.Protocol;
import io.vavr.collection.HashMap;
import io.vavr.collection.HashSet;
import io.vavr.collection.Map;
import io.vavr.collection.Set;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Indexes the published ports of services that are not being removed.
 *
 * @param ingress the ID of the service that publishes each routing mesh port
 * @param host the number of services that publish each host-mode port
 * @param needingAllocation the IDs of the services whose allocated endpoint does not match their
 *     spec
 */
public record PortIndex(
    Map<Node.Port, Id> ingress, Map<Node.Port, Integer> host, Set<Id> needingAllocation) {
  static final PortIndex EMPTY = new PortIndex(HashMap.empty(), HashMap.empty(), HashSet.empty());

  /** Returns a service's routing mesh ports, both user-specified and automatically allocated. */
  public static Stream<Node.Port> ingress(Service service, ServiceSpec spec) {
    return Stream.concat(
            spec.endpoint().ports().stream(), service.allocatedEndpoint().ports().stream())
        .filter(port -> port.mode() == PublishMode.INGRESS && port.published() != 0)
        .map(port -> new Node.Port(port.protocol(), port.published()));
  }

  /** Returns the ID of the service that publishes the given routing mesh port, if any. */
  public Optional<Id> ingress(Protocol protocol, int port) {
    return ingress.get(new Node.Port(protocol, port)).toJavaOptional();
  }

  PortIndex added(Service service, ServiceSpec spec) {
    return service.isRemoving()
        ? this
        : new PortIndex(
            ingress(service, spec)
                .reduce(ingress, (map, port) -> map.put(port, service.id()), (a, b) -> b),
            countHostPorts(host, spec, 1),
            service.allocatedEndpoint().satisfies(spec)
                ? needingAllocation
                : needingAllocation.add(service.id()));
  }

  PortIndex removed(Service service, ServiceSpec spec) {
    return service.isRemoving()
        ? this
        : new PortIndex(
            ingress(service, spec).reduce(ingress, Map::remove, (a, b) -> b),
            countHostPorts(host, spec, -1),
            needingAllocation.remove(service.id()));
  }

  /** Adds the delta to the count of each fixed host-mode port of a spec, dropping zero counts. */
  static Map<Node.Port, Integer> countHostPorts(
      Map<Node.Port, Integer> counts, ServiceSpec spec, int delta) {
    Map<Node.Port, Integer> updated = counts;
    for (PublishedPort port : spec.endpoint().ports()) {
      if (port.mode() == PublishMode.HOST && port.published() != 0) {
        Node.Port key = new Node.Port(port.protocol(), port.published());
        int holders = updated.getOrElse(key, 0) + delta;
        updated = holders == 0 ? updated.remove(key) : updated.put(key, holders);
      }
    }
    return updated;
  }
}
