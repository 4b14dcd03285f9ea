package dev.skep.api.value;

import java.time.Duration;
import java.time.Instant;

/** Rules for comparing the clocks of hosts with the cluster's time, which timestamps commits. */
public final class ClusterTime {
  /**
   * Largest difference between two clocks that are considered to agree. It is well above the delay
   * of a message between hosts.
   */
  public static final Duration TOLERANCE = Duration.ofSeconds(10);

  private ClusterTime() {}

  /** Returns whether two times differ by at most the tolerance. */
  public static boolean agree(Instant one, Instant other) {
    return Duration.between(one, other).abs().compareTo(TOLERANCE) <= 0;
  }

  /**
   * Returns how many seconds a host's clock is ahead of the cluster's time. The result is negative
   * if the clock is behind, and 0 if the two agree.
   */
  public static long skewSeconds(Instant host, Instant cluster) {
    return agree(host, cluster) ? 0 : Duration.between(cluster, host).plusMillis(500).toSeconds();
  }

  /** Describes a clock skew for users, for example {@code 3 h ahead of the cluster's time}. */
  public static String describeSkew(long seconds) {
    Duration skew = Duration.ofSeconds(seconds).abs();
    String amount;
    if (skew.toMinutes() < 2) {
      amount = skew.toSeconds() + " s";
    } else if (skew.toHours() < 2) {
      amount = skew.plusSeconds(30).toMinutes() + " min";
    } else if (skew.toDays() < 2) {
      amount = skew.plusMinutes(30).toHours() + " h";
    } else {
      amount = skew.plusHours(12).toDays() + " days";
    }
    return amount + (seconds > 0 ? " ahead of" : " behind") + " the cluster's time";
  }
}
