package dev.skep.server.cluster.dispatcher;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Leadership;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.agent.SessionMessage.Redirect;
import dev.skep.api.wire.agent.SessionMessage.Welcome;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Pure functions that build the messages a manager sends to a node before any assignments. */
final class InitialMessages {
  private InitialMessages() {}

  static Welcome welcome(ClusterState state) {
    Cluster.Spec spec = state.settings();
    return new Welcome(spec.heartbeatPeriod(), spec.lease(), managers(state));
  }

  static Redirect redirect(ClusterState state, Leadership.View view) {
    String leader =
        view.leader()
            .flatMap(state::node)
            .flatMap(node -> Optional.ofNullable(node.manager()))
            .map(Node.Manager::apiAddress)
            .orElse("");
    return new Redirect(leader, managers(state));
  }

  /** Returns how long a node is considered alive after a heartbeat. */
  static Duration lease(ClusterState state) {
    return state.settings().lease();
  }

  /** Returns the managers' session addresses, sorted by node ID. */
  static List<ManagerAddress> managers(ClusterState state) {
    return state
        .nodes()
        .flatMap(node ->
            Stream.ofNullable(node.manager())
                .map(manager -> new ManagerAddress(node.id(), manager.apiAddress())))
        .sorted(Comparator.comparing(ManagerAddress::node))
        .toList();
  }

  /** Returns whether a change to a node affects the result of {@link #managers}. */
  static boolean changesManagers(Optional<Node> before, Optional<Node> after) {
    return !address(before).equals(address(after));
  }

  private static Optional<String> address(Optional<Node> node) {
    return node.flatMap(found -> Optional.ofNullable(found.manager()))
        .map(Node.Manager::apiAddress);
  }
}
