package dev.skep.controllers.nodeavailability;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Departure;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Observations.EngineOutage;
import dev.skep.controllers.Observations.HostProbe;
import dev.skep.controllers.Observations.NodeObservation;
import dev.skep.controllers.Plan;
import dev.skep.controllers.health.Switchover;
import dev.skep.controllers.placement.AddressHandover;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Records the state, address and description of each node, based on its agent session. */
public final class NodeAvailabilityController
    implements Controller<Id, NodeAvailabilityController.View> {
  /**
   * Grace period for a node to reconnect to a new leader, in lease periods. Agents need some time
   * to find the leader. With a three-second lease, a node that failed together with the old leader
   * is still marked down within ten seconds.
   */
  public static final int GRACE_LEASES = 3;

  /**
   * How long the grace period continues after another node has reconnected, in lease periods. In a
   * large cluster, a new leader can need longer than the grace period to accept all sessions.
   */
  private static final int ARRIVAL_LEASES = 2;

  /** Time after an election at which reconnecting nodes no longer extend the grace period. */
  private static final Duration MAX_ARRIVAL_GRACE = Duration.ofMinutes(5);

  /**
   * How long a node can send no heartbeats before it is marked down, if its host replies to pings.
   * Its containers are probably still running, and skepd is restarting or stalled.
   */
  public static final Duration REACHABLE_HOST_GRACE = Duration.ofSeconds(15);

  /**
   * How long after the announcement of a restart a node can be without heartbeats, unless its host
   * has failed. It allows for installing a package and starting skepd on an overloaded host.
   */
  private static final Duration PLANNED_RESTART_GRACE = Duration.ofMinutes(5);

  /**
   * How long a node's engine can be unavailable before the node is marked down. It allows for an
   * engine restart with live restore, during which the containers keep running.
   */
  public static final Duration ENGINE_GRACE = Duration.ofSeconds(10);

  /** How often to check whether the quorum has been restored, in checks per lease period. */
  private static final int QUORUM_CHECKS_PER_LEASE = 10;

  private static final String LEASE_EXPIRED = "heartbeat failure";
  private static final String SESSION_ENDED = "node is currently trying to find new manager";
  private static final String DAEMON_SILENT = "skepd is not responding, but its host is reachable";
  private static final String RESTARTING = "skepd is restarting as planned";
  private static final String SHUTTING_DOWN = "host is shutting down";
  private static final String SHUT_DOWN = "host has shut down";
  private static final String VOLUMES_NOT_LISTED =
      "node has reconnected, but has not listed its volumes; check 'docker volume ls' on it";
  private static final String FLAPPING =
      "node is flapping; no new tasks until its connection is stable";
  private static final String GRACE_PERIOD_EXPIRED =
      "heartbeat failure for node in \"unknown\" state";

  /**
   * A node and the leader's information about its session.
   *
   * @param node the stored node
   * @param observation this leader's latest observation of the node, if any
   * @param probe the latest probe of the node's host, if the node sends no heartbeats
   * @param observingSince the time when this leader began observing nodes
   * @param confirmedUntil the last time this leader is known to have been able to accept the node's
   *     session
   * @param lastArrival the last time any node opened its first session with this leader
   * @param lease how long a heartbeat remains valid
   * @param vacating whether the node is shutting down and has tasks that have not terminated or a
   *     floating address or volume that is moving
   */
  public record View(
      Node node,
      Optional<NodeObservation> observation,
      Optional<HostProbe> probe,
      Instant observingSince,
      Instant confirmedUntil,
      Instant lastArrival,
      Duration lease,
      boolean vacating) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.nodes().map(Node::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    return switch (change) {
      case Change.Created(Node node) -> Set.of(node.id());
      case Change.Updated(Node ignored, Node node) -> Set.of(node.id());
      default -> Set.of();
    };
  }

  @Override
  public Set<Id> affectedByObservation(Id node) {
    return Set.of(node);
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    Duration lease = state.settings().lease();
    Optional<HostProbe> probe = observations.probe(key);
    Optional<NodeObservation> observation =
        observations.node(key).map(seen -> NodeReports.accept(state, key, seen, probe));
    return state
        .node(key)
        .map(node ->
            new View(
                node,
                observation,
                probe,
                observations.since(),
                observations.until(),
                observations.lastArrival(),
                lease,
                node.isShuttingDown()
                    && (state.tasksOnNode(key).anyMatch(Task::occupiesNode)
                        || AddressHandover.isInProgress(state, node)
                        || Switchover.isAwaitedBy(state, node))));
  }

  @Override
  public Plan plan(View view, Instant now) {
    return view.observation()
        .filter(observation -> observation.leaseExpiry().isAfter(now))
        .map(observation -> planWithValidLease(view, observation, now))
        .orElseGet(() -> planUnresponsive(view, now));
  }

  private Plan planWithValidLease(View view, NodeObservation observation, Instant now) {
    if (observation.departure() == Departure.Kind.SHUTDOWN) {
      return planShutdown(view, observation, now)
          .withRequeueAt(Optional.of(observation.leaseExpiry()));
    }
    @Nullable EngineOutage outage = observation.engineOutage();
    if (observation.connected()) {
      return outage == null
          ? planReady(view, observation, now)
          : planEngineOutage(view, observation, outage, now);
    }
    // Most agents reconnect immediately, so wait half a lease before writing a state change.
    Instant disconnectAt = observation.leaseExpiry().minus(view.lease().dividedBy(2));
    if (outage == null && now.isBefore(disconnectAt)) {
      return planReady(view, observation, now).withRequeueAt(Optional.of(disconnectAt));
    }
    // A node that was down and lost its session again stays down.
    Plan plan =
        switch (view.node().status().state()) {
          case DISCONNECTED, DOWN -> Plan.empty();
          case READY, UNKNOWN ->
              transition(
                  view.node(),
                  Node.State.DISCONNECTED,
                  EventReason.NODE_DISCONNECTED,
                  SESSION_ENDED);
        };
    return plan.withRequeueAt(Optional.of(observation.leaseExpiry()));
  }

  /**
   * Records a shutdown, which drains the node, and marks the node down when its last task has
   * stopped. Every repetition of the announcement triggers a reconciliation.
   */
  private Plan planShutdown(View view, NodeObservation observation, Instant now) {
    Node node = view.node();
    if (node.isShuttingDown()) {
      return node.isDown() || view.vacating()
          ? Plan.of(describeAddresses(node, observation))
          : transition(node, Node.State.DOWN, EventReason.NODE_DOWN, SHUT_DOWN);
    }
    Node.Status status =
        node.isDown()
            ? new Node.Status(Node.State.DOWN, SHUT_DOWN, observation.address())
            : new Node.Status(Node.State.DISCONNECTED, SHUTTING_DOWN, observation.address());
    return Plan.of(
        List.of(
            new Mutation.ReportNode(
                node.id(),
                status
                    .withDeparture(departure(node, observation, now))
                    .withReconnectBy(node.status().reconnectBy())),
            event(node, EventReason.NODE_SHUTTING_DOWN, SHUTTING_DOWN)));
  }

  /**
   * Stores only the reports about floating addresses, which also move off a node that is not ready.
   */
  private static List<Mutation> describeAddresses(Node node, NodeObservation observation) {
    @Nullable NodeNetworkStatus stored = node.description().network();
    @Nullable NodeNetworkStatus observed = observation.description().network();
    if (stored == null
        || observed == null
        || stored.floatingAddresses().equals(observed.floatingAddresses())) {
      return List.of();
    }
    NodeNetworkStatus updated = stored.withFloatingAddresses(observed.floatingAddresses());
    return List.of(new Mutation.DescribeNode(node.id(), node.description().withNetwork(updated)));
  }

  /** Returns the departure that the node's session has announced, or null if there is none. */
  private static @Nullable Departure departure(
      Node node, NodeObservation observation, Instant now) {
    Departure.@Nullable Kind kind = observation.departure();
    if (kind == null) {
      return null;
    }
    return node.status().hasDeparture(kind) ? node.status().departure() : new Departure(kind, now);
  }

  /** A node that is down keeps only its shutdown, so that its return does not count as flapping. */
  private static @Nullable Departure departureWhileDown(Node node) {
    return node.isShuttingDown() ? node.status().departure() : null;
  }

  /**
   * Stops scheduling on a node whose engine is unavailable, and marks it down if the outage lasts.
   * The description is not stored, because the agent cannot complete it without the engine.
   */
  private Plan planEngineOutage(
      View view, NodeObservation observation, EngineOutage outage, Instant now) {
    Node node = view.node();
    Instant deadline =
        latest(outage.since(), view.observingSince())
            .plus(Collections.max(List.of(ENGINE_GRACE, view.lease())));
    boolean down =
        node.status().state() == Node.State.DOWN
            || (!now.isBefore(deadline) && hadQuorumAt(view, deadline));
    Node.Status status =
        down
            ? new Node.Status(Node.State.DOWN, outage.error(), observation.address())
                .withDeparture(departureWhileDown(node))
            : new Node.Status(
                    Node.State.DISCONNECTED,
                    outage.error(),
                    observation.address(),
                    node.status().heldUntil(),
                    List.of())
                .withDeparture(departure(node, observation, now));
    status =
        status
            .withReconnectBy(node.status().reconnectBy())
            .withLeasesExtendedAt(node.status().leasesExtendedAt());
    List<Mutation> mutations = new ArrayList<>(describeAddresses(node, observation));
    if (!node.status().equalsIgnoringHistory(status)) {
      mutations.add(new Mutation.ReportNode(node.id(), status));
    }
    if (node.status().state() != status.state()) {
      mutations.add(
          event(
              node, down ? EventReason.NODE_DOWN : EventReason.NODE_DISCONNECTED, outage.error()));
    }
    // Every heartbeat triggers a reconciliation, which repeats the quorum check.
    Instant expiry = observation.leaseExpiry();
    return Plan.of(mutations)
        .withRequeueAt(
            Optional.of(now.isBefore(deadline) && deadline.isBefore(expiry) ? deadline : expiry));
  }

  /**
   * Keeps a node awaited after a recovery until it has listed its volumes. Before that, neither the
   * other nodes' tasks nor its own assignments can take its later copies into account.
   */
  private static Plan planUnlisted(Node node, NodeObservation observation) {
    Node.Status status = node.status().withMessage(VOLUMES_NOT_LISTED);
    Plan plan =
        status.equals(node.status())
            ? Plan.empty()
            : Plan.of(List.of(new Mutation.ReportNode(node.id(), status)));
    return plan.withRequeueAt(Optional.of(observation.leaseExpiry()));
  }

  private Plan planReady(View view, NodeObservation observation, Instant now) {
    Node node = view.node();
    if (node.status().reconnectBy() != null && observation.description().volumes() == null) {
      return planUnlisted(node, observation);
    }
    List<Mutation> mutations = new ArrayList<>();
    Node.Description description =
        NodeReports.withLastKnownReports(observation.description(), node);
    if (!node.description().equals(description)) {
      mutations.add(new Mutation.DescribeNode(node.id(), description));
      mutations.addAll(DescriptionEvents.of(this, node, description));
    }
    Node.Status readyStatus =
        readyStatus(node, observation, now)
            .withDeparture(departure(node, observation, now))
            .withLeasesExtendedAt(leasesExtendedAt(view, now));
    if (!node.status().equalsIgnoringHistory(readyStatus)) {
      mutations.add(new Mutation.ReportNode(node.id(), readyStatus));
    }
    if (node.status().state() != Node.State.READY) {
      String suffix = readyStatus.message().isEmpty() ? "" : "; " + readyStatus.message();
      mutations.add(
          event(
              node,
              EventReason.NODE_READY,
              "node is ready, connected from " + observation.address() + suffix));
    } else if (readyStatus.clockSkewed() && !node.status().clockSkewed()) {
      mutations.add(event(node, EventReason.CLOCK_SKEW, readyStatus.message()));
    }
    Instant next =
        Stream.of(observation.leaseExpiry(), readyStatus.heldUntil())
            .filter(Objects::nonNull)
            .min(Comparator.naturalOrder())
            .orElseThrow();
    return Plan.of(mutations).withRequeueAt(Optional.of(next));
  }

  /** Ends an extension of leases when this leader has observed the nodes for all its duration. */
  private static @Nullable Instant leasesExtendedAt(View view, Instant now) {
    Node.Status status = view.node().status();
    return Optional.ofNullable(status.leasesExtendedAt())
        .filter(at ->
            status
                .withLeasesExtendedAt(latest(at, view.observingSince()))
                .mayUseExtendedLeases(now))
        .orElse(null);
  }

  /**
   * Returns the status of a ready node. Flap damping is evaluated only when a down node recovers,
   * so a leader change does not extend the hold-down period.
   */
  private static Node.Status readyStatus(Node node, NodeObservation observation, Instant now) {
    Node.Status previous = node.status();
    Optional<FlapDamping> flapping =
        node.isDown() && !node.isShuttingDown()
            ? FlapDamping.of(previous.downTimes(), now)
            : Optional.empty();
    @Nullable Instant heldUntil =
        flapping.map(f -> now.plus(f.holdDown())).orElse(previous.heldUntil());
    if (heldUntil == null || !heldUntil.isAfter(now)) {
      return Node.Status.ready(observation.address(), observation.clockSkewSeconds());
    }
    String holdDownMessage = previous.state() == Node.State.READY ? previous.message() : FLAPPING;
    return new Node.Status(
        Node.State.READY,
        flapping.map(FlapDamping::message).orElse(holdDownMessage),
        observation.address(),
        heldUntil,
        List.of());
  }

  private Plan planUnresponsive(View view, Instant now) {
    Node node = view.node();
    if (node.status().state() == Node.State.DOWN) {
      return Plan.empty();
    }
    @Nullable Instant reconnectBy = node.status().reconnectBy();
    if (reconnectBy != null && now.isBefore(reconnectBy)) {
      return Plan.requeueAt(reconnectBy);
    }
    Instant graceStart = latest(node.meta().createdAt(), view.observingSince());
    Instant graceDeadline =
        latest(graceStart.plus(view.lease().multipliedBy(GRACE_LEASES)), arrivalDeadline(view));
    Optional<Instant> leaseExpiredAt =
        view.observation().flatMap(observation -> leaseExpiredAt(view, observation, graceDeadline));
    Instant end = leaseExpiredAt.orElse(graceDeadline);
    if (now.isBefore(end)) {
      Plan interim =
          node.status().state() == Node.State.UNKNOWN || node.isShuttingDown()
              ? Plan.empty()
              : transition(
                  node, Node.State.UNKNOWN, EventReason.NODE_UNKNOWN, Node.Status.LEADER_CHANGED);
      return interim.withRequeueAt(Optional.of(end));
    }
    Optional<HostProbe> reachable = view.probe().filter(HostProbe::reachable);
    if (reachable.isPresent()) {
      end =
          latest(end, latest(reachable.get().silentSince(), graceStart).plus(REACHABLE_HOST_GRACE));
    }
    Instant restartDeadline = restartDeadline(node);
    boolean restarting =
        now.isBefore(restartDeadline) && view.probe().map(HostProbe::reachable).orElse(true);
    if (restarting) {
      end = latest(end, restartDeadline);
    }
    String message = restarting ? RESTARTING : DAEMON_SILENT;
    if (now.isBefore(end)) {
      Plan interim =
          node.status().message().equals(message) || node.isShuttingDown()
              ? Plan.empty()
              : transition(node, Node.State.DISCONNECTED, EventReason.NODE_DISCONNECTED, message);
      return interim.withRequeueAt(Optional.of(end));
    }
    if (!hadQuorumAt(view, end)) {
      return Plan.requeueAt(now.plus(view.lease().dividedBy(QUORUM_CHECKS_PER_LEASE)));
    }
    String failure = leaseExpiredAt.isPresent() ? LEASE_EXPIRED : GRACE_PERIOD_EXPIRED;
    String reason = node.isShuttingDown() ? SHUT_DOWN : failure;
    return transition(node, Node.State.DOWN, EventReason.NODE_DOWN, reason);
  }

  /**
   * Returns the end of the grace period for a restart that the node or an administrator has
   * announced, or a time in the past if there is none.
   */
  private static Instant restartDeadline(Node node) {
    @Nullable Departure departure = node.status().departure();
    if (departure != null) {
      return node.isShuttingDown() ? Instant.EPOCH : departure.since().plus(PLANNED_RESTART_GRACE);
    }
    @Nullable Instant announcedAt = node.restartAnnouncedAt();
    return announcedAt == null ? Instant.EPOCH : announcedAt.plus(PLANNED_RESTART_GRACE);
  }

  /** Returns until when a node that has not reached this leader may be waiting for its turn. */
  private static Instant arrivalDeadline(View view) {
    return view.observation().isPresent()
        ? Instant.EPOCH
        : Collections.min(
            List.of(
                view.lastArrival().plus(view.lease().multipliedBy(ARRIVAL_LEASES)),
                view.observingSince().plus(MAX_ARRIVAL_GRACE)));
  }

  /**
   * Returns whether the leader had a quorum shortly before the given time. A leader without a
   * quorum cannot accept sessions or commit in time, so it must not mark a node down.
   */
  private static boolean hadQuorumAt(View view, Instant time) {
    return !view.confirmedUntil().isBefore(time.minus(view.lease().dividedBy(2)));
  }

  private static Instant latest(Instant first, Instant second) {
    return first.isAfter(second) ? first : second;
  }

  /**
   * Returns the time at which the node's lease expired, provided that this leader was observing for
   * the whole lease. Otherwise the node might have sent heartbeats or been unable to reconnect. The
   * start of the lease is unknown for a closed session, so the grace period applies instead.
   */
  private static Optional<Instant> leaseExpiredAt(
      View view, NodeObservation observation, Instant graceDeadline) {
    if (!observation.connected()) {
      return Optional.of(observation.leaseExpiry()).filter(end -> !end.isBefore(graceDeadline));
    }
    return observation.leaseExpiry().minus(view.lease()).isBefore(view.observingSince())
        ? Optional.empty()
        : Optional.of(observation.leaseExpiry());
  }

  private Plan transition(Node node, Node.State state, EventReason reason, String message) {
    Node.Status previous = node.status();
    @Nullable Instant heldUntil = state == Node.State.DOWN ? null : previous.heldUntil();
    Node.Status status =
        new Node.Status(
                state, message, previous.address(), heldUntil, List.of(), previous.reconnectBy())
            .withDeparture(
                state == Node.State.DOWN ? departureWhileDown(node) : previous.departure());
    return Plan.of(
        List.of(new Mutation.ReportNode(node.id(), status), event(node, reason, message)));
  }
}
