package dev.skep.cli.text;

import dev.skep.api.value.ControlCharacters;
import dev.skep.api.wire.rest.PastFailureView;
import dev.skep.api.wire.rest.TaskFailureView;
import dev.skep.api.wire.rest.TaskView;
import java.util.List;

/** Formats the cause of a task's failure for commands that wait and for {@code skep describe}. */
public final class FailureFormatter {
  /**
   * Maximum number of failures that a command explains. Each needs a request to a node and up to a
   * screen of output.
   */
  public static final int MAX_FAILURES = 5;

  private FailureFormatter() {}

  /** Returns a heading and the indented details, without a final line break. */
  public static String format(TaskView task, TaskFailureView failure) {
    LineBuilder out = new LineBuilder();
    String node = task.node().isEmpty() ? "" : " on " + ControlCharacters.escape(task.node());
    String error =
        task.state().equals("complete")
            ? "the container exited with code 0 instead of running"
            : failure.error();
    String status = task.awaitsHealthCheck() ? "is starting" : "failed";
    out.add("Task " + task.name() + " (" + task.id() + ") " + status + node + ":");
    out.addIf(task.awaitsHealthCheck(), "  " + task.waitingOn());
    return addCause(out, error, failure);
  }

  /** Returns a heading and the indented details, without a final line break. */
  public static String format(PastFailureView failure) {
    LineBuilder out = new LineBuilder();
    out.add(
        ControlCharacters.escape(
            "Task "
                + failure.name()
                + " ("
                + failure.task()
                + ") failed on "
                + failure.node()
                + ":"));
    return addCause(out, failure.cause().error(), failure.cause());
  }

  private static String addCause(LineBuilder out, String error, TaskFailureView failure) {
    out.addIf(!error.isEmpty(), "  " + ControlCharacters.escape(error));
    addBlock(out, "Health check output:", failure.healthOutput().lines().toList());
    addBlock(out, "Last log lines:", failure.logLines());
    out.addIf(
        failure.logLines().isEmpty() && failure.note().isEmpty(), "  The container wrote no logs.");
    out.addIf(!failure.note().isEmpty(), "  Note: " + ControlCharacters.escape(failure.note()));
    return ControlCharacters.escapeText(out.text().stripTrailing());
  }

  private static void addBlock(LineBuilder out, String title, List<String> lines) {
    out.addIf(!lines.isEmpty(), "  " + title);
    lines.forEach(line -> out.add("    " + line));
  }
}
