package dev.skep.simulation;

import static dev.skep.api.state.Samples.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.state.ApplyResult;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.store.CommitResult;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.simulation.Invariant.Commit;
import dev.skep.simulation.Invariant.PlannedTransaction;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests rare situations that the simulation's checks must accept. Each test also shows that the
 * check rejects the most similar fault.
 */
class InvariantExemptionTest {
  private static final Id NODE = id("a");
  private static final Cidr INGRESS_RANGE = Cidr.parse("10.0.0.0/29");

  private ClusterState state = ClusterState.EMPTY;
  private int transactions;

  InvariantExemptionTest() {
    apply(new Mutation.Put(Samples.cluster()), new Mutation.Put(Samples.node("a")));
  }

  /** Returns the commit that a controller's plan would cause, without changing the state. */
  private Commit plan(Mutation... mutations) {
    Transaction transaction = Transaction.of(id("tx" + transactions++), List.of(mutations));
    ApplyResult result = state.apply(new LogEntry(transaction, Instant.EPOCH));
    assertThat(result.outcome()).isInstanceOf(TransactionOutcome.Accepted.class);
    ClusterState after = result.state();
    return new Commit(
        state,
        new CommitResult(
            after.revision(), transaction.id(), Instant.EPOCH, result.changes(), after),
        Optional.of(new PlannedTransaction("a", transaction, state)),
        state);
  }

  private Commit apply(Mutation... mutations) {
    Commit commit = plan(mutations);
    state = commit.after();
    return commit;
  }

  private void create(ServiceSpec spec) {
    apply(Samples.create(spec).toArray(Mutation[]::new));
  }

  private Commit reportNode(Node.State reported) {
    return apply(new Mutation.ReportNode(NODE, new Node.Status(reported, "", "")));
  }

  private void report(Task task, TaskState reported) {
    apply(new Mutation.ReportTask(task.id(), NODE, Task.Status.of(reported, "")));
  }

  @Test
  void interruptedTaskNeedsNoReplacementIfItsSlotIsRemovedInTheSameCommit() {
    create(Samples.spec("web", 1));
    Task task = Samples.task("web", 1);
    apply(new Mutation.Put(task), new Mutation.AssignTask(task.id(), NODE, ""));
    report(task, TaskState.RUNNING);
    reportNode(Node.State.DOWN);
    Mutation stop = new Mutation.SetDesiredState(task.id(), TaskState.SHUTDOWN);
    Mutation remove = new Mutation.SetDesiredState(task.id(), TaskState.REMOVE);
    Invariant invariant = new InterruptionInvariant();

    invariant.check(plan(stop, remove));

    assertThatThrownBy(() -> invariant.check(plan(stop)))
        .hasMessageContaining("an interrupted task is replaced");
  }

  @Test
  void agentMayStopATaskThatALostCommitDeleted() {
    create(Samples.spec("web", 1));
    ClusterState lost = state;
    Task task = Samples.task("web", 1);
    apply(new Mutation.Put(task), new Mutation.AssignTask(task.id(), NODE, ""));
    AgentStopInvariant invariant = new AgentStopInvariant();
    assertThatThrownBy(() -> invariant.checkStop(state, task.id(), NODE))
        .isInstanceOf(InvariantViolation.class);

    invariant.onClusterRestored(lost, state);

    invariant.checkStop(state, task.id(), NODE);
  }

  @Test
  void agentMayStopATaskWithALostAssignmentOnlyUntilItIsAssignedAgain() {
    create(Samples.spec("web", 2));
    Task kept = Samples.task("web", 1);
    Task lost = Samples.task("web", 2);
    apply(new Mutation.Put(kept), new Mutation.AssignTask(kept.id(), NODE, ""));
    ClusterState restored = apply(new Mutation.Put(lost)).after();
    apply(new Mutation.AssignTask(lost.id(), NODE, ""));
    AgentStopInvariant invariant = new AgentStopInvariant();
    invariant.onClusterRestored(state, restored);

    invariant.checkStop(state, lost.id(), NODE);
    assertThatThrownBy(() -> invariant.checkStop(state, kept.id(), NODE))
        .hasMessageContaining("agents do not stop tasks that should be running");

    invariant.onAssigned(lost.id());
    assertThatThrownBy(() -> invariant.checkStop(state, lost.id(), NODE))
        .hasMessageContaining("agents do not stop tasks that should be running");
  }

