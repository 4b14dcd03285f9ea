package dev.skep.admission.service;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackDependency;
import dev.skep.api.state.ClusterState;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks the dependencies between stacks. Only the problems that a request introduces count, so an
 * existing one never blocks another change.
 */
public final class StackOrder {
  private StackOrder() {}

  /** A stack's dependency on another stack, or on one of its services. */
  private record Edge(String dependent, StackDependency dependency) {
    static Stream<Edge> of(ServiceSpec spec) {
      return StackDependency.of(spec).map(it -> new Edge(Stack.nameIn(spec.labels()), it));
    }

    boolean isMetIn(Collection<ServiceSpec> services) {
      return services.stream().anyMatch(dependency::selects);
    }

    String describe() {
      return "stack %s depends on %s".formatted(dependent, dependency.describe());
    }
  }

  /**
   * Warns about each dependency that does not exist after a transaction. The warning requires force
   * if the transaction removes it.
   *
   * @throws RejectedException if stacks would wait for each other
   */
  public static void check(ClusterState state, TransactionBuilder tx) {
    Set<Edge> before = edges(state.activeSpecs());
    Set<Edge> written = edges(tx.written(ServiceRevision.class).map(ServiceRevision::spec));
    if (before.isEmpty() && written.isEmpty()) {
      return;
    }
    List<ServiceSpec> current = state.activeSpecs().toList();
    Collection<ServiceSpec> next = tx.servicesAfter(state).values();
    Set<Edge> after = edges(next.stream());
    for (Edge edge : after) {
      if (!before.contains(edge)) {
        rejectCycle(state, tx, edge, after);
      }
      if (edge.isMetIn(next)) {
        continue;
      }
      if (edge.isMetIn(current)) {
        tx.warn(new AdmissionWarning(ChangeRisk.STACK_NEEDED, describeRemoval(edge), true));
      } else if (written.contains(edge)) {
        String message = edge.describe() + ", which does not exist; its new tasks wait for it";
        tx.warn(new AdmissionWarning(ChangeRisk.STACK_NEEDED, message, false));
      }
    }
  }

  /**
   * Rejects the removal of a service that another stack names, or that is the last of its stack.
   */
  static void checkRemoval(ClusterState state, Service service) {
    List<Service> only = List.of(service);
    rejectIfNeeded(
        state,
        service,
        dependency -> state.servicesOf(dependency).equals(only),
        "skep stack rm --force " + Stack.nameIn(service.meta().labels()));
  }

  /**
   * Rejects the removal of any service of a stack that another one needs. Docker's tools remove a
   * stack one service at a time, so a later rejection would leave only a part of it.
   */
  public static void checkPartialRemoval(ClusterState state, Service service) {
    String stack = Stack.nameIn(service.meta().labels());
    checkRemoval(state, service);
    rejectIfNeeded(
        state,
        service,
        dependency -> dependency.stack().equals(stack),
        "skep service rm " + service.meta().name());
  }

  private static void rejectIfNeeded(
      ClusterState state, Service service, Predicate<StackDependency> isAffected, String command) {
    for (Edge edge : edges(state.activeSpecs())) {
      if (isAffected.test(edge.dependency())) {
        throw Rejection.failedPrecondition(
            "cannot remove service %s, because %s; first remove that item from x-skep.depends_on, or run '%s'"
                .formatted(service.meta().name(), edge.describe(), command));
      }
    }
  }

  private static String describeRemoval(Edge edge) {
    return "%s, which would be removed; first remove stack %s, or that item of its x-skep.depends_on"
        .formatted(edge.describe(), edge.dependent());
  }

  /** Returns the distinct dependencies of services, in a deterministic order. */
  private static Set<Edge> edges(Stream<ServiceSpec> specs) {
    return specs
        .flatMap(Edge::of)
        .collect(
            Collectors.toCollection(() -> new TreeSet<>(Comparator.comparing(Edge::describe))));
  }

  /**
   * All services of a stack wait, so a cycle of stacks never starts, whichever services it names.
   */
  private static void rejectCycle(
      ClusterState state, TransactionBuilder tx, Edge added, Set<Edge> edges) {
    Map<String, String> paths = new HashMap<>();
    Deque<String> pending = new ArrayDeque<>(List.of(added.dependency().stack()));
    paths.put(pending.getFirst(), added.dependent() + " → " + pending.getFirst());
    while (!pending.isEmpty()) {
      String stack = pending.remove();
      String path = paths.get(stack);
      if (stack.equals(added.dependent())) {
        throw Rejection.invalid(
            "circular x-skep.depends_on between stacks: %s; remove one of the dependencies"
                .formatted(path));
      }
      // A concurrent apply must not close the cycle.
      state.stackByName(stack).ifPresent(tx::requireUnchanged);
      for (Edge edge : edges) {
        String target = edge.dependency().stack();
        if (edge.dependent().equals(stack)
            && paths.putIfAbsent(target, path + " → " + target) == null) {
          pending.add(target);
        }
      }
    }
  }
}
