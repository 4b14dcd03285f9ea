package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus.ImagePull;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.OwnedVolumes;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.AssignedVolume;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.controllers.volume.VolumeAssignments;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The leader's side of one agent session. It sends the full set of assignments first and
 * incremental updates afterward.
 */
final class DispatcherSession {
  private static final long MAX_SEND_DELAY = 100;

  private final SimWorld world;
  private final FaultyStore store;
  private final SimProcess process;
  private final SimConnection.Endpoint connection;
  private final Id node;
  private final TreeSet<Id> changedTasks = new TreeSet<>();
  private final TreeSet<Id> sent = new TreeSet<>();
  private List<AssignedTask> sentPulls = List.of();
  private @Nullable List<AssignedVolume> sentVolumes;
  private long sequence;
  private boolean sendScheduled;
  private boolean ended;

  DispatcherSession(
      SimWorld world,
      FaultyStore store,
      SimProcess process,
      SimConnection.Endpoint connection,
      Id node) {
    this.world = world;
    this.store = store;
    this.process = process;
    this.connection = connection;
    this.node = node;
  }

  Id node() {
    return node;
  }

  void welcome(Cluster.Spec spec) {
    connection.send(
        new SessionMessage.Welcome(
            spec.heartbeatPeriod(), spec.lease(), List.of(), null, 0, FeatureLevel.INITIAL, ""));
    sendAllIfDue();
  }

  /** Sends the complete assignments, unless they have been sent or must wait. */
  void sendAllIfDue() {
    if (sequence > 0 || VolumeAssignments.awaitsInventory(store.state(), node)) {
      return;
    }
    sequence++;
    List<AssignedTask> all = assigned(store.state(), node);
    all.forEach(task -> sent.add(task.id()));
    sendVolumesIfChanged();
    connection.send(new Assignments(sequence, true, all, List.of(), List.of()));
    sendPulls(requestedPulls());
  }

  void sendVolumesIfChanged() {
    List<AssignedVolume> volumes = VolumeAssignments.of(store.state(), node);
    if (sequence > 0 && !volumes.equals(sentVolumes)) {
      sentVolumes = volumes;
      connection.send(new SessionMessage.AssignedVolumes(volumes));
    }
  }

  void sendPullsIfChanged() {
    List<AssignedTask> templates = requestedPulls();
    if (sequence > 0 && !templates.equals(sentPulls)) {
      sendPulls(templates);
    }
  }

  private void sendPulls(List<AssignedTask> templates) {
    sentPulls = templates;
    connection.send(new SessionMessage.RequestedPulls(templates, List.of()));
  }

  private List<AssignedTask> requestedPulls() {
    ClusterState state = store.state();
    List<AssignedTask> templates = new ArrayList<>();
    for (Service service : state.services().toList()) {
      @Nullable ImagePull pull = service.update() == null ? null : service.update().pull();
      if (pull != null && pull.nodes().contains(node)) {
        Task task = Task.pending(pull.id(), service.id(), service.revision(), 0, TaskState.READY);
        assigned(state, node, task.withNode(node)).ifPresent(templates::add);
      }
    }
    for (VolumeMoves.Pull pull : VolumeMoves.allPulls(state, node)) {
      Task task =
          Task.pending(
              pull.id(), pull.service().id(), pull.service().revision(), 0, TaskState.READY);
      assigned(state, node, task.withNode(node)).ifPresent(templates::add);
    }
    templates.sort(Comparator.comparing(AssignedTask::id));
    return templates;
  }

  void acknowledge(long report) {
    connection.send(new SessionMessage.ReportsAck(report));
  }

  void respond(SessionMessage response) {
    if (!ended) {
      connection.send(response);
    }
  }

  /** Marks one of the node's tasks as changed. Its latest state is sent after a short delay. */
  void markChanged(Id task) {
    changedTasks.add(task);
    if (!sendScheduled) {
      sendScheduled = true;
      process.schedule(world.latencyRandom().between(1, MAX_SEND_DELAY), this::sendChanges);
    }
  }

  private void sendChanges() {
    sendScheduled = false;
    if (ended || sequence == 0) {
      return;
    }
    List<AssignedTask> put = new ArrayList<>();
    List<Id> removed = new ArrayList<>();
    for (Id id : changedTasks) {
      Optional<AssignedTask> task =
          store.state().task(id).flatMap(t -> assigned(store.state(), node, t));
      if (task.isPresent()) {
        put.add(task.get());
        sent.add(id);
      } else if (sent.remove(id)) {
        removed.add(id);
      }
    }
    changedTasks.clear();
    sendVolumesIfChanged();
    connection.send(new Assignments(++sequence, false, put, removed, List.of()));
  }

  void end() {
    ended = true;
    connection.close();
  }

  private static List<AssignedTask> assigned(ClusterState state, Id node) {
    return state
        .tasksOnNode(node)
        .flatMap(task -> assigned(state, node, task).stream())
        .sorted(Comparator.comparing(AssignedTask::id))
        .toList();
  }

  private static Optional<AssignedTask> assigned(ClusterState state, Id node, Task task) {
    if (!node.equals(task.node())) {
      return Optional.empty();
    }
    return state
        .serviceRevision(task.revision())
        .map(revision -> {
          ServiceSpec spec = revision.spec();
          return new AssignedTask(
                  task.id(),
                  task.service(),
                  spec.name(),
                  spec.labels(),
                  task.slot(),
                  node,
                  desired(task),
                  OwnedVolumes.labeled(state, spec),
                  spec.endpoint().ports().stream()
                      .filter(port -> port.mode() == PublishMode.HOST)
                      .toList(),
                  List.of(),
                  List.of(),
                  OneTimeWork.isPerformedBy(state, task.service()),
                  VolumeUse.isPinned(state, task),
                  task.state() == TaskState.RUNNING)
              .withSlotStorage(AssignedTask.SlotStorage.of(state, task, spec));
        });
  }

  /**
   * Returns the desired state to send to the agent. A terminated task must never run again, even on
   * a host that has no record of its termination.
   */
  private static TaskState desired(Task task) {
    boolean terminated = task.state().isTerminal() && TaskState.SHUTDOWN.isAfter(task.desired());
    return terminated ? TaskState.SHUTDOWN : task.desired();
  }
}
