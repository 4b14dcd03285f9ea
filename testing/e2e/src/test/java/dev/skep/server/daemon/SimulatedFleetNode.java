package dev.skep.server.daemon;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.ContainerStatus;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.NetworkEdit;
import dev.skep.api.wire.agent.NetworkStateLine;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.agent.SessionMessage.Heartbeat;
import dev.skep.api.wire.agent.SessionMessage.Networks;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import dev.skep.api.wire.agent.SessionMessage.TaskReport;
import dev.skep.api.wire.codec.NetworkSegments;
import dev.skep.server.cluster.dispatcher.client.SessionAgent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * A simulated node without a Docker Engine. Assigned tasks run immediately, and the node reports
 * their status like a real agent until a manager commits it. Not thread-safe: an instance belongs
 * to one session, which calls it from a single thread.
 */
final class SimulatedFleetNode implements SessionAgent {
  private static final int CONTAINER_DIGITS = 64;

  private final Node.Description description;
  private final AtomicLong running;
  private final Map<Id, TaskState> currentStates = new LinkedHashMap<>();
  private final Map<Id, TaskState> pendingReports = new LinkedHashMap<>();
  private final List<TaskReport> sent = new ArrayList<>();
  private final AtomicLong taskChanges;
  private long lastAssignments;
  private long lastNetworks;
  private long lastReports;
  private long networkRevision;
  private volatile boolean hasNetworks;
  private final SharedLines shared;
  private List<NetworkStateLine> lines = List.of();
  private Map<String, List<NetworkStateLine>> segments = Map.of();

  /** Lets all nodes share equal network state lines and their digests. Thread-safe. */
  static final class SharedLines {
    private final Map<NetworkStateLine, NetworkStateLine> lines = new ConcurrentHashMap<>();
    private final NetworkSegments segments = new NetworkSegments();

    NetworkEdit intern(NetworkEdit edit) {
      return new NetworkEdit(
          edit.keep(),
          edit.drop(),
          edit.add().stream()
              .map(line -> lines.computeIfAbsent(line, Function.identity()))
              .toList());
    }

    synchronized Map<String, List<NetworkStateLine>> split(List<NetworkStateLine> state) {
      return segments.split(state);
    }
  }

  /**
   * Creates a simulated node.
   *
   * @param running the counter, shared by all nodes, of tasks that the managers have acknowledged
   *     as running
   * @param taskChanges the counter, shared by all nodes, of tasks that were started or stopped
   */
  SimulatedFleetNode(
      Node.Description description,
      AtomicLong running,
      AtomicLong taskChanges,
      SharedLines shared) {
    this.shared = shared;
    this.taskChanges = taskChanges;
    this.description = description;
    this.running = running;
  }

  @Override
  public Node.Description describe() {
    return description;
  }

  @Override
  public void onSessionStart() {
    lastAssignments = 0;
    lastNetworks = 0;
    lastReports = 0;
    hasNetworks = false;
    sent.forEach(report -> pendingReports.putIfAbsent(report.task(), report.status().state()));
    sent.clear();
  }

  @Override
  public List<String> networkSegments() {
    if (segments.isEmpty()) {
      segments = shared.split(lines);
    }
    return List.copyOf(segments.keySet());
  }

  @Override
  public boolean applyNetworks(Networks change) {
    if (change.number() == 1) {
      lines = change.reusedSegments().stream().map(segments::get).flatMap(List::stream).toList();
    }
    if (!change.edits().isEmpty()) {
      lines = NetworkEdit.apply(lines, change.edits().stream().map(shared::intern).toList());
    }
    segments = Map.of();
    networkRevision = Math.max(networkRevision, change.revision());
    hasNetworks |= change.revision() > 0;
    return change.number() == ++lastNetworks;
  }

  /** Returns whether the current session has delivered the network state. Thread-safe. */
  boolean hasNetworks() {
    return hasNetworks;
  }

  /** Forgets that the network state was delivered. Thread-safe. */
  void forgetNetworks() {
    hasNetworks = false;
  }

  @Override
  public Heartbeat heartbeat() {
    return new Heartbeat(networkRevision);
  }

  @Override
  public boolean assign(Assignments assignments) {
    if (assignments.number() != ++lastAssignments) {
      return false;
    }
    assignments.put().forEach(this::applyAssignment);
    assignments.removed().forEach(currentStates::remove);
    return true;
  }

  private void applyAssignment(AssignedTask task) {
    TaskState goal =
        task.desired().isAfter(TaskState.RUNNING) ? TaskState.SHUTDOWN : TaskState.RUNNING;
    if (currentStates.put(task.id(), goal) != goal) {
      taskChanges.incrementAndGet();
      pendingReports.put(task.id(), goal);
    }
  }

  @Override
  public Optional<Reports> nextReports() {
    if (pendingReports.isEmpty()) {
      return Optional.empty();
    }
    Iterator<Map.Entry<Id, TaskState>> next = pendingReports.entrySet().iterator();
    while (next.hasNext() && sent.size() < Reports.MAX_REPORTS) {
      Map.Entry<Id, TaskState> entry = next.next();
      sent.add(new TaskReport(entry.getKey(), status(entry.getKey(), entry.getValue())));
      next.remove();
    }
    return Optional.of(new Reports(++lastReports, sent));
  }

  /** Returns a task status of realistic size. */
  private static Task.Status status(Id task, TaskState state) {
    String half = "%016x%016x".formatted(task.high(), task.low());
    String container = (half + half).substring(0, CONTAINER_DIGITS);
    int process = state == TaskState.RUNNING ? 1 + (int) (task.low() & Short.MAX_VALUE) : 0;
    String message = state == TaskState.RUNNING ? "started" : "shutdown";
    return new Task.Status(
        state,
        Instant.EPOCH,
        message,
        "",
        new ContainerStatus(container, process, 0),
        List.of(),
        null,
        null);
  }

  @Override
  public List<SessionMessage> pendingRequests(boolean due) {
    return List.of();
  }

  @Override
  public void onResponse(SessionMessage response) {
    if (!(response instanceof SessionMessage.RequestedPulls
        || response instanceof SessionMessage.AssignedVolumes
        || response instanceof SessionMessage.AssignedHooks
        || response instanceof SessionMessage.HostPathRequest
        || response instanceof SessionMessage.LaggingNodes)) {
      throw new IllegalStateException("unexpected response");
    }
  }

  /**
   * The acknowledgment covers all sent reports, because a session has only one message in flight at
   * a time.
   */
  @Override
  public void onAcknowledged(long number) {
    running.addAndGet(
        sent.stream().filter(report -> report.status().state() == TaskState.RUNNING).count());
    sent.clear();
  }
}
