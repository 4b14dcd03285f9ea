package dev.skep.controllers.network;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec.Endpoint;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Protocol;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Allocates ingress ports during a reconciliation pass, using the lowest free port for each
 * protocol.
 */
final class PortPool {
  private final ClusterState state;
  private final Map<Protocol, Set<Integer>> allocated = new EnumMap<>(Protocol.class);

  PortPool(ClusterState state) {
    this.state = state;
  }

  /**
   * Assigns a published port number to each service port that does not specify one. Previously
   * assigned numbers are kept.
   *
   * @param assigned the ports that were previously assigned to the service
   * @return the ports with their numbers assigned, or empty if the range is exhausted, in which
   *     case nothing is allocated
   */
  Optional<List<PublishedPort>> allocate(Endpoint desired, List<PublishedPort> assigned) {
    Set<Node.Port> explicit = desired.explicitPorts();
    List<PublishedPort> reusable =
        assigned.stream().filter(port -> !explicit.contains(port.nodePort())).toList();
    Map<Protocol, Iterator<Integer>> free = new EnumMap<>(Protocol.class);
    List<PublishedPort> numbered = new ArrayList<>();
    for (PublishedPort port :
        new Endpoint(desired.mode(), desired.dynamicPorts()).resolvePorts(reusable)) {
      Iterator<Integer> numbers =
          free.computeIfAbsent(port.protocol(), _ -> freeNumbers(port, explicit));
      if (port.isDynamic() && !numbers.hasNext()) {
        return Optional.empty();
      }
      numbered.add(port.isDynamic() ? port.withPublished(numbers.next()) : port);
    }
    numbered.forEach(port -> allocatedPorts(port.protocol()).add(port.published()));
    return Optional.of(numbered);
  }

  /** Returns the free numbers for a port's protocol in ascending order. */
  private Iterator<Integer> freeNumbers(PublishedPort port, Set<Node.Port> explicit) {
    return IntStream.rangeClosed(PublishedPort.FIRST_DYNAMIC_PORT, PublishedPort.LAST_DYNAMIC_PORT)
        .filter(number -> isFree(port.withPublished(number), explicit))
        .iterator();
  }

  private boolean isFree(PublishedPort port, Set<Node.Port> explicit) {
    return !allocatedPorts(port.protocol()).contains(port.published())
        && !state.settings().isTunnelPort(port.protocol(), port.published())
        && !explicit.contains(port.nodePort())
        && state.ingressPortOwner(port.protocol(), port.published()).isEmpty()
        && !state.isHostPortPublished(port.protocol(), port.published());
  }

  private Set<Integer> allocatedPorts(Protocol protocol) {
    return allocated.computeIfAbsent(protocol, ignored -> new HashSet<>());
  }

  /** Returns the wait reason for an exhausted port range. */
  static Reason exhausted() {
    return ReasonCode.PORTS_EXHAUSTED.of(
        PublishedPort.FIRST_DYNAMIC_PORT, PublishedPort.LAST_DYNAMIC_PORT);
  }
}
