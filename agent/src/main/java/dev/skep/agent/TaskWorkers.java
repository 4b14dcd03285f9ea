package dev.skep.agent;

import dev.skep.agent.AssignmentCache.CachedState;
import dev.skep.agent.fencing.LeaseManager;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ContainerSummary;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.TaskGoal;
import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds a worker for every task on this node, including unassigned tasks that still need cleanup. A
 * worker is woken whenever its task may have changed. No worker acts until the desired state is
 * known.
 */
final class TaskWorkers {
  private static final Logger LOG = LoggerFactory.getLogger(TaskWorkers.class);

  private final TaskExecutor taskExecutor;
  private final PayloadStore payloads;
  private final LeaseManager leases;
  private final StatusOutbox outbox;
  private final AgentScheduler scheduler;
  private final HealthCheckRunner healthChecks;
  private final Runnable onChanged;
  private final Map<Id, TaskWorker> workers = new ConcurrentHashMap<>();
  private final CoalescingTask scanJob;
  private volatile AssignmentSource assignmentSource = AssignmentSource.UNKNOWN;

  /** Whether a full container scan has completed since the last complete assignment set arrived. */
  private volatile boolean scanned;

  private long lastNumber;

  /** The source of the current assignments. */
  private enum AssignmentSource {
    UNKNOWN,
    /** The assignments come from the cache. Unassigned containers are left alone. */
    CACHE,
    /** The assignments come from a manager. Unassigned containers may be removed. */
    MANAGER
  }

  /**
   * Creates an empty set of workers.
   *
   * @param onChanged called when an assignment or a task status changes
   */
  TaskWorkers(
      TaskExecutor taskExecutor,
      PayloadStore payloads,
      LeaseManager leases,
      StatusOutbox outbox,
      AgentScheduler scheduler,
      Runnable onChanged) {
    this.taskExecutor = taskExecutor;
    this.payloads = payloads;
    this.leases = leases;
    this.outbox = outbox;
    this.scheduler = scheduler;
    this.healthChecks = new HealthCheckRunner(taskExecutor.runtime()::runHealthCheck, scheduler);
    this.onChanged = onChanged;
    this.scanJob = scheduler.newJob(this::scanContainers);
  }

  /**
   * Applies an assignment message from a manager. A complete set replaces all previous assignments.
   *
   * @return false if the message is out of sequence
   */
  boolean assign(Assignments message) {
    List<TaskWorker> affected = new ArrayList<>();
    synchronized (this) {
      boolean inSequence =
          assignmentSource == AssignmentSource.MANAGER && message.number() == lastNumber + 1;
      if (!message.complete() && !inSequence) {
        return false;
      }
      lastNumber = message.number();
      payloads.add(message.payloads());
      scanned &= !message.complete();
      message.put().forEach(task -> affected.add(assignTask(task, message.complete())));
      affected.addAll(unassignRemoved(message));
      payloads.prune(assigned());
      assignmentSource = AssignmentSource.MANAGER;
    }
    // Any task may be waiting for a newly received secret or config, so wake all workers in that
    // case.
    (message.payloads().isEmpty() ? affected : workers.values()).forEach(TaskWorker::wake);
    if (message.complete()) {
      resync();
    }
    onChanged.run();
    return true;
  }

  private TaskWorker assignTask(AssignedTask task, boolean resendStatus) {
    // After a full scan, every local container has a worker, so a task without a worker has no
    // container.
    boolean isNew =
        scanned && assignmentSource == AssignmentSource.MANAGER && !workers.containsKey(task.id());
    TaskWorker worker = worker(ContainerHandle.of(task));
    worker.assign(task);
    if (isNew) {
      worker.record().markNew();
    }
    if (TaskGoal.of(task.desired()) == TaskGoal.PREPARE) {
      // The desired state never moves backward, so no agent can have started this task.
      worker.record().markNoEarlierStart();
    }
    Task.Status lastStatus = worker.record().lastStatus();
    if (resendStatus && lastStatus.state().isAfter(TaskState.ASSIGNED)) {
      // The managers may not have this status, because it predates the agent's restart or because
      // they were restored from a backup. The worker may already have queued a newer one.
      outbox.putIfAbsent(task.id(), lastStatus);
    }
    return worker;
  }

  /**
   * Clears the assignment of every task removed by the message and returns the affected workers.
   */
  private List<TaskWorker> unassignRemoved(Assignments message) {
    Set<Id> put = message.put().stream().map(AssignedTask::id).collect(Collectors.toSet());
    Set<Id> removed = Set.copyOf(message.removed());
    List<TaskWorker> unassigned =
        workers.values().stream()
            .filter(worker ->
                removed.contains(worker.id()) || (message.complete() && !put.contains(worker.id())))
            .toList();
    for (TaskWorker worker : unassigned) {
      worker.assign(null);
      outbox.drop(worker.id());
    }
    return unassigned;
  }

  private TaskWorker worker(ContainerHandle handle) {
    return workers.computeIfAbsent(
        handle.task(),
        task ->
            new TaskWorker(
                handle,
                taskExecutor,
                leases,
                scheduler,
                healthChecks,
                this::anyStopping,
                this::report,
                this::removeWorker));
  }

  private boolean anyStopping() {
    return workers.values().stream()
        .map(TaskWorker::record)
        .anyMatch(record -> record.hasProcess() && !record.needsContainer());
  }

