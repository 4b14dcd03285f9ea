package dev.skep.agent;

import dev.skep.agent.HealthCheckRunner.Result;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.agent.task.ObservedContainer.Exited;
import dev.skep.agent.task.ObservedContainer.Health;
import dev.skep.agent.task.ObservedContainer.Running;
import dev.skep.agent.task.PendingHealthCheck;
import dev.skep.api.model.ContainerSpec.HealthCheck;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Determines the health of one task's container until the engine has a result, which normally takes
 * a whole health check interval. This class is thread-safe.
 *
 * <ol>
 *   <li>It runs the health check on the schedule of {@link PendingHealthCheck#startupDelay} until
 *       the first success. Failures do not count, so only the engine can declare the container
 *       unhealthy in this phase.
 *   <li>It then runs the check at the regular interval and counts failures. A success ends the
 *       start period, but the engine has not seen that success and might ignore failures for
 *       minutes.
 * </ol>
 *
 * <p>The Engine API cannot kill an exec. A probe that exceeds its timeout therefore keeps running,
 * and later probes fail without starting another process until it has exited.
 */
final class StartupProbe {
  private final TaskRecord record;
  private final HealthCheckRunner runner;
  private final AgentScheduler scheduler;
  private final Runnable onHealthChanged;

  /** Guarded by this object's monitor, as are the fields of the target. */
  private @Nullable Target target;

  /** Never reset, because a check that passes while the container stops must not hide the cause. */
  private boolean unhealthy;

  /** One run of a container, with the results of its probes. */
  private static final class Target {
    final String container;
    final PendingHealthCheck check;
    Health health;
    int completedProbes;
    int consecutiveFailures;
    boolean commandRunning;

    Target(String container, PendingHealthCheck check, Health health) {
      this.container = container;
      this.check = check;
      this.health = health;
    }
  }

  /**
   * Creates a probe that is idle until it sees a container whose health check is pending.
   *
   * @param onHealthChanged called when {@link #apply} would return a different health
   */
  StartupProbe(
      TaskRecord record,
      HealthCheckRunner runner,
      AgentScheduler scheduler,
      Runnable onHealthChanged) {
    this.record = record;
    this.runner = runner;
    this.scheduler = scheduler;
    this.onHealthChanged = onHealthChanged;
  }

  /**
   * Starts or stops probing to match the engine's view of the container, and returns that view with
   * the health that the probes have determined.
   */
  synchronized ObservedContainer apply(ObservedContainer observed) {
    unhealthy |=
        (target != null && target.health == Health.UNHEALTHY)
            || (observed instanceof Running running && running.health() == Health.UNHEALTHY);
    if (unhealthy) {
      target = null;
      return withHealth(observed, Health.UNHEALTHY);
    }
    if (!(observed instanceof Running running) || running.pendingCheck() == null) {
      target = null;
      return observed;
    }
    PendingHealthCheck check = running.pendingCheck();
    if (target == null || !target.check.equals(check)) {
      // A task that is already running passed a probe before the agent restarted.
      boolean passed = target == null && record.lastStatus().state() == TaskState.RUNNING;
      target = new Target(running.container(), check, passed ? Health.HEALTHY : Health.STARTING);
      scheduleNext(target);
    }
    return withHealth(observed, target.health);
  }

  private static ObservedContainer withHealth(ObservedContainer observed, Health health) {
    return switch (observed) {
      case Running running -> running.withHealth(health);
      case Exited exited -> exited.withHealth(health);
      default -> observed;
    };
  }

  private void scheduleNext(Target probed) {
    Optional<Duration> delay =
        switch (probed.health) {
          case STARTING ->
              probed.check.startupDelay(
                  scheduler.now(), requestedStartInterval(), probed.completedProbes == 0);
          case HEALTHY -> Optional.of(probed.check.interval());
          case UNHEALTHY, NONE -> Optional.empty();
        };
    delay.ifPresent(
        value -> scheduler.schedule(value, () -> runner.whenAllowed(() -> probe(probed))));
  }

  private @Nullable Duration requestedStartInterval() {
    AssignedTask task = record.assigned();
    HealthCheck check = task == null ? null : task.spec().container().healthCheck();
    Duration interval = check == null ? null : check.startInterval();
    return interval != null && interval.isPositive() ? interval : null;
  }

  private void probe(Target probed) {
    int number;
    boolean blocked;
    synchronized (this) {
      if (!probed.equals(target) || !record.needsContainer()) {
        return;
      }
      number = probed.completedProbes;
      blocked = probed.commandRunning;
      probed.commandRunning = true;
    }
    if (blocked) {
      complete(probed, number, Result.FAILED);
      return;
    }
    scheduler.schedule(probed.check.timeout(), () -> complete(probed, number, Result.FAILED));
    runner.start(
        probed.container,
        probed.check.command(),
        result -> {
          synchronized (this) {
            probed.commandRunning = false;
          }
          complete(probed, number, result);
        });
  }

  /** Records the result of a probe, unless the probe has already completed or timed out. */
  private void complete(Target probed, int number, Result result) {
    boolean changed;
    synchronized (this) {
      if (!probed.equals(target) || number != probed.completedProbes) {
        return;
      }
      probed.completedProbes++;
      Health before = probed.health;
      if (result == Result.PASSED) {
        probed.health = Health.HEALTHY;
        probed.consecutiveFailures = 0;
      } else if (result == Result.FAILED
          && before == Health.HEALTHY
          && ++probed.consecutiveFailures >= probed.check.retries()) {
        probed.health = Health.UNHEALTHY;
      }
      changed = probed.health != before;
      scheduleNext(probed);
    }
    if (changed) {
      onHealthChanged.run();
    }
  }
}
