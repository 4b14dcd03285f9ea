package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.validation.engine.OverlayOptions;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Ipv4;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A cluster-wide network.
 *
 * @param meta the metadata, including the name and labels
 * @param spec the desired configuration
 * @param status the allocated resources, or null until addresses are allocated; updating it does
 *     not change the version
 */
@Withers
public record Network(Metadata meta, Spec spec, @Nullable Status status)
    implements Resource, NetworkBuilder.With {
  /**
   * Name of the routing mesh network, which carries ports published on every node. Swarm uses the
   * same name.
   */
  public static final String INGRESS = "ingress";

  /**
   * Instructions for creating a larger {@code ingress} network, appended to address exhaustion
   * messages.
   */
  public static final String LARGER_INGRESS_HINT =
      "create a larger ingress network while no service publishes ports: skep network rm ingress;"
          + " skep network create --ingress --subnet 10.1.0.0/16 ingress";

  /**
   * Names of the predefined networks that every engine has. Services can refer to them like cluster
   * networks.
   */
  public static final Set<String> PREDEFINED = Set.of("host", "bridge", "none");

  /** Creates a network that has no allocated addresses. */
  public Network(Metadata meta, Spec spec) {
    this(meta, spec, null);
  }

  /** Returns whether standalone containers on any node can attach to this network. */
  public boolean allowsStandaloneContainers() {
    return spec.attachable && !meta.name().equals(INGRESS);
  }

  /**
   * Returns the network's allocated subnets, or the user-specified subnets if allocation has not
   * happened yet.
   */
  public List<Cidr> cidrs() {
    return status == null
        ? spec.subnets.stream().flatMap(text -> Cidr.tryParse(text).stream()).toList()
        : status.subnets.stream().map(Subnet::range).toList();
  }

  /**
   * The desired configuration of a network.
   *
   * @param driver the network driver, which is {@code overlay}
   * @param attachable whether standalone containers can attach to the network
   * @param internal whether external access is disabled
   * @param ipv6 whether IPv6 is enabled
   * @param options the driver options; see {@link OverlayOptions} for the supported ones
   * @param subnets the user-specified subnets in CIDR notation, or empty to allocate one
   *     automatically
   * @param gateways the user-specified gateway addresses, each in one of the subnets; a subnet
   *     without a gateway uses its first usable address
   * @param ranges CIDR ranges within the subnets; if a subnet has a range, addresses are allocated
   *     only from that range
   */
  public record Spec(
      String driver,
      boolean attachable,
      boolean internal,
      boolean ipv6,
      Map<String, String> options,
      List<String> subnets,
      List<String> gateways,
      List<String> ranges) {
    public Spec {
      options = Immutable.map(options);
      subnets = Immutable.list(subnets);
      gateways = Immutable.list(gateways);
      ranges = Immutable.list(ranges);
    }

    /**
     * Returns the subnet for a user-specified CIDR block, with the gateway and allocation range
     * that were specified for it.
     */
    public Subnet subnetFor(Cidr block) {
      Ipv4 gateway =
          gateways.stream()
              .map(Ipv4::parse)
              .filter(block::contains)
              .findFirst()
              .orElseGet(() -> Subnet.of(block).gateway());
      @Nullable Cidr pool =
          ranges.stream().map(Cidr::parse).filter(block::contains).findFirst().orElse(null);
      return new Subnet(block, gateway, pool);
    }

    /** Creates a network spec with default gateways and no address range restrictions. */
    public Spec(
        String driver,
        boolean attachable,
        boolean internal,
        boolean ipv6,
        Map<String, String> options,
        List<String> subnets) {
      this(driver, attachable, internal, ipv6, options, subnets, List.of(), List.of());
    }
  }

  /**
   * The resources allocated to a network.
   *
   * @param vni the VXLAN network identifier (RFC 7348)
   * @param subnets the subnets from which addresses are allocated
   * @param loadBalancers the per-node load balancer allocations, sorted by node ID
   */
  @Withers
  public record Status(int vni, List<Subnet> subnets, List<LoadBalancer> loadBalancers)
      implements NetworkStatusBuilder.With {
    public Status {
      subnets = Immutable.list(subnets);
      loadBalancers =
          Immutable.list(loadBalancers).stream()
              .sorted(Comparator.comparing(LoadBalancer::node))
              .toList();
    }

    /** Returns whether an address can be allocated to a task, service, or load balancer. */
    public boolean isAllocatable(Ipv4 address) {
      return subnets.stream().anyMatch(subnet -> subnet.isAllocatable(address));
    }

    /** Returns the address of a node's load balancer, or empty if it has none. */
    public Optional<Ipv4> loadBalancerAddress(Id node) {
      return findLoadBalancer(node).map(LoadBalancer::address);
    }

    /** Returns the addresses allocated to a node on this network, or empty if it has none. */
    public Optional<LoadBalancer> findLoadBalancer(Id node) {
      return loadBalancers.stream().filter(entry -> entry.node().equals(node)).findFirst();
    }

    /** Returns whether this status has the same VNI and subnets as the other. */
    public boolean hasSameVniAndSubnets(Status other) {
      return vni == other.vni && subnets.equals(other.subnets);
    }

    /** Returns the total number of addresses available to tasks, services, and nodes. */
    public long capacity() {
      return subnets.stream().mapToLong(Subnet::capacity).sum();
    }
  }

  /**
   * A subnet of a network.
   *
   * @param range the subnet's CIDR block; its first and last addresses are never allocated
   * @param gateway the gateway address, which is the same on every node
   * @param pool the range from which addresses are allocated, or null for the entire subnet
   */
  public record Subnet(Cidr range, Ipv4 gateway, @Nullable Cidr pool) {
    /**
     * Creates a subnet that allocates from the entire block and uses the first usable address as
     * its gateway.
     */
    public static Subnet of(Cidr range) {
      return new Subnet(range, range.first().plus(1), null);
    }

    /** Returns the range from which addresses are allocated. */
    public Cidr allocationRange() {
      return pool == null ? range : pool;
    }

    /** Returns whether an address can be allocated to a task, service, or load balancer. */
    public boolean isAllocatable(Ipv4 address) {
      return allocationRange().contains(address)
          && !address.equals(range.first())
          && !address.equals(range.last())
          && !address.equals(gateway);
    }

    /** Returns whether every address in the block can be allocated. */
    public boolean isAllocatable(Cidr block) {
      return allocationRange().contains(block)
          && !block.contains(range.first())
          && !block.contains(range.last())
          && !block.contains(gateway);
    }

    /** Returns the number of allocatable addresses in this subnet. */
    public long capacity() {
      Cidr allocationRange = allocationRange();
      long reserved =
          java.util.stream.Stream.of(range.first(), range.last(), gateway)
              .distinct()
              .filter(allocationRange::contains)
              .count();
      return Math.max(0, allocationRange.size() - reserved);
    }
  }

  /**
   * The addresses allocated to one node on a network.
   *
   * @param node the node ID
   * @param address the address of the node's load balancer
   * @param standaloneBlock the block from which the node's engine assigns addresses to standalone
   *     containers; null if the network is not attachable or no block is free
   */
  public record LoadBalancer(Id node, Ipv4 address, @Nullable Cidr standaloneBlock) {
    /** Prefix length of a node's address block for standalone containers. */
    public static final int STANDALONE_PREFIX_LENGTH = 29;

    /** Number of addresses in a node's block for standalone containers. */
    public static final int STANDALONE_BLOCK_SIZE = 1 << Integer.SIZE - STANDALONE_PREFIX_LENGTH;

    /**
     * Returns the maximum number of nodes that can be allocated an address block for standalone
     * containers. These blocks use at most half of the network's addresses, which leaves the rest
     * for services.
     *
     * @param capacity the number of allocatable addresses in the network
     */
    public static long maxStandaloneBlocks(long capacity) {
      return capacity / (2 * STANDALONE_BLOCK_SIZE);
    }
  }
}
