package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a service toward its spec, in one revision of the cluster state. Its size does
 * not depend on the number of tasks.
 *
 * @param id the service ID
 * @param service the service name
 * @param job whether the service runs to completion as part of a deployment
 * @param state the state of the service, or of the change that the {@code change} query parameter
 *     identifies. Allowed values: the constants of this record.
 * @param message the reason why the state is not {@link #DONE}; otherwise empty
 * @param reason the failure of the change or the wait reason of the service, or null if there is
 *     neither or the state is {@link #DONE}
 * @param done the number of slots in the desired state, which is at most {@code total}
 * @param total the desired number of slots
 * @param idle whether every slot is running, blocked, finished or without a task
 * @param stopping whether a task is still shutting down, which may free capacity
 * @param monitorMillis how long the state must remain {@link #DONE} until the service counts as
 *     stable, in milliseconds
 * @param rollback the reason for a rollback in progress; otherwise empty
 * @param waitingOn the reason why no task of the desired spec exists yet, or why the update waits
 *     for a disruption budget; otherwise empty
 * @param warning a problem that does not prevent convergence, or empty if there is none
 * @param errorRates the latest comparison of the error rates of new and old tasks; otherwise empty
 * @param slots the status of each slot; empty if there are more than {@link #MAX_SLOTS}
 * @param failures at most {@link #MAX_SLOTS} tasks that explain the state: the task that made the
 *     change fail, or else the last failed task of each slot that is not in the desired state,
 *     followed by the tasks that are slow to pass their health check
 */
public record ProgressView(
    String id,
    String service,
    boolean job,
    String state,
    String message,
    @Nullable ReasonView reason,
    long done,
    long total,
    boolean idle,
    boolean stopping,
    long monitorMillis,
    String rollback,
    String waitingOn,
    String warning,
    String errorRates,
    List<Slot> slots,
    List<Failure> failures) {
  /** Maximum number of slots that are listed individually, as in Docker Swarm. */
  public static final int MAX_SLOTS = 20;

  /** All slots are in the desired state, or they were before a later change. */
  public static final String DONE = "done";

  /** Tasks are being created, started or restarted. */
  public static final String STARTING = "starting";

  /** A canary is running, or the new tasks run and their error rate is being checked. */
  public static final String MONITORING = "monitoring";

  /** A {@code depends_on} condition is not met. */
  public static final String WAITING_FOR_DEPENDENCY = "waiting-for-dependency";

  /**
   * No node is suitable for a task, for an update that keeps the old tasks, or for a global
   * service.
   */
  public static final String UNSCHEDULABLE = "unschedulable";

  /** The Docker Engine rejected the configuration of the remaining tasks, which are retried. */
  public static final String REJECTED = "rejected";

  /** The tasks have started, but no node can open a published port. */
  public static final String PORT_UNAVAILABLE = "port-unavailable";

  /**
   * The remaining slots have failed and have no replacement, or await a dependency that was rolled
   * back. A slot is also briefly in this state between a task's failure and the creation of its
   * replacement.
   */
  public static final String STUCK = "stuck";

  /** The change has failed: its update was paused or abandoned, or most requests fail. */
  public static final String FAILED = "failed";

  /** The change has failed, and was rolled back. */
  public static final String ROLLED_BACK = "rolled-back";

  /** A later change or the removal of the service has replaced the change before it finished. */
  public static final String SUPERSEDED = "superseded";

  public ProgressView {
    slots = Immutable.list(slots);
    failures = Immutable.list(failures);
  }

  /**
   * The status of one slot.
   *
   * @param label the slot's label, such as {@code 1/3}, or the node name for a global service
   * @param state the state of its newest task; empty if it has no task yet
   * @param detail the node that runs the task, or the reason why it is not running
   */
  public record Slot(String label, String state, String detail) {}

  /**
   * A task that terminated although it should have kept running or completed, or that is slow to
   * pass its first health check.
   *
   * @param slot identifies the task's slot, which its replacements share
   * @param signature the task's error without the parts that differ between attempts, such as IDs
   * @param task the task
   */
  public record Failure(String slot, String signature, TaskView task) {}

  /** Returns the progress of a service that has been removed, or is being removed. */
  public static ProgressView removed(String id, String service) {
    return new ProgressView(
        id,
        service,
        false,
        SUPERSEDED,
        "the service was removed",
        null,
        0,
        0,
        true,
        false,
        0,
        "",
        "",
        "",
        "",
        List.of(),
        List.of());
  }

  /** Returns whether the state is one of the given states. */
  public boolean is(String... states) {
    return List.of(states).contains(state);
  }

  /** Returns whether the change has failed or was superseded, and so will never complete. */
  public boolean abandoned() {
    return is(FAILED, ROLLED_BACK, SUPERSEDED);
  }
}
