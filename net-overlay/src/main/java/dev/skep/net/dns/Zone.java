package dev.skep.net.dns;

import dev.skep.api.Id;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The DNS records of one network. They are indexed when the first query needs them. */
final class Zone {
  private final Overlay overlay;
  private final String network;
  private final Map<String, NameIndex> stackIndexes = new ConcurrentHashMap<>();
  private volatile @Nullable NameIndex index;

  Zone(Overlay overlay) {
    this.overlay = overlay;
    this.network = Question.canonicalize(overlay.name());
  }

  private NameIndex index() {
    NameIndex current = index;
    if (current == null) {
      current = new NameIndex(overlay);
      index = current;
    }
    return current;
  }

  /** Returns the network from which the records are derived. */
  Overlay overlay() {
    return overlay;
  }

  /** Returns the network name in canonical form. */
  String network() {
    return network;
  }

  /**
   * Returns the IP addresses for a name. The list is empty if the name exists but none of its tasks
   * is currently available.
   *
   * @param client the task that sent the query, or empty for a standalone container
   * @return the addresses, or an empty optional if the name does not exist
   */
  Optional<List<Ipv4>> addresses(String name, Optional<Id> client) {
    return index().addresses(name, client);
  }

  /** Like {@link #addresses}, but considers only the services of the client's stack. */
  Optional<List<Ipv4>> addressesInStack(String name, ClientIndex.ClientTask client) {
    return stackIndexes
        .computeIfAbsent(client.stack(), this::indexStack)
        .addresses(name, Optional.of(client.id()));
  }

  private NameIndex indexStack(String stack) {
    return new NameIndex(
        overlay
            .withServices(
                overlay.services().stream().filter(it -> it.stack().equals(stack)).toList())
            .withContainers(List.of()));
  }

  /**
   * Returns the hostname of the slot that keeps an address, because peers compare it with
   * certificates. Any other name is qualified with the network name. Tasks that are no longer
   * returned by forward lookups keep their reverse record, which helps to identify addresses found
   * in logs.
   */
  Optional<String> reverseLookup(Ipv4 address) {
    return index()
        .hostname(address)
        .or(() -> index().name(address).map(name -> name + "." + network))
        .filter(DnsName::isEncodable);
  }

  /** Returns whether one of the network's subnets contains the whole address range. */
  boolean contains(Cidr addresses) {
    return overlay.subnets().stream().anyMatch(subnet -> subnet.range().contains(addresses));
  }

  /** Returns whether an address is the node's gateway address on this network. */
  boolean isGateway(Ipv4 address) {
    return overlay.subnets().stream().anyMatch(subnet -> subnet.gateway().equals(address));
  }

  /** Returns whether containers on this network can reach networks outside the cluster. */
  boolean hasExternalAccess() {
    return !overlay.internal();
  }
}
