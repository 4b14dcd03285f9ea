package dev.skep.controllers.runtime;

import dev.skep.api.store.Store;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Checks that this leader can still reach a majority of the managers. A leader without a quorum
 * keeps its existing sessions but cannot accept reconnecting nodes. Any decisions it made would be
 * committed once the quorum is restored, by which time they would be stale. The check performs a
 * linearizable read once per second, which succeeds only with a quorum.
 */
final class QuorumCheck {
  private static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);

  /**
   * Time after which a pending quorum probe is treated as an interruption of leadership. It is long
   * enough that a slow disk does not prevent dead nodes from being marked down. Shorter
   * interruptions are harmless, because nodes wait this long for a leader.
   */
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);

  private final Store store;
  private final Runnable wakeUp;
  private @Nullable Probe probe;
  private Instant lastProbeAt = Instant.MIN;
  private Instant confirmedAt = Instant.MIN;
  private boolean quorumLost;

  private static final class Probe {
    final Instant startedAt;

    /** Whether the probe succeeded, or null while it is pending. Written by any thread. */
    volatile @Nullable Boolean succeeded;

    /** Whether the probe is completing asynchronously and must wake the driver when it finishes. */
    volatile boolean isAwaited;

    Probe(Instant startedAt) {
      this.startedAt = startedAt;
    }
  }

  /**
   * Creates a quorum check.
   *
   * @param wakeUp called from any thread when a probe completes
   */
  QuorumCheck(Store store, Runnable wakeUp) {
    this.store = store;
    this.wakeUp = wakeUp;
  }

  /**
   * Resets the check at the start of a term or after a process pause, when earlier results are no
   * longer valid.
   */
  void reset() {
    probe = null;
    lastProbeAt = Instant.MIN;
    confirmedAt = Instant.MIN;
    quorumLost = false;
  }

  /**
   * Processes the latest probe result, starts a new probe if one is due, and returns whether the
   * leader currently has a quorum.
   */
  boolean hasQuorum(Instant now) {
    boolean inTime = isInTime(now);
    processResult();
    if (probe == null && !now.isBefore(lastProbeAt.plus(PROBE_INTERVAL))) {
      startProbe(now);
      processResult();
    }
    return inTime && !quorumLost;
  }

  /** Returns the latest time at which the leader is known to have had a quorum. */
  Instant confirmedAt() {
    return confirmedAt;
  }

  private boolean isInTime(Instant now) {
    Probe pending = probe;
    return pending == null || !now.isAfter(pending.startedAt.plus(PROBE_TIMEOUT));
  }

  private void processResult() {
    Probe pending = probe;
    @Nullable Boolean succeeded = pending == null ? null : pending.succeeded;
    if (pending != null && succeeded != null) {
      probe = null;
      quorumLost = !succeeded;
      confirmedAt = succeeded ? pending.startedAt : confirmedAt;
    }
  }

  private void startProbe(Instant now) {
    Probe next = new Probe(now);
    probe = next;
    lastProbeAt = now;
    store
        .latest()
        .whenComplete((newest, failure) -> {
          next.succeeded = failure == null;
          if (next.isAwaited) {
            wakeUp.run();
          }
        });
    next.isAwaited = true;
  }
}
