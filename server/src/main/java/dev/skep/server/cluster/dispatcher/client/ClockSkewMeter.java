package dev.skep.server.cluster.dispatcher.client;

import dev.skep.api.value.ClusterTime;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares this host's clock with the cluster's time during one session. One reading from the
 * leader is enough, because the cluster's time is adjusted only at the start of a term.
 */
final class ClockSkewMeter {
  private static final Logger LOG = LoggerFactory.getLogger(ClockSkewMeter.class);

  private final InstantSource host;
  private final LongSupplier nanoTime;
  private final @Nullable Instant clusterTime;
  private final long receivedAtNanos;
  private boolean skewed;

  /**
   * @param clusterTime the time that the leader has just sent, or null if it sent none
   */
  ClockSkewMeter(InstantSource host, LongSupplier nanoTime, @Nullable Instant clusterTime) {
    this.host = host;
    this.nanoTime = nanoTime;
    this.clusterTime = clusterTime;
    this.receivedAtNanos = nanoTime.getAsLong();
  }

  /** Returns the skew as defined by {@link ClusterTime#skewSeconds}, and logs when it appears. */
  long measure() {
    if (clusterTime == null) {
      return 0;
    }
    long skew =
        ClusterTime.skewSeconds(
            host.instant(), clusterTime.plusNanos(nanoTime.getAsLong() - receivedAtNanos));
    if (skew != 0 && !skewed) {
      LOG.warn("this host's clock is {}; check NTP", ClusterTime.describeSkew(skew));
    }
    skewed = skew != 0;
    return skew;
  }
}
