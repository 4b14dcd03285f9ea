package dev.skep.api.wire.rest;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.skep.api.value.Immutable;
import dev.skep.api.wire.json.Tree;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The API representation of a network.
 *
 * @param id the network ID
 * @param name the network name
 * @param driver the network driver, for example {@code overlay}
 * @param attachable whether standalone containers can attach to the network
 * @param internal whether external access is disabled
 * @param ipv6 whether IPv6 is enabled
 * @param encrypted whether traffic between nodes is encrypted, by an option or the cluster setting
 * @param options the driver options
 * @param subnets the user-specified subnets, or empty if the subnet is allocated automatically
 * @param labels the network's labels
 * @param spec the {@code spec} of the network's manifest
 * @param stack the stack that the network belongs to, or empty if none
 * @param version the revision at which the spec was last written
 * @param createdAt the commit time of the network's creation
 * @param updatedAt the commit time of the last update
 * @param vni the VXLAN network identifier, or 0 if not yet allocated
 * @param pools the address pools, or empty if not yet allocated
 * @param used the number of allocated addresses
 * @param capacity the total number of allocatable addresses
 * @param loadBalancers the address of each node's load balancer, by node ID
 * @param waitingOn the reason why allocation is incomplete, or empty if it is complete
 * @param waitReason the code, arguments and remedies of {@code waitingOn}, or null if that is empty
 */
public record NetworkView(
    String id,
    String name,
    String driver,
    boolean attachable,
    boolean internal,
    boolean ipv6,
    boolean encrypted,
    Map<String, String> options,
    List<String> subnets,
    Map<String, String> labels,
    Tree spec,
    String stack,
    long version,
    Instant createdAt,
    Instant updatedAt,
    int vni,
    List<Pool> pools,
    int used,
    long capacity,
    Map<String, String> loadBalancers,
    String waitingOn,
    @Nullable ReasonView waitReason) {
  public NetworkView {
    options = WireDefaults.map(options);
    subnets = Immutable.list(subnets);
    labels = WireDefaults.map(labels);
    pools = Immutable.list(pools);
    loadBalancers = WireDefaults.map(loadBalancers);
    waitingOn = Immutable.string(waitingOn);
  }

  /**
   * An address pool of a network.
   *
   * @param subnet the subnet in CIDR notation
   * @param gateway the gateway address, which is the same on every node
   * @param range the range from which addresses are allocated, or empty for the entire subnet
   */
  public record Pool(String subnet, String gateway, String range) {
    public Pool {
      range = Immutable.string(range);
    }
  }

  /**
   * A request to create a network.
   *
   * @param name (required) the network name
   * @param driver the network driver; empty means {@code overlay}
   * @param attachable whether standalone containers can attach to the network
   * @param internal whether external access is disabled
   * @param ipv6 whether IPv6 is enabled
   * @param options the driver options
   * @param subnets the subnets in CIDR notation, or empty to allocate one automatically
   * @param gateways the gateway addresses, at most one per subnet
   * @param ranges the CIDR ranges from which addresses are allocated, at most one per subnet
   * @param labels the network's labels
   */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record CreateRequest(
      String name,
      String driver,
      boolean attachable,
      boolean internal,
      boolean ipv6,
      Map<String, String> options,
      List<String> subnets,
      List<String> gateways,
      List<String> ranges,
      Map<String, String> labels) {
    public CreateRequest {
      name = Immutable.string(name);
      driver = Immutable.string(driver);
      options = WireDefaults.map(options);
      subnets = Immutable.list(subnets);
      gateways = Immutable.list(gateways);
      ranges = Immutable.list(ranges);
      labels = WireDefaults.map(labels);
    }
  }
}
