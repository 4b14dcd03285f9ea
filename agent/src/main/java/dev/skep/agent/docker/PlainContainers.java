package dev.skep.agent.docker;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.session.NodeNetworks.Overlay;
import dev.skep.api.tree.Tree;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.net.netlink.HardwareAddress;
import dev.skep.net.netlink.InterfaceAddresses;
import dev.skep.net.netlink.InterfaceAddresses.Assigned;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.Links;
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
 * Containers that users start on the cluster's networks by themselves. Other nodes know an address
 * by the hardware address that follows from it. The engine gives tasks theirs, but to plain
 * containers random ones since version 28; here they get the right ones, when the engine tells of
 * them and at each look at the networks. What is sent to them before is lost, and sent again.
 */
final class PlainContainers implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PlainContainers.class);

  private final DockerEngine engine;
  private final Path processes;
  private Map<Overlay, String> open = Map.of();
  private @Nullable EngineEvents events;

  /** Whether it was logged that hardware addresses cannot be changed here. */
  private boolean told;

  /**
   * @param processes as in {@link DockerRuntime.Settings}
   */
  PlainContainers(DockerEngine engine, Path processes) {
    this.engine = engine;
    this.processes = processes;
  }

  /** Takes note of the networks that the engine has now, and how it calls them. */
  synchronized void show(Map<Overlay, String> networks) {
    open = new HashMap<>(networks);
    open.keySet().removeIf(overlay -> overlay.plain() == null);
    if (open.isEmpty()) {
      return;
    }
    if (events == null) {
      events =
          new EngineEvents(
              engine,
              Map.of("type", List.of("container", "network"), "event", List.of("start", "connect")),
              this::look,
              (action, attributes) -> look());
    }
    look();
  }

  private synchronized void look() {
    for (Overlay overlay : open.keySet()) {
      try {
        Cidr plain = Objects.requireNonNull(overlay.plain(), "only open networks are kept");
        for (var member : members(overlay).entrySet()) {
          look(member.getKey(), member.getValue(), plain);
        }
      } catch (RuntimeFailure e) {
        LOG.debug("the containers on {} are looked at again later: {}", overlay.name(), e.text());
      }
    }
  }

  private Map<String, Tree> members(Overlay overlay) throws RuntimeFailure {
    return engine
        .find(EngineRequest.get("/networks/" + open.getOrDefault(overlay, overlay.name())))
        .map(network -> network.at("Containers").fields())
        .orElse(Map.of());
  }

  private void look(String container, Tree member, Cidr plain) throws RuntimeFailure {
    Optional<Ipv4> address =
        Ipv4.read(member.at("IPv4Address").text().replaceAll("/.*", "")).filter(plain::contains);
    if (address.isEmpty()) {
      return;
    }
    long process = process(container);
    if (process == 0) {
      return;
    }
    try {
      new NetworkNamespace(processes.resolve(process + "/ns/net")).run(() -> level(address.get()));
    } catch (KernelException | UncheckedIOException e) {
      boolean ended = process(container) != process;
      if (!ended && !told) {
        told = true;
        LOG.warn(
            "other nodes may not reach container {} and others that users started on networks of the"
                + " cluster; skepd needs to see the processes of the Docker Engine: {}",
            container,
            e.getMessage());
      }
    }
  }

  private long process(String container) throws RuntimeFailure {
    return engine
        .find(EngineRequest.get("/containers/" + container + "/json"))
        .map(found -> found.at("State").at("Pid").number())
        .orElse(0L);
  }

  /** In the container's own namespace. */
  private static void level(Ipv4 address) {
    HardwareAddress wanted = HardwareAddress.of(address);
    try (NetlinkSocket routes = NetlinkSocket.open(Family.ROUTE)) {
      List<Assigned> addresses = routes.all(InterfaceAddresses.all());
      for (Link link : routes.all(Links.all())) {
        boolean found =
            addresses.stream()
                .anyMatch(one -> one.link() == link.index() && one.address().equals(address));
        if (found && !wanted.equals(link.hardware())) {
          announceChanges(link);
          routes.run(List.of(Links.hardware(link, wanted)));
        }
      }
    }
  }

  /**
   * The kernel then tells the neighbours on this node, which may know the former one (ip-sysctl).
   */
  private static void announceChanges(Link link) {
    Path setting = Path.of("/proc/sys/net/ipv4/conf", link.name(), "arp_notify");
    try {
      Files.writeString(setting, "1");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public synchronized void close() {
    open = Map.of();
    if (events != null) {
      events.close();
    }
  }
}
