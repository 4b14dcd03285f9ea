package dev.skep.net.overlay;

import dev.skep.net.DeviceNames;
import dev.skep.net.nftables.KernelTable.Rule;
import dev.skep.net.nftables.Table;
import dev.skep.net.nftables.TableEdit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Plans the changes that make published ports reachable on the node's own addresses. */
final class IngressPlan {
  private IngressPlan() {}

  /**
   * Returns the sysctl that allows loopback (127.0.0.1) traffic to be routed to the load balancer
   * (see ip-sysctl).
   */
  static String routeLocalnetSysctl(int vni) {
    return "net/ipv4/conf/" + DeviceNames.ingress(vni) + "/route_localnet";
  }

  /**
   * Returns the operations for the host namespace.
   *
   * @param dockerUserRules the rules in the DOCKER-USER chain, or empty if that chain does not
   *     exist
   */
  static List<KernelOperation> operations(
      NamespaceState node, Optional<List<Rule>> dockerUserRules, Collection<Segment> segments) {
    Optional<Segment> published = segments.stream().filter(Segment::hasPublishedPorts).findFirst();
    if (published.filter(segment -> isIngressDeviceMissing(segment, node)).isPresent()) {
      // The ingress device is still being created, or the bridge does not exist yet.
      return List.of();
    }
    List<KernelOperation> operations = new ArrayList<>();
    published.ifPresent(segment ->
        LoadBalancerPlan.addSysctls(
            operations, node, Map.of(routeLocalnetSysctl(segment.vni()), "1")));
    addRules(operations, node, published.map(segment -> IngressRules.of(segment, segments)));
    List<String> devices =
        published.map(segment -> DeviceNames.ingress(segment.vni())).stream().toList();
    dockerUserRules
        .map(rules -> EngineFirewall.allowDevices(rules, devices))
        .filter(edit -> edit.differences() > 0)
        .map(KernelOperation.UpdateEngineFirewall::new)
        .ifPresent(operations::add);
    return operations;
  }

  private static boolean isIngressDeviceMissing(Segment segment, NamespaceState node) {
    return node.link(DeviceNames.ingress(segment.vni())).isEmpty();
  }

  private static void addRules(
      List<KernelOperation> operations, NamespaceState node, Optional<Table> desired) {
    if (desired.isPresent()) {
      TableEdit edit = TableEdit.between(node.rules(), desired.get());
      LoadBalancerPlan.addRules(operations, edit, desired.get());
    } else if (node.rules().isPresent()) {
      operations.add(new KernelOperation.RemoveRules());
    }
  }
}
