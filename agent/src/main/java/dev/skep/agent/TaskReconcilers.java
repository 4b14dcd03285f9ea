package dev.skep.agent;

import dev.skep.agent.AssignmentCache.CachedState;
import dev.skep.agent.fencing.LeaseManager;
import dev.skep.agent.files.PayloadStore;
import dev.skep.agent.lifecycle.HealthCheckRunner;
import dev.skep.agent.lifecycle.TaskLifecycle;
import dev.skep.agent.proxy.ProxyTasks;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ContainerRuntime.Observation;
import dev.skep.agent.runtime.ContainerSummary;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.agent.task.TaskGoal;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import dev.skep.api.wire.agent.SessionMessage.TaskReport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds a reconciler for every task on this node, including unassigned tasks that still need
 * cleanup. A reconciler is woken whenever its task may have changed. No reconciler acts until the
 * desired state is known.
 */
final class TaskReconcilers implements ProxyTasks {
  private static final Logger LOG = LoggerFactory.getLogger(TaskReconcilers.class);

  private final TaskExecutor taskExecutor;
  private final PayloadStore payloads;
  private final LeaseManager leases;
  private final StatusOutbox outbox;
  private final AgentScheduler scheduler;
  private final HealthCheckRunner healthChecks;
  private final Runnable onChanged;
  private final Runnable saveNow;
  private final Map<Id, TaskReconciler> reconcilers = new ConcurrentHashMap<>();
  private final CoalescingTask scanAction;
  private volatile AssignmentSource assignmentSource = AssignmentSource.UNKNOWN;

  /** Whether a full container scan has completed since the last complete assignment set arrived. */
  private volatile boolean scanned;

  /**
   * Whether a new session has not delivered its assignments yet. Its instructions for the volumes
   * arrive first, and have no conditions for a task that the assignments will remove.
   */
  private volatile boolean awaitsAssignments;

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
   * Creates an empty set of reconcilers.
   *
   * @param onChanged called when an assignment or a task status changes
   * @param saveNow called for a status that the next agent process cannot derive from the container
   */
  TaskReconcilers(
      TaskExecutor taskExecutor,
      PayloadStore payloads,
      LeaseManager leases,
      StatusOutbox outbox,
      AgentScheduler scheduler,
      Runnable onChanged,
      Runnable saveNow) {
    this.taskExecutor = taskExecutor;
    this.payloads = payloads;
    this.leases = leases;
    this.outbox = outbox;
    this.scheduler = scheduler;
    this.healthChecks = new HealthCheckRunner(taskExecutor.runtime()::runHealthCheck, scheduler);
    this.onChanged = onChanged;
    this.saveNow = saveNow;
    this.scanAction = scheduler.coalescing(this::scanContainers);
  }

  /** Keeps pinned tasks from starting until the session's complete set of assignments arrives. */
  synchronized void onSessionStart() {
    awaitsAssignments = true;
  }

  /**
   * Applies an assignment message from a manager. A complete set replaces all previous assignments.
   *
   * @return false if the message is out of sequence
   */
  boolean assign(Assignments message) {
    List<TaskReconciler> affected = new ArrayList<>();
    synchronized (this) {
      boolean inSequence =
          assignmentSource == AssignmentSource.MANAGER && message.number() == lastNumber + 1;
      if (!message.complete() && !inSequence) {
        return false;
      }
      if (assignmentSource == AssignmentSource.CACHE) {
        reconcilers.values().forEach(reconciler -> reconciler.record().abandonResume());
      }
      lastNumber = message.number();
      payloads.add(message.payloads());
      scanned &= !message.complete();
      message.put().forEach(task -> affected.add(assignTask(task, message.complete())));
      affected.addAll(unassignRemoved(message));
      payloads.prune(assigned());
      assignmentSource = AssignmentSource.MANAGER;
      awaitsAssignments &= !message.complete();
    }
    // Any task may be waiting for a newly received secret or config, so wake all reconcilers in
    // that
    // case.
    (message.payloads().isEmpty() ? affected : reconcilers.values()).forEach(TaskReconciler::wake);
    if (message.complete()) {
      resync();
    }
    onChanged.run();
    return true;
  }

