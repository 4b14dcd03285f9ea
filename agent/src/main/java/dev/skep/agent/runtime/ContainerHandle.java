package dev.skep.agent.runtime;

import dev.skep.api.Id;
import dev.skep.api.wire.agent.AssignedTask;
import java.time.Duration;

/**
 * Identifies the container of a task.
 *
 * @param task the ID of the task that the container runs
 * @param name the container name, which is the task name in Swarm's format
 * @param stopGracePeriod how long to wait after the stop signal before killing the container
 */
public record ContainerHandle(Id task, String name, Duration stopGracePeriod) {
  /** Returns the handle for an assigned task's container. */
  public static ContainerHandle of(AssignedTask task) {
    return new ContainerHandle(
        task.id(), task.name(), task.spec().container().effectiveStopGracePeriod());
  }
}
