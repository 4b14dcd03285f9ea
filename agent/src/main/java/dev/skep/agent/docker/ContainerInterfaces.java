package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.Network;
import com.github.dockerjava.api.model.Network.ContainerNetworkConfig;
import dev.skep.agent.docker.EngineModel.InspectedEndpoint;
import dev.skep.agent.docker.EngineModel.InspectedNetworks;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.model.NodeNetworkStatus.Attachment;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.value.Ipv4;
import dev.skep.net.netlink.InterfaceAddresses;
import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NetworkNamespace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Corrects the network interfaces of running containers, and finds the standalone containers that
 * users have attached to cluster networks.
 *
 * <ul>
 *   <li>Other nodes derive a container's MAC address from its IP address, but Docker Engine 28 and
 *       later give standalone containers a random one.
 *   <li>The MTU of an engine network cannot be changed while it is in use, so containers keep
 *       getting the old one after the MTU of the hosts has changed.
 * </ul>
 *
 * <p>The work is done in the background. Packets that arrive earlier may have to be retransmitted.
 */
final class ContainerInterfaces {
  private static final int SHORT_ID_LENGTH = 12;

  private static final Logger LOG = LoggerFactory.getLogger(ContainerInterfaces.class);

  private final DockerEngine engine;
  private final Path procRoot;
  private final Runnable onAttachmentsChanged;
  private final CoalescingTask sync = new CoalescingTask(Thread::startVirtualThread, this::check);
  private volatile List<EngineNetwork> networks = List.of();
  private volatile List<Attachment> attachments = List.of();
  private volatile boolean failed;
  private volatile boolean hasNetworks;
  private volatile boolean checkedOnce;

  /** The networks whose containers have all been checked since the settings last changed. */
  private Set<EngineNetwork> checked = Set.of();

  /** The MTU of each task's interface that has been checked, by endpoint ID. */
  private Map<String, Integer> taskMtus = Map.of();

  private boolean warningLogged;

  /**
   * A cluster network in the engine.
   *
   * @param name the network's name in the engine
   * @param mtu the MTU that containers must have, in bytes
   * @param engineMtu the MTU that the engine gives to new containers, in bytes
   */
  record EngineNetwork(Id id, String name, boolean attachable, int mtu, int engineMtu) {}

  /**
   * Creates an instance that initially monitors no networks.
   *
   * @param procRoot the proc(5) file system of the engine's PID namespace; see {@link
   *     DockerRuntime.Settings}
   */
  ContainerInterfaces(DockerEngine engine, Path procRoot, Runnable onAttachmentsChanged) {
    this.engine = engine;
    this.procRoot = procRoot;
    this.onAttachmentsChanged = onAttachmentsChanged;
  }

  /** Sets the networks that currently exist in the engine. */
  void setNetworks(List<EngineNetwork> current) {
    if (failed
        || !hasNetworks
        || !current.equals(networks)
        || current.stream().anyMatch(EngineNetwork::attachable)) {
      networks = List.copyOf(current);
      hasNetworks = true;
      sync.request();
    }
  }

  /** Checks the containers again, because one of them has started, stopped or been changed. */
  void refresh() {
    sync.request();
  }

  /** Returns the standalone containers that the latest check found. */
  List<Attachment> attachments() {
    return attachments;
  }

  /** Returns whether a check has finished since the networks became known. */
  boolean isChecked() {
    return checkedOnce;
  }

  private void check() {
    if (hasNetworks) {
      sync();
      checkedOnce = true;
    }
  }

  private void sync() {
    List<EngineNetwork> current = networks;
    List<Attachment> found = new ArrayList<>();
    Map<String, Integer> mtus = new HashMap<>();
    try {
      for (EngineNetwork network : current) {
        if (network.attachable()
            || network.mtu() != network.engineMtu()
            || !checked.contains(network)) {
          sync(network, found, mtus);
        }
      }
    } catch (RuntimeFailure | RuntimeException e) {
      LOG.debug("cannot inspect the containers on cluster networks; will retry", e);
      failed = true;
      return;
    }
    failed = false;
    checked = Set.copyOf(current);
    taskMtus = mtus;
    found.sort(Comparator.comparing(Attachment::address));
    if (!found.equals(attachments)) {
      attachments = List.copyOf(found);
      onAttachmentsChanged.run();
    }
  }

