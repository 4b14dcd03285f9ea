package dev.skep.store.atomix;

import dev.skep.api.Id;
import dev.skep.api.store.StoreException;
import dev.skep.store.atomix.PeerRequest.Response;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a request to the current leader and retries until the request succeeds, times out or fails
 * permanently. Transaction IDs make retries idempotent, so the caller sees no error if the leader
 * crashes during a commit, provided that a new leader is elected in time.
 */
final class LeaderRetry {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderRetry.class);
  private static final long RETRY_DELAY_MILLIS = 20;

  /**
   * The current availability of the leader.
   *
   * @param leader the leader's node ID, or empty if there is no leader
   * @param electionTimedOut whether the cluster has been without a leader for longer than an
   *     election should take
   * @param blockingReason a user-facing explanation if the request would fail regardless of which
   *     manager is the leader, otherwise empty
   */
  record LeaderStatus(
      Optional<Id> leader, boolean electionTimedOut, Optional<String> blockingReason) {}

  private final ScheduledExecutorService timer;
  private final Supplier<LeaderStatus> leaderStatus;
  private final Supplier<CompletableFuture<Response>> request;
  private final Consumer<byte[]> onSuccess;
  private final Consumer<StoreException> onFailure;
  private final Supplier<Boolean> isCompleted;
  private final long deadlineNanos;
  private boolean possiblyCommitted;
  private @Nullable String rejection;

  /**
   * Creates a retry loop for one request.
   *
   * @param request sends the request to the current leader, which may be local or remote
   * @param onSuccess receives the body of a successful response
   * @param onFailure receives the error if the request fails
   * @param isCompleted returns whether the operation has already completed through another path
   */
  LeaderRetry(
      ScheduledExecutorService timer,
      Supplier<LeaderStatus> leaderStatus,
      Supplier<CompletableFuture<Response>> request,
      Consumer<byte[]> onSuccess,
      Consumer<StoreException> onFailure,
      Supplier<Boolean> isCompleted,
      long deadlineNanos) {
    this.timer = timer;
    this.leaderStatus = leaderStatus;
    this.request = request;
    this.onSuccess = onSuccess;
    this.onFailure = onFailure;
    this.isCompleted = isCompleted;
    this.deadlineNanos = deadlineNanos;
  }

  /**
   * Makes one attempt and schedules retries as needed. Attempts run sequentially, so no locking is
   * required.
   */
  void run() {
    try {
      attempt();
    } catch (RejectedExecutionException e) {
      LOG.debug("dropping the response because the store is closed");
    } catch (RuntimeException e) {
      LOG.error("unexpected error while sending a request to the leader", e);
      possiblyCommitted = true;
      onFailure.accept(toException(leaderStatus.get()));
    }
  }

  private void attempt() {
    if (isCompleted.get()) {
      return;
    }
    LeaderStatus status = leaderStatus.get();
    if (System.nanoTime() - deadlineNanos >= 0
        || status.blockingReason.isPresent()
        || (status.electionTimedOut && !possiblyCommitted)) {
      onFailure.accept(toException(status));
    } else if (status.leader.isEmpty()) {
      scheduleRetry();
    } else {
      request.get().whenComplete(this::onResponse);
    }
  }

  private StoreException toException(LeaderStatus status) {
    if (possiblyCommitted) {
      return outcomeUnknown(status.blockingReason.or(() -> Optional.ofNullable(rejection)));
    }
    if (status.blockingReason.isPresent()) {
      return new StoreException.NoQuorum(status.blockingReason.get());
    }
    if (status.leader.isPresent()) {
      return new StoreException.NotLeader(
          rejection == null ? "the leader did not accept the request in time" : rejection);
    }
    return new StoreException.NoQuorum();
  }

  static StoreException outcomeUnknown(Optional<String> reason) {
    return new StoreException.OutcomeUnknown(
        "the managers did not confirm the change in time; it may still be applied"
            + reason.map(text -> ": " + text).orElse(""));
  }

  private void onResponse(@Nullable Response response, @Nullable Throwable error) {
    if (response == null) {
      // If the connection fails, the leader may or may not have processed the request.
      possiblyCommitted = true;
      scheduleRetry();
      return;
    }
    switch (response.status()) {
      case OK -> onSuccess.accept(response.body());
      case NOT_PROPOSED -> {
        rejection = response.text();
        scheduleRetry();
      }
      case UNKNOWN -> {
        rejection = response.text();
        possiblyCommitted = true;
        scheduleRetry();
      }
      case REJECTED -> {
        rejection = response.text();
        if (possiblyCommitted) {
          scheduleRetry();
        } else {
          onFailure.accept(toException(leaderStatus.get()));
        }
      }
    }
  }

  private void scheduleRetry() {
    if (!timer.isShutdown()) {
      timer.schedule(this::run, RETRY_DELAY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }
}
