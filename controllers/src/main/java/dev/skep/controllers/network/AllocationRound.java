package dev.skep.controllers.network;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Network.LoadBalancer;
import dev.skep.api.model.Network.Subnet;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceEndpoint;
import dev.skep.api.model.ServiceEndpoint.VirtualAddress;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.index.NetworkUsage;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import dev.skep.controllers.Plan;
import dev.skep.controllers.WaitReason;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects the allocations made during one reconciliation pass and ensures that nothing is
 * allocated twice.
 */
final class AllocationRound {
  /**
   * Maximum number of tasks, services, networks and nodes allocated in one plan, so that the plan
   * fits in one transaction.
   */
  static final int MAX_ALLOCATIONS = 2_000;

  /** Maximum number of wait reasons in one plan. */
  static final int MAX_WAIT_REASONS = 1_000;

  private final ClusterState state;
  private final SubnetAllocator allocator;
  private final PortPool ports;
  private final List<Mutation> mutations = new ArrayList<>();
  private final List<WaitReason> waitReasons = new ArrayList<>();

  /** The reasons for failed allocations, keyed by service ID. */
  private final Map<Id, Reason> serviceFailures = new HashMap<>();

  private int allocationCount;
  private boolean complete = true;

  AllocationRound(ClusterState state) {
    this.state = state;
    allocator = new SubnetAllocator(state);
    ports = new PortPool(state);
  }

  Plan toPlan(Instant now) {
    return new Plan(
        List.of(), mutations, complete ? Optional.empty() : Optional.of(now), waitReasons);
  }

  /**
   * Returns whether the plan has capacity for another allocation. If not, the remaining work is
   * deferred to the next plan.
   */
  private boolean hasCapacity() {
    boolean available = allocationCount < MAX_ALLOCATIONS && waitReasons.size() < MAX_WAIT_REASONS;
    complete &= available;
    return available;
  }

  private static final Comparator<Resource> BY_AGE =
      Comparator.comparingLong((Resource resource) -> resource.meta().version())
          .thenComparing(Resource::id);

  // ---- networks

  /**
   * Allocates VNIs and subnets. The ingress network is created first if it is needed and does not
   * exist.
   */
  void allocateNetworks() {
    boolean ingressMissing =
        state.idByName(Kind.NETWORK, Network.INGRESS).isEmpty()
            && Stream.concat(
                    state.servicesNeedingAllocation().map(Service::revision),
                    state.servicesWithNewTasks().flatMap(state::newTasks).map(Task::revision))
                .flatMap(revision -> state.serviceRevision(revision).stream())
                .anyMatch(
                    revision -> revision.spec().addressedNetworks().contains(Network.INGRESS));
    if (ingressMissing) {
      Id cluster = state.cluster().map(Cluster::id).orElse(new Id(0, 0));
      Network ingress =
          new Network(
              Metadata.of(Id.derive(cluster, Network.INGRESS), Network.INGRESS, Map.of()),
              new Network.Spec("overlay", false, false, false, Map.of(), List.of()));
      mutations.add(new Mutation.Put(ingress));
      allocateNetwork(ingress);
    }
    state
        .networksWithoutAddresses()
        .sorted(BY_AGE)
        .takeWhile(any -> hasCapacity())
        .forEach(this::allocateNetwork);
  }

  private void allocateNetwork(Network network) {
    SubnetPool pool = allocator.subnetPool();
    List<Subnet> subnets = pool.subnets(network);
    Optional<Integer> vni = subnets.isEmpty() ? Optional.empty() : allocator.allocateVni();
    if (vni.isEmpty()) {
      Reason reason = subnets.isEmpty() ? pool.exhausted() : SubnetAllocator.vnisExhausted();
      setWaitReason(Kind.NETWORK, network.id(), reason);
      return;
    }
    allocationCount++;
    mutations.add(new Mutation.AllocateNetwork(network.id(), vni.get(), subnets));
    event(
        network,
        EventReason.NETWORK_ALLOCATED,
        "VNI "
            + vni.get()
            + ", "
            + String.join(", ", subnets.stream().map(AllocationRound::describe).toList()));
    Network.Status status = new Network.Status(vni.get(), subnets, List.of());
    allocator.register(network.meta().name(), status);
    if (network.meta().name().equals(Network.INGRESS) || network.allowsStandaloneContainers()) {
      updateLoadBalancers(network.withStatus(status));
    }
  }

