package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.Hello;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Observations.HostProbe;
import dev.skep.controllers.Observations.NodeObservation;
import dev.skep.controllers.slots.SingletonFence;
import dev.skep.controllers.volume.VolumeAssignments;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the daemon's dispatcher, which is the leader's side of the agent sessions. It turns
 * heartbeats into node leases, sends assignments as the state changes, and commits status reports.
 * A follower redirects agents to the leader.
 */
final class SimDispatcher {
  private static final long REPORT_POLL_INTERVAL = 20;

  /**
   * Interval at which heartbeats are passed to the driver, in milliseconds. It is much shorter than
   * a lease.
   */
  private static final long PUBLISH_INTERVAL = 800;

  /**
   * Interval between pings, and the time without a heartbeat after which they start, in
   * milliseconds.
   */
  private static final long PROBE_INTERVAL = 1_200;

  private static final Duration RESTART_GRACE = Duration.ofSeconds(10);

  private final SimWorld world;
  private final SimManager manager;
  private final SimProcess process;
  private final Runnable onObservationsChanged;
  private final TreeMap<Id, DispatcherSession> sessions = new TreeMap<>();
  private final TreeMap<Id, NodeObservation> nodeObservations = new TreeMap<>();
  private final TreeMap<Id, Long> lastHeartbeatAt = new TreeMap<>();
  private final TreeMap<Id, Long> publishedHeartbeatAt = new TreeMap<>();
  private final TreeMap<Id, HostProbe> probes = new TreeMap<>();
  private final TreeMap<Id, List<SessionMessage.PullResult>> pulls = new TreeMap<>();
  private final TreeMap<Id, Long> lastReplyAt = new TreeMap<>();
  private final TreeMap<Id, Long> engineOutageSince = new TreeMap<>();
  private final TreeMap<Id, Long> publishedEngineOutageSince = new TreeMap<>();
  private final TreeMap<Id, Instant> silentSince = new TreeMap<>();
  private final TreeMap<Id, Long> heartbeatsResumedAt = new TreeMap<>();
  private Observations published = Observations.none();
  private Instant termStart = Instant.EPOCH;
  private final ReportQueue reports;
  private Leadership.View view = Leadership.View.none();
  private boolean publishScheduled;
  private long leadingSince;

  SimDispatcher(
      SimWorld world, SimManager manager, SimProcess process, Runnable onObservationsChanged) {
    this.world = world;
    this.manager = manager;
    this.process = process;
    this.onObservationsChanged = onObservationsChanged;
    reports = new ReportQueue(world, manager.store(), process);
  }

  /**
   * Returns the age of the node's most recent heartbeat delivered to this leader's driver, in
   * milliseconds on the simulation's reference clock.
   */
  long heartbeatAge(Id node) {
    return world.eventQueue().millis() - publishedHeartbeatAt.getOrDefault(node, leadingSince);
  }

  /**
   * Returns for how many milliseconds the node has been reporting an engine outage, or empty if
   * this leader's driver knows of none.
   */
  Optional<Long> engineOutageAge(Id node) {
    return Optional.ofNullable(publishedEngineOutageSince.get(node))
        .map(since -> world.eventQueue().millis() - since);
  }

  /** Returns whether this leader's driver knows that the host of a silent node replies to pings. */
  boolean isKnownReachable(Id node) {
    return published.probe(node).filter(HostProbe::reachable).isPresent();
  }

  /** Returns whether the host of a silent node has replied to at least one ping. */
  boolean isProbed(Id node) {
    return published.probe(node).isPresent();
  }

  /**
   * Returns whether the node has been sending heartbeats without a gap for the given milliseconds.
   */
  boolean hasSentHeartbeatsFor(Id node, long millis) {
    return sessions.containsKey(node)
        && heartbeatAge(node) < 2 * PROBE_INTERVAL
        && world.eventQueue().millis() - heartbeatsResumedAt.getOrDefault(node, leadingSince)
            > millis;
  }

  /**
   * Returns the time since the node's host last replied to this leader's pings, in milliseconds.
   */
  long replyAge(Id node) {
    return world.eventQueue().millis() - lastReplyAt.getOrDefault(node, leadingSince);
  }

  /** Returns the current time on the manager's clock. */
  Instant now() {
    return manager.clock().instant();
  }

  /** Returns the current observations and records that they were passed to the driver. */
  Observations publishObservations() {
    publishedHeartbeatAt.clear();
    publishedHeartbeatAt.putAll(lastHeartbeatAt);
    publishedEngineOutageSince.clear();
    publishedEngineOutageSince.putAll(engineOutageSince);
    published = observations();
    return published;
  }

  Observations observations() {
    return Observations.of(nodeObservations).withProbes(probes).withPulls(pulls);
  }

