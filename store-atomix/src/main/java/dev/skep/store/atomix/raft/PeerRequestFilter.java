package dev.skep.store.atomix.raft;

import dev.skep.store.atomix.log.DiskSpace;
import dev.skep.store.atomix.log.HardStateStore;
import dev.skep.store.atomix.log.LogPosition;
import dev.skep.store.atomix.log.Readmission;
import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftError;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.ConfigureRequest;
import io.atomix.protocols.raft.protocol.ConfigureResponse;
import io.atomix.protocols.raft.protocol.InstallRequest;
import io.atomix.protocols.raft.protocol.InstallResponse;
import io.atomix.protocols.raft.protocol.JoinRequest;
import io.atomix.protocols.raft.protocol.JoinResponse;
import io.atomix.protocols.raft.protocol.LeaveRequest;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.protocol.PollResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.RaftResponse.Status;
import io.atomix.protocols.raft.protocol.ReconfigureRequest;
import io.atomix.protocols.raft.protocol.ReconfigureResponse;
import io.atomix.protocols.raft.protocol.TransferRequest;
import io.atomix.protocols.raft.protocol.TransferResponse;
import io.atomix.protocols.raft.protocol.VoteRequest;
import io.atomix.protocols.raft.protocol.VoteResponse;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.protocols.raft.storage.system.Configuration;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates peer requests before they reach the Atomix Raft roles. It ensures that the sender
 * matches its certificate, that this member votes only once per term and only for cluster members,
 * and that entries are durable before they are acknowledged. This class is confined to the Raft
 * thread.
 */
final class PeerRequestFilter {
  private static final Logger LOG = LoggerFactory.getLogger(PeerRequestFilter.class);

  /**
   * The error type that the leader returns when a removed member tries to rejoin. Atomix never
   * returns this type for a join request.
   */
  static final RaftError.Type NOT_A_MEMBER = RaftError.Type.UNKNOWN_CLIENT;

  /**
   * The error type that a follower returns when it needs a snapshot before it can append the
   * leader's entries.
   */
  static final RaftError.Type SNAPSHOT_REQUIRED = RaftError.Type.PROTOCOL_ERROR;

  /** Maximum number of entries by which a new member may lag and still be promoted to a voter. */
  private static final long MAX_PROMOTION_LAG = 200;

  private final RaftContext raft;
  private final HardStateStore hardStateStore;
  private final StrictLog log;
  private final DiskSpace disk;
  private final Supplier<Set<String>> members;
  private final BooleanSupplier ready;
  private final Consumer<Throwable> onFatalError;

  private volatile boolean admitted = true;

  /**
   * Creates a request filter.
   *
   * @param members supplies the desired members according to the locally applied log
   * @param ready returns whether this member is the leader and has applied all previously committed
   *     entries
   */
  PeerRequestFilter(
      RaftContext raft,
      HardStateStore hardStateStore,
      StrictLog log,
      DiskSpace disk,
      Supplier<Set<String>> members,
      BooleanSupplier ready,
      Consumer<Throwable> onFatalError) {
    this.raft = raft;
    this.hardStateStore = hardStateStore;
    this.log = log;
    this.disk = disk;
    this.members = members;
    this.ready = ready;
    this.onFatalError = onFatalError;
  }

  /**
   * Checks that the sender matches its certificate and that this member is able to participate in
   * Raft.
   */
  private void checkRequest(String peer, MemberId claimed) {
    if (!claimed.id().equals(peer)) {
      throw new IllegalArgumentException(
          peer + " sent a request that claims to be from " + claimed.id());
    }
    if (log.hasFailed()) {
      throw new IllegalStateException("this manager cannot write to its Raft log");
    }
    if (!admitted) {
      throw new IllegalStateException(
          "this manager has lost its Raft data and has not rejoined the cluster yet");
    }
  }

  /**
   * Returns whether all writes to the Raft log have succeeded, so that this member can safely
   * report its log position.
   */
  boolean isLogWritable() {
    return !log.hasFailed();
  }

  /**
   * Returns whether this member is the only voter, and the peer is not in its configuration. Such a
   * peer cannot lead this cluster. It is a former manager that a forced cluster has left behind.
   */
  boolean isFormerMember(String peer) {
    return raft.getCluster().getMember().getType() == RaftMember.Type.ACTIVE
        && raft.getCluster().getActiveMemberStates().isEmpty()
        && !isMember(MemberId.from(peer));
  }

  private void checkLeader(String peer, MemberId claimed) {
    checkRequest(peer, claimed);
    if (isFormerMember(peer)) {
      throw new IllegalStateException("manager " + peer + " is no longer a member of this cluster");
    }
  }

