package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.net.DataPlane.Drift;
import dev.skep.net.netlink.NetlinkRequest;
import dev.skep.net.nftables.Table;
import dev.skep.net.nftables.TableEdit;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A fully specified change to apply in a network namespace. */
sealed interface KernelOperation {
  /** Returns the drift counts to report when this operation is applied. */
  default Drift repairedDrift() {
    return switch (this) {
      case UpdateDevices devices -> new Drift(devices.requests().size(), 0, 0);
      case UpdateNeighbors entries -> new Drift(0, entries.requests().size(), 0);
      case CreateLoadBalancer _, RemoveLoadBalancer _, CreateIngress _ -> new Drift(1, 0, 0);
      case SetSysctls settings -> new Drift(settings.values().size(), 0, 0);
      case UpdateRules rules -> new Drift(0, 0, rules.edit().differences());
      case RemoveRules _ -> new Drift(0, 0, 1);
      case UpdateEngineFirewall firewall -> new Drift(0, 0, firewall.edit().differences());
      case UpdateIpvs virtualServices -> new Drift(0, 0, virtualServices.requests().size());
      case FlushConntrack _ -> new Drift(0, 0, 0);
    };
  }

  /** Changes devices, addresses and routes. */
  record UpdateDevices(List<NetlinkRequest> requests) implements KernelOperation {
    static UpdateDevices of(NetlinkRequest... requests) {
      return new UpdateDevices(List.of(requests));
    }
  }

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

  /** Updates skep's nftables table to the desired state. */
  record UpdateRules(TableEdit edit, Table desired) implements KernelOperation {}

  /** Removes skep's nftables table. */
  record RemoveRules() implements KernelOperation {}

  /** Updates the accept rules in the Docker Engine's DOCKER-USER chain. */
  record UpdateEngineFirewall(TableEdit edit) implements KernelOperation {}

  /** Updates the IPVS services of a load balancer. */
  record UpdateIpvs(List<NetlinkRequest> requests) implements KernelOperation {}

  /**
   * Deletes the conntrack entries of removed backends, so that their clients see the connection
   * fail instead of hanging.
   */
  record FlushConntrack(Set<Ipv4> backends) implements KernelOperation {}
}
