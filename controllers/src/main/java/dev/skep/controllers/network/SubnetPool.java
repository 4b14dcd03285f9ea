package dev.skep.controllers.network;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.Network;
import dev.skep.api.model.Network.Subnet;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.index.AddressBlock;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Allocates subnets from the default address pools during a reconciliation pass. A pool is used
 * only when all earlier pools are full. Within a pool, subnets are allocated in ascending order,
 * and the search eventually wraps around to the start. Subnets that contain a node's address are
 * skipped, because they overlap the host network.
 */
final class SubnetPool {
  /**
   * Number of subnets after which the search wraps around. By then, released subnets have been
   * unused long enough to be reused safely. Going further into the pool increases the risk of
   * overlapping an external network.
   */
  private static final int WRAP_AROUND_COUNT = 256;

  private final List<Cidr> pools;
  private final int prefix;

  /** The first subnet of the first pool, which is reserved for the ingress network. */
  private final Cidr ingressSubnet;

  /** The most recently allocated subnet. */
  private Cidr lastAllocated;

  /** The subnets in use, keyed by their last address. Subnets never overlap. */
  private final TreeMap<Ipv4, Cidr> inUse = new TreeMap<>();

  SubnetPool(ClusterState state) {
    Cluster.Spec spec = state.settings();
    pools = spec.pools();
    ingressSubnet = spec.ingressSubnet();
    prefix = ingressSubnet.prefix();
    lastAllocated =
        state
            .cluster()
            .map(Cluster::lastAllocation)
            .map(Cluster.NetworkAllocation::subnet)
            .orElse(ingressSubnet);
    state.addressBlocks().map(AddressBlock::range).forEach(this::markInUse);
    state
        .nodes()
        .flatMap(node -> Cidr.tryParse(node.dataPathAddress() + "/32").stream())
        .map(address -> Cidr.containing(address.first(), prefix))
        .filter(block -> findOverlap(block).isEmpty())
        .forEach(this::markInUse);
  }

  void markInUse(Cidr block) {
    inUse.put(block.last(), block);
  }

  /**
   * Returns the subnets configured for a network, or allocates the next free subnet if none are
   * configured. The list is empty if the pool is exhausted.
   */
  List<Subnet> subnets(Network network) {
    if (network.spec().subnets().isEmpty()) {
      Optional<Cidr> next =
          network.meta().name().equals(Network.INGRESS) ? allocateIngress() : next();
      return next.map(Subnet::of).stream().toList();
    }
    return network.cidrs().stream().map(network.spec()::subnetFor).toList();
  }

  private Optional<Cidr> allocateIngress() {
    return allocateFrom(pools.getFirst(), Optional.of(ingressSubnet)).or(this::next);
  }

  private Optional<Cidr> next() {
    for (Cidr pool : pools) {
      Optional<Cidr> next = continueIn(pool).or(() -> allocateFrom(pool, start(pool)));
      if (next.isPresent()) {
        lastAllocated = next.get();
        return next;
      }
    }
    return Optional.empty();
  }

  /** Allocates a subnet after the most recent one, unless the search must start over. */
  private Optional<Cidr> continueIn(Cidr pool) {
    int offset = (lastAllocated.first().bits() - pool.first().bits()) >>> (Integer.SIZE - prefix);
    return pool.contains(lastAllocated) && offset < WRAP_AROUND_COUNT
        ? allocateFrom(pool, after(pool, lastAllocated.last()))
        : Optional.empty();
  }

  /** Returns the first subnet of a pool that is not reserved for the ingress network. */
  private Optional<Cidr> start(Cidr pool) {
    return pool.contains(ingressSubnet)
        ? after(pool, ingressSubnet.last())
        : Optional.of(Cidr.containing(pool.first(), prefix));
  }

  /**
   * Allocates the first free subnet at or after {@code first}, or returns empty if there is none.
   */
  private Optional<Cidr> allocateFrom(Cidr pool, Optional<Cidr> first) {
    Optional<Cidr> candidate = first;
    while (candidate.isPresent()) {
      Optional<Cidr> overlap = findOverlap(candidate.get());
      if (overlap.isEmpty()) {
        markInUse(candidate.get());
        return candidate;
      }
      candidate = after(pool, overlap.get().last());
    }
    return Optional.empty();
  }

  private Optional<Cidr> findOverlap(Cidr block) {
    return Optional.ofNullable(inUse.ceilingEntry(block.first()))
        .map(Map.Entry::getValue)
        .filter(block::overlaps);
  }

  /**
   * Returns the first subnet that starts after an address, or empty if it would be outside the
   * pool.
   */
  private Optional<Cidr> after(Cidr pool, Ipv4 address) {
    Ipv4 end = Cidr.containing(address, prefix).last();
    return end.compareTo(pool.last()) >= 0
        ? Optional.empty()
        : Optional.of(Cidr.containing(end.plus(1), prefix));
  }

  /** Returns the wait reason for an exhausted pool. */
  String exhaustedMessage() {
    return ("no free /%s subnet in address pool %s; remove a network or specify a subnet outside the"
            + " pool")
        .formatted(prefix, pools.stream().map(Cidr::toString).collect(Collectors.joining(", ")));
  }
}
