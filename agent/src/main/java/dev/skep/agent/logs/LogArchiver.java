package dev.skep.agent.logs;

/** Lets code that removes a task's container without the node's agent keep the container's log. */
@FunctionalInterface
public interface LogArchiver {
  /** Archives nothing. */
  LogArchiver NONE = _ -> {};

  /**
   * Archives the log of a stopped task container, and ignores any other container. This method
   * blocks. A failure is only logged, because nothing may prevent the removal of the container.
   *
   * @param container the ID of the container
   */
  void archiveLog(String container);
}
