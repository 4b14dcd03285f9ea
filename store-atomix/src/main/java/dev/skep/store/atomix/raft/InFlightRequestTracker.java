package dev.skep.store.atomix.raft;

import io.atomix.cluster.MemberId;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * Tracks this leader's in-flight requests to each follower, and how long each follower has been
 * idle. Atomix also counts requests, but it resets its counter while some are still in flight. This
 * class is confined to the Raft thread.
 */
final class InFlightRequestTracker {
  private final Executor raftThread;
  private final LongSupplier nanoTime;
  private final Map<MemberId, MemberState> states = new HashMap<>();

  private static final class MemberState {
    int inFlight;
    long idleSinceNanos;
  }

  InFlightRequestTracker(Executor raftThread, LongSupplier nanoTime) {
    this.raftThread = raftThread;
    this.nanoTime = nanoTime;
  }

  private MemberState stateOf(MemberId member) {
    return states.computeIfAbsent(
        member,
        _ -> {
          MemberState created = new MemberState();
          created.idleSinceNanos = nanoTime.getAsLong();
          return created;
        });
  }

  /** Tracks a request that needs no action after it completes. */
  <T> CompletableFuture<T> track(MemberId member, CompletableFuture<T> pendingResponse) {
    return track(member, pendingResponse, () -> {});
  }

  /**
   * Tracks a request that has been sent.
   *
   * @param onProcessed runs on the Raft thread after Atomix has processed the response
   * @return the response future to pass to Atomix; the request counts as in flight until Atomix has
   *     processed it
   */
  <T> CompletableFuture<T> track(
      MemberId member, CompletableFuture<T> pendingResponse, Runnable onProcessed) {
    MemberState state = stateOf(member);
    state.inFlight++;
    CompletableFuture<T> forAtomix = new CompletableFuture<>();
    pendingResponse.whenComplete((response, error) -> {
      if (error == null) {
        forAtomix.complete(response);
      } else {
        forAtomix.completeExceptionally(error);
      }
      // Atomix processes the response in a separate task, which is queued by the time the current
      // task ends. Queue twice to run after that task.
      raftThread.execute(() -> raftThread.execute(() -> onCompleted(state, onProcessed)));
    });
    return forAtomix;
  }

  private void onCompleted(MemberState state, Runnable onProcessed) {
    state.inFlight--;
    state.idleSinceNanos = nanoTime.getAsLong();
    onProcessed.run();
  }

  /**
   * Returns the time since the last request to the member completed, or zero if a request is in
   * flight.
   */
  Duration idleTime(MemberId member) {
    MemberState state = stateOf(member);
    return state.inFlight > 0
        ? Duration.ZERO
        : Duration.ofNanos(nanoTime.getAsLong() - state.idleSinceNanos);
  }

  /** Stops tracking all followers that are not among the given members. */
  void retainOnly(Collection<MemberId> members) {
    states.keySet().retainAll(members);
  }
}
