package dev.skep.store.atomix.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.roles.LeaderRole;
import io.atomix.utils.concurrent.Scheduled;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the leader's heartbeats, which also carry the commit index to the followers. This class is
 * confined to the Raft thread.
 *
 * <p>Atomix considers a heartbeat complete only when a majority has responded to a request sent in
 * a later millisecond, so it sends requests repeatedly until the clock advances. Only Atomix
 * queries need this behavior, and skep does not use them. This class sends one request per follower
 * instead.
 */
final class HeartbeatSender {
  private static final Logger LOG = LoggerFactory.getLogger(HeartbeatSender.class);

  private final RaftContext raft;
  private final Duration interval;
  private final Field timer;
  private final Field appender;
  private final Method append;

  /** The commit index that was last sent to each follower. */
  private final Map<MemberId, Long> sentCommitIndexes = new HashMap<>();

  /** The commit index that followers should receive without waiting for the next heartbeat. */
  private long announcedCommitIndex;

  HeartbeatSender(RaftContext raft, Duration interval) {
    this.interval = interval;
    this.raft = raft;
    try {
      timer = LeaderRole.class.getDeclaredField("appendTimer");
      appender = LeaderRole.class.getDeclaredField("appender");
      append = appender.getType().getDeclaredMethod("appendEntries", RaftMemberContext.class);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("unsupported Atomix version: expected 3.1.12", e);
    }
    timer.setAccessible(true);
    appender.setAccessible(true);
    append.setAccessible(true);
  }

  /**
   * Replaces the Atomix heartbeat timer if this member has become the leader. Atomix cancels the
   * timer when the leader role ends.
   */
  void onRoleChanged() {
    sentCommitIndexes.clear();
    if (raft.getRaftRole() instanceof LeaderRole role) {
      try {
        ((Scheduled) timer.get(role)).cancel();
        timer.set(
            role, raft.getThreadContext().schedule(Duration.ZERO, interval, this::sendHeartbeats));
      } catch (IllegalAccessException e) {
        throw new IllegalStateException("failed to replace the Atomix heartbeat timer", e);
      }
    }
  }

  private void sendHeartbeats() {
    raft.getCluster().getRemoteMemberStates().forEach(this::send);
  }

  /** Sends the current commit index to the followers that have not received it yet. */
  void announceCommitIndex() {
    announcedCommitIndex = raft.getCommitIndex();
    raft.getCluster().getRemoteMemberStates().forEach(this::sendIfBehind);
  }

  /** Records the commit index in a request that is being sent to a follower. */
  void onRequestSent(MemberId follower, long commitIndex) {
    sentCommitIndexes.put(follower, commitIndex);
  }

  /**
   * Sends any outstanding commit index after a request completes. Atomix may have skipped the
   * announcement while that request was in flight.
   */
  void onRequestCompleted(MemberId follower) {
    @Nullable RaftMemberContext state = raft.getCluster().getMemberState(follower);
    if (state != null) {
      sendIfBehind(state);
    }
  }

  private void sendIfBehind(RaftMemberContext follower) {
    if (sentCommitIndexes.getOrDefault(follower.getMember().memberId(), 0L)
        < announcedCommitIndex) {
      send(follower);
    }
  }

  /**
   * Asks Atomix to send a follower its missing entries. Atomix sends nothing if too many requests
   * are in flight.
   */
  private void send(RaftMemberContext follower) {
    if (raft.getRaftRole() instanceof LeaderRole role) {
      try {
        append.invoke(appender.get(role), follower);
      } catch (ReflectiveOperationException e) {
        // An uncaught exception would cancel the periodic timer.
        LOG.error("failed to send a heartbeat to manager {}", follower.getMember().memberId(), e);
      }
    }
  }
}
