package dev.skep.server.cluster.dispatcher.client;

import dev.skep.api.wire.agent.SessionMessage.TunnelCommand;
import dev.skep.api.wire.agent.SessionMessage.TunnelRejected;

/**
 * Receives the leader's messages about tunnels between nodes and managers. Implementations must not
 * block.
 */
public interface TunnelRequestListener {
  /** Called when a manager requests that this node open a connection to it. */
  void connectBack(TunnelCommand order);

  /** Called when this manager's tunnel request could not be forwarded to the node. */
  void onRejected(TunnelRejected rejection);
}
