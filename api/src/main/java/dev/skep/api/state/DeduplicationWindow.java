package dev.skep.api.state;

import dev.skep.api.Id;
import io.vavr.collection.HashMap;
import io.vavr.collection.Map;
import io.vavr.collection.Queue;
import java.util.Optional;

/**
 * The outcomes of the most recent transactions, so that a retry receives the outcome of the first
 * attempt. It holds at most {@link ClusterState#TRANSACTION_WINDOW} entries.
 *
 * @param outcomes the outcomes, by transaction ID
 * @param order the transaction IDs, oldest first
 */
record DeduplicationWindow(Map<Id, TransactionOutcome> outcomes, Queue<Id> order) {
  static final DeduplicationWindow EMPTY = new DeduplicationWindow(HashMap.empty(), Queue.empty());

  /** Returns the outcome of a transaction, or empty if it is not in the window. */
  Optional<TransactionOutcome> outcomeOf(Id transaction) {
    return Optional.ofNullable(outcomes.getOrElse(transaction, null));
  }

  /** Returns a copy with the outcome added. The oldest outcome is evicted if the window is full. */
  DeduplicationWindow add(Id transaction, TransactionOutcome outcome) {
    Map<Id, TransactionOutcome> newOutcomes = outcomes.put(transaction, outcome);
    Queue<Id> newOrder = order.enqueue(transaction);
    while (newOutcomes.size() > ClusterState.TRANSACTION_WINDOW) {
      newOutcomes = newOutcomes.remove(newOrder.head());
      newOrder = newOrder.tail();
    }
    return new DeduplicationWindow(newOutcomes, newOrder);
  }
}
