package dev.skep.store.atomix.proposal;

import dev.skep.api.util.Futures;
import dev.skep.store.atomix.log.RaftSettings;
import dev.skep.store.atomix.proposal.LeaderOperations.NotAppendedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Batches queued proposals into log entries and replicates one entry at a time. Atomix does not
 * reliably handle a session with many commands in flight, and batching is faster in any case.
 *
 * <p>A large command is split into fragments, which alternate with batches of other proposals.
 * Other proposals therefore wait for at most one fragment, and a large command takes at most twice
 * as long. Followers reassemble the fragments. If the session ends before all fragments are sent,
 * the command is abandoned.
 *
 * <p>All state is confined to the executor's thread, which also completes the results.
 */
public final class Proposer {
  private static final Logger LOG = LoggerFactory.getLogger(Proposer.class);

  /**
   * Interval between session keep-alives. Each keep-alive is a log entry, and Atomix retains
   * command results until the next one.
   */
  private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(5);

  private static final Duration SESSION_RETRY_DELAY = Duration.ofMillis(20);

  private static final class Session {
    final long id;
    final long term;
    long sequence;
    long completedSequence;

    Session(long id, long term) {
      this.id = id;
      this.term = term;
    }
  }

  private final LeaderOperations leader;
  private final Executor executor;
  private final LongSupplier nanoTime;
  private final Duration timeout;
  private final LongConsumer onReady;
  private final ProposalQueue queue = new ProposalQueue();
  private long leaderTerm;
  private @Nullable Session session;
  private boolean opening;
  private long openNotBefore;
  private @Nullable InFlightBatch inFlight;
  private long inFlightSinceNanos;

  /** Whether a session is open and no entry is in flight, as of the last state change. */
  private volatile boolean drained;

  /** Futures to complete when the in-flight entry finishes. */
  private final List<CompletableFuture<Void>> drainWaiters = new ArrayList<>();

  private @Nullable InFlightBatch largeCommand;
  private boolean fragmentIsNext;
  private long keepAliveDue;
  private volatile String lastError = "the leader was only just elected";
  private Optional<String> otherLeader = Optional.empty();

  /**
   * Creates a proposer.
   *
   * @param executor a single-threaded executor
   * @param timeout the timeout for each proposal
   * @param onReady called with the term once commands can be proposed in it; may be called more
   *     than once per term
   */
  public Proposer(
      LeaderOperations leader,
      Executor executor,
      LongSupplier nanoTime,
      Duration timeout,
      LongConsumer onReady) {
    this.leader = leader;
    this.executor = executor;
    this.nanoTime = nanoTime;
    this.timeout = timeout;
    this.onReady = onReady;
  }

  /** Submits a proposal. May be called from any thread. */
  public CompletableFuture<ProposalResult> propose(Proposal proposal) {
    CompletableFuture<ProposalResult> result = new CompletableFuture<>();
    try {
      executor.execute(() -> enqueue(proposal, result));
    } catch (RejectedExecutionException e) {
      result.completeExceptionally(new ProposalException.NotLeader(Optional.empty()));
    }
    return result;
  }

  /**
   * Waits for this leader to apply the in-flight entry, which followers may already have applied.
   * The local state then includes everything that was acknowledged before the call, provided that
   * this member is still the leader. No entry is appended to confirm leadership.
   *
   * @return a future that completes within the proposal timeout; it fails with {@link
   *     ProposalException} if this member is not the leader or if the outcome of an entry is
   *     unknown
   */
  public CompletableFuture<Void> drained() {
    CompletableFuture<Void> drained = new CompletableFuture<>();
    try {
      executor.execute(() -> {
        drainWaiters.add(drained);
        if (session == null || inFlight == null) {
          completeDrainWaiters();
        }
      });
    } catch (RejectedExecutionException e) {
      drained.completeExceptionally(new ProposalException.NotLeader(Optional.empty()));
    }
    return drained;
  }

  /**
   * Returns whether {@link #drained} would immediately complete successfully. May be called from
   * any thread.
   */
  public boolean isDrained() {
    return drained;
  }

  /**
   * Completes the futures that are waiting for the in-flight entry. They fail if there is no
   * session, because only the first entry of a session is guaranteed to follow all previously sent
   * entries.
   */
  private void completeDrainWaiters() {
    drained = session != null && inFlight == null;
    List<CompletableFuture<Void>> waiters = List.copyOf(drainWaiters);
    drainWaiters.clear();
    for (CompletableFuture<Void> waiter : waiters) {
      if (session == null) {
        waiter.completeExceptionally(new ProposalException.NotLeader(otherLeader));
      } else {
        waiter.complete(null);
      }
    }
  }

