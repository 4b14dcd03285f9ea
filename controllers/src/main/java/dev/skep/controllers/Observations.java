package dev.skep.controllers;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.model.Node;
import dev.skep.api.wire.agent.SessionMessage.PullResult;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the non-replicated node information that the leader collects from agent
 * sessions. The server passes a new snapshot to the driver when a session opens or closes; updates
 * caused by heartbeats are rate-limited.
 *
 * @param since the start of the period during which this leader has continuously observed the
 *     nodes; set by the driver
 * @param until the last time a quorum confirmed this node's leadership; set by the driver
 * @param lastArrival the last time a node opened its first session with this leader
 * @param nodes the latest observation of each node, by node ID
 * @param probes the latest probe of each node that sends no heartbeats, by node ID
 * @param pulls the results of the image pulls that updates have requested, by node ID
 */
@Withers
public record Observations(
    Instant since,
    Instant until,
    Instant lastArrival,
    Map<Id, NodeObservation> nodes,
    Map<Id, HostProbe> probes,
    Map<Id, List<PullResult>> pulls)
    implements ObservationsBuilder.With {
  private static final Observations NONE =
      new Observations(Instant.EPOCH, Instant.MAX, Instant.EPOCH, Map.of(), Map.of(), Map.of());

  public Observations {
    // Sort the nodes so that iteration order, and therefore planning, is deterministic.
    nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
    probes = Collections.unmodifiableSortedMap(new TreeMap<>(probes));
    pulls = Collections.unmodifiableSortedMap(new TreeMap<>(pulls));
  }

  /** Returns the observations of a leader that has no sessions yet. */
  public static Observations none() {
    return NONE;
  }

  /** Creates a snapshot from the given node observations. */
  public static Observations of(Map<Id, NodeObservation> nodes) {
    return new Observations(Instant.EPOCH, Instant.MAX, Instant.EPOCH, nodes, Map.of(), Map.of());
  }

  /** Returns the observation of a node, or empty if the node has not contacted this leader. */
  public Optional<NodeObservation> node(Id id) {
    return Optional.ofNullable(nodes.get(id));
  }

  /** Returns the latest probe of a node's host, or empty if there is none. */
  public Optional<HostProbe> probe(Id id) {
    return Optional.ofNullable(probes.get(id));
  }

  /**
   * Returns a node's result for a requested image pull, or empty if the node has not reported one.
   */
  public Optional<PullResult> pullResult(Id node, Id request) {
    return pulls.getOrDefault(node, List.of()).stream()
        .filter(result -> result.request().equals(request))
        .findFirst();
  }

  /** Returns the IDs of the services with pull results that an earlier snapshot does not have. */
  public Stream<Id> servicesWithPullResultsSince(Observations earlier) {
    return pulls.entrySet().stream()
        .filter(entry -> !entry.getValue().equals(earlier.pulls.get(entry.getKey())))
        .flatMap(entry -> entry.getValue().stream())
        .map(PullResult::service)
        .distinct();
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
   * @param engineOutage the current outage of the node's container engine, or null if it responds
   * @param clockSkewSeconds how far the host's clock is ahead of the cluster's time, negative if it
   *     is behind, or 0 if the two agree
   * @param departure why the daemon of the current or most recent session exits, or null if it has
   *     not announced an exit
   */
  @Withers
  public record NodeObservation(
      Instant leaseExpiry,
      boolean connected,
      String address,
      Node.Description description,
      long networkRevision,
      @Nullable EngineOutage engineOutage,
      long clockSkewSeconds,
      Node.Departure.@Nullable Kind departure)
      implements ObservationsNodeObservationBuilder.With {
    /** Creates the observation of a node that reports no problems. */
    public NodeObservation(
        Instant leaseExpiry,
        boolean connected,
        String address,
        Node.Description description,
        long networkRevision) {
      this(leaseExpiry, connected, address, description, networkRevision, null, 0, null);
    }

    /**
     * Returns a copy with the engine status that the node reported. A continuing outage keeps its
     * start time.
     *
     * @param error why the engine does not respond, or an empty string if it does
     */
    public NodeObservation withEngineError(String error, Instant now) {
      return withEngineOutage(
          error.isEmpty()
              ? null
              : new EngineOutage(engineOutage == null ? now : engineOutage.since(), error));
    }

    /**
     * Returns a new session's observation with the volumes that a live predecessor has reported.
     * The first message of a session can be older than those, and the node repeats its report.
     */
    public NodeObservation withVolumesOf(@Nullable NodeObservation before, Instant now) {
      return before == null
              || before.description.volumes() == null
              || !before.leaseExpiry.isAfter(now)
          ? this
          : withDescription(description.withVolumes(before.description.volumes()));
    }
  }

  /**
   * An outage of a node's container engine.
   *
   * @param since the time at which the node first reported the outage to this leader
   * @param error the latest error, including a suggested fix
   */
  public record EngineOutage(Instant since, String error) {}

  /**
   * The result of pinging a host whose node sends no heartbeats. A result exists only if the host
   * has replied at least once since its last heartbeat, because a firewall may block all pings.
   *
   * @param silentSince the time of the node's last heartbeat, or the start of this leader's term if
   *     it has sent none
   * @param reachable whether the host replied to the latest ping
   */
  public record HostProbe(Instant silentSince, boolean reachable) {}
}
