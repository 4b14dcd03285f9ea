package dev.skep.store.atomix.raft;

/** Whether the leader can replicate its log to a member. Only the leader can determine this. */
public enum PeerReachability {
  /** The member has recently acknowledged a request, or is the leader itself. */
  REACHABLE,
  /** The member has not responded within the timeout, or is rejecting entries. */
  UNREACHABLE,
  /**
   * The local member is not the leader, or has not been the leader long enough to determine
   * reachability.
   */
  UNKNOWN
}
