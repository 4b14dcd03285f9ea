package dev.skep.agent.task;

import dev.skep.api.model.Task;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** A single action to perform for a task. */
public sealed interface TaskAction {
  /** Reports a new status to the managers. */
  record Report(Task.Status status) implements TaskAction {}

  /** Creates the container and its files, pulling the image if necessary. */
  record Create() implements TaskAction {}

  /** Starts the container. */
  record Start() implements TaskAction {}

  /** Sends the configured stop signal to the container. */
  record Signal() implements TaskAction {}

  /** Kills the container immediately. */
  record Kill() implements TaskAction {}

  /** Removes the secret and config files after the container has exited. */
  record RemoveFiles() implements TaskAction {}

  /** Removes the container. */
  record Remove() implements TaskAction {}

  /** Stops tracking a task that has been completely cleaned up. */
  record StopTracking() implements TaskAction {}

  /**
   * Does nothing until something changes.
   *
   * @param until the time at which to check again even if nothing has changed, or null to wait
   *     indefinitely
   */
  record Idle(@Nullable Instant until) implements TaskAction {}
}
