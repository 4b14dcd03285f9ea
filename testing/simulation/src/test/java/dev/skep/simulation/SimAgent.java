package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task.Status;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.AssignedVolume;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import dev.skep.simulation.SimEngine.Container;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A simulated agent process. It maintains a session with the leader, runs its assignments, reports
 * task status, and keeps its tasks running while no manager is reachable. It has no state across
 * restarts and adopts the containers that it finds in the engine.
 */
final class SimAgent {
  private static final long WELCOME_TIMEOUT = 2_000;
  private static final long HEARTBEAT_INTERVAL = 1_000;
  private static final long RESEND_INTERVAL = 4_000;
  private static final long DEPARTURE_INTERVAL = 500;
  private static final long DEPARTURE_RESPONSE_TIMEOUT = 15_000;
  private static final long GUARD_DELAY = 300;
  private static final long SHUTDOWN_TIMEOUT = 120_000;

  /**
   * Time in milliseconds after which the agent disconnects from an unresponsive manager. It equals
   * one lease period.
   */
  private static final long SESSION_TIMEOUT = 3_000;

  private final SimWorld world;
  private final SimHost host;
  private final Id node;
  private final SimProcess process;
  private final TreeMap<Id, AgentTask> tasks = new TreeMap<>();
  private final SimImagePuller images;
  private final AgentOutbox outbox = new AgentOutbox();
  private SimConnection.@Nullable Endpoint session;
  private boolean established;

  /** Whether the latest session has not delivered its complete set of assignments yet. */
  private boolean awaitsAssignments;

  private @Nullable List<AssignedVolume> volumes;
  private boolean sendScheduled;
  private long assignmentSequence;
  private String leader = "";

  /** The manager whose session failed most recently. All other managers are tried first. */
  private String lastFailedManager = "";

  private final List<SimManager> untried = new ArrayList<>();

  private long lastContactAt;
  private final TreeMap<Long, Long> leaseRequestTimes = new TreeMap<>();
  private long leaseRequestSequence;
  private long lastConfirmedAt;
  private Node.Departure.@Nullable Kind departure;
  private boolean departureComplete;
  private boolean leasesExtended;
  private long lastDepartureAckAt;

  SimAgent(SimWorld world, SimHost host, Id node, SimProcess process) {
    this.world = world;
    this.host = host;
    this.node = node;
    this.process = process;
    this.images = new SimImagePuller(world, process, this::sendIfEstablished);
  }

  /**
   * Announces a departure, unless one is in progress.
   *
   * @param exit called with true when the leader allows the exit, or with false after a timeout
   */
  void depart(Node.Departure.Kind kind, Consumer<Boolean> exit) {
    if (departure == null) {
      departure = kind;
      lastDepartureAckAt = world.eventQueue().millis();
      long timeout =
          kind == Node.Departure.Kind.SHUTDOWN ? SHUTDOWN_TIMEOUT : DEPARTURE_RESPONSE_TIMEOUT;
      long deadline = lastDepartureAckAt + timeout;
      process.run(() -> announce(kind, deadline, exit));
    }
  }

  private void announce(Node.Departure.Kind kind, long deadline, Consumer<Boolean> exit) {
    long now = world.eventQueue().millis();
    if (departureComplete
        || now >= Math.min(deadline, lastDepartureAckAt + DEPARTURE_RESPONSE_TIMEOUT)) {
      exit.accept(departureComplete);
    } else {
      sendIfEstablished(new SessionMessage.DepartureNotice(kind));
      process.schedule(DEPARTURE_INTERVAL, () -> announce(kind, deadline, exit));
    }
  }

  private void sendIfEstablished(SessionMessage message) {
    if (established && session != null) {
      session.send(message);
    }
  }

  void start() {
    lastConfirmedAt = host.watchdog().clock();
    process.schedule(HEARTBEAT_INTERVAL, this::stopDisconnectedTasks);
    host.engine().listener(task -> process.run(() -> advanceTask(task)));
    host.engine().volumeListener(() -> process.schedule(GUARD_DELAY, this::reconcile));
    host.engine().recoveryListener(() -> process.run(this::reconcile));
    adopt();
    scheduleWithJitter(this::connect);
  }