  private boolean isMember(MemberId id) {
    return raft.getCluster().getMember(id) != null;
  }

  /**
   * Returns whether a candidate has every entry that this member ever acknowledged. Atomix
   * additionally compares the candidate's log with the local log.
   */
  private boolean isCandidateUpToDate(long lastIndex, long lastTerm) {
    return hardStateStore
        .hardState()
        .isCandidateUpToDate(
            new LogPosition(lastTerm, lastIndex), raft.getLogWriter().getLastEntry() == null);
  }

  /**
   * Returns whether this member may request votes. It may do so only if it still has every entry
   * that it has acknowledged.
   */
  boolean canBecomeLeader() {
    return admitted && hardStateStore.hardState().canBecomeLeader(log.end());
  }

  /**
   * Suspends participation in Raft for a member that joins without any data. If it was a member
   * before, the cluster may still rely on the data that it lost, so it must wait until a leader
   * admits it.
   */
  void requireAdmission() {
    admitted = false;
  }

  /**
   * Resumes participation after a leader has confirmed that the cluster no longer relies on this
   * member's old data.
   *
   * @param term that leader's term; leaders of earlier terms may be unaware of the data loss
   */
  void onAdmitted(long term) {
    write("failed to write the Raft hard state", () -> hardStateStore.initialize(term));
    raft.setTerm(term);
    admitted = true;
  }

  boolean isAdmitted() {
    return admitted;
  }

  /**
   * Handles a readmission request from a member that has lost its files, removing the member first
   * if it is a voter.
   *
   * @return the term in which the cluster no longer relies on the member's old data
   */
  CompletableFuture<Long> handleReadmission(String peer) {
    if (raft.getRole() != RaftServer.Role.LEADER || !ready.getAsBoolean()) {
      throw new IllegalStateException("this manager is not the leader");
    }
    MemberId id = MemberId.from(peer);
    resetBackoff(id);
    RaftMember existing = raft.getCluster().getMember(id);
    boolean isVoter = existing != null && existing.getType() == RaftMember.Type.ACTIVE;
    boolean committed = raft.getCluster().getConfiguration().index() <= raft.getCommitIndex();
    return switch (Readmission.of(committed, isVoter)) {
      case IMMEDIATE -> CompletableFuture.completedFuture(raft.getTerm());
      case RETRY_LATER ->
          throw new IllegalStateException("a membership change is already in progress");
      case AFTER_REMOVAL -> {
        LOG.warn("manager {} has lost its Raft data and is rejoining the cluster", peer);
        yield remove(id);
      }
    };
  }

  private CompletableFuture<Long> remove(MemberId id) {
    long term = raft.getTerm();
    RaftMember member = raft.getCluster().getMember(id);
    return raft.getRaftRole()
        .onLeave(LeaveRequest.builder().withMember(member).build())
        .thenApply(response -> {
          if (response.status() != Status.OK) {
            throw new IllegalStateException("a membership change is already in progress");
          }
          return term;
        });
  }

  CompletableFuture<PollResponse> poll(String peer, PollRequest request) {
    checkRequest(peer, request.candidate());
    // A member without a leader sends pre-vote requests. After a network partition heals, they
    // arrive long before the leader's backoff expires.
    resetBackoff(request.candidate());
    if (!isMember(request.candidate())
        || !isCandidateUpToDate(request.lastLogIndex(), request.lastLogTerm())) {
      return rejectPoll(raft.getTerm());
    }
    return raft.getRaftRole().onPoll(request);
  }

  static CompletableFuture<PollResponse> rejectPoll(long term) {
    return CompletableFuture.completedFuture(
        PollResponse.builder().withStatus(Status.OK).withTerm(term).withAccepted(false).build());
  }

  CompletableFuture<VoteResponse> vote(String peer, VoteRequest request) {
    checkRequest(peer, request.candidate());
    if (!isMember(request.candidate())
        || !hardStateStore.hardState().canVoteFor(request.term(), peer)
        || !isCandidateUpToDate(request.lastLogIndex(), request.lastLogTerm())) {
      return rejectVote(raft.getTerm());
    }
    return raft.getRaftRole()
        .onVote(request)
        .thenApply(response -> {
          if (response.status() == Status.OK && response.voted()) {
            recordVote(request.term(), peer);
          }
          return response;
        });
  }

  static CompletableFuture<VoteResponse> rejectVote(long term) {
    return CompletableFuture.completedFuture(
        VoteResponse.builder().withStatus(Status.OK).withTerm(term).withVoted(false).build());
  }

  /** Persists this member's vote for itself before it requests votes from its peers. */
  void recordOwnVote(long term) {
    recordVote(term, raft.getCluster().getMember().memberId().id());
  }

