package dev.skep.net.overlay;

import dev.skep.net.DeviceNames;
import dev.skep.net.netlink.Conntrack;
import dev.skep.net.netlink.InterfaceAddresses;
import dev.skep.net.netlink.Ipvs;
import dev.skep.net.netlink.Ipvs.Destination;
import dev.skep.net.netlink.Ipvs.Service;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.netlink.Neighbors;
import dev.skep.net.netlink.Neighbors.FdbEntry;
import dev.skep.net.netlink.Neighbors.Neighbor;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.nftables.KernelTable;
import dev.skep.net.nftables.Nftables;
import dev.skep.net.nftables.TableCache;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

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
  private final TableCache rules;
  private final NetlinkSocket routeSocket = NetlinkSocket.open(Family.ROUTE);

  /**
   * Creates an instance for the calling thread's namespace.
   *
   * @param rules the cache of skep's nftables table in that namespace
   */
  LocalKernel(LoadBalancerNamespaces loadBalancers, Nftables nftables, TableCache rules) {
    this.loadBalancers = loadBalancers;
    this.nftables = nftables;
    this.rules = rules;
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

  NamespaceState readState(Collection<String> sysctls) {
    return new NamespaceState(
        routeSocket.query(Links.list()),
        routeSocket.query(InterfaceAddresses.list()),
        routeSocket.query(InterfaceAddresses.defaultGateways()),
        routeSocket.query(Neighbors.listFdbEntries()).stream()
            .collect(Collectors.groupingBy(FdbEntry::link, Collectors.toSet())),
        routeSocket.query(Neighbors.listPermanent()).stream()
            .collect(Collectors.groupingBy(Neighbor::link, Collectors.toSet())),
        readSysctls(sysctls),
        rules.read());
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

  /** Returns the rules in the DOCKER-USER chain, or empty if that chain does not exist. */
  Optional<List<KernelTable.Rule>> readDockerUserRules() {
    String tableAndChain = EngineFirewall.TABLE + " " + EngineFirewall.CHAIN;
    return parseDockerUserRules(nftables.run("list chains ip"))
        .flatMap(exists -> parseDockerUserRules(nftables.run("list chain ip " + tableAndChain)));
  }

  private static Optional<List<KernelTable.Rule>> parseDockerUserRules(String output) {
    return Optional.ofNullable(KernelTable.parse(output).get(EngineFirewall.TABLE))
        .flatMap(filter -> Optional.ofNullable(filter.chains().get(EngineFirewall.CHAIN)));
  }

  void run(KernelOperation operation) {
    switch (operation) {
      case KernelOperation.UpdateDevices devices -> routeSocket.run(devices.requests());
      case KernelOperation.UpdateNeighbors entries -> routeSocket.run(entries.requests());
      case KernelOperation.CreateLoadBalancer create -> create(create);
      case KernelOperation.RemoveLoadBalancer remove -> loadBalancers.remove(remove.vni());
      case KernelOperation.CreateIngress create -> create(create);
      case KernelOperation.SetSysctls sysctls -> sysctls.values().forEach(LocalKernel::writeSysctl);
      case KernelOperation.UpdateRules update -> rules.apply(update.edit(), update.desired());
      case KernelOperation.RemoveRules none -> rules.remove();
      case KernelOperation.UpdateEngineFirewall allow -> nftables.run(allow.edit().commands());
      case KernelOperation.UpdateIpvs services -> update(services);
      case KernelOperation.FlushConntrack flushConntrack -> flushConntrack(flushConntrack);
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

  private static void flushConntrack(KernelOperation.FlushConntrack flushConntrack) {
    try (NetlinkSocket socket = NetlinkSocket.open(Family.NETFILTER)) {
      int ignored = Conntrack.deleteByBackend(socket, flushConntrack.backends());
    }
  }

  @Override
  public void close() {
    routeSocket.close();
  }
}