  private void enqueue(Proposal proposal, CompletableFuture<ProposalResult> result) {
    PendingProposal next = new PendingProposal(proposal, result, deadlineOf(proposal));
    if (leaderTerm == 0) {
      next.fail(new ProposalException.NotLeader(otherLeader));
      return;
    }
    queue.add(next).ifPresent(reason -> next.fail(new ProposalException.Rejected(reason)));
    sendNextIfIdle();
  }

  private long deadlineOf(Proposal proposal) {
    Duration totalTimeout =
        proposal instanceof Proposal.Command command
            ? timeout.plus(RaftSettings.extraTimeoutFor(command.bytes().length))
            : timeout;
    return nanoTime.getAsLong() + totalTimeout.toNanos();
  }

  /** Called when this member becomes the leader. Repeated calls for the same term are ignored. */
  public void becomeLeader(long term) {
    if (term > leaderTerm) {
      leaderTerm = term;
      endSession();
      otherLeader = Optional.empty();
      openNotBefore = nanoTime.getAsLong();
      openSession();
    }
  }

  /** Called when this member is not the leader. Fails all queued proposals. */
  public void becomeFollower(Optional<String> newLeader) {
    otherLeader = newLeader;
    if (leaderTerm != 0) {
      leaderTerm = 0;
      endSession();
      queue.takeAll().forEach(pending -> pending.fail(new ProposalException.NotLeader(newLeader)));
    }
  }

  /**
   * Ends the session and fails any partially sent large command, because its remaining fragments
   * can no longer be sent.
   */
  @SuppressWarnings("ReferenceEquality") // Compares instances, not values.
  private void endSession() {
    drained = false;
    session = null;
    InFlightBatch partial = largeCommand;
    largeCommand = null;
    if (partial != null && partial != inFlight) {
      partial.fail(incompleteCommandError());
    }
  }

  private ProposalException incompleteCommandError() {
    // A command is never applied without its last fragment.
    return leaderTerm == 0
        ? new ProposalException.NotLeader(otherLeader)
        : new ProposalException.NoQuorum("a fragment of a large command was lost: " + lastError);
  }

  private void openSession() {
    long term = leaderTerm;
    if (opening || term == 0 || session != null || nanoTime.getAsLong() < openNotBefore) {
      return;
    }
    opening = true;
    leader
        .openSession(term)
        .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
        .whenCompleteAsync((id, error) -> onSessionOpened(term, id, error), executor);
  }

  private void onSessionOpened(long term, @Nullable Long id, @Nullable Throwable error) {
    opening = false;
    if (id != null && term == leaderTerm) {
      session = new Session(id, term);
      keepAliveDue = nanoTime.getAsLong() + KEEP_ALIVE_INTERVAL.toNanos();
      drained = inFlight == null;
      onReady.accept(term);
      sendNextIfIdle();
      return;
    }
    if (error != null) {
      recordError(Futures.unwrap(error));
    }
    openNotBefore = nanoTime.getAsLong() + SESSION_RETRY_DELAY.toNanos();
  }

  private void recordError(Throwable error) {
    if (error instanceof NotAppendedException notAppended) {
      lastError = String.valueOf(notAppended.getMessage());
    }
  }

  private void sendNextIfIdle() {
    Session current = session;
    if (current != null && inFlight == null && !(queue.isEmpty() && largeCommand == null)) {
      InFlightBatch next = next();
      inFlight = next;
      send(current, next);
    }
  }

  /**
   * Selects the next batch, alternating between the fragments of a large command and other
   * proposals.
   */
  private InFlightBatch next() {
    if (largeCommand == null && queue.hasLarge()) {
      largeCommand = queue.takeLarge();
    }
    InFlightBatch fragmented = largeCommand;
    if (fragmented == null || (queue.hasSmall() && !fragmentIsNext)) {
      fragmentIsNext = true;
      return queue.takeSmall(fragmented != null);
    }
    fragmentIsNext = false;
    return fragmented;
  }

  @SuppressWarnings("ReferenceEquality") // Compares instances, not values.
  private void send(Session current, InFlightBatch batch) {
    drained = false;
    byte[] entry = batch.entries().remove();
    long sequence = ++current.sequence;
    inFlightSinceNanos = nanoTime.getAsLong();
    leader
        .append(current.id, current.term, sequence, entry)
        .whenCompleteAsync(
            (proposed, error) -> {
              current.completedSequence = Math.max(current.completedSequence, sequence);
              if (inFlight == batch) {
                onAppendCompleted(current, batch, proposed, error);
              }
            },
            executor);
  }

