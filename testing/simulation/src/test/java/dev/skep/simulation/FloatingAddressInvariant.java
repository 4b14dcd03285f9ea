package dev.skep.simulation;

import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.wire.agent.AssignedAddress;
import dev.skep.controllers.network.ClusterNetworks;
import dev.skep.simulation.Invariant.Commit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks the leader's part in floating addresses:
 *
 * <ul>
 *   <li>Each change to an assignment is sent to the nodes.
 *   <li>A node keeps its assignment while it holds the address.
 *   <li>A node receives advertisements while it is in the election, even if it is down.
 *   <li>Each move event starts at the node at which the previous one ended.
 * </ul>
 */
final class FloatingAddressInvariant implements Invariant {
  private static final Pattern MOVE = Pattern.compile("(?:taken by|moved from (\\w+) to) (\\w+).*");

  private final Map<String, String> announcedHolders = new HashMap<>();
  private ClusterNetworks sent = ClusterNetworks.of(ClusterState.EMPTY);

  /** Returns the networks that a dispatcher has sent. */
  ClusterNetworks sent() {
    return sent;
  }

  /** Returns the node that the last move event of an address names, or an empty string. */
  String announcedHolder(String address) {
    return announcedHolders.getOrDefault(address, "");
  }

  @Override
  public void check(Commit commit) {
    ClusterState state = commit.after();
    ClusterNetworks current = ClusterNetworks.of(state);
    if (ClusterNetworks.isAffectedBy(commit.committed().changes(), state)) {
      sent = current;
    }
    for (Node node : state.nodesById()) {
      List<AssignedAddress> assigned = current.forNode(node.id()).floatingAddresses();
      require(
          assigned.equals(sent.forNode(node.id()).floatingAddresses()),
          "changed assignments are sent",
          assigned);
      state
          .floatingAddresses()
          .flatMap(it -> node.floatingAddress(it.id()).stream())
          .filter(FloatingAddressStatus::holding)
          .forEach(held ->
              require(
                  assigned.stream()
                      .anyMatch(
                          it -> it.id().equals(held.id()) && it.candidates().contains(node.id())),
                  "a holder stays in the election",
                  held));
      assigned.forEach(it -> checkPeers(state, node, it));
    }
    for (Mutation mutation :
        commit.planned().map(it -> it.transaction().mutations()).orElse(List.of())) {
      if (mutation instanceof Mutation.EmitEvent(Event event)
          && event.reason().equals(EventReason.ADDRESS_MOVED.wireName())) {
        Matcher move = MOVE.matcher(event.message());
        require(
            move.matches()
                && !move.group(2).equals(move.group(1))
                && Objects.equals(move.group(1), announcedHolders.put(event.name(), move.group(2))),
            "move events form a chain",
            event);
      }
    }
  }

  /** An excluded node is not in its own list, which makes it withdraw. */
  private static void checkPeers(ClusterState state, Node node, AssignedAddress assigned) {
    for (Node peer : state.nodesById()) {
      boolean takesPart =
          !peer.meta().labels().containsKey("zone")
              || peer.floatingAddress(assigned.id())
                  .filter(it -> it.readiness() != Readiness.UNABLE && !peer.equals(node))
                  .isPresent();
      require(
          !takesPart || assigned.candidates().contains(peer.id()),
          "nodes in the election receive advertisements",
          peer.meta().name());
    }
  }

  private static void require(boolean condition, String invariant, Object subject) {
    if (!condition) {
      throw new InvariantViolation(invariant, subject.toString());
    }
  }
}
