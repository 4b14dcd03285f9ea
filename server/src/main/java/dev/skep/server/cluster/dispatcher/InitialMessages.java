package dev.skep.server.cluster.dispatcher;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Leadership;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.agent.SessionMessage.Redirect;
import dev.skep.api.wire.agent.SessionMessage.Welcome;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Pure functions that build the messages a manager sends to a node before any assignments. */
public final class InitialMessages {
  private InitialMessages() {}

  static Welcome welcome(ClusterState state, Instant now) {
    Cluster.Spec spec = state.settings();
    return new Welcome(spec.heartbeatPeriod(), spec.lease(), managers(state), now);
  }

  static Redirect redirect(ClusterState state, Leadership.View view) {
    return new Redirect(leaderAddress(state, view).orElse(""), managers(state));
  }

  /** Returns the leader's session address, or empty if no leader is known. */
  public static Optional<String> leaderAddress(ClusterState state, Leadership.View view) {
    return address(view.leader().flatMap(state::node));
  }

  /** Returns the managers' session addresses, sorted by node ID. */
  public static List<ManagerAddress> managers(ClusterState state) {
    return state.nodesById().stream()
        .flatMap(node ->
            Stream.ofNullable(node.manager())
                .map(manager -> new ManagerAddress(node.id(), manager.apiAddress())))
        .toList();
  }

  /** Returns whether a change to a node affects the result of {@link #managers}. */
  static boolean changesManagers(Optional<Node> before, Optional<Node> after) {
    return !address(before).equals(address(after));
  }

  private static Optional<String> address(Optional<Node> node) {
    return node.map(Node::manager).map(Node.Manager::apiAddress);
  }
}
