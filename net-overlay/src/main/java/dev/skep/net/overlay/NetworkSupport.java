package dev.skep.net.overlay;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Network;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.net.DeviceNames;
import dev.skep.net.netlink.Errno;
import dev.skep.net.netlink.Ipvs;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.NetlinkRequest;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.nftables.Nftables;
import dev.skep.net.nftables.NftablesException;
import dev.skep.net.nftables.TableEdit;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks whether a host supports cluster networking, and describes the effect of any missing
 * feature. The checks do not rely on version numbers. They perform the same operations as the data
 * plane, in a temporary namespace where possible.
 */
public final class NetworkSupport {
  private static final Path IP_FORWARD_SYSCTL = Path.of("/proc/sys/net/ipv4/ip_forward");
  private static final Path LEGACY_IPTABLES_NAMES =
      Path.of("/proc/thread-self/net/ip_tables_names");

  /** This file exists if the kernel was built with CONFIG_IP_VS_NFCT. */
  private static final Path IPVS_CONNTRACK_SYSCTL = Path.of("/proc/sys/net/ipv4/vs/conntrack");

  private static final int MTU = 1400;

  /**
   * The VNI used for feature probes. It is the highest valid VNI (24 bits, RFC 7348), so a cluster
   * allocates it last.
   */
  private static final int PROBE_VNI = (1 << 24) - 1;

  private NetworkSupport() {}

  /**
   * Returns whether this process is allowed to change the kernel's network configuration, which
   * normally requires root.
   */
  public static boolean isPermitted() {
    try {
      return NetworkNamespace.callInNewNamespace(() -> true);
    } catch (KernelException e) {
      return false;
    }
  }

  /**
   * Probes the features that the data plane needs.
   *
   * @param node the namespace in which the Docker Engine creates its bridges
   * @param loadBalancerMode the mode detected by {@link #loadBalancerMode}
   * @return a log message for each missing feature that states the problem, its effect and the fix;
   *     empty if networking is fully supported
   */
  public static List<String> findProblems(
      NetworkNamespace node, LoadBalancerMode loadBalancerMode) {
    try {
      return Stream.of(
              NetworkNamespace.callInNewNamespace(NetworkSupport::checkVxlan),
              NetworkNamespace.callInNewNamespace(() -> checkNftables(loadBalancerMode)),
              node.call(NetworkSupport::checkIpForwarding),
              node.call(NetworkSupport::checkLegacyIptables))
          .flatMap(Optional::stream)
          .toList();
    } catch (KernelException e) {
      return List.of(
          "Cluster networking is unavailable on this node: "
              + e.getMessage()
              + ". Run skepd as root.");
    }
  }

  /**
   * Detects the load balancer mode for this host. IPVS is selected if a virtual service can be
   * created and the kernel supports conntrack for IPVS connections.
   */
  public static LoadBalancerMode loadBalancerMode() {
    try {
      return NetworkNamespace.callInNewNamespace(() -> {
        try (NetlinkSocket kernel = NetlinkSocket.open(Family.GENERIC)) {
          kernel.run(Ipvs.of(kernel).add(Ipvs.Service.roundRobin(1)));
          return Files.exists(IPVS_CONNTRACK_SYSCTL)
              ? LoadBalancerMode.IPVS
              : LoadBalancerMode.NFTABLES;
        }
      });
    } catch (KernelException e) {
      return LoadBalancerMode.NFTABLES;
    }
  }

  private static Optional<String> checkVxlan() {
    try (NetlinkSocket kernel = NetlinkSocket.open(Family.ROUTE)) {
      kernel.run(NodePlan.createBridge(sampleOverlay(), MTU));
      kernel.run(createProbeVxlan(kernel, Cluster.Spec.DEFAULT_DATA_PATH_PORT));
      return Optional.empty();
    } catch (KernelException e) {
      return Optional.of(
          "Tasks cannot reach tasks on other nodes because the kernel cannot create VXLAN devices ("
              + e.getMessage()
              + "). Load the module with 'modprobe vxlan', or use a kernel with VXLAN support.");
    }
  }

  private static NetlinkRequest createProbeVxlan(NetlinkSocket kernel, int port) {
    int bridge =
        kernel.query(Links.list()).stream()
            .filter(link -> link.name().equals(DeviceNames.bridge(PROBE_VNI)))
            .mapToInt(Link::index)
            .findFirst()
            .orElse(0);
    return Links.createVxlan(
        DeviceNames.tunnel(PROBE_VNI), new Link.Tunnel(PROBE_VNI, null, port), MTU, bridge);
  }

