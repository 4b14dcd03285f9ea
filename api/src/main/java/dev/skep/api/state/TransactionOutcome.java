package dev.skep.api.state;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonSubTypes.Type;
import com.fasterxml.jackson.annotation.JsonTypeInfo;

/** The outcome of applying a transaction. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "outcome")
@JsonSubTypes({
  @Type(value = TransactionOutcome.Accepted.class, name = "accepted"),
  @Type(value = TransactionOutcome.Conflicted.class, name = "conflicted"),
  @Type(value = TransactionOutcome.Rejected.class, name = "rejected"),
  @Type(value = TransactionOutcome.StaleTerm.class, name = "stale-term")
})
public sealed interface TransactionOutcome {
  /** The transaction was applied at the given revision. */
  record Accepted(Revision revision) implements TransactionOutcome {}

  /** A precondition failed. The caller should reread the state and rebuild the transaction. */
  record Conflicted(String reason) implements TransactionOutcome {}

  /** The transaction would violate a state invariant, such as name uniqueness. */
  record Rejected(String reason) implements TransactionOutcome {}

  /** The transaction was bound to a term that has ended. */
  record StaleTerm(long expected, long current) implements TransactionOutcome {}
}
