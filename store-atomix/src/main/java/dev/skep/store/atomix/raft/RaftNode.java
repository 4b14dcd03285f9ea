package dev.skep.store.atomix.raft;

import dev.skep.api.util.CoalescingTask;
import dev.skep.store.atomix.log.RaftSettings;
import dev.skep.store.atomix.proposal.CommandCompressor;
import dev.skep.store.atomix.proposal.Proposal;
import dev.skep.store.atomix.proposal.ProposalException;
import dev.skep.store.atomix.proposal.ProposalResult;
import dev.skep.store.atomix.proposal.Proposer;
import dev.skep.store.atomix.proposal.RaftCommand;
import dev.skep.store.atomix.snapshot.AppliedState;
import dev.skep.store.atomix.snapshot.ReplicatedStateMachine;
import dev.skep.store.atomix.snapshot.SnapshotManager;
import dev.skep.store.atomix.snapshot.WriteOnceSnapshotStore;
import dev.skep.store.atomix.snapshot.files.SnapshotTransfer;
import dev.skep.store.atomix.transport.PeerTransport;
import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.JoinResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.utils.concurrent.ThreadModel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member of a Raft cluster. Callers open and start the member, and then submit proposals on the
 * leader. A {@link RaftListener} is notified of leader changes. This class is thread-safe.
 */
