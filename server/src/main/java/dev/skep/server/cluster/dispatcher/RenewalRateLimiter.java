package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.pki.ClusterRoots;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.state.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Rate-limits the certificate renewal requests that the leader sends to nodes. Each request closes
 * the node's session, so without a limit, a node whose renewal keeps failing could never stay
 * connected.
 */
final class RenewalRateLimiter {
  private static final Duration MIN_REQUEST_INTERVAL = Duration.ofSeconds(5);

  /**
   * Maximum number of renewals for a root rotation in each check. It spreads the TLS handshakes of
   * a large cluster over time.
   */
  static final int MAX_ROTATION_REQUESTS = 20;

  private final Map<Id, Long> lastRequestNanos = new ConcurrentHashMap<>();

  /** Closes the sessions whose certificates must be renewed or are no longer accepted. */
  void check(Iterable<SessionConnection> sessions, ClusterState state, Instant now) {
    Optional<ClusterRoots> roots = state.cluster().map(Cluster::trust).map(ClusterRoots::new);
    int rotationRequests = 0;
    for (SessionConnection connection : sessions) {
      ClusterRoots.Status status =
          roots
              .flatMap(cluster -> connection.channel().roots().map(cluster::statusOf))
              .orElse(ClusterRoots.Status.CURRENT);
      if (status == ClusterRoots.Status.EXCLUDED) {
        connection.close(SessionCloseCode.RENEW);
      } else if ((status != ClusterRoots.Status.CURRENT || hasExpired(connection, now))
          && rotationRequests < MAX_ROTATION_REQUESTS
          && tryAcquire(connection.node())) {
        rotationRequests++;
        connection.close(SessionCloseCode.RENEW);
      } else {
        requestForRole(connection, state);
      }
    }
  }

  /**
   * Returns whether a session has outlived its certificate. The next session records a newer one,
   * after which a recovery no longer accepts the expired one.
   */
  private static boolean hasExpired(SessionConnection connection, Instant now) {
    return connection.channel().roots().filter(tls -> now.isAfter(tls.validUntil())).isPresent();
  }

  /** Returns whether a node was asked to renew its certificate in the last few seconds. */
  boolean isRenewing(Id node) {
    @Nullable Long lastRequest = lastRequestNanos.get(node);
    return lastRequest != null && System.nanoTime() - lastRequest < MIN_REQUEST_INTERVAL.toNanos();
  }

  /** Allows another request immediately, because the node's previous renewal succeeded. */
  void onRootsChanged(Id node) {
    lastRequestNanos.remove(node);
  }

  /**
   * Requests a renewal if the role in the node's certificate differs from its role in the cluster
   * state, or if the node should be a manager but has not registered its manager addresses. The
   * second case covers a node that was demoted and quickly promoted again, whose session may still
   * use a manager certificate.
   */
  private void requestForRole(SessionConnection connection, ClusterState state) {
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
    if (isRenewing(node)) {
      return false;
    }
    lastRequestNanos.put(node, System.nanoTime());
    return true;
  }

  void clear() {
    lastRequestNanos.clear();
  }
}
