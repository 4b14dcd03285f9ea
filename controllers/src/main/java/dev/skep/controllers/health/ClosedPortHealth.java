package dev.skep.controllers.health;

import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus.ClosedPort;
import dev.skep.api.model.Service;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Computes the condition of a route from the closed ports that the nodes report. */
final class ClosedPortHealth {
  private ClosedPortHealth() {}

  /**
   * Returns the condition, or empty if no node reports the port.
   *
   * @param nodes the nodes that have a running task of the service; other reports are ignored
   */
  static Optional<RouteCondition> evaluate(Service service, int port, List<Node> nodes) {
    List<Node> affected =
        nodes.stream().filter(node -> report(node, service, port).isPresent()).toList();
    if (affected.isEmpty()) {
      return Optional.empty();
    }
    Node first = affected.getFirst();
    String problem = describe(report(first, service, port).orElseThrow());
    String name = service.meta().name();
    Instant since = service.meta().updatedAt();
    return Optional.of(
        affected.size() == nodes.size()
            ? RouteCondition.failed(
                HealthReason.PORT_CLOSED, "service %s %s".formatted(name, problem), since)
            : RouteCondition.degraded(
                HealthReason.PORT_CLOSED,
                "on %s, service %s %s".formatted(first.meta().name(), name, problem),
                since));
  }

  private static Optional<ClosedPort> report(Node node, Service service, int port) {
    return Optional.ofNullable(node.description().network()).stream()
        .flatMap(network -> network.closedPorts().stream())
        .filter(closed -> closed.service().equals(service.id()) && closed.port() == port)
        .findFirst();
  }

  private static String describe(ClosedPort closed) {
    int port = closed.port();
    if (closed.loopbackOnly()) {
      return "listens on port " + port + " only on 127.0.0.1; make it listen on 0.0.0.0";
    } else if (closed.listening().contains(port)) {
      return "listens on port " + port + " only on another network; make it listen on 0.0.0.0";
    } else if (closed.listening().isEmpty()) {
      return "does not listen on port " + port + " or on any other TCP port; check its logs";
    }
    String others =
        closed.listening().stream().map(String::valueOf).collect(Collectors.joining(", "));
    return "does not listen on port %s; it listens on %s. Change the route's port"
        .formatted(port, others);
  }
}
