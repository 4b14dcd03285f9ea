package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.net.DataPlane.Drift;
import dev.skep.net.netlink.Conntrack;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.NetlinkRequest;
import dev.skep.net.nftables.Table;
import dev.skep.net.nftables.TableEdit;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** A fully specified change to apply in a network namespace. */
sealed interface KernelOperation {
  /** Returns the drift counts to report when this operation is applied. */
  default Drift repairedDrift() {
    return switch (this) {
      case UpdateDevices devices -> new Drift(devices.requests().size(), 0, 0);
      case UpdateNeighbors entries -> new Drift(0, entries.requests().size(), 0);
      case CreateLoadBalancer _, RemoveLoadBalancer _, CreateIngress _, CreateEncryptedTunnel _ ->
          new Drift(1, 0, 0);
      case SetSysctls settings -> new Drift(settings.values().size(), 0, 0);
      // The filter tables change with the engine's containers and networks, which is not drift.
      case UpdateRules rules ->
          new Drift(
              0, 0, rules.desired().name().equals(NatRules.TABLE) ? rules.edit().differences() : 0);
      case RemoveRules _ -> new Drift(0, 0, 1);
      case UpdateHostFirewall firewall -> new Drift(0, 0, firewall.commands().size());
      case UpdateIpvs virtualServices -> new Drift(0, 0, virtualServices.requests().size());
      case FlushConntrack _, UpdateContainerPort _ -> new Drift(0, 0, 0);
    };
  }

  /** Changes devices, addresses and routes. */
  record UpdateDevices(List<NetlinkRequest> requests) implements KernelOperation {
    static UpdateDevices of(NetlinkRequest... requests) {
      return new UpdateDevices(List.of(requests));
    }
  }

  /** Changes the host end of a container's veth pair, which the engine may delete at any time. */
  record UpdateContainerPort(List<NetlinkRequest> requests) implements KernelOperation {}

  /** Creates a VXLAN device on the host whose socket is in the WireGuard namespace. */
  record CreateEncryptedTunnel(String name, Link.Tunnel tunnel, int mtu)
      implements KernelOperation {}

  /** Changes FDB and neighbor entries, in an order that avoids packet loss. */
  record UpdateNeighbors(List<NetlinkRequest> requests) implements KernelOperation {}

  /**
   * Creates a network's load balancer namespace and the veth pair that connects it to the bridge.
   *
   * @param bridge the index of the network's bridge
   * @param address the load balancer's IP address, from which its MAC address is derived
   */
  record CreateLoadBalancer(int vni, int mtu, int bridge, Ipv4 address)
      implements KernelOperation {}

  /** Removes a network's load balancer namespace. */
  record RemoveLoadBalancer(int vni) implements KernelOperation {}

  /** Creates the veth pair that connects the host to a network's load balancer. */
  record CreateIngress(int vni, int mtu) implements KernelOperation {}

  /** Writes sysctl values to files under {@code /proc/sys}. */
  record SetSysctls(Map<String, String> values) implements KernelOperation {}

  /** Updates one of skep's nftables tables to the desired state. */
  record UpdateRules(TableEdit edit, Table desired) implements KernelOperation {}

  /** Removes one of skep's nftables tables. */
  record RemoveRules(String table) implements KernelOperation {}

  /** Updates skep's rules in the chains of other programs, in one transaction. */
  record UpdateHostFirewall(List<String> commands) implements KernelOperation {}

  /** Updates the IPVS services of a load balancer. */
  record UpdateIpvs(List<NetlinkRequest> requests) implements KernelOperation {}

  /**
   * Deletes stale conntrack entries. A TCP client then sees its connection fail instead of hanging,
   * and the next datagram of a UDP client reaches a current backend.
   */
  record FlushConntrack(Predicate<Conntrack.Flow> isStale) implements KernelOperation {}
}
