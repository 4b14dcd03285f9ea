package dev.skep.server.ops.health;

import static dev.skep.api.wire.rest.HealthView.degraded;
import static dev.skep.api.wire.rest.HealthView.healthy;
import static dev.skep.api.wire.rest.HealthView.progressing;

import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.api.value.TaskStatusMessages;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.slots.RestartRule;
import dev.skep.controllers.slots.RolloutAttempts;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Computes the condition of one slot of a service from its task history.
 *
 * @param spec the service's current spec
 * @param attempts identifies the tasks of the service's current rollout
 */
record SlotHealth(ClusterState state, Instant now, ServiceSpec spec, RolloutAttempts attempts) {
  /** Number of consecutive failures that is reported as a crash loop. */
  private static final int CRASH_LOOP_FAILURES = 2;

  /** Minimum time for which a task must run to end a crash loop. */
  private static final Duration MIN_RECOVERY_TIME = Duration.ofSeconds(10);

  /** A task that fails after running for this long does not continue a crash loop. */
  private static final Duration LONG_RUN = ClusterHealth.MAX_SETTLE_TIME.dividedBy(2);

  /** Matches the Docker Engine's errors for an occupied host port, and captures the port. */
  private static final Pattern PORT_CONFLICT =
      Pattern.compile(
          "external connectivity.*?(?:bind host port(?: for)?|Bind for|listen \\w+)"
              + " (?:\\[[^]]*]|[\\d.]*|::):(\\d+).*(?:address already in use|already allocated)");

  /**
   * Returns the slot's condition, or empty if the slot is not in use.
   *
   * @param tasks the slot's tasks, newest first
   */
  Optional<HealthView> evaluate(List<Task> tasks) {
    for (int i = 0; i < tasks.size(); i++) {
      Task task = tasks.get(i);
      if (task.shouldRun() || task.isCompletion() || (i == 0 && isFinalAttempt(task))) {
        return Optional.of(evaluate(task, tasks.subList(i, tasks.size())));
      }
    }
    return Optional.empty();
  }

  /** Returns whether a task of the current rollout has ended and has no replacement. */
  private boolean isFinalAttempt(Task task) {
    RestartPolicy policy = spec.task().restart();
    boolean limited =
        policy.condition() == RestartPolicy.Condition.NONE || policy.maxAttempts() > 0;
    return attempts.includes(task)
        && (RestartRule.terminatedOnItsOwn(task) || (limited && task.slotNode() == null));
  }

  private HealthView evaluate(Task task, List<Task> history) {
    boolean replaced = history.stream().anyMatch(Task::shouldRun);
    if (!replaced) {
      return task.state() == TaskState.COMPLETE
          ? healthy("Completed", "", task.status().at())
          : degraded(
              spec.isJob() ? "JobFailed" : "TaskFailed",
              describe(task) + "; the restart policy allows no further attempts",
              task.meta().updatedAt());
    }
    String waitReason = state.waitReason(task.id()).orElse("");
    List<Task> failures = consecutiveFailures(history);
    return blocked(task, history, waitReason)
        .or(() -> occupiedHostPort(task, failures))
        .or(() -> failing(task, failures, waitReason))
        .orElseGet(() -> starting(task, failures, waitReason));
  }

  /** Returns the condition of a task that cannot run until an operator intervenes. */
  private Optional<HealthView> blocked(Task task, List<Task> history, String waitReason) {
    Optional<Node> node = Optional.ofNullable(task.node()).flatMap(state::node);
    Instant since = node.map(found -> found.status().downSince()).orElse(task.meta().createdAt());
    if (waitReason.startsWith("waiting for volume")) {
      return Optional.of(
          waitReason.contains("is being moved") || waitReason.contains("has not listed")
              ? progressing("WaitingForVolume", waitReason, since)
              : degraded("VolumeUnavailable", waitReason, since));
    } else if (node.filter(Node::isDown).isPresent()) {
      String message = "node " + node.get().meta().name() + " is down";
      return Optional.of(progressing("Rescheduling", message, since));
    } else if (waitReason.startsWith("no suitable node")
        && history.stream().noneMatch(this::isStopping)) {
      return Optional.of(degraded("Unschedulable", waitReason, since));
    } else if (task.isNew() && !waitReason.isEmpty()) {
      return Optional.of(degraded("AddressUnavailable", waitReason, since));
    }
    return Optional.empty();
  }

  /** Returns the condition of a slot whose last task could not bind a host-mode port. */
  private Optional<HealthView> occupiedHostPort(Task task, List<Task> failures) {
    if (failures.isEmpty() || task.state() == TaskState.RUNNING) {
      return Optional.empty();
    }
    Task last = failures.getFirst();
    Matcher conflict = PORT_CONFLICT.matcher(last.status().error());
    if (!conflict.find()) {
      return Optional.empty();
    }
    String where =
        Optional.ofNullable(last.node())
            .flatMap(state::node)
            .map(node -> " on " + node.meta().name())
            .orElse("");
    String message = "another process is using port " + conflict.group(1) + where;
    return Optional.of(degraded("PortUnavailable", message, failures.getLast().status().at()));
  }

