package dev.skep.agent;

import dev.skep.agent.fencing.LeaseStatus;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ContainerSummary;
import dev.skep.agent.task.LifecycleStatus;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.agent.task.TaskAction;
import dev.skep.agent.task.TaskContext;
import dev.skep.agent.task.TaskContext.Failure;
import dev.skep.agent.task.TaskGoal;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * The agent's state for one task: its assignment, last reported status, last observed container
 * state and attempted actions. This class is thread-safe. It only holds state and makes no
 * decisions.
 */
final class TaskRecord {
  private static final String REBOOT = "a reboot of its host";

  /** Time after the stop grace period during which an exit is still attributed to a signal. */
  private static final Duration SIGNAL_MARGIN = Duration.ofSeconds(5);

  private @Nullable AssignedTask assigned;

  /** The latest assignment, which is kept after it ends, or null if this agent has had none. */
  private @Nullable AssignedTask lastAssigned;

  private ContainerHandle handle;
  private Task.Status lastStatus = Task.Status.of(TaskState.ASSIGNED, "");
  private ObservedContainer observed = new ObservedContainer.Absent();
  private boolean inspected;

  /**
   * ID of the container that this agent process created, or an empty string if it has not created
   * one.
   */
  private String createdContainerId = "";

  /**
   * Whether the last observed container state is still current, meaning that no container event has
   * arrived since the inspection.
   */
  private boolean observationValid;

  /**
   * Whether this agent is starting the container and therefore expects a start event from the
   * runtime.
   */
  private boolean expectsStartEvent;

  private @Nullable Failure failure;
  private @Nullable Instant signaledAt;
  private boolean resuming;

  /**
   * Whether the task has been started again without a manager, which may still list it as running.
   */
  private boolean resumed;

  /** Whether the host has rebooted since the container was last known to be running. */
  private boolean rebooted;

  /** The external cause of the container's exit, or an empty string. */
  private String interruption = "";

  /** The error of a task whose container hangs and must be killed, or an empty string. */
  private String hangReason = "";

  private @Nullable Instant externalSignalAt;
  private @Nullable Instant pausedSince;
  private boolean released;

  /** Kills for lack of memory, including those that an earlier agent process reported. */
  private int oomKills;

  /** The part of {@link #oomKills} that is reported while the container keeps running. */
  private int reportedOomKills;

  private boolean unconfirmed;
  private boolean noEarlierStart;

  /** The number of start calls that may have taken effect on the current container. */
  private int startCalls;

  /** Whether the current container was seen running or exited, regardless of who started it. */
  private boolean seenStarted;

  private String healthCheckMessage = "";
  private LifecycleStatus lifecycle = LifecycleStatus.NONE;
  private LeaseStatus leaseStatus = LeaseStatus.unrestricted();

  /** Creates a record for a task that has no assignment yet. */
  TaskRecord(ContainerHandle handle) {
    this.handle = handle;
  }

  /** Sets the task's assignment. Null means that the task is no longer assigned. */
  synchronized void assign(@Nullable AssignedTask task) {
    assigned = task;
    unconfirmed = false;
    if (task != null) {
      lastAssigned = task;
      handle = ContainerHandle.of(task);
    }
  }

  synchronized @Nullable AssignedTask assigned() {
    return assigned;
  }

  synchronized ContainerHandle handle() {
    return handle;
  }

  /** Returns whether the task's container should be created or kept running. */
  synchronized boolean needsContainer() {
    return assigned != null && TaskGoal.of(assigned.desired()) != TaskGoal.STOP;
  }

  /** Returns whether the task may still get a new container. */
  synchronized boolean needsImage() {
    return needsContainer() && TaskState.RUNNING.isAfter(effectiveStatus().state());
  }

  /** Returns whether the task's desired state is running and it has not terminated. */
  synchronized boolean shouldRun() {
    return assigned != null
        && TaskGoal.of(assigned.desired()) == TaskGoal.RUN
        && !lastStatus.state().isTerminal();
  }

  /** Returns whether the task should keep running indefinitely, and was last seen running. */
  synchronized boolean isRunningService() {
    return assigned != null
        && assigned.desired() == TaskState.RUNNING
        && !assigned.oneTime()
        && lastStatus.state() == TaskState.RUNNING;
  }

