package dev.skep.admission.network;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.Network;
import dev.skep.api.model.Network.LoadBalancer;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.RolloutSpec;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks that networks have enough IP addresses for a request. The check covers tasks, the
 * additional tasks of start-first updates, virtual IPs (including static ones) and load balancers.
 * A request that does not increase the number of required addresses is always admitted.
 */
public final class IpCapacityCheck {
  private static final int MAX_NAMED_SERVICES = 3;

  private final ClusterState state;
  private final TransactionBuilder tx;
  private final long nodes;

  private IpCapacityCheck(ClusterState state, TransactionBuilder tx) {
    this.state = state;
    this.tx = tx;
    nodes = state.count(Kind.NODE);
  }

  /**
   * The number of IP addresses required in a network, broken down by purpose.
   *
   * @param tasks one address per task
   * @param surgeTasks addresses for replacement tasks that start before the old tasks stop
   * @param virtualIps one address per service that has a virtual IP
   * @param loadBalancers addresses for load balancers, at most one per node
   * @param standaloneContainers addresses that nodes reserve for standalone containers
   */
  private record AddressDemand(
      long tasks, long surgeTasks, long virtualIps, long loadBalancers, long standaloneContainers) {
    long total() {
      return tasks + surgeTasks + virtualIps + loadBalancers + standaloneContainers;
    }

    String describe() {
      List<String> parts = new ArrayList<>(List.of(tasks + " for tasks"));
      if (surgeTasks > 0) {
        parts.add(surgeTasks + " for start-first updates and canaries");
      }
      if (virtualIps > 0) {
        parts.add(virtualIps + " for virtual IPs");
      }
      parts.add(loadBalancers + " for node load balancers");
      if (standaloneContainers > 0) {
        parts.add(standaloneContainers + " for standalone containers");
      }
      return String.join(", ", parts);
    }
  }

  /** Rejects the transaction if a network would not have enough IP addresses. */
  public static void check(ClusterState state, TransactionBuilder tx) {
    IpCapacityCheck checker = new IpCapacityCheck(state, tx);
    Set<String> affectedNetworks = new TreeSet<>();
    tx.written(ServiceRevision.class)
        .forEach(revision -> affectedNetworks.addAll(revision.spec().addressedNetworks()));
    if (!affectedNetworks.isEmpty()) {
      StaticVipCheck.check(state, tx);
      List<ServiceSpec> after = new ArrayList<>(tx.servicesAfter(state).values());
      if (state.serviceByName(ProxyService.NAME).isEmpty()
          && after.stream().anyMatch(spec -> !spec.routes().isEmpty())) {
        after.add(ProxyService.spec(state.ingress()));
      }
      affectedNetworks.forEach(name -> checker.check(name, after));
    }
  }

  private void check(String network, Collection<ServiceSpec> after) {
    AddressDemand demand = demand(network, after.stream());
    long available = capacity(network);
    if (demand.total() <= available
        || demand.total() <= demand(network, state.activeSpecs()).total()) {
      return;
    }
    String hint =
        network.equals(Network.INGRESS)
            ? "reduce the number of replicas, publish ports in host mode, or "
                + Network.LARGER_INGRESS_HINT
            : "reduce the number of replicas or use a network with a larger subnet";
    throw Rejection.failedPrecondition(
        "network %s has %s IP addresses, but its services would need %s (%s); %s%s"
            .formatted(
                network,
                available,
                demand.total(),
                demand.describe(),
                describeLargestUsers(network, after),
                hint));
  }

  /** Names the services with the most tasks, unless the network has only one service. */
  private String describeLargestUsers(String network, Collection<ServiceSpec> services) {
    List<ServiceSpec> attached =
        services.stream().filter(spec -> spec.addressedNetworks().contains(network)).toList();
    return attached.size() < 2
        ? ""
        : attached.stream()
            .sorted(
                Comparator.comparingLong((ServiceSpec spec) -> -tasks(spec))
                    .thenComparing(ServiceSpec::name))
            .limit(MAX_NAMED_SERVICES)
            .map(spec -> spec.name() + " (" + tasks(spec) + ")")
            .collect(Collectors.joining(", ", "the services with the most tasks are ", "; "));
  }

  private AddressDemand demand(String network, Stream<ServiceSpec> services) {
    List<ServiceSpec> attached =
        services.filter(spec -> spec.addressedNetworks().contains(network)).toList();
    long tasks = attached.stream().mapToLong(this::tasks).sum();
    long surgeTasks = attached.stream().mapToLong(this::surgeTasks).sum();
    long virtualIps =
        attached.stream().filter(spec -> spec.vipNetworks().contains(network)).count();
    boolean open = find(network).filter(Network::allowsStandaloneContainers).isPresent();
    boolean onAllNodes = open || network.equals(Network.INGRESS);

    return new AddressDemand(
        tasks,
        surgeTasks,
        virtualIps,
        onAllNodes ? nodes : Math.min(nodes, tasks),
        open ? standaloneAddresses(network) : 0);
  }

  /** Returns the number of addresses in the nodes' existing and future blocks. */
  private long standaloneAddresses(String network) {
    List<Cidr> blocks =
        state
            .networkByName(network)
            .map(Network::status)
            .map(Network.Status::standaloneBlocks)
            .orElse(List.of());
    long used = blocks.stream().mapToLong(Cidr::size).sum();
    Network.Subnet subnet = subnets(network).getFirst();
    long available = subnet.standaloneCapacity() - used;
    long pending = nodes - blocks.size();
    int size = LoadBalancer.standaloneBlockSize(subnet, available, pending);
    return used + size * Math.min(pending, available / size);
  }

  private long tasks(ServiceSpec spec) {
    return switch (spec.mode()) {
      case Mode.Replicated replicated -> replicated.replicas();
      case Mode.ReplicatedJob job -> Math.min(job.maxConcurrent(), job.totalCompletions());
      case Mode.Global _, Mode.GlobalJob _ -> nodes;
    };
  }

  private long surgeTasks(ServiceSpec spec) {
    long canaries = spec.canary().map(RolloutSpec.Canary::replicas).orElse(0);
    if (spec.isJob() || spec.update().order() != UpdatePolicy.Order.START_FIRST) {
      return canaries;
    }
    int parallelism = spec.update().parallelism();
    return Math.max(canaries, parallelism == 0 ? tasks(spec) : Math.min(parallelism, tasks(spec)));
  }

  private Optional<Network> find(String name) {
    return tx.find(state, Kind.NETWORK, name).map(Network.class::cast);
  }

  private long capacity(String name) {
    return subnets(name).stream().mapToLong(Network.Subnet::capacity).sum();
  }

  /** Returns the subnets of a network, or one of the expected size if none is allocated yet. */
  private List<Network.Subnet> subnets(String name) {
    Optional<Network> network = find(name);
    Optional<Network.Status> status = state.networkByName(name).map(Network::status);
    if (status.isPresent()) {
      return status.get().subnets();
    }
    List<Network.Subnet> chosen =
        network.stream().flatMap(n -> n.cidrs().stream().map(n.spec()::subnetFor)).toList();
    if (!chosen.isEmpty()) {
      return chosen;
    }
    Cidr pool = state.settings().pools().getFirst();
    Cidr expected =
        network.filter(Network::allowsStandaloneContainers).isPresent()
            ? Cidr.containing(pool.first(), state.settings().attachableSubnetSize(pool))
            : state.settings().ingressSubnet();
    return List.of(Network.Subnet.of(expected));
  }
}
