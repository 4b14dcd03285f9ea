package dev.skep.agent.task;

import dev.skep.agent.task.LifecycleStatus.Phase;
import dev.skep.agent.task.ObservedContainer.Absent;
import dev.skep.agent.task.ObservedContainer.Created;
import dev.skep.agent.task.ObservedContainer.Exited;
import dev.skep.agent.task.ObservedContainer.Health;
import dev.skep.agent.task.ObservedContainer.Running;
import dev.skep.agent.task.TaskContext.Failure;
import dev.skep.api.model.Task.ContainerStatus;
import dev.skep.api.model.Task.HostPort;
import dev.skep.api.model.Task.Status;
import dev.skep.api.model.Task.StatusCause;
import dev.skep.api.value.ContainerId;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The task state machine: accepted → preparing → ready → starting → running → complete, failed or
 * shutdown. An error before {@code starting} rejects the task, and a later error fails it. The
 * states and messages match SwarmKit's {@code agent/exec}.
 *
 * <p>The observed container takes precedence over the reported status. A running container counts
 * as running regardless of who started it, which is how tasks are adopted after an agent restart. A
 * task that was reported as terminated stays terminated, and its container is stopped if it is
 * still running.
 *
 * <p>There are three exceptions:
 *
 * <ul>
 *   <li>A {@code resuming} task starts again. Its host went down and no manager is reachable, so
 *       nothing else would restart it.
 *   <li>A container that has never started is used only if this agent process created it or its
 *       task was reported as ready. Otherwise it is recreated, because creation can take several
 *       engine calls and a partially created container could run without one of its networks.
 *   <li>If a container is removed before its start, for example by {@code docker container prune},
 *       it is created again when the task should start, provided that it cannot have run.
 * </ul>
 */
public final class TaskStateMachine {
  private static final TaskAction IDLE = new TaskAction.Idle(null);

  /**
   * Delay before retrying the start of a task that is waiting for a lease. A lease grant usually
   * wakes the task sooner.
   */
  private static final Duration HOLD_RETRY_DELAY = Duration.ofMillis(500);

  /**
   * Time after which a wait is reported as the reason why the task has not started. Most tasks wait
   * briefly for their networks or their lease.
   */
  private static final Duration START_DELAY_THRESHOLD = Duration.ofSeconds(2);

  /** Time after which a pause is reported. {@code docker commit} usually pauses for less. */
  private static final Duration PAUSE_THRESHOLD = Duration.ofSeconds(5);

  private static final String CONTAINER_REMOVED = "task: the container was removed externally";

  /** The engine records the same for a process that completed and for one that it stopped. */
  private static final String UNKNOWN_OUTCOME =
      "; the outcome is unknown, because exit code 0 may be a response to the stop signal";

  private TaskStateMachine() {}

  /**
   * Returns the next action for a task. The caller executes it, observes the result and calls this
   * method again until it returns {@link TaskAction.Idle}.
   */
  public static TaskAction next(TaskContext context, Instant time) {
    if (context.observed() instanceof Running running) {
      return whileRunning(context, running, time);
    }
    return switch (context.goal()) {
      case DISCARD -> discard(context);
      case STOP ->
          context.lastStatus().state().isTerminal() ? cleanUp(context) : shutdown(context, time);
      case PREPARE, RUN ->
          context.lastStatus().state().isTerminal() ? cleanUp(context) : advance(context, time);
    };
  }

  private static TaskAction whileRunning(TaskContext context, Running running, Instant time) {
    if (!context.fenceReason().isEmpty() && context.killImmediately()) {
      return new TaskAction.Kill();
    }
    LifecycleStatus lifecycle = context.lifecycle();
    Status last = context.lastStatus();
    if (context.allowsPreStop() && lifecycle.preStop().phase() == Phase.UNFINISHED) {
      return lifecycle.preStop().hasStarted()
          ? report(context, time, last.state(), lifecycle.preStop().message(), "", last.cause())
          : IDLE;
    }
    boolean shouldRun =
        (context.goal() == TaskGoal.RUN || context.goal() == TaskGoal.PREPARE)
            && context.fenceReason().isEmpty();
    boolean live = !context.lastStatus().state().isTerminal() && context.failure() == null;
    if (!shouldRun
        || !live
        || running.health() == Health.UNHEALTHY
        || lifecycle.postStart().phase() == Phase.FAILED) {
      return stop(context, time);
    }
    if (lifecycle.postStart().phase() == Phase.UNFINISHED) {
      // The task is already running if someone has restarted its container.
      return reportUnready(
          context,
          time,
          lifecycle.postStart().message(),
          last.state() == TaskState.RUNNING ? StatusCause.NOT_READY : StatusCause.START_DELAYED);
    }
    boolean started =
        running.health() != Health.STARTING || context.lastStatus().state() == TaskState.RUNNING;
    if (started) {
      return switch (lifecycle.readiness()) {
        case READY -> reportRunning(context, time);
        case NOT_READY ->
            reportUnready(context, time, lifecycle.readinessMessage(), StatusCause.NOT_READY);
        case TIMED_OUT ->
            reportUnready(
                context, time, lifecycle.readinessMessage(), StatusCause.READINESS_TIMED_OUT);
        case UNKNOWN -> context.pausedSince() == null ? IDLE : reportRunning(context, time);
      };
    }
    String message = context.healthCheckMessage();
    return message.isEmpty()
        ? report(context, time, TaskState.STARTING, "starting", "")
        : report(context, time, TaskState.STARTING, message, "", StatusCause.HEALTH_CHECK_PENDING);
  }

