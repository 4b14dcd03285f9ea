package dev.skep.controllers.network;

import dev.skep.api.Id;
import dev.skep.api.engine.OverlayOptions;
import dev.skep.api.model.Network;
import dev.skep.api.model.NodeNetworkStatus.Attachment;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.index.NetworkUsage;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.StandaloneContainer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Collects the endpoints and services of one overlay network. Once complete, it holds the
 * configuration data shared by all nodes.
 */
final class OverlayPlan {
  private final Network network;
  private final Network.Status status;
  private final NetworkUsage usage;
  private final Map<Id, String> hosts;
  private final boolean encrypted;
  private final LineInterner interner;
  private final TreeMap<Ipv4, NodeAttachment> containers = new TreeMap<>();
  private final Map<Id, Network.LoadBalancer> loadBalancers = new HashMap<>();
  private final TreeMap<Ipv4, NodeEndpoint> endpointsByAddress = new TreeMap<>();
  private final TreeMap<Id, ServicePlan> plans = new TreeMap<>();
  private List<NodeEndpoint> endpoints = List.of();
  private List<NodeNetworks.Service> services = List.of();

  /** An address on the network and the node that hosts it. */
  private record NodeEndpoint(Id node, Endpoint endpoint) {}

  /** A standalone container and the node that hosts it. */
  private record NodeAttachment(Id node, Attachment attachment) {}

  /**
   * Creates a plan for one network.
   *
   * @param hosts the data path address of each node, where known
   * @param encryptAll whether the network is encrypted regardless of its options
   */
  OverlayPlan(
      Network network,
      Network.Status status,
      NetworkUsage usage,
      Map<Id, String> hosts,
      boolean encryptAll,
      LineInterner interner) {
    this.encrypted = encryptAll || network.spec().requestsEncryption();
    this.interner = interner;
    this.network = network;
    this.status = status;
    this.usage = usage;
    this.hosts = hosts;
    for (Network.LoadBalancer balancer : status.loadBalancers()) {
      loadBalancers.put(balancer.node(), balancer);
      addEndpoint(balancer.node(), balancer.address());
      if (balancer.standaloneBlock() != null) {
        // A standalone container needs the network before its node has reported it, so every
        // address in the block is announced in advance.
        balancer
            .standaloneBlock()
            .addresses()
            .forEach(address -> addEndpoint(balancer.node(), address));
      }
    }
  }

  private void addEndpoint(Id node, Ipv4 address) {
    @Nullable String host = hosts.get(node);
    if (host != null) {
      endpointsByAddress.put(
          address,
          new NodeEndpoint(
              node, interner.intern(new Endpoint(address, host, isLoadBalancer(node, address)))));
    }
  }

  private boolean isLoadBalancer(Id node, Ipv4 address) {
    Network.@Nullable LoadBalancer balancer = loadBalancers.get(node);
    return balancer != null && balancer.address().equals(address);
  }

  /**
   * Adds a standalone container after all tasks. It is ignored if its address is allocated to
   * anything other than its own node's block, so that it cannot take over other traffic.
   */
  void add(Id node, Attachment attachment) {
    Ipv4 address = attachment.address();
    boolean inOwnBlock =
        Optional.ofNullable(loadBalancers.get(node))
            .map(Network.LoadBalancer::standaloneBlock)
            .filter(block -> block.contains(address))
            .isPresent();
    boolean unallocated =
        !usage.isAllocated(address)
            && status.subnets().stream()
                .anyMatch(subnet ->
                    subnet.range().contains(address) && !subnet.gateway().equals(address));
    if (network.allowsStandaloneContainers()
        && (inOwnBlock || unallocated)
        && containers.putIfAbsent(address, new NodeAttachment(node, attachment)) == null) {
      addEndpoint(node, address);
    }
  }

  /**
   * Returns the plan of a service that is attached to the network or still has tasks on it,
   * creating the plan if necessary.
   */
  ServicePlan service(ClusterState state, Service service, ServiceSpec spec) {
    return plans.computeIfAbsent(service.id(), ignored -> new ServicePlan(state, service, spec));
  }

  /** Adds a task to a previously registered service. */
  void add(ServicePlan service, Task task, Id node, Backend backend) {
    addEndpoint(node, backend.address());
    service.add(task, backend);
  }

  /** Records a task that waits for a node, if its service is on the network. */
  void addPending(Task task) {
    Optional.ofNullable(plans.get(task.service())).ifPresent(plan -> plan.addPending(task));
  }

  /** Finalizes the overlay plan and discards intermediate data that nodes do not need. */
  void complete() {
    endpoints = List.copyOf(endpointsByAddress.values());
    services =
        plans.values().stream()
            .flatMap(plan -> plan.forNetwork(network.meta().name()).stream())
            .toList();
    endpointsByAddress.clear();
    plans.clear();
  }

  /**
   * Returns this network's configuration for a node, or empty if the node is not on the network or
   * has no load balancer address yet.
   */
  Optional<Overlay> forNode(Id node) {
    Network.@Nullable LoadBalancer balancer = loadBalancers.get(node);
    Network.Spec spec = network.spec();
    if (balancer == null || !usage.hasTasksOn(node)) {
      return Optional.empty();
    }
    List<Endpoint> remoteEndpoints = new ArrayList<>(endpoints.size());
    for (NodeEndpoint entry : endpoints) {
      if (!entry.node.equals(node)) {
        remoteEndpoints.add(entry.endpoint);
      }
    }
    return Optional.of(
        new Overlay(
            network.id(),
            network.meta().name(),
            status.vni(),
            status.subnets(),
            balancer.address(),
            spec.internal(),
            balancer.standaloneBlock(),
            // The MTU was validated when the network was created.
            Integer.parseInt(spec.options().getOrDefault(OverlayOptions.MTU, "0")),
            remoteEndpoints,
            services,
            encrypted,
            containers.values().stream()
                .map(entry ->
                    entry.node.equals(node)
                        ? entry.attachment
                        : entry.attachment.withOtherAddresses(List.of()))
                .map(StandaloneContainer::new)
                .toList()));
  }
}
