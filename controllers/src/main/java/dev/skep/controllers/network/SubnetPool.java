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

/**
 * Allocates subnets from the default address pool during a reconciliation pass. Subnets are
 * allocated in ascending order, and the search eventually wraps around to the start. Subnets that
 * contain a node's address are skipped, because they overlap the host network.
 */
final class SubnetPool {
  /**
   * Number of subnets after which the search wraps around. By then, released subnets have been
   * unused long enough to be reused safely. Going further into the pool increases the risk of
   * overlapping an external network.
   */
  private static final int WRAP_AROUND_COUNT = 256;

  private final Cidr pool;
  private final int prefix;

  /** The first subnet of the pool, which is reserved for the ingress network. */
  private final Cidr ingressSubnet;

  /** The most recently allocated subnet. */
  private Cidr lastAllocated;

  /** The subnets in use, keyed by their last address. Subnets never overlap. */
  private final TreeMap<Ipv4, Cidr> inUse = new TreeMap<>();

  SubnetPool(ClusterState state) {
    Cluster.Spec spec = state.settings();
    pool = spec.pool();
    ingressSubnet = spec.ingressSubnet();
    prefix = ingressSubnet.prefix();
    lastAllocated =
        state
            .cluster()
            .map(Cluster::lastAllocation)
            .map(Cluster.NetworkAllocation::subnet)
            .filter(pool::contains)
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
          network.meta().name().equals(Network.INGRESS)
              ? allocateFrom(Optional.of(ingressSubnet))
              : next();
      return next.map(Subnet::of).stream().toList();
    }
    return network.cidrs().stream().map(network.spec()::subnetFor).toList();
  }

  private Optional<Cidr> next() {
    int offset =
        (lastAllocated.first().bits() - ingressSubnet.first().bits()) >>> (Integer.SIZE - prefix);
    Optional<Cidr> next =
        offset < WRAP_AROUND_COUNT ? allocateFrom(after(lastAllocated.last())) : Optional.empty();
    if (next.isEmpty()) {
      next = allocateFrom(after(ingressSubnet.last()));
    }
    next.ifPresent(block -> lastAllocated = block);
    return next;
  }

  /**
   * Allocates the first free subnet at or after {@code first}, or returns empty if there is none.
   */
  private Optional<Cidr> allocateFrom(Optional<Cidr> first) {
    Optional<Cidr> candidate = first;
    while (candidate.isPresent()) {
      Optional<Cidr> overlap = findOverlap(candidate.get());
      if (overlap.isEmpty()) {
        markInUse(candidate.get());
        return candidate;
      }
      candidate = after(overlap.get().last());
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
  private Optional<Cidr> after(Ipv4 address) {
    Ipv4 end = Cidr.containing(address, prefix).last();
    return end.compareTo(pool.last()) >= 0
        ? Optional.empty()
        : Optional.of(Cidr.containing(end.plus(1), prefix));
  }

  /** Returns the wait reason for an exhausted pool. */
  String exhaustedMessage() {
    return ("no free /%s subnet in address pool %s; remove a network or specify a subnet outside the"
            + " pool")
        .formatted(prefix, pool);
  }
}
