package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.net.DeviceNames;
import dev.skep.net.netlink.Conntrack;
import dev.skep.net.netlink.Errno;
import dev.skep.net.netlink.HostAddress;
import dev.skep.net.netlink.InterfaceAddresses;
import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.Ipvs;
import dev.skep.net.netlink.Ipvs.Destination;
import dev.skep.net.netlink.Ipvs.Service;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.netlink.Neighbors;
import dev.skep.net.netlink.Neighbors.FdbEntry;
import dev.skep.net.netlink.Neighbors.Neighbor;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.netlink.Routes;
import dev.skep.net.nftables.KernelTable;
import dev.skep.net.nftables.Nftables;
import dev.skep.net.nftables.TableCache;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads kernel state and executes operations in one network namespace, which is that of the
 * creating thread. This class contains no planning logic.
 */
final class LocalKernel implements AutoCloseable {
  private static final Path SYSCTL_ROOT = Path.of("/proc/sys");

  /** This file exists while the IPVS module is loaded. */
  private static final Path IPVS_PROC_FILE = Path.of("/proc/thread-self/net/ip_vs");

  private final LoadBalancerNamespaces loadBalancers;
  private final Nftables nftables;
  private final Map<String, TableCache> tables;
  private final NetlinkSocket routeSocket = NetlinkSocket.open(Family.ROUTE);
  private @Nullable NetlinkSocket netfilterSocket;

  /**
   * Creates an instance for the calling thread's namespace.
   *
   * @param tables the caches of skep's nftables tables in that namespace, by table name; missing
   *     caches are added
   */
  LocalKernel(
      LoadBalancerNamespaces loadBalancers, Nftables nftables, Map<String, TableCache> tables) {
    this.loadBalancers = loadBalancers;
    this.nftables = nftables;
    this.tables = tables;
  }

  /**
   * Reads the IPVS state of a load balancer namespace. Returns empty if IPVS is neither loaded nor
   * needed. Loading IPVS adds sysctls, so call this method before reading them.
   */
  Optional<IpvsPlan.IpvsState> ipvs(LoadBalancerMode mode) {
    return mode == LoadBalancerMode.IPVS || Files.exists(IPVS_PROC_FILE)
        ? Optional.of(ipvs())
        : Optional.empty();
  }

  private static IpvsPlan.IpvsState ipvs() {
    try (NetlinkSocket kernel = NetlinkSocket.open(Family.GENERIC)) {
      Ipvs ipvs = Ipvs.of(kernel);
      Map<Service, Map<Destination, Integer>> services = new HashMap<>();
      for (Service service : kernel.query(ipvs.services())) {
        Map<Destination, Integer> destinations = new HashMap<>();
        kernel
            .query(ipvs.destinations(service))
            .forEach(entry -> destinations.put(entry.getKey(), entry.getValue()));
        services.put(service, destinations);
      }
      return new IpvsPlan.IpvsState(ipvs, kernel.query(ipvs.timeouts()).getFirst(), services);
    }
  }

  /**
   * Reads the state of the namespace.
   *
   * @param entries whether to read the FDB and neighbor entries, which is slow for large networks
   * @param rules the load balancer's table, if the caller needs it
   */
  NamespaceState readState(
      Collection<String> sysctls, boolean entries, Optional<KernelTable> rules) {
    return new NamespaceState(
        routeSocket.query(Links.list()),
        routeSocket.query(InterfaceAddresses.list()),
        routeSocket.query(InterfaceAddresses.defaultGateways()),
        entries
            ? routeSocket.query(Neighbors.listFdbEntries()).stream()
                .collect(Collectors.groupingBy(FdbEntry::link, Collectors.toSet()))
            : Map.of(),
        entries
            ? routeSocket.query(Neighbors.listPermanent()).stream()
                .collect(Collectors.groupingBy(Neighbor::link, Collectors.toSet()))
            : Map.of(),
        readSysctls(sysctls),
        rules);
  }

  /** Returns one of skep's nftables tables, or empty if it does not exist. */
  Optional<KernelTable> readTable(String name) {
    return table(name).read();
  }

  private TableCache table(String name) {
    return tables.computeIfAbsent(name, _ -> new TableCache(nftables, name));
  }

  List<Routes.Route> readRoutes() {
    return routeSocket.query(Routes.list());
  }

  List<HostAddress> readHostAddresses() {
    return HostAddress.readAll(routeSocket);
  }

  /** Returns the indexes of the devices through which the given nodes are reached. */
  Set<Integer> readPeerDevices(List<Member> peers) {
    Set<Integer> devices = new HashSet<>();
    for (Member peer : peers) {
      try {
        Underlay.parse(peer.host())
            .ifPresent(host -> devices.addAll(routeSocket.query(Routes.deviceFor(host))));
      } catch (KernelException e) {
        // There is no route to this node, which the probes report.
      }
    }
    return devices;
  }

  /** Returns the container ports that are attached to one of skep's bridges or to no bridge. */
  static List<ContainerPort> readContainerPorts(List<Link> links) {
    Set<Integer> masters = new HashSet<>(Set.of(0));
    links.stream()
        .filter(link -> DeviceNames.parseBridgeVni(link.name()).isPresent())
        .forEach(link -> masters.add(link.index()));
    try (NetlinkSocket socket = NetlinkSocket.open(Family.ROUTE)) {
      return links.stream()
          .filter(link -> link.kind().equals("veth") && !link.name().startsWith(DeviceNames.PREFIX))
          .filter(link -> masters.contains(link.master()))
          .map(link -> new ContainerPort(link, readPeerAddresses(socket, link.peer())))
          .toList();
    }
  }