  /** Returns the ID of the last observed container, or an empty string if there is none. */
  synchronized String containerId() {
    return observed instanceof ObservedContainer.Present present ? present.container() : "";
  }

  synchronized boolean hasProcess() {
    return observed instanceof ObservedContainer.Running;
  }

  /**
   * Returns whether this task must stop, and its container may still be running with a volume of
   * another task. A container whose assignment is unknown may mount any volume.
   */
  synchronized boolean isStoppingUserOfVolumes(AssignedTask other) {
    return !needsContainer()
        && (!inspected || hasProcess())
        && (lastAssigned == null || lastAssigned.writesToVolumeOf(other));
  }

  /** Returns whether the task must stop, but its {@code pre_stop} hooks delay the stop signal. */
  synchronized boolean awaitsPreStop() {
    return assigned != null
        && !assigned.spec().container().preStop().isEmpty()
        && !needsContainer()
        && hasProcess()
        && signaledAt == null;
  }

  /** Returns the host's ID of the main process, or empty unless the task is running. */
  synchronized OptionalInt runningPid() {
    return lastStatus.state() == TaskState.RUNNING
            && observed instanceof ObservedContainer.Running running
        ? OptionalInt.of(running.pid())
        : OptionalInt.empty();
  }

  /** Records that the container hangs, so that it is killed and the task fails with the reason. */
  synchronized void markHung(String reason) {
    hangReason = reason;
  }

  /**
   * Updates the lease status. A fenced task stays fenced, because its container is already being
   * stopped.
   */
  synchronized void updateLeaseStatus(LeaseStatus status) {
    boolean isFenced =
        !leaseStatus.fenceReason().isEmpty() && !(observed instanceof ObservedContainer.Created);
    leaseStatus = isFenced ? leaseStatus : status;
  }

  /** Returns the last reported status. */
  synchronized Task.Status lastStatus() {
    return lastStatus;
  }

  synchronized void lastStatus(Task.Status status) {
    lastStatus = status;
  }

  /** Records that the host has rebooted, so that a container that has exited was interrupted. */
  synchronized void markRebooted() {
    rebooted = true;
  }

  /**
   * Returns whether the node can start the task again without a manager: it should be running, was
   * stopped by its host or engine, and does not perform one-time work.
   */
  synchronized boolean canResume() {
    boolean stopped =
        lastStatus.state().isTerminal()
            ? lastStatus.cause() == Task.StatusCause.INTERRUPTED
            : rebooted;
    return stopped
        && assigned != null
        && assigned.desired() == TaskState.RUNNING
        && !assigned.oneTime();
  }

  /** Returns whether the task is about to start again without a manager. */
  synchronized boolean isResuming() {
    return resuming;
  }

  /** Returns whether the task uses a pinned volume. */
  synchronized boolean isPinned() {
    return assigned != null && assigned.pinned();
  }

  /** Makes the task start again in a new container, unless its container is running. */
  synchronized void resume() {
    resuming = true;
    resumed = true;
    rebooted = false;
    unconfirmed = false;
    interruption = "";
    observationValid = false;
    failure = null;
    assigned = Objects.requireNonNull(assigned).withStarted(false);
    lastStatus = Task.Status.of(TaskState.ASSIGNED, "");
  }

  /**
   * Ends a resumed task that is not running yet, when a manager has responded. The managers ignore
   * a state that precedes the stored one, so they would count the task as running while it waits.
   */
  synchronized void abandonResume() {
    if (resumed && TaskState.RUNNING.isAfter(lastStatus.state())) {
      failure = new Failure("", "interrupted by " + REBOOT, Task.StatusCause.INTERRUPTED);
    }
    resumed = false;
  }

  /**
   * Returns whether the cause of the container's exit determines the task's outcome, and is
   * unknown. This includes prepared tasks, because the cache can be outdated.
   */
  synchronized boolean needsExitCause() {
    boolean live = needsContainer() && !lastStatus.state().isTerminal();
    return live && signaledAt == null && !resuming && !rebooted && interruption.isEmpty();
  }

