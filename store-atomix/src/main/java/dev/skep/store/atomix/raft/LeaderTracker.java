package dev.skep.store.atomix.raft;

import dev.skep.store.atomix.proposal.Proposer;
import dev.skep.store.atomix.proposal.RaftCommand;
import dev.skep.store.atomix.snapshot.AppliedState;
import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.impl.RaftContext;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Tracks the current leader and reports each change once. This class is confined to the proposer
 * thread, except that any thread may read the view.
 */
final class LeaderTracker {
  private final RaftContext raft;
  private final String self;
  private final RaftFiles files;
  private final AppliedState state;
  private final RaftListener listener;
  private final Executor executor;
  private volatile LeaderView view = LeaderView.NONE;
  private boolean isLeader;
  private long readyTerm;

  LeaderTracker(
      RaftContext raft,
      RaftFiles files,
      AppliedState state,
      RaftListener listener,
      Executor executor) {
    this.raft = raft;
    this.self = raft.getCluster().getMember().memberId().id();
    this.files = files;
    this.state = state;
    this.listener = listener;
    this.executor = executor;
  }

  LeaderView view() {
    return view;
  }

  /** Handles a role change. Atomix may report the same role twice. */
  void onRoleChanged(RaftServer.Role role, long term, Proposer proposer) {
    isLeader = role == RaftServer.Role.LEADER;
    if (isLeader) {
      proposer.becomeLeader(term);
    }
    refresh(proposer);
  }

  /**
   * Called when commands can be proposed in a term. The leader becomes ready once the desired
   * members are known. In a new cluster, or after {@code --force-new-cluster}, the first leader
   * commits the initial member set.
   *
   * @param replicate the function that replicates an entry
   */
  void onProposerReady(
      long term, Proposer proposer, Function<RaftCommand, CompletableFuture<Void>> replicate) {
    boolean forcedNewCluster = files.isForceNewClusterPending();
    if (!forcedNewCluster && !state.members().isEmpty()) {
      markReady(term, proposer);
      return;
    }
    Set<String> members =
        forcedNewCluster
            ? Set.of(self)
            : raft.getCluster().getMembers().stream()
                .map(RaftMember::memberId)
                .map(MemberId::id)
                .collect(Collectors.toSet());
    replicate
        .apply(new RaftCommand.Members(members, !forcedNewCluster))
        .whenCompleteAsync(
            (done, error) -> {
              if (error == null) {
                files.completeForceNewCluster();
                markReady(term, proposer);
              } else if (isLeader && raft.getTerm() == term) {
                onProposerReady(term, proposer, replicate);
              }
            },
            executor);
  }

  private void markReady(long term, Proposer proposer) {
    readyTerm = term;
    refresh(proposer);
  }

  /** Determines the current leader, and notifies the proposer and the listener of any change. */
  void refresh(Proposer proposer) {
    long term = raft.getTerm();
    Optional<String> leader = isLeader ? Optional.of(self) : otherLeader();
    if (raft.getTerm() != term) {
      return;
    }
    if (!isLeader) {
      proposer.becomeFollower(leader);
    }
    LeaderView next = new LeaderView(term, leader, isLeader && readyTerm == term);
    if (!next.equals(view)) {
      view = next;
      listener.onLeaderChanged(next);
    }
  }

  private Optional<String> otherLeader() {
    return Optional.ofNullable(raft.getLeader())
        .map(member -> member.memberId().id())
        .filter(id -> !id.equals(self));
  }
}
