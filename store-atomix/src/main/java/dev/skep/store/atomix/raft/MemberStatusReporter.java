package dev.skep.store.atomix.raft;

import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Reports the status and replication progress of the Raft members. */
record MemberStatusReporter(
    RaftContext raft,
    LeaderTracker leaderTracker,
    FollowerAcks followerAcks,
    AppendRejections rejections) {
  private String self() {
    return raft.getCluster().getMember().memberId().id();
  }

  List<MemberStatus> members() {
    Optional<String> leader = leaderTracker.view().leader();
    return raft.getCluster().getMembers().stream()
        .map(member -> {
          String id = member.memberId().id();
          return new MemberStatus(
              id,
              member.getType() == RaftMember.Type.ACTIVE,
              leader.filter(id::equals).isPresent(),
              reachabilityOf(id));
        })
        .toList();
  }

  private PeerReachability reachabilityOf(String id) {
    if (leaderTracker.view().leader().filter(self()::equals).isEmpty()) {
      return PeerReachability.UNKNOWN;
    }
    if (id.equals(self())) {
      return PeerReachability.REACHABLE;
    }
    // A follower with a full disk still acknowledges empty append requests.
    return rejections.isRejecting(id)
        ? PeerReachability.UNREACHABLE
        : followerAcks.reachabilityOf(id);
  }

  List<String> peerIds() {
    return raft.getCluster().getMembers().stream()
        .map(member -> member.memberId().id())
        .filter(id -> !id.equals(self()))
        .toList();
  }

  /**
   * Returns the number of unacknowledged entries for each follower. Must be called on the leader's
   * Raft thread.
   */
  Map<String, Long> lag() {
    long last = raft.getLogWriter().getLastIndex();
    return raft.getCluster().getRemoteMemberStates().stream()
        .collect(
            Collectors.toMap(
                member -> member.getMember().memberId().id(),
                member -> Math.max(0, last - member.getMatchIndex())));
  }

  /**
   * Returns a summary of the local log position and each follower's replication progress. Must be
   * called on the Raft thread.
   */
  String progress() {
    return "%s %s, %s, commit %d, last %d, applied %d%s"
        .formatted(
            raft.getRole(),
            raft.getState(),
            leaderTracker.view(),
            raft.getCommitIndex(),
            raft.getLogWriter().getLastIndex(),
            raft.getLastApplied(),
            raft.getCluster().getRemoteMemberStates().stream()
                .map(MemberStatusReporter::progress)
                .collect(Collectors.joining()));
  }

  private static String progress(RaftMemberContext member) {
    return ", %s: match %d, next %d, failures %d, may append %s"
        .formatted(
            member.getMember().memberId(),
            member.getMatchIndex(),
            member.getLogReader().getNextIndex(),
            member.getFailureCount(),
            member.canAppend());
  }
}
