package dev.skep.controllers.preview;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.placement.PlacementModel;
import dev.skep.controllers.placement.RelatedServices;
import dev.skep.controllers.placement.RuleViolations;
import dev.skep.controllers.runtime.Speculation;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Finds the running tasks that a transaction leaves in lasting violation of {@code require}, {@code
 * dedicated}, {@code with} or {@code apart}. The check runs the controllers, because the result
 * depends on where other tasks go. It skips transactions that cannot affect such a rule.
 */
public final class StrandedTaskCheck {
  private StrandedTaskCheck() {}

  /**
   * Returns the reason of one stranded task per service, sorted by service name, or empty if the
   * time budget ended first. Tasks that are already stranded do not count.
   *
   * @param hasTime called before each step to check whether the time budget allows it
   */
  public static Optional<Map<String, Reason>> of(
      ClusterState before, Transaction transaction, Instant now, BooleanSupplier hasTime) {
    List<Task> exposed =
        affectedServices(before, transaction).stream()
            .flatMap(before::tasksOfService)
            .filter(StrandedTaskCheck::isRunning)
            .sorted(Comparator.comparing(Task::slotKey))
            .toList();
    if (exposed.isEmpty()) {
      return Optional.of(Map.of());
    }
    Speculation speculation = new Speculation(before, now);
    if (speculation.commit(transaction.mutations()) && !speculation.settle(hasTime)) {
      return Optional.empty();
    }
    ClusterState after = speculation.state();
    RuleViolations known = new RuleViolations(new PlacementModel(before));
    RuleViolations predicted = new RuleViolations(new PlacementModel(after));
    Map<String, Reason> stranded = new TreeMap<>();
    for (Task task : exposed) {
      stranded.computeIfAbsent(
          before.spec(task.service()).orElseThrow().name(),
          _ ->
              whyStranded(after, predicted, task)
                  .filter(_ -> known.whyStuck(task).isEmpty())
                  .orElse(null));
    }
    return Optional.of(stranded);
  }

  /** Checks the whole slot, because the same transaction can replace the task. */
  private static Optional<Reason> whyStranded(
      ClusterState after, RuleViolations violations, Task old) {
    List<Task> slot =
        after.tasksInSlot(old.service(), old.slotKey()).filter(Task::shouldRun).toList();
    if (slot.stream().anyMatch(StrandedTaskCheck::isRunning)) {
      return slot.stream().flatMap(task -> violations.whyStuck(task).stream()).findFirst();
    }
    // A drain may leave some replicas pending, which the eligibility check and the budget limit.
    return slot.stream()
        .filter(_ -> acceptsTasks(after, old))
        .flatMap(task -> after.waitReason(task.id()).stream())
        .filter(reason -> reason.has(ReasonCode.AFFINITY_MISMATCH))
        .findFirst();
  }

  /** Returns the directly affected services, and all that a chain of rules ties to them. */
  private static Set<Id> affectedServices(ClusterState state, Transaction transaction) {
    Deque<Id> remaining = new ArrayDeque<>();
    transaction.mutations().stream().flatMap(it -> affectedBy(state, it)).forEach(remaining::add);
    Set<Id> services = new HashSet<>();
    while (!remaining.isEmpty()) {
      Id service = remaining.remove();
      if (services.add(service)) {
        state
            .spec(service)
            .ifPresent(it -> remaining.addAll(RelatedServices.of(state, service, it)));
      }
    }
    return services;
  }

  private static Stream<Id> affectedBy(ClusterState state, Mutation mutation) {
    return switch (mutation) {
      case Mutation.Put(ServiceRevision next) ->
          RelatedServices.of(state, next.service(), next.spec()).stream()
              .filter(other -> !other.equals(next.service()) && mayMoveTasks(state, next));
      case Mutation.Put(Node node)
          when state.node(node.id()).filter(old -> affectsRules(old, node)).isPresent() ->
          servicesWithRules(state, node.id(), !node.dedicated().isEmpty());
      case Mutation.Delete(Kind kind, Id id) when kind == Kind.NODE ->
          servicesWithRules(state, id, false);
      default -> Stream.empty();
    };
  }

  private static boolean affectsRules(Node old, Node next) {
    return !old.meta().labels().equals(next.meta().labels())
        || !old.meta().name().equals(next.meta().name())
        || !old.dedicated().equals(next.dedicated())
        || old.role() != next.role()
        || (next.evictsTasks() && !old.evictsTasks());
  }

  private static Stream<Id> servicesWithRules(ClusterState state, Id node, boolean dedicated) {
    return state
        .tasksOnNode(node)
        .filter(Task::shouldRun)
        .map(Task::service)
        .filter(service ->
            state.spec(service).stream()
                .anyMatch(spec ->
                    dedicated
                        || spec.task().placement().hasExtensions()
                        || RelatedServices.exist(state, spec)));
  }

  /** Returns false if the tasks stay, or each replacement can use the node of its predecessor. */
  private static boolean mayMoveTasks(ClusterState state, ServiceRevision revision) {
    ServiceSpec next = revision.spec();
    return state
        .spec(revision.service())
        .filter(old ->
            old.mode().equals(next.mode())
                && old.endpoint().equals(next.endpoint())
                && old.task().placement().equals(next.task().placement())
                && old.task().resources().equals(next.task().resources())
                && old.task().container().mounts().equals(next.task().container().mounts()))
        .filter(old ->
            old.hasSameTaskConfig(next)
                || (next.update().order() != ServiceSpec.UpdatePolicy.Order.START_FIRST
                    && state
                        .tasksOfService(revision.service())
                        .filter(StrandedTaskCheck::isRunning)
                        .allMatch(task -> acceptsTasks(state, task))))
        .isEmpty();
  }

  private static boolean acceptsTasks(ClusterState state, Task task) {
    return Optional.ofNullable(task.node())
        .flatMap(state::node)
        .filter(Node::acceptsTasks)
        .isPresent();
  }

  private static boolean isRunning(Task task) {
    return task.shouldRun() && task.state() == TaskState.RUNNING;
  }
}
