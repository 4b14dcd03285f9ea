package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import com.github.dockerjava.api.command.CreateNetworkCmd;
import com.github.dockerjava.api.model.EventType;
import com.github.dockerjava.api.model.Network;
import dev.skep.agent.docker.host.HostSubnets;
import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.ContainerRuntime.NetworkResult;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.engine.OverlayOptions;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.value.Cidr;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.AssignedTask.NetworkAddress;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.Bridges;
import dev.skep.net.DeviceNames;
import dev.skep.net.netlink.KernelException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the engine bridge networks that implement the cluster's networks on this node. Only
 * networks that skep created are modified, including those of a previous node ID of this host.
 * Calls are serialized, so that no network is created twice.
 *
 * <p>The engine attaches containers to each bridge. The data plane owns the bridge and connects it
 * to the other hosts through a VXLAN tunnel.
 */
final class OverlayNetworks {
  /** The engine network label that holds the ID of the corresponding cluster network. */
  static final String NETWORK_LABEL = "dev.skep.network";

  private static final String BRIDGE_NAME_OPTION = "com.docker.network.bridge.name";

  /** The defaults that the data plane needs, and that {@code default-network-opts} could change. */
  private static final Map<String, String> REQUIRED_OPTIONS =
      Map.of(
          "com.docker.network.bridge.enable_icc", "true",
          "com.docker.network.bridge.gateway_mode_ipv4", "nat",
          "com.docker.network.bridge.inhibit_ipv4", "false",
          "com.docker.network.enable_ipv4", "true",
          "com.docker.network.enable_ipv6", "false");

  private static final Pattern ENGINE_ID = Pattern.compile("\\b[0-9a-f]{64} ");

  private static final Logger LOG = LoggerFactory.getLogger(OverlayNetworks.class);

  private final DockerEngine engine;
  private final Id node;
  private final Bridges bridges;
  private final ContainerInterfaces containers;
  private volatile Runnable statusListener = () -> {};
  private volatile List<Condition> conditions = List.of();
  private List<Overlay> available = List.of();
  private Map<Id, Overlay> known = Map.of();
  private final NetworkNames names = new NetworkNames();

  /** The networks whose names belong to old networks that the engine cannot remove. */
  private final Set<Id> renamed = new HashSet<>();

  /** The last creation error of each network, used to log each error only once. */
  private final Map<Id, String> lastErrors = new HashMap<>();

  /**
   * Creates a manager for the networks of one node.
   *
   * @param procRoot the proc(5) file system of the engine's PID namespace; see {@link
   *     DockerRuntime.Settings}
   */
  OverlayNetworks(DockerEngine engine, Id node, Bridges bridges, Path procRoot) {
    this.bridges = bridges;
    this.engine = engine;
    this.node = node;
    this.containers = new ContainerInterfaces(engine, procRoot, () -> statusListener.run());
  }

  /** See {@link ContainerRuntime#watchNetworks}. */
  ContainerRuntime.Watch watch(Runnable onRemoved, Runnable onStatusChanged) {
    statusListener = onStatusChanged;
    return new EngineEvents(
        engine,
        events ->
            events
                .withEventTypeFilter(EventType.CONTAINER, EventType.NETWORK)
                .withEventFilter("start", "rename", "connect", "disconnect", "destroy"),
        () -> {
          onRemoved.run();
          containers.refresh();
        },
        (action, attributes) -> {
          if (!action.equals("destroy")) {
            containers.refresh();
          } else if (!attributes.containsKey("image")) {
            onRemoved.run();
          }
        });
  }

  /** See {@link ContainerRuntime#networkStatus}. */
  Optional<ContainerRuntime.NetworkStatus> status() {
    return containers.isChecked()
        ? Optional.of(new ContainerRuntime.NetworkStatus(containers.attachments(), conditions))
        : Optional.empty();
  }