  /**
   * Adopts the engine's existing containers. They are left unchanged until a manager sends
   * assignments.
   */
  private List<AgentTask> adopt() {
    List<AgentTask> adopted = new ArrayList<>();
    for (Container container : host.engine().containers()) {
      if (!tasks.containsKey(container.task().id())) {
        AgentTask task = task(container.task());
        tasks.put(container.task().id(), task);
        adopted.add(task);
      }
    }
    return adopted;
  }

  private AgentTask task(AssignedTask assigned) {
    return new AgentTask(
        assigned,
        host,
        process,
        () -> hasBoundVolumes(assigned.id()),
        () -> stampVolumes(assigned.id()),
        this::holdsPinned,
        this::report);
  }

  private boolean holdsPinned(AssignedTask pinned) {
    return awaitsAssignments
        || host.engine().containers().stream()
            .filter(it ->
                it.phase() == SimEngine.Phase.STARTING || it.phase() == SimEngine.Phase.RUNNING)
            .map(it -> tasks.get(it.task().id()))
            .anyMatch(task ->
                task == null
                    || (!task.needsContainer() && task.assigned().writesToVolumeOf(pinned)));
  }

  private void reconcile() {
    if (volumes != null && host.engine().isAvailable()) {
      host.engine().reconcileVolumes(node, volumes);
    }
    List.copyOf(tasks.keySet()).forEach(this::advanceTask);
  }

  private Stream<AssignedVolume> volumesOf(Id task) {
    return Stream.ofNullable(volumes)
        .flatMap(List::stream)
        .filter(volume -> volume.tasks().contains(task));
  }

  /** Stamps the task's new volumes, and returns whether the leader has recorded all stamps. */
  private boolean stampVolumes(Id task) {
    if (volumes != null
        && volumesOf(task).anyMatch(volume -> volume.needsStamp(host.engine().inventory()))) {
      host.engine().reconcileVolumes(node, volumes);
    }
    return volumesOf(task)
        .noneMatch(volume -> volume.held() || volume.awaitsConfirmation(host.engine().inventory()));
  }

  private boolean hasBoundVolumes(Id task) {
    if (volumes != null && volumesOf(task).anyMatch(this::isRewound)) {
      host.engine().reconcileVolumes(node, volumes);
    }
    return volumesOf(task)
        .allMatch(volume ->
            volume.waitFor().isEmpty() && volume.isSatisfiedBy(host.engine().inventory()));
  }

  private boolean isRewound(AssignedVolume volume) {
    SimEngine engine = host.engine();
    return engine
        .volume(volume.name())
        .filter(it -> volume.isRewound(engine.inventory(), it.position))
        .isPresent();
  }

  private void scheduleWithJitter(Runnable action) {
    process.schedule(world.latencyRandom().between(50, 1_500), action);
  }

  private void connect() {
    Optional<SimManager> target = world.managerAt(leader).or(this::nextManager);
    leader = "";
    SimConnection connection = new SimConnection(world, host, target.orElseThrow().host());
    SimConnection.Endpoint end = connection.agent();
    session = end;
    established = false;
    assignmentSequence = 0;
    leaseRequestTimes.clear();
    outbox.newSession();
    end.open(process, message -> onMessage(end, message), () -> onDisconnected(end));
    target.get().accept(connection.manager());
    end.send(
        new SessionMessage.Hello(
            node,
            host.description(),
            null,
            host.engine().error(),
            List.of(),
            departure,
            List.of()));
    process.schedule(
        WELCOME_TIMEOUT,
        () -> {
          if (end == session && !established) {
            lastFailedManager = end.peer().name();
            reconnect();
          }
        });
  }

