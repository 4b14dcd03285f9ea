package dev.skep.controllers.health;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.state.ClusterState;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds the reason why a service as a whole is not progressing. */
public final class ServiceWaitReason {
  private ServiceWaitReason() {}

  /**
   * Returns the service's own wait reason, or else that of its tasks, or else a port conflict.
   *
   * @param spec the service's current spec
   */
  public static Optional<Reason> of(ClusterState state, Service service, ServiceSpec spec) {
    return state
        .waitReason(service.id())
        .or(() -> taskWaitReason(state, service))
        .or(() -> portConflict(state, service, spec));
  }

  /**
   * Returns the most common wait reason among the service's tasks, or empty if no task is waiting.
   */
  private static Optional<Reason> taskWaitReason(ClusterState state, Service service) {
    Map<Reason, Integer> reasons = new HashMap<>();
    state
        .tasksOfService(service.id())
        .filter(task -> task.shouldRun() && !state.awaitsNode(task))
        .flatMap(task -> state.waitReason(task.id()).stream())
        .forEach(reason -> reasons.merge(reason, 1, Integer::sum));
    return reasons.entrySet().stream()
        .min(
            Map.Entry.<Reason, Integer>comparingByValue(Comparator.reverseOrder())
                .thenComparing(entry -> entry.getKey().message()))
        .map(entry -> ReasonCode.TASKS_WAITING.of(entry.getValue()).causedBy(entry.getKey()));
  }

  /**
   * Returns a warning if a published port is unavailable on a node because another process is using
   * it.
   */
  static Optional<Reason> portConflict(ClusterState state, Service service, ServiceSpec spec) {
    Set<Node.Port> published =
        spec.endpoint().resolvePorts(service.allocatedEndpoint().ports()).stream()
            .filter(port -> port.mode() == PublishMode.INGRESS)
            .map(port -> new Node.Port(port.protocol(), port.published()))
            .collect(Collectors.toSet());
    if (published.isEmpty()) {
      return Optional.empty();
    }
    List<Node> nodes =
        state.nodes().filter(node -> node.status().state() == Node.State.READY).toList();
    Set<Node.Port> usedEverywhere = new HashSet<>(nodes.isEmpty() ? Set.of() : published);
    nodes.forEach(
        node -> usedEverywhere.retainAll(new HashSet<>(node.description().conflictingPorts())));
    return usedEverywhere.stream()
        .map(port -> ReasonCode.PORT_UNAVAILABLE.of(port, inUse(nodes)))
        .min(Comparator.comparing(Reason::message))
        .or(() ->
            nodes.stream()
                .flatMap(node ->
                    node.description().conflictingPorts().stream()
                        .filter(published::contains)
                        .map(port ->
                            ReasonCode.PORT_UNAVAILABLE_ON_NODE.of(
                                port, node.meta().name(), inUse(List.of(node)))))
                .min(Comparator.comparing(Reason::message)));
  }

  private static String inUse(List<Node> nodes) {
    return PortConflicts.isCausedByFileLimit(nodes) ? "" : "true";
  }
}
