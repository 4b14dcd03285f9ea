package dev.skep.controllers.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy.Condition;
import dev.skep.api.state.Change;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.slots.SlotChanges;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests which slots a service fills and which ones it removes first when scaling down. See
 * docs/internals/swarm-semantics.md#replicated-services.
 */
class ReplicatedServiceControllerTest {
  private static final ReplicatedServiceController REPLICATED = new ReplicatedServiceController();
  private static final Id WEB = Samples.id("web");

  private static ClusterFixture runningService(int replicas, SpecModifier... modifiers) {
    ClusterFixture fixture = ClusterFixture.nodes("a", "b").service("web", replicas, modifiers);
    for (int slot = 1; slot <= replicas; slot++) {
      fixture.tasks("web", slot + " running@a");
    }
    return fixture;
  }

  @Test
  void createsOneTaskPerReplicaStartingAtSlotOne() {
    ClusterFixture fixture = ClusterFixture.nodes("a").service("web", 3).reconcile(REPLICATED, WEB);

    assertThat(fixture.tasks("web")).containsExactly("1 pending", "2 pending", "3 pending");
    assertThat(fixture.events())
        .containsExactly("ScaledUp web: slots 1, 2, 3: creating tasks to reach 3 replicas");
  }

  @Test
  void planIsEmptyWhenConverged() {
    assertThat(runningService(3).plan(REPLICATED, WEB)).isEqualTo(Plan.empty());
    assertThat(ClusterFixture.nodes().service("web", 0).plan(REPLICATED, WEB))
        .isEqualTo(Plan.empty());
  }

  @Test
  void planConflictsIfServiceChangesBeforeCommit() {
    ClusterFixture fixture = ClusterFixture.nodes("a").service("web", 2);
    Plan stalePlan = fixture.plan(REPLICATED, WEB);
    assertThat(stalePlan.preconditions())
        .containsExactly(Precondition.unchanged(fixture.service("web")));

    fixture.updateService("web", SpecModifier.replicas(1));
    assertThat(fixture.tryCommit(stalePlan)).isInstanceOf(TransactionOutcome.Conflicted.class);
    assertThat(fixture.tasks("web")).isEmpty();
  }

  @ParameterizedTest(name = "existing slots {0}, {1} replicas: fills slots {2}")
  @CsvSource({"'', 2, '1 2'", "2 4, 4, 1 3", "1 2 4 6, 5, 3", "3, 2, 1", "1 2, 3, 3"})
  void lowestFreeSlotIsFilledFirst(String existingSlots, long replicas, String expectedSlots) {
    ClusterFixture fixture = ClusterFixture.nodes("a").service("web", replicas);
    splitOnSpaces(existingSlots).forEach(slot -> fixture.tasks("web", slot + " running@a"));

    Plan plan = fixture.plan(REPLICATED, WEB);

    assertThat(plan.mutations().stream().flatMap(ReplicatedServiceControllerTest::createdSlot))
        .containsExactlyElementsOf(splitOnSpaces(expectedSlots));
    fixture.commit(plan).assertSettled(REPLICATED, WEB);
  }

  private static Stream<String> createdSlot(Mutation mutation) {
    return mutation instanceof Mutation.Put(Task task)
        ? Stream.of(String.valueOf(task.slot()))
        : Stream.empty();
  }

  @ParameterizedTest(name = "scaling {0} to {1} replicas keeps slots {2}")
  @CsvSource({
    "1 running@a;2 running@a;3 running@a;4 running@b,                   2, 1 4",
    "1 running@a;2 running@a;3 running@a;4 running@b;5 running@b,       3, 1 2 4",
    "1 running@a;2 running@a;3 running@b;4 running@b;5 running@c,       3, 1 3 5",
    "1 running@a;2 running@b;3 running@c,                               1, 1",
    "1 running@a;2 running@a;3 running@b,                               0, ''"
  })
  void scaleDownRemovesTasksFromNodeWithMostReplicas(
      String tasks, long replicas, String remainingSlots) {
    assertThat(slotsAfterScaling(replicas, tasks)).isEqualTo(splitOnSpaces(remainingSlots));
  }

  @ParameterizedTest(name = "scaling {0} to {1} replicas keeps slots {2}")
  @CsvSource({
    "1 preparing@a;2 running@a;3 running@b, 2, 2 3",
    "1 preparing@a;2 running@b;3 running@c, 2, 2 3",
    "1 pending;2 preparing@a;3 running@a,   2, 2 3",
    "1 pending;2 pending;3 pending,         1, 1"
  })
  void scaleDownRemovesUnassignedAndNonRunningTasksFirst(
      String tasks, long replicas, String remainingSlots) {
    assertThat(slotsAfterScaling(replicas, tasks)).isEqualTo(splitOnSpaces(remainingSlots));
  }

  /** Scales the service to the given replica count and returns the slots that remain. */
  private static List<String> slotsAfterScaling(long replicas, String tasks) {
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b", "c").service("web", replicas).tasks("web", tasks.split(";"));
    fixture.reconcile(REPLICATED, WEB).assertSettled(REPLICATED, WEB);
    return fixture.tasks("web").stream()
        .filter(line -> !line.endsWith("-> remove"))
        .map(line -> line.substring(0, line.indexOf(' ')))
        .toList();
  }

  private static List<String> splitOnSpaces(String text) {
    return Arrays.stream(text.split(" ")).filter(word -> !word.isEmpty()).toList();
  }

