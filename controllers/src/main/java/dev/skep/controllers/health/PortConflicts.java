package dev.skep.controllers.health;

import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Strings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The routing mesh ports that ready nodes cannot open. */
final class PortConflicts {
  /** The names of the affected nodes, sorted by node ID. */
  private final Map<Node.Port, List<String>> nodesByPort = new HashMap<>();

  PortConflicts(ClusterState state) {
    for (Node node : state.nodesById()) {
      if (node.status().state() == Node.State.READY) {
        for (Node.Port port : node.description().conflictingPorts()) {
          nodesByPort.computeIfAbsent(port, _ -> new ArrayList<>()).add(node.meta().name());
        }
      }
    }
  }

  /** Returns a message that names the nodes that cannot open a port, or empty if all can. */
  Optional<String> describe(PublishedPort published) {
    Node.Port port = new Node.Port(published.protocol(), published.published());
    List<String> nodes = nodesByPort.getOrDefault(port, List.of());
    if (published.mode() != PublishMode.INGRESS || nodes.isEmpty()) {
      return Optional.empty();
    }
    String others =
        nodes.size() == 1 ? "" : " and " + Strings.pluralize(nodes.size() - 1, "other node");
    return Optional.of(
        "another process is using port %s on %s%s".formatted(port, nodes.getFirst(), others));
  }
}
