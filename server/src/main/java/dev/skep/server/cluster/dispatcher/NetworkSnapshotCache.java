package dev.skep.server.cluster.dispatcher;

import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.wire.codec.NetworkSegments;
import dev.skep.controllers.network.ClusterNetworks;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches the network snapshot so that it is computed only once per round of updates to the nodes.
 * In a large, busy cluster a round takes significant time, so each round is followed by an idle
 * period that frees the dispatcher thread for other work.
 *
 * <p>Any thread may record a change. All other methods must be called from a single thread.
 */
final class NetworkSnapshotCache {
  /**
   * Length of the idle period as a multiple of the round's duration. This limits network updates to
   * one fifth of the thread's time.
   */
  private static final int IDLE_FACTOR = 4;

  /** The revision of the last network change. */
  private final AtomicLong changedRevision = new AtomicLong();

  private @Nullable ClusterNetworks snapshot;
  private NetworkSegments segments = new NetworkSegments();
  private long roundRevision;
  private long roundNanos;
  private long idleUntilNanos = System.nanoTime();

  /** Records that the networks changed at a revision. */
  void markChanged(Revision revision) {
    changedRevision.accumulateAndGet(revision.value(), Math::max);
  }

  /** Starts a round of network updates, and sets the minimum revision that every node receives. */
  void beginRound() {
    roundNanos = 0;
    if (snapshot == null || System.nanoTime() - idleUntilNanos >= 0) {
      roundRevision = changedRevision.get();
    }
  }

  /** Sends the current round's networks to a node, and returns whether any changes remain. */
  boolean sendTo(NetworkFeed feed, Supplier<ClusterState> state) {
    return feed.send(roundRevision, () -> networks(state), () -> segments);
  }

  private ClusterNetworks networks(Supplier<ClusterState> state) {
    @Nullable ClusterNetworks before = snapshot;
    if (before != null && before.revision() >= roundRevision) {
      return before;
    }
    ClusterNetworks newer =
        before == null ? ClusterNetworks.of(state.get()) : before.next(state.get());
    snapshot = newer;
    segments = new NetworkSegments();
    return newer;
  }

  /** Records time spent on the current round, in nanoseconds. */
  void recordWork(long nanos) {
    roundNanos += nanos;
  }

  /** Ends a round, and returns whether there are newer changes that require another one. */
  boolean endRound() {
    long idleUntil = System.nanoTime() + IDLE_FACTOR * roundNanos;
    idleUntilNanos = idleUntil - idleUntilNanos > 0 ? idleUntil : idleUntilNanos;
    return roundRevision < changedRevision.get();
  }
}
