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
 * A leader's heartbeats, which also tell followers how far the log is committed; on the Raft
 * thread.
 *
 * <p>Atomix takes a heartbeat for done when a majority has answered a request of a later
 * millisecond, so it asks each follower again and again until the clock has moved on. Only its own
 * queries need that, and they are not used. Here a heartbeat is one request to each follower.
 */
final class Heartbeats {
  private static final Logger LOG = LoggerFactory.getLogger(Heartbeats.class);

  private final RaftContext raft;
  private final Duration interval;
  private final Field timer;
  private final Field appender;
  private final Method append;

  /** The commit index in the last request to each follower. */
  private final Map<MemberId, Long> told = new HashMap<>();

  /** The commit index that followers shall know without waiting for the next heartbeat. */
  private long announced;

  Heartbeats(RaftContext raft, Duration interval) {
    this.interval = interval;
    this.raft = raft;
    try {
      timer = LeaderRole.class.getDeclaredField("appendTimer");
      appender = LeaderRole.class.getDeclaredField("appender");
      append = appender.getType().getDeclaredMethod("appendEntries", RaftMemberContext.class);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this is not Atomix 3.1.12", e);
    }
    timer.setAccessible(true);
    appender.setAccessible(true);
    append.setAccessible(true);
  }

  /** If this member leads, takes the place of Atomix's timer, which ends with the role. */
  void roleChanged() {
    told.clear();
    if (raft.getRaftRole() instanceof LeaderRole role) {
      try {
        ((Scheduled) timer.get(role)).cancel();
        timer.set(role, raft.getThreadContext().schedule(Duration.ZERO, interval, this::beat));
      } catch (IllegalAccessException e) {
        throw new IllegalStateException("the timer of heartbeats cannot be replaced", e);
      }
    }
  }

  private void beat() {
    raft.getCluster().getRemoteMemberStates().forEach(this::send);
  }

  /** Tells the followers that do not know it how far the log is committed now. */
  void announce() {
    announced = raft.getCommitIndex();
    raft.getCluster().getRemoteMemberStates().forEach(this::sendIfBehind);
  }

  /** A request goes to a follower that says how far the log is committed. */
  void sent(MemberId follower, long commitIndex) {
    told.put(follower, commitIndex);
  }

  /** A request has ended, which may have kept Atomix from sending an announcement. */
  void ended(MemberId follower) {
    @Nullable RaftMemberContext state = raft.getCluster().getMemberState(follower);
    if (state != null) {
      sendIfBehind(state);
    }
  }

  private void sendIfBehind(RaftMemberContext follower) {
    if (told.getOrDefault(follower.getMember().memberId(), 0L) < announced) {
      send(follower);
    }
  }

  /** Atomix sends what the follower lacks, or nothing while too much is on its way. */
  private void send(RaftMemberContext follower) {
    if (raft.getRaftRole() instanceof LeaderRole role) {
      try {
        append.invoke(appender.get(role), follower);
      } catch (ReflectiveOperationException e) {
        // A timer that throws once never runs again.
        LOG.error("No heartbeat went to manager {}", follower.getMember().memberId(), e);
      }
    }
  }
}