public final class RaftNode implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);

  /** Interval between timeout checks while a proposal or an election is pending. */
  private static final Duration TICK_INTERVAL = Duration.ofMillis(50);

  /** Interval between membership and storage maintenance rounds. */
  private static final Duration MAINTENANCE_INTERVAL = Duration.ofMillis(500);

  /** Number of maintenance rounds between snapshot retention checks. */
  private static final int ROUNDS_PER_RETENTION_CHECK = 4;

  /**
   * Delay before a new commit index is sent to followers that have no waiting callers. The next
   * entry usually carries the commit index sooner, and an immediate announcement would delay that
   * entry.
   */
  private static final Duration ANNOUNCEMENT_DELAY = Duration.ofMillis(10);

  /**
   * Number of election timeouts without an acknowledgment after which a follower is considered
   * unreachable. A follower that is merely slow would start an election after one or two timeouts.
   */
  private static final int UNREACHABLE_AFTER_ELECTION_TIMEOUTS = 3;

  /**
   * The heartbeat interval configured in Atomix, which only controls its backoff. Atomix backs off
   * from a failing member for up to 32 of these intervals, and detects a loss of quorum only after
   * that.
   */
  private static final Duration BACKOFF_UNIT = Duration.ofMillis(150);

  private static final long CLOSE_TIMEOUT_SECONDS = 5;
  private static final int ATOMIX_THREADS = 2;

  private final RaftSettings settings;
  private final PeerTransport transport;
  private final RaftListener listener;
  private final RaftFiles files;
  private final AppliedState state;
  private final RaftContext raft;
  private final RaftThread thread;
  private final HeartbeatSender heartbeats;
  private final StrictLog log;
  private final PeerRequestFilter requestFilter;
  private final MemberHealth health;
  private final AppendRejections rejections = new AppendRejections();
  private final FollowerAcks followerAcks;
  private final PeerProtocol protocol;
  private final RaftMembershipManager membership;
  private final Housekeeping housekeeping;
  private final LeaderTracker leaderTracker;
  private final MemberStatusReporter statusReporter;
  private final Proposer proposer;
  private final ScheduledExecutorService executor;
  private final ExecutorService background;
  private final CommandCompressor compressor =
      new CommandCompressor(this::propose, Thread::startVirtualThread);
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private final CoalescingTask announcement =
      new CoalescingTask(run -> schedule(ANNOUNCEMENT_DELAY, run), this::announceCommitIndex);
  private boolean tickScheduled;
  private int rounds;

  private RaftNode(
      RaftSettings settings,
      PeerTransport transport,
      ReplicatedStateMachine machine,
      RaftListener listener,
      RaftFiles files) {
    this.settings = settings;
    this.transport = transport;
    this.listener = listener;
    this.files = files;
    this.executor =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("raft-proposer").factory());
    this.background =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().daemon().name("raft-state-files").factory());
    this.state = new AppliedState(machine);
    SnapshotTransfer transfer =
        new SnapshotTransfer(
            transport,
            RaftMessage.LIST_STATE_FILES.kind(),
            RaftMessage.FILE_CHUNK.kind(),
            files.stateFiles());
    SnapshotManager snapshots =
        new SnapshotManager(
            state,
            machine,
            files.stateFiles(),
            transfer::fetch,
            this::peerIds,
            files.disk(),
            SnapshotManager.MAX_TAIL_BYTES,
            background);
    ReplicatedService.Type type =
        new ReplicatedService.Type(new ReplicatedService(snapshots, this::fail));
    this.followerAcks =
        new FollowerAcks(
            System::nanoTime,
            settings.electionTimeout().multipliedBy(UNREACHABLE_AFTER_ELECTION_TIMEOUTS));
    InFlightRequestTracker requestTracker =
        new InFlightRequestTracker(this::onRaftThread, System::nanoTime);
    this.protocol =
        new PeerProtocol(
            transport,
            settings.electionTimeout(),
            rejections,
            followerAcks,
            requestTracker,
            this::heartbeats,
            this::onJoinResponse);
    this.raft =
        new RaftContext(
            "store",
            MemberId.from(settings.nodeId()),
            new LocalMembership(settings.nodeId()),
            protocol.asRaftServerProtocol(),
            files.storage(),
            type,
            ThreadModel.SHARED_THREAD_POOL.factory("raft-%d", ATOMIX_THREADS, LOG),
            true);
    WriteOnceSnapshotStore.install(raft);
    raft.setElectionTimeout(settings.electionTimeout());
    raft.setHeartbeatInterval(BACKOFF_UNIT);
    this.thread = new RaftThread(raft);
    this.heartbeats = new HeartbeatSender(raft, settings.heartbeatInterval());
    this.log = new StrictLog(raft, files.snapshotRetention(), this::fail);
    this.requestFilter =
        new PeerRequestFilter(
            raft,
            files.hardStateStore(),
            log,
            files.disk(),
            state::members,
            this::isReady,
            this::fail);
    this.health =
        new MemberHealth(
            files,
            requestFilter,
            settings.electionTimeout().multipliedBy(UNREACHABLE_AFTER_ELECTION_TIMEOUTS));
    this.membership = new RaftMembershipManager(raft, requestFilter, requestTracker, transport);
    this.housekeeping = new Housekeeping(raft, files, log, membership, this::fail);
    this.leaderTracker = new LeaderTracker(raft, files, state, listener, executor);
    this.statusReporter = new MemberStatusReporter(raft, leaderTracker, followerAcks, rejections);
    this.proposer =
        new Proposer(
            new AtomixLeader(raft, thread, requestFilter, files.disk(), type, rejections::summary),
            executor,
            System::nanoTime,
            settings.commandTimeout(),
            this::onProposerReady);
    transfer.registerHandlers(snapshots::chain, background);
  }

  /**
   * Opens a member's files. The member does not participate in the cluster until it is started.
   *
   * @throws IOException if the files cannot be accessed
   * @throws dev.skep.store.atomix.log.CorruptLogException if the files are corrupt
   */
  public static RaftNode open(
      RaftSettings settings,
      PeerTransport transport,
      ReplicatedStateMachine machine,
      RaftListener listener)
      throws IOException {
    RaftFiles files = RaftFiles.open(settings);
    try {
      return new RaftNode(settings, transport, machine, listener, files);
    } catch (RuntimeException e) {
      files.close();
      throw e;
    }
  }

  /**
   * Makes this member the only member of its cluster, to recover from a permanent loss of quorum.
   * The member must be closed, and its directory should be backed up first. The removed members
   * must not be restarted with their old files.
   *
   * @throws dev.skep.store.atomix.log.CorruptLogException if the member was not a voter, has no
   *     usable state, or has lost entries that no earlier startup or call reported; in the last
   *     case, a second call accepts the loss
   */
  public static void forceNewCluster(RaftSettings settings) throws IOException {
    try (RaftFiles files = RaftFiles.openForRecovery(settings)) {
      files.forceNewCluster(settings.nodeId());
    }
  }

  /**
   * Returns whether {@link #forceNewCluster} has begun to change the member in a directory. Its log
   * may then lack committed entries.
   */
  public static boolean wasForced(Path directory) {
    return RaftFiles.wasForced(directory);
  }

  /** Makes this member's first election use a later term. Call it before {@link #start}. */
  public void advanceTerm(long term) {
    thread.execute(() -> raft.setTerm(term));
  }

  /**
   * Starts the member.
   *
   * @return a future that completes when this member has joined the cluster, has discovered the
   *     leader and is applying committed entries; if this member is the leader, it may have applied
   *     only the first entry at that point
   */
  public CompletableFuture<Void> start(StartMode mode) {
    raft.addRoleChangeListener(role -> {
      long term = raft.getTerm();
      rejections.onRoleChanged(term);
      followerAcks.onRoleChanged(term);
      thread.execute(heartbeats::onRoleChanged);
      execute(() -> {
        leaderTracker.onRoleChanged(role, term, proposer);
        scheduleTick();
      });
    });
    raft.addLeaderElectionListener(leader -> execute(() -> leaderTracker.refresh(proposer)));
    protocol.registerHandlers(requestFilter, thread, this::barrier);
    transport.registerHandler(RaftMessage.TAKE_OVER.kind(), this::handleTakeover);
    transport.registerHandler(RaftMessage.REMOVED.kind(), this::handleRemoved);
    CompletableFuture<Void> started = new CompletableFuture<>();
    thread.execute(() -> {
      try {
        health.checkAtStartup(mode, isOnlyVoter(mode));
        log.prepareSegment();
        bootstrapOrJoin(mode)
            .whenComplete((v, error) -> {
              if (error == null) {
                raft.awaitState(RaftContext.State.READY, s -> started.complete(null));
              } else {
                started.completeExceptionally(error);
              }
            });
      } catch (IOException | RuntimeException e) {
        started.completeExceptionally(e);
      }
    });
    executor.scheduleWithFixedDelay(
        this::runMaintenance,
        TICK_INTERVAL.toMillis(),
        MAINTENANCE_INTERVAL.toMillis(),
        TimeUnit.MILLISECONDS);
    return started;
  }

  /**
   * Returns whether there are no other voters. In that case this member becomes the leader even if
   * it is missing entries.
   */
  private boolean isOnlyVoter(StartMode mode) {
    return raft.getCluster().getConfiguration() == null
        ? mode.peersOf(settings.nodeId()).isEmpty()
        : raft.getCluster().getActiveMemberStates().isEmpty();
  }

  private CompletableFuture<Void> bootstrapOrJoin(StartMode mode) {
    return switch (mode) {
      case StartMode.Bootstrap bootstrap -> raft.getCluster().bootstrap(ids(bootstrap.members()));
      case StartMode.Join join -> raft.getCluster().join(ids(join.seeds()));
    };
  }

  private static List<MemberId> ids(Set<String> names) {
    return names.stream().map(MemberId::from).toList();
  }

  private HeartbeatSender heartbeats() {
    return heartbeats;
  }

  private void onRaftThread(Runnable task) {
    thread.execute(task);
  }

  private void execute(Runnable task) {
    schedule(Duration.ZERO, task);
  }

  private void schedule(Duration delay, Runnable task) {
    try {
      executor.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      LOG.debug("dropping a task because the Raft member is closed");
    }
  }

  /**
   * Replicates a command. Must be called on the leader.
   *
   * @return a future that completes when the command has been committed and applied locally, or
   *     fails with {@link ProposalException}
   */
  public CompletableFuture<ProposalResult> propose(byte[] command) {
    return compressor.propose(command);
  }

  /**
   * Confirms that this member is the leader and has applied everything that any member acknowledged
   * before the call.
   *
   * @return the index that another member must apply to get the same guarantee; fails with {@link
   *     ProposalException}
   */
  public CompletableFuture<Long> barrier() {
    return propose(new Proposal.Barrier()).thenApply(ProposalResult::index);
  }

  /**
   * Returns whether {@link #awaitDrained} would immediately complete successfully, which means that
   * this member considers itself the leader and has no entry in flight. This method is fast and may
   * be called from any thread.
   */
  public boolean isDrained() {
    return !stopping.get() && proposer.isDrained();
  }

  /**
   * Completes when the leader has applied its in-flight entry. Unlike {@link #barrier}, this method
   * does not contact the followers, so the state is current only if this member is still the
   * leader.
   */
  public CompletableFuture<Void> awaitDrained() {
    return stopping.get()
        ? CompletableFuture.failedFuture(new ProposalException.NotLeader(Optional.empty()))
        : proposer.drained();
  }

  private CompletableFuture<ProposalResult> propose(Proposal proposal) {
    if (stopping.get()) {
      return CompletableFuture.failedFuture(new ProposalException.NotLeader(Optional.empty()));
    }
    CompletableFuture<ProposalResult> result = proposer.propose(proposal);
    if (!(proposal instanceof Proposal.Barrier)) {
      result.thenRun(announcement::request);
    }
    return result;
  }

  /**
   * Completes when the entry at the given index has been applied locally. Callbacks run on the
   * state machine thread.
   */
  public CompletableFuture<Void> awaitApplied(long index) {
    return state.awaitApplied(index);
  }

  /** Returns the reason why an elected leader is not accepting commands yet. */
  public String notReadyReason() {
    return proposer.lastError();
  }

  /**
   * Returns a user-facing description of the problem that requires operator action, including its
   * location and fix, or empty if the member is healthy. This method is fast and may be called from
   * any thread.
   */
  public Optional<String> alarmMessage() {
    return health.alarmMessage();
  }

  /**
   * Sends the commit index to the followers immediately. Used when a caller on a follower is
   * waiting for a commit.
   */
  public void announceCommitIndex() {
    execute(() -> {
      // If an entry is in flight, it already carries the commit index.
      if (proposer.isDrained()) {
        thread.execute(heartbeats::announceCommitIndex);
      }
    });
  }

  /**
   * Returns whether this member is the leader and has applied all previously committed entries. May
   * be called from any thread.
   */
  private boolean isReady() {
    LeaderView view = leaderTracker.view();
    return view.ready() && view.term() == raft.getTerm();
  }

  /** Gives up leadership, which starts an election. This member may be elected again. */
  public void stepDown() {
    thread.execute(() -> {
      if (raft.getRole() == RaftServer.Role.LEADER) {
        raft.transition(RaftServer.Role.FOLLOWER);
      }
    });
  }

  /** Returns this member's view of the current leader and term. */
  public LeaderView leader() {
    return leaderTracker.view();
  }

  /**
   * Allows a node to join. Must be called on the leader. The node becomes a member when it starts,
   * and a voter once it has caught up.
   */
  public CompletableFuture<Void> addMember(String id) {
    return changeMembership(new RaftCommand.MemberChange(id, true));
  }

  /**
   * Removes a member, whether or not it is reachable. Must be called on the leader. The future
   * completes when the decision is committed, and the Raft configuration changes shortly afterward.
   * A leader that removes itself transfers leadership first. The last member cannot be removed.
   */
  public CompletableFuture<Void> removeMember(String id) {
    return changeMembership(new RaftCommand.MemberChange(id, false));
  }

  private void onProposerReady(long term) {
    leaderTracker.onProposerReady(term, proposer, this::replicate);
  }

  private CompletableFuture<Void> changeMembership(RaftCommand entry) {
    if (!leaderTracker.view().ready()) {
      return CompletableFuture.failedFuture(
          new ProposalException.NotLeader(leaderTracker.view().leader()));
    }
    return replicate(entry);
  }

  private CompletableFuture<Void> replicate(RaftCommand entry) {
    return propose(new Proposal.Control(entry)).thenApply(proposed -> null);
  }

  /** Returns the desired members, or an empty set before the first leader has been elected. */
  public Set<String> desiredMembers() {
    return state.members();
  }

  /** Returns the members in the current Raft configuration. */
  public List<MemberStatus> members() {
    return statusReporter.members();
  }

  /**
   * Returns the number of log entries by which each follower lags, keyed by node ID. Must be called
   * on the leader.
   */
  public CompletableFuture<Map<String, Long>> logLag() {
    return thread.call(statusReporter::lag);
  }

  /** Returns a diagnostic summary of this member for troubleshooting. */
  public CompletableFuture<String> describe() {
    return thread
        .call(statusReporter::progress)
        .thenApplyAsync(progress -> progress + ", proposer: " + proposer, executor);
  }

  private List<String> peerIds() {
    return statusReporter.peerIds();
  }

  private void tick() {
    if (executor.isShutdown()) {
      return;
    }
    try {
      proposer.tick();
      leaderTracker.refresh(proposer);
      if (leaderTracker.view().leader().isPresent()) {
        health.recordLeaderSeen();
      }
      if (leaderTracker.view().leader().isEmpty() || !proposer.isIdle()) {
        scheduleTick();
      }
    } catch (RuntimeException e) {
      LOG.error("unexpected error while checking pending proposals", e);
    }
  }

  private void scheduleTick() {
    if (!tickScheduled) {
      tickScheduled = true;
      schedule(
          TICK_INTERVAL,
          () -> {
            tickScheduled = false;
            tick();
          });
    }
  }

  private void runMaintenance() {
    tick();
    try {
      List<String> peerIds = peerIds();
      rejections.retainOnly(peerIds);
      followerAcks.retainOnly(peerIds);
      Set<String> desired = state.members();
      boolean ready = leaderTracker.view().ready();
      thread.execute(() -> housekeeping.runOnce(desired, ready));
      if (++rounds % ROUNDS_PER_RETENTION_CHECK == 0) {
        background.execute(files.snapshotRetention()::refresh);
      }
    } catch (RuntimeException e) {
      LOG.error("unexpected error during Raft maintenance", e);
    }
  }

  /**
   * Handles a leadership transfer request on a network thread. A member that is low on disk space
   * rejects the request, because it could not accept commands either.
   */
  private CompletableFuture<byte[]> handleTakeover(String peer, byte[] body) {
    Optional<String> diskError = files.disk().checkFreeSpace();
    if (diskError.isPresent()) {
      return CompletableFuture.failedFuture(new IllegalStateException(diskError.get()));
    }
    LOG.info("manager {} requested a leadership transfer to this manager", peer);
    return raft.anoint().thenApply(done -> new byte[0]);
  }

  /** Handles the response to this member's join request. Runs on a network thread. */
  private void onJoinResponse(JoinResponse response) {
    if (response.status() == RaftResponse.Status.ERROR
        && response.error() != null
        && response.error().type() == PeerRequestFilter.NOT_A_MEMBER) {
      execute(listener::onRemoved);
    }
  }

  /** Handles the notification that this member has been removed. Runs on a network thread. */
  private CompletableFuture<byte[]> handleRemoved(String peer, byte[] body) {
    thread.execute(() -> {
      if (!requestFilter.isFormerMember(peer)) {
        LOG.info("manager {} reports that this manager was removed from the cluster", peer);
        execute(listener::onRemoved);
      }
    });
    return CompletableFuture.completedFuture(new byte[0]);
  }

  /** Stops this member after a fatal error. May be called from any thread. */
  private void fail(Throwable cause) {
    if (stopping.compareAndSet(false, true)) {
      LOG.error("stopping the Raft store after a fatal error", cause);
      Thread.ofPlatform()
          .daemon()
          .name("raft-stop")
          .start(() -> {
            shutDown();
            listener.onFailed(MemberHealth.withRecoveryHint(cause, settings.directory()));
          });
    }
  }

  /**
   * Stops this member and waits for the shutdown to complete. A leader first tries to transfer
   * leadership.
   */
  @Override
  public void close() {
    if (leaderTracker.view().ready() && peerIds().stream().anyMatch(transport::isConnected)) {
      transferLeadership();
    }
    if (stopping.compareAndSet(false, true)) {
      shutDown();
    }
    stopped.completeOnTimeout(null, 2 * CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
  }

  /**
   * Transfers leadership and waits for the transfer to complete, for two election timeouts or
   * {@link #CLOSE_TIMEOUT_SECONDS}, whichever is shorter.
   */
  private void transferLeadership() {
    long timeoutNanos =
        Math.min(
            2 * settings.electionTimeout().toNanos(),
            TimeUnit.SECONDS.toNanos(CLOSE_TIMEOUT_SECONDS));
    long deadline = System.nanoTime() + timeoutNanos;
    Set<String> candidates = state.members();
    thread.execute(() -> membership.transferLeadership(candidates));
    while (leaderTracker.view().ready() && System.nanoTime() - deadline < 0) {
      LockSupport.parkNanos(TICK_INTERVAL.toNanos());
    }
  }

  private void shutDown() {
    protocol.stop();
    execute(proposer::close);
    executor.shutdown();
    thread
        .call(() -> {
          raft.transition(RaftServer.Role.INACTIVE);
          return true;
        })
        .completeOnTimeout(false, CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .exceptionally(error -> false)
        .thenAccept(clean -> LOG.debug("Raft role stopped (clean shutdown: {})", clean))
        .join();
    raft.close();
    stopBackgroundExecutor();
    try {
      files.close();
    } catch (IOException e) {
      LOG.warn("failed to close the Raft store files", e);
    }
    stopped.complete(null);
  }

  /**
   * Waits for the background tasks to finish. They read and link the store's files, so they must
   * end before the files are released.
   */
  private void stopBackgroundExecutor() {
    background.shutdown();
    try {
      if (!background.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        background.shutdownNow();
      }
    } catch (InterruptedException e) {
      background.shutdownNow();
      Thread.currentThread().interrupt();
    }
  }
}
