package dev.skep.net.overlay;

import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.DataPlane.Drift;
import dev.skep.net.DeviceNames;
import dev.skep.net.TunnelPath;
import dev.skep.net.netlink.KernelEvent;
import dev.skep.net.netlink.NamespaceDirectory;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.netlink.Routes;
import dev.skep.net.nftables.Nftables;
import dev.skep.net.nftables.TableCache;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads the kernel state, plans changes and applies them until the kernel matches the desired
 * state. Not thread-safe, except for the methods that return results.
 */
final class Reconciler {
  /**
   * Maximum number of passes per reconciliation. A new network needs four: one to create its
   * bridge, one to create its other devices, one to configure them, and one to verify the result.
   * Reaching the limit means that another process keeps changing the configuration. Any remaining
   * work is left to the next reconciliation.
   */
  private static final int MAX_PASSES = 7;

  /** The parts of the kernel state that may have changed since the last reconciliation. */
  enum Scope {
    /** Only the desired state has changed. */
    DESIRED_STATE,
    /** Anything except the FDB and neighbor entries of the networks may have changed. */
    CONFIGURATION,
    /** Anything may have changed. */
    EVERYTHING
  }

  private final NetworkNamespace node;
  private final InetAddress local;
  private final LoadBalancerMode mode;
  private final Supplier<List<Ipv4>> nameServers;
  private final Nftables nftables;
  private final Map<String, TableCache> tables = new HashMap<>();
  private final LoadBalancerNamespaces loadBalancers;
  private final ProbeNetwork probes;
  private final EncryptedNetwork encryption;

  /** The VNIs of the bridges that were created for networks that are not desired yet. */
  private final Set<Integer> preparedBridges = new HashSet<>();

  /** The networks of the last pass. Their unchanged parts are reused; see {@link Segment#of}. */
  private volatile List<Segment> segments = List.of();

  /** Whether the last pass applied {@link #segments} completely. */
  private boolean inSync;

  private List<Member> members = List.of();
  private boolean vrrp;
  private List<Routes.Route> routes = List.of();
  private Set<Integer> peerDevices = Set.of();
  private HostFirewall firewall = new HostFirewall(List.of(), Set.of(), false);
  private long firewallGeneration = -1;
  private final EngineRulesMarker engineRules;
  private Optional<Condition> engineRulesLost = Optional.empty();
  private volatile Underlay underlay;
  private volatile List<TunnelPath> paths = List.of();
  private volatile NodeNetworkStatus status;

  Reconciler(
      NetworkNamespace node,
      NamespaceDirectory namespaces,
      InetAddress local,
      LoadBalancerMode mode,
      Supplier<List<Ipv4>> nameServers,
      Nftables nftables) {
    this.nftables = nftables;
    this.node = node;
    this.loadBalancers = new LoadBalancerNamespaces(namespaces);
    this.engineRules = new EngineRulesMarker(namespaces.path().resolve("engine-rules"));
    this.local = local;
    this.mode = mode;
    this.nameServers = nameServers;
    this.probes = new ProbeNetwork(namespaces, () -> open(new HashMap<>()));
    this.encryption = new EncryptedNetwork(namespaces, () -> open(new HashMap<>()));
    HostStatus host =
        node.call(() -> {
          try (LocalKernel kernel = open(tables)) {
            return new HostStatus(
                kernel.readState(List.of(), false, Optional.empty()),
                kernel.readRoutes(),
                nameServers.get());
          }
        });
    this.underlay = Underlay.of(local, host.node(), Set.of(), List.of());
    this.status = status(host, List.of());
  }

  private LocalKernel open(Map<String, TableCache> caches) {
    return new LocalKernel(loadBalancers, nftables, caches);
  }

  Underlay underlay() {
    return underlay;
  }

  List<TunnelPath> paths() {
    return paths;
  }

  NodeNetworkStatus status() {
    return status;
  }

  /** Returns whether a change to a tunnel entry contradicts the desired state. */
  boolean isDrift(KernelEvent.EntryChanged change) {
    return segments.stream()
        .map(segment -> segment.remoteHosts().get(change.address()))
        .anyMatch(host -> host != null && !host.equals(change.host()));
  }

