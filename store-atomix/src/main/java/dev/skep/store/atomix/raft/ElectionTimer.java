package dev.skep.store.atomix.raft;

import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.roles.FollowerRole;
import java.lang.reflect.Field;
import java.lang.reflect.Method;

/**
 * Starts the elections that Atomix skips. This class is confined to the Raft thread.
 *
 * <p>If a follower's election timeout expires while the follower is still applying its log after a
 * restart, Atomix ignores the timeout and does not schedule another one. Only a request from a
 * leader or a candidate restarts the timer. If that follower has the longest log, no other member
 * can become a candidate, and the cluster stays without a leader although it has a quorum.
 */
final class ElectionTimer {
  private final RaftContext raft;
  private final Field timer;
  private final Method requestPreVotes;

  ElectionTimer(RaftContext raft) {
    this.raft = raft;
    try {
      timer = FollowerRole.class.getDeclaredField("heartbeatTimer");
      requestPreVotes = FollowerRole.class.getDeclaredMethod("sendPollRequests");
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("unsupported Atomix version: expected 3.1.12", e);
    }
    timer.setAccessible(true);
    requestPreVotes.setAccessible(true);
  }

  /** Starts an election, which also restarts the timer, if Atomix has ignored a timeout. */
  void handleIgnoredTimeout() {
    try {
      if (raft.getRaftRole() instanceof FollowerRole role
          && role.isRunning()
          && timer.get(role) == null) {
        raft.setLeader(null);
        requestPreVotes.invoke(role);
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("failed to start an election", e);
    }
  }
}
