package dev.skep.controllers.network;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.Network;
import dev.skep.api.model.Network.Subnet;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.index.AddressBlock;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Allocates subnets from the default address pools during a reconciliation pass. A pool is used
 * only when all earlier pools are full. Within a pool, subnets are allocated in ascending order,
 * and the search eventually wraps around to the start. Subnets that contain a node's address or a
 * floating address are skipped, because they overlap the host network. So are subnets that overlap
 * a node's routes, unless no other subnet is free.
 */
final class SubnetPool {
  /**
   * Number of subnets after which the search wraps around. By then, released subnets have been
   * unused long enough to be reused safely. Going further into the pool increases the risk of
   * overlapping an external network.
   */
  private static final int WRAP_AROUND_COUNT = 256;

  private final Cluster.Spec settings;
  private final List<Cidr> pools;
  private final int prefix;

  /** The first subnet of the first pool, which is reserved for the ingress network. */
  private final Cidr ingressSubnet;

  /** The most recently allocated subnet. */
  private Cidr lastAllocated;

  private final CidrSet inUse = new CidrSet();

  /**
   * The routes to avoid, in order of preference: all of them, those that do not cover a whole pool
   * (such as a VPN route for 10.0.0.0/8), and none.
   */
  private final List<CidrSet> routesToAvoid;

  SubnetPool(ClusterState state) {
    settings = state.settings();
    pools = settings.pools();
    ingressSubnet = settings.ingressSubnet();
    prefix = ingressSubnet.prefix();
    lastAllocated =
        state
            .cluster()
            .map(Cluster::lastAllocation)
            .map(Cluster.NetworkAllocation::subnet)
            .orElse(ingressSubnet);
    state.addressBlocks().map(AddressBlock::range).forEach(inUse::addIfFree);
    Stream.concat(
            state.nodes().map(Node::dataPathAddress),
            state.floatingAddresses().map(it -> it.spec().address()))
        .flatMap(address -> Cidr.tryParse(address + "/32").stream())
        .map(address -> Cidr.containing(address.first(), prefix))
        .forEach(inUse::addIfFree);
    List<Cidr> routes =
        state.nodes().flatMap(node -> node.hostRoutes().stream()).distinct().toList();
    routesToAvoid =
        List.of(
            CidrSet.covering(routes.stream()),
            CidrSet.covering(
                routes.stream().filter(route -> pools.stream().noneMatch(route::contains))),
            new CidrSet());
  }

  /**
   * Returns the subnets configured for a network, or allocates the next free subnet if none are
   * configured. The list is empty if the pool is exhausted.
   */
  List<Subnet> subnets(Network network) {
    if (!network.spec().subnets().isEmpty()) {
      return network.cidrs().stream().map(network.spec()::subnetFor).toList();
    }
    boolean isIngress = network.meta().name().equals(Network.INGRESS);
    for (CidrSet routes : routesToAvoid) {
      Optional<Cidr> found =
          isIngress
              ? new Search(pools.getFirst(), prefix, routes)
                  .from(Optional.of(ingressSubnet))
                  .or(() -> next(false, routes))
              : next(network.allowsStandaloneContainers(), routes);
      if (found.isPresent()) {
        inUse.addIfFree(found.get());
        lastAllocated = isIngress ? lastAllocated : found.get();
        return List.of(Subnet.of(found.get()));
      }
    }
    return List.of();
  }

  /** Returns the next free subnet. An attachable network gets a larger one if possible. */
  private Optional<Cidr> next(boolean attachable, CidrSet routes) {
    for (Cidr pool : pools) {
      int preferred = attachable ? settings.attachableSubnetSize(pool) : prefix;
      Optional<Cidr> next = new Search(pool, preferred, routes).next();
      if (next.isEmpty() && preferred != prefix) {
        next = new Search(pool, prefix, routes).next();
      }
      if (next.isPresent()) {
        return next;
      }
    }
    return Optional.empty();
  }

  /** A search for a free subnet of one size in one pool. */
  private final class Search {
    private final Cidr pool;
    private final int size;
    private final CidrSet routes;

    Search(Cidr pool, int size, CidrSet routes) {
      this.pool = pool;
      this.size = size;
      this.routes = routes;
    }

    /** Returns a subnet after the most recent one, unless the search must start over. */
    Optional<Cidr> next() {
      Optional<Cidr> first = Optional.of(Cidr.containing(pool.first(), size));
      // Routed subnets at the start of the pool do not count, or every search would start over.
      Ipv4 origin = skip(first, routes::findOverlap).orElse(pool).first();
      int offset = (lastAllocated.first().bits() - origin.bits()) >>> (Integer.SIZE - prefix);
      Optional<Cidr> continued =
          pool.contains(lastAllocated) && offset < WRAP_AROUND_COUNT
              ? from(after(lastAllocated.last()))
              : Optional.empty();
      return continued.or(
          () -> from(pool.contains(ingressSubnet) ? after(ingressSubnet.last()) : first));
    }

    /** Returns the first free subnet at or after {@code first}, or empty if there is none. */
    Optional<Cidr> from(Optional<Cidr> first) {
      return skip(first, block -> inUse.findOverlap(block).or(() -> routes.findOverlap(block)));
    }

    private Optional<Cidr> skip(Optional<Cidr> first, Function<Cidr, Optional<Cidr>> findOverlap) {
      Optional<Cidr> candidate = first;
      while (candidate.isPresent()) {
        Optional<Cidr> overlap = findOverlap.apply(candidate.get());
        if (overlap.isEmpty()) {
          return candidate;
        }
        candidate = after(overlap.get().last());
      }
      return Optional.empty();
    }

    /** Returns the first subnet after an address, or empty if it would be outside the pool. */
    private Optional<Cidr> after(Ipv4 address) {
      Ipv4 end = Cidr.containing(address, size).last();
      return end.compareTo(pool.last()) >= 0
          ? Optional.empty()
          : Optional.of(Cidr.containing(end.plus(1), size));
    }
  }

  /** Returns the wait reason for an exhausted pool. */
  Reason exhausted() {
    return ReasonCode.SUBNETS_EXHAUSTED.of(
        prefix, pools.stream().map(Cidr::toString).collect(Collectors.joining(", ")));
  }
}
