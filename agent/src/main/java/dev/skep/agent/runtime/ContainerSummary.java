package dev.skep.agent.runtime;

import dev.skep.agent.task.ObservedContainer;

/**
 * An entry in the list of this node's containers.
 *
 * @param handle identifies the container and its task
 * @param phase the container's lifecycle phase
 */
public record ContainerSummary(ContainerHandle handle, Phase phase) {
  /** The coarse lifecycle phase of a container. */
  public enum Phase {
    CREATED,
    RUNNING,
    EXITED
  }

  /**
   * Returns whether the container may have changed since the given observation and should be
   * inspected again.
   */
  public boolean differsFrom(ObservedContainer previous) {
    return switch (previous) {
      case ObservedContainer.Absent ignored -> true;
      case ObservedContainer.Created ignored -> phase != Phase.CREATED;
      // The phase does not reflect health, so a container with a health check is always inspected.
      case ObservedContainer.Running running ->
          phase != Phase.RUNNING || running.health() != ObservedContainer.Health.NONE;
      case ObservedContainer.Exited ignored -> phase != Phase.EXITED;
    };
  }
}
