package dev.skep.net.overlay;

import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.Bridges;
import dev.skep.net.DataPlane;
import dev.skep.net.DataPlane.Drift;
import dev.skep.net.DeviceNames;
import dev.skep.net.ServiceConnectionCount;
import dev.skep.net.TunnelPath;
import dev.skep.net.netlink.KernelEvent;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.KernelMonitor;
import dev.skep.net.netlink.NamespaceDirectory;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.nftables.Nftables;
import dev.skep.net.overlay.Reconciler.Scope;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data plane that configures the node's networks in the kernel, on a dedicated thread. Calls
 * that arrive during a reconciliation are coalesced: only the latest state is applied, and all of
 * those calls complete with its result.
 *
 * <p>Requires root and the host's {@code nft} program.
 */
public final class KernelDataPlane implements DataPlane, Bridges {
  /** Delay between a kernel event and the repair, so that related events are handled together. */
  private static final Duration MIN_REPAIR_DELAY = Duration.ofMillis(20);

  /**
   * After a slow or failed repair, the next one waits longer, so that constant events cannot occupy
   * a CPU.
   */
  private static final Duration MAX_REPAIR_DELAY = Duration.ofMillis(500);

  private static final Logger LOG = LoggerFactory.getLogger(KernelDataPlane.class);

