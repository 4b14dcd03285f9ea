package dev.skep.net.dns;

import dev.skep.api.model.Network;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Backend.State;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.stream.Stream;

/**
 * The DNS records of one network.
 *
 * <p>Several services can share a name, for example when two stacks on the same network both have a
 * service called {@code db}. As in Swarm, the name then resolves to the addresses of all of them.
 * Service names take precedence over container names and hostnames, so that {@code hostname: db} in
 * the service {@code db} does not bypass the virtual IP.
 */
final class Zone {
  /**
   * Prefix that makes a service name resolve to its task addresses, even if the service has a
   * virtual IP.
   */
  private static final String TASKS_PREFIX = "tasks.";

  private final String network;
  private final List<Cidr> subnets;
  private final List<Ipv4> gateways;
  private final boolean internal;
  private final Map<String, List<Ipv4>> names = new HashMap<>();
  private final Map<Ipv4, String> reverseRecords = new HashMap<>();

  Zone(Overlay overlay) {
    this.network = Question.canonicalize(overlay.name());
    this.subnets = overlay.subnets().stream().map(Network.Subnet::range).toList();
    this.gateways = overlay.subnets().stream().map(Network.Subnet::gateway).toList();
    this.internal = overlay.internal();
    // The ingress network has no DNS records. It only carries published-port traffic, and clients
    // that share another network with the service should use that network instead.
    if (!overlay.name().equals(Network.INGRESS)) {
      containerRecords(overlay.services()).forEach(this::put);
      services(overlay.services()).forEach(this::put);
      overlay.services().forEach(this::addReverseRecord);
    }
  }

  private void put(String name, SequencedSet<Ipv4> addresses) {
    names.put(name, List.copyOf(addresses));
  }

  private static Map<String, SequencedSet<Ipv4>> services(List<Service> services) {
    Map<String, SequencedSet<Ipv4>> names = new HashMap<>();
    for (Service service : services) {
      List<Ipv4> serving =
          service.tasks().stream().filter(Zone::isServing).map(Backend::address).toList();
      Ipv4 virtualIp = service.address();
      List<Ipv4> addresses = virtualIp == null ? serving : List.of(virtualIp);
      Stream.concat(Stream.of(service.name()), service.aliases().stream())
          .forEach(name -> {
            add(names, name, addresses);
            add(names, TASKS_PREFIX + name, serving);
          });
    }
    return names;
  }

  private static Map<String, SequencedSet<Ipv4>> containerRecords(List<Service> services) {
    Map<String, SequencedSet<Ipv4>> names = new HashMap<>();
    for (Service service : services) {
      for (Backend task : service.tasks()) {
        List<Ipv4> addresses = isServing(task) ? List.of(task.address()) : List.of();
        add(names, task.name(), addresses);
        if (!task.hostname().isEmpty()) {
          add(names, task.hostname(), addresses);
        }
      }
    }
    return names;
  }

  private void addReverseRecord(Service service) {
    service.tasks().forEach(task -> addReverseRecord(task.address(), task.name()));
    if (service.address() != null) {
      addReverseRecord(service.address(), service.name());
    }
  }

  private void addReverseRecord(Ipv4 address, String name) {
    String qualifiedName = name + "." + network;
    if (DnsName.isEncodable(qualifiedName)) {
      reverseRecords.put(address, qualifiedName);
    }
  }

  private static boolean isServing(Backend task) {
    return task.state() == State.SERVING;
  }

  private static void add(
      Map<String, SequencedSet<Ipv4>> names, String name, List<Ipv4> addresses) {
    names
        .computeIfAbsent(Question.canonicalize(name), absent -> new LinkedHashSet<>())
        .addAll(addresses);
  }

  /** Returns the network name in canonical form. */
  String network() {
    return network;
  }

  /**
   * Returns the IP addresses for a name. The list is empty if the name exists but none of its tasks
   * is currently serving.
   *
   * @return the addresses, or an empty optional if the name does not exist
   */
  Optional<List<Ipv4>> addresses(String name) {
    return Optional.ofNullable(names.get(name));
  }

  /**
   * Returns the name for an address, qualified with the network name. Tasks that are no longer
   * returned by forward lookups keep their reverse record, which helps to identify addresses found
   * in logs.
   */
  Optional<String> reverseLookup(Ipv4 address) {
    return Optional.ofNullable(reverseRecords.get(address));
  }

  /** Returns whether one of the network's subnets contains the whole address range. */
  boolean contains(Cidr addresses) {
    return subnets.stream().anyMatch(block -> block.contains(addresses));
  }

  /** Returns whether an address is the node's gateway address on this network. */
  boolean isGateway(Ipv4 address) {
    return gateways.contains(address);
  }

  /** Returns whether containers on this network can reach networks outside the cluster. */
  boolean hasExternalAccess() {
    return !internal;
  }
}
