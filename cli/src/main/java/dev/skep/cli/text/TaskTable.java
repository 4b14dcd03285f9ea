package dev.skep.cli.text;

import dev.skep.api.model.ReasonCode;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.api.wire.rest.TaskView;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Formats tasks for {@code service ps}. The newest task of each slot comes first, and older tasks
 * are indented below it.
 */
public final class TaskTable {
  /** Maximum length of a truncated error, including the ellipsis but not the quotes. */
  private static final int MAX_ERROR_LENGTH = 30;

  private TaskTable() {}

  /**
   * Builds the table.
   *
   * @param noTrunc whether IDs, images and errors are left untruncated
   */
  public static TextTable of(List<TaskView> tasks, Instant now, boolean noTrunc) {
    TextTable table =
        TextTable.of(
            "ID", "NAME", "IMAGE", "NODE", "DESIRED STATE", "CURRENT STATE", "ERROR", "PORTS");
    String previous = "";
    for (TaskView task : sorted(tasks)) {
      table.addRow(
          DockerFormat.id(task.id(), noTrunc),
          (task.name().equals(previous) ? " \\_ " : "")
              + task.name()
              + (task.canary() ? " (canary)" : ""),
          DockerFormat.image(task.image(), noTrunc),
          task.node(),
          DockerFormat.capitalize(task.desired()),
          currentState(task, now),
          reason(task, now, noTrunc),
          PortsFormatter.formatTaskPorts(task.ports()));
      previous = task.name();
    }
    return table;
  }

  /** Sorts tasks by name, and then puts the desired tasks first, and the newer ones. */
  public static List<TaskView> sorted(List<TaskView> tasks) {
    return tasks.stream()
        .sorted(
            Comparator.comparing(TaskView::name, NaturalOrder.ORDER)
                .thenComparing(it -> List.of("shutdown", "remove").contains(it.desired()))
                .thenComparing(TaskView::createdAt, Comparator.reverseOrder()))
        .toList();
  }

  /** Formats the current state column, for example {@code Running 5 minutes ago}. */
  static String currentState(TaskView task, Instant now) {
    return DockerFormat.capitalize(task.displayState())
        + " "
        + HumanDuration.since(task.since(), now);
  }

  /** Returns the task's error or, if there is none, the reason why it is pending. */
  static String reason(TaskView task, Instant now, boolean noTrunc) {
    String reason = task.error().isEmpty() ? task.waitingOn() : task.error();
    if (reason.isEmpty()) {
      return "";
    }
    String line = Strings.oneLine(reason);
    return "\"" + (noTrunc ? line : shorten(task, line, now)) + "\"";
  }

  private static String shorten(TaskView task, String reason, Instant now) {
    @Nullable ReasonView wait = task.waitReason();
    if (!task.error().isEmpty() || wait == null || !wait.is(ReasonCode.Category.BACKOFF)) {
      return DockerFormat.truncate(reason, MAX_ERROR_LENGTH);
    }
    long seconds = Instant.parse(wait.argument("until")).getEpochSecond() - now.getEpochSecond();
    return "back-off: next try in " + Math.max(0, seconds) + "s";
  }
}