  private TaskReconciler assignTask(AssignedTask task, boolean resendStatus) {
    // After a full scan, every local container has a reconciler, so a task without a reconciler has
    // no
    // container.
    boolean isNew =
        scanned
            && assignmentSource == AssignmentSource.MANAGER
            && !reconcilers.containsKey(task.id());
    TaskReconciler reconciler = reconciler(ContainerHandle.of(task));
    reconciler.assign(task);
    if (isNew) {
      reconciler.record().markNew();
    }
    if (TaskGoal.of(task.desired()) == TaskGoal.PREPARE) {
      // The desired state never moves backward, so no agent can have started this task.
      reconciler.record().markNoEarlierStart();
    }
    Task.Status lastStatus = reconciler.record().lastStatus();
    if (resendStatus && lastStatus.state().isAfter(TaskState.ASSIGNED)) {
      // The managers may not have this status, because it predates the agent's restart or because
      // they were restored from a backup. The reconciler may already have queued a newer one.
      outbox.putIfAbsent(task.id(), lastStatus);
    }
    return reconciler;
  }

  /**
   * Clears the assignment of every task removed by the message and returns the affected
   * reconcilers.
   */
  private List<TaskReconciler> unassignRemoved(Assignments message) {
    Set<Id> put = message.put().stream().map(AssignedTask::id).collect(Collectors.toSet());
    Set<Id> removed = Set.copyOf(message.removed());
    List<TaskReconciler> unassigned =
        reconcilers.values().stream()
            .filter(reconciler ->
                removed.contains(reconciler.id())
                    || (message.complete() && !put.contains(reconciler.id())))
            .toList();
    for (TaskReconciler reconciler : unassigned) {
      reconciler.assign(null);
      outbox.drop(reconciler.id());
    }
    return unassigned;
  }

  private TaskReconciler reconciler(ContainerHandle handle) {
    return reconcilers.computeIfAbsent(
        handle.task(),
        task ->
            new TaskReconciler(
                handle,
                taskExecutor,
                leases,
                scheduler,
                healthChecks,
                this::anyStopping,
                this::pinnedHoldReason,
                this::report,
                this::removeReconciler));
  }

  private boolean anyStopping() {
    return reconcilers.values().stream()
        .map(TaskReconciler::record)
        .anyMatch(record -> record.hasProcess() && !record.needsContainer());
  }

  /** Until the scan that follows a manager's assignments, any container may be untracked. */
  private boolean isScanPending() {
    return assignmentSource == AssignmentSource.MANAGER && !scanned;
  }

  /**
   * Returns why a pinned task must not start yet, or an empty string. The managers stop the
   * previous writer of its volumes first, but only if they know its task. It can be orphaned, or
   * missing from a restored cluster state.
   */
  private String pinnedHoldReason(AssignedTask task) {
    if (awaitsAssignments || isScanPending()) {
      return "waiting for the node to synchronize its tasks";
    }
    return reconcilers.values().stream()
            .map(TaskReconciler::record)
            .anyMatch(record -> record.isStoppingUserOfVolumes(task))
        ? "waiting for the previous container of its volume to stop"
        : "";
  }

  private void report(Id task, Task.Status status) {
    boolean hasLifecycle =
        record(task)
            .map(TaskRecord::assigned)
            .filter(assigned -> TaskLifecycle.appliesTo(assigned.spec().container()))
            .isPresent();
    if (status.state() == TaskState.COMPLETE || hasLifecycle) {
      saveNow.run();
    }
    outbox.put(task, status);
    onChanged.run();
  }

  /** Drops the reconciler of a task that has been cleaned up, unless the task is assigned. */
  private synchronized void removeReconciler(TaskReconciler reconciler) {
    if (reconciler.record().assigned() == null) {
      reconcilers.remove(reconciler.id(), reconciler);
    }
  }

  /**
   * Loads the cached assignments without acting on them.
   *
   * @param rebooted whether the host has rebooted since they were saved
   */
  synchronized void loadCached(CachedState cached, boolean rebooted) {
    for (AssignedTask task : cached.tasks()) {
      TaskReconciler reconciler = reconciler(ContainerHandle.of(task));
      reconciler.assign(task);
      Optional.ofNullable(cached.statuses().get(task.id()))
          .ifPresent(reconciler.record()::lastStatus);
      if (rebooted) {
        reconciler.record().markRebooted();
      }
      if (!reconciler.record().needsContainer()) {
        reconciler.record().markStopRequested(scheduler.now());
      }
      if (reconciler.record().shouldRun()) {
        // Track the existing lease, so that it is renewed as soon as a manager is reachable.
        leases.track(task, false);
      }
    }
  }

