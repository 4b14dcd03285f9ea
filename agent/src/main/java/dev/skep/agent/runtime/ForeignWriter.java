package dev.skep.agent.runtime;

/**
 * A container that skep did not start, and that can write to a volume of a task.
 *
 * @param container the container's name
 * @param volume the volume's name
 */
public record ForeignWriter(String container, String volume) {
  /** The label with which a container's user allows tasks to write to its volumes. */
  public static final String ALLOWED_LABEL = "dev.skep.shares-volumes";

  /** Returns the status of a task that waits for this container, with the choices of its user. */
  public String describeWait() {
    return ("waiting for container %1$s, which writes to volume %2$s and is not part of this stack; run"
            + " 'docker stop %1$s' on the task's node, or give the service another volume. If both may"
            + " write to the same files, re-create the container with the label %3$s=true")
        .formatted(container, volume, ALLOWED_LABEL);
  }
}
