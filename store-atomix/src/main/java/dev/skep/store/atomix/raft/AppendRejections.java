package dev.skep.store.atomix.raft;

import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tracks the errors returned by followers that are currently rejecting this leader's log entries.
 * An error is cleared when the follower accepts the rejected entries, when it leaves the cluster,
 * or when this member's role changes. This class is thread-safe.
 */
final class AppendRejections {
  /** A follower's error message and the index of the last entry that it rejected. */
  private record Rejection(String message, long index) {}

  private final Map<String, Rejection> rejections = new TreeMap<>();
  private long term;

  /** Clears all errors after this member's role has changed. */
  synchronized void onRoleChanged(long newTerm) {
    term = newTerm;
    rejections.clear();
  }

  /** Discards the errors of all peers that are not among the given members. */
  synchronized void retainOnly(Collection<String> members) {
    rejections.keySet().retainAll(members);
  }

  /**
   * Records a follower's response. An empty append request does not clear the error, because a
   * follower that is out of disk space still accepts those.
   */
  synchronized void recordResponse(String peer, AppendRequest request, AppendResponse response) {
    long last = request.prevLogIndex() + request.entries().size();
    if (request.term() < term) {
      return;
    }
    if (response.error() != null && response.error().message() != null) {
      rejections.put(
          peer, new Rejection("manager " + peer + " reports: " + response.error().message(), last));
    } else if (response.status() == RaftResponse.Status.OK && response.succeeded()) {
      rejections.computeIfPresent(
          peer, (id, rejection) -> last >= rejection.index() ? null : rejection);
    }
  }

  /** Returns whether a follower is currently rejecting entries. */
  synchronized boolean isRejecting(String peer) {
    return rejections.containsKey(peer);
  }

  /**
   * Returns the error messages of all followers that are rejecting entries, or an empty string if
   * there are none.
   */
  synchronized String summary() {
    return String.join("; ", rejections.values().stream().map(Rejection::message).toList());
  }
}
