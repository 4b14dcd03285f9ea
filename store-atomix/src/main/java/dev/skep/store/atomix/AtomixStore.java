package dev.skep.store.atomix;

import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreException;
import dev.skep.api.store.Subscription;
import dev.skep.api.store.TransactionSize;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.codec.StoreCodec;
import dev.skep.store.atomix.log.RaftSettings;
import dev.skep.store.atomix.proposal.ProposalException;
import dev.skep.store.atomix.raft.LeaderView;
import dev.skep.store.atomix.raft.MemberStatus;
import dev.skep.store.atomix.raft.RaftListener;
import dev.skep.store.atomix.raft.RaftNode;
import dev.skep.store.atomix.raft.StartMode;
import dev.skep.store.atomix.transport.PeerTransport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A manager's {@link Store}, replicated with Raft. */
public final class AtomixStore implements Store {
  private static final Logger LOG = LoggerFactory.getLogger(AtomixStore.class);

  /** Interval between checks for raised and cleared alarms. */
  private static final Duration ALARM_CHECK_INTERVAL = Duration.ofMillis(500);

  /** Interval at which the leader compares the cluster's time with the managers' clocks. */
  private static final Duration CLOCK_CHECK_INTERVAL = Duration.ofSeconds(5);

  private final StoreSettings settings;
  private final ClusterClock clock;
  private final Executor callbacks;
  private final Set<CompletableFuture<ClusterState>> pendingReads = ConcurrentHashMap.newKeySet();
  private final ScheduledExecutorService serialExecutor;
  private final LeadershipNotifier leadership;
  private final PendingCommits pending;
  private final StoreStateMachine machine;
  private final PeerTransport transport;
  private final RaftNode raft;
  private final TermTracker terms;
  private final LeaderRpc leader;
  private final ManagerAlarms alarms;
  private final PeerHealthExchange healthExchange;
  private volatile boolean closed;