  /** See {@link Agent#checkCachedTasks}. */
  void checkCachedTasks() {
    if (hasDesiredState()) {
      return;
    }
    // The outcome of one-time work depends on whether the managers have asked it to stop.
    List<TaskReconciler> running =
        reconcilers.values().stream()
            .filter(reconciler -> reconciler.record().isRunningService())
            .toList();
    try {
      Map<Id, ContainerSummary> containers = running.isEmpty() ? Map.of() : taskExecutor.list();
      for (TaskReconciler reconciler : running) {
        @Nullable ContainerSummary listed = containers.get(reconciler.id());
        if (listed == null || listed.phase() == ContainerSummary.Phase.EXITED) {
          checkCachedTask(reconciler);
        }
      }
    } catch (RuntimeFailure e) {
      taskExecutor.recordFailure(e);
    }
  }

  private void checkCachedTask(TaskReconciler reconciler) throws RuntimeFailure {
    Observation found = reconciler.observe();
    // The lock keeps the reconcilers inactive, and is not held while the engine responds.
    synchronized (this) {
      if (!hasDesiredState() && !(found.container() instanceof ObservedContainer.Running)) {
        reconciler.recordTermination(found);
      }
    }
  }

  /** See {@link Agent#terminatedTasks}. */
  List<TaskReport> terminatedTasks() {
    List<TaskReport> terminated = new ArrayList<>();
    for (TaskReconciler reconciler : reconcilers.values()) {
      @Nullable AssignedTask task = reconciler.record().assigned();
      Task.Status status = reconciler.record().lastStatus();
      if (task != null && task.desired() == TaskState.RUNNING && status.state().isTerminal()) {
        terminated.add(new TaskReport(task.id(), status));
      }
    }
    return terminated.stream().limit(Reports.MAX_REPORTS).toList();
  }

  /**
   * Activates the cached assignments, unless a manager has already sent assignments. Only the
   * interrupted tasks that are not pinned start again, and only one in each slot.
   *
   * @return true if the cached assignments were activated
   */
  synchronized boolean continueOffline() {
    if (hasDesiredState()) {
      return false;
    }
    assignmentSource = AssignmentSource.CACHE;
    // A slot has two tasks while one replaces the other. The one that was running is preferred.
    List<TaskRecord> records =
        reconcilers.values().stream()
            .map(TaskReconciler::record)
            .sorted(
                Comparator.comparing(
                    record -> TaskState.RUNNING.isAfter(record.lastStatus().state())))
            .toList();
    Set<Map.Entry<Id, Integer>> resumedSlots = new HashSet<>();
    for (TaskRecord record : records) {
      @Nullable AssignedTask task = record.assigned();
      if (task != null
          && record.canResume()
          && !record.isPinned()
          && resumedSlots.add(Map.entry(task.service(), task.slot()))) {
        record.resume();
      } else {
        record.markUnconfirmed();
      }
    }
    return true;
  }

  /**
   * Returns the sorted names of the interrupted tasks that wait for a manager because they are
   * pinned.
   */
  synchronized List<String> waitingPinnedTasks() {
    return waitingPinned().stream()
        .map(reconciler -> reconciler.record().handle().name())
        .sorted()
        .toList();
  }

  private List<TaskReconciler> waitingPinned() {
    return assignmentSource != AssignmentSource.CACHE
        ? List.of()
        : reconcilers.values().stream()
            .filter(reconciler -> reconciler.record().isPinned() && reconciler.record().canResume())
            .toList();
  }

  /** Starts the {@link #waitingPinnedTasks}, and returns their names. */
  List<String> startPinnedTasks() {
    List<String> names;
    synchronized (this) {
      awaitsAssignments = false;
      names = waitingPinnedTasks();
      for (TaskReconciler reconciler : waitingPinned()) {
        reconciler.record().resume();
        outbox.drop(reconciler.id());
      }
    }
    wakeAll();
    return names;
  }

  /** Returns whether the desired state is known, from either a manager or the cache. */
  boolean hasDesiredState() {
    return assignmentSource != AssignmentSource.UNKNOWN;
  }

  /**
   * Wakes all reconcilers, because a dependency that any task may be waiting for has become
   * available.
   */
  void wakeAll() {
    if (hasDesiredState()) {
      reconcilers.values().forEach(TaskReconciler::wake);
    }
  }

  /** Handles a change to a task's container. */
  void onContainerChanged(Id task) {
    notifyReconciler(task, TaskReconciler::onContainerChanged);
  }

