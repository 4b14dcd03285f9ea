package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/**
 * Routing mesh ports that preserve the client's address. The host forwards their external clients
 * directly to local tasks.
 *
 * @param serving the addresses of the local tasks that receive new connections
 * @param connected the addresses of the local tasks whose connections are kept
 */
record LocalPort(PortGroup group, List<Ipv4> serving, List<Ipv4> connected) {
  static List<LocalPort> of(List<Segment> segments) {
    List<LocalPort> ports = new ArrayList<>();
    for (Segment segment : segments) {
      for (Service service : segment.overlay().services()) {
        for (PortGroup group :
            PortGroup.of(service.ports().stream().filter(IngressPort::preserveClientIp).toList())) {
          List<Backend> local =
              service.tasks().stream().filter(task -> segment.isLocal(task.address())).toList();
          ports.add(
              new LocalPort(
                  group,
                  addresses(local, task -> task.state() == Backend.State.SERVING, segments),
                  addresses(local, Backend::hasConnections, segments)));
        }
      }
    }
    return ports;
  }

  /**
   * Returns the address of each task on the network of its default route, because responses to the
   * client leave through that network. The engine selects the first network by name that is not
   * internal.
   */
  private static List<Ipv4> addresses(
      List<Backend> tasks, Predicate<Backend> condition, List<Segment> segments) {
    List<Overlay> candidates =
        segments.stream()
            .map(Segment::overlay)
            .filter(overlay -> !overlay.internal())
            .sorted(Comparator.comparing(Overlay::name))
            .toList();
    return tasks.stream()
        .filter(condition)
        .flatMap(task ->
            candidates.stream()
                .flatMap(overlay -> overlay.services().stream())
                .flatMap(service -> service.tasks().stream())
                .filter(other -> other.id().equals(task.id()))
                .limit(1))
        .map(Backend::address)
        .toList();
  }
}
