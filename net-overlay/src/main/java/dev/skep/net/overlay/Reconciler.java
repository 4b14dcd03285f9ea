package dev.skep.net.overlay;

import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.DataPlane.Drift;
import dev.skep.net.PartialSyncException;
import dev.skep.net.netlink.InterfaceAddresses;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.NamespaceDirectory;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.nftables.Nftables;
import dev.skep.net.nftables.TableCache;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reads the kernel state, plans changes and applies them until the kernel matches the desired
 * state. Not thread-safe.
 */
final class Reconciler {
  /**
   * Maximum number of passes per reconciliation. A new network needs three: one to create its
   * devices, one to configure them, and one to verify the result. Reaching the limit means that
   * another process keeps changing the configuration. Any remaining work is left to the next
   * reconciliation.
   */
  private static final int MAX_PASSES = 6;

  private final NetworkNamespace node;
  private final InetAddress local;
  private final LoadBalancerMode mode;
  private final Nftables nftables = new Nftables();
  private final TableCache rules = new TableCache(nftables, LoadBalancerRules.TABLE);
  private final LoadBalancerNamespaces loadBalancers;

  /**
   * The desired network configurations from the previous pass, cached so that unchanged parts can
   * be reused. See {@link Segment#of}.
   */
  private List<Segment> previousSegments = List.of();

  Reconciler(
      NetworkNamespace node,
      NamespaceDirectory loadBalancers,
      InetAddress local,
      LoadBalancerMode mode) {
    this.node = node;
    this.loadBalancers = new LoadBalancerNamespaces(loadBalancers, nftables);
    this.local = local;
    this.mode = mode;
  }

  /** Returns the MTU of a network on this node, in bytes. */
  int mtu(Overlay overlay) {
    try (NetlinkSocket routes = NetlinkSocket.open(node, Family.ROUTE)) {
      Underlay underlay =
          Underlay.of(local, routes.query(Links.list()), routes.query(InterfaceAddresses.list()));
      return Segment.mtu(overlay, underlay);
    }
  }

  /**
   * Brings the kernel in sync with the desired networks.
   *
   * @throws PartialSyncException if some changes failed. All other changes have been applied.
   */
  Drift reconcile(NodeNetworks desired) {
    Drift repaired = new Drift(0, 0, 0);
    for (int pass = 1; ; pass++) {
      RepairReport report = new RepairReport();
      DesiredHostState hostPass = node.call(() -> reconcileHost(desired, report));
      hostPass.segments.forEach(segment -> reconcileLoadBalancer(segment, report));
      removeStaleEntries(hostPass, report);
      repaired = repaired.plus(report.repaired());
      if (!report.needsAnotherPass() || pass == MAX_PASSES) {
        report.throwIfFailed();
        return repaired;
      }
    }
  }

  /** The desired network configurations and the host namespace plan for one reconciliation pass. */
  private record DesiredHostState(List<Segment> segments, NodePlan plan) {}

  private DesiredHostState reconcileHost(NodeNetworks desired, RepairReport report) {
    try (LocalKernel kernel = new LocalKernel(loadBalancers, nftables, rules)) {
      NamespaceState actual = kernel.readState(sysctlsToRead(desired));
      Underlay underlay = Underlay.of(local, actual.links(), actual.addresses());
      List<Segment> segments = Segment.of(desired, underlay, mode, previousSegments);
      previousSegments = segments;
      NodePlan plan = new NodePlan(actual, loadBalancers.listVnis());
      report.attempt("cleanup of removed networks", kernel, () -> plan.orphanRemovals(segments));
      for (Segment segment : segments) {
        report.attempt(segment, kernel, () -> plan.operations(segment));
      }
      report.attempt(
          "published ports",
          kernel,
          () -> IngressPlan.operations(actual, kernel.readDockerUserRules(), segments));
      return new DesiredHostState(segments, plan);
    }
  }

  private static Set<String> sysctlsToRead(NodeNetworks desired) {
    return desired.overlays().stream()
        .map(overlay -> IngressPlan.routeLocalnetSysctl(overlay.vni()))
        .collect(Collectors.toSet());
  }

  private void reconcileLoadBalancer(Segment segment, RepairReport report) {
    try {
      loadBalancers
          .find(segment.vni())
          .ifPresent(loadBalancer ->
              loadBalancer
                  .namespace()
                  .run(() -> {
                    try (LocalKernel kernel =
                        new LocalKernel(loadBalancers, nftables, loadBalancer.rules())) {
                      report.attempt(segment, kernel, () -> planLoadBalancer(kernel, segment));
                    }
                  }));
    } catch (RuntimeException e) {
      // This can happen when the process runs out of file descriptors. Continue with the other
      // networks.
      report.recordFailure(segment, e);
    }
  }

  private List<KernelOperation> planLoadBalancer(LocalKernel kernel, Segment segment) {
    Optional<IpvsPlan.IpvsState> ipvs = kernel.ipvs(mode);
    NamespaceState actual = kernel.readState(LoadBalancerPlan.SYSCTLS.keySet());
    return new LoadBalancerPlan(actual, ipvs, segment).operations();
  }

  /**
   * Removes stale FDB and neighbor entries. This runs last, after the load balancers have stopped
   * sending traffic to those addresses.
   */
  private void removeStaleEntries(DesiredHostState hostPass, RepairReport report) {
    node.run(() -> {
      try (LocalKernel kernel = new LocalKernel(loadBalancers, nftables, rules)) {
        for (Segment segment : hostPass.segments) {
          report.attempt(segment, kernel, () -> hostPass.plan.staleEntryRemovals(segment));
        }
      }
    });
  }
}
