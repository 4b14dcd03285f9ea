package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.List;

/**
 * The log of a task's container that a node can provide, even if the task no longer exists.
 *
 * @param container the container ID
 * @param task the task ID
 * @param name {@code service.slot}, or the service name for a task of a global service
 * @param service the service name
 * @param serviceId the service ID, or empty if the archived log is damaged
 * @param stack the stack name, or empty if the service belongs to no stack
 * @param createdAt the time at which the container was created
 * @param endedAt the time at which the container exited, or a later time if that is unknown
 * @param archived whether the log is in the node's archive, as opposed to its engine
 * @param truncated whether only the last lines were archived
 * @param error the task's error, or empty if it did not fail or the log is not archived
 * @param healthOutput the start of the output of a failed health check, or empty
 */
public record NodeLog(
    String container,
    String task,
    String name,
    String service,
    String serviceId,
    String stack,
    Instant createdAt,
    Instant endedAt,
    boolean archived,
    boolean truncated,
    String error,
    String healthOutput) {
  /**
   * The logs of one node.
   *
   * @param logs the logs, in no particular order
   */
  public record Page(List<NodeLog> logs) {
    public Page {
      logs = Immutable.list(logs);
    }
  }
}
