package dev.skep.api.state.index;

import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.state.index.NodeReservations.HostPortKey;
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
    Map<HostPortKey, Id> ingress, Map<HostPortKey, Integer> host, Set<Id> needingAllocation) {
  static final PortIndex EMPTY = new PortIndex(HashMap.empty(), HashMap.empty(), HashSet.empty());

  /** Returns a service's routing mesh ports, both user-specified and automatically allocated. */
  public static Stream<HostPortKey> ingress(Service service, ServiceSpec spec) {
    return ports(
        Stream.concat(
            spec.endpoint().ports().stream(), service.allocatedEndpoint().ports().stream()),
        PublishMode.INGRESS);
  }

  private static Stream<HostPortKey> ports(Stream<PublishedPort> ports, PublishMode mode) {
    return ports
        .filter(port -> port.mode() == mode && port.published() != 0)
        .map(port -> new HostPortKey(port.protocol(), port.published()));
  }

  /** Returns the ID of the service that publishes the given routing mesh port, if any. */
  public Optional<Id> ingress(Protocol protocol, int port) {
    return ingress.get(new HostPortKey(protocol, port)).toJavaOptional();
  }

  PortIndex added(Service service, ServiceSpec spec) {
    return service.isRemoving()
        ? this
        : new PortIndex(
            ingress(service, spec)
                .reduce(ingress, (map, port) -> map.put(port, service.id()), (a, b) -> b),
            adjustHostPorts(spec, 1),
            service.allocatedEndpoint().satisfies(spec)
                ? needingAllocation
                : needingAllocation.add(service.id()));
  }

  PortIndex removed(Service service, ServiceSpec spec) {
    return service.isRemoving()
        ? this
        : new PortIndex(
            ingress(service, spec).reduce(ingress, Map::remove, (a, b) -> b),
            adjustHostPorts(spec, -1),
            needingAllocation.remove(service.id()));
  }

  private Map<HostPortKey, Integer> adjustHostPorts(ServiceSpec spec, int delta) {
    return ports(spec.endpoint().ports().stream(), PublishMode.HOST)
        .reduce(
            host,
            (map, port) -> {
              int holders = map.getOrElse(port, 0) + delta;
              return holders == 0 ? map.remove(port) : map.put(port, holders);
            },
            (a, b) -> b);
  }
}
