package dev.skep.admission.network;

import dev.skep.admission.decision.Rejection;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import java.util.List;

/** Rejects encryption that the nodes cannot provide. Nodes that are down are ignored. */
public final class EncryptionRules {
  private EncryptionRules() {}

  /** Rejects a new encrypted network if no node could run its tasks. */
  static void checkNetwork(ClusterState state, String name, Network.Spec spec) {
    if (!spec.requestsEncryption()) {
      return;
    }
    List<Node> nodes = liveNodes(state);
    if (!nodes.isEmpty() && nodes.stream().allMatch(EncryptionRules::lacksEncryption)) {
      throw Rejection.failedPrecondition(
          "network %s is encrypted, but no node supports encryption; %s"
              .formatted(name, describe(nodes.getFirst())));
    }
  }

  /**
   * Rejects settings that turn on encryption for all networks if a node would lose its networks as
   * a result.
   *
   * @throws dev.skep.admission.decision.RejectedException if a node does not support encryption
   */
  public static void checkSettings(ClusterState state, Cluster.Spec desired) {
    if (!desired.encryptNetworks() || state.settings().encryptNetworks()) {
      return;
    }
    List<Node> unsupported =
        liveNodes(state).stream().filter(EncryptionRules::lacksEncryption).toList();
    if (!unsupported.isEmpty()) {
      throw Rejection.failedPrecondition(
          "cannot encrypt all networks, because %s not support encryption; %s"
              .formatted(
                  unsupported.size() == 1 ? "1 node does" : unsupported.size() + " nodes do",
                  describe(unsupported.getFirst())));
    }
  }

  private static List<Node> liveNodes(ClusterState state) {
    return state.nodesById().stream().filter(node -> !node.isDown()).toList();
  }

  private static boolean lacksEncryption(Node node) {
    return !node.description().encryptionError().isEmpty();
  }

  private static String describe(Node node) {
    return "node " + node.meta().name() + ": " + node.description().encryptionError();
  }
}
