package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Network;
import dev.skep.api.model.Network.LoadBalancer;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceEndpoint;
import dev.skep.api.model.Task;
import dev.skep.api.state.index.NetworkUsage;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Applies the mutations that allocate addresses, VNIs, and ports. Each allocation has exactly one
 * owner and lasts as long as that owner exists. The {@code apply} methods return the reason to
 * reject the transaction, or null on success.
 */
record Allocations(StateDraft draft) {
  private static Network.Status statusOf(Network network) {
    return Objects.requireNonNull(network.status(), "network has no allocated addresses");
  }

  @Nullable String apply(Mutation.AllocateNetwork allocate) {
    Optional<Network> found =
        draft.findNetwork(allocate.network()).filter(network -> network.status() == null);
    if (found.isEmpty()) {
      return null;
    }
    Network network = found.get();
    String name = network.meta().name();
    List<Cidr> blocks = allocate.subnets().stream().map(Network.Subnet::range).toList();
    @Nullable String rejection =
        draft
            .networkIndex()
            .vnis()
            .get(allocate.vni())
            .map(other -> "network " + other + " already uses VNI " + allocate.vni())
            .getOrElse(() -> new UniquenessRules(draft).checkSubnets(name, blocks));
    if (rejection == null) {
      draft.replace(
          network,
          network.withStatus(new Network.Status(allocate.vni(), allocate.subnets(), List.of())));
      draft.setWaitReason(Kind.NETWORK, network.id(), null);
      recordLastAllocation(network, allocate);
    }
    return rejection;
  }

  /**
   * Records the latest subnet and VNI allocation in the cluster resource. The ingress network uses
   * a reserved subnet, so it does not affect which subnet is allocated next.
   */
  private void recordLastAllocation(Network network, Mutation.AllocateNetwork allocation) {
    boolean fromPool =
        network.spec().subnets().isEmpty() && !network.meta().name().equals(Network.INGRESS);
    draft
        .all(Kind.CLUSTER)
        .map(Cluster.class::cast)
        .toList()
        .forEach(cluster -> {
          Cluster.@Nullable NetworkAllocation before = cluster.lastAllocation();
          @Nullable Cidr subnet =
              fromPool
                  ? allocation.subnets().getLast().range()
                  : before == null ? null : before.subnet();
          draft.replace(
              cluster,
              cluster.withLastAllocation(new Cluster.NetworkAllocation(subnet, allocation.vni())));
        });
  }

  @Nullable String apply(Mutation.AllocateLoadBalancers allocate) {
    Optional<Network> found =
        draft.findNetwork(allocate.network()).filter(network -> network.status() != null);
    if (found.isEmpty()) {
      return null;
    }
    Network network = found.get();
    NetworkUsage usage = draft.allocations().usage(network.meta().name());
    Set<Id> freed = new HashSet<>(allocate.freed());
    freed.removeIf(usage::hasTasksOn);
    List<LoadBalancer> loadBalancers = new ArrayList<>(statusOf(network).loadBalancers());
    loadBalancers.removeIf(loadBalancer -> freed.contains(loadBalancer.node()));
    setLoadBalancers(network, loadBalancers);
    for (LoadBalancer loadBalancer : allocate.added()) {
      if (draft.findNode(loadBalancer.node()).isPresent()) {
        @Nullable String rejection = add(network.meta().name(), loadBalancers, loadBalancer);
        if (rejection != null) {
          return rejection;
        }
      }
    }
    setLoadBalancers(draft.findNetwork(network.id()).orElseThrow(), loadBalancers);
    clearWaitReasons(List.of(network.meta().name()));
    return null;
  }

  /**
   * Adds a node's load balancer. A node that already has one can still be given an address block
   * for standalone containers, or other retained blocks.
   */
  private @Nullable String add(
      String network, List<LoadBalancer> loadBalancers, LoadBalancer desired) {
    Optional<LoadBalancer> existing =
        loadBalancers.stream().filter(entry -> entry.node().equals(desired.node())).findFirst();
    @Nullable Cidr standaloneBlock = desired.standaloneBlock();
    if (existing
        .map(entry -> entry.withRetained(desired.retained()))
        .equals(Optional.of(desired))) {
      loadBalancers.replaceAll(entry -> entry.node().equals(desired.node()) ? desired : entry);
      return null;
    }
    if (existing.isPresent()
        && (standaloneBlock == null
            || !existing.get().equals(new LoadBalancer(desired.node(), desired.address(), null)))) {
      return null;
    }
    @Nullable String rejection =
        existing.isPresent() ? null : checkAddress(network, desired.address());
    if (rejection == null && standaloneBlock != null) {
      rejection = checkBlock(network, standaloneBlock);
    }
    if (rejection == null) {
      existing.ifPresent(loadBalancers::remove);
      loadBalancers.add(desired);
    }
    return rejection;
  }

