package dev.skep.net.overlay;

import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.net.DataPlane;
import dev.skep.net.ServiceConnectionCount;
import dev.skep.net.TunnelPath;
import dev.skep.net.netlink.NamespaceDirectory;
import dev.skep.net.netlink.NetworkNamespace;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * The data plane that configures the node's networks in the kernel, on a dedicated thread. Calls
 * that arrive during a reconciliation are coalesced: only the latest state is applied, and all of
 * those calls complete with its result.
 *
 * <p>Requires root and the host's libnftables. This class does not create bridges. A network is
 * configured only after its bridge exists (see {@link dev.skep.net.DeviceNames#bridge}).
 */
public final class KernelDataPlane implements DataPlane {
  private final Reconciler reconciler;
  private final ExecutorService executor =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().name("skep-data-plane").daemon().factory());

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
   */
  public KernelDataPlane(
      NetworkNamespace node, Path namespaces, InetAddress local, LoadBalancerMode mode) {
    this.loadBalancerNamespaces = new NamespaceDirectory(namespaces);
    this.reconciler = new Reconciler(node, loadBalancerNamespaces, local, mode);
  }

  /**
   * Returns the MTU of a network in bytes. This is the configured value, or else the largest size
   * that the underlay can carry. The network's bridge must use the same MTU ({@code
   * com.docker.network.driver.mtu}), or large packets are dropped.
   */
  public int mtu(NodeNetworks.Overlay overlay) {
    return reconciler.mtu(overlay);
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
    return List.of();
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
    lastDesired = next.desired();
    try {
      next.result().complete(reconciler.reconcile(next.desired()));
    } catch (RuntimeException | Error e) {
      next.result().completeExceptionally(e);
    }
  }

  @Override
  public void close() {
    executor.close();
  }
}
