package dev.skep.store.atomix;

import dev.skep.store.atomix.raft.MemberStatus;
import dev.skep.store.atomix.transport.PeerException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Determines whether a request that is waiting for a leader can still succeed. An election takes a
 * second or two and should be transparent to clients. Without a quorum, however, no leader can be
 * elected, and the user should get an error promptly. A timeout alone cannot distinguish the two
 * cases, so this class checks whether the other managers are reachable and healthy. Health matters
 * because a manager with a full disk can vote but cannot commit.
 *
 * <p>A manager that accepts connections but does not respond is slow, not offline. It counts toward
 * the quorum, so a request that needs it waits until its own deadline.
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
   * ensures that stopped managers are reported within 1.25 seconds, regardless of load. The rest of
   * the three-second budget is reserved for CLI startup.
   */
  static final Duration PROBE_TIMEOUT = Duration.ofSeconds(1);

  /** Delay before retrying an unreachable manager, which may still be starting. */
  private static final Duration RETRY_DELAY = Duration.ofMillis(50);

  private final Supplier<List<MemberStatus>> members;
  private final String self;
  private final BooleanSupplier isSelfHealthy;
  private final Function<String, CompletableFuture<byte[]>> checkHealth;
  private final Predicate<String> isListening;
  private final Duration gracePeriod;
  private final Duration timeout;
  private final AtomicReference<@Nullable CompletableFuture<Boolean>> inFlight =
      new AtomicReference<>();

  /** Whether the last probe found a quorum only by counting managers that did not respond. */
  private volatile boolean neededSlowManagers;

  /**
   * Creates a quorum probe.
   *
   * @param members supplies the managers in the current Raft configuration
   * @param isSelfHealthy returns whether this manager is healthy
   * @param checkHealth sends a health check to a manager; a running manager responds immediately,
   *     with an empty body if it is healthy
   * @param isListening returns whether a manager accepts connections
   */
  QuorumProbe(
      Supplier<List<MemberStatus>> members,
      String self,
      BooleanSupplier isSelfHealthy,
      Function<String, CompletableFuture<byte[]>> checkHealth,
      Predicate<String> isListening,
      Duration gracePeriod,
      Duration timeout) {
    this.members = members;
    this.self = self;
    this.isSelfHealthy = isSelfHealthy;
    this.checkHealth = checkHealth;
    this.isListening = isListening;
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

  /**
   * Returns whether slow managers, rather than missing ones, explain why a request has timed out.
   *
   * @param hasLeader whether this manager knows a leader
   */
  boolean isQuorumSlow(boolean hasLeader) {
    return (hasLeader || neededSlowManagers)
        && isMajority(voters(), id -> id.equals(self) || isListening.test(id));
  }

  private List<String> voters() {
    return members.get().stream().filter(MemberStatus::voter).map(MemberStatus::id).toList();
  }

  private static boolean isMajority(List<String> voters, Predicate<String> counts) {
    return voters.stream().filter(counts).count() > voters.size() / 2;
  }

  private void startProbe(CompletableFuture<Boolean> result) {
    if (!isSelfHealthy.getAsBoolean()) {
      // The other managers are still checked, because that is how they learn of the alarm.
      result.complete(false);
    }
    Round round = new Round(result);
    CompletableFuture.delayedExecutor(timeout.toMillis(), TimeUnit.MILLISECONDS)
        .execute(round::onTimeout);
    round.record(self, true);
    round.voters.stream().filter(id -> !id.equals(self)).forEach(round::check);
  }

  /** One probe of all voting managers. */
  private final class Round {
    private final List<String> voters = voters();
    private final CompletableFuture<Boolean> result;

    /** Whether each manager that has responded is healthy. */
    private final Map<String, Boolean> responses = new ConcurrentHashMap<>();

    Round(CompletableFuture<Boolean> result) {
      this.result = result;
    }

    void check(String peer) {
      checkHealth
          .apply(peer)
          .whenComplete((response, error) -> {
            // A rejection also proves that the manager is running. Older versions reject this
            // request type.
            if (error == null || PeerException.isRejection(error)) {
              record(peer, error != null || response.length == 0);
            } else if (!result.isDone()) {
              retryExecutor().execute(() -> check(peer));
            }
          });
    }

    void record(String manager, boolean healthy) {
      responses.put(manager, healthy);
      if (isMajority(voters, id -> responses.getOrDefault(id, false))) {
        complete(true, false);
      } else if (!isMajority(voters, id -> responses.getOrDefault(id, true))) {
        complete(false, false);
      }
    }

    void onTimeout() {
      boolean hasQuorum =
          isMajority(voters, id -> responses.getOrDefault(id, isListening.test(id)));
      complete(hasQuorum, hasQuorum);
    }

    private void complete(boolean hasQuorum, boolean slow) {
      if (!result.isDone()) {
        neededSlowManagers = slow;
        result.complete(hasQuorum);
      }
    }
  }

  private static Executor retryExecutor() {
    return CompletableFuture.delayedExecutor(RETRY_DELAY.toMillis(), TimeUnit.MILLISECONDS);
  }
}