  /** Records that the container stopped with its engine. */
  synchronized void markStoppedWithEngine() {
    interruption = "a restart of the Docker Engine";
  }

  /** Records that the kernel has killed a process of the container for lack of memory. */
  synchronized void onOomKill() {
    oomKills = Math.max(oomKills, lastStatus.oomKills()) + 1;
  }

  /** Includes all kills in the task's status, and returns whether any of them is new. */
  synchronized boolean publishOomKills() {
    boolean changed = reportedOomKills != oomKills;
    reportedOomKills = oomKills;
    return changed;
  }

  /** Records a signal that a client of the engine sent to the container. */
  synchronized void onSignalEvent(Instant at) {
    externalSignalAt = at;
  }

  /**
   * Records that the container has been signaled at an unknown time. Before the first inspection,
   * this counts as a new signal. Later signals have their own events.
   */
  synchronized void onSignalRecord(Instant now) {
    if (!inspected) {
      externalSignalAt = now;
    }
  }

  /**
   * Records the times and causes that follow from the latest inspection. A container that exits
   * with code 0 after {@code docker stop} has not completed. This only matters if it would stay
   * stopped. An unhealthy container has failed in any case, and an earlier agent process may have
   * sent its signal.
   */
  synchronized void afterInspection(Instant now) {
    boolean paused = observed instanceof ObservedContainer.Running running && running.paused();
    pausedSince = paused ? Objects.requireNonNullElse(pausedSince, now) : null;
    if (assigned != null
        && externalSignalAt != null
        && needsExitCause()
        && observed instanceof ObservedContainer.Exited exited
        && exited.exitCode() == 0
        && exited.health() != ObservedContainer.Health.UNHEALTHY
        && now.isBefore(externalSignalAt.plus(handle.stopGracePeriod()).plus(SIGNAL_MARGIN))
        && (assigned.oneTime()
            || assigned.spec().restart().condition() != RestartPolicy.Condition.ANY)) {
      interruption = "a stop request to the Docker Engine";
    }
  }

  /**
   * Prevents the container from starting until the next assignment. The cache is written with a
   * delay, so a task that it lists as pending may already have been shut down and replaced.
   */
  synchronized void markUnconfirmed() {
    unconfirmed = true;
  }

  /**
   * Records that the previous agent process was stopping this task, so that an exit counts as a
   * requested shutdown.
   */
  synchronized void markStopRequested(Instant at) {
    signaledAt = at;
  }

  /** Records that no earlier agent process can have started the task's container. */
  synchronized void markNoEarlierStart() {
    noEarlierStart = true;
  }

  /** Sets the status message of a task whose health check has not passed yet. */
  synchronized void healthCheckMessage(String message) {
    healthCheckMessage = message;
  }

  synchronized void lifecycle(LifecycleStatus status) {
    lifecycle = status;
  }

  /** Marks the task as new. It cannot have a container yet, so no inspection is needed. */
  synchronized void markNew() {
    inspected = true;
    observationValid = true;
  }

  /** Returns whether the last observed container state is still current. */
  synchronized boolean isObservationValid() {
    return observationValid;
  }

  /**
   * Marks the last observed container state as stale. The next start event is then treated as
   * external.
   */
  synchronized void invalidateObservation() {
    observationValid = false;
    expectsStartEvent = false;
  }

  /**
   * Marks the start of an inspection. Events that arrive after this point may not be reflected in
   * its result.
   */
  synchronized void beginInspection() {
    observationValid = true;
  }

  /**
   * Handles a container start event. The agent inspects the container whenever it starts one
   * itself, so those events are ignored.
   *
   * @return true if the agent did not start the container itself
   */
  synchronized boolean onStartEvent() {
    boolean unexpected = !expectsStartEvent;
    expectsStartEvent = false;
    observationValid &= !unexpected;
    return unexpected;
  }

  /** Records that an action is about to be executed. */
  synchronized void beginAction(TaskAction action) {
    noEarlierStart |= rebooted && observed instanceof ObservedContainer.Created;
    if (action instanceof TaskAction.Start) {
      expectsStartEvent = true;
      rebooted = false;
      startCalls++;
    }
  }

  /** Records that the last start action did not start the container, which may no longer exist. */
  synchronized void recordSkippedStart() {
    startCalls--;
    invalidateObservation();
  }