  /** Tries to install the same nftables rules that the load balancer and the host use. */
  private static Optional<String> checkNftables(LoadBalancerMode loadBalancerMode) {
    NodeNetworks networks =
        new NodeNetworks(0, Cluster.Spec.DEFAULT_DATA_PATH_PORT, List.of(sampleOverlay()));
    List<Segment> segments =
        Segment.of(
            networks,
            new Underlay(InetAddress.getLoopbackAddress(), false, MTU, MTU),
            loadBalancerMode,
            List.of());
    try {
      String ignored =
          new Nftables()
              .run(
                  TableEdit.replaceCommands(segments.getFirst().rules())
                      + TableEdit.replaceCommands(
                          new NatRules(
                                  segments,
                                  List.of(),
                                  List.of(),
                                  List.of(),
                                  FloatingDestinations.NONE)
                              .toTable()));
      return Optional.empty();
    } catch (NftablesException | KernelException e) {
      return Optional.of(
          "Service virtual IPs and published ports are unavailable on this node: "
              + String.valueOf(e.getMessage()).lines().findFirst().orElse("")
              + ". If the kernel rejected the rules, check that the modules nf_tables,"
              + " nft_chain_nat, nft_numgen, nft_fib_ipv4, nft_reject_ipv4, nft_masq and nf_conntrack are"
              + " available.");
    }
  }

  private static Overlay sampleOverlay() {
    Cidr range = Cidr.parse("192.0.2.0/24");
    Ipv4 task = range.first().plus(9);
    Id id = new Id(0, 1);
    Service service =
        new Service(
            id,
            "example",
            List.of(),
            range.first().plus(2),
            List.of(new IngressPort(Protocol.TCP, 80, 80)),
            List.of(new Backend(id, "example", "", task, Backend.State.SERVING, "")));
    return new Overlay(
        id,
        "example",
        PROBE_VNI,
        List.of(Network.Subnet.of(range)),
        range.first().plus(3),
        false,
        null,
        0,
        List.of(),
        List.of(service),
        false,
        List.of());
  }

  /**
   * Checks whether other software uses the VXLAN UDP port, and returns a log message if so.
   *
   * <p>VXLAN devices with compatible settings can share a port, and Docker Swarm creates such
   * devices in its own namespaces. If the port is bound but a VXLAN device can still be created,
   * the port must be in use by VXLAN devices that skep does not manage.
   */
  public static Optional<String> checkPortConflict(NetworkNamespace node, int port) {
    return node.call(() -> checkPortConflict(port));
  }

  private static Optional<String> checkPortConflict(int port) {
    try (NetlinkSocket kernel = NetlinkSocket.open(Family.ROUTE)) {
      List<Link> links = kernel.query(Links.list());
      if (links.stream().anyMatch(link -> DeviceNames.parseVni(link.name()).isPresent())
          || isFree(port)) {
        return Optional.empty();
      }
      try {
        kernel.run(createProbeVxlan(kernel, port));
      } catch (KernelException e) {
        return Optional.of(
            ("Tasks cannot reach tasks on other nodes because another process is using UDP port"
                    + " %s%s. Find the process with `ss -lunp sport = %s` and stop it, or create the"
                    + " cluster with a different port (skep swarm init --data-path-port).")
                .formatted(
                    port, e.errno() == Errno.EADDRINUSE ? "" : " (" + e.getMessage() + ")", port));
      }
      kernel.query(Links.list()).stream()
          .filter(link -> link.name().equals(DeviceNames.tunnel(PROBE_VNI)))
          .forEach(link -> kernel.run(Links.delete(link)));
      return Optional.of(
          "Another swarm on this host, probably Docker Swarm, also uses UDP port "
              + port
              + ". Networks whose VNI is in use in that swarm cannot be created on this node. Leave"
              + " that swarm (docker swarm leave), or create the cluster with a different port"
              + " (skep swarm init --data-path-port).");
    }
  }

  private static boolean isFree(int port) {
    try (DatagramSocket _ = new DatagramSocket(port)) {
      return true;
    } catch (SocketException e) {
      return false;
    }
  }

  private static Optional<String> checkIpForwarding() {
    try {
      return Files.readString(IP_FORWARD_SYSCTL).strip().equals("0")
          ? Optional.of(
              "IP forwarding is disabled on this host, so published ports are reachable only from"
                  + " the node itself and tasks cannot reach external networks. The Docker Engine"
                  + " normally enables forwarding at startup. To enable it manually, run: sysctl -w"
                  + " net.ipv4.ip_forward=1.")
          : Optional.empty();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + IP_FORWARD_SYSCTL, e);
    }
  }

  /** Checks for iptables-legacy tables, which nftables can neither read nor change. */
  private static Optional<String> checkLegacyIptables() {
    try {
      boolean usesLegacyIptables =
          Files.exists(LEGACY_IPTABLES_NAMES)
              && Files.readAllLines(LEGACY_IPTABLES_NAMES).contains(HostFirewall.IPTABLES);
      return usesLegacyIptables
          ? Optional.of(
              "Published ports may be reachable only from the node itself because this host uses"
                  + " iptables-legacy, to which skep cannot add rules. Switch to iptables-nft"
                  + " (update-alternatives --set iptables /usr/sbin/iptables-nft) and reboot, or"
                  + " allow the traffic manually: run 'iptables-legacy -I FORWARD -i skep+ -j"
                  + " ACCEPT', then repeat the command with -o instead of -i.")
          : Optional.empty();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + LEGACY_IPTABLES_NAMES, e);
    }
  }
}
