package dev.skep.api.state.index;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.model.Network;
import dev.skep.api.model.Network.LoadBalancer;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceEndpoint;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.value.Ipv4;
import io.vavr.collection.HashMap;
import io.vavr.collection.HashSet;
import io.vavr.collection.Map;
import io.vavr.collection.Set;
import java.util.List;
import java.util.function.BiFunction;

/**
 * Tracks the allocated IP addresses of each network, and which networks need load balancer changes.
 * Networks are keyed by name, which is safe because a network cannot be deleted and recreated while
 * it is in use.
 *
 * @param networks the allocated addresses, by network name
 * @param outOfSync the networks for which a per-node load balancer must be allocated or released
 * @param nodes the IDs of all nodes, which are members of the ingress and attachable networks
 * @param attachable the names of the attachable networks, which span all nodes because a standalone
 *     container can attach on any node at any time
 */
@Withers
public record NetworkAllocations(
    Map<String, NetworkUsage> networks,
    Set<String> outOfSync,
    Set<Id> nodes,
    Set<String> attachable)
    implements NetworkAllocationsBuilder.With {
  static final NetworkAllocations EMPTY =
      new NetworkAllocations(HashMap.empty(), HashSet.empty(), HashSet.empty(), HashSet.empty());

  public NetworkUsage usage(String network) {
    return networks.getOrElse(network, NetworkUsage.NONE);
  }

  NetworkAllocations withNetwork(Network network) {
    return withMembers(network, true)
        .withLoadBalancers(network.meta().name(), List.of(), loadBalancers(network));
  }

  /** Adds all nodes to an attachable network, or removes them from it. */
  private NetworkAllocations withMembers(Network network, boolean join) {
    String name = network.meta().name();
    if (!network.allowsStandaloneContainers()) {
      return this;
    }
    NetworkUsage usage = usage(name);
    for (Id node : nodes) {
      usage = join ? usage.withTaskOn(node) : usage.withoutTaskOn(node);
    }
    return with(name, usage).withAttachable(join ? attachable.add(name) : attachable.remove(name));
  }

  NetworkAllocations withoutNetwork(Network network) {
    return withLoadBalancers(network.meta().name(), loadBalancers(network), List.of())
        .withMembers(network, false);
  }

  /**
   * Returns the index updated for a changed network. The update is incremental because a network
   * with many nodes has frequent small changes.
   */
  NetworkAllocations withNetwork(Network before, Network after) {
    return before.allowsStandaloneContainers() == after.allowsStandaloneContainers()
        ? withLoadBalancers(after.meta().name(), loadBalancers(before), loadBalancers(after))
        : withoutNetwork(before).withNetwork(after);
  }

  private static List<LoadBalancer> loadBalancers(Network network) {
    return network.status() == null ? List.of() : network.status().loadBalancers();
  }

  private NetworkAllocations withLoadBalancers(
      String name, List<LoadBalancer> before, List<LoadBalancer> after) {
    java.util.Set<LoadBalancer> removed = new java.util.HashSet<>(before);
    after.forEach(removed::remove);
    java.util.Set<LoadBalancer> added = new java.util.LinkedHashSet<>(after);
    before.forEach(added::remove);
    NetworkUsage usage = usage(name);
    for (LoadBalancer loadBalancer : removed) {
      usage = usage.withoutLoadBalancer(loadBalancer);
    }
    for (LoadBalancer loadBalancer : added) {
      usage = usage.withLoadBalancer(loadBalancer, attachable.contains(name));
    }
    return removed.isEmpty() && added.isEmpty() ? this : with(name, usage);
  }

  NetworkAllocations withNode(Node node) {
    return withNode(node, NetworkUsage::withTaskOn).withNodes(nodes.add(node.id()));
  }

  NetworkAllocations withoutNode(Node node) {
    return withNode(node, NetworkUsage::withoutTaskOn).withNodes(nodes.remove(node.id()));
  }

  private NetworkAllocations withNode(
      Node node, BiFunction<NetworkUsage, Id, NetworkUsage> nodeUpdate) {
    NetworkAllocations changed = this;
    for (String network : attachable.add(Network.INGRESS)) {
      changed = changed.with(network, nodeUpdate.apply(changed.usage(network), node.id()));
    }
    return changed;
  }

  /**
   * Reserves a service's virtual IP addresses, which stay reserved until the service is deleted.
   */
  NetworkAllocations withService(Service service) {
    return withVirtualAddresses(service.allocatedEndpoint(), NetworkUsage::with);
  }

  NetworkAllocations withoutService(Service service) {
    return withVirtualAddresses(service.allocatedEndpoint(), NetworkUsage::without);
  }

  private NetworkAllocations withVirtualAddresses(
      ServiceEndpoint endpoint, BiFunction<NetworkUsage, Ipv4, NetworkUsage> addressUpdate) {
    NetworkAllocations changed = this;
    for (ServiceEndpoint.VirtualAddress vip : endpoint.addresses()) {
      NetworkUsage usage = changed.usage(vip.network());
      changed = changed.with(vip.network(), addressUpdate.apply(usage, vip.address()));
    }
    return changed;
  }

  NetworkAllocations withVolume(Volume volume) {
    return withJoiningNode(volume, NetworkUsage::withTaskOn);
  }

  NetworkAllocations withoutVolume(Volume volume) {
    return withJoiningNode(volume, NetworkUsage::withoutTaskOn);
  }

  private NetworkAllocations withJoiningNode(
      Volume volume, BiFunction<NetworkUsage, Id, NetworkUsage> nodeUpdate) {
    NetworkAllocations changed = this;
    for (Id node : volume.joiningNode().stream().toList()) {
      for (String network : volume.networks()) {
        changed = changed.with(network, nodeUpdate.apply(changed.usage(network), node));
      }
    }
    return changed;
  }

  NetworkAllocations withTask(Task task, ServiceSpec spec) {
    return withTaskOn(task, spec, NetworkUsage::with, NetworkUsage::withTaskOn);
  }

  NetworkAllocations withoutTask(Task task, ServiceSpec spec) {
    return withTaskOn(task, spec, NetworkUsage::without, NetworkUsage::withoutTaskOn);
  }

  /**
   * Applies an address and node membership update for a task. Tasks without addresses are skipped
   * early, because most tasks in large clusters are not on an overlay network.
   */
  private NetworkAllocations withTaskOn(
      Task task,
      ServiceSpec spec,
      BiFunction<NetworkUsage, Ipv4, NetworkUsage> addressUpdate,
      BiFunction<NetworkUsage, Id, NetworkUsage> nodeUpdate) {
    if (!task.holdsAddresses()) {
      return this;
    }
    NetworkAllocations changed = this;
    List<String> names = spec.addressedNetworks();
    for (int i = 0; i < names.size(); i++) {
      NetworkUsage usage =
          addressUpdate.apply(changed.usage(names.get(i)), task.addresses().get(i));
      changed =
          changed.with(
              names.get(i), task.node() == null ? usage : nodeUpdate.apply(usage, task.node()));
    }
    return changed;
  }

  private NetworkAllocations with(String network, NetworkUsage usage) {
    Map<String, NetworkUsage> newNetworks =
        usage.equals(NetworkUsage.NONE) ? networks.remove(network) : networks.put(network, usage);
    Set<String> newOutOfSync =
        usage.isInSync() ? outOfSync.remove(network) : outOfSync.add(network);
    return withNetworks(newNetworks).withOutOfSync(newOutOfSync);
  }
}