  private final NetworkNamespace node;
  private final Reconciler reconciler;
  private final ScheduledExecutorService executor =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("skep-data-plane").daemon().factory());
  private @Nullable KernelMonitor monitor;
  private volatile Runnable statusListener = () -> {};

  /** The scope of the scheduled repair, or null if none is scheduled. */
  private @Nullable Scope pendingRepair;

  private volatile long repairDelayNanos = MIN_REPAIR_DELAY.toNanos();

  /** The drift that was repaired after kernel events, which the next reconciliation reports. */
  private Drift unreported = new Drift(0, 0, 0);

  private boolean portChecked;
  private volatile boolean reconciled;
  private final NamespaceDirectory loadBalancerNamespaces;
  private @Nullable Request pending;

  /** The desired state of the most recent reconciliation, whether or not it succeeded. */
  private volatile NodeNetworks lastDesired = new NodeNetworks(0, 0, List.of());

  /** A pending reconciliation and the future that receives its result. */
  private record Request(NodeNetworks desired, CompletableFuture<Drift> result) {}

  /**
   * Creates a data plane. It makes no changes until {@link #reconcile} is called.
   *
   * @param node the namespace in which the Docker Engine creates its bridges
   * @param namespaces the directory for the load balancer namespaces. It must be on a tmpfs and
   *     must not be shared with another node. It must also survive a daemon exit, unlike a systemd
   *     {@code RuntimeDirectory}, because the load balancers keep running.
   * @param local the node's address for traffic between nodes
   * @param mode the mode detected by {@link NetworkSupport#loadBalancerMode}. Configuration left by
   *     another mode is converted, and existing connections are preserved where the kernel allows
   *     it.
   * @param nameServers returns the external DNS servers of containers
   */
  public KernelDataPlane(
      NetworkNamespace node,
      Path namespaces,
      InetAddress local,
      LoadBalancerMode mode,
      Supplier<List<Ipv4>> nameServers) {
    this(node, namespaces, local, mode, nameServers, new Nftables());
  }

  KernelDataPlane(
      NetworkNamespace node,
      Path namespaces,
      InetAddress local,
      LoadBalancerMode mode,
      Supplier<List<Ipv4>> nameServers,
      Nftables nftables) {
    this.node = node;
    this.loadBalancerNamespaces = new NamespaceDirectory(namespaces);
    this.reconciler =
        new Reconciler(node, loadBalancerNamespaces, local, mode, nameServers, nftables);
  }

  /**
   * Starts repairing external changes as soon as the kernel reports them. Call this method at most
   * once.
   *
   * @param onStatusChanged called when the {@link #status} or the MTU of the networks has changed;
   *     must not block
   */
  public synchronized void watch(Runnable onStatusChanged) {
    statusListener = onStatusChanged;
    try {
      monitor = new KernelMonitor(node, this::onEvent);
    } catch (KernelException e) {
      LOG.warn(
          "external changes to the networks are repaired only periodically: {}", e.getMessage());
    }
  }

  private void onEvent(KernelEvent event) {
    switch (event) {
      case KernelEvent.EntryChanged entry -> {
        if (reconciler.isDrift(entry)) {
          scheduleRepair(Scope.EVERYTHING);
        }
      }
      // A tunnel loses its neighbor entries when it goes down.
      case KernelEvent.LinkChanged link ->
          scheduleRepair(
              DeviceNames.parseVni(link.name()).isPresent() || link.name().equals(DeviceNames.VRRP)
                  ? Scope.EVERYTHING
                  : Scope.CONFIGURATION);
      case KernelEvent.ConfigChanged _ -> scheduleRepair(Scope.CONFIGURATION);
      case KernelEvent.Overflow _ -> scheduleRepair(Scope.EVERYTHING);
    }
  }

  private synchronized void scheduleRepair(Scope scope) {
    if (pendingRepair == null && !executor.isShutdown()) {
      executor.schedule(this::repair, repairDelayNanos, TimeUnit.NANOSECONDS);
    }
    pendingRepair = pendingRepair == Scope.EVERYTHING ? Scope.EVERYTHING : scope;
  }

  private synchronized Scope takePendingRepair() {
    Scope scope = Objects.requireNonNull(pendingRepair);
    pendingRepair = null;
    return scope;
  }

  private void repair() {
    Scope scope = takePendingRepair();
    if (lastDesired.revision() == 0 || executor.isShutdown()) {
      return;
    }
    long start = System.nanoTime();
    long delay;
    try {
      unreported = unreported.plus(apply(scope));
      delay = System.nanoTime() - start;
    } catch (RuntimeException e) {
      // The failure is part of the status, and the agent's next reconciliation retries it.
      LOG.debug("cannot repair the networks after a kernel event", e);
      // A failed attempt to create a device causes events itself.
      delay = 2 * repairDelayNanos;
    }
    repairDelayNanos = Math.clamp(delay, MIN_REPAIR_DELAY.toNanos(), MAX_REPAIR_DELAY.toNanos());
  }

  private Drift apply(Scope scope) {
    NodeNetworkStatus status = reconciler.status();
    Underlay underlay = reconciler.underlay();
    try {
      return reconciler.reconcile(lastDesired, scope);
    } finally {
      reconciled = true;
      if (!status.equals(reconciler.status()) || !underlay.equals(reconciler.underlay())) {
        statusListener.run();
      }
    }
  }

  /**
   * Returns the state of the host's networking, without attachments. This method is thread-safe.
   */
  public NodeNetworkStatus status() {
    return reconciler.status();
  }

  /**
   * Returns the {@link #status}, or empty before the first reconciliation, which finds the key and
   * the MTU that the previous process used. This method is thread-safe.
   */
  public Optional<NodeNetworkStatus> reconciledStatus() {
    return reconciled ? Optional.of(status()) : Optional.empty();
  }

  @Override
  public int mtu(Overlay overlay) {
    return reconciler.underlay().mtu(overlay);
  }

  @Override
  public void create(Overlay overlay) {
    try {
      CompletableFuture.runAsync(() -> reconciler.prepareBridge(overlay), executor).join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  /**
   * Returns the connection counts of this node's load balancers, by service and network. This
   * method is thread-safe, and blocks briefly while it queries the kernel for each network.
   */
  public List<ServiceConnectionCount> connectionCounts() {
    return ConnectionCounters.read(loadBalancerNamespaces, lastDesired.overlays());
  }

  /** Returns the paths to other nodes that are in use. This method is thread-safe. */
  public List<TunnelPath> tunnelPaths() {
    return reconciler.paths();
  }

  @Override
  public synchronized CompletionStage<Drift> reconcile(NodeNetworks desired) {
    if (executor.isShutdown()) {
      return CompletableFuture.failedStage(
          new IllegalStateException("the data plane has been closed"));
    }
    if (pending == null) {
      pending = new Request(desired, new CompletableFuture<>());
      executor.execute(this::reconcilePending);
    } else {
      pending = new Request(desired, pending.result());
    }
    return pending.result().minimalCompletionStage();
  }

  private synchronized Request takePending() {
    Request next = Objects.requireNonNull(pending);
    pending = null;
    return next;
  }

  private void reconcilePending() {
    Request next = takePending();
    // A request without a change is the agent's periodic check.
    boolean changed = !next.desired().overlays().equals(lastDesired.overlays());
    // The probes repeat the previous revision at any time, also while the engine creates a network.
    if (next.desired().revision() != lastDesired.revision()) {
      reconciler.releaseBridges();
    }
    lastDesired = next.desired();
    try {
      checkPort();
      Drift drift = apply(changed ? Scope.DESIRED_STATE : Scope.EVERYTHING).plus(unreported);
      unreported = new Drift(0, 0, 0);
      next.result().complete(drift);
    } catch (RuntimeException | Error e) {
      next.result().completeExceptionally(e);
    }
  }

  /** Checks the VXLAN port before skep uses it for the first time since the host started. */
  private void checkPort() {
    if (!portChecked && !(lastDesired.overlays().isEmpty() && lastDesired.peers().isEmpty())) {
      portChecked = true;
      if (loadBalancerNamespaces.names().stream()
          .map(loadBalancerNamespaces::find)
          .noneMatch(Optional::isPresent)) {
        NetworkSupport.checkPortConflict(node, lastDesired.port()).ifPresent(LOG::warn);
      }
    }
  }

  @Override
  public void close() {
    synchronized (this) {
      if (monitor != null) {
        monitor.close();
      }
      executor.shutdown();
    }
    executor.close();
  }
}
