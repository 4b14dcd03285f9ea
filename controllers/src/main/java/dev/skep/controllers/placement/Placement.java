package dev.skep.controllers.placement;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The result of one scheduling pass over the unassigned tasks.
 *
 * @param assignments the assignments, in the order in which they were decided
 * @param unschedulable the tasks that no node can run, with the reasons
 * @param volumes the slot volumes that begin to move or are released
 * @param nextDecisionAt the time at which a wait for a slot volume times out, if one does
 * @param complete whether all unassigned tasks were processed; false if the limit was reached
 */
public record Placement(
    List<Assignment> assignments,
    List<Unschedulable> unschedulable,
    List<Volume> volumes,
    Optional<Instant> nextDecisionAt,
    boolean complete) {
  /** Time window in which task failures count against a node. The value is the same as in Swarm. */
  static final Duration FAILURE_WINDOW = Duration.ofMinutes(5);

  /**
   * Maximum time that a task waits for its predecessor to release the best node. It could not start
   * earlier on another node either.
   */
  public static final Duration PREDECESSOR_TIMEOUT = Duration.ofMinutes(1);

  /**
   * The assignment of a task to a node.
   *
   * @param volumes the names of the volumes that are bound to the node or that the assignment binds
   */
  public record Assignment(Task task, Node node, List<String> volumes) {}

  /**
   * Unschedulable tasks that belong to the same service revision.
   *
   * @param reason a reason that lists how many nodes were excluded for each cause; see {@link
   *     UnschedulableReason}, or that names the volume that the tasks wait for
   * @param obstacle the kind of cause
   */
  public record Unschedulable(List<Task> tasks, Reason reason, Obstacle obstacle) {
    Unschedulable(List<Task> tasks, Reason reason) {
      this(tasks, reason, Obstacle.NO_SUITABLE_NODE);
    }
  }

  /** The kinds of causes that keep a task from being assigned. */
  public enum Obstacle {
    /** No node passes the filters. */
    NO_SUITABLE_NODE,
    /** The task cannot run where its volume is, or the volume's location is unclear. */
    VOLUME_UNAVAILABLE,
    /** The task's predecessor still uses its volume, which is normal during an update. */
    VOLUME_IN_USE,
    /** The task's predecessor still occupies the best node, which is normal during an update. */
    NODE_IN_USE,
    /** Tasks that are still stopping fill the quota, which is normal during an update. */
    QUOTA_IN_USE
  }

  /**
   * Schedules the unassigned tasks of a state, one service at a time and oldest first. Services
   * that rules tie together are scheduled {@linkplain JointPlacement jointly}.
   *
   * @param now the current time, used to determine which failures are recent
   * @param limit the maximum number of tasks to assign
   */
  public static Placement of(ClusterState state, Instant now, int limit) {
    return new SchedulingPass(state, now, limit, true).place();
  }

  /** Predicts where all unassigned tasks will run once the volumes of their slots have followed. */
  public static Placement forecast(ClusterState state, Instant now) {
    return new SchedulingPass(state, now, Integer.MAX_VALUE, false).place();
  }
}
