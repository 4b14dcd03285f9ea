package dev.skep.controllers.health;

import static dev.skep.api.wire.rest.HealthView.degraded;
import static dev.skep.api.wire.rest.HealthView.healthy;
import static dev.skep.api.wire.rest.HealthView.progressing;

import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ReasonCode.Category;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.DockerTaskErrors;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.BackupTargets;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.slots.RestartRule;
import dev.skep.controllers.slots.RolloutAttempts;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Computes the condition of one slot of a service from its task history.
 *
 * @param spec the service's current spec
 * @param attempts identifies the tasks of the service's current rollout
 */
record SlotHealth(ClusterState state, Instant now, ServiceSpec spec, RolloutAttempts attempts) {

  /**
   * Returns the slot's condition, or empty if the slot is not in use.
   *
   * @param all the slot's tasks, newest first
   */
  Optional<HealthView> evaluate(List<Task> all) {
    List<Task> tasks =
        all.size() == 1 ? all : all.stream().filter(task -> !task.isAbandonedMove()).toList();
    for (int i = 0; i < tasks.size(); i++) {
      Task task = tasks.get(i);
      if (task.shouldRun() || task.isCompletion() || (i == 0 && isFinalAttempt(tasks))) {
        return Optional.of(evaluate(task, tasks.subList(i, tasks.size())));
      }
    }
    return Optional.empty();
  }

  /** Returns whether the newest task belongs to the current rollout and will not be replaced. */
  private boolean isFinalAttempt(List<Task> tasks) {
    Task newest = tasks.getFirst();
    if (!attempts.includes(newest)) {
      return false;
    }
    boolean terminated = RestartRule.terminatedOnItsOwn(newest);
    if (tasks.stream().anyMatch(Task::shouldRun)) {
      // A start-first replacement has failed, and the previous task keeps running.
      return terminated;
    }
    List<Task> history = tasks.reversed().stream().filter(attempts::includes).toList();
    return (RestartRule.endsAttemptOnNode(newest) || newest.slotNode() == null)
        && !RestartRule.allows(spec.restart(), history);
  }

  private HealthView evaluate(Task task, List<Task> history) {
    boolean replaced = history.stream().anyMatch(Task::shouldRun);
    if (!replaced) {
      return task.state() == TaskState.COMPLETE
          ? healthy(HealthReason.COMPLETED, "", task.status().at())
          : degraded(
                  spec.isJob() ? HealthReason.JOB_FAILED : HealthReason.TASK_FAILED,
                  "%s; the restart policy allows no further attempts; see '%s'"
                      .formatted(describe(task), diagnosticCommand(task)),
                  task.meta().updatedAt())
              .withRemedy(diagnosticCommand(task), "see why the task failed");
    }
    Optional<Reason> waitReason = state.waitReason(task.id());
    FailureSeries failures = FailureSeries.of(history, attempts);
    return blocked(task, history, waitReason)
        .or(() -> occupiedHostPort(task, failures))
        .or(() -> failing(task, failures, waitReason))
        .orElseGet(() -> starting(task, failures, waitReason));
  }

  /**
   * Returns the condition of a task that waits for a node, a volume, or an address, or is unready
   * or paused.
   */
  Optional<HealthView> blocked(Task task, List<Task> history, Optional<Reason> waitReason) {
    Optional<Node> node = Optional.ofNullable(task.node()).flatMap(state::node);
    Instant since = node.map(found -> found.status().downSince()).orElse(task.meta().createdAt());
    String nodeName = node.map(found -> found.meta().name()).orElse("");
    String waitMessage = waitReason.map(Reason::message).orElse("");
    Optional<Reason> diskFull =
        task.status().waitReason().filter(it -> it.is(ReasonCode.DISK_FULL));
    if (waitReason.filter(reason -> reason.has(ReasonCode.NODE_CONNECTING)).isPresent()) {
      return Optional.of(progressing(HealthReason.WAITING_FOR_NODE, waitMessage, since));
    } else if (isIn(Category.VOLUME_BUSY, waitReason)) {
      return Optional.of(progressing(HealthReason.WAITING_FOR_VOLUME, waitMessage, since));
    } else if (isIn(Category.VOLUME_UNAVAILABLE, waitReason)) {
      Reason reason = waitReason.orElseThrow();
      return Optional.of(
          degraded(HealthReason.VOLUME_UNAVAILABLE, afterLongShutdown(reason).orElse(reason), since)
              .withDefaultRemedy(Kind.VOLUME, reason.argument("volume")));
    } else if (node.filter(Node::isDown).isPresent()) {
      String message = "node " + node.get().meta().name() + " is down";
      return Optional.of(progressing(HealthReason.RESCHEDULING, message, since));
    } else if (node.filter(Node::isAwaited).isPresent()) {
      String message =
          "node " + node.get().meta().name() + " has not connected since the cluster was recovered";
      return Optional.of(
          degraded(HealthReason.NODE_UNAVAILABLE, message, node.get().meta().updatedAt())
              .withDefaultRemedy(Kind.NODE, nodeName));
    } else if (diskFull.isPresent()) {
      String message = "the task on node %s is %s".formatted(nodeName, diskFull.get().message());
      return Optional.of(
          degraded(HealthReason.DISK_FULL, message, since)
              .withRemedy("skep describe node " + nodeName, "see which disk is full"));
    } else if (task.status().failsReadiness()) {
      String message = "the task on node %s is %s".formatted(nodeName, task.status().message());
      return Optional.of(degraded(HealthReason.NOT_READY, message, task.status().at()));
    } else if (task.state() == TaskState.RUNNING && !task.isServing()) {
      String unpause = "docker unpause " + task.name(spec.name());
      String message = "the container is paused; run '%s' on node %s".formatted(unpause, nodeName);
      return Optional.of(
          degraded(HealthReason.TASK_PAUSED, message, since)
              .withRemedy(unpause, "resume the container on node " + nodeName));
    } else if (waitReason.filter(reason -> reason.is(ReasonCode.NO_SUITABLE_NODE)).isPresent()
        && history.stream().noneMatch(this::isStopping)) {
      return Optional.of(degraded(HealthReason.UNSCHEDULABLE, waitMessage, since));
    } else if (task.isNew() && waitReason.isPresent()) {
      return Optional.of(degraded(HealthReason.ADDRESS_UNAVAILABLE, waitMessage, since));
    }
    return Optional.empty();
  }