  void onLeadershipChange(Leadership.View changed) {
    boolean sameLeader = changed.isSelf() && view.isSelf() && changed.term() == view.term();
    view = changed;
    if (!sameLeader) {
      closeAllSessions();
      nodeObservations.clear();
      lastHeartbeatAt.clear();
      probes.clear();
      pulls.clear();
      lastReplyAt.clear();
      silentSince.clear();
      engineOutageSince.clear();
      termStart = now();
      leadingSince = world.eventQueue().millis();
      reports.clear();
      onObservationsChanged.run();
      probeHosts(changed);
    }
  }

  /** Pings the hosts of silent nodes periodically, for as long as this manager leads the term. */
  private void probeHosts(Leadership.View term) {
    if (!view.isSelf() || view.term() != term.term()) {
      return;
    }
    boolean changed = false;
    for (SimHost host : world.hosts()) {
      long silentMillis =
          world.eventQueue().millis() - lastHeartbeatAt.getOrDefault(host.node(), leadingSince);
      if (silentMillis > PROBE_INTERVAL) {
        changed |= probe(host);
      }
    }
    if (changed) {
      onObservationsChanged.run();
    }
    process.schedule(PROBE_INTERVAL, () -> probeHosts(term));
  }

  private boolean probe(SimHost host) {
    Id node = host.node();
    boolean reachable = world.network().areConnected(manager.host(), host);
    if (reachable) {
      lastReplyAt.put(node, world.eventQueue().millis());
    } else if (!probes.containsKey(node)) {
      return false;
    }
    HostProbe probe = new HostProbe(silentSince.getOrDefault(node, termStart), reachable);
    return !probe.equals(probes.put(node, probe));
  }

  private void closeAllSessions() {
    for (DispatcherSession session : List.copyOf(sessions.values())) {
      session.end();
      onSessionClosed(session);
    }
  }

  void accept(SimConnection.Endpoint connection) {
    connection.open(
        process,
        message -> {
          if (message instanceof Hello hello) {
            hello(connection, hello);
          }
        },
        () -> {});
  }

  private void hello(SimConnection.Endpoint connection, Hello hello) {
    if (!view.isSelf()) {
      redirect(connection);
      return;
    }
    // As in the real dispatcher, the reports of the previous session are committed first.
    if (reports.hasReportsOf(hello.node())) {
      process.schedule(REPORT_POLL_INTERVAL, () -> hello(connection, hello));
      return;
    }
    // A leader that was suspended may have lost its leadership, and its state may be stale.
    manager
        .store()
        .latest()
        .whenComplete((latest, failure) -> {
          if (failure == null && view.isSelf()) {
            welcome(connection, hello);
          } else {
            redirect(connection);
          }
        });
  }

  private void redirect(SimConnection.Endpoint connection) {
    String leader =
        view.leader()
            .filter(node -> !view.isSelf())
            .flatMap(world::hostOf)
            .map(SimHost::name)
            .orElse("");
    connection.send(new SessionMessage.Redirect(leader, List.of()));
  }

  private void welcome(SimConnection.Endpoint connection, Hello hello) {
    @Nullable DispatcherSession before = sessions.remove(hello.node());
    if (before != null) {
      before.end();
    }
    if (manager.store().state().node(hello.node()).isEmpty()) {
      connection.close();
      return;
    }
    DispatcherSession session =
        new DispatcherSession(world, manager.store(), process, connection, hello.node());
    sessions.put(hello.node(), session);
    connection.open(
        process, message -> onMessage(session, message), () -> onSessionClosed(session));
    @Nullable NodeObservation earlier = nodeObservations.get(hello.node());
    recordHeartbeat(hello.node(), hello.engineError(), hello.description());
    nodeObservations.computeIfPresent(
        hello.node(),
        (_, seen) -> seen.withDeparture(hello.departure()).withVolumesOf(earlier, now()));
    onObservationsChanged.run();
    session.welcome(spec());
  }

  private Cluster.Spec spec() {
    return manager.store().state().cluster().map(Cluster::spec).orElse(Cluster.Spec.defaults());
  }

  private void onMessage(DispatcherSession session, SessionMessage message) {
    if (sessions.get(session.node()) != session) {
      return;
    }
    switch (message) {
      case SessionMessage.Heartbeat heartbeat -> {
        @Nullable NodeObservation known = nodeObservations.get(session.node());
        if (known != null) {
          recordHeartbeat(
              session.node(), heartbeat.engineError(), withCurrentVolumes(session.node(), known));
          schedulePublish();
        }
      }
      case SessionMessage.PullReport report -> {
        pulls.put(session.node(), report.results());
        schedulePublish();
      }
      case SessionMessage.DepartureNotice(var kind) -> onDeparture(session, kind);
      case SessionMessage.Reports batch -> reports.add(session, batch);
      case SessionMessage.LeaseRequest request -> onLeaseRequest(session, request);
      default -> {}
    }
  }

