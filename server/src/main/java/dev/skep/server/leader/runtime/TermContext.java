package dev.skep.server.leader.runtime;

import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.StoreException;
import dev.skep.api.util.FairSemaphore;
import dev.skep.api.util.Futures;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.ClusterAccess;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives one activity access to the cluster during one leader term. This class is thread-safe.
 *
 * <p>Once the key or the term has ended, every blocking method throws {@link InterruptedException},
 * even if a library has cleared the thread's interrupt status.
 */
public final class TermContext {
  private static final Duration COMMIT_RETRY_DELAY = Duration.ofSeconds(1);

  /** The interval at which a planner checks its timeouts during a supervised call. */
  private static final Duration SUPERVISION_INTERVAL = Duration.ofSeconds(1);

  private static final Logger LOG = LoggerFactory.getLogger(TermContext.class);

  private final ClusterAccess cluster;
  private final long term;
  private final Signal commits;

  /** The stack for which the current step holds each limit. */
  private final Map<ConcurrencyLimit, String> acquired = new ConcurrentHashMap<>();

  private volatile boolean canceled;
  private volatile @Nullable Thread lastCall;

  TermContext(ClusterAccess cluster, long term, Signal commits) {
    this.cluster = cluster.inTerm(term);
    this.term = term;
    this.commits = commits;
  }

  /** Returns the leader term in which the activity runs. */
  public long term() {
    return term;
  }

  /** Returns access to secrets and admission. Its requests commit only in this term. */
  public ClusterAccess cluster() {
    return cluster;
  }

  /**
   * Returns this manager's state. It contains all commits of earlier terms, but it is outdated if
   * this manager has been deposed and has not noticed yet.
   */
  public ClusterState state() {
    return cluster.store().state();
  }

  /** Returns whether the key and the term last, as far as this manager knows. */
  public boolean isActive() {
    Leadership.View view = cluster.store().leadership().view();
    return !canceled && view.isSelf() && view.term() == term;
  }

  /**
   * Returns the latest state after a quorum has confirmed this term. Call this before an effect
   * that a deposed leader must not have, such as deleting a volume.
   *
   * @throws StoreException if the term has ended or there is no quorum
   */
  public ClusterState confirmedState() throws InterruptedException {
    checkCanceled();
    ClusterState state = Futures.await(cluster.store().latest());
    ClusterAccess.requireTerm(state, term);
    return state;
  }

  /**
   * Runs an admission function and waits until its result is committed in this term. A commit that
   * ends the key can cause an {@link InterruptedException} although it has succeeded.
   *
   * @param actor the actor to record in events
   * @throws dev.skep.admission.decision.RejectedException if admission rejects the request
   * @throws StoreException if the term has ended, or as described for {@link ClusterAccess#submit}
   */
  public void commit(String actor, AdmissionFunction admission) throws InterruptedException {
    // The result may be a failure that only the cancellation has caused.
    checkCanceled();
    Futures.await(cluster.submit(actor, admission));
  }

  /**
   * Commits as {@link #commit} does, but retries after a {@link StoreException} until the key or
   * the term ends. Use this for the result of work that is expensive to repeat. The function must
   * be idempotent, because a failed attempt may have been committed.
   */
  public void commitWithRetry(String actor, AdmissionFunction admission)
      throws InterruptedException {
    while (true) {
      try {
        commit(actor, admission);
        return;
      } catch (StoreException e) {
        checkCanceled();
        LOG.warn("cannot store a result of {}; will retry: {}", actor, e.getMessage());
        sleep(COMMIT_RETRY_DELAY);
      }
    }
  }

  /** Waits until a condition holds. It is checked after every commit and every {@link #wakeUp}. */
  public void await(Predicate<ClusterState> condition) throws InterruptedException {
    await(condition, NextStep.ON_CHANGE.delay());
  }

