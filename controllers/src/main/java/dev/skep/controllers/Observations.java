package dev.skep.controllers;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.model.Node;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * An immutable snapshot of the non-replicated node information that the leader collects from agent
 * sessions. The server passes a new snapshot to the driver when a session opens or closes; updates
 * caused by heartbeats are rate-limited.
 *
 * @param since the start of the period during which this leader has continuously observed the
 *     nodes; set by the driver
 * @param until the last time a quorum confirmed this node's leadership; set by the driver
 * @param nodes the latest observation of each node, by node ID
 */
@Withers
public record Observations(Instant since, Instant until, Map<Id, NodeObservation> nodes)
    implements ObservationsBuilder.With {
  private static final Observations NONE = new Observations(Instant.EPOCH, Instant.MAX, Map.of());

  public Observations {
    // Sort the nodes so that iteration order, and therefore planning, is deterministic.
    nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
  }

  /** Returns the observations of a leader that has no sessions yet. */
  public static Observations none() {
    return NONE;
  }

  /** Creates a snapshot from the given node observations. */
  public static Observations of(Map<Id, NodeObservation> nodes) {
    return new Observations(Instant.EPOCH, Instant.MAX, nodes);
  }

  /** Returns the observation of a node, or empty if the node has not contacted this leader. */
  public Optional<NodeObservation> node(Id id) {
    return Optional.ofNullable(nodes.get(id));
  }

  /** Returns a copy with the observation of one node replaced. */
  public Observations with(Id node, NodeObservation observation) {
    Map<Id, NodeObservation> changed = new HashMap<>(nodes);
    changed.put(node, observation);
    return withNodes(changed);
  }

  /**
   * The leader's latest observation of one node.
   *
   * @param leaseExpiry the time until which the node is considered alive, according to the leader's
   *     clock
   * @param connected whether the node currently has a session
   * @param address the remote address of the current or most recent session
   * @param description the host description that the agent reported
   * @param networkRevision the latest network state revision that the node has applied, or 0 if
   *     none
   */
  @Withers
  public record NodeObservation(
      Instant leaseExpiry,
      boolean connected,
      String address,
      Node.Description description,
      long networkRevision)
      implements ObservationsNodeObservationBuilder.With {}
}
