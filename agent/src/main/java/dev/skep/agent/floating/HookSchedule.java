package dev.skep.agent.floating;

import dev.skep.api.Id;
import dev.skep.api.util.Backoff;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;

/**
 * Decides when the holder of an address runs its hook. A schedule lasts until the node loses the
 * address or the hook changes.
 *
 * <p>A DNS server or a cloud API keeps the last request, and cannot reject that of a former holder.
 * The holder therefore repeats a successful hook for as long as another node's hook can still run.
 * During a partition, only the side with the leader does so.
 *
 * @param timeout the hook's timeout
 * @param next the earliest start of the next run
 * @param disturbedAt when another node last stopped being a possible holder
 * @param succeededAt when the last successful run started, or {@link Instant#MIN}
 * @param successes the number of successful runs since the possible holders changed
 * @param failures the number of consecutive failed runs
 * @param unreachable the candidates that this node cannot reach
 */
record HookSchedule(
    Duration timeout,
    Instant next,
    Instant disturbedAt,
    Instant succeededAt,
    int successes,
    int failures,
    Set<Id> unreachable) {
  /** Clients may be unable to connect until a run succeeds, so retries remain frequent. */
  private static final Backoff RETRY = new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(1));

  /** A dead candidate causes repeats until it is removed, and APIs limit the rate of requests. */
  private static final Backoff REPEAT = new Backoff(Duration.ofSeconds(5), Duration.ofMinutes(5));

  /** Time for two holders to find each other, and for the loser to kill its hook. */
  private static final Duration ELECTION_TIME = Duration.ofSeconds(3);

  /** Time after its timeout within which a container ends, even if its daemon has crashed. */
  private static final Duration STOP_TIME = Duration.ofSeconds(12);

  /** Returns a schedule whose first run is due immediately. */
  static HookSchedule start(Duration timeout, Instant now) {
    return new HookSchedule(timeout, now, now, Instant.MIN, 0, 0, Set.of());
  }

  boolean isDue(boolean hasLeader, Instant now) {
    if (now.isBefore(next)) {
      return false;
    } else if (isOutdated()) {
      return true;
    }
    return unreachable.isEmpty()
        ? succeededAt.isBefore(disturbedAt.plus(timeout).plus(STOP_TIME))
        : hasLeader;
  }

  private boolean isOutdated() {
    return failures > 0 || succeededAt.isBefore(disturbedAt);
  }

  /** Returns whether any run of this schedule has succeeded. */
  boolean hasSucceeded() {
    return succeededAt.isAfter(Instant.MIN);
  }

  HookSchedule afterSuccess(Instant started, Instant now) {
    Instant repeat = now.plus(REPEAT.delayAfter(successes + 1L));
    return new HookSchedule(timeout, repeat, disturbedAt, started, successes + 1, 0, unreachable);
  }

  HookSchedule afterFailure(Instant now) {
    Instant retry = now.plus(RETRY.delayAfter(failures + 1L));
    return new HookSchedule(
        timeout, retry, disturbedAt, succeededAt, successes, failures + 1, unreachable);
  }

  HookSchedule afterOtherHolder(Instant now) {
    return restart(now, unreachable, now);
  }

  /** A candidate that returns may have held the address, even if it no longer does. */
  HookSchedule withUnreachable(Set<Id> candidates, Instant now) {
    return candidates.equals(unreachable)
        ? this
        : restart(candidates.containsAll(unreachable) ? disturbedAt : now, candidates, now);
  }

  /** Never postpones a run that is needed anyway, so that a flapping link cannot prevent it. */
  private HookSchedule restart(Instant disturbed, Set<Id> candidates, Instant now) {
    Instant soon = now.plus(ELECTION_TIME);
    Instant at = isOutdated() && next.isBefore(soon) ? next : soon;
    return new HookSchedule(
        timeout, at, disturbed, succeededAt, 0, failures, Set.copyOf(candidates));
  }
}
