package dev.skep.controllers.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.runtime.ScriptedStore.Response;
import dev.skep.controllers.task.SchedulerController;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests how the driver batches plans into transactions. */
class PlanBatchingTest {
  private static final int EVENT_BYTES = MutationSize.estimate(FakeController.event("a"));

  private static FakeController controllerWithFiveKeys() {
    return FakeController.emittingOneEventPerKey("a", "b", "c", "d", "e");
  }

  @Test
  void batchesPlansIntoOneTransactionInKeyOrder() {
    DriverFixture fixture =
        DriverFixture.of(controllerWithFiveKeys(), FakeController.emittingOneEventPerKey("f"));
    fixture.settle();
    assertThat(fixture.transactionSizes()).containsExactly(6);
    assertThat(fixture.eventNames()).containsExactly("a", "b", "c", "d", "e", "f");
    assertThat(fixture.driver.counters.plans).isEqualTo(6);
  }

  @Test
  void limitsTransactionSize() {
    DriverFixture fixture =
        DriverFixture.with(
            DriverFixture.settingsWithLimits(100, EVENT_BYTES * 2 + 1), controllerWithFiveKeys());
    fixture.settle();
    assertThat(fixture.transactionSizes()).containsExactly(2, 2, 1);
    assertThat(fixture.eventNames()).containsExactly("a", "b", "c", "d", "e");
  }

  @Test
  void limitsNumberOfPlansPerTransaction() {
    DriverFixture fixture =
        DriverFixture.with(DriverFixture.settingsWithLimits(3, 1 << 20), controllerWithFiveKeys());
    fixture.settle();
    assertThat(fixture.transactionSizes()).containsExactly(3, 2);
  }

  @Test
  void commitsOversizedPlanAloneWithoutSplittingIt() {
    FakeController controller =
        new FakeController(
            (view, now) -> {
              Plan single = FakeController.emitOnce(view);
              boolean large = view.key().equals("large") && !single.mutations().isEmpty();
              List<Mutation> many = Collections.nCopies(10, FakeController.event("large"));
              return large ? Plan.of(many) : single;
            },
            "a",
            "large",
            "b");
    DriverFixture fixture =
        DriverFixture.with(DriverFixture.settingsWithLimits(100, EVENT_BYTES * 3), controller);
    fixture.settle();
    assertThat(fixture.transactionSizes()).containsExactly(1, 10, 1);
  }

  /**
   * The updated node description may report less capacity than the scheduler assumed when it
   * assigned the task.
   */
  @Test
  void doesNotBatchNodeDescriptionWithAssignmentToThatNode() {
    Id node = Samples.id("a");
    Mutation describe = new Mutation.DescribeNode(node, Samples.node("a").description());
    Mutation assign = new Mutation.AssignTask(Samples.id("task"), node, "");
    for (List<Mutation> pair : List.of(List.of(describe, assign), List.of(assign, describe))) {
      PlanBatch batch = new PlanBatch(10, 1 << 20);
      WorkItem<?, ?> work =
          new WorkItem<>(new SchedulerController(), SchedulerController.Scope.CLUSTER);
      assertThat(batch.add(work, List.of(), List.of(pair.getFirst()))).isTrue();
      assertThat(batch.add(work, List.of(), List.of(pair.getLast()))).isFalse();
    }
  }

  @Test
  void doesNotBatchEvictionWithPlanThatCouldTakeNodeOfItsReplacement() {
    Id id = Samples.id("task");
    Mutation evict =
        new Mutation.SetWaitReason(Kind.TASK, id, ReasonCode.PLACEMENT_RULE_VIOLATED.of());
    WorkItem<?, ?> work = new WorkItem<>(FakeController.emittingOneEventPerKey("a"), "a");
    for (Mutation other :
        List.of(
            new Mutation.AssignTask(id, id, ""),
            new Mutation.Put(Task.pending(id, id, id, 1, TaskState.READY)))) {
      for (List<Mutation> pair : List.of(List.of(evict, other), List.of(other, evict))) {
        PlanBatch batch = new PlanBatch(10, 1 << 20);
        assertThat(batch.add(work, List.of(), List.of(pair.getFirst()))).isTrue();
        assertThat(batch.add(work, List.of(), List.of(pair.getLast()))).isFalse();
      }
    }
  }