  private static List<Ipv4> readPeerAddresses(NetlinkSocket socket, Link.@Nullable Peer peer) {
    if (peer == null) {
      return List.of();
    }
    try {
      socket.enableStrictChecks();
      return socket.query(InterfaceAddresses.list(peer.namespace())).stream()
          .filter(address -> address.link() == peer.index())
          .map(InterfaceAddress::address)
          .toList();
    } catch (KernelException e) {
      // The container has just been removed, or the kernel is older than 4.20.
      return List.of();
    }
  }

  private static Map<String, String> readSysctls(Collection<String> sysctls) {
    Map<String, String> values = new HashMap<>();
    for (String setting : sysctls) {
      Path file = SYSCTL_ROOT.resolve(setting);
      try {
        if (Files.exists(file)) {
          values.put(setting, Files.readString(file).strip());
        }
      } catch (IOException e) {
        throw new UncheckedIOException("cannot read " + file, e);
      }
    }
    return values;
  }

  void run(KernelOperation operation) {
    switch (operation) {
      case KernelOperation.UpdateDevices devices -> routeSocket.run(devices.requests());
      case KernelOperation.UpdateNeighbors entries -> routeSocket.run(entries.requests());
      case KernelOperation.CreateLoadBalancer create -> create(create);
      case KernelOperation.RemoveLoadBalancer remove -> loadBalancers.remove(remove.vni());
      case KernelOperation.CreateIngress create -> create(create);
      case KernelOperation.SetSysctls sysctls -> sysctls.values().forEach(LocalKernel::writeSysctl);
      case KernelOperation.UpdateContainerPort port -> update(port);
      case KernelOperation.CreateEncryptedTunnel create -> create(create);
      case KernelOperation.UpdateRules update ->
          table(update.desired().name()).apply(update.edit(), update.desired(), netfilter());
      case KernelOperation.RemoveRules remove -> table(remove.table()).remove();
      case KernelOperation.UpdateHostFirewall update ->
          nftables.run(String.join("\n", update.commands()));
      case KernelOperation.UpdateIpvs services -> update(services);
      case KernelOperation.FlushConntrack flush -> Conntrack.deleteIf(netfilter(), flush.isStale());
    }
  }

  private void update(KernelOperation.UpdateContainerPort port) {
    try {
      routeSocket.run(port.requests());
    } catch (KernelException e) {
      if (e.errno() != Errno.ENODEV) {
        throw e;
      }
    }
  }

  private void create(KernelOperation.CreateEncryptedTunnel operation) {
    try (NetworkNamespace.Handle host = NetworkNamespace.OF_THREAD.open();
        NetlinkSocket socket =
            NetlinkSocket.open(loadBalancers.wireGuardNamespace(), Family.ROUTE)) {
      socket.run(Links.createVxlan(operation.name(), operation.tunnel(), operation.mtu(), host));
    }
  }

  private void create(KernelOperation.CreateLoadBalancer operation) {
    NetworkNamespace target = loadBalancers.create(operation.vni());
    try (NetworkNamespace.Handle handle = target.open()) {
      MacAddress macAddress = MacAddress.of(operation.address());
      routeSocket.run(
          Links.createVethPair(
              DeviceNames.loadBalancer(operation.vni()),
              operation.mtu(),
              operation.bridge(),
              new Links.VethPeer(LoadBalancerPlan.OVERLAY_DEVICE, macAddress, handle)));
    } catch (RuntimeException e) {
      loadBalancers.remove(operation.vni());
      throw e;
    }
  }

  private void create(KernelOperation.CreateIngress operation) {
    loadBalancers
        .find(operation.vni())
        .ifPresent(target -> {
          try (NetworkNamespace.Handle handle = target.namespace().open()) {
            routeSocket.run(
                Links.createVethPair(
                    DeviceNames.ingress(operation.vni()),
                    operation.mtu(),
                    0,
                    new Links.VethPeer(LoadBalancerPlan.INGRESS_DEVICE, null, handle)));
          }
        });
  }

  private static void writeSysctl(String setting, String value) {
    Path file = SYSCTL_ROOT.resolve(setting);
    try {
      Files.writeString(file, value);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot set " + file + " to " + value, e);
    }
  }

  private static void update(KernelOperation.UpdateIpvs services) {
    try (NetlinkSocket kernel = NetlinkSocket.open(Family.GENERIC)) {
      kernel.run(services.requests());
    }
  }

  private NetlinkSocket netfilter() {
    if (netfilterSocket == null) {
      netfilterSocket = NetlinkSocket.open(Family.NETFILTER);
    }
    return netfilterSocket;
  }

  @Override
  public void close() {
    routeSocket.close();
    if (netfilterSocket != null) {
      // After a transaction, closing waits until the kernel has freed the old elements.
      Thread.ofPlatform().name("skep-netlink-close").daemon().start(netfilterSocket::close);
    }
  }
}
