package dev.skep.admission.service;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.validation.rules.AffinityRules;
import dev.skep.api.validation.rules.Rule;
import dev.skep.api.validation.rules.Violation;
import dev.skep.api.value.Kind;
import dev.skep.controllers.health.BoundVolumeConflicts;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks placement rules against the other services of a stack and against the nodes of bound
 * volumes. Only the problems that a request introduces count, so an existing one never blocks
 * another change.
 */
public final class PlacementAdmission {
  private PlacementAdmission() {}

  /**
   * Checks the services and nodes that a transaction writes. A conflict with a bound volume is a
   * warning that requires force.
   *
   * @throws RejectedException if a rule names an unknown service, or can never be met
   */
  public static void check(ClusterState state, TransactionBuilder tx) {
    review(state, tx, _ -> true);
  }

  /** Like {@link #check}, but accepts a rule about a service that has since been removed. */
  public static void checkRollback(ClusterState state, TransactionBuilder tx) {
    review(state, tx, violation -> violation.rule() != Rule.AFFINITY_UNKNOWN);
  }

  /** Rejects the removal of a service without which another one could start no tasks. */
  static void checkRemoval(ClusterState state, Service service) {
    String name = service.meta().name();
    String stack = Stack.nameIn(service.meta().labels());
    state
        .activeSpecs()
        .filter(spec -> Stack.nameIn(spec.labels()).equals(stack))
        .filter(spec ->
            spec.task().placement().affinity().stream()
                .anyMatch(it -> it.isRule() && it.service().equals(name)))
        .map(ServiceSpec::name)
        .sorted()
        .findFirst()
        .ifPresent(follower -> {
          throw Rejection.failedPrecondition(
              "service %s must run with %s, and could start no tasks without it"
                  .formatted(follower, name),
              "First remove the 'with' rule of %s and apply the file, or remove the whole stack."
                  .formatted(follower));
        });
  }

  private static void review(
      ClusterState state, TransactionBuilder tx, Predicate<Violation> enforced) {
    Map<Id, Node> nodes = new HashMap<>();
    tx.written(Node.class).forEach(node -> nodes.put(node.id(), node));
    Set<String> written =
        tx.written(Service.class)
            .map(it -> Stack.nameIn(it.meta().labels()))
            .collect(Collectors.toSet());
    if (nodes.isEmpty()
        && written.stream().noneMatch(state::hasPlacementExtensions)
        && tx.written(ServiceRevision.class)
            .noneMatch(it -> it.spec().task().placement().hasExtensions())) {
      return;
    }
    Map<Id, ServiceSpec> current = new HashMap<>();
    state
        .activeServices()
        .filter(it ->
            !it.isOneOff()
                && (!nodes.isEmpty() || written.contains(Stack.nameIn(it.meta().labels()))))
        .forEach(it -> state.spec(it.id()).ifPresent(spec -> current.put(it.id(), spec)));
    Map<Id, ServiceSpec> next = new HashMap<>(current);
    tx.written(ServiceRevision.class).forEach(it -> next.put(it.service(), it.spec()));
    tx.written(Service.class).filter(Service::isRemoving).forEach(it -> next.remove(it.id()));
    if (Stream.concat(current.values().stream(), next.values().stream())
            .noneMatch(it -> it.task().placement().hasExtensions())
        && nodes.values().stream().allMatch(it -> it.dedicated().isEmpty())) {
      return;
    }
    Map<String, Map<Id, ServiceSpec>> stacks = byStack(current);
    byStack(next)
        .forEach((stack, after) -> {
          Map<Id, ServiceSpec> before = stacks.getOrDefault(stack, Map.of());
          if (written.contains(stack)) {
            checkRules(before, after, enforced);
          }
          Set<String> conflicts = new BoundVolumeConflicts(state, nodes).find(after);
          conflicts.removeAll(new BoundVolumeConflicts(state, Map.of()).find(before));
          conflicts.forEach(
              message -> tx.warn(new AdmissionWarning(ChangeRisk.PINNED_TASKS, message, true)));
        });
  }

  /** Groups by label, because the prefix of a name such as {@code a_b_c} is ambiguous. */
  private static Map<String, Map<Id, ServiceSpec>> byStack(Map<Id, ServiceSpec> specs) {
    Map<String, Map<Id, ServiceSpec>> stacks = new TreeMap<>();
    specs.forEach((id, spec) ->
        stacks.computeIfAbsent(Stack.nameIn(spec.labels()), _ -> new TreeMap<>()).put(id, spec));
    return stacks;
  }

  private static void checkRules(
      Map<Id, ServiceSpec> before, Map<Id, ServiceSpec> after, Predicate<Violation> enforced) {
    Map<String, List<Violation>> found = AffinityRules.check(after.values());
    Map<String, List<Violation>> known =
        found.isEmpty() ? Map.of() : AffinityRules.check(before.values());
    found.forEach((name, violations) -> {
      List<Violation> added =
          violations.stream()
              .filter(enforced)
              .filter(it -> !known.getOrDefault(name, List.of()).contains(it))
              .toList();
      RejectedException.attributeTo(
          Kind.SERVICE, name, () -> Rejection.check("service " + name, added));
    });
  }
}
