package dev.skep.admission.service;

import dev.skep.admission.decision.Rejection;
import dev.skep.api.Id;
import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.controllers.slots.BudgetClaim;
import dev.skep.controllers.slots.DisruptionBudget;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Finds changes that take members out of an explicit disruption budget and also stop them. The
 * controllers would not limit those stops, because they see only the new budget.
 */
public final class BudgetChanges {
  private final ClusterState state;
  private final Map<Id, ServiceSpec> written = new HashMap<>();
  private final Set<Id> removed = new TreeSet<>();

  /**
   * A budget that a transaction bypasses.
   *
   * @param problem what the transaction does, and how to do it safely
   */
  record Bypass(DisruptionBudget budget, String problem) {}

  /** Creates the check of a transaction that is based on the given state. */
  public BudgetChanges(ClusterState state, Transaction transaction) {
    this.state = state;
    for (Mutation mutation : transaction.mutations()) {
      switch (mutation) {
        case Mutation.Put(ServiceRevision next) -> written.put(next.service(), next.spec());
        case Mutation.Put(Service service) when service.isRemoving() -> removed.add(service.id());
        default -> {}
      }
    }
  }

  /** Rejects the transaction if it bypasses a budget. */
  public void check() {
    Optional<Bypass> bypass = bypasses().findFirst();
    if (bypass.isPresent()) {
      throw Rejection.failedPrecondition(
          ("this change bypasses the disruption budget of %s: %s. To stop the tasks even if the"
                  + " application loses its quorum, use skep with --ignore-budget.")
              .formatted(bypass.get().budget().name(), bypass.get().problem()));
    }
  }

  Stream<Bypass> bypasses() {
    BudgetClaim budgets = new BudgetClaim(state);
    return written.keySet().stream()
        .sorted()
        .filter(id -> state.spec(id).map(ServiceSpec::disruption).isPresent())
        .flatMap(id -> budgets.budgetOf(id).stream())
        .distinct()
        .flatMap(budget -> findProblem(budget).map(it -> new Bypass(budget, it)).stream());
  }

  private Optional<String> findProblem(DisruptionBudget budget) {
    List<Id> kept =
        budget.services().stream().map(Service::id).filter(id -> !removed.contains(id)).toList();
    List<Task> tasks =
        kept.stream().flatMap(state::tasksOfService).filter(Task::shouldRun).toList();
    if (!shareBudget(kept)
        && budget.whyBlocked(tasks.stream().filter(this::isOutdated).toList()).isPresent()) {
      return Optional.of(
          "it removes or splits the budget while tasks have to be replaced. Keep x-skep.disruption"
              + " until the update has completed, and then change it separately");
    }
    return budget
        .whyBlocked(
            tasks.stream().filter(it -> budget.isExcluded(it, specAfter(it.service()))).toList())
        .map(_ ->
            "the new placement of a global service stops too many members. Exclude one node"
                + " at a time, while the other members are available");
  }

  /** Returns whether the services still have one explicit budget, under any name. */
  private boolean shareBudget(List<Id> services) {
    return services.stream().allMatch(id -> specAfter(id).disruption() != null)
        && services.stream()
                .map(id -> DisruptionSpec.groupKey(specAfter(id)).orElseGet(id::toString))
                .distinct()
                .count()
            <= 1;
  }

  private boolean isOutdated(Task task) {
    return !state
        .serviceRevision(task.revision())
        .orElseThrow()
        .spec()
        .hasSameTaskConfig(specAfter(task.service()));
  }

  private ServiceSpec specAfter(Id service) {
    return written.getOrDefault(service, state.spec(service).orElseThrow());
  }
}