  private void report(Id task, Task.Status status) {
    outbox.put(task, status);
    onChanged.run();
  }

  /** Drops the worker of a task that has been cleaned up, unless the task is assigned. */
  private synchronized void removeWorker(TaskWorker worker) {
    if (worker.record().assigned() == null) {
      workers.remove(worker.id(), worker);
    }
  }

  /** Loads the cached assignments without acting on them. */
  synchronized void loadCached(CachedState cached) {
    for (AssignedTask task : cached.tasks()) {
      TaskWorker worker = worker(ContainerHandle.of(task));
      worker.assign(task);
      Optional.ofNullable(cached.statuses().get(task.id())).ifPresent(worker.record()::lastStatus);
      if (!worker.record().needsContainer()) {
        worker.record().markStopRequested(scheduler.now());
      }
      if (worker.record().shouldRun()) {
        // Track the existing lease, so that it is renewed as soon as a manager is reachable.
        leases.track(task, false);
      }
    }
  }

  /**
   * Activates the cached assignments, unless a manager has already sent assignments. Containers are
   * started only after a reboot. Otherwise, the tasks that were running are still running.
   *
   * @param rebooted whether the host has rebooted since the cache was saved
   * @return true if the cached assignments were activated
   */
  synchronized boolean continueOffline(boolean rebooted) {
    if (hasDesiredState()) {
      return false;
    }
    assignmentSource = AssignmentSource.CACHE;
    for (TaskWorker worker : workers.values()) {
      if (rebooted) {
        worker.record().interrupt();
      } else {
        worker.record().markUnconfirmed();
      }
    }
    return true;
  }

  /** Returns whether the desired state is known, from either a manager or the cache. */
  boolean hasDesiredState() {
    return assignmentSource != AssignmentSource.UNKNOWN;
  }

  /**
   * Wakes all workers, because a dependency that any task may be waiting for has become available.
   */
  void wakeAll() {
    if (hasDesiredState()) {
      workers.values().forEach(TaskWorker::wake);
    }
  }

  /** Handles a change to a task's container. */
  void onContainerChanged(Id task) {
    notifyWorker(task, TaskWorker::onContainerChanged);
  }

  /** Handles the start of a task's container. */
  void onContainerStarted(Id task) {
    notifyWorker(task, TaskWorker::onContainerStarted);
  }

  /** Wakes a task's worker because an input other than its container has changed. */
  void wake(Id task) {
    notifyWorker(task, TaskWorker::wake);
  }

  private void notifyWorker(Id task, Consumer<TaskWorker> notification) {
    @Nullable TaskWorker worker = workers.get(task);
    if (worker != null && hasDesiredState()) {
      notification.accept(worker);
    }
  }

  /**
   * Wakes the workers of tasks whose leases have expired. Expiry does not generate an event, so it
   * must be polled.
   */
  void checkLeases() {
    leases.trackedTasks().stream().filter(leases::isFenced).forEach(task -> wake(task.id()));
  }

  /**
   * Inspects every running container again, because events may have been lost. The container list
   * is not sufficient, because it does not show that a container was restarted with a new process
   * and different ports.
   */
  void reinspectAll() {
    if (hasDesiredState()) {
      workers.values().stream()
          .filter(worker -> worker.record().hasProcess())
          .forEach(TaskWorker::onContainerChanged);
    }
    resync();
  }

  /** Requests a full container scan to detect changes that the workers have not observed. */
  void resync() {
    scanJob.request();
  }

  private void scanContainers() {
    if (scheduler.isStopped() || !hasDesiredState()) {
      return;
    }
    try {
      findOutdatedWorkers(taskExecutor.list()).forEach(TaskWorker::onContainerChanged);
    } catch (RuntimeFailure e) {
      taskExecutor.recordFailure(e);
    } catch (RuntimeException e) {
      // The runtime is closed when the agent stops, so errors are expected at that point.
      if (!scheduler.isStopped()) {
        LOG.error("internal agent error while scanning containers", e);
      }
    }
  }

  /**
   * Returns the workers whose last observed container state is out of date. Creates and includes
   * workers for untracked containers.
   */
  private synchronized List<TaskWorker> findOutdatedWorkers(Map<Id, ContainerSummary> containers) {
    if (assignmentSource == AssignmentSource.MANAGER) {
      containers.values().forEach(summary -> worker(summary.handle()));
      scanned = true;
    }
    return workers.values().stream()
        .filter(worker -> worker.record().differsFrom(containers.get(worker.id())))
        .toList();
  }

  /** Returns whether no tasks are assigned and the last scan found no leftover containers. */
  boolean isIdle() {
    return scanned && workers.isEmpty();
  }

  /** Returns the assigned tasks. */
  List<AssignedTask> assigned() {
    return workers.values().stream()
        .flatMap(worker -> Optional.ofNullable(worker.record().assigned()).stream())
        .toList();
  }

  /** Returns the latest status of each assigned task. Tasks that have no status yet are omitted. */
  Map<Id, Task.Status> statuses() {
    Map<Id, Task.Status> statuses = new HashMap<>();
    for (TaskWorker worker : workers.values()) {
      Task.Status status = worker.record().lastStatus();
      if (worker.record().assigned() != null && status.state().isAfter(TaskState.ASSIGNED)) {
        statuses.put(worker.id(), status);
      }
    }
    return statuses;
  }
}
