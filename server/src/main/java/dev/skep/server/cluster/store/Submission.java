package dev.skep.server.cluster.store;

import dev.skep.admission.access.AccessReview;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Request;
import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreException;
import dev.skep.api.util.Futures;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** Evaluates and commits a single request, with retries. See {@link ClusterAccess#submit}. */
final class Submission {
  /**
   * Maximum number of retries after a conflict. It is high enough for several operators to update
   * the same object concurrently.
   */
  private static final int MAX_CONFLICTS = 20;

  /**
   * Maximum number of retries after the store rejects a transaction that was based on an outdated
   * state. After a concurrent write, such as two clients creating the same stack, a retry may
   * succeed or produce a clearer admission error. The limit is low because most rejections are
   * final.
   */
  private static final int MAX_REJECTIONS = 3;

  /** Maximum time that a write waits for a leader. Docker Swarm's API uses the same value. */
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(20);

  private static final int MIN_RETRY_DELAY_MILLIS = 20;
  private static final int MAX_RETRY_DELAY_MILLIS = 150;

  private final Store store;
  private final InstantSource clock;
  private final RandomGenerator random;
  private final String actor;
  private final AdmissionFunction admission;
  private final long startedNanos = System.nanoTime();
  private final CompletableFuture<SubmitResult> result = new CompletableFuture<>();
  private int conflicts;
  private int rejections;
  private boolean possiblyCommitted;
  private Revision evaluatedRevision = Revision.ZERO;

  Submission(
      Store store,
      InstantSource clock,
      RandomGenerator random,
      String actor,
      AdmissionFunction admission) {
    this.store = store;
    this.clock = clock;
    this.random = random;
    this.actor = actor;
    this.admission = admission;
  }

  CompletionStage<SubmitResult> start() {
    Leadership.View leader = store.leadership().view();
    if (leader.isSelf()) {
      store
          .latestInTerm()
          .whenComplete((state, failure) -> {
            if (failure == null) {
              attempt(() -> evaluateAsLeader(state, leader.term()));
            } else {
              handleFailure(failure, this::evaluate);
            }
          });
    } else {
      evaluate();
    }
    return result;
  }

  private void evaluateAsLeader(ClusterState state, long term) {
    evaluatedRevision = state.revision();
    try {
      AdmittedRequest admitted = admission.evaluate(state, newRequest());
      if (!admitted.changesNothing()) {
        commit(admitted.withTransaction(admitted.transaction().withTerm(term)));
        return;
      }
    } catch (RejectedException _) {
      // The rejection is reported only if the next evaluation confirms it.
    }
    // Without a commit, nothing proves that this node is still the leader, so evaluate again
    // against the latest confirmed state.
    evaluate();
  }

  /**
   * Creates a request with a new transaction ID. The store records rejected transactions by ID, so
   * an ID cannot be reused for another evaluation.
   */
  private Request newRequest() {
    return new Request(Id.random(random), clock.instant(), actor);
  }

  private void evaluate() {
    store
        .latest()
        .whenComplete((state, failure) -> {
          if (failure == null) {
            attempt(() -> evaluateAgainst(state));
          } else {
            handleFailure(failure, this::evaluate);
          }
        });
  }

  private void evaluateAgainst(ClusterState state) {
    evaluatedRevision = state.revision();
    possiblyCommitted = false;
    Request request = newRequest();
    AdmittedRequest admitted = admission.evaluate(state, request);
    if (admitted.changesNothing()) {
      result.complete(new SubmitResult(admitted, emptyCommit(state, request)));
    } else {
      commit(admitted);
    }
  }

  private static CommitResult emptyCommit(ClusterState state, Request request) {
    return new CommitResult(
        state.revision(), request.transaction(), state.time(), List.of(), state);
  }

  private void commit(AdmittedRequest admitted) {
    store
        .commit(admitted.transaction())
        .whenComplete((committed, failure) -> {
          if (failure == null) {
            result.complete(new SubmitResult(admitted, committed));
          } else if (waitsForTurn(admitted, failure)) {
            retryLater(this::evaluate);
          } else {
            handleFailure(failure, () -> commit(admitted));
          }
        });
  }

  /**
   * Returns whether a deployer's request has conflicted and may still be retried. It conflicts with
   * each request of that deployer to another manager, so the limit is a time instead of a number.
   */
  private boolean waitsForTurn(AdmittedRequest admitted, Throwable failure) {
    return Futures.unwrap(failure) instanceof StoreException.Conflict
        && AccessReview.isSerialized(admitted.transaction())
        && isWithin(RETRY_TIMEOUT);
  }

  /**
   * Handles a store failure by retrying the step after a delay, evaluating the request again, or
   * failing the result.
   */
  private void handleFailure(Throwable failure, Runnable retry) {
    Throwable cause = Futures.unwrap(failure);
    switch (cause) {
      case StoreException.Conflict conflict when conflicts < MAX_CONFLICTS -> {
        conflicts++;
        retryLater(this::evaluate);
      }
      case StoreException.Rejected rejected when isOutdated() && rejections < MAX_REJECTIONS -> {
        rejections++;
        retryLater(this::evaluate);
      }
      case StoreException.OutcomeUnknown outcomeUnknown when isWithin(RETRY_TIMEOUT) -> {
        possiblyCommitted = true;
        retryLater(retry);
      }
      case StoreException.StaleTerm termOver when isWithin(RETRY_TIMEOUT) -> evaluate();
      case StoreException.NotLeader notLeader when isWithin(RETRY_TIMEOUT) -> retryLater(retry);
      // These errors only show that the retry changed nothing. The earlier attempt may still have
      // been committed.
      case StoreException.NoQuorum noQuorum when possiblyCommitted ->
          failWithUnknownOutcome(noQuorum);
      case StoreException.NotLeader notLeader when possiblyCommitted ->
          failWithUnknownOutcome(notLeader);
      case null, default -> result.completeExceptionally(cause == null ? failure : cause);
    }
  }

  private void failWithUnknownOutcome(StoreException reason) {
    result.completeExceptionally(
        new StoreException.OutcomeUnknown(String.valueOf(reason.getMessage())));
  }

  private boolean isOutdated() {
    return store.state().revision().compareTo(evaluatedRevision) > 0;
  }

  private boolean isWithin(Duration timeout) {
    return System.nanoTime() - startedNanos < timeout.toNanos();
  }

  private void retryLater(Runnable step) {
    int delayMillis = random.nextInt(MIN_RETRY_DELAY_MILLIS, MAX_RETRY_DELAY_MILLIS);
    CompletableFuture.delayedExecutor(delayMillis, TimeUnit.MILLISECONDS)
        .execute(() -> attempt(step));
  }

  /** Runs a step and reports any rejection or unexpected exception through the result future. */
  private void attempt(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      result.completeExceptionally(e);
    }
  }
}
