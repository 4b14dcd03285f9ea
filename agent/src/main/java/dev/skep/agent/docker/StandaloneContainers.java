package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import com.github.dockerjava.api.model.EventType;
import com.github.dockerjava.api.model.Network;
import com.github.dockerjava.api.model.Network.ContainerNetworkConfig;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Corrects the MAC addresses of standalone containers that users attach to cluster networks.
 *
 * <p>Other nodes derive a container's MAC address from its IP address. Tasks are created with the
 * derived address, but Docker Engine 28 and later give standalone containers a random one. This
 * class sets the derived address on every relevant engine event and on every network
 * reconciliation. Packets that arrive earlier are dropped and must be retransmitted.
 */
final class StandaloneContainers implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StandaloneContainers.class);

  private final DockerEngine engine;
  private final Path procRoot;
  private Map<Overlay, String> attachable = Map.of();
  private @Nullable EngineEvents events;

  /** Whether a failure to change a MAC address has already been logged. */
  private boolean warningLogged;

  /**
   * Creates an instance that initially monitors no networks.
   *
   * @param procRoot the proc(5) file system of the engine's PID namespace; see {@link
   *     DockerRuntime.Settings}
   */
  StandaloneContainers(DockerEngine engine, Path procRoot) {
    this.engine = engine;
    this.procRoot = procRoot;
  }

  /** Sets the networks that currently exist in the engine, mapped to their engine names. */
  synchronized void setNetworks(Map<Overlay, String> networks) {
    attachable = new HashMap<>(networks);
    attachable.keySet().removeIf(overlay -> overlay.standaloneBlock() == null);
    if (attachable.isEmpty()) {
      return;
    }
    if (events == null) {
      events =
          new EngineEvents(
              engine,
              command ->
                  command
                      .withEventTypeFilter(EventType.CONTAINER, EventType.NETWORK)
                      .withEventFilter("start", "connect"),
              this::syncMacAddresses,
              (action, attributes) -> syncMacAddresses());
    }
    syncMacAddresses();
  }

  private synchronized void syncMacAddresses() {
    for (Overlay overlay : attachable.keySet()) {
      try {
        Cidr standaloneRange =
            Objects.requireNonNull(
                overlay.standaloneBlock(), "only attachable networks are tracked");
        for (var member : attachedContainers(overlay).entrySet()) {
          syncMacAddresses(member.getKey(), member.getValue(), standaloneRange);
        }
      } catch (RuntimeFailure e) {
        LOG.debug(
            "cannot inspect the containers on network {}, retrying later: {}",
            overlay.name(),
            e.message());
      }
    }
  }

  private Map<String, ContainerNetworkConfig> attachedContainers(Overlay overlay)
      throws RuntimeFailure {
    String name = attachable.getOrDefault(overlay, overlay.name());
    return engine
        .find(docker -> docker.inspectNetworkCmd().withNetworkId(name))
        .map(Network::getContainers)
        .orElse(Map.of());
  }

  private void syncMacAddresses(
      String container, ContainerNetworkConfig member, Cidr standaloneRange) throws RuntimeFailure {
    Optional<Ipv4> address =
        Ipv4.tryParse(orEmpty(member.getIpv4Address()).replaceAll("/.*", ""))
            .filter(standaloneRange::contains);
    if (address.isEmpty()) {
      return;
    }
    long pid = pid(container);
    if (pid == 0) {
      return;
    }
    try {
      new NetworkNamespace(procRoot.resolve(pid + "/ns/net"))
          .run(() -> setMacAddress(address.get()));
    } catch (KernelException | UncheckedIOException e) {
      boolean exited = pid(container) != pid;
      if (!exited && !warningLogged) {
        warningLogged = true;
        LOG.warn(
            "container {} and other standalone containers on cluster networks may be unreachable"
                + " from other nodes; skepd needs access to the Docker Engine's processes: {}",
            container,
            e.getMessage());
      }
    }
  }

  private long pid(String container) throws RuntimeFailure {
    return engine
        .find(docker -> docker.inspectContainerCmd(container))
        .map(found -> found.getState().getPidLong())
        .orElse(0L);
  }

  /**
   * Sets the derived MAC address on the interface that has the given IP address. Must run in the
   * container's network namespace.
   */
  private static void setMacAddress(Ipv4 address) {
    MacAddress desired = MacAddress.of(address);
    try (NetlinkSocket routes = NetlinkSocket.open(Family.ROUTE)) {
      List<InterfaceAddress> addresses = routes.query(InterfaceAddresses.list());
      for (Link link : routes.query(Links.list())) {
        boolean found =
            addresses.stream()
                .anyMatch(assigned ->
                    assigned.link() == link.index() && assigned.address().equals(address));
        if (found && !desired.equals(link.macAddress())) {
          enableArpNotify(link);
          routes.run(List.of(Links.setMacAddress(link, desired)));
        }
      }
    }
  }

  /**
   * Enables {@code arp_notify} (see ip-sysctl), so that the kernel announces the new MAC address to
   * local neighbors that cached the old one.
   */
  private static void enableArpNotify(Link link) {
    Path setting = Path.of("/proc/sys/net/ipv4/conf", link.name(), "arp_notify");
    try {
      Files.writeString(setting, "1");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public synchronized void close() {
    attachable = Map.of();
    if (events != null) {
      events.close();
    }
  }
}
