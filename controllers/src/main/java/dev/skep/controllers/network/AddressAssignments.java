package dev.skep.controllers.network;

import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.state.AddressReports;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.agent.AssignedAddress;
import dev.skep.controllers.placement.AddressCandidates;
import dev.skep.controllers.placement.AddressHandover;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Derives each node's floating addresses from a cluster state. */
final class AddressAssignments {
  private final ClusterState state;
  private final Map<Id, List<AssignedAddress>> byNode = new HashMap<>();

  /** The number of addresses that each node holds or is expected to take. */
  private final Map<Id, Integer> held = new HashMap<>();

  /** The number of addresses that each node takes if their holders fail. */
  private final Map<Id, Integer> inherited = new HashMap<>();

  private AddressAssignments(ClusterState state) {
    this.state = state;
  }

  /** Returns the addresses by node ID. Nodes without an address have no entry. */
  static Map<Id, List<AssignedAddress>> of(ClusterState state) {
    AddressAssignments all = new AddressAssignments(state);
    List<AddressReports> addresses =
        state.floatingAddresses().map(it -> AddressReports.of(state, it)).toList();
    addresses.stream()
        .flatMap(it -> it.holder().stream())
        .forEach(holder -> all.held.merge(holder.node().id(), 1, Integer::sum));
    addresses.forEach(all::assign);
    return all.byNode;
  }

  private void assign(AddressReports reports) {
    FloatingAddress address = reports.address();
    AddressCandidates candidates = AddressCandidates.of(state, address);
    List<Id> ranking = rank(reports, candidates);
    List<Node> participants = candidates.participants();
    List<Id> ids = participants.stream().map(Node::id).sorted().toList();
    List<String> hardwareAddresses =
        participants.stream()
            .flatMap(node -> node.floatingAddress(address.id()).stream())
            .filter(status -> mayRespond(status, reports.version()))
            .flatMap(status -> status.hardwareAddresses().stream())
            .distinct()
            .sorted()
            .toList();
    for (Node node : state.nodesById()) {
      int rank = ranking.indexOf(node.id());
      boolean takesPart = rank >= 0 || candidates.holds(node);
      // A provider routes the address to the last holder until its successor's hook has succeeded.
      boolean routed =
          address.spec().onMove() != null && AddressHandover.isLastHolder(address, node);
      if (takesPart || routed || candidates.matches(node)) {
        byNode
            .computeIfAbsent(node.id(), _ -> new ArrayList<>())
            .add(
                new AssignedAddress(
                    address.id(),
                    address.meta().name(),
                    reports.version(),
                    address.routerId(),
                    address.spec().address(),
                    address.spec().interfaceName(),
                    address.spec().onMove() != null,
                    candidates.needsProxy(),
                    candidates.isLeaving(node),
                    rank < 0 ? ranking.size() : rank,
                    takesPart ? ids : ids.stream().filter(id -> !id.equals(node.id())).toList(),
                    hardwareAddresses));
      }
    }
  }

  /**
   * Returns whether a candidate responds for the address only as its holder. One that has the
   * address in its host's configuration, or has not ruled that out, counts as a foreign machine.
   */
  private static boolean mayRespond(FloatingAddressStatus status, long version) {
    return (status.holding() || status.version() == version)
        && (status.problem() == null
            || !status.problem().is(ReasonCode.ADDRESS_CONFIGURED_ON_HOST));
  }

  /**
   * Orders the candidates so that addresses start on different nodes, and fail over to different
   * nodes. A change of the order moves no address, because the holder has a higher priority.
   */
  private List<Id> rank(AddressReports reports, AddressCandidates candidates) {
    Optional<Id> holder = reports.holder().map(it -> it.node().id());
    List<Id> ranking =
        candidates.nodes().stream()
            .sorted(
                Comparator.comparing((Node node) ->
                        node.isDown()
                            || candidates.isLeaving(node)
                            || candidates.isUnsuitable(node))
                    .thenComparing(node -> holder.filter(node.id()::equals).isEmpty())
                    .thenComparing(AddressCandidates::isReserved)
                    .thenComparing(node -> held.getOrDefault(node.id(), 0))
                    .thenComparing(node -> inherited.getOrDefault(node.id(), 0)))
            .map(Node::id)
            .toList();
    ranking.stream()
        .filter(node -> holder.filter(node::equals).isEmpty())
        .findFirst()
        .ifPresent(next -> (holder.isEmpty() ? held : inherited).merge(next, 1, Integer::sum));
    return ranking;
  }
}
