package dev.skep.cli.command.manifest;

import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ChangeReport.TaskChange;
import java.util.TreeMap;

/** Formats the tasks that a plan would start, stop or move. */
final class TaskPreviewFormatter {
  private static final String INDENT = "    ";

  private TaskPreviewFormatter() {}

  /** Returns a heading and one line for each slot, or an empty string if no task is affected. */
  static String format(ChangeReport.Tasks tasks) {
    if (tasks.changes().isEmpty() && tasks.complete()) {
      return "";
    }
    int width = tasks.changes().stream().mapToInt(change -> name(change).length()).max().orElse(1);
    StringBuilder out = new StringBuilder("Tasks:\n");
    for (TaskChange change : tasks.changes()) {
      String line =
          ("%-7s  %-" + width + "s  %s").formatted(change.action(), name(change), details(change));
      out.append(INDENT).append(line).append('\n');
    }
    if (tasks.omitted() > 0) {
      out.append(INDENT).append("and ").append(tasks.omitted()).append(" more\n");
    }
    if (!tasks.complete()) {
      out.append(INDENT).append("(the prediction is incomplete; more tasks can be affected)\n");
    }
    if (!tasks.releases().isEmpty()) {
      out.append("Update settings:\n");
      new TreeMap<>(tasks.releases())
          .forEach((service, settings) -> out.append(INDENT + service + ": " + settings + "\n"));
    }
    return out.toString();
  }

  private static String name(TaskChange change) {
    return change.service() + "." + change.slot();
  }

  private static String details(TaskChange change) {
    return switch (change.action()) {
      case "move" -> change.from() + " → " + change.to();
      case "pending", "canary" -> change.reason();
      case "stop" ->
          change.from() + (change.reason().isEmpty() ? "" : "; then pending: " + change.reason());
      default -> change.to();
    };
  }
}
