package dev.skep.admission.network;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.index.AddressBlock;
import dev.skep.api.validation.rules.NetworkRules;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.stream.Stream;

/**
 * Validates the subnets of a new network, both on their own and against other networks. Swarm
 * accepts overlapping subnets and fails later, whereas skep rejects them immediately.
 */
public final class SubnetRules {
  private SubnetRules() {}

  /**
   * Rejects a network spec that is invalid, unsupported, or overlaps another network. Adds a
   * warning if a subnet overlaps a range that a node uses.
   */
  static void check(ClusterState state, TransactionBuilder tx, String network, Network.Spec spec) {
    if (spec.ipv6()) {
      throw Rejection.unsupported("network " + network + ": cluster networks support only IPv4");
    }
    Rejection.check("network " + network, NetworkRules.check(spec));
    List<Cidr> blocks =
        spec.subnets().stream().flatMap(text -> Cidr.tryParse(text).stream()).toList();
    Rejection.check(
        blocks.stream()
            .flatMap(block ->
                otherSubnets(state, tx, network)
                    .filter(other -> other.range().overlaps(block))
                    .map(other -> AddressBlock.overlapMessage(network, block, other)))
            .findFirst());
    blocks.forEach(block -> checkFloatingAddresses(state, tx, network, block));
    blocks.forEach(block -> warnAboutRoutes(state, tx, network, block));
  }

  private static void checkFloatingAddresses(
      ClusterState state, TransactionBuilder tx, String network, Cidr subnet) {
    Rejection.check(
        tx.floatingAddressesAfter(state)
            .filter(it -> Ipv4.tryParse(it.spec().address()).filter(subnet::contains).isPresent())
            .map(it ->
                "subnet %s of network %s contains floating address %s (%s); choose a different subnet"
                    .formatted(subnet, network, it.meta().name(), it.spec().address()))
            .findFirst());
  }

  private static void warnAboutRoutes(
      ClusterState state, TransactionBuilder tx, String network, Cidr subnet) {
    List<Node> affected =
        state.nodesById().stream()
            .filter(node -> node.hostRoutes().stream().anyMatch(subnet::overlaps))
            .toList();
    if (affected.isEmpty()) {
      return;
    }
    Node first = affected.getFirst();
    String message =
        ("subnet %s of network %s overlaps with %s, which node %s%s already uses; a node that has"
                + " the network cannot reach other hosts in the subnet, so choose a different one")
            .formatted(
                subnet,
                network,
                first.hostRoutes().stream().filter(subnet::overlaps).findFirst().orElseThrow(),
                first.meta().name(),
                affected.size() == 1 ? "" : " (and " + (affected.size() - 1) + " more)");
    tx.warn(new AdmissionWarning(ChangeRisk.SUBNET_OVERLAP, message, false));
  }

  /**
   * Returns the subnets of all other networks, including those created by this request and the
   * subnet reserved for the ingress network.
   */
  private static Stream<AddressBlock> otherSubnets(
      ClusterState state, TransactionBuilder tx, String network) {
    Stream<AddressBlock> reserved =
        state.idByName(Kind.NETWORK, Network.INGRESS).isPresent()
            ? Stream.of()
            : Stream.of(new AddressBlock(state.settings().ingressSubnet(), Network.INGRESS));
    return Stream.concat(subnets(state, tx), reserved)
        .filter(block -> !block.network().equals(network));
  }

  /** Returns the subnets of the existing networks and of those that the transaction creates. */
  public static Stream<AddressBlock> subnets(ClusterState state, TransactionBuilder tx) {
    return Stream.concat(
        state.addressBlocks(),
        tx.written(Network.class)
            .flatMap(other ->
                other.cidrs().stream().map(block -> new AddressBlock(block, other.meta().name()))));
  }
}
