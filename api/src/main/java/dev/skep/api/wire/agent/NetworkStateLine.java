package dev.skep.api.wire.agent;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonSubTypes.Type;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.api.wire.agent.NodeNetworks.StandaloneContainer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/**
 * One line in the flattened representation of a node's networks, which allows changes to be sent as
 * line-based diffs. The members come first, and then the floating addresses. Each network line is
 * followed by the network's endpoints, its standalone containers, and its services. Each service
 * line is followed by the service's tasks.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "line")
@JsonSubTypes({
  @Type(value = Member.class, name = "member"),
  @Type(value = AssignedAddress.class, name = "floatingAddress"),
  @Type(value = StandaloneContainer.class, name = "container"),
  @Type(value = Overlay.class, name = "network"),
  @Type(value = Endpoint.class, name = "endpoint"),
  @Type(value = Service.class, name = "service"),
  @Type(value = Backend.class, name = "task")
})
public sealed interface NetworkStateLine
    permits Member, AssignedAddress, StandaloneContainer, Overlay, Endpoint, Service, Backend {
  /** Flattens networks into a list of lines. */
  static List<NetworkStateLine> of(NodeNetworks networks) {
    List<NetworkStateLine> lines = new ArrayList<>(networks.members());
    lines.addAll(networks.floatingAddresses());
    for (Overlay overlay : networks.overlays()) {
      lines.add(overlay.withEndpoints(List.of()).withContainers(List.of()).withServices(List.of()));
      lines.addAll(overlay.endpoints());
      lines.addAll(overlay.containers());
      for (Service service : overlay.services()) {
        lines.add(service.withTasks(List.of()));
        lines.addAll(service.tasks());
      }
    }
    return lines;
  }

  /**
   * Rebuilds networks from a list of lines.
   *
   * @throws IllegalArgumentException if the lines are not in a valid order
   */
  static NodeNetworks parse(
      long revision, int port, int encryptionPort, List<NetworkStateLine> lines) {
    Queue<NetworkStateLine> remaining = new ArrayDeque<>(lines);
    List<Member> members = takeAll(remaining, Member.class);
    List<AssignedAddress> addresses = takeAll(remaining, AssignedAddress.class);
    List<Overlay> overlays = new ArrayList<>();
    while (remaining.peek() instanceof Overlay overlay) {
      remaining.remove();
      List<Endpoint> endpoints = takeAll(remaining, Endpoint.class);
      List<StandaloneContainer> containers = takeAll(remaining, StandaloneContainer.class);
      List<Service> services = new ArrayList<>();
      while (remaining.peek() instanceof Service service) {
        remaining.remove();
        services.add(service.withTasks(takeAll(remaining, Backend.class)));
      }
      overlays.add(
          overlay.withEndpoints(endpoints).withContainers(containers).withServices(services));
    }
    if (!remaining.isEmpty()) {
      throw new IllegalArgumentException("unexpected line in network state: " + remaining.peek());
    }
    return new NodeNetworks(revision, port, encryptionPort, members, overlays, addresses);
  }

  /** Removes the leading lines of the given type and returns them. */
  private static <T extends NetworkStateLine> List<T> takeAll(
      Queue<NetworkStateLine> lines, Class<T> type) {
    List<T> taken = new ArrayList<>();
    while (type.isInstance(lines.peek())) {
      taken.add(type.cast(lines.remove()));
    }
    return taken;
  }
}