  /** Returns a condition for each standalone container that has an address of something else. */
  private Stream<Condition> findAddressConflicts(Overlay overlay) {
    return containers.attachments().stream()
        .filter(container -> container.network().equals(overlay.id()))
        .filter(container ->
            container.address().equals(overlay.loadBalancer())
                || overlay.services().stream()
                    .anyMatch(service -> container.address().equals(service.address()))
                || overlay.endpoints().stream()
                    .anyMatch(endpoint -> container.address().equals(endpoint.address())))
        .map(container ->
            new Condition(
                Condition.Type.ADDRESS_CONFLICT,
                "address %s of container %s is in use or reserved on network %s; run the container with another --ip"
                    .formatted(
                        container.address(),
                        container.names().stream().findFirst().orElse(container.container()),
                        overlay.name())));
  }

  /**
   * Creates missing networks and removes obsolete ones that have no containers attached. A network
   * is recreated if its address range for standalone containers has changed, or if a previous node
   * ID created it.
   */
  synchronized NetworkResult reconcile(List<Overlay> desired) throws RuntimeFailure {
    known = desired.stream().collect(Collectors.toMap(Overlay::id, Function.identity()));
    lastErrors.keySet().retainAll(known.keySet());
    renamed.clear();
    Map<String, Network> existing = existing();
    for (Map.Entry<String, Network> entry : List.copyOf(existing.entrySet())) {
      Network network = entry.getValue();
      boolean current =
          isOwn(network) && desired.stream().anyMatch(overlay -> isUpToDate(overlay, network));
      if (!current && removeUnused(network)) {
        existing.remove(entry.getKey());
      }
    }
    Map<Id, String> delayed = new HashMap<>();
    List<Overlay> ready = new ArrayList<>();
    for (Overlay overlay : desired) {
      conflict(overlay, existing.values()).ifPresent(reason -> delayed.put(overlay.id(), reason));
      // A network that the engine cannot create again after a prune keeps carrying traffic.
      if (!delayed.containsKey(overlay.id())
          && (tryEnsure(overlay, existing.get(overlay.id().toString()))
              || available.stream().anyMatch(earlier -> earlier.id().equals(overlay.id())))) {
        ready.add(overlay);
      }
    }
    available = ready;
    containers.setNetworks(
        ready.stream()
            .map(overlay -> describe(overlay, existing.get(overlay.id().toString())))
            .toList());
    updateConditions(delayed);
    return new NetworkResult(ready, delayed);
  }

  private boolean tryEnsure(Overlay overlay, @Nullable Network existing) throws RuntimeFailure {
    try {
      ensure(overlay, existing);
      lastErrors.remove(overlay.id());
      return true;
    } catch (RuntimeFailure.Rejected e) {
      if (!e.message().equals(lastErrors.put(overlay.id(), e.message()))) {
        LOG.warn("{}", e.message());
      }
      return false;
    }
  }

  private ContainerInterfaces.EngineNetwork describe(Overlay overlay, @Nullable Network existing) {
    int mtu = bridges.mtu(overlay);
    int engineMtu =
        existing == null
            ? mtu
            : Integer.parseInt(
                orEmpty(existing.getOptions()).getOrDefault(OverlayOptions.MTU, "0"));
    return new ContainerInterfaces.EngineNetwork(
        overlay.id(), names.nameOf(overlay), overlay.standaloneBlock() != null, mtu, engineMtu);
  }

  private void updateConditions(Map<Id, String> delayed) {
    List<Condition> current =
        Stream.concat(
                Stream.concat(lastErrors.values().stream(), delayed.values().stream())
                    .sorted()
                    .map(message -> new Condition(Condition.Type.NETWORK_FAILED, message)),
                available.stream().flatMap(this::findAddressConflicts))
            .toList();
    if (!current.equals(conditions)) {
      conditions = current;
      statusListener.run();
    }
  }

  /**
   * Returns the networks of a task, creating them in the engine if necessary.
   *
   * @throws RuntimeFailure.Rejected if the engine cannot create a network; the message includes the
   *     cause and a suggested fix
   * @throws RuntimeFailure.Unavailable if this node has not received one of the networks yet
   */
  synchronized List<Overlay> ensureForTask(AssignedTask task) throws RuntimeFailure {
    if (task.addresses().isEmpty()) {
      return List.of();
    }
    Map<String, Network> existing = existing();
    List<Overlay> overlays = new ArrayList<>();
    for (NetworkAddress address : task.addresses()) {
      @Nullable Overlay overlay = known.get(address.network());
      if (overlay == null) {
        // The managers will shortly either send the network or unassign the task.
        throw new RuntimeFailure.Unavailable(
            "network " + address.name() + " is not available on this node yet");
      }
      ensure(overlay, existing.get(overlay.id().toString()));
      overlays.add(overlay);
    }
    return overlays;
  }

