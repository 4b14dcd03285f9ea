package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceEndpoint.VirtualAddress;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.simulation.SimEngine.Container;
import dev.skep.simulation.SimEngine.Phase;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that every allocated address, subnet, VNI and port has exactly one owner, and stays
 * allocated while it may be in use. Ownership is recomputed from the resources and also compared
 * with the containers that are actually running.
 */
final class AllocationInvariant implements Invariant {
  /** An IP address on a specific network. */
  private record NetworkAddress(String network, Ipv4 address) {}

  /** The addresses allocated to each task, including tasks that have been deleted. */
  private final Map<Id, List<NetworkAddress>> taskAddresses = new HashMap<>();

  @Override
  public void check(Commit commit) {
    boolean ownershipChanged = false;
    for (Change change : commit.committed().changes()) {
      ownershipChanged |= affectsOwnership(change);
      switch (change) {
        case Change.Updated(Task before, Task after) -> {
          if (!before.addresses().equals(after.addresses())) {
            taskAddresses.put(after.id(), networkAddresses(commit.after(), after));
          }
          if (after.state() == TaskState.ORPHANED) {
            // The addresses of an orphaned task may be reused, even if its node returns later.
            taskAddresses.remove(after.id());
          }
        }
        case Change.Deleted(Task deleted) -> checkDeletion(deleted, commit);
        case Change.Deleted(Node deleted) ->
            commit.before().tasksOnNode(deleted.id()).map(Task::id).forEach(taskAddresses::remove);
        default -> {}
      }
    }
    if (ownershipChanged) {
      checkUniqueOwners(commit.after());
    }
  }

  private static boolean affectsOwnership(Change change) {
    return switch (change) {
      case Change.Updated(Task before, Task after) -> !before.addresses().equals(after.addresses());
      case Change.Updated(Service before, Service after) ->
          !before.allocatedEndpoint().equals(after.allocatedEndpoint())
              || !before.revision().equals(after.revision());
      case Change.Created(Service ignored) -> true;
      case Change.Created(Network ignored) -> true;
      case Change.Updated(Network ignored, Network updated) -> true;
      default -> false;
    };
  }

  private static List<NetworkAddress> networkAddresses(ClusterState state, Task task) {
    List<String> networks =
        state.serviceRevision(task.revision()).orElseThrow().spec().addressedNetworks();
    List<NetworkAddress> networkAddresses = new ArrayList<>();
    for (int i = 0; i < networks.size(); i++) {
      networkAddresses.add(new NetworkAddress(networks.get(i), task.addresses().get(i)));
    }
    return networkAddresses;
  }

  /**
   * Checks that a possibly running task with allocated addresses is deleted only when its node is
   * deleted.
   */
  private static void checkDeletion(Task task, Commit commit) {
    boolean mayRun = !task.addresses().isEmpty() && !task.state().isTerminal();
    if (mayRun && Optional.ofNullable(task.node()).flatMap(commit.after()::node).isPresent()) {
      throw new InvariantViolation(
          "tasks keep their addresses while they may be running",
          TraceFormatter.describe(task) + " was deleted");
    }
  }

  private static boolean holdsAddresses(Task task) {
    return !task.addresses().isEmpty()
        && !task.state().isTerminal()
        && (task.node() != null || task.shouldRun());
  }

  private static void checkUniqueOwners(ClusterState state) {
    Map<Object, Resource> owners = new HashMap<>();
    state
        .resources(Kind.NETWORK)
        .map(Network.class::cast)
        .forEach(network -> network(owners, network));
    state
        .tasks()
        .filter(AllocationInvariant::holdsAddresses)
        .forEach(task ->
            networkAddresses(state, task)
                .forEach(networkAddress -> claimAddress(owners, networkAddress, task, state)));
    state
        .services()
        .forEach(service -> {
          for (VirtualAddress virtual : service.allocatedEndpoint().addresses()) {
            claimAddress(
                owners, new NetworkAddress(virtual.network(), virtual.address()), service, state);
          }
          if (!service.isRemoving()) {
            ports(state, service).forEach(port -> claim(owners, port, service));
          }
        });
  }

  private static Stream<PublishedPort> ports(ClusterState state, Service service) {
    return Stream.concat(
            state.spec(service.id()).orElseThrow().endpoint().ports().stream(),
            service.allocatedEndpoint().ports().stream())
        .filter(port -> port.mode() == PublishedPort.PublishMode.INGRESS && port.published() != 0)
        .map(port -> new PublishedPort(port.protocol(), 0, port.published(), port.mode()))
        .distinct();
  }

  private static void network(Map<Object, Resource> owners, Network network) {
    Network.@Nullable Status status = network.status();
    if (status == null) {
      return;
    }
    claim(owners, "VNI " + status.vni(), network);
    for (Network.Subnet subnet : status.subnets()) {
      owners.forEach((allocation, owner) -> {
        if (allocation instanceof Cidr other && other.overlaps(subnet.range())) {
          throw new InvariantViolation(
              "each allocation has one owner",
              other + " of " + owner + " overlaps with " + network);
        }
      });
      claim(owners, subnet.range(), network);
    }
    checkStandaloneBlocks(status);
    for (Network.LoadBalancer balancer : status.loadBalancers()) {
      for (Ipv4 address : addresses(balancer)) {
        if (!status.isAllocatable(address)) {
          throw new InvariantViolation(
              "addresses are within the network's allocatable range", address + " of " + balancer);
        }
        claim(owners, new NetworkAddress(network.meta().name(), address), network);
      }
    }
  }

