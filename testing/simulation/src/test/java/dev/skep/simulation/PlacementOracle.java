package dev.skep.simulation;

import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.Affinity;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.slots.SlotId;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Evaluates placement rules without the scheduler's code. While tasks start and stop, a node can be
 * neither {@linkplain #findViolation ruled out} nor {@linkplain #hasRoom certain to have room}.
 */
final class PlacementOracle {
  private PlacementOracle() {}

  /** Evaluates a constraint or expression. Only the forms that the simulation generates work. */
  static boolean matches(String expression, Node node) {
    String[] parts = expression.split(" ", 3);
    if (parts.length == 1) {
      return expression.startsWith("!") == valueOf(expression.replace("!", ""), node).isEmpty();
    }
    String values = ", " + parts[2].replace("(", "").replace(")", "") + ",";
    return (parts[1].equals("==") || parts[1].equals("in"))
        == values.contains(", " + valueOf(parts[0], node) + ",");
  }

  private static String valueOf(String key, Node node) {
    return switch (key) {
      case "" -> node.id().toString();
      case "node.role" -> node.role().name().toLowerCase(Locale.ROOT);
      case "node.hostname" -> node.description().hostname();
      default -> node.meta().labels().getOrDefault(key.substring("node.labels.".length()), "");
    };
  }

  /** Returns whether a node satisfies Swarm's constraints, which evict even if no node is left. */
  static boolean meetsConstraints(ServiceSpec spec, Node node) {
    return spec.task().placement().constraints().stream().allMatch(it -> matches(it, node));
  }

  /** Returns whether a node satisfies all rules that do not depend on other tasks. */
  static boolean allows(ServiceSpec spec, Node node) {
    Placement placement = spec.task().placement();
    return meetsConstraints(spec, node)
        && placement.require().stream().allMatch(it -> matches(it, node))
        && (placement.dedicated().equals("*") || placement.dedicated().equals(node.dedicated()));
  }

  /** Returns the spec whose rules apply to a task. The rules of a job change in place. */
  static ServiceSpec specOf(ClusterState state, Task task) {
    ServiceSpec own = state.serviceRevision(task.revision()).orElseThrow().spec();
    return state.spec(task.service()).filter(own::hasSameTaskConfig).orElse(own);
  }

  /**
   * Returns a rule that a task certainly violates on a node, or empty if there is none.
   *
   * @param rivals selects the desired tasks that count for {@code apart}
   */
  static Optional<String> findViolation(
      ClusterState state, Task task, ServiceSpec spec, Node node, Predicate<Task> rivals) {
    if (!allows(spec, node)) {
      return Optional.of(spec.task().placement().toString());
    }
    return findRival(state, task, spec, node, rivals.and(other -> isPlaced(state, other)))
        .map(other -> "apart from " + TraceFormatter.describe(other))
        .or(() ->
            findMissingPartner(state, spec, node, Task::shouldRun).map(rule -> "with " + rule));
  }

  /** Returns whether a node can certainly take one more task, regardless of its volumes. */
  static boolean hasRoom(ClusterState state, Task task, ServiceSpec spec, Node node) {
    return node.acceptsTasks()
        && allows(spec, node)
        && hasCapacity(state, task, spec, node)
        && findRival(state, task, spec, node, other -> other.shouldRun() || other.occupiesNode())
            .isEmpty()
        && findMissingPartner(state, spec, node, other -> isPlaced(state, other)).isEmpty();
  }

  private static boolean hasCapacity(ClusterState state, Task task, ServiceSpec spec, Node node) {
    // A task that waits for an operation on its volume keeps its capacity.
    List<Task> present =
        state
            .tasks()
            .filter(it ->
                it.occupiesNode() || (it.shouldRun() && it.displacement() && !it.equals(task)))
            .filter(it -> locationOf(state, it).map(Node::id).equals(Optional.of(node.id())))
            .toList();
    List<ServiceSpec> specs = present.stream().map(it -> specOf(state, it)).toList();
    List<TaskSpec.Amount> amounts =
        Stream.concat(specs.stream(), Stream.of(spec))
            .map(it -> it.task().resources().reservations())
            .toList();
    Node.Description machine = node.description();
    int maxReplicas = spec.task().placement().maxReplicasPerNode();
    return amounts.stream().mapToLong(it -> it.nanoCpus()).sum() <= machine.nanoCpus()
        && amounts.stream().mapToLong(it -> it.memoryBytes()).sum() <= machine.memoryBytes()
        && amounts.getLast().generic().keySet().stream()
            .allMatch(kind ->
                amounts.stream().mapToLong(it -> it.generic().getOrDefault(kind, 0L)).sum()
                    <= machine.genericResources().getOrDefault(kind, 0L))
        && specs.stream().allMatch(it -> Collections.disjoint(hostPorts(it), hostPorts(spec)))
        && (maxReplicas == 0
            || present.stream().filter(it -> it.service().equals(task.service())).count()
                < maxReplicas);
  }

  private static List<Integer> hostPorts(ServiceSpec spec) {
    return spec.endpoint().ports().stream()
        .filter(port -> port.mode() == PublishedPort.PublishMode.HOST)
        .map(PublishedPort::published)
        .toList();
  }

  private static Optional<Task> findRival(
      ClusterState state, Task task, ServiceSpec spec, Node node, Predicate<Task> counted) {
    return state
        .activeServices()
        .flatMap(service -> {
          List<String> own = apartKeys(spec, service.meta().name());
          // Within a service, a task of an earlier revision is not bound by a rule of the later
          // one.
          List<String> reverse =
              service.id().equals(task.service())
                  ? List.of()
                  : apartKeys(state.spec(service.id()).orElseThrow(), spec.name());
          return own.isEmpty() && reverse.isEmpty()
              ? Stream.empty()
              : state
                  .tasksOfService(service.id())
                  .filter(other -> !SlotId.of(other).equals(SlotId.of(task)) && counted.test(other))
                  .filter(other ->
                      Stream.concat(
                              own.stream(),
                              reverse.stream()
                                  .filter(apartKeys(specOf(state, other), spec.name())::contains))
                          .anyMatch(key ->
                              locationOf(state, other)
                                  .filter(it -> valueOf(key, it).equals(valueOf(key, node)))
                                  .isPresent()));
        })
        .min(Comparator.comparing(Task::id));
  }

  private static List<String> apartKeys(ServiceSpec spec, String other) {
    List<Affinity> rules = spec.task().placement().antiAffinity();
    return rules.isEmpty()
        ? List.of()
        : rules.stream()
            .filter(it -> it.weight() == 0 && it.service().equals(other))
            .map(Affinity::per)
            .toList();
  }

  /** Unlike for {@code apart}, the nodes that lack the label do not form one domain. */
  private static Optional<Affinity> findMissingPartner(
      ClusterState state, ServiceSpec spec, Node node, Predicate<Task> counted) {
    return spec.task().placement().affinity().stream()
        .filter(rule -> rule.weight() == 0)
        .filter(rule -> {
          String key = valueOf(rule.per(), node).isEmpty() ? "" : rule.per();
          return state.serviceByName(rule.service()).stream()
              .flatMap(service -> state.tasksOfService(service.id()))
              .filter(counted)
              .flatMap(other -> locationOf(state, other).stream())
              .noneMatch(it -> valueOf(key, it).equals(valueOf(key, node)));
        })
        .findFirst();
  }

  /** Returns whether a task is desired on a node that is neither down nor drained. */
  static boolean isPlaced(ClusterState state, Task task) {
    return task.shouldRun()
        && task.occupiesNode()
        && locationOf(state, task).filter(it -> !it.evictsTasks()).isPresent();
  }

  /** Returns the node of a task, or the only node on which an unassigned task can run. */
  static Optional<Node> locationOf(ClusterState state, Task task) {
    return Optional.ofNullable(task.node())
        .or(() -> Optional.ofNullable(task.slotNode()))
        .or(() -> VolumeInvariant.binding(task, state).map(Volume::node))
        .flatMap(state::node);
  }
}
