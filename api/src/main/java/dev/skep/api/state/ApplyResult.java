package dev.skep.api.state;

import java.util.List;

/**
 * The result of applying a Raft log entry.
 *
 * @param state the next state, whose resources are unchanged if the transaction was not accepted
 * @param outcome the outcome of the transaction
 * @param changes the changes in order; empty if the transaction was rejected or was a duplicate
 */
public record ApplyResult(ClusterState state, TransactionOutcome outcome, List<Change> changes) {
  public ApplyResult {
    changes = List.copyOf(changes);
  }
}
