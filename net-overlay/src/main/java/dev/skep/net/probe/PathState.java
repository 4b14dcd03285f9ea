package dev.skep.net.probe;

import java.util.List;
import java.util.OptionalInt;
import java.util.TreeSet;

/**
 * The probe results for one peer on one tunnel. While full-size probes get no reply, smaller probes
 * search for the largest size that passes. All sizes are those of IP packets, in bytes.
 *
 * @param missed the number of consecutive rounds without a full-size reply
 * @param largest the largest size that is known to pass, or 0 if none is
 * @param ceiling the smallest size above {@code largest} that did not pass
 * @param unconfirmed the number of consecutive rounds in which {@code largest} did not pass
 * @param stable the number of rounds for which the search has had the same result
 * @param reported the value of {@code largest} to report, or empty if there is nothing to report
 *     yet. It does not change during a search.
 */
record PathState(
    int missed, int largest, int ceiling, int unconfirmed, int stable, OptionalInt reported) {
  /** The state of a path that works or has not been probed yet. */
  static final PathState HEALTHY = new PathState(0, 0, 0, 0, 0, OptionalInt.empty());

  /** The number of missed rounds after which a path is avoided. */
  static final int ROUNDS_UNTIL_BROKEN = 4;

  /**
   * The number of missed rounds after which a path is reported. The managers mark a failed host as
   * down sooner, so its failure does not cause a Raft write for every other node.
   */
  static final int ROUNDS_UNTIL_REPORTED = 12;

  /** The number of rounds that must confirm a search result, in case probes were lost. */
  private static final int CONFIRMATIONS = 3;

  private static final int SMALL_SIZE = 64;

  /** The number of parts into which each round divides the remaining range of sizes. */
  private static final int SEARCH_STEPS = 8;

  /** Returns the sizes to send in the next round, in ascending order. */
  List<Integer> sizes(int fullSize) {
    TreeSet<Integer> sizes = new TreeSet<>(List.of(fullSize));
    if (largest > 0) {
      for (int step = 0; step <= SEARCH_STEPS; step++) {
        sizes.add(largest + (ceiling - largest) * step / SEARCH_STEPS);
      }
    } else if (missed > 0) {
      sizes.add(SMALL_SIZE);
    }
    return List.copyOf(sizes.headSet(fullSize, true));
  }

  /**
   * Returns the state after a round.
   *
   * @param reply the size of the largest reply, or 0 if there was none
   */
  PathState next(int fullSize, int reply) {
    if (reply >= fullSize) {
      return HEALTHY;
    }
    if (reply < largest) {
      return unconfirmed + 1 < ROUNDS_UNTIL_BROKEN
          ? afterMiss(largest, ceiling, unconfirmed + 1, stable)
          : afterMiss(0, 0, 0, 0);
    }
    int failed = sizes(fullSize).stream().filter(size -> size > reply).findFirst().orElseThrow();
    boolean sameResult = reply == largest && (reply == 0 || failed == reply + 1);
    return afterMiss(reply, failed, 0, sameResult ? Math.min(stable + 1, CONFIRMATIONS) : 0);
  }

  private PathState afterMiss(int largest, int ceiling, int unconfirmed, int stable) {
    int rounds = Math.min(missed + 1, ROUNDS_UNTIL_REPORTED);
    boolean report = rounds == ROUNDS_UNTIL_REPORTED && stable == CONFIRMATIONS;
    return new PathState(
        rounds, largest, ceiling, unconfirmed, stable, report ? OptionalInt.of(largest) : reported);
  }

  /** Returns whether new connections should avoid the path. */
  boolean isBroken() {
    return missed >= ROUNDS_UNTIL_BROKEN;
  }

  /** Returns whether the path is broken and {@link #largest} is final. */
  boolean isDiagnosed() {
    return isBroken() && stable == CONFIRMATIONS;
  }

  /** Returns whether the path has missed a round, but has not been reported yet. */
  boolean isSuspect() {
    return missed > 0 && reported.isEmpty();
  }
}
