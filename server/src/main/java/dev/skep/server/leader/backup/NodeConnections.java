package dev.skep.server.leader.backup;

import dev.skep.agent.runtime.VolumeStore;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.Change;
import dev.skep.server.leader.volume.NodeVolumes;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Closes the connections to a node when it goes down or leaves the cluster. restic can be silent
 * for hours, so a call to a host that has lost its power would otherwise last until its timeout,
 * and block the repository's other backups. Thread-safe.
 */
final class NodeConnections implements NodeVolumes.Connector {
  private final NodeVolumes.Connector connector;

  /** The node of each store that is still in use. */
  private final Map<VolumeStore, Id> nodes = new WeakHashMap<>();

  NodeConnections(NodeVolumes.Connector connector) {
    this.connector = connector;
  }

  /** Returns whether a change marks a node as down or removes it. */
  static boolean losesNode(Change change) {
    return switch (change) {
      case Change.Updated(Node before, Node after) -> !before.isDown() && after.isDown();
      case Change.Deleted(Node _) -> true;
      default -> false;
    };
  }

  @Override
  public VolumeStore connect(Id node) {
    VolumeStore store = connector.connect(node);
    synchronized (this) {
      nodes.put(store, node);
    }
    return store;
  }

  /** Makes the calls to a lost node fail. Does not block. */
  synchronized void observe(Change change) {
    if (losesNode(change) && change.resource() instanceof Node lost) {
      nodes.forEach((store, node) -> {
        if (node.equals(lost.id())) {
          Thread.startVirtualThread(store::close);
        }
      });
    }
  }
}
