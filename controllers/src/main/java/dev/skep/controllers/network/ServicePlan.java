package dev.skep.controllers.network;

import dev.skep.api.engine.PlaceholderContext;
import dev.skep.api.model.Network;
import dev.skep.api.model.RolloutSpec;
import dev.skep.api.model.Route;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.HostIp;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.api.wire.agent.ProxyConfig.TaskPort;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Accumulates the tasks of one service on one network. */
final class ServicePlan {
  private static final Comparator<Member> BY_SLOT =
      Comparator.comparing((Member member) -> member.task.slotKey())
          .thenComparingLong(member -> member.task.meta().version())
          .thenComparing(member -> member.task.id());

  /** Bounds the names that a node indexes for slots without a task. */
  private static final int MAX_SLOT_NAMES = 1_024;

  private final ClusterState state;
  private final Service service;
  private final ServiceSpec spec;
  private final List<Member> members = new ArrayList<>();
  private int highestSlot;

  /** A task and its load balancer backend. */
  private record Member(Task task, Backend backend) {}

  /**
   * Creates a plan for one service.
   *
   * @param spec the service's current spec, which might no longer include the network
   */
  ServicePlan(ClusterState state, Service service, ServiceSpec spec) {
    this.state = state;
    this.service = service;
    this.spec = spec;
  }

  void add(Task task, Backend backend) {
    members.add(new Member(task, backend));
  }

  /**
   * Returns the service's entry in the network configuration, or empty if its virtual IP on the
   * ingress network has not been allocated yet. On other networks, its names exist from the start.
   */
  Optional<NodeNetworks.Service> forNetwork(String network) {
    Optional<Ipv4> address = service.allocatedEndpoint().findAddress(network);
    boolean awaitsVirtualIp =
        address.isEmpty() && !service.isRemoving() && spec.vipNetworks().contains(network);
    return awaitsVirtualIp && network.equals(Network.INGRESS)
        ? Optional.empty()
        : Optional.of(
            new NodeNetworks.Service(
                service.id(),
                service.isRemoving() ? "" : spec.name(),
                service.isRemoving() ? List.of() : aliases(network),
                address.orElse(null),
                service.isRemoving() || !network.equals(Network.INGRESS)
                    ? List.of()
                    : ingressPorts(),
                tasks(),
                network.equals(Network.INGRESS) ? routedPorts() : List.of(),
                network.equals(Network.INGRESS) ? watchedUpdate() : null,
                network.equals(Network.INGRESS) || service.isRemoving() ? null : slotNames(),
                Stack.nameIn(spec.labels()),
                network.equals(Network.INGRESS) ? earlierPorts() : List.of()));
  }

  /** Records a task that waits for a node. Its slot can be above the number of replicas. */
  void addPending(Task task) {
    highestSlot = Math.max(highestSlot, task.slot());
  }

  private NodeNetworks.@Nullable SlotNames slotNames() {
    String hostname = spec.task().container().hostname();
    if (hostname.isEmpty() || spec.isJob()) {
      return null;
    }
    int slots = Math.clamp(Math.max(spec.replicas().orElse(1), highestSlot), 0, MAX_SLOT_NAMES);
    int marker = spec.replicas().isPresent() ? Integer.MAX_VALUE : 0;
    return PlaceholderContext.expandForSlot(hostname, service.id(), spec, marker)
        .map(name -> List.of(name.split(String.valueOf(Integer.MAX_VALUE), -1)))
        .map(parts -> new NodeNetworks.SlotNames(parts, slots, VolumeUse.hasStableIdentity(spec)))
        .orElse(null);
  }

  private NodeNetworks.@Nullable WatchedUpdate watchedUpdate() {
    int percent = spec.canary().map(RolloutSpec.Canary::trafficPercent).orElse(0);
    return service.hasWatchedUpdate()
        ? new NodeNetworks.WatchedUpdate(service.rollout(), percent)
        : null;
  }

  private List<String> aliases(String network) {
    return spec.task().networks().stream()
        .filter(attachment -> attachment.network().equals(network))
        .flatMap(attachment -> attachment.aliases().stream())
        .distinct()
        .toList();
  }

  /** Returns one entry for each port number, with all of its addresses. */
  private List<IngressPort> ingressPorts() {
    Map<PublishedPort, List<String>> addresses = new LinkedHashMap<>();
    for (PublishedPort port : spec.endpoint().resolvePorts(service.allocatedEndpoint().ports())) {
      if (port.mode() == PublishMode.INGRESS && port.published() != 0) {
        List<String> loopback =
            addresses.computeIfAbsent(port.withHostIp(HostIp.ALL), _ -> new ArrayList<>());
        if (!port.hostIp().isEmpty()) {
          loopback.add(port.hostIp());
        }
      }
    }
    List<IngressPort> ports = new ArrayList<>();
    addresses.forEach((port, loopback) ->
        ports.add(
            new IngressPort(
                port.protocol(),
                port.published(),
                port.target(),
                port.preserveClientIp(),
                loopback)));
    return ports;
  }

  private List<Integer> routedPorts() {
    return spec.routes().stream()
        .filter(Route::forwards)
        .map(Route::port)
        .distinct()
        .sorted()
        .toList();
  }

  private List<TaskPort> earlierPorts() {
    return spec.routes().stream()
        .filter(Route::forwards)
        .flatMap(route -> EarlierPorts.of(state, service.id(), route).stream())
        .filter(it -> state.task(it.task()).filter(Task::holdsAddresses).isPresent())
        .distinct()
        .toList();
  }

  private List<Backend> tasks() {
    members.sort(BY_SLOT);
    return members.stream().map(Member::backend).toList();
  }
}
