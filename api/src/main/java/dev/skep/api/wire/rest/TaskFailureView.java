package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * The cause of a task's failure. The health check output and the log lines are read from the task's
 * node on request. Each field has at most 20 lines of 1,000 characters, and contains no terminal
 * control sequences.
 *
 * @param error the task's error message, or empty if it has none
 * @param healthOutput the output of the last health check if that check failed; otherwise empty
 * @param logLines the container's last log lines, oldest first and without line terminators
 * @param note the reason why details are missing, or empty if none are
 */
public record TaskFailureView(
    String error, String healthOutput, List<String> logLines, String note) {
  public TaskFailureView {
    error = Immutable.string(error);
    healthOutput = Immutable.string(healthOutput);
    logLines = Immutable.list(logLines);
    note = Immutable.string(note);
  }
}
