package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.wire.agent.SessionMessage.Heartbeat;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Observations.NodeObservation;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The leases, addresses and descriptions of nodes, as reported through this leader's sessions. The
 * data is kept only in memory, so a new leader starts empty. Heartbeats are recorded directly on
 * the thread that receives them, so a busy dispatcher cannot cause a lease to expire.
 */
final class ObservedNodes {
  /**
   * Grace period for a node whose connection was closed while its lease was valid. A closed
   * connection shows that the host's kernel is alive and its containers are still running. Most
   * likely skepd is restarting, and rescheduling the tasks would be disruptive. A host that crashes
   * does not close its connection, so its lease is not extended.
   */
  static final Duration RESTART_GRACE = Duration.ofSeconds(10);

  private final InstantSource clock;
  private final Map<Id, NodeObservation> nodes = new ConcurrentHashMap<>();

  ObservedNodes(InstantSource clock) {
    this.clock = clock;
  }

  void onSessionOpened(Id node, String address, Node.Description description, Duration lease) {
    nodes.merge(
        node,
        new NodeObservation(clock.instant().plus(lease), true, address, description, 0),
        (before, updated) -> updated.withNetworkRevision(before.networkRevision()));
  }

  /**
   * Records a heartbeat and renews the node's lease.
   *
   * @return whether the node's applied network revision changed
   */
  boolean recordHeartbeat(Id node, Heartbeat heartbeat, Duration lease) {
    @Nullable NodeObservation previous = nodes.get(node);
    nodes.computeIfPresent(
        node,
        (id, before) ->
            new NodeObservation(
                clock.instant().plus(lease),
                before.connected(),
                before.address(),
                updatePorts(before.description(), heartbeat.conflictingPorts()),
                heartbeat.networkRevision()));
    return previous != null && previous.networkRevision() != heartbeat.networkRevision();
  }

  /**
   * Updates the conflicting ports in a node description. Heartbeats are frequent, so a new object
   * is allocated only if the ports changed.
   */
  private static Node.Description updatePorts(Node.Description before, List<Node.Port> takenPorts) {
    return before.conflictingPorts().equals(takenPorts)
        ? before
        : before.withConflictingPorts(takenPorts);
  }

  /**
   * Returns the latest network revision that has been applied on all nodes that may still be alive.
   *
   * @param members the cluster's nodes
   * @param hasNetworks selects the nodes that have networks
   */
  long appliedNetworkRevision(Stream<Node> members, Predicate<Id> hasNetworks) {
    Instant now = clock.instant();
    return members
        .filter(node -> hasNetworks.test(node.id()))
        .mapToLong(node -> appliedNetworkRevision(node, now))
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private long appliedNetworkRevision(Node member, Instant now) {
    @Nullable NodeObservation observation = nodes.get(member.id());
    if (observation == null) {
      // After a leader change, a node keeps using its old configuration until it finds the new
      // leader.
      return member.status().state() == Node.State.DOWN ? Long.MAX_VALUE : 0;
    }
    return observation.leaseExpiry().isAfter(now) ? observation.networkRevision() : Long.MAX_VALUE;
  }

  /**
   * Records that a node's connection closed. If its lease is still valid, the node gets a grace
   * period to reconnect.
   */
  void onSessionClosed(Id node) {
    Instant now = clock.instant();
    nodes.computeIfPresent(
        node,
        (id, before) ->
            before.withLeaseExpiry(afterClose(before.leaseExpiry(), now)).withConnected(false));
  }

  private static Instant afterClose(Instant leaseEnds, Instant now) {
    Instant grace = now.plus(RESTART_GRACE);
    return leaseEnds.isAfter(now) && leaseEnds.isBefore(grace) ? grace : leaseEnds;
  }

  void forget(Id node) {
    nodes.remove(node);
  }

  void clear() {
    nodes.clear();
  }

  Observations observations() {
    return Observations.of(nodes);
  }
}