  private AtomixStore(
      StoreSettings settings, InstantSource hostClock, Executor callbacks, MemberListener listener)
      throws IOException {
    this.settings = settings;

    this.callbacks = callbacks;
    this.serialExecutor =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("store").factory());
    this.leadership = new LeadershipNotifier(this::executeSerially);
    LocalEntryCache localEntries = new LocalEntryCache();
    this.pending = new PendingCommits(callbacks);
    this.machine = new StoreStateMachine(callbacks, localEntries, pending);
    this.clock = new ClusterClock(hostClock, System::nanoTime, machine::state);
    this.transport = PeerTransport.open(settings.peers());
    try {
      this.raft =
          RaftNode.open(settings.raft(), transport, machine, new RaftEventHandler(listener));
    } catch (IOException | RuntimeException e) {
      transport.close();
      serialExecutor.shutdown();
      throw e;
    }
    this.terms =
        new TermTracker(
            settings.self(),
            clock,
            new PeerClockReader(transport, raft::members, hostClock),
            machine::state,
            serialExecutor,
            raft::propose,
            leadership);
    this.leader =
        new LeaderRpc(
            settings.self(),
            clock,
            transport,
            raft,
            machine,
            localEntries,
            leadership::view,
            this::notReadyReason,
            callbacks);
    leader.registerHandlers();
    this.alarms =
        new ManagerAlarms(settings.self(), settings.name(), raft::alarmMessage, System::nanoTime);
    // Fail pending commits when an alarm blocks this manager. It may no longer receive Raft log
    // entries, so the commits could otherwise wait forever.
    this.healthExchange =
        new PeerHealthExchange(
            transport,
            raft::members,
            alarms,
            reason -> pending.failAll(LeaderRetry.outcomeUnknown(Optional.of(reason))));
  }

  /**
   * Opens a manager's store.
   *
   * @param clock the host's wall clock, from which the managers derive the {@linkplain #clock
   *     cluster's time}
   * @param callbacks the executor that notifies watchers and completes the futures returned by this
   *     store; callbacks must not block unless it has more than one thread
   * @param listener notified when the manager is removed or the store fails
   * @throws IOException if the store's files or listen address cannot be used
   * @throws dev.skep.store.atomix.log.CorruptLogException if the store's files are corrupt
   */
  public static AtomixStore open(
      StoreSettings settings, InstantSource clock, Executor callbacks, MemberListener listener)
      throws IOException {
    return new AtomixStore(settings, clock, callbacks, listener);
  }

  /**
   * Makes this manager the only member of its cluster. The store must not be open. See {@link
   * RaftNode#forceNewCluster}. A {@link StoreRebuild} is pending afterward.
   */
  public static void forceNewCluster(StoreSettings settings) throws IOException {
    RaftNode.forceNewCluster(settings.raft());
  }

  /**
   * Bootstraps, joins or rejoins the cluster.
   *
   * @return a stage that completes when this manager is a member and is applying its Raft log; use
   *     {@link #latest} to wait until it has caught up
   */
  public CompletionStage<Void> start(StartMode mode) {
    serialExecutor.scheduleWithFixedDelay(
        healthExchange::checkAlarms, 0, ALARM_CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    long clockCheckMillis = CLOCK_CHECK_INTERVAL.toMillis();
    serialExecutor.scheduleWithFixedDelay(
        () -> terms.checkClocks(raft::stepDown),
        clockCheckMillis,
        clockCheckMillis,
        TimeUnit.MILLISECONDS);
    return raft.start(mode).minimalCompletionStage();
  }

  /**
   * Returns the cluster's time, which timestamps commits while this manager is the leader. It is
   * never behind the last commit, and it can move backward only when a new term starts.
   */
  public InstantSource clock() {
    return clock;
  }

  /** Allows a node to join as a manager. Must be called on the leader. */
  public CompletionStage<Void> addMember(Id node) {
    return translateErrors(raft.addMember(node.toString()));
  }

  /**
   * Removes a manager from the Raft cluster, whether or not it is reachable. Must be called on the
   * leader. A leader that removes itself transfers leadership first. The last manager cannot be
   * removed.
   */
  public CompletionStage<Void> removeMember(Id node) {
    return translateErrors(raft.removeMember(node.toString()));
  }

  private CompletionStage<Void> translateErrors(CompletableFuture<Void> change) {
    return change.exceptionally(error -> {
      throw switch (Futures.unwrap(error)) {
        case ProposalException.OutcomeUnknown unknown ->
            new StoreException.OutcomeUnknown(LeaderRpc.message(unknown));
        case ProposalException.NoQuorum ignored -> alarms.noQuorum();
        case Throwable other -> new StoreException.NotLeader(LeaderRpc.message(other));
      };
    });
  }

  /** Returns the managers in the current Raft configuration. */
  public List<MemberStatus> managers() {
    return raft.members();
  }

  /**
   * Returns the number of Raft log entries by which each follower lags, keyed by node ID. Must be
   * called on the leader.
   */
  public CompletionStage<Map<String, Long>> logLag() {
    return raft.logLag().minimalCompletionStage();
  }

  /** Returns the alarms of all managers, as last reported to this manager. */
  public ManagerAlarms alarms() {
    return alarms;
  }

  /** Verifies the peer of every open connection again. */
  public void recheckPeers() {
    transport.recheckPeers();
  }

  /** Returns a diagnostic summary of the store for troubleshooting. */
  public CompletionStage<String> describe() {
    return raft.describe()
        .thenApply(text ->
            "%s, store %s revision %s pending %s"
                .formatted(text, leadership.view(), state().revision(), pending));
  }

  /**
   * Returns the SHA-256 digest of the local state, which is identical on all managers at the same
   * revision. This operation is slow.
   */
  public String digest() {
    return StoreCodec.digest(machine.state());
  }

  @Override
  public ClusterState state() {
    return machine.state();
  }

  @Override
  public Leadership leadership() {
    return leadership;
  }

  @Override
  public Subscription watch(Revision after, Consumer<CommitResult> watcher) {
    return machine.watches().watch(after, watcher);
  }

  @Override
  public CompletionStage<CommitResult> commit(Transaction transaction) {
    Optional<String> unsupported = FeatureLevel.checkTransaction(state(), transaction);
    if (unsupported.isPresent()) {
      return CompletableFuture.failedStage(new StoreException.Rejected(unsupported.get()));
    }
    LogEntry entry = new LogEntry(transaction, clock.instant());
    byte[] encoded = StoreCodec.encode(entry);
    try {
      TransactionSize.check(encoded);
    } catch (StoreException e) {
      return CompletableFuture.failedStage(e);
    }
    Id id = transaction.id();
    PendingCommits.Registration registration = pending.register(id, encoded.length);
    if (registration.isNew()) {
      Optional<TransactionOutcome> known = machine.state().outcomeOf(id);
      if (known.isPresent()) {
        pending.onOutcomeKnown(id, known.get(), machine.state());
      } else {
        long deadline = deadline() + RaftSettings.extraTimeoutFor(encoded.length).toNanos();
        new LeaderRetry(
                serialExecutor,
                leaderStatusSupplier(() -> terms.isLeaderlessFor(settings.leaderWaitTimeout())),
                () -> leader.commit(entry, encoded),
                body -> pending.onOutcomeKnown(id, StoreCodec.decodeOutcome(body), machine.state()),
                error -> pending.fail(id, explain(error, deadline)),
                registration.result()::isDone,
                deadline)
            .run();
      }
    }
    return registration.result().minimalCompletionStage();
  }

  @Override
  @SuppressWarnings("CollectionUndefinedEquality") // Futures are compared by identity.
  public CompletionStage<ClusterState> latest() {
    CompletableFuture<ClusterState> result = new CompletableFuture<>();
    pendingReads.add(result);
    var _ = result.whenComplete((_, _) -> pendingReads.remove(result));
    if (closed) {
      failPendingReads();
    }
    Consumer<StoreException> onFailure =
        error -> callbacks.execute(() -> result.completeExceptionally(error));
    long deadline = deadline();
    new LeaderRetry(
            serialExecutor,
            // Do not fail fast even if the cluster has long been without a leader, because the
            // other managers may have just come back online.
            leaderStatusSupplier(() -> false),
            leader::barrier,
            body ->
                raft.awaitApplied(ByteBuffer.wrap(body).getLong())
                    .thenRun(() -> callbacks.execute(() -> result.complete(state()))),
            error -> onFailure.accept(explain(toReadError(error), deadline)),
            result::isDone,
            deadline)
        .run();
    healthExchange.quorumProbe().watch(result, () -> onFailure.accept(alarms.noQuorum()));
    return result.minimalCompletionStage();
  }

  @Override
  public CompletionStage<ClusterState> latestInTerm() {
    if (raft.isDrained()) {
      return CompletableFuture.completedStage(state());
    }
    return raft.awaitDrained()
        .handleAsync(
            (_, error) -> error == null ? CompletableFuture.completedStage(state()) : latest(),
            callbacks)
        .thenCompose(Function.identity());
  }

  /**
   * Converts an unknown outcome to a quorum error. A read changes nothing, so its outcome is never
   * uncertain.
   */
  private StoreException toReadError(StoreException error) {
    return error instanceof StoreException.OutcomeUnknown ? alarms.noQuorum() : error;
  }

  /** Replaces an error that reports a missing leader if the managers are only slow. */
  private StoreException explain(StoreException error, long deadlineNanos) {
    boolean timedOut =
        error instanceof StoreException.NoQuorum
            || (error instanceof StoreException.NotLeader
                && System.nanoTime() - deadlineNanos >= 0);
    return timedOut
            && !closed
            && alarms.all().isEmpty()
            && healthExchange.quorumProbe().isQuorumSlow(leadership.view().leader().isPresent())
        ? new StoreException.SlowQuorum()
        : error;
  }

  private String notReadyReason() {
    LeaderView view = raft.leader();
    boolean electedButNotReady =
        !view.ready() && view.leader().equals(Optional.of(settings.self().toString()));
    return electedButNotReady ? raft.notReadyReason() : terms.notReadyReason();
  }

  private long deadline() {
    return System.nanoTime() + settings.commitTimeout().toNanos();
  }

  private Supplier<LeaderRetry.LeaderStatus> leaderStatusSupplier(
      BooleanSupplier electionTimedOut) {
    long since = System.nanoTime();
    return () -> {
      Optional<Id> leaderId = leadership.view().leader();
      return new LeaderRetry.LeaderStatus(
          leaderId,
          closed || electionTimedOut.getAsBoolean(),
          alarms.blockingReason(leaderId, Duration.ofNanos(System.nanoTime() - since)));
    };
  }

  @Override
  public void close() {
    closed = true;
    raft.close();
    transport.close();
    machine.watches().close();
    pending.failAll(new StoreException.OutcomeUnknown("this manager's store was closed"));
    failPendingReads();
    serialExecutor.shutdown();
  }

  /** Fails the reads that would otherwise wait forever for a retry or for the log to be applied. */
  private void failPendingReads() {
    for (CompletableFuture<ClusterState> read : pendingReads) {
      read.completeExceptionally(new StoreException.NotLeader("this manager's store was closed"));
    }
  }

  private void executeSerially(Runnable task) {
    try {
      serialExecutor.execute(task);
    } catch (RejectedExecutionException e) {
      LOG.debug("dropping a task because the store is closed");
    }
  }

  private final class RaftEventHandler implements RaftListener {
    private final MemberListener listener;

    RaftEventHandler(MemberListener listener) {
      this.listener = listener;
    }

    @Override
    public void onLeaderChanged(LeaderView view) {
      executeSerially(() -> terms.onLeaderChanged(view));
    }

    @Override
    public void onRemoved() {
      listener.onRemoved();
    }

    @Override
    public void onFailed(Throwable cause) {
      executeSerially(() ->
          terms.onLeaderChanged(new LeaderView(raft.leader().term(), Optional.empty(), false)));
      listener.onFailed(cause);
    }
  }
}