  private void recordVote(long term, String candidate) {
    write("failed to persist a vote", () -> hardStateStore.recordVote(term, candidate));
  }

  private interface DiskOperation {
    void run() throws IOException;
  }

  /** Runs a disk write. A failure is fatal, because the contents of the disk are then unknown. */
  private void write(String errorMessage, DiskOperation operation) {
    try {
      operation.run();
    } catch (IOException e) {
      throw fatal(new UncheckedIOException(errorMessage, e));
    }
  }

  private RuntimeException fatal(RuntimeException cause) {
    onFatalError.accept(cause);
    return cause;
  }

  CompletableFuture<AppendResponse> append(String peer, AppendRequest request) {
    checkLeader(peer, request.leader());
    boolean hasEntries = !request.entries().isEmpty();
    if (hasEntries) {
      @Nullable String diskError = disk.checkFreeSpace().orElse(null);
      if (diskError != null) {
        return errorResponse(AppendResponse.builder(), RaftError.Type.UNAVAILABLE, diskError);
      }
    }
    if (hasEntries && request.prevLogTerm() == 0 && request.prevLogIndex() > snapshotIndex()) {
      return errorResponse(
          AppendResponse.builder(),
          SNAPSHOT_REQUIRED,
          "the follower needs a snapshot before it can append entries");
    }
    long last = raft.getLogWriter().getLastIndex();
    boolean replaces = hasEntries && request.prevLogIndex() < last;
    boolean resetsLog = hasEntries && !replaces && request.prevLogTerm() == 0 && last > 0;
    if (resetsLog) {
      // Atomix deletes the log and starts a new one. The installed snapshot covers the old entries.
      write("failed to reset the Raft log", () -> persistAcknowledged(LogPosition.NONE));
    }
    CompletableFuture<AppendResponse> response =
        replaces ? replace(request) : raft.getRaftRole().onAppend(request);
    if (!response.isDone()) {
      throw new IllegalStateException("failed to append entries to the Raft log");
    }
    if (resetsLog) {
      log.onLogReset();
    }
    if (hasEntries && response.join().status() == Status.OK && response.join().succeeded()) {
      flush();
    }
    return response;
  }

  /** Returns the last index included in the latest snapshot, or zero if there is no snapshot. */
  private long snapshotIndex() {
    Snapshot newest = raft.getSnapshotStore().getCurrentSnapshot();
    return newest == null ? 0 : newest.index();
  }

  /**
   * Forces Atomix to resend the snapshot to a follower that has lost it. Otherwise, Atomix would
   * assume for the rest of the term that the follower has the snapshot, and would send entries that
   * leave a gap in its log.
   */
  void resendSnapshot(MemberId follower) {
    RaftMemberContext state = raft.getCluster().getMemberState(follower);
    if (state != null) {
      state.setSnapshotIndex(0);
    }
  }

  private CompletableFuture<AppendResponse> replace(AppendRequest request) {
    if (request.term() >= raft.getTerm()) {
      log.findDivergence(request).ifPresent(this::truncateTo);
    }
    StrictLog.WritePosition previousEnd = log.writePosition();
    try {
      return raft.getRaftRole().onAppend(request);
    } finally {
      log.zeroTruncatedTail(previousEnd);
      // Reset the readers before any entries are applied, which happens in later tasks on this
      // thread.
      log.discardReadAhead();
    }
  }

  private void persistAcknowledged(LogPosition end) throws IOException {
    hardStateStore.recordAcknowledged(end);
    hardStateStore.sync();
  }

  /**
   * Durably truncates the log before a new leader's entries replace the conflicting ones. A power
   * failure can preserve any subset of the unsynced data. That could leave an invalid mix of old
   * and new entries, or a log that appears damaged because it ends before the last acknowledged
   * position.
   */
  private void truncateTo(LogPosition common) {
    write(
        "failed to truncate the Raft log",
        () -> {
          persistAcknowledged(common);
          log.truncate(common.index());
        });
  }

  /**
   * Syncs the log and records its end as acknowledged. A failure is fatal, because the contents of
   * the disk are then unknown.
   */
  void flush() {
    try {
      log.flush();
      hardStateStore.recordAcknowledged(log.end());
    } catch (IOException e) {
      throw fatal(
          new UncheckedIOException("failed to persist the last acknowledged Raft log position", e));
    } catch (RuntimeException e) {
      throw fatal(e);
    }
  }

