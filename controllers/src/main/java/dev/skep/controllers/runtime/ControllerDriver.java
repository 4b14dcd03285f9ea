package dev.skep.controllers.runtime;

import dev.skep.api.Id;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreException;
import dev.skep.api.util.Futures;
import dev.skep.api.value.Kind;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.WaitReason;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs all controllers on the leader. The driver starts no threads and is not thread-safe: the
 * server must call all methods from a single thread.
 *
 * <p>The server forwards store notifications to {@link #onLeadershipChange} and {@link #onCommit},
 * and session information to {@link #onObservations}. It calls {@link #run} after each of these
 * calls, after a wake-up, and at the time returned by the previous call to {@code run}.
 */
public final class ControllerDriver {
  private final Store store;
  private final List<Controller<?, ?>> controllers;
  private final DriverSettings settings;
  private final FaultListener faultListener;
  private final Runnable wakeUp;
  private final WorkQueue queue;
  private final QuorumCheck quorum;
  final DriverCounters counters = new DriverCounters();

  /** Completed commits. This is the only field that other threads access. */
  private final Queue<Completion> completed = new ConcurrentLinkedQueue<>();

  private Observations observations = Observations.none();
  private Leadership.View view = Leadership.View.none();
  private @Nullable Instant leadingSince;
  private Instant nextResync = Instant.MIN;
  private Instant lastRun = Instant.MIN;
  private Instant pausedUntil = Instant.MIN;
  private @Nullable InFlightTransaction inFlight;
  private long transactions;
  private int consecutiveFailures;
  private int planLimit;

  /** A transaction that has been submitted and whose outcome is not known yet. */
  private static final class InFlightTransaction {
    final Transaction transaction;
    final List<WorkItem<?, ?>> workItems;
    @Nullable Instant retryAt;

    /**
     * Whether a commit attempt ended without a response, in which case the transaction may still be
     * applied at any time.
     */
    boolean outcomeUnknown;

    InFlightTransaction(Transaction transaction, List<WorkItem<?, ?>> workItems) {
      this.transaction = transaction;
      this.workItems = workItems;
    }
  }

  private record Completion(
      InFlightTransaction inFlight, @Nullable CommitResult result, @Nullable Throwable error) {}

  /**
   * Creates a driver.
   *
   * @param store the store that provides the state and commits the plans
   * @param controllers the controllers to run; see {@link StandardControllers#all}
   * @param faultListener the listener for unexpected errors
   * @param wakeUp called when a commit has completed and {@link #run} should be called soon; it can
   *     be called from any thread, including from within {@link #run}
   */
  public ControllerDriver(
      Store store,
      List<Controller<?, ?>> controllers,
      DriverSettings settings,
      FaultListener faultListener,
      Runnable wakeUp) {
    this.store = store;
    this.controllers = List.copyOf(controllers);
    this.settings = settings;
    this.faultListener = faultListener;
    this.wakeUp = wakeUp;
    this.queue = new WorkQueue(settings.backoff());
    this.quorum = new QuorumCheck(store, wakeUp);
    this.planLimit = settings.maxPlans();
  }

  /** Handles a leadership change, or the initial leadership state. */
  public void onLeadershipChange(Leadership.View changed) {
    boolean sameTerm = view.isSelf() && changed.isSelf() && view.term() == changed.term();
    view = changed;
    if (!sameTerm) {
      queue.clear();
      inFlight = null;
      leadingSince = null;
      pausedUntil = Instant.MIN;
      consecutiveFailures = 0;
      planLimit = settings.maxPlans();
    }
  }

  /** Queues the reconciliation keys affected by a commit. Does nothing on a follower. */
  public void onCommit(CommitResult commit) {
    if (leadingSince == null) {
      return;
    }
    for (Change change : commit.changes()) {
      // Skip recorded events. They never trigger a plan and account for half of all changes.
      if (!(change instanceof Change.EventRecorded)) {
        forEachController(controller -> enqueueAffected(controller, change, commit.state()));
      }
    }
  }

  /** Schedules a full resync because some commit notifications were missed. */
  public void onMissedCommits() {
    nextResync = Instant.MIN;
  }

  /** Replaces the node observations and queues the reconciliation keys affected by any changes. */
  public void onObservations(Observations latest) {
    Observations before = observations;
    observations = latest.withSince(before.since()).withUntil(before.until());
    if (leadingSince == null) {
      return;
    }
    Stream.of(latest.nodes(), before.nodes(), latest.probes(), before.probes())
        .flatMap(byNode -> byNode.keySet().stream())
        .distinct()
        .filter(node ->
            !latest.node(node).equals(before.node(node))
                || !latest.probe(node).equals(before.probe(node)))
        .forEach(node -> forEachController(controller -> enqueueAffected(controller, node)));
    latest
        .servicesWithPullResultsSince(before)
        .forEach(service -> forEachController(controller -> enqueuePulled(controller, service)));
  }

  /**
   * Applies an action to each controller. An exception from one controller is reported and does not
   * affect the others. The next resync queues the keys that the controller missed.
   */
  private void forEachController(Consumer<Controller<?, ?>> action) {
    for (Controller<?, ?> controller : controllers) {
      try {
        action.accept(controller);
      } catch (RuntimeException e) {
        faultListener.onFault(controller.name(), e);
      }
    }
  }

  private <K> void enqueueAffected(Controller<K, ?> controller, Change change, ClusterState state) {
    Set<K> keys = controller.affectedKeys(change, state);
    // The set is usually empty, so that case must be fast.
    if (!keys.isEmpty()) {
      keys.forEach(key -> queue.add(new WorkItem<>(controller, key)));
    }
  }

  private <K> void enqueueAffected(Controller<K, ?> controller, Id node) {
    controller
        .affectedByObservation(node)
        .forEach(key -> queue.add(new WorkItem<>(controller, key)));
  }

  private <K> void enqueuePulled(Controller<K, ?> controller, Id service) {
    controller
        .affectedByPullResult(service)
        .forEach(key -> queue.add(new WorkItem<>(controller, key)));
  }

  private <K> void enqueueAll(Controller<K, ?> controller, ClusterState state) {
    controller
        .allKeys(state, observations)
        .forEach(key -> queue.add(new WorkItem<>(controller, key)));
  }

  /**
   * Reconciles the queued keys and submits the resulting transaction.
   *
   * @param now the current time, which must be monotonic within a term and never earlier than the
   *     commit time of the state
   * @return the deadline for the next call, which can be {@code now}; empty if only an external
   *     event can produce more work
   */
  public Optional<Instant> run(Instant now) {
    return run(now, () -> true);
  }

  /**
   * Like {@link #run(Instant)}, but stops planning when the caller's time budget is used up.
   * Reconciling one key takes between a microsecond and a second, and an overly long run would be
   * mistaken for a process pause.
   *
   * @param hasTime called after each key to check whether another one can be reconciled
   */
  public Optional<Instant> run(Instant now, BooleanSupplier hasTime) {
    processCompletions(now);
    ClusterState state = store.state();
    if (!view.isSelf() || state.term() != view.term()) {
      return Optional.empty();
    }
    updateLeaderState(state, now);
    queue.enqueueDue(now);
    if (inFlight == null && !pausedUntil.isAfter(now)) {
      commitBatch(planBatch(state, now, hasTime));
    } else if (inFlight != null && inFlight.retryAt != null && !inFlight.retryAt.isAfter(now)) {
      submit(inFlight);
    }
    lastRun = now;
    Instant latestRun = now.plus(settings.tickInterval());
    Instant next = nextRun(now);
    return Optional.of(next.isBefore(latestRun) ? next : latestRun);
  }

  /** Returns the driver's statistics. */
  public DriverStats stats() {
    return counters.snapshot(queue.size());
  }

  /**
   * Starts a new observation period after becoming the leader or after a process pause, checks the
   * quorum, and triggers the periodic resync.
   */
  private void updateLeaderState(ClusterState state, Instant now) {
    boolean stalled =
        leadingSince != null
            && now.isAfter(lastRun.plus(settings.tickInterval()).plus(settings.stallThreshold()));
    if (leadingSince == null) {
      // Do not resync after a pause. No commits are missed during a pause, and in a large cluster
      // the resync would be mistaken for another pause.
      nextResync = now;
    }
    if (leadingSince == null || stalled) {
      leadingSince = now;
      observations = observations.withSince(now);
      quorum.reset();
    }
    if (!quorum.hasQuorum(now)) {
      observations = observations.withSince(now);
    }
    if (!observations.until().equals(quorum.confirmedAt())) {
      observations = observations.withUntil(quorum.confirmedAt());
    }
    if (!nextResync.isAfter(now)) {
      nextResync = now.plus(settings.resyncInterval(state.count(Kind.TASK)));
      forEachController(controller -> enqueueAll(controller, state));
    }
  }

  private Instant nextRun(Instant now) {
    if (!completed.isEmpty()) {
      return now;
    }
    if (inFlight != null) {
      return inFlight.retryAt != null ? inFlight.retryAt : nextResync;
    }
    if (pausedUntil.isAfter(now)) {
      return pausedUntil;
    }
    if (!queue.isIdle()) {
      return now;
    }
    Instant timer = queue.nextTimer().orElse(nextResync);
    return timer.isBefore(nextResync) ? timer : nextResync;
  }

  /**
   * Builds a batch of plans until the transaction is full, the queue is empty, or the time budget
   * is exhausted.
   */
  private PlanBatch planBatch(ClusterState state, Instant now, BooleanSupplier hasTime) {
    Optional<Controller<?, ?>> first = queue.nextController();
    PlanBatch batch = new PlanBatch(planLimit, settings.maxTransactionBytes());
    for (int reconciled = 0;
        reconciled < settings.maxKeysPerRun() && !batch.isFull();
        reconciled++) {
      @Nullable WorkItem<?, ?> work = queue.next();
      if (work == null) {
        break;
      }
      Plan plan = reconcile(work, state, now);
      List<Mutation> mutations = plan.mutations();
      if (!mutations.isEmpty() && !batch.add(work, plan.preconditions(), mutations)) {
        queue.putBack(work);
        break;
      }
      if (!hasTime.getAsBoolean()) {
        break;
      }
    }
    first.ifPresent(queue::endTurn);
    return batch;
  }

  private Plan reconcile(WorkItem<?, ?> work, ClusterState state, Instant now) {
    counters.reconciliations++;
    try {
      Plan plan =
          work.plan(state, observations, now)
              .map(planned -> withWaitReasonMutations(planned, state))
              .orElseGet(Plan::empty);
      boolean idle = plan.mutations().isEmpty();
      // Delay the requeue of an empty plan, because an immediate requeue would cause a busy loop.
      if (idle) {
        queue.resetBackoff(work);
      }
      Instant earliest = idle ? now.plus(settings.initialBackoff()) : now;
      queue.requeueAt(work, plan.requeueAt().map(at -> at.isAfter(earliest) ? at : earliest));
      return plan;
    } catch (RuntimeException e) {
      faultListener.onFault(work.toString(), e);
      queue.backOff(work, now);
      return Plan.empty();
    }
  }

  /** Returns the plan with a mutation for each wait reason that differs from the stored one. */
  static Plan withWaitReasonMutations(Plan plan, ClusterState state) {
    if (plan.waitReasons().isEmpty()) {
      return plan;
    }
    List<Mutation> all = new ArrayList<>(plan.mutations());
    for (WaitReason waitReason : plan.waitReasons()) {
      if (!state.waitReason(waitReason.object()).equals(waitReason.reason())) {
        all.add(
            new Mutation.SetWaitReason(
                waitReason.kind(), waitReason.object(), waitReason.reason().orElse(null)));
      }
    }
    return new Plan(plan.preconditions(), all, plan.requeueAt(), List.of());
  }

  private void commitBatch(PlanBatch batch) {
    if (batch.isEmpty()) {
      return;
    }
    counters.plans += batch.workItems().size();
    Id leader = view.leader().orElse(new Id(0, 0));
    transactions++;
    Id id = Id.derive(leader, "driver", view.term(), transactions);
    Transaction transaction =
        new Transaction(id, batch.preconditions(), batch.mutations(), view.term());
    inFlight = new InFlightTransaction(transaction, batch.workItems());
    submit(inFlight);
  }

  private void submit(InFlightTransaction pending) {
    pending.retryAt = null;
    store
        .commit(pending.transaction)
        .whenComplete((result, error) -> {
          completed.add(new Completion(pending, result, error));
          wakeUp.run();
        });
  }

  /** Processes the results of completed commits. */
  private void processCompletions(Instant now) {
    for (Completion done = completed.poll(); done != null; done = completed.poll()) {
      if (done.inFlight() == inFlight) {
        if (done.error() == null) {
          onCommitSuccess(done.inFlight());
        } else {
          onCommitFailure(done.inFlight(), Futures.unwrap(done.error()), now);
        }
      }
    }
  }

  private void onCommitSuccess(InFlightTransaction finished) {
    counters.commits++;
    finished.workItems.forEach(queue::resetBackoff);
    planLimit = Math.min(settings.maxPlans(), planLimit * 2);
    consecutiveFailures = 0;
    inFlight = null;
  }

  private void onCommitFailure(InFlightTransaction finished, Throwable cause, Instant now) {
    switch (cause) {
      case StoreException.Conflict ignored -> {
        counters.conflicts++;
        replan(finished, now);
      }
      case StoreException.Rejected ignored -> {
        counters.rejections++;
        replan(finished, now);
      }
      case StoreException.NotLeader _, StoreException.NoQuorum _ -> onUnavailable(finished, now);
      case StoreException.OutcomeUnknown ignored -> {
        counters.unknownOutcomes++;
        scheduleRetry(finished, now);
      }
      default -> {
        // The outcome is unknown, so the only safe action is to retry the same transaction.
        faultListener.onFault("commit of " + finished.transaction.id(), cause);
        scheduleRetry(finished, now);
      }
    }
  }

  /**
   * Handles a batch that contained a stale or invalid plan. The batch size is halved until the
   * failing plan is isolated, so that it can be retried with backoff without blocking the others.
   */
  private void replan(InFlightTransaction finished, Instant now) {
    inFlight = null;
    if (finished.workItems.size() == 1) {
      queue.backOff(finished.workItems.getFirst(), now);
    } else {
      planLimit = Math.max(1, finished.workItems.size() / 2);
      finished.workItems.forEach(queue::add);
    }
  }

  private void scheduleRetry(InFlightTransaction finished, Instant now) {
    finished.outcomeUnknown = true;
    finished.retryAt = now.plus(nextRetryDelay());
  }

  /**
   * Handles a commit attempt that failed because there was no leader or no quorum. The keys are
   * reconciled again after a delay. If an earlier attempt has an unknown outcome, the same
   * transaction is retried instead, because it may still be applied until the Raft log returns a
   * result or the term ends.
   */
  private void onUnavailable(InFlightTransaction finished, Instant now) {
    counters.failures++;
    if (finished.outcomeUnknown) {
      scheduleRetry(finished, now);
      return;
    }
    inFlight = null;
    finished.workItems.forEach(queue::add);
    pausedUntil = now.plus(nextRetryDelay());
  }

  private Duration nextRetryDelay() {
    return settings.backoff().delayAfter(++consecutiveFailures);
  }
}
