package dev.skep.store.atomix.raft;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Tracks when each follower last acknowledged a request from this leader. Followers acknowledge
 * every heartbeat, so a follower that stops responding is not replicating the log. This class is
 * thread-safe.
 */
final class FollowerAcks {
  private final LongSupplier nanoTime;
  private final long timeoutNanos;
  private final Map<String, Long> lastAckNanos = new HashMap<>();
  private long term;
  private long termStartNanos;

  /**
   * Creates a tracker.
   *
   * @param timeout the time after which an unresponsive follower is considered unreachable; it
   *     should span many heartbeats
   */
  FollowerAcks(LongSupplier nanoTime, Duration timeout) {
    this.nanoTime = nanoTime;
    this.timeoutNanos = timeout.toNanos();
    this.termStartNanos = nanoTime.getAsLong();
  }

  /**
   * Clears all acknowledgments if the role change starts a new term. Atomix may report the same
   * role twice.
   */
  synchronized void onRoleChanged(long newTerm) {
    if (newTerm != term) {
      term = newTerm;
      termStartNanos = nanoTime.getAsLong();
      lastAckNanos.clear();
    }
  }

  /** Stops tracking all peers that are not among the given members. */
  synchronized void retainOnly(Collection<String> members) {
    lastAckNanos.keySet().retainAll(members);
  }

  /** Records that a follower acknowledged a request. Requests from other terms are ignored. */
  synchronized void recordAck(String peer, long requestTerm) {
    if (requestTerm == term) {
      lastAckNanos.put(peer, nanoTime.getAsLong());
    }
  }

  /** Returns a follower's reachability, based on its most recent acknowledgment. */
  synchronized PeerReachability reachabilityOf(String peer) {
    long now = nanoTime.getAsLong();
    Long last = lastAckNanos.get(peer);
    if (last != null && now - last <= timeoutNanos) {
      return PeerReachability.REACHABLE;
    }
    return now - termStartNanos > timeoutNanos
        ? PeerReachability.UNREACHABLE
        : PeerReachability.UNKNOWN;
  }
}