  private static String describe(Subnet subnet) {
    return "subnet " + subnet.range() + ", gateway " + subnet.gateway();
  }

  // ---- load balancers

  /** Updates the addresses that absent nodes retain. Must precede all allocations. */
  void retainAddresses() {
    List<LoadBalancer> outdated = RetainedAddresses.outdated(state);
    if (outdated.isEmpty()) {
      return;
    }
    Network ingress = state.networkByName(Network.INGRESS).orElseThrow();
    List<Cidr> blocks =
        outdated.stream().anyMatch(entry -> entry.retained().isEmpty())
            ? RetainedAddresses.snapshot(state, Objects.requireNonNull(ingress.status()))
            : List.of();
    allocator.addresses(Network.INGRESS).orElseThrow().avoid(blocks);
    mutations.add(
        new Mutation.AllocateLoadBalancers(
            ingress.id(),
            outdated.stream()
                .map(entry -> entry.withRetained(entry.retained().isEmpty() ? blocks : List.of()))
                .toList(),
            List.of()));
  }

  /**
   * Allocates a load balancer address for each node that runs tasks on a network. On the ingress
   * network and on networks that standalone containers can join, every node gets one.
   */
  void allocateLoadBalancers() {
    state
        .networksNeedingLoadBalancerChanges()
        .sorted(BY_AGE)
        .takeWhile(any -> hasCapacity())
        .forEach(this::updateLoadBalancers);
  }

  private void updateLoadBalancers(Network network) {
    NetworkUsage usage = state.networkUsage(network.meta().name());
    // A node keeps its load balancer if it receives a task before this plan is applied. Addresses
    // released here must therefore not be reused until the next plan.
    List<Id> freed = usage.idleNodes().sorted().limit(MAX_ALLOCATIONS).toList();
    List<Id> pendingNodes =
        usage.pendingNodes().filter(id -> state.node(id).isPresent()).sorted().toList();
    List<LoadBalancer> added = allocateLoadBalancers(network, pendingNodes);
    if (!freed.isEmpty() || !added.isEmpty()) {
      mutations.add(new Mutation.AllocateLoadBalancers(network.id(), added, freed));
    }
  }

  /**
   * Allocates load balancer addresses and address blocks for the given nodes, and sets a wait
   * reason if the network runs out of addresses.
   */
  private List<LoadBalancer> allocateLoadBalancers(Network network, List<Id> pendingNodes) {
    AddressPool addresses = allocator.addresses(network.meta().name()).orElseThrow();
    List<LoadBalancer> added = new ArrayList<>();
    int blockSize = addresses.blockSize(pendingNodes.size());
    int withoutBlock = 0;
    for (int i = 0; i < pendingNodes.size() && hasCapacity(); i++) {
      Id node = pendingNodes.get(i);
      Optional<Ipv4> existing =
          Optional.ofNullable(network.status()).flatMap(status -> status.loadBalancerAddress(node));
      if (existing.isEmpty() && !addresses.hasFree()) {
        Reason reason =
            ReasonCode.LOAD_BALANCERS_PENDING
                .of(pendingNodes.size() - i)
                .causedBy(addresses.exhausted());
        setWaitReason(Kind.NETWORK, network.id(), reason);
        return added;
      }
      Ipv4 address = existing.orElseGet(addresses::allocate);
      Optional<Cidr> standaloneBlock =
          network.allowsStandaloneContainers()
              ? addresses.allocateBlock(blockSize)
              : Optional.empty();
      if (existing.isEmpty() || standaloneBlock.isPresent()) {
        allocationCount++;
        added.add(new LoadBalancer(node, address, standaloneBlock.orElse(null)));
      }
      withoutBlock += network.allowsStandaloneContainers() && standaloneBlock.isEmpty() ? 1 : 0;
    }
    if (withoutBlock > 0) {
      setWaitReason(Kind.NETWORK, network.id(), addresses.blocksExhausted(withoutBlock));
    }
    return added;
  }

  // ---- services

  /** Allocates virtual IPs and the published ports that the user did not specify. */
  void allocateServices() {
    state
        .servicesNeedingAllocation()
        .sorted(BY_AGE)
        .takeWhile(any -> hasCapacity())
        .forEach(this::allocateService);
  }