  /** Handles the start of a task's container. */
  void onContainerStarted(Id task) {
    notifyReconciler(task, TaskReconciler::onContainerStarted);
  }

  /** Handles a signal that was sent to a task's container. */
  void onContainerSignaled(Id task) {
    notifyReconciler(task, reconciler -> reconciler.record().onSignalEvent(scheduler.now()));
  }

  /** Handles a kill for lack of memory, and passes the task to the listener if it is assigned. */
  void onOutOfMemory(Id task, Consumer<AssignedTask> listener) {
    notifyReconciler(
        task,
        reconciler -> {
          Optional.ofNullable(reconciler.record().assigned()).ifPresent(listener);
          reconciler.onOutOfMemory();
        });
  }

  /** Wakes a task's reconciler because an input other than its container has changed. */
  void wake(Id task) {
    notifyReconciler(task, TaskReconciler::wake);
  }

  @Override
  public OptionalInt pid(Id task) {
    return record(task).map(TaskRecord::runningPid).orElse(OptionalInt.empty());
  }

  @Override
  public void setUnresponsive(Id task, boolean unresponsive) {
    notifyReconciler(task, reconciler -> reconciler.reportUnresponsive(unresponsive));
  }

  @Override
  public void kill(Id task, String reason) {
    notifyReconciler(
        task,
        reconciler -> {
          // Managers that have committed the task's latest status can also replace the task.
          if (!reconciler.record().shouldRun() || outbox.isCommitted(task)) {
            reconciler.record().markHung(reason);
            reconciler.wake();
          }
        });
  }

  private void notifyReconciler(Id task, Consumer<TaskReconciler> notification) {
    @Nullable TaskReconciler reconciler = reconcilers.get(task);
    if (reconciler != null && hasDesiredState()) {
      notification.accept(reconciler);
    }
  }

  /**
   * Wakes the reconcilers of tasks whose leases have expired. Expiry does not generate an event, so
   * it must be polled.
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
      reconcilers.values().stream()
          .filter(reconciler -> reconciler.record().hasProcess())
          .forEach(TaskReconciler::onContainerChanged);
    }
    resync();
  }

  /** Requests a full container scan to detect changes that the reconcilers have not observed. */
  void resync() {
    scanAction.request();
  }

  private void scanContainers() {
    if (scheduler.isStopped() || !hasDesiredState()) {
      return;
    }
    boolean awaited = isScanPending();
    try {
      findOutdatedReconcilers(taskExecutor.list()).forEach(TaskReconciler::onContainerChanged);
      if (awaited) {
        reconcilers.values().stream()
            .filter(reconciler -> reconciler.record().isPinned())
            .forEach(TaskReconciler::wake);
      }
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
   * Returns the reconcilers whose last observed container state is out of date. Creates and
   * includes reconcilers for untracked containers.
   */
  private synchronized List<TaskReconciler> findOutdatedReconcilers(
      Map<Id, ContainerSummary> containers) {
    if (assignmentSource == AssignmentSource.MANAGER) {
      containers.values().forEach(summary -> reconciler(summary.handle()));
      scanned = true;
    }
    return reconcilers.values().stream()
        .filter(reconciler -> reconciler.record().differsFrom(containers.get(reconciler.id())))
        .toList();
  }

  /** Returns whether no tasks are assigned and the last scan found no leftover containers. */
  boolean isIdle() {
    return scanned && reconcilers.isEmpty();
  }

  /** Returns the state of a task, or empty if the agent does not track it. */
  Optional<TaskRecord> record(Id task) {
    return Optional.ofNullable(reconcilers.get(task)).map(TaskReconciler::record);
  }

  /** Returns the assigned tasks. */
  List<AssignedTask> assigned() {
    return reconcilers.values().stream()
        .flatMap(reconciler -> Optional.ofNullable(reconciler.record().assigned()).stream())
        .toList();
  }

  /** Returns the latest status of each assigned task. Tasks that have no status yet are omitted. */
  Map<Id, Task.Status> statuses() {
    Map<Id, Task.Status> statuses = new HashMap<>();
    for (TaskReconciler reconciler : reconcilers.values()) {
      Task.Status status = reconciler.record().lastStatus();
      if (reconciler.record().assigned() != null && status.state().isAfter(TaskState.ASSIGNED)) {
        statuses.put(reconciler.id(), status);
      }
    }
    return statuses;
  }
}
