package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.Observations.HostProbe;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Pings the hosts of nodes whose heartbeats are overdue, to distinguish a failed host from an
 * unresponsive daemon. It sends no pings and has no threads while all nodes send heartbeats.
 */
final class HostProber implements AutoCloseable {
  /** Interval between calls to {@link #probe}. A reply must arrive before the lease expires. */
  static final Duration INTERVAL = Duration.ofMillis(500);

  /** Maximum number of concurrent pings. Each one blocks a platform thread. */
  private static final int MAX_THREADS = 32;

  private static final long IDLE_THREAD_SECONDS = 10;

  private final ObservedNodes observed;
  private final Predicate<String> ping;
  private final Runnable onChanged;

  /** The nodes with a queued or running ping. This limits the queue to one entry per node. */
  private final Set<Id> pending = ConcurrentHashMap.newKeySet();

  private final ThreadPoolExecutor executor =
      new ThreadPoolExecutor(
          MAX_THREADS,
          MAX_THREADS,
          IDLE_THREAD_SECONDS,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().name("skep-host-probe-", 0).daemon().factory(),
          new ThreadPoolExecutor.DiscardPolicy());

  /**
   * @param ping returns whether the host with the given address replies; may block
   * @param onChanged called from any thread when a ping has changed the observations
   */
  HostProber(ObservedNodes observed, Predicate<String> ping, Runnable onChanged) {
    this.observed = observed;
    this.ping = ping;
    this.onChanged = onChanged;
    executor.allowCoreThreadTimeOut(true);
  }

  /** Starts the pings that are due. This method does not block. */
  void probe(ClusterState state) {
    state
        .nodesById()
        .forEach(node ->
            observed
                .addressToProbe(node, state.settings())
                .ifPresent(address -> start(node.id(), address)));
  }

  private void start(Id node, String address) {
    if (!pending.add(node)) {
      return;
    }
    Instant silentSince = observed.silentSince(node);
    executor.execute(() -> {
      try {
        if (observed.recordProbe(node, new HostProbe(silentSince, ping.test(address)))) {
          onChanged.run();
        }
      } finally {
        pending.remove(node);
      }
    });
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
