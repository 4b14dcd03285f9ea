package dev.skep.agent.lifecycle;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.timing.AgentScheduler;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the agent's health probes for all tasks of a node, in the background and at a limited rate.
 * Probes hold no task permit, so a slow health check never delays starting or stopping a task.
 */
public final class HealthCheckRunner {
  private static final Logger LOG = LoggerFactory.getLogger(HealthCheckRunner.class);

  /** Minimum time between the starts of two probes, which limits them to about one CPU core. */
  public static final Duration MIN_SPACING = Duration.ofMillis(50);

  private final Exec exec;
  private final AgentScheduler scheduler;

  /** The earliest start of the next probe. Guarded by this object's monitor. */
  private Instant nextSlot = Instant.MIN;

  /** Runs a command in a container, blocks until it exits, and returns its exit code. */
  @FunctionalInterface
  public interface Exec {
    int run(String container, List<String> command) throws RuntimeFailure, InterruptedException;
  }

  public HealthCheckRunner(Exec exec, AgentScheduler scheduler) {
    this.exec = exec;
    this.scheduler = scheduler;
  }

  /** Runs a non-blocking callback as soon as the rate limit allows another probe. */
  public void whenAllowed(Runnable callback) {
    Instant slot;
    synchronized (this) {
      Instant now = scheduler.now();
      slot = nextSlot.isAfter(now) ? nextSlot : now;
      nextSlot = slot.plus(MIN_SPACING);
    }
    scheduler.scheduleAt(slot, callback);
  }

  /**
   * Starts a probe, and passes its exit code to the callback. The code is empty if the engine could
   * not run the command, for example because the container is paused.
   */
  public void start(String container, List<String> command, Consumer<OptionalInt> onExit) {
    scheduler.coalescing(() -> onExit.accept(run(container, command))).request();
  }

  private OptionalInt run(String container, List<String> command) {
    try {
      return OptionalInt.of(exec.run(container, command));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return OptionalInt.empty();
    } catch (RuntimeFailure | RuntimeException e) {
      // The engine's own checks still decide the container's health.
      LOG.debug("cannot run the health check of container {}", container, e);
      return OptionalInt.empty();
    }
  }
}
