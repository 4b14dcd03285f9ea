package dev.skep.api.wire.rest;

import dev.skep.api.model.ReasonCode;
import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A task, which is one instance of a service that runs in a container.
 *
 * @param id the task ID
 * @param name {@code service.slot}, or {@code service.node} for a task of a global service
 * @param serviceId the ID of the task's service
 * @param service the name of the task's service
 * @param stack the stack that the service belongs to, or empty if none
 * @param slot the slot number, starting at 1; 0 for a task of a global service
 * @param nodeId the ID of the assigned node, or empty until the task is scheduled
 * @param node the hostname of the assigned node, or empty until the task is scheduled
 * @param image the image reference as specified, with the digest that was resolved for its tag
 * @param desired the desired state
 * @param state the most recently reported state
 * @param since the commit time of that status report
 * @param message the status message, for example {@code started}
 * @param error the error message, or empty if the task did not fail
 * @param waitingOn the reason why the task is not progressing, or empty if there is none
 * @param waitReason the code, arguments and remedies of {@code waitingOn}, or null if that is empty
 * @param ports the host ports that forward to the task
 * @param containerId the engine's container ID, or empty if there is no container
 * @param exitCode the exit code of the container's last run
 * @param upToDate whether the task matches the service's current spec
 * @param createdAt the commit time of the task's creation
 * @param misconfigured whether the engine rejected the service's configuration, so that a
 *     replacement task would fail in the same way; false for transient errors
 * @param canary whether the task is a canary, which runs in addition to the replicas
 */
public record TaskView(
    String id,
    String name,
    String serviceId,
    String service,
    String stack,
    int slot,
    String nodeId,
    String node,
    String image,
    String desired,
    String state,
    Instant since,
    String message,
    String error,
    String waitingOn,
    @Nullable ReasonView waitReason,
    List<PortView> ports,
    String containerId,
    int exitCode,
    boolean upToDate,
    Instant createdAt,
    boolean misconfigured,
    boolean canary) {
  public TaskView {
    ports = Immutable.list(ports);
  }

  /**
   * Returns the state to show to users. A task that failed before it was asked to stop is shown as
   * {@code failed}, although the managers record it as {@code shutdown} with an error.
   */
  public String displayState() {
    return state.equals("shutdown") && !error.isEmpty() ? "failed" : state;
  }

  /** Returns whether the task has started but is slow to pass its first health check. */
  public boolean awaitsHealthCheck() {
    return waitReason != null && waitReason.is(ReasonCode.HEALTH_CHECK_PENDING);
  }

  /** Returns whether the task's container runs but does not pass its readiness check. */
  public boolean awaitsReadiness() {
    return waitReason != null && waitReason.is(ReasonCode.TASK_NOT_READY);
  }

  /** Returns whether the desired state is {@code shutdown} or {@code remove}. */
  public boolean shouldStop() {
    return desired.equals("shutdown") || desired.equals("remove");
  }
}