  /**
   * A task is starting until it is ready for the first time, and its state never moves backward.
   */
  private static TaskAction reportUnready(
      TaskContext context, Instant time, String message, StatusCause cause) {
    boolean wasReady = context.lastStatus().state() == TaskState.RUNNING;
    return report(
        context, time, wasReady ? TaskState.RUNNING : TaskState.STARTING, message, "", cause);
  }

  private static TaskAction reportRunning(TaskContext context, Instant time) {
    @Nullable Instant pausedSince = context.pausedSince();
    if (pausedSince == null) {
      return report(context, time, TaskState.RUNNING, "started", "");
    }
    Instant reportAt = pausedSince.plus(PAUSE_THRESHOLD);
    return time.isBefore(reportAt) && context.lastStatus().cause() != StatusCause.PAUSED
        ? new TaskAction.Idle(reportAt)
        : report(context, time, TaskState.RUNNING, "paused", "", StatusCause.PAUSED);
  }

  /** Sends the stop signal first, and kills the container once the grace period has elapsed. */
  private static TaskAction stop(TaskContext context, Instant time) {
    if (context.signaledAt() == null) {
      return new TaskAction.Signal();
    }
    Instant deadline = context.signaledAt().plus(context.stopGracePeriod());
    return time.isBefore(deadline) ? new TaskAction.Idle(deadline) : new TaskAction.Kill();
  }

  private static TaskAction discard(TaskContext context) {
    if (!(context.observed() instanceof Absent)) {
      return new TaskAction.Remove();
    }
    return context.filesRemoved() ? new TaskAction.StopTracking() : new TaskAction.RemoveFiles();
  }

  private static TaskAction shutdown(TaskContext context, Instant time) {
    LifecycleStatus.Hooks preStop = context.lifecycle().preStop();
    String message =
        preStop.phase() == Phase.UNFINISHED
            ? "exited while " + preStop.message()
            : preStop.message();
    return report(
        context,
        time,
        TaskState.SHUTDOWN,
        preStop.hasStarted() ? message : "shutdown",
        errorBeforeShutdown(context),
        preStop.phase() == Phase.FAILED ? StatusCause.PRE_STOP_FAILED : null);
  }

  /**
   * Returns the error that occurred before shutdown was requested, such as a host power loss or a
   * failure while the agent was down. Returns an empty string if the task stopped as requested.
   */
  private static String errorBeforeShutdown(TaskContext context) {
    if (context.failure() != null) {
      return context.failure().error();
    }
    return switch (context.observed()) {
      case Exited exited when !stoppedAsRequested(context, exited) -> errorOf(context, exited);
      case Created created when !created.startError().isEmpty() ->
          startFailure(created.startError()).error();
      case Absent ignored when mayHaveStarted(context) -> CONTAINER_REMOVED;
      default -> "";
    };
  }

  /**
   * Returns whether the container exited in response to a stop request. Any exit code is
   * acceptable, unless the kernel killed the container for another reason.
   */
  private static boolean stoppedAsRequested(TaskContext context, Exited container) {
    boolean killedByKernel =
        container.exitCode() == ObservedContainer.SIGKILL_EXIT_CODE && !container.cause().isEmpty();
    boolean requested = context.signaledAt() != null || context.lifecycle().preStop().hasStarted();
    return requested && context.fenceReason().isEmpty() && !killedByKernel;
  }

  /** Returns the next cleanup action for a terminated task whose process has exited. */
  private static TaskAction cleanUp(TaskContext context) {
    return context.filesRemoved() ? IDLE : new TaskAction.RemoveFiles();
  }

