package dev.skep.agent.lifecycle;

import dev.skep.agent.runtime.ContainerRunner.Exit;
import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.LifecycleStatus.Hooks;
import dev.skep.agent.task.LifecycleStatus.Phase;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.wire.compose.ComposeValues;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the hooks of one kind in a container, in order, until one fails. Hooks hold no task permit,
 * and their timeouts do not depend on the engine. This class is thread-safe.
 */
final class HookRunner {
  private static final Logger LOG = LoggerFactory.getLogger(HookRunner.class);

  /** Delay before another attempt while the engine is unavailable. */
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  /**
   * Time for the engine to report the exit of a container, which also ends its hook. That exit
   * determines the task's outcome.
   */
  private static final Duration EXIT_DELAY = Duration.ofSeconds(2);

  private final String kind;
  private final List<LifecycleHook> hooks;
  private final String container;
  private final ContainerRuntime runtime;
  private final AgentScheduler scheduler;
  private final Runnable onChanged;

  // The following fields are guarded by this object's monitor.
  private Hooks progress;
  private int current;
  private boolean canceled;

  /**
   * Creates a runner that is idle until {@link #start}.
   *
   * @param kind the Compose key of the hooks
   */
  HookRunner(
      String kind,
      List<LifecycleHook> hooks,
      String container,
      ContainerRuntime runtime,
      AgentScheduler scheduler,
      Runnable onChanged) {
    this.kind = kind;
    this.hooks = hooks;
    this.container = container;
    this.runtime = runtime;
    this.scheduler = scheduler;
    this.onChanged = onChanged;
    this.progress = hooks.isEmpty() ? Hooks.NONE : Hooks.PENDING;
  }

  synchronized Hooks progress() {
    return progress;
  }

  /** Starts the first hook, unless it has been started. */
  synchronized void start() {
    if (progress.equals(Hooks.PENDING)) {
      begin(0);
    }
  }

  /** Ignores the result of the current hook, if there is one, and starts no further hook. */
  synchronized void cancel() {
    canceled = progress.hasStarted();
  }

  private void begin(int index) {
    current = index;
    progress = new Hooks(Phase.UNFINISHED, "running " + name(index));
    Duration timeout = hooks.get(index).timeout();
    scheduler.schedule(timeout, () -> complete(index, describe(Exit.TIMED_OUT, timeout)));
    runAfter(Duration.ZERO, index);
  }

  private void runAfter(Duration delay, int index) {
    scheduler.schedule(delay, scheduler.coalescing(() -> run(index))::request);
  }

  private void run(int index) {
    if (!awaits(index)) {
      return;
    }
    LifecycleHook hook = hooks.get(index);
    try {
      int code = runtime.runHook(container, hook);
      scheduler.schedule(
          code == ObservedContainer.SIGKILL_EXIT_CODE ? EXIT_DELAY : Duration.ZERO,
          () -> complete(index, code == 0 ? "" : describe(code, hook.timeout())));
    } catch (RuntimeFailure.Unavailable e) {
      LOG.debug("cannot run {} in container {} yet", name(index), container, e);
      runAfter(RETRY_DELAY, index);
    } catch (RuntimeFailure | RuntimeException e) {
      LOG.warn("cannot run {} in container {}: {}", name(index), container, e.getMessage());
      scheduler.schedule(
          EXIT_DELAY,
          () -> complete(index, "could not be started; see the daemon log of the node"));
    }
  }

  private synchronized boolean awaits(int index) {
    return !canceled && index == current && progress.phase() == Phase.UNFINISHED;
  }

  private void complete(int index, String failure) {
    synchronized (this) {
      if (!awaits(index)) {
        return;
      }
      if (!failure.isEmpty()) {
        progress = new Hooks(Phase.FAILED, name(index) + " " + failure);
      } else if (index + 1 < hooks.size()) {
        begin(index + 1);
      } else {
        progress = new Hooks(Phase.SUCCEEDED, kind + " succeeded");
      }
    }
    onChanged.run();
  }

  private String name(int index) {
    return kind + " hook " + (index + 1);
  }

  /** Returns how a command failed, as a phrase that follows its name. */
  static String describe(int exitCode, Duration timeout) {
    return switch (exitCode) {
      case Exit.TIMED_OUT -> "timed out (limit: " + ComposeValues.duration(timeout) + ")";
      // Shells use these codes, and so does the engine when it cannot start the program.
      case 126, 127 -> "was not found or could not be executed (exit code " + exitCode + ")";
      default -> "exited with code " + exitCode;
    };
  }
}
