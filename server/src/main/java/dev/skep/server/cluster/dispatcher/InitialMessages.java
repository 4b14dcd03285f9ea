package dev.skep.server.cluster.dispatcher;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Leadership;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.agent.SessionMessage.Redirect;
import dev.skep.api.wire.agent.SessionMessage.Welcome;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Pure functions that build the messages a manager sends to a node before any assignments. */
public final class InitialMessages {
  /** The rate of TLS handshakes that a manager handles without delaying API requests. */
  private static final int HANDSHAKES_PER_SECOND = 50;

  private InitialMessages() {}

  static Welcome welcome(ClusterState state, Instant now, String nodeName) {
    Cluster.Spec spec = state.settings();
    return new Welcome(
        spec.heartbeatPeriod(),
        spec.lease(),
        managers(state),
        now,
        reconnectWindow(state).toMillis(),
        state.featureLevel(),
        nodeName);
  }

  static Duration reconnectWindow(ClusterState state) {
    return reconnectWindow(state.nodes().count(), state.settings().lease());
  }

  /**
   * Returns the period over which nodes spread their reconnections. It is zero in a small cluster.
   * It never exceeds half a lease, so that the delay does not cause a node to be marked down.
   */
  static Duration reconnectWindow(long nodes, Duration lease) {
    return Collections.min(
        List.of(Duration.ofSeconds(nodes / HANDSHAKES_PER_SECOND), lease.dividedBy(2)));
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
