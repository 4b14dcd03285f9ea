package dev.skep.agent;

import dev.skep.agent.fencing.LeaseManager;
import dev.skep.agent.fencing.LeaseStatus;
import dev.skep.agent.lifecycle.HealthCheckRunner;
import dev.skep.agent.lifecycle.TaskLifecycle;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ContainerRuntime.Observation;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.LifecycleStatus;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.agent.task.PullDecision;
import dev.skep.agent.task.TaskAction;
import dev.skep.agent.task.TaskContext;
import dev.skep.agent.task.TaskContext.Failure;
import dev.skep.agent.task.TaskStateMachine;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.StatusCause;
import dev.skep.api.util.Backoff;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SlotMounts;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives one task toward its desired state. In a loop, it observes the container, gets the next
 * action from {@link TaskStateMachine} and executes it. {@link #wake} may be called from any thread
 * at any time, but only one thread runs the loop at a time.
 */
final class TaskReconciler {
  private static final Logger LOG = LoggerFactory.getLogger(TaskReconciler.class);

  /**
   * Maximum number of steps in one reconciliation. A task's whole lifecycle needs far fewer, so
   * exceeding this limit means that the task is not converging.
   */
  private static final int MAX_STEPS = 64;

  /** Limits the pulls for a task whose image is missing again when its container is created. */
  private static final int MAX_PULLS = 3;

  private static final Backoff RETRY_BACKOFF =
      new Backoff(Duration.ofMillis(500), Duration.ofSeconds(15));

  /**
   * Delay before an intermediate task state is reported. Most startup states end within this delay
   * and are never reported.
   */
  private static final Duration REPORT_DELAY = Duration.ofMillis(500);

  /** Minimum interval between reports of kills for lack of memory. Each report is a Raft commit. */
  private static final Duration OOM_REPORT_INTERVAL = Duration.ofSeconds(10);

  private final Id id;
  private final TaskRecord record;
  private final TaskExecutor taskExecutor;
  private final LeaseManager leases;
  private final AgentScheduler scheduler;
  private final BiConsumer<Id, Task.Status> report;
  private final Consumer<TaskReconciler> onFinished;
  private final CoalescingTask reconcileAction;
  private final StartupProbe startupProbe;
  private final TaskLifecycle lifecycle;
  private final RemovalDelay removalDelay;
  private final ForeignWriterWait foreignWriters;
  private final Function<AssignedTask, String> pinnedHoldReason;

  /** Lock held while a report is sent, to keep reports in order. */
  private final Object reportLock = new Object();

  /** The status that has not been reported yet. Guarded by {@link #reportLock}. */
  private Task.@Nullable Status pendingStatus;

  /** The task's {@link AssignedTask#queueOwner}. It is kept for the removal of the container. */
  private volatile String queueOwner = "";

  // The following fields are guarded by this object's monitor.
  private @Nullable Instant nextWakeup;
  private @Nullable Thread pullThread;
  private int failedAttempts;
  private boolean oomReportScheduled;

  /**
   * Creates a reconciler for the task that owns the given container. The task has no assignment
   * yet.
   *
   * @param anyStopping returns whether a container on the node should stop but is still running
   * @param pinnedHoldReason returns why a pinned task must not start yet, or an empty string
   * @param report receives the task's status changes
   * @param onFinished called when an unassigned task has been completely cleaned up
   */
  TaskReconciler(
      ContainerHandle handle,
      TaskExecutor taskExecutor,
      LeaseManager leases,
      AgentScheduler scheduler,
      HealthCheckRunner healthChecks,
      BooleanSupplier anyStopping,
      Function<AssignedTask, String> pinnedHoldReason,
      BiConsumer<Id, Task.Status> report,
      Consumer<TaskReconciler> onFinished) {
    this.id = handle.task();
    this.record = new TaskRecord(handle);
    this.taskExecutor = taskExecutor;
    this.leases = leases;
    this.scheduler = scheduler;
    this.pinnedHoldReason = pinnedHoldReason;
    this.report = report;
    this.onFinished = onFinished;
    this.reconcileAction = scheduler.coalescing(this::reconcile);
    this.startupProbe = new StartupProbe(record, healthChecks, scheduler, this::onContainerChanged);
    this.lifecycle =
        new TaskLifecycle(
            taskExecutor.runtime(), healthChecks, scheduler, this::onContainerChanged);
    this.removalDelay = new RemovalDelay(anyStopping, scheduler, this::wake);
    this.foreignWriters = new ForeignWriterWait(taskExecutor.runtime(), scheduler);
  }

  Id id() {
    return id;
  }

  TaskRecord record() {
    return record;
  }

  /** Sets the task's assignment. Null means that the task is no longer assigned. */
  synchronized void assign(@Nullable AssignedTask task) {
    record.assign(task);
    if (task != null) {
      queueOwner = task.queueOwner();
    }
    // Cancel a running pull, which could otherwise delay the task's shutdown by minutes.
    if (pullThread != null && !record.needsImage()) {
      pullThread.interrupt();
    }
  }

  /**
   * Inspects the container again and reconciles the task, because the container may have changed.
   */
  void onContainerChanged() {
    record.invalidateObservation();
    wake();
  }

  /** Handles a start event for the task's container. */
  void onContainerStarted() {
    if (record.onStartEvent()) {
      wake();
    }
  }

  /** Reports a kill for lack of memory, together with later ones if they are frequent. */
  void onOutOfMemory() {
    synchronized (this) {
      record.onOomKill();
      if (oomReportScheduled) {
        return;
      }
    }
    reportOomKills();
  }

  private void reportOomKills() {
    synchronized (this) {
      oomReportScheduled = record.publishOomKills();
      if (!oomReportScheduled) {
        return;
      }
    }
    scheduler.schedule(OOM_REPORT_INTERVAL, this::reportOomKills);
    wake();
  }

  /** Requests a reconciliation because one of the task's inputs may have changed. */
  void wake() {
    if (!scheduler.isStopped()) {
      reconcileAction.request();
    }
  }

  private void reconcile() {
    try (TaskPermit permit = taskExecutor.acquirePermit(queueOwner, this::reportWait)) {
      advance(permit);
      synchronized (this) {
        failedAttempts = 0;
      }
    } catch (RuntimeFailure | RuntimeException e) {
      record.invalidateObservation();
      // The runtime is closed when the agent stops, so errors after that point are ignored.
      if (!scheduler.isStopped()) {
        logFailure(e);
        scheduleRetry();
      }
    } finally {
      flushStatus();
    }
  }

  /**
   * Reports why a task that has not started is waiting for a permit. The record keeps its status,
   * so the state machine is not affected.
   *
   * @param reason the reason, or an empty string to withdraw it
   */
  private void reportWait(String reason) {
    @Nullable AssignedTask task = record.assigned();
    Task.Status last = record.lastStatus();
    if (task == null
        || task.started()
        || scheduler.isStopped()
        || last.state().isAfter(TaskState.READY)
        || (!reason.isEmpty() && !(record.shouldRun() && task.desired().isAfter(last.state())))) {
      return;
    }
    Task.Status current =
        TaskState.PREPARING.isAfter(last.state())
            ? last.withState(TaskState.PREPARING).withMessage("preparing")
            : last;
    updateStatus(
        reason.isEmpty()
            ? current
            : current.withMessage(reason).withCause(StatusCause.START_DELAYED));
    flushStatus();
  }

  /** Like {@link #reportWait}, for a running task whose process does not respond. */
  void reportUnresponsive(boolean unresponsive) {
    // The lock keeps this report from replacing a later status.
    synchronized (reportLock) {
      Task.Status last = record.lastStatus();
      if (last.state() == TaskState.RUNNING && !scheduler.isStopped()) {
        updateStatus(unresponsive ? last.withMessage("not responding") : last);
      }
    }
  }

  /**
   * Reports running and terminal states immediately, and intermediate states only if they persist.
   * Every report is a Raft commit that all managers write to disk.
   */
  private void updateStatus(Task.Status status) {
    synchronized (reportLock) {
      if (pendingStatus == null) {
        scheduler.schedule(REPORT_DELAY, this::flushStatus);
      }
      pendingStatus = status;
    }
    if (!TaskState.RUNNING.isAfter(status.state())) {
      flushStatus();
    }
  }

  private void flushStatus() {
    synchronized (reportLock) {
      if (pendingStatus != null && record.assigned() != null) {
        report.accept(id, pendingStatus);
      }
      pendingStatus = null;
    }
  }

  private void logFailure(Exception failure) {
    switch (failure) {
      case RuntimeFailure.Unavailable unavailable -> {
        // The error may concern only this task, such as a network that has not arrived yet.
        if (taskExecutor.checkReachable()) {
          LOG.warn("task {}: {}", record.handle().name(), unavailable.message());
        }
      }
      case RuntimeFailure.Rejected rejected ->
          LOG.warn("task {}: {}", record.handle().name(), rejected.message());
      default -> LOG.error("task {}: internal agent error", record.handle().name(), failure);
    }
  }

  private void advance(TaskPermit permit) throws RuntimeFailure {
    boolean killed = false;
    for (int step = 0; step < MAX_STEPS; step++) {
      if (scheduler.isStopped()) {
        return;
      }
      if (!record.isObservationValid()) {
        inspect();
      }
      TaskAction action = TaskStateMachine.next(buildContext(), scheduler.now());
      if (action instanceof TaskAction.Idle idle) {
        if (idle.until() != null) {
          wakeAt(idle.until());
        }
        return;
      }
      if (action instanceof TaskAction.StopTracking) {
        onFinished.accept(this);
        return;
      }
      if (action instanceof TaskAction.Remove
          && record.assigned() == null
          && removalDelay.shouldWait()) {
        return;
      }
      if (action instanceof TaskAction.Kill && killed) {
        // The container is being killed and its exit will trigger an event. Check again in case
        // that event is lost.
        wakeAt(scheduler.now().plus(RETRY_BACKOFF.initial()));
        return;
      }
      killed = action instanceof TaskAction.Kill;
      execute(action, permit);
    }
    throw new IllegalStateException(
        "task did not reach a stable state after " + MAX_STEPS + " steps: " + buildContext());
  }

  private void inspect() throws RuntimeFailure {
    record.beginInspection();
    Observation found = observe();
    recordObservation(found, startupProbe.apply(found.container()));
  }

  private void recordObservation(Observation found, ObservedContainer container) {
    if (found.stoppedWithEngine()) {
      record.markStoppedWithEngine();
    }
    if (found.signaled()) {
      record.onSignalRecord(scheduler.now());
    }
    record.observed(container);
    record.afterInspection(scheduler.now());
  }

  /**
   * Returns the container's state and, if needed, the cause of its exit. The data of a container
   * that has just exited belongs to its slot before anything else happens. May block.
   */
  Observation observe() throws RuntimeFailure {
    Observation found =
        record.needsExitCause()
            ? taskExecutor.observeWithExitCause(record.handle())
            : new Observation(taskExecutor.observe(record.handle()));
    @Nullable AssignedTask task = record.assigned();
    if (task != null
        && found.container() instanceof ObservedContainer.Exited exited
        && !record.lastStatus().state().isTerminal()
        && !SlotMounts.of(task, exited.imageVolumes()).isEmpty()) {
      taskExecutor.runtime().keepAnonymousVolumes(task);
    }
    return found;
  }

  /**
   * Records the terminal status that follows from a container that is not running, without
   * reporting it. Call this method only before the first {@link #wake}.
   */
  void recordTermination(Observation found) {
    recordObservation(found, found.container());
    record.updateLeaseStatus(updateLease(record.assigned()));
    if (TaskStateMachine.next(record.toContext("", ""), scheduler.now())
            instanceof TaskAction.Report(Task.Status status)
        && status.state().isTerminal()) {
      record.lastStatus(status);
      // The managers may replace the task, so it must not resume with its previous lease.
      leases.remove(id);
    }
  }

  private TaskContext buildContext() {
    AssignedTask task = record.assigned();
    record.updateLeaseStatus(updateLease(task));
    if (task != null && TaskLifecycle.appliesTo(task.spec().container())) {
      record.lifecycle(lifecycle.update(task.spec().container(), record.toContext("", "")));
    } else {
      lifecycle.cancel();
      record.lifecycle(LifecycleStatus.NONE);
    }
    return task == null
        ? record.toContext("", "")
        : record.toContext(taskExecutor.describeMissing(task), holdReason(task));
  }

  private String holdReason(AssignedTask task) {
    // A task that resumes without a manager has had its volumes to itself before.
    boolean succeeds = task.inheritsVolumes() && !record.isResuming();
    String reason = task.pinned() || succeeds ? pinnedHoldReason.apply(task) : "";
    if (reason.isEmpty()) {
      reason = taskExecutor.holdReason(task);
    }
    return reason.isEmpty() ? foreignWriters.holdReason() : reason;
  }

  private LeaseStatus updateLease(@Nullable AssignedTask task) {
    // The isolation policy also applies during pre_stop hooks, so that they never delay a fence.
    if (task != null && (record.shouldRun() || record.awaitsPreStop())) {
      leases.track(task, record.containerId().isEmpty());
      return leases.status(task, record.containerId());
    }
    leases.stopRenewing(id);
    if (!record.hasProcess()) {
      leases.remove(id);
    }
    return LeaseStatus.unrestricted();
  }

  private void execute(TaskAction action, TaskPermit permit) throws RuntimeFailure {
    record.beginAction(action);
    if (!(action instanceof TaskAction.Report)) {
      taskExecutor.recordChange(queueOwner);
    }
    switch (action) {
      case TaskAction.Report report -> {
        // A report can trigger a write of the cache, which must contain the new status.
        record.lastStatus(report.status());
        updateStatus(report.status());
      }
      case TaskAction.Create ignored -> {
        if (!create(permit)) {
          return;
        }
      }
      case TaskAction.Start ignored -> start();
      case TaskAction.Signal ignored -> taskExecutor.runtime().signal(record.handle());
      case TaskAction.Kill ignored -> taskExecutor.runtime().kill(record.handle());
      case TaskAction.RemoveFiles ignored -> taskExecutor.runtime().removeFiles(record.handle());
      case TaskAction.Remove ignored ->
          taskExecutor.runtime().remove(record.handle(), record.lastStatus().error());
      case TaskAction.StopTracking _, TaskAction.Idle _ ->
          throw new IllegalStateException(action + " cannot be executed on the runtime");
    }
    record.completeAction(action, scheduler.now());
  }

  private void start() throws RuntimeFailure {
    // The container refers to its volumes, so they cannot be replaced after this check.
    if (!taskExecutor.hasBoundVolumes(id)) {
      taskExecutor.runtime().remove(record.handle());
      record.recordSkippedStart();
      return;
    }
    @Nullable AssignedTask task = record.assigned();
    if ((task != null && foreignWriters.blocksStart(task)) || !taskExecutor.stampVolumes(id)) {
      record.recordSkippedStart();
      return;
    }
    Optional<Failure> failure = taskExecutor.start(record.handle());
    if (failure.isPresent()
        && taskExecutor.observe(record.handle()) instanceof ObservedContainer.Absent) {
      record.recordSkippedStart();
    } else {
      failure.ifPresent(record::recordFailure);
    }
  }

  /**
   * Attempts to create the container. Returns false if no attempt was made because the task was
   * canceled or must wait for a volume.
   */
  private boolean create(TaskPermit permit) throws RuntimeFailure {
    AssignedTask task = record.assigned();
    // The engine would create a missing volume.
    if (task == null || !taskExecutor.hasBoundVolumes(id)) {
      return false;
    }
    PullDecision pull = PullDecision.of(task.spec().container());
    if (pull == PullDecision.BEFORE_CREATE) {
      return createAfterPull(task, permit);
    }
    // The image is usually present, so try to create the container first and pull only if that
    // fails. Another task's pull can complete right after the failure, so an image that is present
    // now does not prove that the creation failed for another reason.
    Optional<Failure> failure = taskExecutor.create(task, "", record::recordCreated);
    if (failure.isPresent() && (lackedImage(failure) || !taskExecutor.hasImage(task))) {
      if (pull == PullDecision.IF_MISSING) {
        return createAfterPull(task, permit);
      }
      // The note is part of the error, because `service ps` shows only the error.
      String note = PullDecision.missingImageNote(task.spec().container());
      String error = failure.get().error() + (note.isEmpty() ? "" : " (" + note + ")");
      failure = Optional.of(new Failure(error, "", StatusCause.IMAGE_UNAVAILABLE));
    }
    failure.ifPresent(record::recordFailure);
    return true;
  }

  /**
   * Pulls the image and creates the container. Starts over if a prune removed the image in between,
   * or if the pull failed and another task's pull succeeded too late for the creation.
   */
  private boolean createAfterPull(AssignedTask task, TaskPermit permit) throws RuntimeFailure {
    for (int pulls = 1; ; pulls++) {
      Optional<String> pullError = pullImage(task, permit);
      if (pullError.isEmpty() || !record.needsImage()) {
        return false;
      }
      Optional<Failure> failure = taskExecutor.create(task, pullError.get(), record::recordCreated);
      boolean retry =
          pulls < MAX_PULLS
              && lackedImage(failure)
              && (pullError.get().isEmpty() || taskExecutor.hasImage(task));
      if (!retry) {
        failure.ifPresent(record::recordFailure);
        return true;
      }
    }
  }

  private static boolean lackedImage(Optional<Failure> failure) {
    return failure.isPresent() && failure.get().cause() == StatusCause.IMAGE_UNAVAILABLE;
  }

  /**
   * Pulls the task's image. Returns the error message, an empty string on success, or an empty
   * optional if the task was canceled.
   */
  private Optional<String> pullImage(AssignedTask task, TaskPermit permit) throws RuntimeFailure {
    synchronized (this) {
      if (!record.needsImage()) {
        return Optional.empty();
      }
      pullThread = Thread.currentThread();
    }
    flushStatus();
    try {
      return Optional.of(taskExecutor.pullImage(task, permit));
    } catch (InterruptedException e) {
      return Optional.empty();
    } finally {
      synchronized (this) {
        pullThread = null;
        // Clear the interrupt flag, which was only intended to cancel the pull.
        Thread.interrupted();
      }
    }
  }

  private void scheduleRetry() {
    Duration delay;
    synchronized (this) {
      delay = RETRY_BACKOFF.delayAfter(++failedAttempts);
    }
    wakeAt(scheduler.now().plus(delay));
  }

  private void wakeAt(Instant time) {
    synchronized (this) {
      if (nextWakeup != null && !nextWakeup.isAfter(time)) {
        return;
      }
      nextWakeup = time;
    }
    scheduler.scheduleAt(time, () -> onWakeup(time));
  }

  private void onWakeup(Instant time) {
    synchronized (this) {
      if (time.equals(nextWakeup)) {
        nextWakeup = null;
      }
    }
    onContainerChanged();
  }
}
