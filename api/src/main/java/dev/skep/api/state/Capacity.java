package dev.skep.api.state;

import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.index.NodeReservations;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether a node has capacity for another task. The scheduler and the state machine share
 * these checks.
 */
public final class Capacity {
  private Capacity() {}

  /**
   * Returns the reason why the node cannot accommodate a task with the given spec, or null if it
   * can.
   */
  static @Nullable String check(Node node, NodeReservations reservations, ServiceSpec spec) {
    if (!hasResources(node, reservations, spec)) {
      return "insufficient resources on node " + node.meta().name();
    }
    return findHostPortConflict(reservations, spec)
        .map(port ->
            "host-mode port %s/%s is in use on node %s"
                .formatted(port.published(), port.protocol().wireName(), node.meta().name()))
        .orElse(null);
  }

  /** Returns whether the node has enough unreserved resources for the spec's reservations. */
  public static boolean hasResources(Node node, NodeReservations reservations, ServiceSpec spec) {
    TaskSpec.Amount required = spec.task().resources().reservations();
    Node.Description available = node.description();
    return (required.nanoCpus() == 0
            || required.nanoCpus() <= available.nanoCpus() - reservations.nanoCpus())
        && (required.memoryBytes() == 0
            || required.memoryBytes() <= available.memoryBytes() - reservations.memoryBytes())
        && (required.generic().isEmpty()
            || required.generic().entrySet().stream()
                .allMatch(requirement -> hasGeneric(available, reservations, requirement)));
  }

  private static boolean hasGeneric(
      Node.Description available,
      NodeReservations reservations,
      Map.Entry<String, Long> requirement) {
    return requirement.getValue()
        <= available.genericResources().getOrDefault(requirement.getKey(), 0L)
            - reservations.reserved(requirement.getKey());
  }

  /**
   * Returns a task that is being assigned, with a name for each generic resource that it reserves
   * and that the node names. The names of tasks that have not terminated are in use.
   */
  static Task withNamedResources(StateDraft draft, Node node, Task task) {
    Map<String, List<String>> offered = node.description().namedResources();
    if (offered.isEmpty()) {
      return task;
    }
    Map<String, List<String>> assigned = new TreeMap<>();
    draft
        .specOf(task.revision())
        .task()
        .resources()
        .reservations()
        .generic()
        .forEach((kind, amount) -> {
          if (offered.containsKey(kind)) {
            Set<String> free = new LinkedHashSet<>(offered.get(kind));
            draft
                .tasksOnNode(node.id())
                .filter(Task::occupiesNode)
                .flatMap(other -> other.namedResources().getOrDefault(kind, List.of()).stream())
                .forEach(free::remove);
            assigned.put(kind, free.stream().limit(Math.max(0, amount)).toList());
          }
        });
    return task.withNamedResources(assigned);
  }

  /**
   * Returns a fixed host port of the spec that is already in use on the node, or empty if all are
   * free.
   */
  public static Optional<PublishedPort> findHostPortConflict(
      NodeReservations reservations, ServiceSpec spec) {
    return spec.endpoint().ports().stream()
        .filter(port -> port.mode() == PublishMode.HOST && port.published() != 0)
        .filter(port -> reservations.hasPort(port.protocol(), port.published()))
        .findFirst();
  }
}