  private void sync(EngineNetwork network, List<Attachment> found, Map<String, Integer> mtus)
      throws RuntimeFailure {
    for (var member :
        inspectNetwork(network.name()).map(Network::getContainers).orElse(Map.of()).entrySet()) {
      ContainerNetworkConfig endpoint = member.getValue();
      String id = orEmpty(endpoint.getEndpointId());
      Optional<Ipv4> address =
          Ipv4.tryParse(orEmpty(endpoint.getIpv4Address()).replaceAll("/.*", ""));
      if (Objects.equals(taskMtus.get(id), network.mtu())) {
        mtus.put(id, network.mtu());
        continue;
      }
      Optional<InspectContainerResponse> container = inspectRunning(member.getKey());
      if (address.isPresent() && container.isPresent()) {
        boolean configured = configure(container.get(), address.get(), network.mtu());
        if (!Labels.isTask(
            nameOf(container.get()), orEmpty(container.get().getConfig().getLabels()))) {
          found.add(describe(container.get(), network, address.get()));
        } else if (configured) {
          mtus.put(id, network.mtu());
        }
      }
    }
  }

  private Attachment describe(
      InspectContainerResponse container, EngineNetwork network, Ipv4 address)
      throws RuntimeFailure {
    String id = container.getId().substring(0, SHORT_ID_LENGTH);
    Map<String, InspectedEndpoint> endpoints =
        new TreeMap<>(
            engine
                .find("/containers/" + EnginePaths.segment(id) + "/json", InspectedNetworks.class)
                .map(InspectedNetworks::settings)
                .map(InspectedNetworks.Settings::networks)
                .orElse(Map.of()));
    List<String> names =
        Stream.concat(
                Stream.of(nameOf(container), orEmpty(container.getConfig().getHostName())),
                Stream.ofNullable(endpoints.get(network.name()))
                    .flatMap(endpoint -> orEmpty(endpoint.aliases()).stream()))
            .filter(name -> !name.isEmpty() && !name.equals(id))
            .distinct()
            .toList();
    networks.forEach(other -> endpoints.remove(other.name()));
    List<Ipv4> otherAddresses = new ArrayList<>();
    for (var other : endpoints.entrySet()) {
      // An address on an internal network must not allow the container to resolve external names.
      if (inspectNetwork(other.getKey())
          .filter(found -> !Boolean.TRUE.equals(found.getInternal()))
          .isPresent()) {
        Ipv4.tryParse(orEmpty(other.getValue().address())).ifPresent(otherAddresses::add);
      }
    }
    return new Attachment(network.id(), id, address, names, otherAddresses);
  }

  private static String nameOf(InspectContainerResponse container) {
    return DockerRuntime.stripLeadingSlash(orEmpty(container.getName()));
  }

  private Optional<Network> inspectNetwork(String name) throws RuntimeFailure {
    return engine.find(docker -> docker.inspectNetworkCmd().withNetworkId(name));
  }

  private Optional<InspectContainerResponse> inspectRunning(String container)
      throws RuntimeFailure {
    return engine
        .find(docker -> docker.inspectContainerCmd(container))
        .filter(found -> pid(found) != 0);
  }

  private static long pid(InspectContainerResponse container) {
    return Objects.requireNonNullElse(container.getState().getPidLong(), 0L);
  }

  /** Configures the interface that has the given address, and returns whether it was found. */
  private boolean configure(InspectContainerResponse container, Ipv4 address, int mtu)
      throws RuntimeFailure {
    try {
      return new NetworkNamespace(procRoot.resolve(pid(container) + "/ns/net"))
          .call(() -> configure(address, mtu));
    } catch (KernelException | UncheckedIOException e) {
      if (!warningLogged
          && inspectRunning(container.getId())
              .filter(now -> pid(now) == pid(container))
              .isPresent()) {
        warningLogged = true;
        LOG.warn(
            "cannot configure the network interface of container {}, so it may be unreachable from other"
                + " nodes; skepd needs access to the Docker Engine's processes: {}",
            nameOf(container),
            e.getMessage());
      }
      return false;
    }
  }

  private static boolean configure(Ipv4 address, int mtu) {
    try (NetlinkSocket routes = NetlinkSocket.open(Family.ROUTE)) {
      List<Integer> devices =
          routes.query(InterfaceAddresses.list()).stream()
              .filter(assigned -> assigned.address().equals(address))
              .map(InterfaceAddress::link)
              .toList();
      for (Link link : routes.query(Links.list())) {
        if (devices.contains(link.index()) && !MacAddress.of(address).equals(link.macAddress())) {
          enableArpNotify(link);
          routes.run(Links.setMacAddress(link, MacAddress.of(address)));
        }
        if (devices.contains(link.index()) && link.mtu() != mtu) {
          routes.run(Links.setMtu(link, mtu));
        }
      }
      return !devices.isEmpty();
    }
  }

  /**
   * Enables {@code arp_notify} (see ip-sysctl), so that the kernel announces the new MAC address to
   * local neighbors that cached the old one.
   */
  private static void enableArpNotify(Link link) {
    try {
      Files.writeString(Path.of("/proc/sys/net/ipv4/conf", link.name(), "arp_notify"), "1");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