  private Optional<SimManager> nextManager() {
    untried.retainAll(world.managers());
    if (untried.isEmpty()) {
      untried.addAll(world.latencyRandom().shuffled(world.managers()));
      world.managerAt(lastFailedManager).filter(untried::remove).ifPresent(untried::add);
      lastFailedManager = "";
    }
    return Optional.of(untried.removeFirst());
  }

  private void reconnect() {
    if (session != null) {
      session.close();
      session = null;
    }
    scheduleWithJitter(this::connect);
  }

  private void onDisconnected(SimConnection.Endpoint end) {
    if (end == session) {
      lastFailedManager = end.peer().name();
      reconnect();
    }
  }

  private void onMessage(SimConnection.Endpoint from, SessionMessage message) {
    if (from != session) {
      return;
    }
    switch (message) {
      case SessionMessage.Welcome ignored -> onWelcome(from);
      case SessionMessage.Redirect redirect -> {
        leader = redirect.leaderAddress();
        reconnect();
      }
      case Assignments change -> assigned(change);
      case SessionMessage.AssignedVolumes assigned -> {
        volumes = assigned.volumes();
        world.invariants().onVolumesAssigned(host, assigned.volumes());
        reconcile();
      }
      case SessionMessage.RequestedPulls requests -> images.request(requests.templates());
      case SessionMessage.LeaseGrant response -> onLeaseGrant(response);
      case SessionMessage.DepartureAck ack -> {
        lastDepartureAckAt = world.eventQueue().millis();
        departureComplete |= ack.complete() && (leasesExtended || !ack.extendsLeases());
      }
      case SessionMessage.ReportsAck ack -> {
        outbox.acknowledged(ack.number());
        sendReports();
      }
      default -> {}
    }
  }

  private void onWelcome(SimConnection.Endpoint endpoint) {
    if (!established) {
      established = true;
      awaitsAssignments = true;
      lastContactAt = world.eventQueue().millis();
      world.trace().log(host.name(), names -> "opened a session with " + endpoint.peer().name());
      sendHeartbeat(endpoint);
      sendReports();
    }
  }

  private void sendHeartbeat(SimConnection.Endpoint endpoint) {
    if (endpoint == session) {
      long now = world.eventQueue().millis();
      lastContactAt = endpoint.isPeerResponsive() ? now : lastContactAt;
      if (now - lastContactAt > SESSION_TIMEOUT) {
        onDisconnected(endpoint);
        return;
      }
      endpoint.send(new SessionMessage.Heartbeat(0, List.of(), host.engine().error(), 0));
      requestLeases(endpoint);
      process.schedule(HEARTBEAT_INTERVAL, () -> sendHeartbeat(endpoint));
    }
  }

  /**
   * Requests leases for the tasks that need them. A lease is measured from the time of the request
   * on this host's clock.
   */
  private void requestLeases(SimConnection.Endpoint endpoint) {
    List<Id> leasedTasks =
        tasks.entrySet().stream()
            .filter(e -> e.getValue().needsLease())
            .map(e -> e.getKey())
            .toList();
    if (!leasedTasks.isEmpty()) {
      leaseRequestTimes.put(++leaseRequestSequence, host.watchdog().clock());
      endpoint.send(new SessionMessage.LeaseRequest(leaseRequestSequence, leasedTasks));
    }
  }

  private void onLeaseGrant(SessionMessage.LeaseGrant response) {
    @Nullable Long sent = leaseRequestTimes.remove(response.number());
    if (sent == null) {
      return;
    }
    lastConfirmedAt = Math.max(lastConfirmedAt, sent);
    leasesExtended = response.extension() != null;
    for (Id id : response.tasks()) {
      @Nullable AgentTask task = tasks.get(id);
      Duration lease = task == null ? null : task.assigned().spec().isolation().lease();
      if (lease != null) {
        host.watchdog().renew(id, sent + response.durationOf(lease).toMillis());
        world.onLeaseRenewed(id, host.watchdog().trueTime(sent));
        advanceTask(id);
      }
    }
  }

