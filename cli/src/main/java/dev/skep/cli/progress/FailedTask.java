package dev.skep.cli.progress;

import dev.skep.api.state.TaskMessages;
import dev.skep.api.wire.rest.TaskView;
import java.util.List;

/**
 * A task that terminated although it should have kept running or completed, or that is slow to pass
 * its first health check.
 *
 * @param slot the key of the task's slot, which its replacements share
 * @param task the task
 */
public record FailedTask(String slot, TaskView task) {
  /** Returns the tasks whose IDs occur in a message, such as the reason for a rollback. */
  static List<FailedTask> namedIn(String message, List<TaskView> tasks) {
    return tasks.stream()
        .filter(task -> message.contains(task.id()))
        .map(task -> new FailedTask(task.name(), task))
        .toList();
  }

  /**
   * Returns whether both tasks have the same error. The parts that differ between attempts, such as
   * IDs, are ignored. So is the engine's certainty about an OOM kill.
   */
  boolean hasSameError(FailedTask other) {
    return normalizedError().equals(other.normalizedError());
  }

  private String normalizedError() {
    return TaskMessages.normalize(task.error()).replace("killed, possibly ", "");
  }
}