  /** Creates a network's bridge, which is kept until the next call to {@link #releaseBridges}. */
  void prepareBridge(Overlay overlay) {
    preparedBridges.add(overlay.vni());
    try (NetlinkSocket kernel = NetlinkSocket.open(node, Family.ROUTE)) {
      kernel.run(NodePlan.createBridge(overlay, underlay.mtu(overlay)));
    }
  }

  void releaseBridges() {
    preparedBridges.clear();
  }

  /**
   * Brings the kernel in sync with the desired networks.
   *
   * @throws PartialSyncException if some changes failed. All other changes have been applied.
   */
  Drift reconcile(NodeNetworks desired, Scope suspected) {
    Drift repaired = new Drift(0, 0, 0);
    for (int pass = 1; ; pass++) {
      boolean sameNetworks =
          tunnels(desired.overlays().stream())
              .equals(tunnels(segments.stream().map(Segment::overlay)));
      Scope scope =
          inSync
                  && sameNetworks
                  && desired.members().equals(members)
                  && VrrpNetwork.isNeeded(desired) == vrrp
              ? suspected
              : Scope.EVERYTHING;
      inSync = false;
      members = desired.members();
      vrrp = VrrpNetwork.isNeeded(desired);
      RepairReport report = new RepairReport();
      node.run(() -> runPass(desired, scope, report));
      repaired = repaired.plus(report.repaired());
      inSync = !report.needsAnotherPass() && !report.hasFailures();
      if (!report.needsAnotherPass() || pass == MAX_PASSES) {
        report.throwIfFailed();
        return repaired;
      }
    }
  }

  /** Returns whether each network is encrypted, by VNI. */
  private static Map<Integer, Boolean> tunnels(Stream<Overlay> overlays) {
    return overlays.collect(Collectors.toMap(Overlay::vni, Overlay::encrypted));
  }

  private void runPass(NodeNetworks desired, Scope scope, RepairReport report) {
    try (LocalKernel kernel = open(tables)) {
      NamespaceState actual =
          kernel.readState(sysctlsToRead(desired), scope == Scope.EVERYTHING, Optional.empty());
      if (scope != Scope.DESIRED_STATE) {
        routes = kernel.readRoutes();
        peerDevices = kernel.readPeerDevices(desired.peers());
      }
      Map<Integer, Map<Ipv4, InetAddress>> applied =
          scope == Scope.EVERYTHING
              ? Map.of()
              : segments.stream().collect(Collectors.toMap(Segment::vni, Segment::remoteHosts));
      underlay = Underlay.of(local, actual, peerDevices, desired.peers());
      segments = Segment.of(desired, underlay, mode, segments);
      NodePlan plan =
          new NodePlan(
              actual,
              loadBalancers.listVnis(),
              LocalKernel.readContainerPorts(actual.links()),
              applied);
      HostStatus host = new HostStatus(actual, routes, nameServers.get());
      reconcileHost(kernel, desired, scope, plan, host, report);
      segments.forEach(segment -> reconcileLoadBalancer(segment, scope, report));
      // The load balancers no longer send traffic to these addresses.
      segments.forEach(
          segment -> report.attempt(segment, kernel, () -> plan.staleEntryRemovals(segment)));
      if (!report.needsAnotherPass() || report.hasFailures()) {
        status = status(host, report.conditions());
      }
    }
  }

  /** Installs the filters first, so that no device exists without them. */
  private void reconcileHost(
      LocalKernel kernel,
      NodeNetworks desired,
      Scope scope,
      NodePlan plan,
      HostStatus host,
      RepairReport report) {
    FloatingDestinations floating =
        desired.floatingAddresses().isEmpty()
            ? FloatingDestinations.NONE
            : new FloatingDestinations(desired.floatingAddresses(), kernel.readHostAddresses());
    FirewallPlan rules =
        new FirewallPlan(desired, segments, plan.node(), floating, kernel::readTable);
    report.attempt(RepairReport.FIREWALL, kernel, rules::filter);
    report.attempt(RepairReport.FIREWALL, kernel, () -> rules.bridge(plan.containers()));
    report.attempt(
        "cleanup of removed networks",
        kernel,
        () -> plan.orphanRemovals(segments, preparedBridges));
    if (scope != Scope.DESIRED_STATE) {
      Set<String> devices =
          segments.stream()
              .flatMap(segment -> Stream.of(segment.bridge(), DeviceNames.ingress(segment.vni())))
              .collect(Collectors.toSet());
      report.attempt("routes", kernel, () -> plan.node().routeRepairs(routes, devices::contains));
      reconcilePaths(desired, report);
    }
    segments.forEach(segment -> report.attempt(segment, kernel, () -> plan.operations(segment)));
    report.attempt(RepairReport.FIREWALL, kernel, () -> rules.nat(host.nameServers()));
    report.attempt(RepairReport.FIREWALL, kernel, this::planHostFirewall);
    if (scope != Scope.DESIRED_STATE) {
      VrrpNetwork network = new VrrpNetwork(desired, underlay, plan.node(), routes);
      report.attempt(
          "tunnel for floating addresses",
          kernel,
          () -> network.operations(scope == Scope.EVERYTHING));
    }
  }

