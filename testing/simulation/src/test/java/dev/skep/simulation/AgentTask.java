package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.Status;
import dev.skep.api.model.Task.StatusCause;
import dev.skep.api.value.ContainerId;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SlotMounts;
import dev.skep.simulation.SimEngine.Container;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A simulated agent's state machine for one task. The task moves through accepted, preparing,
 * ready, starting and running to a terminal state. An error before {@code starting} rejects the
 * task, and a later error fails it. The engine's state takes precedence over the reported state.
 */
final class AgentTask {

  private final SimEngine engine;
  private final SimWatchdog watchdog;
  private final SimProcess process;
  private final BooleanSupplier hasBoundVolumes;
  private final BooleanSupplier stampVolumes;
  private final Predicate<AssignedTask> holdsPinned;
  private final BiConsumer<Id, Status> report;
  private AssignedTask assigned;
  private TaskState state = TaskState.ASSIGNED;
  private @Nullable Status reported;
  private boolean assignmentReceived;
  private boolean unassigned;
  private boolean creating;
  private boolean disconnected;
  private final long assignedAt;

  AgentTask(
      AssignedTask assigned,
      SimHost host,
      SimProcess process,
      BooleanSupplier hasBoundVolumes,
      BooleanSupplier stampVolumes,
      Predicate<AssignedTask> holdsPinned,
      BiConsumer<Id, Status> report) {
    this.assigned = assigned;

    this.engine = host.engine();
    this.watchdog = host.watchdog();
    this.assignedAt = engine.container(assigned.id()).isPresent() ? 0 : watchdog.clock();
    this.process = process;
    this.hasBoundVolumes = hasBoundVolumes;
    this.stampVolumes = stampVolumes;
    this.holdsPinned = holdsPinned;
    this.report = report;
  }

  void assign(AssignedTask changed) {
    assignmentReceived = true;
    unassigned = false;
    assigned = changed;
  }

  /** Marks the task as no longer assigned to this node, so that its container is removed. */
  void unassign() {
    unassigned = true;
  }

  /** Reports the latest status again, because a recovered cluster state may lack it. */
  void resendStatus() {
    if (reported != null) {
      report.accept(assigned.id(), reported);
    }
  }

  boolean isTerminal() {
    return state.isTerminal();
  }

  boolean isUnassigned() {
    return unassigned;
  }

  /** Returns whether the task is unassigned and its container has been removed. */
  boolean isCleanedUp() {
    return unassigned && !creating && engine.container(assigned.id()).isEmpty();
  }

  /** Returns whether the task needs periodic confirmation from a manager to keep running. */
  boolean needsLease() {
    return shouldRun() && !state.isTerminal() && assigned.spec().isolation().requiresLease();
  }

  AssignedTask assigned() {
    return assigned;
  }

  /**
   * Returns the host clock time at which the task was assigned, or 0 if it was assigned before this
   * agent process started.
   */
  long assignedAt() {
    return assignedAt;
  }

  /**
   * Marks the task as disconnected, because no manager responded within the timeout of its
   * isolation policy.
   */
  void markDisconnected() {
    disconnected = true;
  }

  boolean needsContainer() {
    return !unassigned && !assigned.desired().isAfter(TaskState.COMPLETE);
  }

  private boolean shouldRun() {
    return needsContainer() && !disconnected;
  }

  /** Performs the next step of the task's lifecycle, if there is one. */
  void advance() {
    if (!engine.isAvailable()) {
      return;
    }
    Optional<Container> container = engine.container(assigned.id());
    if (container.isEmpty()) {
      onNoContainer();
      return;
    }
    switch (container.get().phase()) {
      case CREATED -> onCreated();
      case STARTING -> {}
      case RUNNING -> onRunning(container.get());
      case EXITED -> onExited(container.get());
    }
  }

