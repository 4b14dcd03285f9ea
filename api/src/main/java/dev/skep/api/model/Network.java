package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.engine.OverlayOptions;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Ipv4;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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

  /** Name of the engine's default bridge network. */
  public static final String BRIDGE = "bridge";

  /** Name of the engine's network for containers that share the host's network stack. */
  public static final String HOST = "host";

  /** Name of the engine's network for containers that have only a loopback interface. */
  public static final String NONE = "none";

  /**
   * Names of the predefined networks that every engine has. Services can refer to them like cluster
   * networks.
   */
  public static final Set<String> PREDEFINED = Set.of(HOST, BRIDGE, NONE);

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
     * Returns whether the options request encryption. See also {@link
     * Cluster.Spec#encryptNetworks}.
     */
    public boolean requestsEncryption() {
      return options.containsKey(OverlayOptions.ENCRYPTED);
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
   * @param released the addresses that tasks and services have released, oldest first. Clients may
   *     still remember them, so they are reused last. An address stays listed when it is reused.
   */
  @Withers
  public record Status(
      int vni,
      List<Subnet> subnets,
      List<LoadBalancer> loadBalancers,
      @SinceLevel(2) List<ReleasedAddress> released)
      implements NetworkStatusBuilder.With {
    /** Maximum number of released addresses that a network records. It covers a /22 subnet. */
    public static final int MAX_RELEASED = 1_024;

    public Status {
      released = Immutable.list(released);
      subnets = Immutable.list(subnets);
      loadBalancers =
          Immutable.list(loadBalancers).stream()
              .sorted(Comparator.comparing(LoadBalancer::node))
              .toList();
    }

    /** Creates the status of a network on which no address has been released. */
    public Status(int vni, List<Subnet> subnets, List<LoadBalancer> loadBalancers) {
      this(vni, subnets, loadBalancers, List.of());
    }

    /** Returns the address that a task's slot has kept, or empty if there is none. */
    public Optional<Ipv4> findSlotAddress(Task task) {
      for (ReleasedAddress entry : released) {
        if (entry.slot() == task.slot() && task.service().equals(entry.service())) {
          return Optional.of(entry.address());
        }
      }
      return Optional.empty();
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

    /** Returns the address blocks that nodes have for standalone containers. */
    public List<Cidr> standaloneBlocks() {
      return loadBalancers.stream()
          .map(LoadBalancer::standaloneBlock)
          .filter(Objects::nonNull)
          .toList();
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
   * An address that a task or service has released.
   *
   * @param service the service whose slot keeps the address for its next task, or null if no slot
   *     keeps it
   * @param slot the number of that slot, or 0
   */
  public record ReleasedAddress(Ipv4 address, @Nullable Id service, int slot) {
    /** Returns the entry for an address that no slot keeps. */
    public static ReleasedAddress of(Ipv4 address) {
      return new ReleasedAddress(address, null, 0);
    }

    /** Returns whether one slot keeps both addresses. */
    public boolean hasSameSlot(ReleasedAddress other) {
      return service != null && slot == other.slot && service.equals(other.service);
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

    /**
     * Returns the maximum number of addresses in all blocks for standalone containers. The other
     * half of the subnet is left for services.
     */
    public long standaloneCapacity() {
      return capacity() / 2;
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
   * @param retained the blocks of the ingress network that had tasks when the node became absent.
   *     They are allocated last until it returns.
   */
  public record LoadBalancer(
      Id node, Ipv4 address, @Nullable Cidr standaloneBlock, List<Cidr> retained) {
    /** Minimum number of addresses in a node's block for standalone containers. */
    public static final int MIN_BLOCK_SIZE = 8;

    /** Maximum number of addresses in a node's block for standalone containers. */
    public static final int MAX_BLOCK_SIZE = 256;

    /** A block is this fraction of its subnet, unless that is outside the size limits. */
    private static final int BLOCKS_PER_SUBNET = 64;

    public LoadBalancer {
      retained = Immutable.list(retained);
    }

    /** Creates the entry of a node that retains no addresses. */
    public LoadBalancer(Id node, Ipv4 address, @Nullable Cidr standaloneBlock) {
      this(node, address, standaloneBlock, List.of());
    }

    /** Returns a copy with other retained blocks. */
    public LoadBalancer withRetained(List<Cidr> blocks) {
      return new LoadBalancer(node, address, standaloneBlock, blocks);
    }

    /**
     * Returns the number of addresses in each new block for standalone containers, which is a power
     * of two. Blocks are generous because the engine cannot resize the IP range of a network that
     * is in use. They are smaller only if the nodes would not all get one otherwise.
     *
     * @param available the number of addresses that new blocks can use in total
     * @param nodes the number of nodes that need a block
     */
    public static int standaloneBlockSize(Subnet subnet, long available, long nodes) {
      int size =
          Math.clamp(
              subnet.allocationRange().size() / BLOCKS_PER_SUBNET,
              2 * MIN_BLOCK_SIZE,
              MAX_BLOCK_SIZE);
      while (size > MIN_BLOCK_SIZE && size * nodes > available) {
        size /= 2;
      }
      return size;
    }
  }
}
