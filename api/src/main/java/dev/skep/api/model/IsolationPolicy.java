package dev.skep.api.model;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Determines what happens to a task when its node loses contact with all managers. By default, the
 * task keeps running, as in Swarm.
 *
 * @param stopAfter how long the node may be without a manager response before it stops the task, or
 *     null to never stop it
 * @param lease the lease duration for a singleton task, or null for other tasks. A singleton's
 *     container runs only while it holds a lease from a manager, and no replacement starts until
 *     that lease has definitely expired.
 */
public record IsolationPolicy(@Nullable Duration stopAfter, @Nullable Duration lease) {
  /**
   * Default lease duration for a singleton. It is long enough that a manager failover, which takes
   * a few seconds, does not stop running tasks.
   */
  public static final Duration DEFAULT_LEASE = Duration.ofSeconds(15);

  /**
   * Minimum lease duration. With a shorter lease, a delay of one or two seconds would stop tasks.
   */
  public static final Duration MIN_LEASE = Duration.ofSeconds(3);

  /**
   * Maximum lease duration. With a longer lease, a node failure would keep the service down for too
   * long.
   */
  public static final Duration MAX_LEASE = Duration.ofMinutes(10);

  /**
   * Time after an announced restart of skepd for which the leases on its node last at least,
   * because the node cannot renew them in the meantime.
   */
  public static final Duration RESTART_LEASE = Duration.ofMinutes(1);

  private static final IsolationPolicy KEEP = new IsolationPolicy(null, null);

  /** Returns a policy that keeps the task running while its node has no contact with a manager. */
  public static IsolationPolicy keep() {
    return KEEP;
  }

  /**
   * Returns whether the node must periodically renew a lease with a manager to keep the task
   * running.
   */
  public boolean requiresLease() {
    return stopAfter != null || lease != null;
  }

  /** Returns the singleton lease duration, or empty if this is not a singleton policy. */
  public Optional<Duration> singletonLease() {
    return Optional.ofNullable(lease);
  }
}
