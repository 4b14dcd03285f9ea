package dev.skep.api.model;

import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Ipv4;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The virtual IP addresses and published ports that were allocated to a service.
 *
 * @param addresses the virtual IP addresses, one per network, in the order of the spec
 * @param ports the routing mesh ports that have no published port number in the spec, each with its
 *     allocated number
 */
public record ServiceEndpoint(List<VirtualAddress> addresses, List<PublishedPort> ports) {
  /** The endpoint of a service that has no allocations. */
  public static final ServiceEndpoint NONE = new ServiceEndpoint(List.of(), List.of());

  public ServiceEndpoint {
    addresses = Immutable.list(addresses);
    ports = Immutable.list(ports);
  }

  /** Returns the virtual IP address on the given network, or empty if there is none. */
  public Optional<Ipv4> findAddress(String network) {
    return addresses.stream()
        .filter(vip -> vip.network().equals(network))
        .map(VirtualAddress::address)
        .findFirst();
  }

  /** Returns a copy that keeps only the allocations that the given spec still needs. */
  public ServiceEndpoint retainFor(ServiceSpec spec) {
    List<String> networks = spec.vipNetworks();
    Set<PublishedPort> dynamicPorts = new HashSet<>(spec.endpoint().dynamicPorts());
    Set<Node.Port> explicit = spec.endpoint().explicitPorts();
    return new ServiceEndpoint(
        addresses.stream().filter(vip -> networks.contains(vip.network())).toList(),
        ports.stream()
            .filter(port -> dynamicPorts.contains(port.allocationKey()))
            .filter(port -> !explicit.contains(port.nodePort()))
            .toList());
  }

  /** Returns whether this endpoint has exactly the allocations that the given spec needs. */
  public boolean satisfies(ServiceSpec spec) {
    return addresses.stream().map(VirtualAddress::network).toList().equals(spec.vipNetworks())
        && addresses.stream().allMatch(vip -> vip.matchesStaticAddress(spec))
        && spec.endpoint().isSatisfiedBy(ports);
  }

  /**
   * A virtual IP address that load-balances across a service's tasks.
   *
   * @param network the network name
   * @param address the address on that network
   */
  public record VirtualAddress(String network, Ipv4 address) {
    private boolean matchesStaticAddress(ServiceSpec spec) {
      return spec.staticVip(network)
          .filter(staticAddress -> !staticAddress.equals(address))
          .isEmpty();
    }
  }
}
