package dev.skep.store.atomix;

import dev.skep.store.atomix.raft.MemberStatus;
import dev.skep.store.atomix.transport.PeerException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Determines whether a request that is waiting for a leader can still succeed. An election takes a
 * second or two and should be transparent to clients. Without a quorum, however, no leader can be
 * elected, and the user should get an error promptly. A timeout alone cannot distinguish the two
 * cases, so this class checks whether the other managers are reachable and healthy. Health matters
 * because a manager with a full disk can vote but cannot commit.
 *
 * <p>No probes are sent while the leader responds promptly, and all waiting requests share one
 * probe. This class is thread-safe.
 */
final class QuorumProbe {
  /**
   * How long a request waits before a probe starts. A leader normally responds within milliseconds,
   * so a longer wait indicates a problem.
   */
  static final Duration GRACE_PERIOD = Duration.ofMillis(250);

  /**
   * Timeout for receiving responses from a majority. Together with {@link #GRACE_PERIOD}, it
   * ensures that a loss of quorum is reported within 1.25 seconds, regardless of load. The rest of
   * the three-second budget is reserved for CLI startup.
   */
  static final Duration PROBE_TIMEOUT = Duration.ofSeconds(1);

  /** Delay before retrying an unreachable manager, which may still be starting. */
  private static final Duration RETRY_DELAY = Duration.ofMillis(50);

  private final Supplier<List<MemberStatus>> members;
  private final String self;
  private final BooleanSupplier isSelfHealthy;
  private final Function<String, CompletableFuture<byte[]>> checkHealth;
  private final Duration gracePeriod;
  private final Duration timeout;
  private final AtomicReference<@Nullable CompletableFuture<Boolean>> inFlight =
      new AtomicReference<>();

  /**
   * Creates a quorum probe.
   *
   * @param members supplies the managers in the current Raft configuration
   * @param isSelfHealthy returns whether this manager is healthy
   * @param checkHealth sends a health check to a manager; a running manager responds immediately,
   *     with an empty body if it is healthy
   */
  QuorumProbe(
      Supplier<List<MemberStatus>> members,
      String self,
      BooleanSupplier isSelfHealthy,
      Function<String, CompletableFuture<byte[]>> checkHealth,
      Duration gracePeriod,
      Duration timeout) {
    this.members = members;
    this.self = self;
    this.isSelfHealthy = isSelfHealthy;
    this.checkHealth = checkHealth;
    this.gracePeriod = gracePeriod;
    this.timeout = timeout;
  }

  /**
   * Monitors a request that is waiting for a response from the leader.
   *
   * @param onNoQuorum called if the response is overdue and no quorum of healthy managers is
   *     available
   */
  void watch(CompletableFuture<?> response, Runnable onNoQuorum) {
    response
        .copy()
        .orTimeout(gracePeriod.toMillis(), TimeUnit.MILLISECONDS)
        .whenComplete((value, error) -> {
          if (error instanceof TimeoutException && !response.isDone()) {
            hasHealthyQuorum()
                .thenAccept(hasQuorum -> {
                  if (hasQuorum) {
                    watch(response, onNoQuorum);
                  } else {
                    onNoQuorum.run();
                  }
                });
          }
        });
  }

  /** Probes all voting managers and returns whether enough of them are healthy to commit. */
  CompletableFuture<Boolean> hasHealthyQuorum() {
    CompletableFuture<Boolean> created = new CompletableFuture<>();
    CompletableFuture<Boolean> existing = inFlight.compareAndExchange(null, created);
    if (existing != null) {
      return existing;
    }
    created.whenComplete((hasQuorum, error) -> inFlight.set(null));
    startProbe(created);
    return created;
  }

  private void startProbe(CompletableFuture<Boolean> result) {
    List<MemberStatus> voters = members.get().stream().filter(MemberStatus::voter).toList();
    List<String> others =
        voters.stream().map(MemberStatus::id).filter(id -> !id.equals(self)).toList();
    int localVotes = voters.size() - others.size();
    int needed = voters.size() / 2 + 1 - localVotes;
    Tally tally =
        new Tally(result, new AtomicInteger(needed), new AtomicInteger(others.size() - needed));
    result.completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS);
    if (!isSelfHealthy.getAsBoolean()) {
      result.complete(false);
    } else if (needed <= 0) {
      result.complete(true);
    }
    others.forEach(peer -> checkHealth(peer, tally));
  }

  /**
   * Tracks the progress of a probe: how many more healthy responses it needs, and how many more
   * unhealthy responses it can tolerate.
   */
  private record Tally(
      CompletableFuture<Boolean> result, AtomicInteger needed, AtomicInteger tolerated) {
    void record(boolean healthy) {
      if (healthy && needed.decrementAndGet() == 0) {
        result.complete(true);
      } else if (!healthy && tolerated.decrementAndGet() < 0) {
        result.complete(false);
      }
    }
  }

  private void checkHealth(String peer, Tally tally) {
    checkHealth
        .apply(peer)
        .whenComplete((response, error) -> {
          // A rejection also proves that the manager is running. Older versions reject this request
          // type.
          if (error == null || PeerException.isRejection(error)) {
            tally.record(error != null || response.length == 0);
          } else if (!tally.result.isDone()) {
            retryExecutor().execute(() -> checkHealth(peer, tally));
          }
        });
  }

  private static Executor retryExecutor() {
    return CompletableFuture.delayedExecutor(RETRY_DELAY.toMillis(), TimeUnit.MILLISECONDS);
  }
}
