package dev.skep.controllers.network;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec.Endpoint;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Protocol;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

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
    List<PublishedPort> reusable =
        new ArrayList<>(
            assigned.stream()
                .filter(p -> !desired.publishesExplicitly(p.protocol(), p.published()))
                .toList());
    List<PublishedPort> numbered = new ArrayList<>();
    Set<PublishedPort> taken = new HashSet<>();
    for (PublishedPort port : desired.dynamicPorts()) {
      Optional<PublishedPort> kept =
          reusable.stream().filter(p -> p.withPublished(0).equals(port)).findFirst();
      kept.ifPresent(reusable::remove);
      Optional<PublishedPort> next = kept.or(() -> lowestFree(port, desired, taken));
      if (next.isEmpty()) {
        return Optional.empty();
      }
      taken.add(next.get());
      numbered.add(next.get());
    }
    numbered.forEach(port -> allocatedPorts(port.protocol()).add(port.published()));
    return Optional.of(numbered);
  }

  private Optional<PublishedPort> lowestFree(
      PublishedPort port, Endpoint desired, Set<PublishedPort> taken) {
    for (int portNumber = PublishedPort.FIRST_DYNAMIC_PORT;
        portNumber <= PublishedPort.LAST_DYNAMIC_PORT;
        portNumber++) {
      PublishedPort candidate = port.withPublished(portNumber);
      if (isFree(candidate, desired) && taken.stream().noneMatch(t -> isSamePort(t, candidate))) {
        return Optional.of(candidate);
      }
    }
    return Optional.empty();
  }

  private static boolean isSamePort(PublishedPort first, PublishedPort second) {
    return first.protocol() == second.protocol() && first.published() == second.published();
  }

  private boolean isFree(PublishedPort port, Endpoint desired) {
    return !allocatedPorts(port.protocol()).contains(port.published())
        && !state.settings().isTunnelPort(port.protocol(), port.published())
        && !desired.publishesExplicitly(port.protocol(), port.published())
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
