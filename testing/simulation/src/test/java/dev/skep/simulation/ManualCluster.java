package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.access.AccessReview;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.Quota;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.ApplyResult;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.nodeavailability.NodeAvailabilityController;
import dev.skep.controllers.runtime.StandardControllers;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * Runs admission and the controllers on two nodes, whose tasks start immediately and stop on
 * request.
 */
final class ManualCluster {
  private static final int MAX_ROUNDS = 100;

  private ClusterState state = ClusterState.EMPTY;
  private Instant now = Instant.parse("2028-05-01T10:00:00Z");
  private Observations observations = Observations.none();
  private int transactions;

  ManualCluster() {
    commit(
        new Mutation.Put(Samples.cluster()),
        new Mutation.Put(Samples.node("n1")),
        new Mutation.Put(Samples.node("n2")));
  }

  /** Returns a service of the stack "shop" that needs no grants. */
  static ServiceSpec spec(String name, int replicas, SpecModifier... modifiers) {
    return SpecModifier.applyAll(
        SpecModifier.networks("none")
            .apply(Samples.spec(name, replicas))
            .withLabels(Map.of(Stack.NAMESPACE_LABEL, "shop")),
        modifiers);
  }

  /** Returns a deployer of the stack "shop". */
  static Access deployer(Quota quota) {
    return new Access(Access.Role.DEPLOYER, List.of("shop"), Set.of(), List.of(), quota);
  }

  ClusterState state() {
    return state;
  }

  AdmittedRequest request(
      Access access, BiFunction<ClusterState, Request, AdmittedRequest> operation) {
    AdmittedRequest admitted =
        AccessReview.of(state, access, operation.apply(state, new Request(nextId(), now, "test")));
    commit(admitted.transaction());
    advance(Duration.ZERO);
    return admitted;
  }

  List<Task> running() {
    return state.tasks().filter(task -> task.state() == TaskState.RUNNING).toList();
  }

  /** Ends the containers that have received their stop signal. */
  void finishStops() {
    running().stream()
        .filter(task -> !task.shouldRun())
        .forEach(task -> report(task, TaskState.SHUTDOWN));
    advance(Duration.ZERO);
  }

  void electLeader() {
    observations = observations.withSince(now);
  }

  /** Advances the clock, and runs the controllers until nothing changes. */
  void advance(Duration time) {
    now = now.plus(time);
    for (int round = 0; round < MAX_ROUNDS; round++) {
      Revision before = state.revision();
      StandardControllers.all().stream()
          .filter(controller -> !(controller instanceof NodeAvailabilityController))
          .forEach(this::reconcile);
      for (Task task : state.tasks().filter(Task::occupiesNode).toList()) {
        TaskState next =
            !task.shouldRun()
                ? TaskState.SHUTDOWN
                : task.desired() == TaskState.READY ? TaskState.READY : TaskState.RUNNING;
        if (task.state() != TaskState.RUNNING && task.state() != next) {
          report(task, next);
        }
      }
      if (state.revision().equals(before)) {
        return;
      }
    }
    throw new AssertionError("the cluster did not converge");
  }

  private <K, S> void reconcile(Controller<K, S> controller) {
    for (K key : controller.allKeys(state, observations).toList()) {
      Plan plan =
          controller
              .observe(state, observations, key)
              .map(view -> controller.plan(view, now))
              .orElse(Plan.empty());
      List<Mutation> mutations = new ArrayList<>(plan.mutations());
      plan.waitReasons().stream()
          .filter(it -> !state.waitReason(it.object()).equals(it.reason()))
          .forEach(it ->
              mutations.add(
                  new Mutation.SetWaitReason(it.kind(), it.object(), it.reason().orElse(null))));
      if (!mutations.isEmpty()) {
        commit(Transaction.of(nextId(), mutations));
      }
    }
  }

  void report(Task task, TaskState observed) {
    commit(new Mutation.ReportTask(task.id(), task.node(), Task.Status.of(observed, "reported")));
  }

  void commit(Mutation... mutations) {
    commit(Transaction.of(nextId(), List.of(mutations)));
  }

  private void commit(Transaction transaction) {
    ApplyResult result = state.apply(new LogEntry(transaction, now));
    assertThat(result.outcome()).isInstanceOf(TransactionOutcome.Accepted.class);
    state = result.state();
  }

  private Id nextId() {
    return Samples.id("transaction " + ++transactions);
  }
}