  private void setLoadBalancers(Network network, List<LoadBalancer> loadBalancers) {
    Network.Status status = statusOf(network);
    Network.Status changed = status.withLoadBalancers(loadBalancers);
    if (!changed.equals(status)) {
      draft.replace(network, network.withStatus(changed));
    }
  }

  /**
   * Re-evaluates the wait reasons of all networks, because a removed node may have been the last
   * one without a load balancer.
   */
  void clearWaitReasons() {
    clearWaitReasons(
        draft
            .all(Kind.NETWORK)
            .filter(network -> draft.isWaiting(network.id()))
            .map(network -> network.meta().name())
            .toList());
  }

  /** Releases the load balancer addresses of a node that is being removed. */
  void releaseNode(Node node) {
    List<Network> networks =
        draft
            .all(Kind.NETWORK)
            .map(Network.class::cast)
            .filter(network -> network.status() != null)
            .toList();
    for (Network network : networks) {
      List<LoadBalancer> remaining = new ArrayList<>(statusOf(network).loadBalancers());
      remaining.removeIf(loadBalancer -> loadBalancer.node().equals(node.id()));
      setLoadBalancers(network, remaining);
    }
  }

  @Nullable String apply(Mutation.AllocateService allocate) {
    Optional<Service> found =
        draft
            .findService(allocate.service())
            .filter(service -> !service.isRemoving())
            .filter(service -> service.revision().equals(allocate.revision()));
    if (found.isEmpty() || found.get().allocatedEndpoint().equals(allocate.endpoint())) {
      return null;
    }
    Service service = found.get();
    ServiceEndpoint endpoint = allocate.endpoint();
    for (ServiceEndpoint.VirtualAddress vip : endpoint.addresses()) {
      boolean alreadyOwned =
          service
              .allocatedEndpoint()
              .findAddress(vip.network())
              .filter(vip.address()::equals)
              .isPresent();
      @Nullable String rejection = alreadyOwned ? null : checkAddress(vip.network(), vip.address());
      if (rejection != null) {
        return rejection;
      }
    }
    Service changed = service.withEndpoint(endpoint.equals(ServiceEndpoint.NONE) ? null : endpoint);
    @Nullable String rejection =
        new UniquenessRules(draft).checkPorts(changed, draft.specOf(service.revision()));
    if (rejection == null) {
      draft.replace(service, changed);
    }
    return rejection;
  }

  @Nullable String apply(Mutation.AllocateTask allocate) {
    Optional<Task> found = draft.findTask(allocate.task()).filter(Task::isNew);
    if (found.isEmpty()) {
      return null;
    }
    Task task = found.get();
    List<String> networks = draft.specOf(task.revision()).addressedNetworks();
    List<Ipv4> addresses = allocate.addresses();
    if (networks.size() != addresses.size()) {
      return "task " + task.id() + " needs " + networks.size() + " addresses";
    }
    for (int i = 0; i < networks.size(); i++) {
      @Nullable String rejection = checkAddress(networks.get(i), addresses.get(i));
      if (rejection != null) {
        return rejection;
      }
    }
    Task.Status status = Task.Status.of(TaskState.PENDING, "pending task scheduling");
    draft.replace(task, task.withAddresses(addresses).withStatus(status.withAt(draft.time())));
    draft.setWaitReason(Kind.TASK, task.id(), null);
    return null;
  }

  /**
   * Clears the wait reasons of the given networks if all of their nodes now have load balancer
   * addresses.
   */
  void clearWaitReasons(List<String> networks) {
    for (String name : networks) {
      boolean incomplete =
          draft
              .allocations()
              .usage(name)
              .pendingNodes()
              .anyMatch(id -> draft.findNode(id).isPresent());
      if (!incomplete) {
        networkByName(name)
            .filter(network -> network.status() != null)
            .ifPresent(network -> draft.setWaitReason(Kind.NETWORK, network.id(), null));
      }
    }
  }

  /** Returns the reason why an address cannot be allocated, or null if it is available. */
  private @Nullable String checkAddress(String name, Ipv4 address) {
    boolean allocatable =
        networkByName(name)
            .map(Network::status)
            .filter(status -> status.isAllocatable(address))
            .isPresent();
    if (!allocatable) {
      return "address " + address + " is not allocatable in network " + name;
    }
    return draft.allocations().usage(name).isAllocated(address)
        ? "address " + address + " of network " + name + " is already in use"
        : null;
  }

  /**
   * Returns the reason why an address block for standalone containers cannot be allocated, or null
   * if it is available.
   */
  private @Nullable String checkBlock(String name, Cidr block) {
    return block.addresses().stream()
        .map(address -> checkAddress(name, address))
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  private Optional<Network> networkByName(String name) {
    return draft.idByName(Kind.NETWORK, name).flatMap(draft::findNetwork);
  }
}
