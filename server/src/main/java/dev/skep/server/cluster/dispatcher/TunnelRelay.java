package dev.skep.server.cluster.dispatcher;

import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.ConnectDaemon;
import dev.skep.api.wire.agent.SessionMessage.ConnectEngine;
import dev.skep.api.wire.agent.SessionMessage.ConnectPort;
import dev.skep.api.wire.agent.SessionMessage.ConnectTransfer;
import dev.skep.api.wire.agent.SessionMessage.DaemonTunnelRequest;
import dev.skep.api.wire.agent.SessionMessage.EngineTunnelRequest;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.agent.SessionMessage.PortTunnelRequest;
import dev.skep.api.wire.agent.SessionMessage.TransferTunnelRequest;
import dev.skep.api.wire.agent.SessionMessage.TunnelRejected;
import dev.skep.api.wire.agent.SessionMessage.TunnelRequest;
import java.util.Optional;

/**
 * Relays a manager's tunnel request to the target node. Only the leader can do this, because it
 * holds the sessions. The node then connects directly to the requesting manager.
 */
final class TunnelRelay {
  private TunnelRelay() {}

  /** Forwards a manager's tunnel request to the node, or responds with the reason why it cannot. */
  static void relay(
      ClusterState state,
      SessionRegistry sessions,
      ObservedNodes observed,
      RenewalRateLimiter renewals,
      SessionConnection requester,
      TunnelRequest request) {
    Optional<ManagerAddress> manager =
        InitialMessages.managers(state).stream()
            .filter(candidate ->
                requester.channel().peer().isManager() && candidate.node().equals(requester.node()))
            .findFirst();
    // Read this before the session, so that a node that connects in between is not missed by both.
    boolean aboutToConnect = observed.isAboutToConnect(request.node());
    Optional<SessionChannel> node = sessions.find(request.node()).map(SessionConnection::channel);
    if (manager.isEmpty()) {
      reject(requester, request, "only managers can request a tunnel");
    } else if (node.isEmpty() && renewals.isRenewing(request.node())) {
      requestRetry(requester, request, TunnelRejected.RENEWING);
    } else if (node.isEmpty() && aboutToConnect) {
      requestRetry(requester, request, "it has not reconnected to a manager yet; see skep node ls");
    } else if (node.isEmpty()) {
      reject(requester, request, "it is not connected to a manager; see skep node ls");
    } else if (node.get().isFull()) {
      reject(requester, request, "it is not keeping up with messages from the managers; try again");
    } else {
      node.get().send(toCommand(request, manager.get()));
    }
  }

  private static SessionMessage toCommand(TunnelRequest tunnelRequest, ManagerAddress manager) {
    return switch (tunnelRequest) {
      case EngineTunnelRequest request -> new ConnectEngine(request.token(), manager);
      case DaemonTunnelRequest request -> new ConnectDaemon(request.token(), manager);
      case TransferTunnelRequest request -> new ConnectTransfer(request.token(), manager);
      case PortTunnelRequest request -> new ConnectPort(request.token(), manager, request.port());
    };
  }

  private static void reject(SessionConnection requester, TunnelRequest request, String reason) {
    requester.channel().send(new TunnelRejected(request.token(), reason, false));
  }

  private static void requestRetry(
      SessionConnection requester, TunnelRequest request, String reason) {
    requester.channel().send(new TunnelRejected(request.token(), reason, true));
  }
}
