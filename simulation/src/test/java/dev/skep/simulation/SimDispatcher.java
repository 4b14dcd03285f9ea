package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.Hello;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Observations.NodeObservation;
import dev.skep.controllers.slots.SingletonFence;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the daemon's dispatcher, which is the leader's side of the agent sessions. It turns
 * heartbeats into node leases, sends assignments as the state changes, and commits status reports.
 * A follower redirects agents to the leader.
 */
final class SimDispatcher {
  /**
   * Interval at which heartbeats are passed to the driver, in milliseconds. It is much shorter than
   * a lease.
   */
  private static final long PUBLISH_INTERVAL = 800;

  private static final Duration RESTART_GRACE = Duration.ofSeconds(10);

  private final SimWorld world;
  private final SimManager manager;
  private final SimProcess process;
  private final Runnable onObservationsChanged;
  private final TreeMap<Id, DispatcherSession> sessions = new TreeMap<>();
  private final TreeMap<Id, NodeObservation> nodeObservations = new TreeMap<>();
  private final TreeMap<Id, Long> lastHeartbeatAt = new TreeMap<>();
  private final TreeMap<Id, Long> publishedHeartbeatAt = new TreeMap<>();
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

  /** Returns the current time on the manager's clock. */
  Instant now() {
    return manager.clock().instant();
  }

  /** Returns the current observations and records that they were passed to the driver. */
  Observations publishObservations() {
    publishedHeartbeatAt.clear();
    publishedHeartbeatAt.putAll(lastHeartbeatAt);
    return observations();
  }

  Observations observations() {
    return Observations.of(nodeObservations);
  }

  void onLeadershipChange(Leadership.View changed) {
    boolean sameLeader = changed.isSelf() && view.isSelf() && changed.term() == view.term();
    view = changed;
    if (!sameLeader) {
      closeAllSessions();
      nodeObservations.clear();
      lastHeartbeatAt.clear();
      leadingSince = world.eventQueue().millis();
      reports.clear();
      onObservationsChanged.run();
    }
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
    recordHeartbeat(hello.node(), true, hello.description());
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
      case SessionMessage.Heartbeat ignored -> {
        @Nullable NodeObservation known = nodeObservations.get(session.node());
        if (known != null) {
          recordHeartbeat(session.node(), true, known.description());
          schedulePublish();
        }
      }
      case SessionMessage.Reports batch -> reports.add(session, batch);
      case SessionMessage.LeaseRequest request -> onLeaseRequest(session, request);
      default -> {}
    }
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
            session.grant(
                new SessionMessage.LeaseGrant(
                    request.number(),
                    SingletonFence.grantableLeases(latest, session.node(), request.tasks())));
          }
        });
  }

  private void recordHeartbeat(Id node, boolean connected, Node.Description description) {
    Instant leaseExpiry = now().plus(spec().lease());
    String address = world.hostOf(node).map(SimHost::name).orElse("");
    lastHeartbeatAt.put(node, world.eventQueue().millis());
    nodeObservations.put(
        node, new NodeObservation(leaseExpiry, connected, address, description, 0));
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
              new NodeObservation(
                  leaseExpiryAfterClose(o.leaseExpiry()),
                  false,
                  o.address(),
                  o.description(),
                  o.networkRevision()));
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
    for (Change change : committed.changes()) {
      switch (change) {
        case Change.Deleted(Node node) ->
            Optional.ofNullable(sessions.remove(node.id())).ifPresent(DispatcherSession::end);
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