  @Test
  void networkCountsAsFullIfItsLastAddressGoesToATaskThatTheSameCommitRemoves() {
    Network ingress =
        new Network(
            Metadata.of(id(Network.INGRESS), Network.INGRESS, Map.of()),
            new Network.Spec("overlay", false, false, false, Map.of(), List.of()));
    apply(
        new Mutation.Put(ingress),
        new Mutation.AllocateNetwork(ingress.id(), 4096, List.of(Network.Subnet.of(INGRESS_RANGE))),
        new Mutation.AllocateLoadBalancers(
            ingress.id(), List.of(new Network.LoadBalancer(NODE, address(2), null)), List.of()));
    create(Samples.spec("web", 5, SpecModifier.ingressPort(80, 80)));
    for (int slot = 1; slot <= 5; slot++) {
      apply(new Mutation.Put(newTask(slot)));
    }
    apply(allocate(1, 3), allocate(2, 4), allocate(3, 5));
    Invariant invariant = new RetainedAddressInvariant();
    invariant.check(reportNode(Node.State.DOWN));
    invariant.check(
        apply(
            new Mutation.ReportTask(
                newTask(1).id(), null, Task.Status.of(TaskState.REJECTED, ""))));
    Mutation reuse = allocate(4, 3);
    Mutation removeOther = new Mutation.Delete(Kind.TASK, newTask(5).id());

    invariant.check(plan(reuse, allocate(5, 6), removeOther));

    assertThatThrownBy(() -> invariant.check(plan(reuse, removeOther)))
        .hasMessageContaining("the ingress addresses that an absent node knows are not reused");
  }

  private static Task newTask(int slot) {
    return Samples.task("web", slot).withStatus(Task.Status.of(TaskState.NEW, ""));
  }

  private static Mutation allocate(int slot, int host) {
    return new Mutation.AllocateTask(newTask(slot).id(), List.of(address(host)));
  }

  private static Ipv4 address(int host) {
    return INGRESS_RANGE.first().plus(host);
  }

  @Test
  void globalJobWithoutRetriesStaysFailedOnlyIfItsNodeWasLost() {
    create(
        SpecModifier.applyAll(
            Samples.spec("job", 1),
            SpecModifier.mode(new ServiceSpec.Mode.GlobalJob()),
            SpecModifier.restart(RestartPolicy.Condition.NONE)));
    Id revision = state.service(id("job")).orElseThrow().revision();
    Task task =
        Task.pending(id("task"), id("job"), revision, SlotKey.forNode(NODE), TaskState.COMPLETE);
    apply(new Mutation.Put(task), new Mutation.AssignTask(task.id(), NODE, ""));
    Mutation stopped =
        new Mutation.ReportTask(task.id(), NODE, Task.Status.of(TaskState.SHUTDOWN, ""));
    Mutation evict =
        new Mutation.SetDesiredState(task.id(), TaskState.SHUTDOWN, Task.EvictionCause.NODE_LOST);
    Mutation stop = new Mutation.SetDesiredState(task.id(), TaskState.SHUTDOWN);

    assertThat(problemsOfJob(plan(evict, stopped).after())).isEmpty();
    assertThat(problemsOfJob(plan(stop, stopped).after()))
        .singleElement()
        .asString()
        .startsWith("job on a is empty");
  }

  private static List<String> problemsOfJob(ClusterState state) {
    List<String> problems = new ArrayList<>();
    new ServiceConvergenceCheck(state, problems).check(state.service(id("job")).orElseThrow());
    return problems;
  }
}