  /** Returns whether a task is about to release the resources that it holds on its node. */
  private boolean isStopping(Task task) {
    return !task.shouldRun()
        && task.occupiesNode()
        && Optional.ofNullable(task.node())
            .flatMap(state::node)
            .filter(n -> !n.isDown())
            .isPresent();
  }

  /**
   * Returns the failures that lead up to the first task of the history, newest first. A rejection
   * does not count once a later task has created its container.
   */
  private List<Task> consecutiveFailures(List<Task> history) {
    Task newest = history.getFirst();
    List<Task> failures = new ArrayList<>();
    boolean prepared = wasPrepared(newest);
    for (Task task : history.subList(newest.state().isTerminal() ? 0 : 1, history.size())) {
      boolean sameSpec =
          attempts.includes(newest)
              ? attempts.includes(task)
              : task.revision().equals(newest.revision());
      if (!sameSpec || !RestartRule.terminatedOnItsOwn(task)) {
        break;
      }
      if (prepared && task.state() == TaskState.REJECTED && !timedOutAfterPreparing(task)) {
        continue;
      }
      prepared |= wasPrepared(task);
      failures.add(task);
      if (runTime(task).compareTo(LONG_RUN) >= 0) {
        break;
      }
    }
    return failures;
  }

  private static boolean wasPrepared(Task task) {
    return switch (task.state()) {
      case READY, STARTING, RUNNING, COMPLETE, FAILED -> true;
      default -> false;
    };
  }

  private static boolean timedOutAfterPreparing(Task task) {
    return task.eviction() == Task.EvictionCause.START_DEADLINE_EXCEEDED
        && task.status().container() != null;
  }

  private Optional<HealthView> failing(Task task, List<Task> failures, String waitReason) {
    if (failures.isEmpty()) {
      return Optional.empty();
    }
    Task last = failures.getFirst();
    Instant since = failures.getLast().status().at();
    // A task that runs has also met its start deadline.
    if (last.state() == TaskState.REJECTED && task.state() != TaskState.RUNNING) {
      String error = last.status().error();
      boolean image = error.contains("failed to pull") || error.contains("No such image");
      return Optional.of(degraded(image ? "ImageError" : "TaskRejected", describe(last), since));
    }
    boolean looping = isCrashLoop(failures) || waitReason.startsWith("back-off");
    return looping && !isStable(task, failures)
        ? Optional.of(degraded("CrashLoop", "tasks keep failing: " + describe(last), since))
        : Optional.empty();
  }

  private HealthView starting(Task task, List<Task> failures, String waitReason) {
    if (isStable(task, failures)) {
      return healthy("Running", "", stableAt(task, failures));
    } else if (TaskStatusMessages.isWaitingForHealthCheck(task.state(), task.status().message())) {
      return progressing(
          failures.isEmpty() ? "Starting" : "Restarting",
          task.status().message(),
          task.meta().createdAt());
    } else if (!failures.isEmpty()) {
      Task last = failures.getFirst();
      return progressing("Restarting", describe(last), last.status().at());
    } else if (task.state() == TaskState.RUNNING) {
      return progressing(
          "Starting", "verifying that new tasks are stable", task.meta().createdAt());
    }
    String message = waitReason.isEmpty() ? "waiting for tasks to start" : waitReason;
    return progressing("Starting", message, task.meta().createdAt());
  }

  private static boolean isCrashLoop(List<Task> failures) {
    return failures.size() >= CRASH_LOOP_FAILURES
        && failures.getFirst().state() != TaskState.REJECTED;
  }

  private boolean isStable(Task task, List<Task> failures) {
    return task.state() == TaskState.RUNNING && !now.isBefore(stableAt(task, failures));
  }

  /**
   * Returns the time at which a running task counts as stable. After a crash loop, the task must
   * clearly outlive its predecessor.
   */
  private Instant stableAt(Task running, List<Task> failures) {
    Duration required = spec.update().monitor();
    if (isCrashLoop(failures)) {
      Duration outlived = runTime(failures.getFirst()).multipliedBy(2);
      required = Collections.max(List.of(required, MIN_RECOVERY_TIME, outlived));
    }
    return running
        .status()
        .at()
        .plus(Collections.min(List.of(required, ClusterHealth.MAX_SETTLE_TIME)));
  }

  private static Duration runTime(Task terminated) {
    @Nullable Instant started = terminated.status().runningSince();
    return started == null ? Duration.ZERO : Duration.between(started, terminated.status().at());
  }

  private static String describe(Task terminated) {
    String error = terminated.status().error().replaceFirst("^task: ", "");
    if (!error.isEmpty()) {
      return error;
    }
    return terminated.state() == TaskState.COMPLETE
        ? "the container exited with code 0"
        : "the task was stopped";
  }
}