  private static TaskAction advance(TaskContext context, Instant time) {
    if (context.failure() != null) {
      return fail(context, time, context.failure());
    }
    if (!context.interruption().isEmpty() && !context.resuming() && hasRun(context)) {
      return reportInterruption(context, time);
    }
    return switch (context.observed()) {
      case Absent ignored -> whenAbsent(context, time);
      // A reboot has deleted the files of a prepared container.
      case Created created
          when context.resuming()
              || !context.interruption().isEmpty()
              || mayBeIncomplete(context, created) ->
          new TaskAction.Remove();
      case Created created -> whenCreated(context, time, created);
      case Exited ignored when context.resuming() -> new TaskAction.Remove();
      case Exited exited -> whenExited(context, time, exited);
      case Running running -> whileRunning(context, running, time);
    };
  }

  /** Returns whether the container has exited, or no longer exists and may have run. */
  private static boolean hasRun(TaskContext context) {
    return context.observed() instanceof Exited
        || (context.observed() instanceof Absent && mayHaveStarted(context));
  }

  /** Ends a task whose container was stopped from outside. Only one-time work counts as failed. */
  private static TaskAction reportInterruption(TaskContext context, Instant time) {
    String message = "interrupted by " + context.interruption();
    boolean mayHaveCompleted =
        context.observed() instanceof Exited exited && exited.exitCode() == 0;
    String error = "task: " + message + (mayHaveCompleted ? UNKNOWN_OUTCOME : "");
    return context.oneTime()
        ? report(context, time, TaskState.FAILED, message, error, StatusCause.INTERRUPTED)
        : report(context, time, TaskState.SHUTDOWN, message, "", StatusCause.INTERRUPTED);
  }

  /**
   * Returns whether the container may be only partially created. A container with a start error
   * must have been complete, because a start was attempted.
   */
  private static boolean mayBeIncomplete(TaskContext context, Created container) {
    Status last = context.lastStatus();
    boolean recreated =
        isPrepared(last.state())
            && last.container() != null
            && !last.container().withOomKills(0).equals(container(container));
    return context.adopted()
        && (TaskState.READY.isAfter(last.state()) || recreated)
        && container.startError().isEmpty();
  }

  /** Returns whether a container that no longer exists may have run. */
  private static boolean mayHaveStarted(TaskContext context) {
    TaskState lastState = context.lastStatus().state();
    return isPrepared(lastState) ? !context.neverStarted() : lastState.isAfter(TaskState.READY);
  }

  /** Returns whether a task in this state has a container that may or may not have started. */
  private static boolean isPrepared(TaskState state) {
    return state == TaskState.READY || state == TaskState.STARTING;
  }

  private static TaskAction whenAbsent(TaskContext context, Instant time) {
    TaskState lastState = context.lastStatus().state();
    if (lastState == TaskState.READY && context.goal() == TaskGoal.PREPARE) {
      // A prune that is still in progress could remove the new container's image or networks.
      return IDLE;
    }
    if (mayHaveStarted(context)) {
      return fail(context, time, new Failure(CONTAINER_REMOVED, ""));
    }
    if (lastState == TaskState.PREPARING || isPrepared(lastState)) {
      if (!context.waitingFor().isEmpty()) {
        return reportWait(context, time, "waiting for " + context.waitingFor());
      }
      // The reason must not remain visible while the image is pulled.
      return context.lastStatus().cause() == StatusCause.START_DELAYED
          ? report(context, time, lastState, "preparing", "")
          : new TaskAction.Create();
    }
    return lastState == TaskState.ACCEPTED
        ? report(context, time, TaskState.PREPARING, "preparing", "")
        : report(context, time, TaskState.ACCEPTED, "accepted", "");
  }

  private static TaskAction whenCreated(TaskContext context, Instant time, Created container) {
    TaskState lastState = context.lastStatus().state();
    if (!container.startError().isEmpty()) {
      Failure failure = startFailure(container.startError());
      return report(context, time, TaskState.FAILED, "starting", failure.error(), failure.cause());
    }
    if (lastState == TaskState.RUNNING) {
      return fail(context, time, new Failure("task: the container was replaced externally", ""));
    }
    if (TaskState.READY.isAfter(lastState)) {
      return report(context, time, TaskState.READY, "prepared", "");
    }
    if (context.goal() == TaskGoal.PREPARE) {
      return IDLE;
    }
    if (!context.holdReason().isEmpty()) {
      return hold(context, time);
    }
    return lastState == TaskState.READY
        ? report(context, time, TaskState.STARTING, "starting", "")
        : new TaskAction.Start();
  }