  @Test
  void doesNotAllocateAddressAfterAssignmentThatCanTakeIt() {
    Id id = Samples.id("task");
    Mutation assign = new Mutation.AssignTask(id, Samples.id("a"), "", List.of("data"));
    Mutation allocate = new Mutation.AllocateTask(Samples.id("other"), List.of());
    WorkItem<?, ?> work = new WorkItem<>(FakeController.emittingOneEventPerKey("a"), "a");
    PlanBatch batch = new PlanBatch(10, 1 << 20);

    assertThat(batch.add(work, List.of(), List.of(allocate))).isTrue();
    assertThat(batch.add(work, List.of(), List.of(assign))).isTrue();
    assertThat(batch.add(work, List.of(), List.of(allocate))).isFalse();
  }

  /** Releasing a hold would otherwise clear the record that the node has lost the volume. */
  @Test
  void doesNotStoreVolumeAfterPlanThatChangesItAsSideEffect() {
    Node node = Samples.node("a");
    Volume volume = Volume.bound(Metadata.of(Samples.id("v"), "data", Map.of()), node);
    Mutation store = new Mutation.Put(volume.withProvisional(true));
    WorkItem<?, ?> work = new WorkItem<>(FakeController.emittingOneEventPerKey("a"), "a");
    for (Mutation earlier :
        List.of(
            new Mutation.DescribeNode(node.id(), node.description()),
            new Mutation.DescribeNode(Samples.id("b"), node.description()),
            new Mutation.Delete(Kind.TASK, Samples.id("task")))) {
      PlanBatch batch = new PlanBatch(10, 1 << 20);
      assertThat(batch.add(work, List.of(), List.of(earlier))).isTrue();
      assertThat(batch.add(work, List.of(), List.of(store))).isFalse();
    }
  }

  @Test
  void keepsAtMostOneTransactionInFlight() {
    DriverFixture fixture =
        DriverFixture.with(DriverFixture.settingsWithLimits(1, 1 << 20), controllerWithFiveKeys());
    fixture.store.enqueueResponses(new Response.Hold());
    for (int runs = 0; runs < 3; runs++) {
      assertThat(fixture.run()).hasValueSatisfying(next -> assertThat(next).isAfter(fixture.now()));
    }
    assertThat(fixture.store.attempts()).hasSize(1);
    assertThat(fixture.wakeUps()).isZero();
    fixture.store.release();
    assertThat(fixture.wakeUps()).isEqualTo(1);
    fixture.settle();
    assertThat(fixture.eventNames()).containsExactly("a", "b", "c", "d", "e");
  }

  @Test
  void commitsNothingWhenAllPlansAreEmpty() {
    DriverFixture fixture =
        DriverFixture.of(new FakeController((view, now) -> Plan.empty(), "a", "b"));
    fixture.settle();
    assertThat(fixture.store.attempts()).isEmpty();
    assertThat(fixture.driver.counters.reconciliations).isEqualTo(2);
  }

  @Test
  void limitsKeysPerRunAndRequestsImmediateRerun() {
    DriverSettings defaults = DriverSettings.defaults();
    DriverSettings twoKeysPerRun =
        new DriverSettings(
            defaults.resyncInterval(),
            2,
            defaults.maxPlans(),
            defaults.maxTransactionBytes(),
            defaults.initialBackoff(),
            defaults.maxBackoff(),
            defaults.tickInterval(),
            defaults.stallThreshold());
    FakeController controller = new FakeController((view, now) -> Plan.empty(), "a", "b", "c");
    DriverFixture fixture = DriverFixture.with(twoKeysPerRun, controller);
    assertThat(fixture.run()).contains(fixture.now());
    assertThat(controller.reconciliations()).hasSize(2);
    fixture.run();
    assertThat(controller.reconciliations()).hasSize(3);
  }

