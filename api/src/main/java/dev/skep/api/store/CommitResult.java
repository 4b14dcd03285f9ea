package dev.skep.api.store;

import dev.skep.api.Id;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import java.time.Instant;
import java.util.List;

/**
 * The result of a committed transaction.
 *
 * @param revision the revision that the transaction created
 * @param transaction the transaction ID
 * @param at the commit time
 * @param changes the changes in order; empty if the transaction was a duplicate of an earlier
 *     commit
 * @param state the state after the commit, or a later state for a duplicate
 */
public record CommitResult(
    Revision revision, Id transaction, Instant at, List<Change> changes, ClusterState state) {
  public CommitResult {
    changes = List.copyOf(changes);
  }
}
