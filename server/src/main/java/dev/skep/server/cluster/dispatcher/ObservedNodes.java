package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.agent.SessionMessage.Heartbeat;
import dev.skep.api.wire.agent.SessionMessage.Hello;
import dev.skep.api.wire.agent.SessionMessage.PullResult;
import dev.skep.api.wire.rest.HostView;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Observations.HostProbe;
import dev.skep.controllers.Observations.NodeObservation;
import dev.skep.controllers.nodeavailability.NodeAvailabilityController;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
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

  /** How long healthy nodes need to find a new leader, even under heavy CPU load. */
  static final Duration DISCOVERY_PERIOD = Duration.ofSeconds(3);

  /** Maximum length of an engine error, in characters. The error is stored in the node's status. */
  private static final int MAX_ERROR_LENGTH = 500;

  private final InstantSource clock;
  private final Map<Id, NodeObservation> nodes = new ConcurrentHashMap<>();
  private final Map<Id, Instant> lastHeartbeats = new ConcurrentHashMap<>();
  private final Map<Id, HostProbe> probes = new ConcurrentHashMap<>();
  private final Map<Id, List<PullResult>> pulls = new ConcurrentHashMap<>();
  private volatile Instant termStart;
  private volatile Instant lastArrival = Instant.EPOCH;

  ObservedNodes(InstantSource clock) {
    this.clock = clock;
    this.termStart = clock.instant();
  }

  void onSessionOpened(Hello hello, SessionChannel channel, Duration lease) {
    Instant now = clock.instant();
    if (lastHeartbeats.put(hello.node(), now) == null) {
      lastArrival = now;
    }
    Node.Description description = hello.description().withTls(channel.roots().orElse(null));
    NodeObservation opened =
        new NodeObservation(now.plus(lease), true, channel.remoteAddress(), description, 0)
            .withDeparture(hello.departure());
    nodes.compute(
        hello.node(),
        (id, before) ->
            (before == null
                    ? opened
                    : opened
                        .withNetworkRevision(before.networkRevision())
                        .withEngineOutage(before.engineOutage())
                        .withClockSkewSeconds(before.clockSkewSeconds()))
                .withVolumesOf(before, now)
                .withEngineError(truncate(hello.engineError()), now));
  }

  private static String truncate(String error) {
    return Strings.truncate(error, MAX_ERROR_LENGTH);
  }

  /** Replaces a node's description, except for the parts that are recorded separately. */
  void recordDescription(Id node, Node.Description description) {
    updateDescription(
        node,
        old ->
            description
                .withVolumes(old.volumes())
                .withHostPaths(old.hostPaths())
                .withNetwork(old.network())
                .withTls(old.tls()));
  }

  /**
   * Records a heartbeat and renews the node's lease.
   *
   * @return whether the node's applied network revision changed
   */
  boolean recordHeartbeat(Id node, Heartbeat heartbeat, Duration lease) {
    @Nullable NodeObservation previous = nodes.get(node);
    Instant now = clock.instant();
    lastHeartbeats.replace(node, now);
    nodes.computeIfPresent(
        node,
        (id, before) ->
            new NodeObservation(
                    now.plus(lease),
                    before.connected(),
                    before.address(),
                    updatePorts(before.description(), heartbeat.conflictingPorts()),
                    heartbeat.networkRevision(),
                    before.engineOutage(),
                    heartbeat.clockSkewSeconds(),
                    before.departure())
                .withEngineError(truncate(heartbeat.engineError()), now));
    return previous != null && previous.networkRevision() != heartbeat.networkRevision();
  }

  /** Records that the daemon of a node's current session is about to exit. */
  void recordDeparture(Id node, Node.Departure.Kind kind) {
    nodes.computeIfPresent(node, (_, before) -> before.withDeparture(kind));
  }

  void updateDescription(Id node, UnaryOperator<Node.Description> update) {
    nodes.computeIfPresent(
        node, (_, before) -> before.withDescription(update.apply(before.description())));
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
   * Returns the network revision in a node's last heartbeat, or empty if the node has not reported
   * that it configures networks.
   */
  Optional<Long> networkRevision(Id node) {
    return Optional.ofNullable(nodes.get(node))
        .filter(observation -> observation.description().network() != null)
        .map(NodeObservation::networkRevision);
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

  /** Returns whether a node has had no session only because this term has just started. */
  boolean isAboutToConnect(Id node) {
    return !nodes.containsKey(node) && clock.instant().isBefore(termStart.plus(DISCOVERY_PERIOD));
  }

  /** Returns the time of a node's last heartbeat, or the start of this term if it has sent none. */
  Instant silentSince(Id node) {
    return lastHeartbeats.getOrDefault(node, termStart);
  }

  /**
   * Returns the address to ping if a node's heartbeats are overdue, or empty if it needs no probe.
   * Simulated containers end with their daemon, so it does not matter whether their host is up.
   */
  Optional<String> addressToProbe(Node node, Cluster.Spec settings) {
    if (node.status().state() == Node.State.DOWN
        || node.description().runtime().equals(HostView.SIMULATED)) {
      return Optional.empty();
    }
    @Nullable NodeObservation observation = nodes.get(node.id());
    Duration delay;
    if (observation == null) {
      // After an election, most nodes reconnect long before their grace period ends.
      delay = settings.lease().multipliedBy(NodeAvailabilityController.GRACE_LEASES - 1);
    } else {
      delay =
          observation.connected()
              ? settings.heartbeatPeriod().multipliedBy(3).dividedBy(2)
              : Duration.ZERO;
    }
    boolean overdue = !clock.instant().isBefore(silentSince(node.id()).plus(delay));
    return overdue
        ? Optional.of(node.dataPathAddress()).filter(address -> !address.isEmpty())
        : Optional.empty();
  }

  /**
   * Records the result of a ping. A failure is ignored unless the host has replied since its last
   * heartbeat.
   *
   * @return whether the observations changed
   */
  boolean recordProbe(Id node, HostProbe probe) {
    @Nullable HostProbe previous = probes.get(node);
    boolean hasReplied = previous != null && previous.silentSince().equals(probe.silentSince());
    return (probe.reachable() || hasReplied) && !probe.equals(probes.put(node, probe));
  }

  /** Replaces the results of a node's image pulls. */
  void recordPulls(Id node, List<PullResult> results) {
    pulls.put(node, results);
  }

  void forget(Id node) {
    pulls.remove(node);
    nodes.remove(node);
    lastHeartbeats.remove(node);
    probes.remove(node);
  }

  void clear() {
    nodes.clear();
    lastHeartbeats.clear();
    probes.clear();
    pulls.clear();
    termStart = clock.instant();
    lastArrival = Instant.EPOCH;
  }

  Observations observations() {
    // A heartbeat invalidates the probes that preceded it.
    probes
        .entrySet()
        .removeIf(probe -> !probe.getValue().silentSince().equals(silentSince(probe.getKey())));
    return Observations.of(nodes).withProbes(probes).withPulls(pulls).withLastArrival(lastArrival);
  }
}