  private void onNoContainer() {
    if (creating || unassigned || state.isTerminal()) {
      return;
    }
    if (!shouldRun()) {
      transitionTo(TaskState.SHUTDOWN, "shutdown", "");
      return;
    }
    if (state.isAfter(TaskState.PREPARING) || assigned.started()) {
      transitionTo(TaskState.FAILED, "", "task: the container was removed externally");
      return;
    }
    transitionTo(TaskState.ACCEPTED, "accepted", "");
    transitionTo(TaskState.PREPARING, "preparing", "");
    if (hasBoundVolumes.getAsBoolean()) {
      creating = true;
      engine.create(assigned, error -> process.run(() -> onPrepared(error)));
    }
  }

  private void onPrepared(String error) {
    creating = false;
    // A previous agent process may have created the container in the meantime.
    boolean missing = engine.container(assigned.id()).isEmpty();
    if (!error.isEmpty() && missing && shouldRun()) {
      transitionTo(TaskState.REJECTED, "preparing", error);
    }
  }

  private void onCreated() {
    if (unassigned) {
      engine.remove(assigned.id());
    } else if (!shouldRun()) {
      transitionTo(TaskState.SHUTDOWN, "shutdown", "");
    } else if (assignmentReceived && assigned.started()) {
      transitionTo(TaskState.FAILED, "", "task: the container was replaced externally");
    } else if (assignmentReceived && !state.isTerminal()) {
      // Wait for an assignment, because a previous agent process may have created the container and
      // then been instructed not to run it.
      transitionTo(TaskState.READY, "prepared", "");
      if (assigned.desired().isAfter(TaskState.READY)
          && watchdog.mayStart(assigned)
          && !((assigned.pinned() || assigned.inheritsVolumes()) && holdsPinned.test(assigned))
          && hasBoundVolumes.getAsBoolean()
          && stampVolumes.getAsBoolean()) {
        transitionTo(TaskState.STARTING, "starting", "");
        engine.start(assigned.id(), assigned.desired() == TaskState.COMPLETE);
      }
    }
  }

  private void onRunning(Container container) {
    if (shouldRun() && !state.isTerminal()) {
      // A task is starting until it is ready for the first time.
      state = container.wasReady() ? TaskState.RUNNING : TaskState.STARTING;
      Status status =
          withContainer(
              Status.of(state, "started")
                  .withCause(container.isReady() ? null : StatusCause.NOT_READY));
      if (!status.equals(reported)) {
        reported = status;
        report.accept(assigned.id(), status);
      }
    } else {
      engine.stop(assigned.id());
    }
  }

  private void onExited(Container container) {
    int exitCode = container.exitCode();
    if (unassigned) {
      engine.remove(assigned.id());
    } else if (!shouldRun()) {
      transitionTo(TaskState.SHUTDOWN, "shutdown", "");
    } else if (container.wasInterrupted()) {
      transitionTo(
          Status.of(assigned.oneTime() ? TaskState.FAILED : TaskState.SHUTDOWN, "interrupted")
              .withCause(StatusCause.INTERRUPTED));
    } else if (exitCode == 0) {
      transitionTo(TaskState.COMPLETE, "finished", "");
    } else {
      transitionTo(TaskState.FAILED, "started", "task: non-zero exit (" + exitCode + ")");
    }
  }

  /** Reports a state, unless the task is terminal or has already reached that state. */
  private void transitionTo(TaskState next, String message, String error) {
    transitionTo(Status.of(next, message).withError(error));
  }

  private void transitionTo(Status next) {
    if (!state.isTerminal() && next.state().isAfter(state)) {
      state = next.state();
      reported = withContainer(next);
      report.accept(assigned.id(), reported);
    }
  }

  /** Only the volumes of slots need the status of a container. */
  private Status withContainer(Status status) {
    List<String> imageVolumes = SimEngine.imageVolumesOf(assigned);
    return engine
        .container(assigned.id())
        .filter(_ -> !SlotMounts.of(assigned, imageVolumes).isEmpty())
        .map(it ->
            status.withContainer(
                new Task.ContainerStatus(
                    ContainerId.of(assigned.id().toString()),
                    it.phase() == SimEngine.Phase.RUNNING ? 1 : 0,
                    it.exitCode(),
                    null,
                    it.phase() == SimEngine.Phase.CREATED ? List.of() : imageVolumes)))
        .orElse(status);
  }
}
