package dev.skep.controllers.network;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Network;
import dev.skep.api.model.NodeNetworkStatus.Attachment;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Allocates VNIs, subnets and per-network IP addresses during a reconciliation pass. */
final class SubnetAllocator {
  /** The lowest VNI that Swarm assigns. Lower values are left for other software. */
  static final int FIRST_VNI = 4_096;

  /** The highest VNI. A VNI has 24 bits (RFC 7348). */
  static final int LAST_VNI = (1 << 24) - 1;

  private final ClusterState state;
  private final Map<String, Optional<AddressPool>> networks = new HashMap<>();
  private @Nullable SubnetPool subnetPool;
  private @Nullable Map<String, Set<Ipv4>> reserved;
  private @Nullable Map<Id, Set<Ipv4>> standalone;
  private int nextVni;

  SubnetAllocator(ClusterState state) {
    this.state = state;
    int newest =
        state
            .cluster()
            .map(Cluster::lastAllocation)
            .map(Cluster.NetworkAllocation::vni)
            .orElse(LAST_VNI);
    nextVni = vniAfter(newest);
  }

  private static int vniAfter(int vni) {
    return vni >= LAST_VNI ? FIRST_VNI : vni + 1;
  }

  /**
   * Returns the subnet pool. It is built once and cached, because it may be queried for every
   * pending task.
   */
  SubnetPool subnetPool() {
    if (subnetPool == null) {
      subnetPool = new SubnetPool(state);
    }
    return subnetPool;
  }

  /** Allocates a VNI, or returns empty if none is available. */
  Optional<Integer> allocateVni() {
    for (int tried = FIRST_VNI; tried <= LAST_VNI; tried++) {
      int vni = nextVni;
      nextVni = vniAfter(vni);
      if (!state.isVniTaken(vni)) {
        return Optional.of(vni);
      }
    }
    return Optional.empty();
  }

  /** Returns the wait reason for an exhausted VNI range. */
  static Reason vnisExhausted() {
    return ReasonCode.VNIS_EXHAUSTED.of(FIRST_VNI, LAST_VNI);
  }

  /** Registers a newly allocated network, so that the same plan can allocate its addresses. */
  void register(String name, Network.Status status) {
    networks.put(name, Optional.of(addresses(name, status)));
  }

  /** Returns the address pool of a network, or empty if the network has no subnets yet. */
  Optional<AddressPool> addresses(String name) {
    return networks.computeIfAbsent(
        name,
        key -> state.networkByName(key).map(Network::status).map(status -> addresses(key, status)));
  }

  private AddressPool addresses(String name, Network.Status status) {
    if (reserved == null) {
      reserved = reserved();
    }
    if (standalone == null) {
      standalone = standalone();
    }
    return new AddressPool(
        name,
        status,
        state.networkUsage(name),
        reserved.getOrDefault(name, Set.of()),
        state.idByName(Kind.NETWORK, name).map(standalone::get).orElse(Set.of()),
        service -> state.service(service).isPresent());
  }

  /**
   * Returns the addresses of standalone containers by network ID. A user can choose an address
   * outside the node's block.
   */
  private Map<Id, Set<Ipv4>> standalone() {
    return state
        .nodes()
        .flatMap(node -> NetworkCollector.attachments(node).stream())
        .collect(
            Collectors.groupingBy(
                Attachment::network, Collectors.mapping(Attachment::address, Collectors.toSet())));
  }

  /** Returns the static virtual IPs of all services that are not being removed, by network name. */
  private Map<String, Set<Ipv4>> reserved() {
    Map<String, Set<Ipv4>> byNetwork = new HashMap<>();
    state
        .activeSpecs()
        .flatMap(spec -> spec.task().networks().stream())
        .forEach(attachment -> {
          @Nullable Ipv4 address = attachment.address();
          if (address != null) {
            byNetwork.computeIfAbsent(attachment.network(), none -> new HashSet<>()).add(address);
          }
        });
    return byNetwork;
  }

  /** Allocates a task's IP address on a network. The network must have a free address. */
  Ipv4 allocateAddress(String name, Task task) {
    return addresses(name).orElseThrow().allocate(task);
  }

  /**
   * Allocates the virtual IP of a service on a network. {@link #checkVirtualIp} must have returned
   * empty.
   */
  Ipv4 allocateAddress(String name, ServiceSpec spec) {
    AddressPool addresses = addresses(name).orElseThrow();
    return spec.staticVip(name).map(addresses::allocateStatic).orElseGet(addresses::allocate);
  }

  /**
   * Returns the reason why a service cannot get its virtual IP on a network, or empty if it can.
   */
  Optional<Reason> checkVirtualIp(String name, ServiceSpec spec) {
    Optional<Ipv4> staticVip = spec.staticVip(name);
    Optional<AddressPool> addresses = addresses(name);
    return staticVip.isEmpty() || addresses.isEmpty()
        ? checkFreeAddresses(name)
        : addresses
            .filter(pool -> !pool.isStaticAvailable(staticVip.get()))
            .map(pool -> pool.staticUnavailable(staticVip.get()));
  }

  /**
   * Returns the wait reason if any of the networks cannot provide an IP address, or empty if all of
   * them can.
   */
  Optional<Reason> checkFreeAddresses(List<String> names) {
    return names.stream().flatMap(name -> checkFreeAddresses(name).stream()).findFirst();
  }

  private Optional<Reason> checkFreeAddresses(String name) {
    Optional<AddressPool> addresses = addresses(name);
    if (addresses.isPresent()) {
      return addresses.filter(pool -> !pool.hasFree()).map(AddressPool::exhausted);
    }
    return Optional.of(
        state.idByName(Kind.NETWORK, name).isEmpty()
            ? ReasonCode.NETWORK_MISSING.of(name)
            : ReasonCode.NETWORK_WITHOUT_SUBNET.of(name).causedBy(subnetPool().exhausted()));
  }
}
