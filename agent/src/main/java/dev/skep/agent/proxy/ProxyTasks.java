package dev.skep.agent.proxy;

import dev.skep.api.Id;
import java.util.OptionalInt;

/** The operations on tasks that are needed to replace a proxy that hangs. Calls do not block. */
public interface ProxyTasks {
  /** Returns the host's ID of a task's main process, or empty unless the task is running. */
  OptionalInt pid(Id task);

  /** Adds a note to the status of a running task that does not respond, or removes the note. */
  void setUnresponsive(Id task, boolean unresponsive);

  /**
   * Kills an {@linkplain #setUnresponsive unresponsive} task without a grace period. Has no effect
   * while the task should run and the managers cannot replace it, because it may still recover.
   *
   * @param reason the task's error
   */
  void kill(Id task, String reason);
}