  private void reconcilePaths(NodeNetworks desired, RepairReport report) {
    List<TunnelPath> found = new ArrayList<>();
    // If all networks are encrypted, only VRRP needs an open VXLAN port.
    boolean usesVxlanPort =
        vrrp
            || segments.isEmpty()
            || segments.stream().anyMatch(segment -> !segment.overlay().encrypted());
    try {
      probes.reconcile(desired, underlay, report).filter(_ -> usesVxlanPort).ifPresent(found::add);
    } catch (RuntimeException e) {
      report.recordFailure("tunnel to other nodes", e);
    }
    try {
      encryption.reconcile(desired, underlay, report).ifPresent(found::add);
    } catch (RuntimeException e) {
      segments.stream()
          .filter(segment -> segment.overlay().encrypted())
          .forEach(segment -> report.recordFailure(segment, e));
    }
    paths = List.copyOf(found);
  }

  private List<KernelOperation> planHostFirewall() {
    long generation = TableCache.currentGeneration();
    if (generation < 0 || generation != firewallGeneration) {
      firewall = HostFirewall.read(nftables::run);
      firewallGeneration = generation;
    }
    engineRulesLost = engineRules.check(firewall);
    List<String> commands = firewall.commands(!segments.isEmpty(), vrrp);
    return commands.isEmpty()
        ? List.of()
        : List.of(new KernelOperation.UpdateHostFirewall(commands));
  }

  private NodeNetworkStatus status(HostStatus host, List<Condition> failures) {
    List<Condition> conditions = new ArrayList<>(failures);
    engineRulesLost.ifPresent(conditions::add);
    conditions.addAll(host.conditions(segments));
    return new NodeNetworkStatus(
        underlay.hostMtu(),
        host.usedRanges(),
        encryption.supportError(),
        encryption.publicKey(),
        conditions,
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        false,
        List.of());
  }

  private static Set<String> sysctlsToRead(NodeNetworks desired) {
    return Stream.concat(
            Stream.of(HostStatus.IP_FORWARD),
            desired.overlays().stream()
                .map(overlay -> FirewallPlan.routeLocalnetSysctl(overlay.vni())))
        .collect(Collectors.toSet());
  }

  private void reconcileLoadBalancer(Segment segment, Scope scope, RepairReport report) {
    try {
      loadBalancers
          .find(segment.vni())
          .ifPresent(loadBalancer ->
              loadBalancer
                  .namespace()
                  .run(() -> {
                    try (LocalKernel kernel = open(loadBalancer.tables())) {
                      report.attempt(
                          segment, kernel, () -> planLoadBalancer(kernel, segment, scope));
                    }
                  }));
    } catch (RuntimeException e) {
      // This can happen when the process runs out of file descriptors. Continue with the other
      // networks.
      report.recordFailure(segment, e);
    }
  }

  private List<KernelOperation> planLoadBalancer(LocalKernel kernel, Segment segment, Scope scope) {
    Optional<IpvsPlan.IpvsState> ipvs = kernel.ipvs(mode);
    NamespaceState actual =
        kernel.readState(
            LoadBalancerPlan.SYSCTLS.keySet(), false, kernel.readTable(LoadBalancerRules.TABLE));
    List<KernelOperation> routeRepairs =
        scope == Scope.DESIRED_STATE
            ? List.of()
            : actual.routeRepairs(kernel.readRoutes(), name -> !name.equals("lo"));
    return Stream.concat(
            routeRepairs.stream(),
            new LoadBalancerPlan(actual, ipvs, segment).operations().stream())
        .toList();
  }
}
