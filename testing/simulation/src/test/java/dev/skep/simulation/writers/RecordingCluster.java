package dev.skep.simulation.writers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.ApplyResult;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Observations.NodeObservation;
import dev.skep.controllers.Plan;
import dev.skep.controllers.runtime.StandardControllers;
import dev.skep.controllers.task.EvictionController;
import dev.skep.controllers.task.StartDeadlineController;
import dev.skep.simulation.writers.WriterTable.Row;
import dev.skep.simulation.writers.WriterTable.WriteCase;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * A small cluster that runs all controllers in turn and records which controller planned each kind
 * of mutation.
 */
final class RecordingCluster {
  private static final int MAX_ROUNDS = 100;

  /** Image name prefix that makes tasks fail instead of running. */
  static final String BROKEN = "broken";

  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

  private final Set<Row> recordedWrites = new LinkedHashSet<>();
  private ClusterState state = ClusterState.EMPTY;
  private Observations observations = Observations.none().withSince(START);
  private Instant now = START;
  private int transactions;

  /** Returns the recorded writes as table rows. */
  Set<Row> recordedWrites() {
    return recordedWrites;
  }

  ClusterState state() {
    return state;
  }

  void commit(List<Mutation> mutations) {
    commit(Transaction.of(nextId(), mutations));
  }

  void commit(Transaction transaction) {
    ApplyResult applied = state.apply(new LogEntry(transaction, now));
    assertThat(applied.outcome()).isInstanceOf(TransactionOutcome.Accepted.class);
    state = applied.state();
  }

  private Id nextId() {
    transactions++;
    return Samples.id("transaction " + transactions);
  }

  AdmittedRequest request(BiFunction<ClusterState, Request, AdmittedRequest> operation) {
    AdmittedRequest admitted = operation.apply(state, new Request(nextId(), now, "test"));
    commit(admitted.transaction());
    return admitted;
  }

  void advanceTime(Duration time) {
    now = now.plus(time);
  }

  /** Simulates a leader that has just begun to observe the cluster. */
  void restartObservation() {
    observations = observations.withSince(now);
  }

  /** Records that a node has a session whose lease lasts for the given duration. */
  void observeNode(Node node, Duration lease) {
    observations =
        observations.with(
            node.id(),
            new NodeObservation(now.plus(lease), true, "10.0.0.9", node.description(), 0));
  }

  void report(Task task, TaskState observed) {
    commit(
        List.of(
            new Mutation.ReportTask(task.id(), task.node(), Task.Status.of(observed, "reported"))));
  }

  /**
   * Runs the controllers and the simulated nodes until the state stops changing. The clock does not
   * advance.
   */
  void settle() {
    for (int round = 0; round < MAX_ROUNDS; round++) {
      ClusterState before = state;
      StandardControllers.all().forEach(this::reconcile);
      simulateNodes();
      if (state.revision().equals(before.revision())) {
        return;
      }
    }
    throw new AssertionError("the cluster did not converge after " + MAX_ROUNDS + " rounds");
  }

  private <K, S> void reconcile(Controller<K, S> controller) {
    List<K> keys = controller.allKeys(state, observations).toList();
    for (K key : keys) {
      controller
          .observe(state, observations, key)
          .ifPresent(slice -> commitPlan(controller, controller.plan(slice, now)));
    }
  }

  private void commitPlan(Controller<?, ?> controller, Plan plan) {
    Stream<Mutation> waitReasons =
        plan.waitReasons().stream()
            .filter(w -> !state.waitReason(w.object()).equals(w.reason()))
            .map(w -> new Mutation.SetWaitReason(w.kind(), w.object(), w.reason().orElse(null)));
    List<Mutation> mutations =
        new ArrayList<>(Stream.concat(plan.mutations().stream(), waitReasons).toList());
    String writer =
        switch (controller) {
          case EvictionController _, StartDeadlineController _ -> "Eviction";
          default -> controller.eventSource().equals("gc") ? "gc" : controller.name();
        };
    for (Mutation mutation : mutations) {
      WriteCases.of(mutation, mutations, state)
          .ifPresent(writeCase -> recordWrite(writeCase, writer));
    }
    if (!mutations.isEmpty()) {
      commit(new Transaction(nextId(), plan.preconditions(), mutations, Transaction.ANY_TERM));
    }
  }

  private void recordWrite(WriteCase writeCase, String writer) {
    recordedWrites.add(new Row(writeCase, writer));
  }

  /** Simulates the ready nodes, which move their tasks to the desired state. */
  private void simulateNodes() {
    List<Task> tasks =
        state
            .nodes()
            .filter(node -> node.status().state() == Node.State.READY)
            .flatMap(node -> state.tasksOnNode(node.id()))
            .filter(task -> !task.state().isTerminal())
            .toList();
    for (Task task : tasks) {
      TaskState desired = task.desired() == TaskState.REMOVE ? TaskState.SHUTDOWN : task.desired();
      if (desired.isAfter(task.state())) {
        boolean shouldStart = desired == TaskState.RUNNING || desired == TaskState.COMPLETE;
        report(task, shouldStart && isBroken(task) ? TaskState.FAILED : desired);
      }
    }
  }

  private boolean isBroken(Task task) {
    return state
        .serviceRevision(task.revision())
        .filter(revision -> revision.spec().task().container().image().startsWith(BROKEN))
        .isPresent();
  }

  int count(Kind kind) {
    return state.count(kind);
  }
}
