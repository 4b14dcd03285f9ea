package dev.skep.agent;

import dev.skep.agent.lifecycle.HealthCheckRunner;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.agent.task.ObservedContainer.Exited;
import dev.skep.agent.task.ObservedContainer.Health;
import dev.skep.agent.task.ObservedContainer.Running;
import dev.skep.agent.task.PendingHealthCheck;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.api.model.ContainerSpec.HealthCheck;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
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
 * <p>If the first success takes long, the task's status message says how the check fails. The
 * message is stored in the Raft log, so it never contains the check's output, which can hold
 * secrets.
 *
 * <p>The Engine API cannot kill an exec. A probe that exceeds its timeout therefore keeps running,
 * and later probes fail without starting another process until it has exited.
 */
final class StartupProbe {
  /** The age at which a container that has not passed its check gets a status message. */
  private static final Duration MESSAGE_DELAY = Duration.ofSeconds(10);

  /** Maximum number of status messages for one run of a container. Each is a Raft commit. */
  private static final int MAX_MESSAGES = 3;

  /** The exit code that the engine also records for a check that did not finish. */
  private static final int UNFINISHED = -1;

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
    int lastExitCode;
    boolean overdue;
    String message = "";
    int messageCount;

    Target(String container, PendingHealthCheck check, Health health) {
      this.container = container;
      this.check = check;
      this.health = health;
    }
  }

  /**
   * Creates a probe that is idle until it sees a container whose health check is pending.
   *
   * @param onHealthChanged called when {@link #apply} would return a different health, or the
   *     status message may have changed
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
      Target started = target;
      scheduler.scheduleAt(check.startedAt().plus(MESSAGE_DELAY), () -> onOverdue(started));
    }
    if (target.lastExitCode == 0) {
      target.lastExitCode = running.pendingExitCode();
    }
    updateMessage(target);
    return withHealth(observed, target.health);
  }

  private void onOverdue(Target probed) {
    synchronized (this) {
      if (!probed.equals(target) || probed.health != Health.STARTING) {
        return;
      }
      probed.overdue = true;
    }
    onHealthChanged.run();
  }

  /** Updates the task's status message, and returns whether it changed. */
  private boolean updateMessage(Target probed) {
    if (!probed.overdue || probed.health != Health.STARTING) {
      return false;
    }
    String message = "waiting for the health check" + describe(probed.lastExitCode);
    if (message.equals(probed.message) || probed.messageCount == MAX_MESSAGES) {
      return false;
    }
    probed.message = message;
    probed.messageCount++;
    record.healthCheckMessage(message);
    return true;
  }

  private static String describe(int exitCode) {
    return switch (exitCode) {
      case 0 -> "";
      case UNFINISHED -> ": its command timed out or could not be started";
      // Shells use these codes, and so does the engine when it cannot start the program.
      case 126, 127 ->
          ": its command was not found in the container or is not executable (exit code "
              + exitCode
              + ")";
      default -> ": its command exited with code " + exitCode;
    };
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
      complete(probed, number, OptionalInt.of(UNFINISHED));
      return;
    }
    scheduler.schedule(
        probed.check.timeout(), () -> complete(probed, number, OptionalInt.of(UNFINISHED)));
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
  private void complete(Target probed, int number, OptionalInt exitCode) {
    boolean changed;
    synchronized (this) {
      if (!probed.equals(target) || number != probed.completedProbes) {
        return;
      }
      probed.completedProbes++;
      Health before = probed.health;
      probed.lastExitCode = exitCode.orElse(probed.lastExitCode);
      if (exitCode.equals(OptionalInt.of(0))) {
        probed.health = Health.HEALTHY;
        probed.consecutiveFailures = 0;
      } else if (exitCode.isPresent()
          && before == Health.HEALTHY
          && ++probed.consecutiveFailures >= probed.check.retries()) {
        probed.health = Health.UNHEALTHY;
      }
      changed = updateMessage(probed) || probed.health != before;
      scheduleNext(probed);
    }
    if (changed) {
      onHealthChanged.run();
    }
  }
}
