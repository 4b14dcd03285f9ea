package dev.skep.store.atomix.raft;

import java.util.Optional;

/**
 * One member's view of the current leader.
 *
 * @param term the Raft term, which increases with every election
 * @param leader the leader's node ID, or empty if there is no leader
 * @param ready whether this member is the leader and accepts commands
 */
public record LeaderView(long term, Optional<String> leader, boolean ready) {
  static final LeaderView NONE = new LeaderView(0, Optional.empty(), false);
}
