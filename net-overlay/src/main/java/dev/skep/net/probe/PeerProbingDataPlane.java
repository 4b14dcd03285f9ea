package dev.skep.net.probe;

import dev.skep.api.Id;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.api.wire.rest.NetworkProbeView;
import dev.skep.net.DataPlane;
import dev.skep.net.TunnelPath;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A data plane that probes the paths to the other nodes, and stops sending new connections over
 * paths that are broken. It does not depend on a connection to a manager.
 */
public final class PeerProbingDataPlane implements DataPlane {
  private static final Logger LOG = LoggerFactory.getLogger(PeerProbingDataPlane.class);

  /** The time between two rounds of probes, and the timeout for their replies. */
  private static final Duration INTERVAL = Duration.ofMillis(500);

  /** The delay after a round that failed with an error. */
  private static final Duration RETRY_DELAY = Duration.ofSeconds(30);

  /** The maximum number of rounds in a {@link #check}. */
  private static final int MAX_CHECK_ROUNDS = 12;

  /** The number of rounds that a peer gets to configure its tunnels after it has been down. */
  static final int RETURN_ROUNDS = 40;

  private final DataPlane delegate;
  private final Supplier<List<TunnelPath>> tunnels;
  private final Prober prober;

  private volatile NodeNetworks desiredNetworks = new NodeNetworks(0, 0, List.of());
  private volatile PathTable table = PathTable.EMPTY;
  private volatile List<Condition> conditions = List.of();
  private volatile Set<Id> laggingNodes = Set.of();
  private long round;

  /** The rounds that are left for each peer that has returned. Its paths are not reported yet. */
  private final Map<Id, Integer> returning = new HashMap<>();

  private @Nullable CompletableFuture<NetworkProbeView> lastCheck;

  /**
   * The most recent reconciliation. Each new reconciliation is chained to the previous one, so that
   * updates are applied in order.
   */
  private CompletionStage<?> lastReconcile = CompletableFuture.completedStage(null);

  /**
   * Creates the data plane. Call {@link #probeUntilInterrupted} to start probing.
   *
   * @param delegate the underlying data plane, which is closed when this one is closed
   * @param tunnels returns the tunnels that are in use; must be thread-safe and return quickly
   */
  public PeerProbingDataPlane(DataPlane delegate, Supplier<List<TunnelPath>> tunnels) {
    this(delegate, tunnels, new IcmpProber(INTERVAL));
  }

  PeerProbingDataPlane(DataPlane delegate, Supplier<List<TunnelPath>> tunnels, Prober prober) {
    this.delegate = delegate;
    this.tunnels = tunnels;
    this.prober = prober;
  }

  @Override
  public synchronized CompletionStage<Drift> reconcile(NodeNetworks desired) {
    // This update can be the one in which a peer that was down returns.
    desiredNetworks.members().stream()
        .filter(member -> member.state() == Member.State.DOWN)
        .forEach(member -> returning.put(member.id(), RETURN_ROUNDS));
    desiredNetworks = desired;
    notifyAll();
    return scheduleReconcile();
  }

  private synchronized CompletionStage<Drift> scheduleReconcile() {
    CompletionStage<Drift> done =
        lastReconcile
            .handle((_, _) -> true)
            .thenCompose(_ -> delegate.reconcile(table.drain(desiredNetworks)));
    lastReconcile = done;
    return done;
  }

  /**
   * Sets the nodes that have not applied their current networks, which can include this node. A
   * failed probe to or from such a node does not indicate a blocked port.
   */
  public void setLaggingNodes(Collection<Id> nodes) {
    laggingNodes = Set.copyOf(nodes);
  }

  /** Returns a test for the paths whose tunnels may not be configured at one of their ends. */
  private Predicate<PeerPath> lag() {
    Set<Id> lagging = laggingNodes;
    boolean self = desiredNetworks.self().map(Member::id).filter(lagging::contains).isPresent();
    return path -> self || lagging.contains(path.peer().id());
  }