  /** Waits as {@link #await(Predicate)} does, and returns false if the timeout passes first. */
  public boolean await(Predicate<ClusterState> condition, Duration timeout)
      throws InterruptedException {
    long start = System.nanoTime();
    long timeoutNanos = Math.max(0, TimeUnit.NANOSECONDS.convert(timeout));
    while (true) {
      long seen = commits.count();
      checkCanceled();
      if (condition.test(state())) {
        return true;
      }
      long remaining = timeoutNanos - (System.nanoTime() - start);
      if (remaining <= 0) {
        return false;
      }
      commits.awaitChange(seen, remaining);
    }
  }

  /** Makes {@link #await} check a condition that depends on more than the cluster state. */
  public void wakeUp() {
    commits.raise();
  }

  /**
   * Runs a call on another thread, so that a node that hangs cannot block the activity. If the
   * planner replaces the call or this method throws, the call is interrupted but not awaited.
   *
   * @param planner returns the step that replaces the call, if any. It is checked after every
   *     commit, and every second.
   * @param onCancel runs after an unfinished call has been interrupted, for example to close its
   *     connections
   */
  public <T, S> CallResult<T, S> supervise(
      Callable<T> call, Function<ClusterState, Optional<S>> planner, Runnable onCancel)
      throws InterruptedException {
    FutureTask<T> future =
        new FutureTask<>(call) {
          @Override
          protected void done() {
            wakeUp();
          }
        };
    lastCall = Thread.ofVirtual().name(Thread.currentThread().getName() + "-step").start(future);
    Optional<S> replacement = Optional.empty();
    try {
      while (!future.isDone() && replacement.isEmpty()) {
        await(state -> future.isDone() || planner.apply(state).isPresent(), SUPERVISION_INTERVAL);
        replacement = planner.apply(state());
      }
    } finally {
      if (future.cancel(true)) {
        onCancel.run();
      }
    }
    return switch (future.state()) {
      case SUCCESS -> new CallResult.Succeeded<>(future.resultNow());
      case FAILED -> new CallResult.Failed<>(future.exceptionNow());
      case CANCELLED, RUNNING -> new CallResult.Interrupted<>(replacement.orElseThrow());
    };
  }

  /** Waits for the thread of the latest supervised call, which can outlive its interrupt. */
  public void joinLastCall() throws InterruptedException {
    @Nullable Thread thread = lastCall;
    if (thread != null) {
      thread.join();
    }
  }

  /** Waits for a fixed time, for example before a node is contacted again. */
  public void sleep(Duration delay) throws InterruptedException {
    checkCanceled();
    Thread.sleep(delay);
    checkCanceled();
  }

  /**
   * Waits, in order of arrival, until a limit admits the current step. The step counts toward the
   * limit until it ends. The wait can be long, so read the state again afterward.
   */
  public void acquire(ConcurrencyLimit limit) throws InterruptedException {
    acquire(limit, "");
  }

  /**
   * Waits as {@link #acquire(ConcurrencyLimit)} does, for one of the slots that a stack may use.
   */
  public void acquire(ConcurrencyLimit limit, String stack) throws InterruptedException {
    acquireWhile(limit, stack, Duration.ofDays(1), _ -> true);
  }

  /**
   * Waits for one of the slots that a stack may use, and returns false if the observer ends the
   * wait.
   *
   * @param observer called after each interval with the stacks that hold the slots
   */
  public boolean acquireWhile(
      ConcurrencyLimit limit, String stack, Duration interval, FairSemaphore.WaitObserver observer)
      throws InterruptedException {
    checkCanceled();
    if (!acquired.containsKey(limit) && limit.permits.acquireWhile(stack, interval, observer)) {
      acquired.put(limit, stack);
    }
    return acquired.containsKey(limit);
  }

  void releaseLimits() {
    acquired.forEach((limit, stack) -> limit.permits.release(stack));
    acquired.clear();
  }

  void setCanceled(boolean value) {
    canceled = value;
  }

  boolean isCanceled() {
    return canceled;
  }

  private void checkCanceled() throws InterruptedException {
    if (Thread.interrupted() || canceled) {
      throw new InterruptedException();
    }
  }
}
