package dev.skep.cli.command.container;

import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Suggestions;
import java.io.PrintStream;
import java.util.Comparator;
import java.util.List;

/**
 * Resolves a command-line argument to a running task. The argument is a service name, a service and
 * slot such as {@code web.2} (a service and node for a global service), or a task ID.
 */
final class RunningTaskResolver {
  private static final String RUNNING = "running";

  private RunningTaskResolver() {}

  /**
   * Returns the running task that the reference identifies.
   *
   * @param notices receives a notice about which task was chosen if several match
   */
  static TaskView find(DaemonClient daemon, String reference, PrintStream notices) {
    List<TaskView> running = requireRunning(reference, candidates(daemon, reference));
    TaskView selected = running.getFirst();
    // A replaced task on a node that is down still appears to run.
    long choices = running.stream().filter(task -> task.desired().equals(RUNNING)).count();
    if (choices > 1) {
      notices.println(
          "%s has %d running tasks; using %s on %s"
              .formatted(reference, choices, selected.name(), selected.node()));
      notices.flush();
    }
    return selected;
  }

  /**
   * Returns the running task in the slot of an earlier choice, because replicas can have different
   * data. Returns another task that the reference identifies only if that slot has been removed.
   */
  static TaskView follow(DaemonClient daemon, String reference, TaskView previous) {
    return follow(candidates(daemon, reference), reference, previous);
  }

  static TaskView follow(List<TaskView> tasks, String reference, TaskView previous) {
    String slot = previous.slot() == 0 ? previous.node() : String.valueOf(previous.slot());
    List<TaskView> own =
        inSlot(tasks, slot).stream().filter(task -> !task.desired().equals("remove")).toList();
    return (own.isEmpty()
            ? requireRunning(reference, tasks)
            : requireRunning(previous.service() + "." + slot, own))
        .getFirst();
  }

  /** Returns the tasks in any state that the reference identifies. */
  private static List<TaskView> candidates(DaemonClient daemon, String reference) {
    String[] parts = reference.split("\\.", 3);
    List<TaskView> tasks;
    try {
      tasks = daemon.list(DaemonClient.servicePath(parts[0]) + "/tasks", TaskView.class);
    } catch (DaemonException e) {
      if (parts.length > 1 || !e.hasCode(ErrorResponse.NOT_FOUND)) {
        throw e;
      }
      return List.of(byId(daemon, reference));
    }
    return parts.length == 1 ? tasks : inSlot(tasks, parts[1]);
  }

  /** Returns at least one of the tasks, in the order of {@link #running}. */
  private static List<TaskView> requireRunning(String reference, List<TaskView> tasks) {
    List<TaskView> running = running(tasks);
    if (running.isEmpty()) {
      throw noRunningTask(reference, reference.split("\\.", 2)[0], tasks);
    }
    return running;
  }

  private static TaskView byId(DaemonClient daemon, String id) {
    TaskView task;
    try {
      task = daemon.get("/tasks/" + DaemonClient.encode(id), TaskView.class);
    } catch (DaemonException e) {
      if (!e.hasCode(ErrorResponse.NOT_FOUND)) {
        throw e;
      }
      String hint = Suggestions.similarService(daemon, id);
      throw CliException.failed(
          "no such service or task: " + id + (hint.isEmpty() ? "; see 'skep service ls'" : hint));
    }
    if (!hasProcess(task)) {
      throw noRunningTask(id, task.service(), List.of(task));
    }
    return task;
  }

  /**
   * Returns the tasks in a slot. Global services have no slot numbers, so the node identifies the
   * slot.
   */
  static List<TaskView> inSlot(List<TaskView> tasks, String slot) {
    return tasks.stream()
        .filter(task ->
            task.slot() == 0
                ? slot.equals(task.node()) || slot.equals(task.nodeId())
                : slot.equals(String.valueOf(task.slot())))
        .toList();
  }

  /** Returns the running tasks, sorted by slot. Tasks whose desired state is running come first. */
  static List<TaskView> running(List<TaskView> tasks) {
    return tasks.stream()
        .filter(RunningTaskResolver::hasProcess)
        .sorted(
            Comparator.comparing((TaskView task) -> !task.desired().equals(RUNNING))
                // A running task with a wait reason may be on a node that is down.
                .thenComparing(task -> task.waitReason() != null)
                .thenComparingInt(TaskView::slot)
                .thenComparing(TaskView::node))
        .toList();
  }

  /** An unready task may need a command, such as one that initializes its cluster. */
  private static boolean hasProcess(TaskView task) {
    return task.state().equals(RUNNING) || task.awaitsReadiness();
  }

  private static CliException noRunningTask(
      String reference, String service, List<TaskView> tasks) {
    String state =
        tasks.stream()
            .max(Comparator.comparing(TaskView::createdAt))
            .map(task -> " (latest task state: " + task.state() + ")")
            .orElse("");
    return CliException.failed(
        "%s has no running task%s; see 'skep service ps %s'".formatted(reference, state, service));
  }
}