  private static TaskAction hold(TaskContext context, Instant time) {
    TaskAction action = reportWait(context, time, context.holdReason());
    return action instanceof TaskAction.Idle
        ? new TaskAction.Idle(time.plus(HOLD_RETRY_DELAY))
        : action;
  }

  /** Reports what the task waits for, and marks its start as delayed if the wait continues. */
  private static TaskAction reportWait(TaskContext context, Instant time, String message) {
    Status last = context.lastStatus();
    boolean continues = last.message().equals(Status.sanitize(message));
    Instant delayedAt = last.at().plus(START_DELAY_THRESHOLD);
    if (last.cause() == StatusCause.START_DELAYED || (continues && !time.isBefore(delayedAt))) {
      return report(context, time, last.state(), message, "", StatusCause.START_DELAYED);
    }
    return continues
        ? new TaskAction.Idle(delayedAt)
        : report(context, time, last.state(), message, "");
  }

  private static TaskAction whenExited(TaskContext context, Instant time, Exited container) {
    // This agent may never have reported an adopted task as running, but a container that has
    // exited must have started.
    String message = context.lastStatus().state() == TaskState.STARTING ? "starting" : "started";
    String error = errorOf(context, container);
    @Nullable StatusCause cause = container.outOfMemory() ? StatusCause.OUT_OF_MEMORY : null;
    return error.isEmpty()
        ? report(context, time, TaskState.COMPLETE, "finished", "")
        : report(context, time, TaskState.FAILED, message, error, cause);
  }

  /** Returns the error of an exited container, or an empty string if it exited successfully. */
  private static String errorOf(TaskContext context, Exited container) {
    if (!context.fenceReason().isEmpty()) {
      return "task: " + context.fenceReason();
    }
    if (context.lifecycle().postStart().phase() == Phase.FAILED) {
      return "task: " + context.lifecycle().postStart().message();
    }
    if (container.health() == Health.UNHEALTHY) {
      return "task: unhealthy container";
    }
    if (container.exitCode() == 0) {
      return "";
    }
    String cause = container.cause().isEmpty() ? "" : ": " + container.cause();
    return "task: non-zero exit (" + container.exitCode() + ")" + cause;
  }

  /** Returns the failure for a container that the engine could not start. */
  public static Failure startFailure(String engineError) {
    return new Failure(
        "starting container failed: " + engineError,
        "",
        ConfigErrorClassifier.isConfigError(engineError) ? StatusCause.MISCONFIGURED : null);
  }

  private static TaskAction fail(TaskContext context, Instant time, Failure failure) {
    if (failure.cause() == StatusCause.INTERRUPTED) {
      return report(context, time, TaskState.SHUTDOWN, failure.note(), "", failure.cause());
    }
    TaskState state =
        TaskState.STARTING.isAfter(context.lastStatus().state())
            ? TaskState.REJECTED
            : TaskState.FAILED;
    String message = failure.note().isEmpty() ? context.lastStatus().message() : failure.note();
    return report(context, time, state, message, failure.error(), failure.cause());
  }

  private static TaskAction report(
      TaskContext context, Instant time, TaskState state, String message, String error) {
    return report(context, time, state, message, error, null);
  }

  /** Returns an action that reports the status, or the idle action if the status is unchanged. */
  private static TaskAction report(
      TaskContext context,
      Instant time,
      TaskState state,
      String message,
      String error,
      @Nullable StatusCause cause) {
    @Nullable ContainerStatus container = container(context.observed());
    Status status =
        new Status(
            state,
            time,
            message,
            error,
            container == null ? null : container.withOomKills(context.oomKills()),
            ports(context.observed()),
            null,
            cause);
    boolean unchanged = status.equalsIgnoringTimestamps(context.lastStatus());
    return unchanged ? IDLE : new TaskAction.Report(status);
  }

  private static @Nullable ContainerStatus container(ObservedContainer observed) {
    return switch (observed) {
      case Absent ignored -> null;
      case Created created -> new ContainerStatus(created.container(), 0, 0);
      case Running running ->
          new ContainerStatus(
              ContainerId.of(running.container()), running.pid(), 0, null, running.imageVolumes());
      case Exited exited ->
          new ContainerStatus(
              ContainerId.of(exited.container()),
              0,
              exited.exitCode(),
              exited.runDuration(),
              exited.imageVolumes());
    };
  }

  private static List<HostPort> ports(ObservedContainer observed) {
    return observed instanceof Running running ? running.ports() : List.of();
  }
}