  private void onDeparture(DispatcherSession session, Node.Departure.Kind kind) {
    nodeObservations.computeIfPresent(session.node(), (_, seen) -> seen.withDeparture(kind));
    schedulePublish();
    manager
        .store()
        .latest()
        .whenComplete((latest, failure) -> {
          if (failure == null) {
            latest
                .node(session.node())
                .ifPresent(
                    node -> session.respond(SessionMessage.DepartureAck.of(kind, node.status())));
          }
        });
  }

  /**
   * Handles a lease request. The response must be based on cluster state that was read after the
   * request arrived.
   */
  private void onLeaseRequest(DispatcherSession session, SessionMessage.LeaseRequest request) {
    manager
        .store()
        .latest()
        .whenComplete((latest, failure) -> {
          if (failure == null && view.isSelf()) {
            session.respond(SingletonFence.grant(latest, session.node(), request, now()));
          }
        });
  }

  private void recordHeartbeat(Id node, String engineError, Node.Description description) {
    Instant leaseExpiry = now().plus(spec().lease());
    String address = world.hostOf(node).map(SimHost::name).orElse("");
    long now = world.eventQueue().millis();
    @Nullable Long previous = lastHeartbeatAt.put(node, now);
    if (previous == null || now - previous > PROBE_INTERVAL) {
      heartbeatsResumedAt.put(node, now);
    }
    silentSince.put(node, now());
    probes.remove(node);
    if (engineError.isEmpty()) {
      engineOutageSince.remove(node);
    } else {
      engineOutageSince.putIfAbsent(node, world.eventQueue().millis());
    }
    @Nullable NodeObservation before = nodeObservations.get(node);
    nodeObservations.put(
        node,
        new NodeObservation(leaseExpiry, true, address, description, 0)
            .withEngineOutage(before == null ? null : before.engineOutage())
            .withDeparture(before == null ? null : before.departure())
            .withEngineError(engineError, now()));
  }

  /**
   * Returns a node's description with its current volumes, disks and network status, as if each
   * heartbeat listed them.
   */
  private Node.Description withCurrentVolumes(Id node, NodeObservation known) {
    return world
        .hostOf(node)
        .map(host ->
            known
                .description()
                .withVolumes(host.engine().inventory())
                .withHostPaths(host.hostPaths().inventory())
                .withNetwork(host.description().network())
                .withDiskPressure(host.description().diskPressure()))
        .orElse(known.description());
  }

  private void schedulePublish() {
    if (!publishScheduled) {
      publishScheduled = true;
      process.schedule(
          PUBLISH_INTERVAL,
          () -> {
            publishScheduled = false;
            onObservationsChanged.run();
          });
    }
  }

  private void onSessionClosed(DispatcherSession session) {
    if (sessions.remove(session.node(), session)) {
      nodeObservations.computeIfPresent(
          session.node(),
          (node, o) ->
              o.withLeaseExpiry(leaseExpiryAfterClose(o.leaseExpiry())).withConnected(false));
      onObservationsChanged.run();
    }
  }

  /**
   * Returns the lease expiry after a session closes. An agent that disconnects before its lease
   * expires is probably restarting, so it gets a grace period.
   */
  private Instant leaseExpiryAfterClose(Instant leaseExpiry) {
    Instant grace = now().plus(RESTART_GRACE);
    return leaseExpiry.isAfter(now()) && leaseExpiry.isBefore(grace) ? grace : leaseExpiry;
  }

  void committed(CommitResult committed) {
    sessions.values().forEach(DispatcherSession::sendAllIfDue);
    if (VolumeAssignments.isAffectedBy(committed.changes(), committed.state())) {
      sessions.values().forEach(DispatcherSession::sendVolumesIfChanged);
    }
    for (Change change : committed.changes()) {
      VolumeMoves.pullsAffectedBy(change, committed.state())
          .flatMap(node -> Stream.ofNullable(sessions.get(node)))
          .forEach(DispatcherSession::sendPullsIfChanged);
      switch (change) {
        case Change.Deleted(Node node) ->
            Optional.ofNullable(sessions.remove(node.id())).ifPresent(DispatcherSession::end);
        case Change.Updated(Service _, Service _) ->
            sessions.values().forEach(DispatcherSession::sendPullsIfChanged);
        // A task never moves to another node, so only its current node must be notified.
        case Change.Updated(Task before, Task after) -> markChanged(after.node(), after.id());
        case Change.Deleted(Task task) -> markChanged(task.node(), task.id());
        default -> {}
      }
    }
  }

  private void markChanged(@Nullable Id node, Id task) {
    @Nullable DispatcherSession session = node == null ? null : sessions.get(node);
    if (session != null) {
      session.markChanged(task);
    }
  }
}
