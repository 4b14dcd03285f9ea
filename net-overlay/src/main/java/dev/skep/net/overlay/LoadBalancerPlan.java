package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.net.DataPlane;
import dev.skep.net.netlink.InterfaceAddresses;
import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.netlink.NetlinkRequest;
import dev.skep.net.nftables.KernelTable;
import dev.skep.net.nftables.Table;
import dev.skep.net.nftables.Table.Chain;
import dev.skep.net.nftables.TableEdit;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Plans the changes needed in a network's load balancer namespace. */
final class LoadBalancerPlan {
  /** Name of the device that connects the load balancer to the overlay network. */
  static final String OVERLAY_DEVICE = "eth0";

  /** Name of the device that connects the load balancer to the host. */
  static final String INGRESS_DEVICE = "node0";

  /**
   * The devices to bring up. They are listed explicitly because some kernel modules add extra
   * devices to every namespace, and some of those cannot be brought up.
   */
  private static final Set<String> REQUIRED_DEVICES = Set.of("lo", OVERLAY_DEVICE, INGRESS_DEVICE);

  /**
   * The addresses of the host end and the load balancer end of the ingress link. They are
   * link-local (RFC 3927) so that they cannot conflict with user networks, and avoid the link-local
   * addresses that cloud providers use.
   */
  static final Ipv4 HOST_ADDRESS = DataPlane.LOAD_BALANCER_ADDRESS.plus(-1);

  static final Ipv4 LOAD_BALANCER_ADDRESS = DataPlane.LOAD_BALANCER_ADDRESS;
  static final int PREFIX_LENGTH = 30;

  /**
   * The sysctl settings for the load balancer namespace. They enable forwarding, disable ICMP
   * redirects, which would send clients directly to a task, and disable reverse path filtering so
   * that packets are accepted on both devices. TIME_WAIT is shortened because all clients share one
   * source address, so ports must be reusable quickly.
   *
   * <p>The IPVS settings enable conntrack so that nftables can apply SNAT, expire connections to
   * removed tasks instead of silently dropping their packets, and disable the unused rate estimator
   * thread. See Documentation/networking/ipvs-sysctl.rst in the kernel sources.
   */
  static final Map<String, String> SYSCTLS =
      Map.ofEntries(
          Map.entry("net/ipv4/ip_forward", "1"),
          Map.entry("net/ipv4/conf/all/send_redirects", "0"),
          Map.entry("net/ipv4/conf/" + OVERLAY_DEVICE + "/send_redirects", "0"),
          Map.entry("net/ipv4/conf/all/rp_filter", "0"),
          Map.entry("net/ipv4/conf/" + OVERLAY_DEVICE + "/rp_filter", "0"),
          Map.entry("net/netfilter/nf_conntrack_tcp_timeout_time_wait", "1"),
          Map.entry("net/ipv4/vs/conntrack", "1"),
          Map.entry("net/ipv4/vs/expire_nodest_conn", "1"),
          Map.entry("net/ipv4/vs/run_estimation", "0"));

  private final NamespaceState actualState;
  private final Optional<IpvsPlan> ipvsPlan;
  private final Segment desired;

  /**
   * Creates a plan from the current state of the namespace.
   *
   * @param ipvs the current IPVS state, or empty if IPVS is not available
   */
  LoadBalancerPlan(NamespaceState actualState, Optional<IpvsPlan.IpvsState> ipvs, Segment desired) {
    this.actualState = actualState;
    this.ipvsPlan =
        ipvs.map(actual -> new IpvsPlan(actual, desired.loadBalancerConfig().services()));
    this.desired = desired;
  }

  /**
   * Returns the operations in execution order. Devices come first, because IPVS rejects destination
   * addresses while all devices are down. Addresses come last, so that the rules for an address
   * exist before it receives traffic.
   */
  List<KernelOperation> operations() {
    MacAddress macAddress = MacAddress.of(desired.overlay().loadBalancer());
    Optional<Link> device =
        actualState.link(OVERLAY_DEVICE).filter(link -> macAddress.equals(link.macAddress()));
    if (device.isEmpty()) {
      // The next reconciliation pass detects the missing namespace and recreates it.
      return List.of(new KernelOperation.RemoveLoadBalancer(desired.vni()));
    }
    List<KernelOperation> operations = new ArrayList<>();
    List<NetlinkRequest> devices = new ArrayList<>();
    addDevices(devices, device.get());
    addRequests(operations, devices);
    addSysctls(operations, actualState, SYSCTLS);
    addLoadBalancing(operations);
    List<NetlinkRequest> addresses = new ArrayList<>();
    addAddresses(addresses, device.get());
    actualState.link(INGRESS_DEVICE).ifPresent(link -> addIngress(addresses, link));
    addRequests(operations, addresses);
    return operations;
  }

  /** Adds an operation for the given device requests, unless there are none. */
  static void addRequests(List<KernelOperation> operations, List<NetlinkRequest> requests) {
    if (!requests.isEmpty()) {
      operations.add(new KernelOperation.UpdateDevices(requests));
    }
  }

  /**
   * Adds an operation for the sysctl settings that differ from their desired values. Settings that
   * this kernel does not have are skipped.
   */
  static void addSysctls(
      List<KernelOperation> operations, NamespaceState actual, Map<String, String> desired) {
    Map<String, String> changed =
        desired.entrySet().stream()
            .filter(setting -> actual.sysctls().containsKey(setting.getKey()))
            .filter(setting -> !setting.getValue().equals(actual.sysctls().get(setting.getKey())))
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    if (!changed.isEmpty()) {
      operations.add(new KernelOperation.SetSysctls(changed));
    }
  }