  /** Returns the advice for a lost node if an announced shutdown lasts longer than a reboot. */
  private Optional<Reason> afterLongShutdown(Reason reason) {
    String volume = reason.argument("volume");
    return reason.is(ReasonCode.VOLUME_NODE_SHUT_DOWN)
        ? BackupTargets.locate(state, volume).stream()
            .filter(node -> VolumeRecovery.isLost(node, now))
            .findFirst()
            .map(node -> VolumeRecovery.nodeDown(state, volume, node))
        : Optional.empty();
  }

  private static boolean isIn(Category category, Optional<Reason> waitReason) {
    return waitReason.filter(reason -> reason.is(category)).isPresent();
  }

  /** Returns the condition of a slot whose last task could not bind a host-mode port. */
  private Optional<HealthView> occupiedHostPort(Task task, FailureSeries failures) {
    @Nullable Task last = failures.last().orElse(null);
    if (last == null || task.state() == TaskState.RUNNING) {
      return Optional.empty();
    }
    Optional<String> port = DockerTaskErrors.findOccupiedPort(last.status().error());
    if (port.isEmpty()) {
      return Optional.empty();
    }
    String where =
        Optional.ofNullable(last.node())
            .flatMap(state::node)
            .map(node -> " on " + node.meta().name())
            .orElse("");
    String message = "another process is using port " + port.get() + where;
    return Optional.of(degraded(HealthReason.PORT_UNAVAILABLE, message, failures.since()));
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

  private Optional<HealthView> failing(
      Task task, FailureSeries failures, Optional<Reason> waitReason) {
    @Nullable Task last = failures.last().orElse(null);
    // A task that runs has also met its start deadline.
    if (last != null && last.state() == TaskState.REJECTED && task.state() != TaskState.RUNNING) {
      boolean image = last.status().cause() == Task.StatusCause.IMAGE_UNAVAILABLE;
      return Optional.of(
          degraded(
              image ? HealthReason.IMAGE_ERROR : HealthReason.TASK_REJECTED,
              describe(last),
              failures.since()));
    }
    boolean looping =
        failures.isCrashLoop() || (last != null && isIn(Category.BACKOFF, waitReason));
    if (!looping || isStable(task, failures)) {
      return Optional.empty();
    }
    String cause =
        last == null ? "increase the task history limit to see the error" : describe(last);
    return Optional.of(
        degraded(HealthReason.CRASH_LOOP, "tasks keep failing: " + cause, failures.since()));
  }

  private HealthView starting(Task task, FailureSeries failures, Optional<Reason> waitReason) {
    @Nullable Task last = failures.last().orElse(null);
    if (isStable(task, failures)) {
      return healthy(HealthReason.RUNNING, "", failures.stableAt(task, spec.update().monitor()));
    } else if (task.status().waitReason().isPresent()) {
      return progressing(
          last == null ? HealthReason.STARTING : HealthReason.RESTARTING,
          task.status().message(),
          task.meta().createdAt());
    } else if (last != null) {
      return progressing(HealthReason.RESTARTING, describe(last), last.status().at());
    } else if (task.state() == TaskState.RUNNING) {
      return progressing(
          HealthReason.STARTING, "verifying that new tasks are stable", task.meta().createdAt());
    }
    String message = waitReason.map(Reason::message).orElse("waiting for tasks to start");
    return progressing(HealthReason.STARTING, message, task.meta().createdAt());
  }

  private boolean isStable(Task task, FailureSeries failures) {
    return task.state() == TaskState.RUNNING
        && !now.isBefore(failures.stableAt(task, spec.update().monitor()));
  }

  /** Returns a read-only command that helps to explain a failure. A rejected task has no logs. */
  private String diagnosticCommand(Task failed) {
    return (failed.state() == TaskState.REJECTED
            ? "skep service ps --no-trunc "
            : "skep service logs --tail 50 ")
        + spec.name();
  }

  private static String describe(Task terminated) {
    String error = DockerTaskErrors.withoutPrefix(terminated.status().error());
    if (!error.isEmpty()) {
      return error;
    } else if (terminated.eviction() == Task.EvictionCause.NODE_LOST) {
      return "the task's node went down, so its outcome is unknown";
    }
    return terminated.state() == TaskState.COMPLETE
        ? "the container exited with code 0"
        : "the task was stopped";
  }
}