  private static void checkStandaloneBlocks(Network.Status status) {
    List<Long> sizes = status.standaloneBlocks().stream().map(Cidr::size).toList();
    if (2 * sizes.stream().mapToLong(size -> size).sum() > status.capacity()
        || sizes.stream()
            .anyMatch(size ->
                size < Network.LoadBalancer.MIN_BLOCK_SIZE
                    || size > Network.LoadBalancer.MAX_BLOCK_SIZE)) {
      throw new InvariantViolation(
          "blocks for standalone containers have a valid size and use at most half of the network",
          status.standaloneBlocks() + " in " + status.subnets());
    }
  }

  private static List<Ipv4> addresses(Network.LoadBalancer balancer) {
    @Nullable Cidr standaloneBlock = balancer.standaloneBlock();
    return Stream.concat(
            Stream.of(balancer.address()),
            standaloneBlock == null ? Stream.of() : standaloneBlock.addresses().stream())
        .toList();
  }

  private static void claimAddress(
      Map<Object, Resource> owners,
      NetworkAddress networkAddress,
      Resource owner,
      ClusterState state) {
    boolean allocatable =
        state
            .idByName(Kind.NETWORK, networkAddress.network())
            .flatMap(state::network)
            .flatMap(network -> Optional.ofNullable(network.status()))
            .filter(status -> status.isAllocatable(networkAddress.address()))
            .isPresent();
    if (!allocatable) {
      throw new InvariantViolation(
          "addresses are within the network's allocatable range", networkAddress + " of " + owner);
    }
    claim(owners, networkAddress, owner);
  }

  private static void claim(Map<Object, Resource> owners, Object allocation, Resource owner) {
    @Nullable Resource other = owners.putIfAbsent(allocation, owner);
    if (other != null) {
      throw new InvariantViolation(
          "each allocation has one owner",
          allocation + " is owned by both " + other + " and " + owner);
    }
  }

  /**
   * Checks that no two containers use the same address. Hosts that are no longer in the cluster are
   * ignored.
   */
  @Override
  public void checkContainers(ClusterState state, List<SimHost> hosts) {
    Map<NetworkAddress, Id> users = new HashMap<>();
    for (SimHost host : hosts) {
      if (state.node(host.node()).isEmpty()) {
        continue;
      }
      for (Container container : host.engine().containers()) {
        Id task = container.task().id();
        if (container.phase() == Phase.RUNNING || container.phase() == Phase.STARTING) {
          for (NetworkAddress networkAddress : taskAddresses.getOrDefault(task, List.of())) {
            @Nullable Id other = users.put(networkAddress, task);
            if (other != null) {
              throw new InvariantViolation(
                  "each address is used by at most one container",
                  networkAddress + " is used by " + other + " and " + task);
            }
          }
        }
      }
    }
  }

  /** Reports allocations that are leaked or missing. */
  @Override
  public void checkConvergence(SimWorld world, Consumer<String> problem) {
    problems(world.consensus().state()).forEach(problem);
  }

  private static List<String> problems(ClusterState state) {
    Map<String, Integer> needed = new HashMap<>();
    state
        .tasks()
        .filter(AllocationInvariant::holdsAddresses)
        .forEach(task ->
            networkAddresses(state, task).forEach(p -> needed.merge(p.network(), 1, Integer::sum)));
    state
        .services()
        .flatMap(service -> service.allocatedEndpoint().addresses().stream())
        .forEach(virtual -> needed.merge(virtual.network(), 1, Integer::sum));
    List<String> problems = new ArrayList<>();
    state
        .resources(Kind.NETWORK)
        .map(Network.class::cast)
        .forEach(network -> {
          String name = network.meta().name();
          boolean hasWaitReason = state.waitReason(network.id()).isPresent();
          Network.@Nullable Status status = network.status();
          if (status == null) {
            if (!hasWaitReason) {
              problems.add("network " + name + " has no subnet and no wait reason");
            }
            return;
          }
          int allocated = state.networkUsage(name).allocatedCount();
          int desired =
              needed.getOrDefault(name, 0)
                  + status.loadBalancers().stream().mapToInt(one -> addresses(one).size()).sum();
          if (allocated != desired) {
            problems.add(
                name
                    + " has "
                    + allocated
                    + " allocated addresses, but "
                    + desired
                    + " are needed");
          }
          state.nodes().forEach(node -> balancer(state, network, node).ifPresent(problems::add));
        });
    state
        .servicesNeedingAllocation()
        .filter(service ->
            state
                .tasksOfService(service.id())
                .noneMatch(task -> state.waitReason(task.id()).isPresent()))
        .filter(service -> state.tasksOfService(service.id()).anyMatch(Task::isNew))
        .forEach(
            service -> problems.add(service + " has no allocated endpoint and no wait reason"));
    return problems;
  }

  private static Optional<String> balancer(ClusterState state, Network network, Node node) {
    String name = network.meta().name();
    boolean desired =
        name.equals(Network.INGRESS)
            || network.allowsStandaloneContainers()
            || state
                .volumes()
                .anyMatch(volume ->
                    volume.networks().contains(name)
                        && volume.joiningNode().equals(Optional.of(node.id())))
            || state
                .tasksOnNode(node.id())
                .filter(AllocationInvariant::holdsAddresses)
                .anyMatch(task ->
                    networkAddresses(state, task).stream().anyMatch(p -> p.network().equals(name)));
    boolean has =
        Optional.ofNullable(network.status())
            .flatMap(status -> status.findLoadBalancer(node.id()))
            .filter(balancer ->
                !network.allowsStandaloneContainers() || balancer.standaloneBlock() != null)
            .isPresent();
    boolean hasWaitReason = state.waitReason(network.id()).isPresent();
    return desired == has || (desired && hasWaitReason)
        ? Optional.empty()
        : Optional.of(
            node.meta().name()
                + (has
                    ? " has an unneeded load balancer on network "
                    : " has no load balancer on network ")
                + name);
  }
}
