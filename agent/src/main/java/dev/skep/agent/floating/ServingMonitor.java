package dev.skep.agent.floating;

import dev.skep.agent.floating.CheckState.Result;
import dev.skep.agent.floating.ReadinessRules.NodeState;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ProxyService;
import dev.skep.api.util.Futures;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.AssignedAddress;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.PartialSyncException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks whether the node's data plane and proxy serve external clients. Thread-safe. */
final class ServingMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(ServingMonitor.class);

  private final ServingChecks checks;
  private final Timing timing;
  private final Runnable onChanged;
  private @Nullable NodeNetworks assigned;

  /** The networks in the kernel, or null while they are those of the previous process. */
  private @Nullable NodeNetworks applied;

  private CheckState dataPlane = CheckState.INITIAL;
  private long syncedAtNanos = System.nanoTime();
  private CheckState proxy = CheckState.INITIAL;

  /** When the cluster last had no proxy, or empty if this node's proxy has served since. */
  private OptionalLong noProxyAtNanos = OptionalLong.empty();

  ServingMonitor(ServingChecks checks, Timing timing, Runnable onChanged) {
    this.checks = checks;
    this.timing = timing;
    this.onChanged = onChanged;
  }

  synchronized void onAssigned(NodeNetworks networks) {
    if (assigned != null && proxyService(assigned).findAny().isEmpty()) {
      noProxyAtNanos = OptionalLong.of(System.nanoTime());
    }
    assigned = networks;
  }

  /** Records a reconciliation. The failure of an application's network affects no address. */
  synchronized void onReconciled(NodeNetworks networks, @Nullable Throwable failure) {
    boolean synced =
        failure == null
            || (Futures.unwrap(failure) instanceof PartialSyncException partial
                && !partial.failedNetworks().isEmpty()
                && ingress(networks)
                    .map(Overlay::id)
                    .noneMatch(partial.failedNetworks()::containsKey));
    // The agent omits the networks that the engine has rejected.
    boolean omitted = assigned != null && ingress(networks).count() < ingress(assigned).count();
    dataPlane = dataPlane.next(synced && !omitted);
    if (synced) {
      syncedAtNanos = System.nanoTime();
    }
    applied = networks;
  }

  /** Returns whether the kernel still lacks the transport for an address's advertisements. */
  synchronized boolean awaitsTransport(Id address) {
    return applied != null && !candidacies(applied).contains(address);
  }

  /** Returns whether an update removes the proxy or the transport that an address depends on. */
  synchronized boolean needsHandover(NodeNetworks update) {
    return (update.floatingAddresses().stream().anyMatch(AssignedAddress::needsProxy)
            && withdrawsProxy(update))
        || (applied != null && !candidacies(update).containsAll(candidacies(applied)));
  }

  private static List<Id> candidacies(NodeNetworks networks) {
    return networks.floatingAddresses().stream()
        .filter(it -> networks.self().map(Member::id).filter(it.candidates()::contains).isPresent())
        .map(AssignedAddress::id)
        .toList();
  }

  /** Returns whether the kernel would reject the proxy's clients after an update. */
  private boolean withdrawsProxy(NodeNetworks update) {
    return forwardsToProxy() && servingProxies(update).isEmpty();
  }

  private boolean forwardsToProxy() {
    return applied == null || !servingProxies(applied).isEmpty();
  }

  /**
   * Returns the current observations.
   *
   * @param stopping whether the daemon is about to stop
   */
  synchronized NodeState state(boolean stopping, boolean hasLeader) {
    return new NodeState(
        checks.engine(),
        Timing.hasElapsed(timing.dataPlane(), syncedAtNanos) ? Result.FAILED : dataPlane.result(),
        proxyResult(),
        assigned != null && withdrawsProxy(assigned),
        stopping,
        hasLeader);
  }

  private Result proxyResult() {
    Result result = forwardsToProxy() && !hasPortConflict() ? proxy.result() : Result.FAILED;
    // The fastest node would otherwise take all addresses, and reset their connections.
    boolean starting =
        noProxyAtNanos.stream().anyMatch(at -> !Timing.hasElapsed(timing.firstProxy(), at));
    return starting && result == Result.FAILED ? Result.PENDING : result;
  }

  private boolean hasPortConflict() {
    return applied != null
        && proxyService(applied)
            .flatMap(service -> service.ports().stream())
            .map(port -> new Node.Port(port.protocol(), port.published()))
            .anyMatch(checks.conflictingPorts()::contains);
  }

  /** Probes the proxy until the thread is interrupted. */
  void probeProxy() {
    try {
      while (true) {
        try {
          Thread.sleep(recordProbe(checks.probeProxy(this::receivesClients)));
        } catch (RuntimeException e) {
          LOG.error("internal agent error while probing the proxy; will retry", e);
          Thread.sleep(timing.startup());
        }
      }
    } catch (InterruptedException e) {
      synchronized (this) {
        proxy = CheckState.INITIAL;
      }
    }
  }

  /** The cached networks can be outdated, so any proxy counts before the first reconciliation. */
  private synchronized boolean receivesClients(Id task) {
    return applied == null || servingProxies(applied).contains(task);
  }

  /** Returns the delay before the next probe. */
  private synchronized Duration recordProbe(boolean passed) {
    Result before = proxy.result();
    proxy = proxy.next(passed);
    if (passed) {
      noProxyAtNanos = OptionalLong.empty();
    }
    if (proxy.result() != before) {
      onChanged.run();
    }
    return proxy.isSuspect() ? timing.retry() : timing.interval();
  }

  /** Returns the local proxy tasks to which the kernel sends external clients. */
  private static List<Id> servingProxies(NodeNetworks networks) {
    Set<Ipv4> remote =
        ingress(networks)
            .flatMap(overlay -> overlay.endpoints().stream())
            .map(NodeNetworks.Endpoint::address)
            .collect(Collectors.toSet());
    return proxyService(networks)
        .flatMap(service -> service.tasks().stream())
        .filter(task -> task.state() == Backend.State.SERVING && !remote.contains(task.address()))
        .map(Backend::id)
        .toList();
  }

  private static Stream<NodeNetworks.Service> proxyService(NodeNetworks networks) {
    return ingress(networks)
        .flatMap(overlay -> overlay.services().stream())
        .filter(service -> ProxyService.isProxy(service.name()));
  }

  private static Stream<Overlay> ingress(NodeNetworks networks) {
    return networks.overlays().stream().filter(Overlay::isIngress);
  }
}
