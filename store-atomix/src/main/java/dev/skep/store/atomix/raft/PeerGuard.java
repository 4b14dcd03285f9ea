package dev.skep.store.atomix.raft;

import dev.skep.store.atomix.log.DiskSpace;
import dev.skep.store.atomix.log.LogPosition;
import dev.skep.store.atomix.log.Promises;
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
 * Stands between peers and Atomix's Raft roles, on the Raft thread: who asks must be whom its
 * certificate names, votes are given once and to members only, and what is acknowledged is on the
 * disk.
 */
final class PeerGuard {
  private static final Logger LOG = LoggerFactory.getLogger(PeerGuard.class);

  /** What a leader answers to a member that was removed and does not know it. */
  static final String NOT_A_MEMBER = "not a member of this cluster";

  /** The kind of error with which a follower refuses a log that begins behind a gap. */
  static final RaftError.Type LACKS_SNAPSHOT = RaftError.Type.PROTOCOL_ERROR;

  /** A new member counts for the quorum when it lacks no more entries than this. */
  private static final long CAUGHT_UP_ENTRIES = 200;

  private final RaftContext raft;
  private final Promises promises;
  private final StrictLog log;
  private final DiskSpace disk;
  private final Supplier<Set<String>> members;
  private final BooleanSupplier ready;
  private final Consumer<Throwable> failed;

  private volatile boolean admitted = true;

  /**
   * @param members who shall be a member, as far as entries were applied here
   * @param ready whether this member leads and has applied all that was committed before
   */
  PeerGuard(
      RaftContext raft,
      Promises promises,
      StrictLog log,
      DiskSpace disk,
      Supplier<Set<String>> members,
      BooleanSupplier ready,
      Consumer<Throwable> failed) {
    this.raft = raft;
    this.promises = promises;
    this.log = log;
    this.disk = disk;
    this.members = members;
    this.ready = ready;
    this.failed = failed;
  }

  /** Who asks must be whom its certificate names, and this member must take part. */
  private void check(String peer, MemberId claimed) {
    if (!claimed.id().equals(peer)) {
      throw new IllegalArgumentException(peer + " speaks for " + claimed.id());
    }
    if (log.isBroken()) {
      throw new IllegalStateException("this manager cannot write its log");
    }
    if (!admitted) {
      throw new IllegalStateException("this manager's files are gone; it has not joined anew yet");
    }
  }

  /** Whether this member may say what it has: it could write its log so far. */
  boolean isSound() {
    return !log.isBroken();
  }

  private boolean isMember(MemberId id) {
    return raft.getCluster().getMember(id) != null;
  }

  /** Whether a candidate has all that this member has ever acknowledged; Atomix adds its own. */
  private boolean enoughLog(long lastIndex, long lastTerm) {
    return promises
        .pledge()
        .supports(new LogPosition(lastTerm, lastIndex), raft.getLogWriter().getLastEntry() == null);
  }

  /** Whether this member may ask for votes: it has all that it has ever acknowledged. */
  boolean mayLead() {
    return admitted && promises.pledge().mayLead(log.end());
  }

  /**
   * This member has nothing, and joins. If it was one before, the others may still count on what it
   * has lost: it takes part in nothing until a leader has said that nobody does.
   */
  void mustBeAdmitted() {
    admitted = false;
  }

  /**
   * Nobody counts on this member any more.
   *
   * @param term of the leader that says so; whoever led before it may not know
   */
  void admitted(long term) {
    write("the record of promises could not be written", () -> promises.begin(term));
    raft.setTerm(term);
    admitted = true;
  }

  boolean isAdmitted() {
    return admitted;
  }

