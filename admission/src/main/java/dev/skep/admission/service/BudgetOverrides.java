package dev.skep.admission.service;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.BudgetAdmission;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.BudgetOverride;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.controllers.disruption.BudgetLimit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Implements {@code --ignore-budget} for requests that change services or apply manifests. */
public final class BudgetOverrides {
  private BudgetOverrides() {}

  /**
   * Returns a request whose rollouts and drains ignore disruption budgets. This includes those that
   * are already in progress on the objects that it leaves unchanged.
   *
   * @param after the state that the request would produce
   */
  public static AdmittedRequest addTo(
      ClusterState state, ClusterState after, Request request, AdmittedRequest admitted) {
    Transaction original = admitted.transaction();

    List<Mutation> mutations = new ArrayList<>(original.mutations());
    TransactionBuilder tx = new TransactionBuilder(request, "ignore budget");
    original.preconditions().forEach(tx::require);
    admitted.changes().stream()
        .flatMap(change -> findSubjects(after, change))
        .flatMap(subject -> state.resource(subject.kind(), subject.id()).stream())
        .distinct()
        .forEach(subject -> {
          tx.requireUnchanged(subject);
          grant(mutations, subject);
          BudgetAdmission.recordOverride(
              tx, subject, subject instanceof Node ? "the drain" : "the update");
        });
    new BudgetChanges(state, original)
        .bypasses()
        .forEach(it ->
            BudgetAdmission.recordOverride(
                tx, it.budget().services().getFirst(), "the change of members"));
    mutations.addAll(tx.mutations());
    return admitted.withTransaction(tx.build().transaction().withMutations(mutations));
  }

  /** Returns the objects of a change whose rollout or drain a budget can block. */
  private static Stream<? extends Resource> findSubjects(ClusterState state, ObjectChange change) {
    return switch (change.kind()) {
      case SERVICE ->
          state.serviceByName(change.name()).stream()
              .filter(it -> !BudgetOverride.covers(it) && BudgetLimit.covers(state, it.id()))
              .filter(it -> ServiceWriter.isRolloutIncomplete(state, it));
      case NODE ->
          state.nodesById().stream()
              .filter(it -> it.meta().name().equals(change.name()))
              .filter(
                  it -> !BudgetOverride.covers(it) && it.availability() == Node.Availability.DRAIN)
              .filter(it ->
                  state
                      .tasksOnNode(it.id())
                      .anyMatch(
                          task -> task.shouldRun() && BudgetLimit.covers(state, task.service())));
      default -> Stream.empty();
    };
  }

  private static void grant(List<Mutation> mutations, Resource subject) {
    if (mutations.stream()
        .noneMatch(it ->
            it instanceof Mutation.Put(Resource object) && object.id().equals(subject.id()))) {
      mutations.add(new Mutation.Put(subject));
    }
    mutations.replaceAll(it ->
        it instanceof Mutation.Put(Resource object) && object.id().equals(subject.id())
            ? new Mutation.Put(object.with(BudgetOverride.grant(object.meta(), object.id())))
            : it);
  }
}
