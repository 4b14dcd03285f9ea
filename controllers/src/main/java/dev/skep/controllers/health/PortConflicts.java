package dev.skep.controllers.health;

import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.rest.HealthView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The routing mesh ports that ready nodes cannot open. */
final class PortConflicts {
  /** The affected nodes, sorted by node ID. */
  private final Map<Node.Port, List<Node>> nodesByPort = new HashMap<>();

  PortConflicts(ClusterState state) {
    for (Node node : state.nodesById()) {
      if (node.status().state() == Node.State.READY) {
        for (Node.Port port : node.description().conflictingPorts()) {
          nodesByPort.computeIfAbsent(port, _ -> new ArrayList<>()).add(node);
        }
      }
    }
  }

  /**
   * Returns the condition of a service whose port some nodes cannot open, or empty if all can. The
   * start of a conflict is not recorded, so the condition has the earliest possible time.
   *
   * @param changedAt the time of the service's last change
   */
  Optional<HealthView> condition(PublishedPort published, Instant changedAt) {
    Node.Port port = new Node.Port(published.protocol(), published.published());
    List<Node> nodes = nodesByPort.getOrDefault(port, List.of());
    if (published.mode() != PublishMode.INGRESS || nodes.isEmpty()) {
      return Optional.empty();
    }
    String others =
        nodes.size() == 1 ? "" : " and " + Strings.pluralize(nodes.size() - 1, "other node");
    String message =
        "%s port %s on %s%s"
            .formatted(
                isCausedByFileLimit(nodes)
                    ? "skepd's limit on open files is too low for"
                    : "another process is using",
                port,
                nodes.getFirst().meta().name(),
                others);
    Instant joinedAt =
        Collections.min(nodes.stream().map(node -> node.meta().createdAt()).toList());
    return Optional.of(
        HealthView.degraded(
            HealthReason.PORT_UNAVAILABLE,
            message,
            joinedAt.isAfter(changedAt) ? joinedAt : changedAt));
  }

  /** Returns whether the limit on open files is the cause on all nodes that cannot open a port. */
  static boolean isCausedByFileLimit(List<Node> nodes) {
    return nodes.stream().allMatch(node -> node.description().reachedOpenFileLimit());
  }
}
