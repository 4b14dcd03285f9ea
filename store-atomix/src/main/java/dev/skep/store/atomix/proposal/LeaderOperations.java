package dev.skep.store.atomix.proposal;

import java.util.concurrent.CompletableFuture;

/** The operations that a {@link Proposer} requires from the local Raft leader. */
public interface LeaderOperations {
  /**
   * Opens a session. Completes once the leader has committed an entry in its term.
   *
   * @param term the leader's term; the call fails if this term has ended
   */
  CompletableFuture<Long> openSession(long term);

  /**
   * Appends an entry, and completes when it has been committed and applied locally. Fails with
   * {@link NotAppendedException} if the entry was definitely not appended. Any other failure means
   * that the outcome is unknown.
   */
  CompletableFuture<ProposalResult> append(long session, long term, long sequence, byte[] entry);

  /**
   * Keeps a session alive.
   *
   * @param completedSequence the highest sequence number whose response is no longer needed
   * @return whether the session still exists
   */
  CompletableFuture<Boolean> keepAlive(long session, long term, long completedSequence);

  /**
   * Returns the errors reported by followers that are rejecting entries, or an empty string if
   * there are none.
   */
  String followerErrors();

  /** The reason why an entry was not appended. */
  enum FailureReason {
    /** This member is not the leader in the given term. */
    NOT_LEADER,
    /** The disk is nearly full. */
    NO_SPACE,
    /** The session no longer exists. */
    NO_SESSION
  }

  /** Indicates that an entry was not appended and never will be. */
  final class NotAppendedException extends RuntimeException {
    private final FailureReason reason;

    public NotAppendedException(FailureReason reason, String message) {
      super(message, null, false, false);
      this.reason = reason;
    }

    FailureReason reason() {
      return reason;
    }
  }
}
