package dev.skep.agent.lifecycle;

import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.LifecycleStatus.Readiness;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.api.model.ReadinessCheck;
import dev.skep.api.util.Backoff;
import dev.skep.api.wire.compose.ComposeValues;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalInt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the readiness check of one container, one probe at a time. A probe that the engine cannot
 * run does not count, because it says nothing about the application. This class is thread-safe.
 */
final class ReadinessProbe {
  private static final Logger LOG = LoggerFactory.getLogger(ReadinessProbe.class);

  /**
   * Minimum time that a task stays unready. It limits a flapping task to two Raft commits per
   * minute.
   */
  private static final Backoff DAMPING = new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(1));

  /** The time for which a task must be ready to reset the damping. */
  private static final Duration STABLE_PERIOD = Duration.ofMinutes(5);

  /** The readiness of a task, and its status message if it is not ready. */
  record Result(Readiness readiness, String message) {
    static final Result INITIAL =
        new Result(Readiness.NOT_READY, "waiting for the readiness check");
    static final Result READY = new Result(Readiness.READY, "");
  }

  private final ReadinessCheck check;
  private final String container;
  private final ContainerRuntime runtime;
  private final HealthCheckRunner rateLimit;
  private final AgentScheduler scheduler;
  private final Runnable onChanged;

  // The following fields are guarded by this object's monitor.
  private Result result;
  private Instant since = Instant.EPOCH;
  private boolean started;
  private boolean canceled;
  private long failures;
  private long losses;

  /** Creates a probe that has the given result until {@link #start}. */
  ReadinessProbe(
      ReadinessCheck check,
      Result result,
      String container,
      ContainerRuntime runtime,
      HealthCheckRunner rateLimit,
      AgentScheduler scheduler,
      Runnable onChanged) {
    this.check = check;
    this.result = result;
    this.container = container;
    this.runtime = runtime;
    this.rateLimit = rateLimit;
    this.scheduler = scheduler;
    this.onChanged = onChanged;
  }

  synchronized Result result() {
    return result;
  }

  /** Starts probing, unless it has been started. */
  synchronized void start() {
    if (!started) {
      started = true;
      since = scheduler.now();
      requestProbe();
    }
  }

  /** Stops probing permanently. */
  synchronized void cancel() {
    canceled = true;
  }

  private synchronized void requestProbe() {
    if (!canceled) {
      rateLimit.whenAllowed(scheduler.coalescing(this::probe)::request);
    }
  }

  private void probe() {
    OptionalInt exitCode = OptionalInt.empty();
    try {
      exitCode = OptionalInt.of(runtime.runReadinessCheck(container, check));
    } catch (RuntimeFailure | RuntimeException e) {
      LOG.debug("cannot run the readiness check of container {}", container, e);
    }
    if (complete(exitCode)) {
      onChanged.run();
    }
  }

  /** Schedules the next probe, and returns whether the result has changed. */
  private synchronized boolean complete(OptionalInt exitCode) {
    Result before = result;
    Duration elapsed = Duration.between(since, scheduler.now());
    if (exitCode.orElse(-1) == 0) {
      onSuccess(elapsed);
    } else {
      onFailure(exitCode, elapsed);
    }
    boolean frequent =
        result.readiness() == Readiness.NOT_READY
            && losses == 0
            && check.startInterval().compareTo(check.interval()) < 0;
    scheduler.schedule(frequent ? check.startInterval() : check.interval(), this::requestProbe);
    return !result.equals(before);
  }

  private void onSuccess(Duration elapsed) {
    failures = 0;
    if (result.readiness() != Readiness.READY
        && (losses == 0 || elapsed.compareTo(DAMPING.delayAfter(losses)) >= 0)) {
      result = Result.READY;
      since = scheduler.now();
    }
  }

  private void onFailure(OptionalInt exitCode, Duration elapsed) {
    failures += exitCode.isPresent() ? 1 : 0;
    String cause =
        "the check "
            + (exitCode.isPresent()
                ? HookRunner.describe(exitCode.getAsInt(), check.timeout())
                : "could not be started");
    Result unready = new Result(Readiness.NOT_READY, "not ready: " + cause);
    switch (result.readiness()) {
      case READY, UNKNOWN -> {
        if (failures >= check.retries()) {
          result = unready;
          losses = elapsed.compareTo(STABLE_PERIOD) < 0 ? losses + 1 : 1;
          since = scheduler.now();
        }
      }
      case NOT_READY -> {
        if (elapsed.compareTo(check.startPeriod()) >= 0) {
          result =
              new Result(
                  Readiness.TIMED_OUT,
                  "not ready for over "
                      + ComposeValues.duration(check.startPeriod())
                      + ": "
                      + cause);
        } else if (result.equals(Result.INITIAL) && failures >= check.retries()) {
          result = unready;
        }
      }
      case TIMED_OUT -> {}
    }
  }
}