  @SuppressWarnings("ReferenceEquality") // Compares instances, not values.
  private void onAppendCompleted(
      Session current,
      InFlightBatch batch,
      @Nullable ProposalResult proposed,
      @Nullable Throwable error) {
    boolean hasMoreFragments = !batch.entries().isEmpty();
    boolean continues = proposed != null && hasMoreFragments && session == current;
    inFlight = null;
    if (batch == largeCommand && !continues) {
      largeCommand = null;
    }
    if (proposed != null && hasMoreFragments && !continues) {
      batch.fail(incompleteCommandError());
    } else if (proposed != null && !hasMoreFragments) {
      batch.complete(proposed);
    } else if (error != null) {
      onAppendFailed(current, batch, Futures.unwrap(error), hasMoreFragments);
    }
    completeDrainWaiters();
    sendNextIfIdle();
  }

  private void onAppendFailed(
      Session current, InFlightBatch batch, Throwable error, boolean hasMoreFragments) {
    recordError(error);
    boolean sessionUsable = false;
    if (error instanceof NotAppendedException notAppended) {
      batch.fail(notProposed(notAppended));
      sessionUsable = notAppended.reason() != LeaderOperations.FailureReason.NO_SESSION;
      // Atomix never saw this sequence number and still expects it next.
      current.sequence--;
    } else if (hasMoreFragments) {
      batch.fail(new ProposalException.NoQuorum(String.valueOf(error.getMessage())));
    } else {
      batch.fail(outcomeUnknown());
    }
    if (session == current && !sessionUsable) {
      // Atomix requires consecutive sequence numbers within a session, so a possible gap requires a
      // new session.
      endSession();
      openSession();
    }
  }

  private ProposalException notProposed(NotAppendedException reason) {
    return switch (reason.reason()) {
      case NOT_LEADER -> new ProposalException.NotLeader(otherLeader);
      // A leader that is out of disk space transfers leadership, so a retry can succeed.
      case NO_SPACE, NO_SESSION ->
          new ProposalException.NoQuorum(String.valueOf(reason.getMessage()));
    };
  }

  private ProposalException outcomeUnknown() {
    String reasons = leader.followerErrors();
    return new ProposalException.OutcomeUnknown(
        "the managers did not confirm the change in time; it may still be applied"
            + (reasons.isEmpty() ? "" : ": " + reasons));
  }

  /** Returns whether no entry is in flight and no session needs to be opened. */
  public boolean isIdle() {
    return inFlight == null && (leaderTerm == 0 || session != null);
  }

  /**
   * Processes timeouts and keep-alives. Must be called frequently while the proposer is busy, and
   * at least once per second while it is {@link #isIdle idle}.
   */
  public void tick() {
    long now = nanoTime.getAsLong();
    openSession();
    InFlightBatch current = inFlight;
    if (current != null) {
      current.failExpired(now, outcomeUnknown());
      if (now - inFlightSinceNanos > timeout.toNanos()) {
        abandon(current);
      }
    }
    InFlightBatch fragmented = largeCommand;
    if (fragmented != null) {
      fragmented.failExpired(now, outcomeUnknown());
    }
    queue.takeExpired(now).forEach(expired -> expired.fail(noQuorum()));
    Session activeSession = session;
    if (activeSession != null && now - keepAliveDue >= 0) {
      keepAliveDue = now + KEEP_ALIVE_INTERVAL.toNanos();
      keepAlive(activeSession);
    }
  }

  private ProposalException noQuorum() {
    return new ProposalException.NoQuorum(
        "the managers did not reach consensus within " + timeout.toMillis() + " ms: " + lastError);
  }

  /** Gives up on an in-flight entry that has timed out. The entry may still be committed later. */
  private void abandon(InFlightBatch current) {
    LOG.warn("a Raft log entry was not committed within {} ms", timeout.toMillis());
    lastError =
        leader.followerErrors().isEmpty()
            ? "too few managers are responding"
            : leader.followerErrors();
    current.fail(outcomeUnknown());
    inFlight = null;
    endSession();
    completeDrainWaiters();
    openSession();
  }

  private void keepAlive(Session activeSession) {
    leader
        .keepAlive(activeSession.id, activeSession.term, activeSession.completedSequence)
        .whenCompleteAsync(
            (exists, error) -> {
              if (error == null && !exists && session == activeSession) {
                endSession();
                openSession();
              }
            },
            executor);
  }

  /** Returns the reason why the last attempt failed. May be called from any thread. */
  public String lastError() {
    return lastError;
  }

  @Override
  public String toString() {
    return "term "
        + leaderTerm
        + (session == null ? " without session" : " session " + session.id)
        + (opening ? " opening" : "")
        + (inFlight == null ? "" : " in flight " + inFlight.proposals().size())
        + (largeCommand == null
            ? ""
            : " with a large command (" + largeCommand.entries().size() + " fragments remaining)")
        + " queued "
        + queue.size()
        + " last error: "
        + lastError;
  }

  /** Fails all queued and in-flight proposals. */
  public void close() {
    becomeFollower(Optional.empty());
    InFlightBatch current = inFlight;
    if (current != null) {
      current.fail(outcomeUnknown());
      inFlight = null;
    }
    completeDrainWaiters();
  }
}
