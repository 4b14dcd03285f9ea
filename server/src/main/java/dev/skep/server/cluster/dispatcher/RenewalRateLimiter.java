package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.state.ClusterState;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Rate-limits the certificate renewal requests that the leader sends to nodes. Each request closes
 * the node's session, so without a limit, a node whose renewal keeps failing could never stay
 * connected.
 */
final class RenewalRateLimiter {
  private static final Duration MIN_REQUEST_INTERVAL = Duration.ofSeconds(5);

  private final Map<Id, Long> lastRequestNanos = new HashMap<>();

  /**
   * Requests a renewal if the role in the node's certificate differs from its role in the cluster
   * state, or if the node should be a manager but has not registered its manager addresses. The
   * second case covers a node that was demoted and quickly promoted again, whose session may still
   * use a manager certificate.
   */
  void requestIfNeeded(SessionConnection connection, ClusterState state) {
    NodeIdentity peer = connection.channel().peer();
    state
        .node(peer.node())
        .filter(node ->
            NodeIdentity.roleFor(node) != peer.role()
                || (node.role() == Node.Role.MANAGER && node.manager() == null))
        .filter(node -> tryAcquire(node.id()))
        .ifPresent(node -> connection.close(SessionCloseCode.RENEW));
  }

  private boolean tryAcquire(Id node) {
    long now = System.nanoTime();
    @Nullable Long lastRequest = lastRequestNanos.get(node);
    if (lastRequest != null && now - lastRequest < MIN_REQUEST_INTERVAL.toNanos()) {
      return false;
    }
    lastRequestNanos.put(node, now);
    return true;
  }

  void clear() {
    lastRequestNanos.clear();
  }
}