  private void allocateService(Service service) {
    Optional<ServiceSpec> found = state.spec(service.id());
    if (found.isEmpty()) {
      return;
    }
    ServiceSpec spec = found.get();
    ServiceEndpoint existing = service.allocatedEndpoint();
    List<String> desired = spec.vipNetworks();
    Map<String, Ipv4> kept = new HashMap<>();
    for (String network : desired) {
      existing
          .findAddress(network)
          .filter(address -> spec.staticVip(network).orElse(address).equals(address))
          .ifPresent(address -> kept.put(network, address));
    }
    Optional<Reason> failure =
        desired.stream()
            .filter(network -> !kept.containsKey(network))
            .flatMap(network -> allocator.checkVirtualIp(network, spec).stream())
            .findFirst();
    Optional<List<PublishedPort>> numbered =
        failure.isPresent() ? Optional.empty() : ports.allocate(spec.endpoint(), existing.ports());
    if (numbered.isEmpty()) {
      serviceFailures.put(service.id(), failure.orElseGet(PortPool::exhausted));
      return;
    }
    allocationCount++;
    List<VirtualAddress> addresses =
        desired.stream()
            .map(name -> {
              @Nullable Ipv4 previous = kept.get(name);
              return new VirtualAddress(
                  name, previous == null ? allocator.allocateAddress(name, spec) : previous);
            })
            .toList();
    mutations.add(
        new Mutation.AllocateService(
            service.id(), service.revision(), new ServiceEndpoint(addresses, numbered.get())));
    numbered.get().stream()
        .filter(port -> !existing.ports().contains(port))
        .forEach(port -> event(service, EventReason.PORT_ASSIGNED, describe(port)));
  }

  private static String describe(PublishedPort port) {
    return port.target()
        + "/"
        + port.protocol().wireName()
        + " published on port "
        + port.published();
  }

  // ---- tasks

  /**
   * Allocates one address per network for each new task. Tasks wait if the allocation for their
   * service failed.
   */
  void allocateTasks() {
    state
        .servicesWithNewTasks()
        .flatMap(id -> state.service(id).stream())
        .sorted(BY_AGE)
        .takeWhile(any -> hasCapacity())
        .forEach(this::allocateTasks);
  }

  private void allocateTasks(Service service) {
    Map<Id, List<String>> desired = new HashMap<>();
    List<Task> tasks =
        state
            .newTasks(service.id())
            .sorted(BY_AGE.thenComparingInt(resource -> ((Task) resource).slot()))
            .toList();
    Optional<Reason> reportedReason = Optional.empty();
    for (Task task : tasks) {
      if (!hasCapacity()) {
        break;
      }
      List<String> names =
          desired.computeIfAbsent(
              task.revision(),
              revision ->
                  state
                      .serviceRevision(revision)
                      .map(ServiceRevision::spec)
                      .map(ServiceSpec::addressedNetworks)
                      .orElse(List.of()));
      Optional<Reason> reason =
          Optional.ofNullable(serviceFailures.get(service.id()))
              .or(() -> allocator.checkFreeAddresses(names));
      if (reason.isEmpty()) {
        allocationCount++;
        mutations.add(
            new Mutation.AllocateTask(
                task.id(),
                names.stream().map(name -> allocator.allocateAddress(name, task)).toList()));
      } else if (setWaitReason(Kind.TASK, task.id(), reason.get())) {
        reportedReason = reason;
      }
    }
    reportedReason.ifPresent(reason ->
        mutations.add(
            new Mutation.EmitEvent(
                Event.of(
                    AllocationController.EVENT_SOURCE,
                    service,
                    EventReason.ADDRESSES_EXHAUSTED,
                    reason))));
  }

  // ---- wait reasons and events

  /** Sets the wait reason of an object. Returns false if the object already has that reason. */
  private boolean setWaitReason(Kind kind, Id object, Reason reason) {
    boolean changed = !state.waitReason(object).equals(Optional.of(reason));
    if (changed) {
      waitReasons.add(new WaitReason(kind, object, Optional.of(reason)));
    }
    return changed;
  }

  private void event(Resource subject, EventReason reason, String message) {
    mutations.add(
        new Mutation.EmitEvent(
            Event.of(AllocationController.EVENT_SOURCE, subject, reason, message)));
  }
}
