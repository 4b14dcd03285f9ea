package dev.skep.agent;

import dev.skep.agent.FaultyRuntime.Behavior;
import dev.skep.agent.fencing.LeaseManager;
import dev.skep.agent.timing.ExecutionContext;
import dev.skep.api.model.Task;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.TaskReport;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.Function;

/**
 * A single-threaded test fixture that runs an agent on a simulated runtime with a manually advanced
 * clock.
 */
final class SimulatedNode {
  final FaultyRuntime runtime;
  final FakeDataPlane dataPlane = new FakeDataPlane();
  Agent agent;

  /** The settings of the next agent. */
  Agent.Settings settings = Agent.Settings.defaults();

  private final Map<dev.skep.api.Id, List<String>> history = new HashMap<>();
  private final PriorityQueue<PendingTimer> timers =
      new PriorityQueue<>(Comparator.comparing(PendingTimer::when));
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");

  private record PendingTimer(Instant when, Runnable callback) {}

  SimulatedNode() {
    this(task -> Behavior.DEFAULT, AssignmentCache.none());
  }

  SimulatedNode(Function<AssignedTask, Behavior> behaviors, AssignmentCache cache) {
    this.runtime = new FaultyRuntime(behaviors);
    this.agent = newAgent(cache);
  }

  /**
   * Discards the agent as if its process had been killed, and starts a new one on the same runtime.
   */
  void replaceAgent(AssignmentCache cache) {
    agent.close();
    timers.clear();
    history.clear();
    agent = newAgent(cache);
  }

  /** Stops the agent, then the containers with the given exit code, and boots the host again. */
  void reboot(AssignmentCache cache, int exitCode) {
    agent.close();
    runtime.reboot(exitCode);
    replaceAgent(cache);
  }

  private Agent newAgent(AssignmentCache cache) {
    Agent created =
        new Agent(
            settings,
            runtime,
            cache,
            new StatusOutbox(() -> {}),
            new ExecutionContext(
                () -> now,
                (when, callback) -> timers.add(new PendingTimer(when, callback)),
                Runnable::run),
            LeaseManager.withoutWatchdog(() -> now.toEpochMilli()),
            dataPlane);
    created.start();
    return created;
  }

  /** Advances the clock and fires any timers that are due. */
  void advance(Duration time) {
    Instant end = now.plus(time);
    while (!timers.isEmpty() && !timers.peek().when().isAfter(end)) {
      PendingTimer next = timers.remove();
      now = next.when().isAfter(now) ? next.when() : now;
      next.callback().run();
    }
    now = end;
  }

  /** Returns the task's most recent report, formatted as {@code state: error}. */
  String state(AssignedTask task) {
    drain();
    List<String> reports = history.getOrDefault(task.id(), List.of());
    return reports.isEmpty() ? "" : reports.getLast();
  }

  /** Returns every status that the outbox has sent for the task. */
  List<String> reports(AssignedTask task) {
    drain();
    return history.getOrDefault(task.id(), List.of());
  }

  Task.Status status(AssignedTask task) {
    Task.Status status = agent.statuses().get(task.id());
    if (status == null) {
      throw new AssertionError("no status for task " + task.name());
    }
    return status;
  }

  private void drain() {
    agent
        .outbox()
        .poll()
        .ifPresent(message -> {
          for (TaskReport report : message.tasks()) {
            history
                .computeIfAbsent(report.task(), task -> new ArrayList<>())
                .add(format(report.status()));
          }
          agent.outbox().acknowledge(message.number());
          drain();
        });
  }

  private static String format(Task.Status status) {
    return status.state().wireName() + (status.error().isEmpty() ? "" : ": " + status.error());
  }
}