  @Test
  void doesNotBatchTwoPlansThatCreateSameTask() {
    Task task = Samples.task("web", 1);
    PlanBatch batch = new PlanBatch(9, 1 << 20);
    WorkItem<?, ?> work = new WorkItem<>(FakeController.emittingOneEventPerKey("a"), "a");
    assertThat(batch.add(work, List.of(), List.of(new Mutation.Put(task)))).isTrue();
    assertThat(batch.add(work, List.of(), List.of(FakeController.event("b")))).isTrue();
    assertThat(batch.add(work, List.of(), List.of(new Mutation.Put(task)))).isFalse();
    assertThat(batch.mutations()).hasSize(2);
  }

  @Test
  void doesNotBatchReplacementOfServiceWithCreationOfItsTask() {
    Mutation replace =
        Samples.create(Samples.spec("web", 1)).stream()
            .filter(mutation -> mutation instanceof Mutation.Put(Service _))
            .findFirst()
            .orElseThrow();
    Mutation create = new Mutation.Put(Samples.task("web", 1));
    WorkItem<?, ?> work = new WorkItem<>(FakeController.emittingOneEventPerKey("a"), "a");
    for (List<Mutation> pair : List.of(List.of(replace, create), List.of(create, replace))) {
      PlanBatch batch = new PlanBatch(9, 1 << 20);
      assertThat(batch.add(work, List.of(), List.of(pair.getFirst()))).isTrue();
      assertThat(batch.add(work, List.of(), List.of(pair.getLast()))).isFalse();
      assertThat(batch.add(work, List.of(), List.of(new Mutation.Put(Samples.task("db", 1)))))
          .isTrue();
    }
  }

  /** The proxy's controller removes its service while another controller creates its tasks. */
  @Test
  void doesNotBatchRemovalOfServiceWithPlanThatRequiresItUnchanged() {
    Service service = ClusterFixture.nodes().service("web", 1).service("web");
    List<Precondition> unchanged = List.of(Precondition.unchanged(service));
    List<Mutation> remove = List.of(new Mutation.Put(service.markRemoving()));
    List<Mutation> other = List.of(FakeController.event("a"));
    WorkItem<?, ?> work = new WorkItem<>(FakeController.emittingOneEventPerKey("a"), "a");
    PlanBatch batch = new PlanBatch(9, 1 << 20);

    assertThat(batch.add(work, unchanged, remove)).isTrue();
    assertThat(batch.add(work, unchanged, other)).isFalse();
    assertThat(batch.add(work, List.of(), other)).isTrue();
  }

  /** Otherwise the outcome of a revision would undo the expiry of its stack. */
  @Test
  void doesNotBatchTwoPlansThatReplaceSameStack() {
    Stack stack = Stack.of(Metadata.of(Samples.id("pr"), "pr", Map.of()), "", List.of());
    List<Precondition> unchanged = List.of(Precondition.unchanged(stack));
    PlanBatch batch = new PlanBatch(9, 1 << 20);
    WorkItem<?, ?> work = new WorkItem<>(FakeController.emittingOneEventPerKey("a"), "a");

    assertThat(batch.add(work, unchanged, List.of(new Mutation.Put(stack.markRemoving()))))
        .isTrue();
    assertThat(batch.add(work, unchanged, List.of(new Mutation.Put(stack)))).isFalse();
  }

  @Test
  void doesNotBatchTwoPlansThatBindSameVolume() {
    Metadata meta = Metadata.of(Samples.id("volume"), "data", Map.of());
    Mutation adopt = new Mutation.Put(Volume.bound(meta, Samples.node("a")));
    Mutation assign =
        new Mutation.AssignTask(Samples.id("task"), Samples.id("b"), "", List.of("data"));
    PlanBatch batch = new PlanBatch(9, 1 << 20);
    WorkItem<?, ?> work = new WorkItem<>(FakeController.emittingOneEventPerKey("a"), "a");

    assertThat(batch.add(work, List.of(), List.of(adopt))).isTrue();
    assertThat(batch.add(work, List.of(), List.of(adopt))).isFalse();
    assertThat(batch.add(work, List.of(), List.of(assign))).isFalse();
  }
}
