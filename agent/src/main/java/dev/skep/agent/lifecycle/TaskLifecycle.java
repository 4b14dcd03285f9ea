package dev.skep.agent.lifecycle;

import dev.skep.agent.lifecycle.ReadinessProbe.Result;
import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.task.LifecycleStatus;
import dev.skep.agent.task.LifecycleStatus.Hooks;
import dev.skep.agent.task.LifecycleStatus.Phase;
import dev.skep.agent.task.LifecycleStatus.Readiness;
import dev.skep.agent.task.ObservedContainer.Health;
import dev.skep.agent.task.ObservedContainer.Running;
import dev.skep.agent.task.TaskContext;
import dev.skep.agent.task.TaskGoal;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.StatusCause;
import dev.skep.api.value.TaskState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Starts and cancels the hooks and the readiness check of one task. Only the task's reconciler
 * calls it.
 *
 * <p>The task's last status is the only state that survives a restart of the agent. Readiness
 * continues from that status, and hooks that had not finished start again.
 */
public final class TaskLifecycle {
  private final ContainerRuntime runtime;
  private final HealthCheckRunner healthChecks;
  private final AgentScheduler scheduler;
  private final Runnable onChanged;
  private @Nullable Run run;

  /** One run of a container. */
  private record Run(
      String container,
      int pid,
      HookRunner postStart,
      HookRunner preStop,
      @Nullable ReadinessProbe probe) {
    void cancelStartup() {
      postStart.cancel();
      if (probe != null) {
        probe.cancel();
      }
    }
  }

  public TaskLifecycle(
      ContainerRuntime runtime,
      HealthCheckRunner healthChecks,
      AgentScheduler scheduler,
      Runnable onChanged) {
    this.runtime = runtime;
    this.healthChecks = healthChecks;
    this.scheduler = scheduler;
    this.onChanged = onChanged;
  }

  /** Returns whether a container has hooks or a readiness check. */
  public static boolean appliesTo(ContainerSpec spec) {
    return spec.readiness() != null || !spec.postStart().isEmpty() || !spec.preStop().isEmpty();
  }

  /** Starts the commands that are due, cancels the others, and returns the results so far. */
  public LifecycleStatus update(ContainerSpec spec, TaskContext context) {
    if (context.observed() instanceof Running running) {
      if (run == null
          || run.pid() != running.pid()
          || !run.container().equals(running.container())) {
        cancel();
        run = newRun(spec, running, context.lastStatus());
      }
      advance(run, spec, context, running);
    } else {
      cancel();
    }
    if (run == null) {
      return LifecycleStatus.NONE;
    }
    Result result = run.probe() == null ? Result.READY : run.probe().result();
    // The managers withdraw the hooks from the assignment of a task that must stop immediately.
    Hooks preStop = spec.preStop().isEmpty() ? Hooks.NONE : run.preStop().progress();
    return new LifecycleStatus(
        run.postStart().progress(), preStop, result.readiness(), result.message());
  }

  /** Ends the probes, and ignores the results of hooks that are running. */
  public void cancel() {
    if (run != null) {
      run.cancelStartup();
      run.preStop().cancel();
    }
  }

  private static void advance(Run run, ContainerSpec spec, TaskContext context, Running running) {
    if (context.goal() == TaskGoal.STOP
        || context.signaledAt() != null
        || context.lastStatus().state().isTerminal()) {
      run.cancelStartup();
      if (context.allowsPreStop() && !spec.preStop().isEmpty()) {
        run.preStop().start();
      } else {
        run.preStop().cancel();
      }
      return;
    }
    run.postStart().start();
    boolean healthy =
        running.health() != Health.STARTING || context.lastStatus().state() == TaskState.RUNNING;
    if (run.probe() != null && healthy && run.postStart().progress().phase() == Phase.SUCCEEDED) {
      run.probe().start();
    }
  }

  private Run newRun(ContainerSpec spec, Running running, Task.Status last) {
    // A running status has no container if it is only known from the managers.
    boolean adopted =
        last.container() == null
            ? last.state() == TaskState.RUNNING
            : last.container().pid() == running.pid();
    boolean initialized = adopted && last.cause() != StatusCause.START_DELAYED;
    String container = running.container();
    return new Run(
        container,
        running.pid(),
        new HookRunner(
            "post_start",
            initialized ? List.of() : spec.postStart(),
            container,
            runtime,
            scheduler,
            onChanged),
        new HookRunner("pre_stop", spec.preStop(), container, runtime, scheduler, onChanged),
        spec.readiness() == null
            ? null
            : new ReadinessProbe(
                spec.readiness(),
                adopted ? resultOf(last) : Result.INITIAL,
                container,
                runtime,
                healthChecks,
                scheduler,
                onChanged));
  }

  private static Result resultOf(Task.Status last) {
    if (last.awaitsReadiness()) {
      return new Result(
          last.readinessTimedOut() ? Readiness.TIMED_OUT : Readiness.NOT_READY, last.message());
    } else if (last.container() == null) {
      return new Result(Readiness.UNKNOWN, "");
    }
    return last.state() == TaskState.RUNNING ? Result.READY : Result.INITIAL;
  }
}
