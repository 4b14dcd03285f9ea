package dev.skep.agent.proxy;

import java.time.Duration;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Holds back the network revisions that the proxy has not finished applying. The managers stop a
 * draining task when all nodes have confirmed its revision. Not thread-safe.
 */
final class DrainGate {
  /** Maximum time for which a revision is held back, and for which a draining task is awaited. */
  static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final NavigableSet<Long> pending = new TreeSet<>();
  private long confirmed;
  private long latest;

  /**
   * Records a revision of the node's networks.
   *
   * @param affectsProxy whether the proxy must apply it
   * @return whether the revision is now held back, and needs a timeout
   */
  boolean add(long revision, boolean affectsProxy) {
    if (revision < latest) {
      // The cluster was restored from a backup.
      pending.clear();
      confirmed = 0;
    } else if (revision == latest) {
      return false;
    }
    latest = revision;
    if (!affectsProxy && pending.isEmpty()) {
      confirmed = revision;
      return false;
    }
    return pending.add(revision);
  }

  /** Confirms a revision and all earlier ones, and returns whether it was held back. */
  boolean confirm(long revision) {
    if (!pending.contains(revision)) {
      return false;
    }
    pending.headSet(revision, true).clear();
    confirmed = revision;
    return true;
  }

  /** Returns the revision to report, given the one that the kernel has applied. */
  long limit(long applied) {
    return pending.isEmpty() ? applied : Math.min(applied, confirmed);
  }
}
