package dev.skep.store.atomix.raft;

import dev.skep.store.atomix.transport.PeerException;
import dev.skep.store.atomix.transport.PeerTransport;
import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.LeaveRequest;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.ReconfigureRequest;
import io.atomix.protocols.raft.storage.log.RaftLogReader;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles the Raft configuration with the desired members, one change at a time. The leader
 * removes members that are no longer desired and promotes new members to voters once they have
 * caught up. Reconciliation runs periodically, so a new leader completes any interrupted change and
 * corrects any uncommitted configuration that Atomix is still using.
 */
final class RaftMembershipManager {
  private static final Logger LOG = LoggerFactory.getLogger(RaftMembershipManager.class);
  private static final Duration NOTIFICATION_TIMEOUT = Duration.ofSeconds(2);

  /** Number of consecutive failures after which Atomix backs off from a member. */
  private static final int BACKOFF_FAILURE_THRESHOLD = 5;

  private final RaftContext raft;
  private final PeerRequestFilter requestFilter;
  private final InFlightRequestTracker requestTracker;
  private final PeerTransport transport;
  private Map<MemberId, RaftLogReader> readers = new HashMap<>();

  RaftMembershipManager(
      RaftContext raft,
      PeerRequestFilter requestFilter,
      InFlightRequestTracker requestTracker,
      PeerTransport transport) {
    this.raft = raft;
    this.requestFilter = requestFilter;
    this.requestTracker = requestTracker;
    this.transport = transport;
  }

  /** Makes at most one configuration change. Must be called on the Raft thread. */
  void reconcile(Set<String> desired) {
    if (raft.getRole() != RaftServer.Role.LEADER || desired.isEmpty()) {
      return;
    }
    for (RaftMember member : raft.getCluster().getMembers()) {
      String id = member.memberId().id();
      if (!desired.contains(id)) {
        if (isSelf(member)) {
          transferLeadership(desired);
        } else {
          remove(member);
        }
        return;
      }
      if (member.getType() != RaftMember.Type.ACTIVE
          && requestFilter.hasCaughtUp(member.memberId())) {
        promote(member);
        return;
      }
    }
  }

  /**
   * Resets the replication state of followers that Atomix has stopped contacting. Atomix sends each
   * follower a request with every heartbeat, unless its counter shows requests in flight. Late
   * responses from an earlier term can corrupt that counter. The reset happens only while no
   * request is in flight, because it would otherwise cause the same bug.
   */
  void resetStalledFollowers() {
    if (raft.getRole() != RaftServer.Role.LEADER) {
      return;
    }
    List<RaftMemberContext> followers = raft.getCluster().getRemoteMemberStates();
    requestTracker.retainOnly(
        followers.stream().map(state -> state.getMember().memberId()).toList());
    for (RaftMemberContext state : followers) {
      MemberId id = state.getMember().memberId();
      if (state.getMember().getType() != RaftMember.Type.ACTIVE) {
        // A non-voter never requests votes, so there is no other signal that it is back online.
        state.resetFailureCount();
      }
      Duration idle = requestTracker.idleTime(id);
      if (idle.compareTo(raft.getElectionTimeout()) > 0
          && state.getFailureCount() < BACKOFF_FAILURE_THRESHOLD) {
        LOG.warn(
            "no requests were sent to manager {} for {} ms; resetting its replication state",
            id,
            idle.toMillis());
        state.resetState(raft.getLog());
      }
    }
  }

  /**
   * Maintains the log readers used for replication. Atomix does not close a reader when it replaces
   * it, so this method does. In addition, a reader at the end of a segment fails when that segment
   * is deleted. Calling {@code hasNext} advances it to the next segment before that happens.
   */
  @SuppressWarnings("ReferenceEquality") // Compares instances, not values.
  void maintainLogReaders() {
    Map<MemberId, RaftLogReader> current = new HashMap<>();
    for (RaftMemberContext state : raft.getCluster().getRemoteMemberStates()) {
      current.put(state.getMember().memberId(), state.getLogReader());
      if (raft.getRole() == RaftServer.Role.LEADER) {
        var _ = state.getLogReader().hasNext();
      }
    }
    readers.forEach((id, reader) -> {
      if (current.get(id) != reader) {
        reader.close();
      }
    });
    readers = current;
  }

  private boolean isSelf(RaftMember member) {
    return member.memberId().equals(raft.getCluster().getMember().memberId());
  }

  private void remove(RaftMember member) {
    MemberId id = member.memberId();
    raft.getRaftRole()
        .onLeave(
            LeaveRequest.builder()
                .withMember(new DefaultRaftMember(id, member.getType(), Instant.now()))
                .build())
        .thenAccept(response -> {
          if (response.status() == RaftResponse.Status.OK) {
            LOG.info("removed manager {} from the Raft cluster", id);
            transport.request(
                id.id(), RaftMessage.REMOVED.kind(), new byte[0], NOTIFICATION_TIMEOUT);
          }
        });
  }

  private void promote(RaftMember member) {
    MemberId id = member.memberId();
    raft.getRaftRole()
        .onReconfigure(
            ReconfigureRequest.builder()
                .withIndex(raft.getCluster().getConfiguration().index())
                .withTerm(raft.getCluster().getConfiguration().term())
                .withMember(new DefaultRaftMember(id, RaftMember.Type.ACTIVE, Instant.now()))
                .build())
        .thenAccept(response -> {
          if (response.status() == RaftResponse.Status.OK) {
            LOG.info("manager {} has caught up and is now a voter", id);
          }
        });
  }

  /**
   * Transfers leadership to the most up-to-date reachable voter. If that voter rejects the request,
   * for example because its disk is also full, the next one is tried.
   *
   * @param candidates the eligible members, or an empty set to allow any voter while the desired
   *     members are unknown
   */
  void transferLeadership(Set<String> candidates) {
    requestTakeover(
        raft.getCluster().getActiveMemberStates().stream()
            .sorted(Comparator.comparingLong(RaftMemberContext::getMatchIndex).reversed())
            .map(state -> state.getMember().memberId().id())
            .filter(id -> candidates.isEmpty() || candidates.contains(id))
            .filter(transport::isConnected)
            .toList());
  }

  private void requestTakeover(List<String> successors) {
    if (successors.isEmpty()) {
      return;
    }
    String successor = successors.getFirst();
    LOG.info("transferring leadership to manager {}", successor);
    transport
        .request(successor, RaftMessage.TAKE_OVER.kind(), new byte[0], NOTIFICATION_TIMEOUT)
        .whenComplete((done, error) -> {
          if (PeerException.isRejection(error)) {
            requestTakeover(successors.subList(1, successors.size()));
          }
        });
  }
}