  /**
   * A member has lost its files, and asks whether anybody counts on them.
   *
   * @return the term in which nobody does
   */
  CompletableFuture<Long> beginAnew(String peer) {
    if (raft.getRole() != RaftServer.Role.LEADER || !ready.getAsBoolean()) {
      throw new IllegalStateException("this manager does not lead");
    }
    MemberId id = MemberId.from(peer);
    isBack(id);
    RaftMember present = raft.getCluster().getMember(id);
    boolean votes = present != null && present.getType() == RaftMember.Type.ACTIVE;
    boolean committed = raft.getCluster().getConfiguration().index() <= raft.getCommitIndex();
    return switch (Readmission.of(committed, votes)) {
      case NOW -> CompletableFuture.completedFuture(raft.getTerm());
      case LATER -> throw new IllegalStateException("the members change already");
      case AFTER_REMOVAL -> {
        LOG.warn("Manager {} has lost its files and joins anew", peer);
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
            throw new IllegalStateException("the members change already");
          }
          return term;
        });
  }

  CompletableFuture<PollResponse> poll(String peer, PollRequest request) {
    check(peer, request.candidate());
    // Whoever hears no leader asks: after a partition, long before its leader would try again.
    isBack(request.candidate());
    if (!isMember(request.candidate())
        || !enoughLog(request.lastLogIndex(), request.lastLogTerm())) {
      return noPoll(raft.getTerm());
    }
    return raft.getRaftRole().onPoll(request);
  }

  static CompletableFuture<PollResponse> noPoll(long term) {
    return CompletableFuture.completedFuture(
        PollResponse.builder().withStatus(Status.OK).withTerm(term).withAccepted(false).build());
  }

  CompletableFuture<VoteResponse> vote(String peer, VoteRequest request) {
    check(peer, request.candidate());
    if (!isMember(request.candidate())
        || !promises.pledge().allows(request.term(), peer)
        || !enoughLog(request.lastLogIndex(), request.lastLogTerm())) {
      return noVote(raft.getTerm());
    }
    return raft.getRaftRole()
        .onVote(request)
        .thenApply(response -> {
          if (response.status() == Status.OK && response.voted()) {
            remember(request.term(), peer);
          }
          return response;
        });
  }

  static CompletableFuture<VoteResponse> noVote(long term) {
    return CompletableFuture.completedFuture(
        VoteResponse.builder().withStatus(Status.OK).withTerm(term).withVoted(false).build());
  }

  /** Remembers this member's vote for itself, before it asks others for theirs. */
  void ownVote(long term) {
    remember(term, raft.getCluster().getMember().memberId().id());
  }

  private void remember(long term, String candidate) {
    write("a vote could not be written", () -> promises.record(term, candidate));
  }

  private interface DiskStep {
    void run() throws IOException;
  }

  /** After a failed step nobody knows what is on the disk: the member must not go on. */
  private void write(String failure, DiskStep step) {
    try {
      step.run();
    } catch (IOException e) {
      throw fatal(new UncheckedIOException(failure, e));
    }
  }

  private RuntimeException fatal(RuntimeException cause) {
    failed.accept(cause);
    return cause;
  }

  CompletableFuture<AppendResponse> append(String peer, AppendRequest request) {
    check(peer, request.leader());
    boolean writes = !request.entries().isEmpty();
    if (writes) {
      @Nullable String shortage = disk.shortage().orElse(null);
      if (shortage != null) {
        return refused(AppendResponse.builder(), RaftError.Type.UNAVAILABLE, shortage);
      }
    }
    if (writes && request.prevLogTerm() == 0 && request.prevLogIndex() > snapshot()) {
      return refused(AppendResponse.builder(), LACKS_SNAPSHOT, "it needs a snapshot first");
    }
    long last = raft.getLogWriter().getLastIndex();
    boolean replaces = writes && request.prevLogIndex() < last;
    boolean beginsAnew = writes && !replaces && request.prevLogTerm() == 0 && last > 0;
    if (beginsAnew) {
      // Atomix deletes the log and begins another; the snapshot that was installed covers the old.
      write("the log could not be given up", () -> settle(LogPosition.NONE));
    }
    CompletableFuture<AppendResponse> response =
        replaces ? replace(request) : raft.getRaftRole().onAppend(request);
    if (!response.isDone()) {
      throw new IllegalStateException("the entries could not be appended");
    }
    if (beginsAnew) {
      log.begunAnew();
    }
    if (writes && response.join().status() == Status.OK && response.join().succeeded()) {
      flush();
    }
    return response;
  }

  /** The last entry that the newest snapshot covers; zero if there is none. */
  private long snapshot() {
    Snapshot newest = raft.getSnapshotStore().getCurrentSnapshot();
    return newest == null ? 0 : newest.index();
  }

  /**
   * A follower has lost the snapshot that this leader sent it. Atomix remembers until the end of
   * the term that it has sent it, and would go on with a log that begins behind a gap.
   */
  void resendSnapshot(MemberId follower) {
    RaftMemberContext state = raft.getCluster().getMemberState(follower);
    if (state != null) {
      state.setSnapshotIndex(0);
    }
  }

  private CompletableFuture<AppendResponse> replace(AppendRequest request) {
    if (request.term() >= raft.getTerm()) {
      log.fork(request).ifPresent(this::giveUp);
    }
    StrictLog.Place former = log.place();
    try {
      return raft.getRaftRole().onAppend(request);
    } finally {
      log.clearBehind(former);
      // Before anything is applied: that comes in later steps of this thread.
      log.forgetReadAhead();
    }
  }

  private void settle(LogPosition end) throws IOException {
    promises.hold(end);
    promises.settle();
  }

  /**
   * Takes the end of the log from the disk before another leader's entries take its place. Of what
   * was not flushed a loss of power keeps any part: an old entry beside a new one would be a log
   * that never was, and a log that is shorter than this member says would seem damaged.
   */
  private void giveUp(LogPosition common) {
    write(
        "the end of the log could not be given up",
        () -> {
          settle(common);
          log.truncate(common.index());
        });
  }

  /** After a failed flush nobody knows what is on the disk: the member must not go on. */
  void flush() {
    try {
      log.flush();
      promises.hold(log.end());
    } catch (IOException e) {
      throw fatal(new UncheckedIOException("it cannot be written up to where the log goes", e));
    } catch (RuntimeException e) {
      throw fatal(e);
    }
  }

  CompletableFuture<InstallResponse> install(String peer, InstallRequest request) {
    check(peer, request.leader());
    @Nullable String shortage = disk.shortage(request.data().length).orElse(null);
    if (shortage != null) {
      return refused(InstallResponse.builder(), RaftError.Type.UNAVAILABLE, shortage);
    }
    return raft.getRaftRole()
        .onInstall(request)
        .thenApply(response -> {
          if (response.status() == Status.OK && request.complete()) {
            write(
                "the floor of votes could not be written",
                () -> promises.raiseFloor(request.snapshotIndex(), request.term()));
          }
          return response;
        });
  }

  CompletableFuture<ConfigureResponse> configure(String peer, ConfigureRequest request) {
    check(peer, request.leader());
    return raft.getRaftRole().onConfigure(request);
  }

  CompletableFuture<TransferResponse> transfer(String peer, TransferRequest request) {
    check(peer, request.member());
    return raft.getRaftRole().onTransfer(request);
  }

  /**
   * A leader asks a member that failed ever more rarely, up to once a minute. A member that asks
   * something itself is back.
   */
  private void isBack(MemberId member) {
    RaftMemberContext state = raft.getCluster().getMemberState(member);
    if (state != null) {
      state.resetFailureCount();
    }
  }

  /**
   * A member asks for itself at every start, a follower hands that on to the leader. Who is told
   * that it is no member gives up its files, so a leader that has not applied all of its log yet,
   * and may not have seen who joined, does not say that of anybody.
   */
  CompletableFuture<JoinResponse> join(JoinRequest request) {
    MemberId id = request.member().memberId();
    isBack(id);
    Welcome welcome =
        raft.getRole() == RaftServer.Role.LEADER
            ? Welcome.of(ready.getAsBoolean(), isMember(id), members.get(), id.id())
            : Welcome.JOINS;
    return switch (welcome) {
      case JOINS -> raft.getRaftRole().onJoin(request);
      case ASKS_LATER ->
          refused(
              JoinResponse.builder(),
              RaftError.Type.NO_LEADER,
              "the leader has not applied its log yet");
      case IS_NO_MEMBER ->
          refused(JoinResponse.builder(), RaftError.Type.ILLEGAL_MEMBER_STATE, NOT_A_MEMBER);
    };
  }

  /** What a leader says to who asks to be a member. */
  enum Welcome {
    JOINS,
    ASKS_LATER,
    IS_NO_MEMBER;

    /**
     * The answer.
     *
     * @param ready whether the leader has applied all that was committed before
     * @param present whether Raft counts the one who asks already
     * @param wanted who shall be a member, as far as the leader has applied its log; empty before
     *     anybody was named
     */
    static Welcome of(boolean ready, boolean present, Set<String> wanted, String id) {
      if (!ready) {
        return present ? JOINS : ASKS_LATER;
      }
      return wanted.isEmpty() || wanted.contains(id) ? JOINS : IS_NO_MEMBER;
    }
  }

  private static <B extends RaftResponse.Builder<B, R>, R extends RaftResponse>
      CompletableFuture<R> refused(B answer, RaftError.Type type, String why) {
    return CompletableFuture.completedFuture(
        answer.withStatus(Status.ERROR).withError(type, why).build());
  }

  /** A new member wants to vote at once; it may when it has caught up. */
  CompletableFuture<ReconfigureResponse> reconfigure(ReconfigureRequest request) {
    if (raft.getRole() != RaftServer.Role.LEADER) {
      return raft.getRaftRole().onReconfigure(request);
    }
    RaftMember present = raft.getCluster().getMember(request.member().memberId());
    if (present != null
        && present.getType() != request.member().getType()
        && !caughtUp(present.memberId())) {
      return refused(
          ReconfigureResponse.builder(), RaftError.Type.UNAVAILABLE, "it has not caught up yet");
    }
    // Its list of members may be older than this one, for example because the leader has just given
    // it the vote. Atomix would refuse that, and the member would take it for the end of its start.
    Configuration now = raft.getCluster().getConfiguration();
    return raft.getRaftRole()
        .onReconfigure(
            ReconfigureRequest.builder()
                .withIndex(now.index())
                .withTerm(now.term())
                .withMember(request.member())
                .build());
  }

  boolean caughtUp(MemberId member) {
    RaftMemberContext state = raft.getCluster().getMemberState(member);
    return state != null
        && state.getMatchIndex() > 0
        && raft.getLogWriter().getLastIndex() - state.getMatchIndex() <= CAUGHT_UP_ENTRIES;
  }
}