  /**
   * Adds the operations that update load balancing. A backend is removed in three steps: it is
   * taken out of rotation, its conntrack entries are deleted, and it is removed from the backend
   * set. If the process is interrupted in between, the next pass still finds the backend in the set
   * and finishes the cleanup.
   */
  private void addLoadBalancing(List<KernelOperation> operations) {
    ipvsPlan.map(IpvsPlan::additions).ifPresent(requests -> addIpvsRequests(operations, requests));
    Table rules = desired.rules();
    Set<String> backends = rules.elements(LoadBalancerRules.BACKENDS);
    List<String> removedBackends =
        actualState.rules().stream()
            .flatMap(actual -> actual.elements(LoadBalancerRules.BACKENDS).stream())
            .filter(backend -> !backends.contains(backend))
            .toList();
    Set<String> allBackends = new LinkedHashSet<>(backends);
    allBackends.addAll(removedBackends);
    Table interimRules =
        rules.withReplacedSet(
            LoadBalancerRules.BACKENDS, LoadBalancerRules.backendSet(allBackends));
    addRules(operations, TableEdit.between(actualState.rules(), interimRules), interimRules);
    ipvsPlan.map(IpvsPlan::removals).ifPresent(requests -> addIpvsRequests(operations, requests));
    if (!removedBackends.isEmpty()) {
      Set<Ipv4> tasks =
          removedBackends.stream().map(LoadBalancerRules::task).collect(Collectors.toSet());
      operations.add(new KernelOperation.FlushConntrack(flow -> tasks.contains(flow.backend())));
      addRules(
          operations,
          TableEdit.deleting(rules, LoadBalancerRules.BACKENDS, removedBackends),
          rules);
    }
    Map<Integer, Integer> targets =
        actualState.rules().map(this::changedUdpTargets).orElse(Map.of());
    if (!targets.isEmpty()) {
      operations.add(flushOldTargets(targets));
    }
  }

  /**
   * Returns the targets of the UDP ports whose rule changes, by published port. IPVS mode has no
   * such rules. It expires the flows to an old target port itself.
   */
  private Map<Integer, Integer> changedUdpTargets(KernelTable actual) {
    return desired.overlay().services().stream()
        .flatMap(service -> PortGroup.of(service.ports()).stream())
        .filter(group -> {
          Chain chain = desired.rules().chains().get(group.chainName());
          return group.protocol() == Protocol.UDP
              && chain != null
              && !actual.hasRules(group.chainName(), chain);
        })
        .flatMap(group -> group.ports().stream())
        .collect(
            Collectors.toMap(IngressPort::published, IngressPort::target, (first, _) -> first));
  }

  private static KernelOperation flushOldTargets(Map<Integer, Integer> targets) {
    return new KernelOperation.FlushConntrack(flow ->
        flow.protocol() == LoadBalancerRules.protocolNumber(Protocol.UDP)
            && flow.destination().equals(LOAD_BALANCER_ADDRESS)
            && flow.backendPort() != targets.getOrDefault(flow.port(), flow.backendPort()));
  }

  private static void addIpvsRequests(
      List<KernelOperation> operations, List<NetlinkRequest> requests) {
    if (!requests.isEmpty()) {
      operations.add(new KernelOperation.UpdateIpvs(requests));
    }
  }

  /** Adds an operation for the nftables edit, unless the edit is empty. */
  static void addRules(List<KernelOperation> operations, TableEdit edit, Table desired) {
    if (edit.differences() > 0) {
      operations.add(new KernelOperation.UpdateRules(edit, desired));
    }
  }

  private void addDevices(List<NetlinkRequest> requests, Link device) {
    actualState.links().stream()
        .filter(link -> !link.up() && REQUIRED_DEVICES.contains(link.name()))
        .map(Links::setUp)
        .forEach(requests::add);
    Stream.concat(Stream.of(device), actualState.link(INGRESS_DEVICE).stream())
        .filter(link -> link.mtu() != desired.mtu())
        .forEach(link -> requests.add(Links.setMtu(link, desired.mtu())));
  }

  private void addAddresses(List<NetlinkRequest> requests, Link device) {
    Set<InterfaceAddress> addresses = desired.loadBalancerAddresses(device);
    Set<InterfaceAddress> actual = new LinkedHashSet<>(actualState.addresses(device));
    actual.stream()
        .filter(address -> !addresses.contains(address))
        .map(InterfaceAddresses::remove)
        .forEach(requests::add);
    addresses.stream()
        .filter(address -> !actual.contains(address))
        .map(InterfaceAddresses::add)
        .forEach(requests::add);
  }

  private void addIngress(List<NetlinkRequest> requests, Link device) {
    InterfaceAddress address =
        new InterfaceAddress(device.index(), LOAD_BALANCER_ADDRESS, PREFIX_LENGTH);
    if (!actualState.addresses(device).contains(address)) {
      requests.add(InterfaceAddresses.add(address));
    }
    if (!actualState.gateways().contains(HOST_ADDRESS)) {
      requests.add(InterfaceAddresses.setDefaultRoute(HOST_ADDRESS));
    }
  }
}