  @Test
  void scaleDownRemovesSlotWithItsTaskHistory() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b")
            .service("web", 1)
            .tasks("web", "1 running@a", "2 failed@b -> shutdown", "2 running@b")
            .reconcile(REPLICATED, WEB);

    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a", "2 failed@b -> remove", "2 running@b -> remove");
    assertThat(fixture.events())
        .containsExactly("ScaledDown web: slot 2: removing tasks to scale down from 2 to 1");
    fixture.assertSettled(REPLICATED, WEB);
  }

  @Test
  void reusedSlotWaitsForPreviousTaskToStop() {
    ClusterFixture fixture = ClusterFixture.nodes("a", "b").service("web", 2);
    fixture.tasks("web", "1 running@a", "2 running@b -> remove").reconcile(REPLICATED, WEB);
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a", "2 running@b -> remove", "2 pending -> ready");
  }

  @Test
  void reusedSlotDoesNotWaitForTaskOnDownNode() {
    ClusterFixture fixture = ClusterFixture.nodes("a", "b").service("web", 2);
    fixture.tasks("web", "1 running@a", "2 running@b -> remove").node("b", Node.State.DOWN);
    assertThat(fixture.reconcile(REPLICATED, WEB).tasks("web"))
        .containsExactly("1 running@a", "2 running@b -> remove", "2 pending");
  }

  @ParameterizedTest(name = "restart condition {0}, newest task {1}, slot counts as a replica: {2}")
  @CsvSource({
    "NONE,       1 failed@a -> shutdown,   true",
    "NONE,       1 complete@a -> shutdown, true",
    "ON_FAILURE, 1 complete@a -> shutdown, true",
    "ON_FAILURE, 1 failed@a -> shutdown,   false",
    "ANY,        1 complete@a -> shutdown, false",
    "ANY,        1 failed@a -> remove,     false",
    "NONE,       1 failed@a -> remove,     false",
    "ANY,        1 failed@a,               true",
    "ANY,        1 pending -> ready,       true"
  })
  void slotCountsAsReplicaIfItsTaskShouldRunOrCannotBeRestarted(
      Condition condition, String newest, boolean countsAsReplica) {
    ClusterFixture fixture =
        ClusterFixture.nodes("a").service("web", 1, SpecModifier.restart(condition));
    fixture.tasks("web", newest).reconcile(REPLICATED, WEB);
    assertThat(fixture.tasks("web")).hasSize(countsAsReplica ? 1 : 2);
  }

  @Test
  void leavesFailedTasksAndTasksOnDownNodesToRestartController() {
    ClusterFixture fixture = runningService(3);
    fixture.reportTask(fixture.newestTask("web", 1), TaskState.FAILED).node("a", Node.State.DOWN);
    fixture.assertSettled(REPLICATED, WEB);
  }

  @Test
  void removesUnusedSlotsBeyondReplicaCount() {
    ClusterFixture fixture =
        runningService(1).tasks("web", "2 shutdown@a -> shutdown").reconcile(REPLICATED, WEB);
    assertThat(fixture.tasks("web")).containsExactly("1 running@a", "2 shutdown@a -> remove");
    assertThat(fixture.events())
        .containsExactly("SlotsRemoved web: slot 2: removing the task history of unused slots");
  }

  @Test
  void removingServiceMarksAllTasksForRemoval() {
    ClusterFixture fixture =
        runningService(1).tasks("web", "2 failed@a -> shutdown", "2 pending").removeService("web");
    fixture.reconcile(REPLICATED, WEB);
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a -> remove", "2 failed@a -> remove", "2 pending -> remove");
    fixture.assertSettled(REPLICATED, WEB);
  }

  @Test
  void leavesSpecChangesToRollingUpdateController() {
    runningService(2)
        .updateService("web", SpecModifier.image("web:2"))
        .assertSettled(REPLICATED, WEB);
  }

  @Test
  void splitsLargeScaleUpAcrossSeveralPlans() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a").service("web", SlotChanges.MAX_TASKS_PER_PLAN + 5L);
    fixture.reconcile(REPLICATED, WEB);
    assertThat(fixture.tasks("web")).hasSize(SlotChanges.MAX_TASKS_PER_PLAN);
    fixture.reconcile(REPLICATED, WEB);
    assertThat(fixture.tasks("web")).hasSize(SlotChanges.MAX_TASKS_PER_PLAN + 5);
    fixture.assertSettled(REPLICATED, WEB);
  }

  @Test
  void reconcilesOnlyOnRelevantTaskChanges() {
    ClusterFixture fixture = runningService(1);
    Task task = fixture.newestTask("web", 1);
    Task failed = task.withStatus(Task.Status.of(TaskState.FAILED, ""));
    Task shutDown = task.withDesired(TaskState.SHUTDOWN);
    Task preparing = task.withStatus(Task.Status.of(TaskState.PREPARING, ""));
    Task ready = task.withStatus(Task.Status.of(TaskState.READY, ""));
    Service web = fixture.service("web");

    assertThat(
            Stream.of(
                new Change.Created(web),
                new Change.Updated(web, web.markRemoving()),
                new Change.Deleted(task),
                new Change.Updated(task, failed),
                new Change.Updated(task, shutDown)))
        .allSatisfy(change ->
            assertThat(REPLICATED.affectedKeys(change, fixture.state())).containsExactly(WEB));
    assertThat(REPLICATED.affectedKeys(new Change.Updated(preparing, ready), fixture.state()))
        .isEmpty();
  }
}
