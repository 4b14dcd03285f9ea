package dev.skep.cli.progress;

import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.text.NaturalOrder;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Polls a drained node until its tasks have stopped and their replacements have started. */
public final class DrainWaiter {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  private final DaemonClient daemon;
  private final String node;
  private final ProgressDisplay display;

  /** The tasks that have been seen on the node, by ID. */
  private final Map<String, TaskView> tasks = new HashMap<>();

  private List<DrainProgress> progress = List.of();

  /**
   * The result of waiting.
   *
   * @param failure why the node is not drained, or empty if it is
   * @param warnings one line for each task whose replacement cannot run
   */
  public record Result(Optional<String> failure, List<String> warnings) {}

  private DrainWaiter(DaemonClient daemon, String node, ProgressDisplay display) {
    this.daemon = daemon;
    this.node = node;
    this.display = display;
  }

  /**
   * Creates a waiter and records the node's tasks. Call this before the node is drained, so that
   * tasks that stop immediately are followed as well.
   *
   * @param node the hostname, ID or unique ID prefix of the node
   * @throws DaemonException if the node does not exist or the daemon is unreachable
   */
  public static DrainWaiter beforeDrain(DaemonClient daemon, String node, ProgressDisplay display) {
    DrainWaiter waiter = new DrainWaiter(daemon, node, display);
    waiter.recordTasks();
    return waiter;
  }

  /**
   * Waits until the node is drained, the drain is blocked or canceled, or the timeout expires.
   *
   * @throws DaemonException if the daemon rejects a request or is still unreachable at the timeout
   */
  public Result run(Duration timeout, InstantSource clock, ConvergenceWaiter.Sleeper sleeper)
      throws InterruptedException {
    Instant deadline = clock.instant().plus(timeout);
    Instant lastChange = clock.instant();
    while (true) {
      Instant now = clock.instant();
      List<DrainProgress> previous = progress;
      try {
        if (!poll()) {
          return failure("is no longer set to drain");
        }
        lastChange = progress.equals(previous) ? lastChange : now;
        if (progress.stream().allMatch(DrainProgress::isFinished)) {
          return new Result(Optional.empty(), lines(DrainProgress.State.STRANDED));
        }
        if (isBlocked() && !now.isBefore(lastChange.plus(StabilityTracker.IDLE_TIMEOUT))) {
          return failure("cannot be drained until the replacements of its tasks are scheduled");
        }
        if (now.isAfter(deadline)) {
          return failure("was not drained within " + timeout.toSeconds() + " s");
        }
      } catch (DaemonException e) {
        if (!e.isTransient() || now.isAfter(deadline)) {
          throw e;
        }
        display.showNotice(e.getMessage() + " (retrying)");
      }
      sleeper.sleep(POLL_INTERVAL);
    }
  }

  /** Returns whether a task has stopped and its replacement cannot run, as of the last poll. */
  public boolean hasStrandedTasks() {
    return !lines(DrainProgress.State.STRANDED).isEmpty();
  }

  /** Fetches and shows the progress. Returns false if the node is no longer set to drain. */
  private boolean poll() {
    NodeView view =
        daemon
            .get("/nodes/" + DaemonClient.encode(node) + "?fresh=true", NodeView.Detail.class)
            .node();
    if (!view.availability().equals("drain")) {
      return false;
    }
    recordTasks();
    Map<String, List<TaskView>> byService = new HashMap<>();
    List<DrainProgress> current =
        tasks.values().stream()
            .map(task ->
                DrainProgress.of(
                    task,
                    byService.computeIfAbsent(task.serviceId(), this::tasksOf),
                    view.state().equals("down")))
            .distinct()
            .sorted(Comparator.comparing(DrainProgress::line, NaturalOrder.ORDER))
            .toList();
    current.stream()
        .filter(task -> !progress.contains(task))
        .forEach(task -> display.showNotice(task.line()));
    progress = current;
    return true;
  }

  private void recordTasks() {
    daemon.list("/tasks?node=" + DaemonClient.encode(node), TaskView.class).stream()
        .filter(DrainProgress::isActive)
        .forEach(task -> tasks.put(task.id(), task));
  }

  private List<TaskView> tasksOf(String service) {
    try {
      return daemon.list(DaemonClient.servicePath(service) + "/tasks", TaskView.class);
    } catch (DaemonException e) {
      if (e.hasCode(ErrorResponse.NOT_FOUND)) {
        return List.of();
      }
      throw e;
    }
  }

  /** Returns whether a replacement cannot be scheduled and no other task is moving. */
  private boolean isBlocked() {
    return !lines(DrainProgress.State.BLOCKED).isEmpty()
        && lines(DrainProgress.State.MOVING).isEmpty();
  }

  private List<String> lines(DrainProgress.State state) {
    return progress.stream()
        .filter(task -> task.state() == state)
        .map(DrainProgress::line)
        .toList();
  }

  private Result failure(String problem) {
    String remaining =
        progress.stream()
            .filter(task -> !task.isFinished())
            .map(task -> "\n  " + task.line())
            .collect(Collectors.joining());
    String hint =
        isBlocked()
            ? "\nMake a suitable node available, or allow the tasks to stop first with 'skep"
                + " service update --update-order stop-first SERVICE'."
            : "";
    return new Result(
        Optional.of("node " + node + " " + problem + remaining + hint),
        lines(DrainProgress.State.STRANDED));
  }
}