  /** Probes the peers until the calling thread is interrupted. Idle while there are no peers. */
  public void probeUntilInterrupted() {
    try {
      while (true) {
        awaitPeers();
        long start = System.nanoTime();
        try {
          probe();
          Thread.sleep(INTERVAL.minusNanos(System.nanoTime() - start));
        } catch (RuntimeException e) {
          LOG.error("failed to probe the other nodes; will retry", e);
          // Results that can no longer be updated must not keep backends drained.
          apply(PathTable.EMPTY);
          Thread.sleep(RETRY_DELAY);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void awaitPeers() throws InterruptedException {
    while (table.paths().isEmpty()
        && desiredNetworks.members().stream().noneMatch(PeerPath::isProbed)) {
      wait();
    }
  }

  /** Runs one round of probes and applies the results. */
  void probe() throws InterruptedException {
    PathTable current = table.update(tunnels.get(), desiredNetworks.members());
    apply(current.next(prober.probe(current.due(round++))));
  }

  private synchronized void apply(PathTable next) {
    boolean changed = !next.broken().equals(table.broken());
    table = next;
    returning.replaceAll((_, rounds) -> rounds - 1);
    returning.values().removeIf(rounds -> rounds <= 0);
    updateConditions(next.without(returning.keySet()).conditions(lag()));
    if (changed) {
      scheduleReconcile()
          .exceptionally(failure -> {
            // The agent's next reconciliation retries and reports the failure.
            LOG.debug("network reconciliation failed after a peer probe", failure);
            return new Drift(0, 0, 0);
          });
    }
  }

  private void updateConditions(List<Condition> next) {
    Condition.added(conditions, next).forEach(added -> LOG.warn("{}", added.message()));
    Condition.resolved(conditions, next)
        .forEach(resolved -> LOG.info("resolved: {}", resolved.message()));
    conditions = next;
  }

  /**
   * Returns the problems of the paths that have been broken for at least six seconds. The result
   * changes only when the problems do. Thread-safe and non-blocking.
   */
  public List<Condition> conditions() {
    return conditions;
  }

  /** Returns the peers that respond to no unencrypted probe. Thread-safe and non-blocking. */
  public Set<Id> unreachablePeers() {
    return table.paths().stream()
        .filter(path -> !path.tunnel().encrypted())
        .filter(path -> path.state().isBroken() && path.state().largest() == 0)
        .map(path -> path.peer().id())
        .collect(Collectors.toSet());
  }

  /** Returns the paths that are avoided at the moment. Thread-safe and non-blocking. */
  public NetworkProbeView status() {
    return table.view();
  }

  /**
   * Probes all peers, regardless of earlier results. The stage completes within about six seconds.
   * Concurrent calls share one check.
   */
  public synchronized CompletionStage<NetworkProbeView> check() {
    if (lastCheck == null || lastCheck.isDone()) {
      CompletableFuture<NetworkProbeView> result = new CompletableFuture<>();
      lastCheck = result;
      Thread.ofVirtual()
          .name("skep-network-check")
          .start(() -> {
            try {
              result.complete(diagnose().view());
            } catch (InterruptedException | RuntimeException e) {
              result.completeExceptionally(e);
            }
          });
    }
    return lastCheck.minimalCompletionStage();
  }

  /** Probes each path until it works or its fault is known. Omits paths that cannot be probed. */
  private PathTable diagnose() throws InterruptedException {
    List<PeerPath> pending = PeerPath.all(tunnels.get(), desiredNetworks.members());
    List<PeerPath> finished = new ArrayList<>();
    for (int i = 0; i < MAX_CHECK_ROUNDS && !pending.isEmpty(); i++) {
      Map<PeerPath, Integer> replies = prober.probe(pending);
      pending = new ArrayList<>();
      for (Map.Entry<PeerPath, Integer> reply : replies.entrySet()) {
        PeerPath path = reply.getKey().next(reply.getValue());
        (path.state().missed() == 0 || path.state().isDiagnosed() ? finished : pending).add(path);
      }
    }
    finished.addAll(pending);
    finished.removeIf(lag().and(path -> path.state().isBroken()));
    return new PathTable(finished);
  }

  @Override
  public void restore(NodeNetworks networks) {
    delegate.restore(networks);
  }

  @Override
  public boolean hasResourceConflict() {
    return delegate.hasResourceConflict();
  }

  @Override
  public void close() {
    delegate.close();
  }
}
