package dev.skep.controllers.task;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.slots.PlacedTask;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * The eviction of a task that {@linkplain PlacedTask#finishesFirst can finish first}. The deadline
 * is stored in the task's wait reason, so it survives elections.
 *
 * @param cause why the task has to leave its node, such as {@code node a is drained}
 * @param timeout how long the task can keep running
 * @param replaceable false if the task's slot is a node that is no longer eligible
 */
public record DeferredEviction(String cause, Duration timeout, boolean replaceable) {
  /**
   * Maximum timeout if a host's shutdown or an operation on a volume waits for the task. The host
   * waits only for two minutes, and the volume's other users are stopped in the meantime.
   */
  public static final Duration URGENT_TIMEOUT = Eviction.SHUTDOWN_OVERLAP;

  /** Returns the eviction, or empty if the task can stay on its node or does not finish first. */
  static Optional<DeferredEviction> of(ClusterState state, PlacedTask placed) {
    if (!placed.finishesFirst()) {
      return Optional.empty();
    }
    Node node = placed.node().orElseThrow();
    boolean replaceable =
        placed.task().slotNode() == null
            || NodeEligibility.of(state.spec(placed.task().service()).orElseThrow())
                .canKeepTask(node);
    Duration timeout = state.settings().effectiveDrainTimeout();
    Duration urgent = Collections.min(List.of(timeout, URGENT_TIMEOUT));
    String name = "node " + node.meta().name();
    if (node.isShuttingDown()) {
      return Optional.of(new DeferredEviction(name + " is shutting down", urgent, replaceable));
    } else if (placed.isDisplaced()) {
      String cause = "the task " + placed.volume().orElseThrow().describeDisplacement();
      return Optional.of(new DeferredEviction(cause, urgent, replaceable));
    } else if (node.isDrained()) {
      return Optional.of(new DeferredEviction(name + " is drained", timeout, replaceable));
    } else if (!replaceable || new ConstraintViolations(state).isMisplaced(placed)) {
      String cause = name + " no longer meets the task's requirements";
      return Optional.of(new DeferredEviction(cause, timeout, replaceable));
    }
    return Optional.empty();
  }

  /** Returns when the task is stopped. A stored deadline can move closer, but is never extended. */
  Instant deadline(Optional<Reason> stored, Instant now) {
    Instant latest = now.plus(timeout).truncatedTo(ChronoUnit.SECONDS);
    return stored
        .filter(reason -> reason.is(ReasonCode.EVICTION_DEFERRED))
        .map(reason -> Instant.parse(reason.argument("until")))
        .filter(latest::isAfter)
        .orElse(latest);
  }
}
