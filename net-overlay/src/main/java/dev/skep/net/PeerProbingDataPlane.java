package dev.skep.net;

import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A data plane that stops sending new connections to unreachable hosts while this node is not
 * connected to a manager. Normally the managers report which nodes are up. A node that has lost
 * contact with all managers must probe its peers itself.
 *
 * <p>A host is only marked unreachable if it has replied to a ping before. If ICMP is blocked, the
 * node therefore keeps its last known backends.
 */
public final class PeerProbingDataPlane implements DataPlane {
  private static final Logger LOG = LoggerFactory.getLogger(PeerProbingDataPlane.class);

  private final DataPlane delegate;
  private final UnaryOperator<Set<String>> ping;
  private NodeNetworks desiredNetworks = new NodeNetworks(0, 0, List.of());
  private Set<String> respondedHosts = Set.of();

  /**
   * The hosts included in the last probe. Used to avoid repeatedly pinging hosts that never reply.
   */
  private volatile Set<String> lastProbedHosts = Set.of();

  private Set<String> unreachableHosts = Set.of();

  /**
   * The most recent reconciliation. Each new reconciliation is chained to the previous one, so that
   * updates are applied in order.
   */
  private CompletionStage<?> lastReconcile = CompletableFuture.completedStage(null);

  /**
   * Creates the data plane.
   *
   * @param delegate the underlying data plane, which is closed when this one is closed
   * @param ping returns the reachable subset of the given hosts; may block
   */
  public PeerProbingDataPlane(DataPlane delegate, UnaryOperator<Set<String>> ping) {
    this.delegate = delegate;
    this.ping = ping;
  }

  @Override
  public synchronized CompletionStage<Drift> reconcile(NodeNetworks desired) {
    desiredNetworks = desired;
    return scheduleReconcile();
  }

  private synchronized CompletionStage<Drift> scheduleReconcile() {
    CompletionStage<Drift> done =
        lastReconcile
            .handle((_, _) -> true)
            .thenCompose(_ -> delegate.reconcile(drainUnreachable()));
    lastReconcile = done;
    return done;
  }

  /**
   * Probes the peer hosts. This method blocks, and should be called every few seconds.
   *
   * @param isDisconnected returns whether this node is disconnected from all managers; evaluated
   *     both before and after the probe
   */
  public void probePeers(BooleanSupplier isDisconnected) {
    boolean wasDisconnected = isDisconnected.getAsBoolean();
    Set<String> peerHosts = peerHosts();
    Set<String> known = respondedHosts(peerHosts);
    Set<String> targets = new HashSet<>(peerHosts);
    if (!wasDisconnected) {
      targets.removeAll(lastProbedHosts.equals(peerHosts) ? peerHosts : known);
    }
    lastProbedHosts = peerHosts;
    Set<String> reachable = targets.isEmpty() ? Set.of() : ping.apply(targets);
    if (Thread.currentThread().isInterrupted()) {
      // The probe was interrupted, so its results are incomplete.
      return;
    }
    Set<String> unreachable =
        new HashSet<>(wasDisconnected && isDisconnected.getAsBoolean() ? known : Set.of());
    unreachable.removeAll(reachable);
    known.addAll(reachable);
    recordProbeResult(known, unreachable);
  }

  private synchronized Set<String> respondedHosts(Set<String> peerHosts) {
    return respondedHosts.stream()
        .filter(peerHosts::contains)
        .collect(Collectors.toCollection(HashSet::new));
  }

  private synchronized void recordProbeResult(Set<String> known, Set<String> unreachable) {
    respondedHosts = known;
    if (unreachable.equals(unreachableHosts)) {
      return;
    }
    unreachableHosts = unreachable;
    if (unreachable.isEmpty()) {
      LOG.info("all peers are reachable again");
    } else {
      LOG.warn(
          "not connected to a manager; no longer sending new connections to unreachable hosts: {}",
          unreachable);
    }
    scheduleReconcile()
        .exceptionally(failure -> {
          // The agent's next reconciliation retries and reports the failure.
          LOG.debug("network reconciliation failed after a peer probe", failure);
          return new Drift(0, 0, 0);
        });
  }

  /** Returns the hosts that run tasks to which this node may send traffic. */
  private synchronized Set<String> peerHosts() {
    return desiredNetworks.overlays().stream()
        .flatMap(overlay -> {
          Set<Ipv4> tasks = tasks(overlay).map(Backend::address).collect(Collectors.toSet());
          return overlay.endpoints().stream().filter(it -> tasks.contains(it.address()));
        })
        .map(Endpoint::host)
        .collect(Collectors.toCollection(HashSet::new));
  }

  private static Stream<Backend> tasks(Overlay overlay) {
    return overlay.services().stream().flatMap(service -> service.tasks().stream());
  }

  private synchronized NodeNetworks drainUnreachable() {
    return unreachableHosts.isEmpty()
        ? desiredNetworks
        : new NodeNetworks(
            desiredNetworks.revision(),
            desiredNetworks.port(),
            desiredNetworks.overlays().stream().map(this::drainUnreachable).toList());
  }

  private Overlay drainUnreachable(Overlay overlay) {
    Set<Ipv4> unreachableAddresses =
        overlay.endpoints().stream()
            .filter(it -> unreachableHosts.contains(it.host()))
            .map(Endpoint::address)
            .collect(Collectors.toSet());
    return overlay.withServices(
        overlay.services().stream()
            .map(service ->
                service.withTasks(
                    service.tasks().stream()
                        .map(task ->
                            unreachableAddresses.contains(task.address()) ? toDraining(task) : task)
                        .toList()))
            .toList());
  }

  /**
   * Marks a backend as draining instead of removing it. Existing connections may still work even
   * though the host missed two pings.
   */
  private static Backend toDraining(Backend task) {
    return task.state() == Backend.State.SERVING
        ? new Backend(
            task.id(), task.name(), task.hostname(), task.address(), Backend.State.DRAINING, "")
        : task;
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
