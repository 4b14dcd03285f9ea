package dev.skep.api.state;

import dev.skep.api.value.ClusterTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Simultaneous readings of the managers' clocks, from which a leader derives the cluster's time.
 *
 * @param readings the clocks of the managers that responded, starting with the leader's
 * @param managers the number of managers, including those that did not respond
 */
public record ManagerClocks(List<Instant> readings, int managers) {
  /**
   * How far before the creation of the cluster a clock can be. An earlier clock rejects the root
   * certificate, so it must be wrong, as on a host that has booted without a hardware clock.
   */
  private static final Duration MAX_BEFORE_CREATION = Duration.ofHours(1);

  public ManagerClocks {
    readings = List.copyOf(readings);
  }

  /** Returns the time on which a majority of the managers agrees, or empty if there is none. */
  public Optional<Instant> majorityTime(ClusterState state) {
    Instant earliest =
        state
            .cluster()
            .map(cluster -> cluster.meta().createdAt().minus(MAX_BEFORE_CREATION))
            .orElse(Instant.EPOCH);
    return readings.stream()
        .filter(time -> !time.isBefore(earliest))
        .filter(time ->
            2 * readings.stream().filter(other -> ClusterTime.agree(time, other)).count()
                > managers)
        .findFirst();
  }

  /**
   * Returns the time at which a new term starts. It is earlier than the last commit only if a
   * majority agrees on such a time. Without a majority, the earliest clock is used, because a time
   * that is too late would make deadlines expire early.
   */
  public Instant termStartTime(ClusterState state) {
    Optional<Instant> majority = majorityTime(state);
    Instant time = majority.orElseGet(() -> Collections.min(readings));
    boolean rewinds = majority.isPresent() && !ClusterTime.agree(time, state.time());
    return rewinds || time.isAfter(state.time()) ? time : state.time();
  }

  /**
   * Returns whether a new term is needed because a majority disagrees with the leader's running
   * clock.
   */
  public boolean contradict(Instant clusterTime, ClusterState state) {
    return majorityTime(state).filter(time -> !ClusterTime.agree(time, clusterTime)).isPresent();
  }
}
