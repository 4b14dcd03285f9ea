package dev.skep.server.cluster.dispatcher.client;

import dev.skep.api.util.Backoff;
import dev.skep.server.cluster.pki.ClusterTls;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Spreads the reconnections of a large cluster over time. If all nodes connected together, their
 * TLS handshakes would time out and be repeated, and a new leader might never catch up.
 *
 * @param windowMillis the period that the leader announced; 0 in a small cluster
 */
record ReconnectPacing(long windowMillis) {
  static final ReconnectPacing NONE = new ReconnectPacing(0);

  /**
   * Timeout in a small cluster for the handshakes, and for the response to the hello message, which
   * may be delayed until an election completes.
   */
  private static final Duration BASE_TIMEOUT = Duration.ofSeconds(5);

  /** A connection attempt that fails after this time indicates an overloaded manager. */
  private static final Duration SLOW_ATTEMPT = Duration.ofSeconds(4);

  /**
   * Returns the pacing for one node. A manager needs its session to reach other nodes, and leases
   * expire without one, so those nodes get neither a delay nor a longer timeout.
   */
  ReconnectPacing forNode(boolean isManager, boolean needsLeases) {
    return isManager || needsLeases ? NONE : this;
  }

  /**
   * Returns the timeout for each step of opening a session. Giving up on a busy manager would only
   * force it to repeat the handshake.
   */
  Duration timeout() {
    return BASE_TIMEOUT.plusMillis(windowMillis);
  }

  /**
   * Returns the timeout after slow attempts. It doubles each time that all managers have been
   * tried, because this host may be the slow one. A single frozen manager does not extend it.
   *
   * @param slowAttempts the number of {@linkplain #isSlow slow} attempts since the last session
   * @param managers the number of known managers
   */
  Duration timeout(int slowAttempts, int managers) {
    Duration base = timeout();
    Duration max = Collections.max(List.of(base, ClusterTls.HANDSHAKE_TIMEOUT));
    return new Backoff(base, max).delayAfter(1L + slowAttempts / Math.max(1, managers));
  }

  /** Returns whether a failed attempt that took the given time indicates an overloaded host. */
  static boolean isSlow(Duration elapsed) {
    return elapsed.compareTo(SLOW_ATTEMPT) >= 0;
  }

  /**
   * Returns the additional delay after a session has ended. The first quarter of the window is left
   * free for the election.
   */
  Duration afterSession(RandomGenerator random) {
    return Duration.ofMillis(random.nextLong(windowMillis / 4, windowMillis + 1));
  }

  /** Returns the additional delay after a failed attempt that took the given time. */
  Duration afterFailure(Duration elapsed, RandomGenerator random) {
    return isSlow(elapsed)
        ? Duration.ofMillis(random.nextLong(2 * windowMillis + 1))
        : Duration.ZERO;
  }
}
