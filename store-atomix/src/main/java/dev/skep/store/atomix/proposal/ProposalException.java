package dev.skep.store.atomix.proposal;

import java.util.Optional;

/** Indicates that a command was not replicated, or that its outcome is unknown. */
public abstract sealed class ProposalException extends RuntimeException {
  private ProposalException(String message) {
    super(message, null, false, false);
  }

  /** The command was not proposed because this member is not the leader. */
  public static final class NotLeader extends ProposalException {
    private final transient Optional<String> leader;

    public NotLeader(Optional<String> leader) {
      super(
          leader
              .map(id -> "this manager is not the leader; the current leader is " + id)
              .orElse("the cluster has no leader"));
      this.leader = leader;
    }

    /** Returns the leader's node ID, if known. */
    public Optional<String> leader() {
      return leader;
    }
  }

  /** The command timed out before it could be proposed and will not be applied. */
  public static final class NoQuorum extends ProposalException {
    NoQuorum(String message) {
      super(message);
    }
  }

  /** The command was proposed, but its outcome is unknown. It may still be applied later. */
  public static final class OutcomeUnknown extends ProposalException {
    OutcomeUnknown(String message) {
      super(message);
    }
  }

  /**
   * The command was not proposed because it is too large or this member currently lacks the
   * capacity to accept it.
   */
  public static final class Rejected extends ProposalException {
    Rejected(String message) {
      super(message);
    }
  }
}