  /**
   * Stops the tasks whose isolation policy does not allow them to keep running without a manager.
   */
  private void stopDisconnectedTasks() {
    for (AgentTask task : List.copyOf(tasks.values())) {
      @Nullable Duration stopAfter = task.assigned().spec().isolation().stopAfter();
      long disconnectedMillis =
          host.watchdog().clock() - Math.max(lastConfirmedAt, task.assignedAt());
      if (stopAfter != null && task.needsLease() && disconnectedMillis > stopAfter.toMillis()) {
        task.markDisconnected();
        advanceTask(task.assigned().id());
      }
    }
    process.schedule(HEARTBEAT_INTERVAL, this::stopDisconnectedTasks);
  }

  private void assigned(Assignments change) {
    if (change.number() <= assignmentSequence) {
      return;
    }
    if (change.number() != assignmentSequence + 1) {
      reconnect();
      return;
    }
    assignmentSequence = change.number();
    if (change.complete()) {
      awaitsAssignments = false;
      adopt();
      List<Id> listed = change.put().stream().map(AssignedTask::id).toList();
      tasks.entrySet().stream()
          .filter(entry -> !listed.contains(entry.getKey()))
          .forEach(entry -> entry.getValue().unassign());
    }
    change.removed().stream()
        .flatMap(id -> Optional.ofNullable(tasks.get(id)).stream())
        .forEach(AgentTask::unassign);
    tasks.forEach((id, task) -> {
      if (task.isUnassigned()) {
        host.uncacheTask(id);
      }
    });
    for (AssignedTask assigned : change.put()) {
      AgentTask task = tasks.computeIfAbsent(assigned.id(), id -> task(assigned));
      task.assign(assigned);
      if (task.needsContainer() && !task.isTerminal()) {
        world.invariants().agentStops().onAssigned(assigned.id());
      }
      if (change.complete()) {
        task.resendStatus();
      }
      // The manager can send a task again before it has learned that the task has terminated.
      if (!task.isTerminal()) {
        host.cacheTask(assigned);
      }
    }
    List.copyOf(tasks.keySet()).forEach(this::advanceTask);
  }

  private void advanceTask(Id id) {
    if (!tasks.containsKey(id) && assignmentSequence > 0) {
      // A previous agent process requested this container, and the engine finished creating it
      // after the assignments arrived.
      adopt().forEach(AgentTask::unassign);
    }
    @Nullable AgentTask task = tasks.get(id);
    if (task != null) {
      task.advance();
      if (task.isCleanedUp()) {
        tasks.remove(id);
      }
      if (task.isCleanedUp() || task.isTerminal()) {
        // A task with the same volumes may have waited for its container.
        List.copyOf(tasks.values()).stream()
            .filter(it -> it.assigned().pinned() || it.assigned().inheritsVolumes())
            .filter(it -> !it.isUnassigned())
            .forEach(AgentTask::advance);
      }
    }
  }

  private void report(Id task, Status status) {
    world.trace().log(host.name(), names -> names.of(task) + " is " + status.state().wireName());
    if (status.state().isTerminal()) {
      host.uncacheTask(task);
    }
    outbox.put(task, status);
    // As in the real agent, reports are sent asynchronously, so two state changes may be merged
    // into one.
    if (!sendScheduled) {
      sendScheduled = true;
      process.schedule(
          0,
          () -> {
            sendScheduled = false;
            sendReports();
          });
    }
  }

  private void sendReports() {
    if (established) {
      outbox.next().ifPresent(this::send);
    }
  }

  private void send(Reports reports) {
    SimConnection.@Nullable Endpoint to = session;
    if (to != null) {
      to.send(reports);
      process.schedule(
          RESEND_INTERVAL,
          () -> {
            if (to == session && outbox.isInFlight(reports.number())) {
              send(outbox.resend());
            }
          });
    }
  }

  boolean hasSession() {
    return established && session != null && session.isPeerResponsive();
  }

  /** Returns whether the image of an update is being pulled. */
  boolean isPulling() {
    return images.isPulling();
  }
}
