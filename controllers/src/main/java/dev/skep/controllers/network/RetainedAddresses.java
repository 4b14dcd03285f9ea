package dev.skep.controllers.network;

import dev.skep.api.model.Network;
import dev.skep.api.model.Network.LoadBalancer;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Records the ingress addresses that an absent node knows. Its proxy and load balancer keep using
 * them, so a task of another stack that got such an address would receive their requests.
 */
final class RetainedAddresses {
  /** A subnet is retained in at most 256 blocks, which bounds the size of a record. */
  private static final int BLOCK_BITS = 8;

  /** Further nodes usually fail together with these, and then know the same addresses. */
  private static final int MAX_NODES = 100;

  private RetainedAddresses() {}

  /** Returns the load balancers of the ingress network whose record must be added or removed. */
  static List<LoadBalancer> outdated(ClusterState state) {
    List<LoadBalancer> all =
        state
            .networkByName(Network.INGRESS)
            .map(Network::status)
            .map(Network.Status::loadBalancers)
            .orElse(List.of());
    long recorded = all.stream().filter(entry -> !entry.retained().isEmpty()).count();
    return Stream.concat(
            all.stream().filter(entry -> !entry.retained().isEmpty() && !isAbsent(state, entry)),
            all.stream()
                .filter(entry -> entry.retained().isEmpty() && isAbsent(state, entry))
                .limit(Math.max(0, MAX_NODES - recorded)))
        .toList();
  }

  private static boolean isAbsent(ClusterState state, LoadBalancer entry) {
    return state.node(entry.node()).map(Node::status).filter(Node.Status::isAbsent).isPresent();
  }

  /**
   * Returns the blocks that contain the addresses of all tasks. Ended tasks count too, because a
   * node misses changes before its absence is noticed. The gateway's block marks an empty record.
   */
  static List<Cidr> snapshot(ClusterState state, Network.Status ingress) {
    return Stream.concat(
            Stream.of(ingress.subnets().getFirst().gateway()),
            state.tasks().flatMap(task -> task.addresses().stream()))
        .flatMap(address -> blockOf(ingress, address))
        .distinct()
        .sorted(Comparator.comparing(Cidr::first))
        .toList();
  }

  private static Stream<Cidr> blockOf(Network.Status ingress, Ipv4 address) {
    return ingress.subnets().stream()
        .map(Network.Subnet::range)
        .filter(range -> range.contains(address))
        .map(
            range -> Cidr.containing(address, Math.min(Integer.SIZE, range.prefix() + BLOCK_BITS)));
  }
}
