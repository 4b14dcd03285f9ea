package dev.skep.api.model;

import dev.skep.api.value.Immutable;
import java.time.Instant;

/**
 * The status of the latest request to spread the tasks of a service evenly across the nodes.
 *
 * @param state whether the rebalance is in progress, and otherwise how it ended
 * @param startedAt the commit time of the request; {@link Instant#EPOCH} is replaced at commit
 * @param moved the number of tasks that have been moved
 * @param message a description of the outcome; empty while the rebalance is in progress
 */
public record RebalanceStatus(State state, Instant startedAt, int moved, String message) {
  /** The status that starts a rebalance. */
  public static final RebalanceStatus REQUESTED =
      new RebalanceStatus(State.IN_PROGRESS, Instant.EPOCH, 0, "");

  /** The states of a rebalance. */
  public enum State {
    /** Tasks are being moved. */
    IN_PROGRESS,
    /** No further move improves the spread. */
    COMPLETED,
    /** The rebalance ended early. The tasks that were not moved keep running. */
    FAILED
  }

  public RebalanceStatus {
    message = Immutable.string(message);
  }

  /** Returns whether tasks are being moved. */
  public boolean isInProgress() {
    return state == State.IN_PROGRESS;
  }

  /** Returns a copy that has the given start time, unless it already has one. */
  public RebalanceStatus stamped(Instant commitTime) {
    return startedAt.equals(Instant.EPOCH)
        ? new RebalanceStatus(state, commitTime, moved, message)
        : this;
  }

  /** Returns a copy that counts one more moved task. */
  public RebalanceStatus afterMove() {
    return new RebalanceStatus(state, startedAt, moved + 1, message);
  }

  /** Returns a copy that has ended in the given state. */
  public RebalanceStatus ended(State outcome, String description) {
    return new RebalanceStatus(outcome, startedAt, moved, description);
  }
}
