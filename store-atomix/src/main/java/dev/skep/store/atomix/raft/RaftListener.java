package dev.skep.store.atomix.raft;

/**
 * Receives a Raft member's lifecycle events. Its methods are called one at a time and must not
 * block.
 */
public interface RaftListener {
  /**
   * Called when this member's view of the leader changes. If this member is the leader, it is
   * reported as ready only once per term.
   */
  void onLeaderChanged(LeaderView view);

  /**
   * Called when this member has been removed from the cluster. The listener should close the member
   * and delete its files.
   */
  void onRemoved();

  /**
   * Called after this member has stopped because of a fatal error, such as an unsupported command
   * or a disk failure.
   */
  void onFailed(Throwable cause);
}
