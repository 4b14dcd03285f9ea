package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.controllers.Plan;
import dev.skep.controllers.disruption.StopCause;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Collects the voluntary stops of one transaction, and checks them against their {@linkplain
 * DisruptionBudget budgets}. Instances are not thread-safe.
 *
 * <p>The transaction must include the {@link #preconditions} and {@link #mutations}. They require
 * all services of a budget to be unchanged, and raise the version of those whose tasks stop. If two
 * claims are based on the same state, the second therefore conflicts and is planned again.
 */
public final class BudgetClaim {
  private final ClusterState state;
  private final Instant now;
  private final Map<Id, Optional<DisruptionBudget>> budgets = new HashMap<>();
  private final Set<Id> stopped = new HashSet<>();
  private final Set<SlotId> reserved = new LinkedHashSet<>();
  private final Set<Id> claimed = new TreeSet<>();

  /** Creates a claim for which the {@link BudgetMember#SETTLE_TIME} of earlier stops has passed. */
  public BudgetClaim(ClusterState state) {
    this(state, Instant.MAX);
  }

  /** Creates a claim without stops. */
  public BudgetClaim(ClusterState state, Instant now) {
    this.now = now;
    this.state = state;
  }

  /** Returns the budget of a service, which does not reflect this claim's stops. */
  public Optional<DisruptionBudget> budgetOf(Id service) {
    if (!budgets.containsKey(service)) {
      Optional<DisruptionBudget> budget = DisruptionBudget.of(state, service);
      budgets.put(service, budget);
      budget.ifPresent(it -> it.services().forEach(peer -> budgets.put(peer.id(), budget)));
    }
    return budgets.getOrDefault(service, Optional.empty());
  }

  /**
   * Adds all the tasks if their budgets allow it after the earlier stops, and otherwise none.
   *
   * @return empty if the tasks were added, and otherwise the members to wait for
   */
  public Optional<Reason> tryStop(Collection<Task> tasks) {
    Optional<Reason> blocked =
        budgetsOf(tasks)
            .flatMap(it ->
                it
                    .whyBlocked(tasks, stopped, reserved)
                    .or(() -> it.whyUnsettled(tasks, stopped, now))
                    .stream())
            .findFirst();
    if (blocked.isEmpty()) {
      stop(tasks);
    }
    return blocked;
  }

  /** Like {@link #tryStop(Collection)}, but always adds the tasks if the cause ignores budgets. */
  public Optional<Reason> tryStop(StopCause cause, Collection<Task> tasks) {
    if (!cause.ignoresBudget()) {
      return tryStop(tasks);
    }
    stop(tasks);
    return Optional.empty();
  }

  /** Adds tasks that stop regardless of their budgets. */
  public void stop(Collection<Task> tasks) {
    budgetsOf(tasks).forEach(it -> reserved.addAll(it.disrupted(tasks, stopped)));
    for (Task task : tasks) {
      // A task that is not serving can begin to serve before the commit.
      if (task.occupiesNode() && budgetOf(task.service()).isPresent()) {
        stopped.add(task.id());
        claimed.add(task.service());
      }
    }
  }

  /** Counts a member as unavailable for the following stops, although it may be serving. */
  public void reserve(BudgetMember member) {
    reserved.add(member.id());
  }

  private Stream<DisruptionBudget> budgetsOf(Collection<Task> tasks) {
    return tasks.stream()
        .map(Task::service)
        .sorted()
        .flatMap(id -> budgetOf(id).stream())
        .distinct();
  }

  /** Returns the preconditions of the stops, which are empty if no budget covers them. */
  public List<Precondition> preconditions() {
    return claimed.stream()
        .flatMap(id -> budgetOf(id).stream())
        .flatMap(budget -> budget.services().stream())
        .map(Precondition::unchanged)
        .distinct()
        .toList();
  }

  /** Returns mutations that store services unchanged. They must precede other writes of them. */
  public List<Mutation> mutations() {
    return claimed.stream()
        .flatMap(id -> state.service(id).stream())
        .<Mutation>map(Mutation.Put::new)
        .toList();
  }

  /** Returns a plan that also has this claim's preconditions and mutations. */
  public Plan addTo(Plan plan) {
    return claimed.isEmpty()
        ? plan
        : new Plan(
            Stream.concat(preconditions().stream(), plan.preconditions().stream())
                .distinct()
                .toList(),
            Stream.concat(mutations().stream(), plan.mutations().stream()).toList(),
            plan.requeueAt(),
            plan.waitReasons());
  }
}