  /** Returns the engine's name for an existing network. */
  String nameOf(Overlay overlay) {
    return names.nameOf(overlay);
  }

  /** Returns the engine networks that skep created, keyed by cluster network ID. */
  private Map<String, Network> existing() throws RuntimeFailure {
    List<Network> found =
        engine.query(docker -> docker.listNetworksCmd().withFilter("label", List.of(Labels.NODE)));
    Map<String, Network> existing = new HashMap<>();
    found.forEach(network -> existing.put(clusterNetworkId(network), network));
    names.update(existing);
    return existing;
  }

  private boolean isOwn(Network network) {
    return node.toString().equals(orEmpty(network.getLabels()).get(Labels.NODE));
  }

  private static String clusterNetworkId(Network network) {
    return orEmpty(network.getLabels()).getOrDefault(NETWORK_LABEL, "");
  }

  private static List<Network.Ipam.Config> subnets(Network network) {
    return network.getIpam() == null ? List.of() : orEmpty(network.getIpam().getConfig());
  }

  private static boolean belongsTo(Overlay overlay, Network network) {
    return overlay.id().toString().equals(clusterNetworkId(network));
  }

  /**
   * Returns an error message if the desired network conflicts with a deleted cluster network that
   * still exists in the engine. The engine does not allow two networks to share a name, VNI or
   * subnet. The old network is removed once it has no containers.
   *
   * <p>The engine can lose count of a network's endpoints, and then refuses to remove the network
   * until it restarts (moby/moby#42119). The desired network gets another name in that case, unless
   * standalone containers need its name.
   */
  private Optional<String> conflict(Overlay desired, Collection<Network> existing)
      throws RuntimeFailure {
    for (Network old : existing) {
      boolean overlaps = overlaps(old, desired);
      if (known.values().stream().anyMatch(candidate -> belongsTo(candidate, old))
          || !(overlaps || NetworkNames.conflictsWith(old, desired))) {
        continue;
      }
      if (existing.stream().anyMatch(network -> belongsTo(desired, network))) {
        return Optional.empty();
      }
      if (hasContainers(old)) {
        return Optional.of(
            ("a container on this node is still attached to the conflicting old network %1$s;"
                    + " remove the container (see docker network inspect %1$s)")
                .formatted(old.getName()));
      }
      // The last container may have left since the previous attempt.
      if (removeUnused(old)) {
        continue;
      }
      if (overlaps || desired.standaloneBlock() != null) {
        return Optional.of(
            "the Docker Engine on this node cannot remove the conflicting old network "
                + old.getName()
                + ", although it has no containers; restart the Docker Engine");
      }
      renamed.add(desired.id());
    }
    return Optional.empty();
  }

  private boolean hasContainers(Network network) throws RuntimeFailure {
    List<String> filter = List.of(network.getId());
    return !engine
        .query(docker -> docker.listContainersCmd().withShowAll(true).withNetworkFilter(filter))
        .isEmpty();
  }

  private static boolean overlaps(Network existing, Overlay desired) {
    return DeviceNames.bridge(desired.vni())
            .equals(orEmpty(existing.getOptions()).get(BRIDGE_NAME_OPTION))
        || subnets(existing).stream()
            .flatMap(config -> Cidr.tryParse(orEmpty(config.getSubnet())).stream())
            .anyMatch(desired.subnets().getFirst().range()::overlaps);
  }

  private static boolean isUpToDate(Overlay overlay, Network network) {
    return belongsTo(overlay, network)
        && subnets(network).stream()
            .anyMatch(config -> allocationRange(overlay).equals(config.getIpRange()));
  }

  /**
   * Returns the range from which the engine may allocate addresses. The managers allocate all other
   * addresses. If the network has no range for standalone containers, this returns only the gateway
   * address, which is already in use, so that the engine rejects such containers.
   */
  private static String allocationRange(Overlay overlay) {
    @Nullable Cidr standalone = overlay.standaloneBlock();
    return standalone == null
        ? overlay.subnets().getFirst().gateway() + "/" + Integer.SIZE
        : standalone.toString();
  }

