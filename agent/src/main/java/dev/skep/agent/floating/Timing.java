package dev.skep.agent.floating;

import java.time.Duration;

/**
 * The intervals and timeouts of a {@link FloatingAddressAgent}.
 *
 * @param interval the time between two passes, and between two probes of the proxy
 * @param timeoutUnit the unit of all timeouts
 */
record Timing(Duration interval, Duration timeoutUnit) {
  static final Timing DEFAULT = new Timing(Duration.ofSeconds(1), Duration.ofSeconds(1));

  /** Returns the delay before a failed probe of the proxy is repeated. */
  Duration retry() {
    return interval.dividedBy(5);
  }

  /** Returns the mean time between two ARP or NDP probes. */
  Duration neighborProbe() {
    return interval.multipliedBy(2);
  }

  /** Returns how long a handover waits, which is several times the duration of an election. */
  Duration handover() {
    return timeoutUnit.multipliedBy(5);
  }

  /** Returns the time for the requests that were in flight during a handover. */
  Duration linger() {
    return interval.dividedBy(2);
  }

  /** Returns how long a new daemon waits for its checks. It includes the wait for a manager. */
  Duration startup() {
    return timeoutUnit.multipliedBy(30);
  }

  /** Returns the time for pulling and starting the cluster's first proxy. */
  Duration firstProxy() {
    return timeoutUnit.multipliedBy(60);
  }

  /** Returns the age of the last successful reconciliation at which the data plane has failed. */
  Duration dataPlane() {
    return timeoutUnit.multipliedBy(120);
  }

  static boolean hasElapsed(Duration duration, long sinceNanos) {
    return System.nanoTime() - sinceNanos >= duration.toNanos();
  }
}