  CompletableFuture<InstallResponse> install(String peer, InstallRequest request) {
    checkLeader(peer, request.leader());
    @Nullable String diskError = disk.checkFreeSpace(request.data().length).orElse(null);
    if (diskError != null) {
      return errorResponse(InstallResponse.builder(), RaftError.Type.UNAVAILABLE, diskError);
    }
    return raft.getRaftRole()
        .onInstall(request)
        .thenApply(response -> {
          if (response.status() == Status.OK && request.complete()) {
            write(
                "failed to persist the position of the installed snapshot",
                () -> hardStateStore.recordSnapshot(request.snapshotIndex(), request.term()));
          }
          return response;
        });
  }

  CompletableFuture<ConfigureResponse> configure(String peer, ConfigureRequest request) {
    checkLeader(peer, request.leader());
    return raft.getRaftRole().onConfigure(request);
  }

  CompletableFuture<TransferResponse> transfer(String peer, TransferRequest request) {
    checkRequest(peer, request.member());
    return raft.getRaftRole().onTransfer(request);
  }

  /**
   * Resets the backoff for a member that has sent a request and is therefore reachable again. The
   * leader backs off from a failing member for up to one minute.
   */
  private void resetBackoff(MemberId member) {
    RaftMemberContext state = raft.getCluster().getMemberState(member);
    if (state != null) {
      state.resetFailureCount();
    }
  }

  /**
   * Handles a join request. Every member sends one at startup, and followers forward it to the
   * leader. A node that is rejected as a non-member deletes its files, so the leader returns that
   * error only after it has applied its entire log and its member list is complete.
   */
  CompletableFuture<JoinResponse> join(JoinRequest request) {
    MemberId id = request.member().memberId();
    resetBackoff(id);
    JoinDecision decision =
        raft.getRole() == RaftServer.Role.LEADER
            ? JoinDecision.of(ready.getAsBoolean(), isMember(id), members.get(), id.id())
            : JoinDecision.ACCEPT;
    return switch (decision) {
      case ACCEPT -> raft.getRaftRole().onJoin(request);
      case RETRY_LATER ->
          errorResponse(
              JoinResponse.builder(),
              RaftError.Type.NO_LEADER,
              "the leader has not applied its Raft log yet");
      case REJECT ->
          errorResponse(JoinResponse.builder(), NOT_A_MEMBER, "not a member of this cluster");
    };
  }

  /** The leader's decision on a join request. */
  enum JoinDecision {
    ACCEPT,
    RETRY_LATER,
    REJECT;

    /**
     * Decides how to respond to a join request.
     *
     * @param ready whether the leader has applied all previously committed entries
     * @param inConfiguration whether the requester is already in the Raft configuration
     * @param desired the desired members according to the leader's applied log, or an empty set if
     *     they have not been set yet
     */
    static JoinDecision of(boolean ready, boolean inConfiguration, Set<String> desired, String id) {
      if (!ready) {
        return inConfiguration ? ACCEPT : RETRY_LATER;
      }
      return desired.isEmpty() || desired.contains(id) ? ACCEPT : REJECT;
    }
  }

  private static <B extends RaftResponse.Builder<B, R>, R extends RaftResponse>
      CompletableFuture<R> errorResponse(B builder, RaftError.Type type, String reason) {
    return CompletableFuture.completedFuture(
        builder.withStatus(Status.ERROR).withError(type, reason).build());
  }

  /**
   * Handles a reconfiguration request. A new member requests promotion to voter immediately, but is
   * promoted only after it has caught up.
   */
  CompletableFuture<ReconfigureResponse> reconfigure(ReconfigureRequest request) {
    if (raft.getRole() != RaftServer.Role.LEADER) {
      return raft.getRaftRole().onReconfigure(request);
    }
    RaftMember existing = raft.getCluster().getMember(request.member().memberId());
    if (existing != null
        && existing.getType() != request.member().getType()
        && !hasCaughtUp(existing.memberId())) {
      return errorResponse(
          ReconfigureResponse.builder(),
          RaftError.Type.UNAVAILABLE,
          "the member has not caught up with the leader yet");
    }
    // The member's configuration may be outdated, for example because the leader has just promoted
    // it. Atomix would reject the request, and the member would abort its startup.
    Configuration current = raft.getCluster().getConfiguration();
    return raft.getRaftRole()
        .onReconfigure(
            ReconfigureRequest.builder()
                .withIndex(current.index())
                .withTerm(current.term())
                .withMember(request.member())
                .build());
  }

  boolean hasCaughtUp(MemberId member) {
    RaftMemberContext state = raft.getCluster().getMemberState(member);
    return state != null
        && state.getMatchIndex() > 0
        && raft.getLogWriter().getLastIndex() - state.getMatchIndex() <= MAX_PROMOTION_LAG;
  }
}