  /** Records that this agent has finished creating the container and its associated resources. */
  synchronized void recordCreated(ObservedContainer found) {
    createdContainerId =
        found instanceof ObservedContainer.Present present ? present.container() : "";
    noEarlierStart = true;
    startCalls = 0;
    seenStarted = false;
    rebooted = false;
    observed(found);
  }

  /** Stores the result of an inspection. */
  synchronized void observed(ObservedContainer found) {
    boolean sameRun =
        found instanceof ObservedContainer.Exited
            || found instanceof ObservedContainer.Running
                && observed instanceof ObservedContainer.Running;
    observed = found;
    inspected = true;
    seenStarted |=
        found instanceof ObservedContainer.Running || found instanceof ObservedContainer.Exited;
    if (found instanceof ObservedContainer.Running) {
      // The boot epoch also changes if the runtime directory is deleted.
      rebooted = false;
      resuming = false;
    }
    if (!sameRun) {
      signaledAt = null;
    }
  }

  /**
   * Returns whether a container list entry differs from the last observed container state. A null
   * entry means that the container was not listed.
   */
  synchronized boolean differsFrom(@Nullable ContainerSummary summary) {
    return summary == null
        ? observed instanceof ObservedContainer.Present
        : summary.differsFrom(observed);
  }

  synchronized void recordFailure(Failure reason) {
    failure = reason;
    invalidateObservation();
  }

  /** Records that an action completed at the given time. */
  synchronized void completeAction(TaskAction action, Instant at) {
    switch (action) {
      case TaskAction.Create ignored -> {
        // The create call has already recorded the new container state.
        resuming = false;
        released = false;
      }
      // The runtime sends an event when the process exits.
      case TaskAction.Signal ignored -> signaledAt = at;
      case TaskAction.RemoveFiles ignored -> released = true;

      case TaskAction.Start _, TaskAction.Kill _, TaskAction.Remove _ -> observationValid = false;
      case TaskAction.Report _, TaskAction.StopTracking _, TaskAction.Idle _ -> {}
    }
  }

  /**
   * Returns a snapshot of this record as input for the task state machine.
   *
   * @param waitingFor the dependencies that must arrive before the container can be created, or an
   *     empty string if there are none
   * @param nodeHold why an eviction or the task's volumes delay its start, or an empty string
   */
  synchronized TaskContext toContext(String waitingFor, String nodeHold) {
    String hold = nodeHold.isEmpty() ? leaseStatus.holdReason() : nodeHold;
    String fence = hangReason.isEmpty() ? leaseStatus.fenceReason() : hangReason;
    return new TaskContext(
        assigned == null ? TaskGoal.DISCARD : TaskGoal.of(assigned.desired()),
        effectiveStatus(),
        observed.withMemoryLimit(
            assigned == null || signaledAt != null
                ? 0
                : assigned.spec().resources().limits().memoryBytes()),
        failure,
        // Creating the container would also create a volume that is missing.
        unconfirmed && isPinned() ? "a manager to confirm the assignment" : waitingFor,
        signaledAt,
        handle.stopGracePeriod(),
        resuming,
        observed instanceof ObservedContainer.Created created
            && !created.container().equals(createdContainerId),
        noEarlierStart && startCalls == 0 && !seenStarted,
        healthCheckMessage,
        released,
        unconfirmed ? "waiting for a manager to confirm the assignment" : hold,
        observed instanceof ObservedContainer.Present ? fence : "",
        leaseStatus.killImmediately() || !hangReason.isEmpty(),
        rebooted ? REBOOT : interruption,
        assigned != null && assigned.oneTime(),
        pausedSince,
        Math.max(lastStatus.oomKills(), hasProcess() ? reportedOomKills : oomKills),
        lifecycle);
  }

  /**
   * Returns the last status, or the later one that the managers have from an earlier agent process.
   * The cache is written with a delay, and can be lost.
   */
  private Task.Status effectiveStatus() {
    return assigned != null && assigned.started() && TaskState.RUNNING.isAfter(lastStatus.state())
        ? Task.Status.of(TaskState.RUNNING, "started")
        : lastStatus;
  }
}
