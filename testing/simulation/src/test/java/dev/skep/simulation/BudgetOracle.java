package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.slots.SlotId;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A disruption budget in one state, evaluated without the controllers' code.
 *
 * @param services the services that share the budget
 * @param limit the maximum number of unavailable members
 */
record BudgetOracle(ClusterState state, List<Service> services, int limit) {
  /** Returns the budget of a service, or empty if it has none. */
  static Optional<BudgetOracle> of(ClusterState state, Id id) {
    return state
        .service(id)
        .filter(it -> limitOf(state, it) > 0)
        .map(service -> {
          List<Service> group =
              state
                  .services()
                  .filter(it ->
                      limitOf(state, it) > 0 && keyOf(state, it).equals(keyOf(state, service)))
                  .toList();
          return new BudgetOracle(
              state, group, group.stream().mapToInt(it -> limitOf(state, it)).min().orElseThrow());
        });
  }

  private static String keyOf(ClusterState state, Service service) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    return spec.disruption() == null || spec.disruption().group().isEmpty()
        ? spec.name()
        : spec.labels().get(Stack.NAMESPACE_LABEL) + "/" + spec.disruption().group();
  }

  /** Returns the explicit or default limit, or 0 if there is none. */
  private static int limitOf(ClusterState state, Service service) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    if (service.isRemoving() || OneTimeWork.isPerformedBy(state, service.id())) {
      return 0;
    } else if (spec.disruption() != null) {
      return spec.disruption().maxUnavailable();
    }
    int update = spec.update().parallelism();
    int current = spec.policyFor(service.update()).parallelism();
    int limit = Math.min(update, current) == 0 ? 0 : Math.max(update, current);
    return limit < spec.replicas().orElse(0) && hasSlotVolume(spec) ? limit : 0;
  }

  /** Returns whether each replica writes to its own volume. */
  static boolean hasSlotVolume(ServiceSpec spec) {
    return spec.replicas().isPresent()
        && spec.task().container().mounts().stream()
            .anyMatch(it -> !it.readOnly() && it.source().contains(SpecGenerator.SLOT));
  }

  /** Returns whether a service has a budget that lets no further member become unavailable. */
  static boolean isExhausted(ClusterState state, Id service) {
    return of(state, service).filter(it -> it.countUnavailable(_ -> false) >= it.limit).isPresent();
  }

  /** Returns whether a serving task must keep running because of its budget. */
  static boolean protects(ClusterState state, Task task) {
    return serves(state, task) && isExhausted(state, task.service());
  }

  /**
   * Returns whether a task waits for its volume, and counts against a budget instead of the
   * parallelism.
   */
  static boolean awaitsVolume(ClusterState state, Id task) {
    return state
        .waitReason(task)
        .filter(it -> it.is(ReasonCode.Category.VOLUME_UNAVAILABLE))
        .flatMap(_ -> state.task(task))
        .flatMap(it -> of(state, it.service()))
        .isPresent();
  }

  /**
   * Counts the members that have no serving task on a ready node.
   *
   * @param stopped selects further members that count as unavailable
   */
  long countUnavailable(Predicate<SlotId> stopped) {
    return services.stream().mapToLong(it -> countUnavailable(it, stopped)).sum();
  }

  /** Counts only the members of one service. */
  long countUnavailable(Service service, Predicate<SlotId> stopped) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    List<SlotId> members =
        state
            .tasksOfService(service.id())
            .filter(this::isMember)
            .map(SlotId::of)
            .distinct()
            .toList();
    return Math.max(spec.replicas().orElse(0), members.size())
        - members.stream().filter(it -> isAvailable(state, it) && !stopped.test(it)).count();
  }

  /** A node that has run a global service remains a member while it satisfies the rules. */
  boolean isMember(Task task) {
    return task.slotNode() == null
        ? task.shouldRun() && !task.canary()
        : task.desired() != TaskState.REMOVE
            && state
                .node(task.slotNode())
                .filter(it -> PlacementOracle.allows(state.spec(task.service()).orElseThrow(), it))
                .isPresent();
  }

  private static boolean isAvailable(ClusterState state, SlotId slot) {
    return state
        .tasksInSlot(slot.service(), slot.key())
        .filter(task -> serves(state, task))
        .flatMap(task -> PlacementOracle.locationOf(state, task).stream())
        .anyMatch(node -> node.status().state() == Node.State.READY);
  }

  /** Returns whether a task is ready and meant to keep running, on a node that may still be up. */
  static boolean serves(ClusterState state, Task task) {
    return task.shouldRun()
        && task.state() == TaskState.RUNNING
        && task.status().cause() == null
        && PlacementOracle.locationOf(state, task)
            .filter(it -> !it.isDown() && !it.isShuttingDown())
            .isPresent()
        && !isDisplaced(state, task);
  }

  /** Returns whether a task must stop for an operation on its volume, or follow the volume. */
  static boolean isDisplaced(ClusterState state, Task task) {
    return VolumeInvariant.binding(task, state)
        .filter(it ->
            it.blocksTasks()
                || it.newer() != null
                || (it.node() != null && !it.node().equals(task.node())))
        .isPresent();
  }
}