  private void ensure(Overlay overlay, @Nullable Network existing) throws RuntimeFailure {
    if (existing != null && belongsTo(overlay, existing)) {
      return;
    }
    if (overlay.subnets().size() != 1) {
      throw creationFailure(
          overlay,
          "it has " + overlay.subnets().size() + " subnets, but a bridge network supports only one",
          "recreate it with a single subnet");
    }
    Optional<String> problem =
        HostSubnets.current().findOverlap(overlay.subnets().getFirst().range());
    if (problem.isPresent()) {
      throw creationFailure(overlay, problem.get(), "recreate it with a different subnet");
    }
    try {
      create(overlay);
    } catch (RuntimeFailure.Rejected e) {
      // Strip engine IDs from the message, because they mean nothing to the user and change with
      // every attempt.
      String reason = ENGINE_ID.matcher(e.message()).replaceAll("");
      throw creationFailure(overlay, reason, suggestedFix(overlay, reason));
    }
  }

  private void create(Overlay overlay) throws RuntimeFailure {
    String suffix = renamed.contains(overlay.id()) ? "-" + overlay.vni() : "";
    String name = NetworkNames.choose(engine, overlay) + suffix;
    try {
      bridges.create(overlay);
    } catch (KernelException e) {
      throw new RuntimeFailure.Rejected(String.valueOf(e.getMessage()), e);
    }
    engine.run(docker -> configure(docker.createNetworkCmd().withName(name), overlay));
    names.register(overlay, name);
  }

  private static RuntimeFailure.Rejected creationFailure(
      Overlay overlay, String reason, String suggestedFix) {
    return new RuntimeFailure.Rejected(
        "cannot create network "
            + overlay.name()
            + " on this node: "
            + reason
            + "; "
            + suggestedFix);
  }

  private CreateNetworkCmd configure(CreateNetworkCmd command, Overlay overlay) {
    var subnet = overlay.subnets().getFirst();
    var addresses =
        new Network.Ipam.Config()
            .withSubnet(subnet.range().toString())
            .withIpRange(allocationRange(overlay))
            .withGateway(subnet.gateway().toString());
    Map<String, String> options = new HashMap<>(REQUIRED_OPTIONS);
    options.put(BRIDGE_NAME_OPTION, DeviceNames.bridge(overlay.vni()));
    options.put(OverlayOptions.MTU, String.valueOf(bridges.mtu(overlay)));
    var labels = Map.of(Labels.NODE, node.toString(), NETWORK_LABEL, overlay.id().toString());
    return command
        .withCheckDuplicate(true)
        .withDriver("bridge")
        .withInternal(overlay.internal())
        .withIpam(new Network.Ipam().withConfig(addresses))
        .withOptions(options)
        .withLabels(labels);
  }

  private static String suggestedFix(Overlay overlay, String error) {
    if (error.contains("iptables")) {
      return "restart the Docker Engine to restore its firewall rules";
    }
    // Docker Engine 20.10 reports an identical subnet as a gateway address that is in use.
    if (error.contains("overlap") || error.contains("Address already in use")) {
      return "remove the engine network that overlaps with "
          + overlay.subnets().getFirst().range()
          + " (see docker network ls), or recreate "
          + overlay.name()
          + " with a different subnet";
    }
    return "if another engine network uses this name or the bridge "
        + DeviceNames.bridge(overlay.vni())
        + ", remove it (see docker network ls)";
  }

  /**
   * Removes a network and returns whether the removal succeeded. If the network is still in use,
   * the next reconciliation tries again.
   */
  private boolean removeUnused(Network network) throws RuntimeFailure {
    try {
      // Another client may already have removed the network.
      engine.run(docker -> docker.removeNetworkCmd(network.getId()), HTTP_NOT_FOUND);
      return true;
    } catch (RuntimeFailure.Rejected e) {
      LOG.debug("cannot remove network {} yet: {}", network.getName(), e.message());
      return false;
    }
  }
}
