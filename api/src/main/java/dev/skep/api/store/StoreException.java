package dev.skep.api.store;

import dev.skep.api.state.Revision;
import dev.skep.api.state.TransactionOutcome;

/** Indicates that a store operation failed. The messages are suitable for users. */
public abstract sealed class StoreException extends RuntimeException {
  private StoreException(String message) {
    // These are expected outcomes rather than bugs, so skip the cost of a stack trace.
    super(message, null, false, false);
  }

  /** Returns the exception that corresponds to an unsuccessful outcome. */
  public static StoreException of(TransactionOutcome outcome) {
    return switch (outcome) {
      case TransactionOutcome.Conflicted conflicted -> new Conflict(conflicted.reason());
      case TransactionOutcome.Rejected rejected -> new Rejected(rejected.reason());
      case TransactionOutcome.StaleTerm stale ->
          new StaleTerm(
              "leader term "
                  + stale.expected()
                  + " has ended; the current term is "
                  + stale.current());
      case TransactionOutcome.Accepted accepted ->
          throw new IllegalArgumentException(
              "the transaction was accepted at revision " + accepted.revision());
    };
  }

  /**
   * Thrown when a transaction's precondition fails. The caller should reread the state and rebuild
   * the transaction.
   */
  public static final class Conflict extends StoreException {
    public Conflict(String reason) {
      super(reason);
    }
  }

  /** Thrown when a transaction would violate a state invariant. The caller should not retry it. */
  public static final class Rejected extends StoreException {
    public Rejected(String reason) {
      super(reason);
    }
  }

  /** Thrown when this member is not the leader and cannot forward the request to the leader. */
  public static sealed class NotLeader extends StoreException {
    public NotLeader(String reason) {
      super(reason);
    }
  }

  /**
   * Thrown when a transaction is bound to a leader term that has ended. The transaction is
   * guaranteed not to be applied.
   */
  public static final class StaleTerm extends NotLeader {
    public StaleTerm(String reason) {
      super(reason);
    }
  }

  /** Thrown when too few managers are reachable or able to write. The state is unchanged. */
  public static sealed class NoQuorum extends StoreException {
    /** Swarm's error message for a lost quorum. */
    public static final String MESSAGE =
        "The swarm does not have a leader. It's possible that too few managers are online. Make"
            + " sure more than half of the managers are online.";

    public NoQuorum() {
      super(MESSAGE);
    }

    /** Creates an exception with a message that explains why the managers cannot form a quorum. */
    public NoQuorum(String reason) {
      super(reason);
    }
  }

  /**
   * Thrown when a majority of the managers is connected but has not responded in time. The state is
   * unchanged.
   */
  public static final class SlowQuorum extends NoQuorum {
    public SlowQuorum() {
      super(
          "the managers accept connections but did not respond in time; try again, and check the"
              + " CPU load and the disk latency of their hosts");
    }
  }

  /**
   * Thrown when it is unknown whether a transaction was applied. The transaction can be retried
   * safely.
   */
  public static final class OutcomeUnknown extends StoreException {
    public OutcomeUnknown(String reason) {
      super(reason);
    }
  }

  /** Thrown when the requested revision has been compacted and is no longer available. */
  public static final class Compacted extends StoreException {
    private final transient Revision oldest;

    public Compacted(Revision oldest) {
      super(
          "history up to revision "
              + oldest
              + " has been compacted; restart from the current state");
      this.oldest = oldest;
    }

    /** Returns the earliest revision after which a watch can start. */
    public Revision oldest() {
      return oldest;
    }
  }
}
