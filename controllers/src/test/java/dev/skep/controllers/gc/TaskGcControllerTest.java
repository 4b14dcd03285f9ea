package dev.skep.controllers.gc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.slots.SlotId;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how much task history is retained. See docs/internals/swarm-semantics.md#history. */
class TaskGcControllerTest {
  private static final TaskGcController TASK_GC = new TaskGcController();
  private static final SlotId SLOT = new SlotId(Samples.id("web"), 1);

  private static ClusterFixture webService(SpecModifier... modifiers) {
    return ClusterFixture.nodes("a", "b").service("web", 1, modifiers);
  }

  private static ClusterFixture addFailedTasks(ClusterFixture fixture, int tasks) {
    for (int n = 0; n < tasks; n++) {
      fixture.tasks("web", "1 failed@a -> shutdown");
    }
    return fixture;
  }

  private static Cluster.Spec withHistoryLimit(Cluster.Spec spec, int limit) {
    return spec.withTaskHistoryLimit(limit);
  }

  @ParameterizedTest(name = "{0}: {1}")
  @CsvSource({
    "1 pending,     true",
    "1 assigned@a,  false",
    "1 accepted@a,  false",
    "1 preparing@a, false",
    "1 ready@a,     false",
    "1 starting@a,  false",
    "1 running@a,   false",
    "1 complete@a,  true",
    "1 shutdown@a,  true",
    "1 failed@a,    true",
    "1 rejected@a,  true"
  })
  void deletesTaskMarkedForRemovalIfUnassignedOrTerminated(String task, boolean deleted) {
    ClusterFixture fixture =
        webService().tasks("web", task + " -> remove").reconcile(TASK_GC, SLOT);
    assertThat(fixture.tasks("web")).hasSize(deleted ? 0 : 1);
    fixture.assertSettled(TASK_GC, SLOT);
  }

  @Test
  void deletesTaskMarkedForRemovalIfItsNodeIsDown() {
    ClusterFixture fixture =
        webService().tasks("web", "1 running@a -> remove").node("a", Node.State.DOWN);
    assertThat(fixture.reconcile(TASK_GC, SLOT).tasks("web")).isEmpty();
  }

  @Test
  void keepsFiveTasksPerSlotIncludingRunningTask() {
    ClusterFixture fixture = addFailedTasks(webService(), 7).tasks("web", "1 running@a");
    Task oldest = fixture.oldestTask("web", 1);

    Plan plan = fixture.plan(TASK_GC, SLOT);

    assertThat(plan.mutations()).hasSize(3).startsWith(new Mutation.Delete(Kind.TASK, oldest.id()));
    assertThat(fixture.commit(plan).tasks("web")).hasSize(5).endsWith("1 running@a");
    fixture.assertSettled(TASK_GC, SLOT);
  }

  @ParameterizedTest(name = "limit {0} keeps {1} of 7 tasks")
  @CsvSource({"5, 5", "1, 1", "0, 1", "3, 3", "9, 7", "-1, 7"})
  void appliesClusterHistoryLimitAndKeepsAllTasksIfNegative(int limit, int kept) {
    ClusterFixture fixture = webService().settings(spec -> withHistoryLimit(spec, limit));
    assertThat(addFailedTasks(fixture, 7).reconcile(TASK_GC, SLOT).tasks("web")).hasSize(kept);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 6})
  void keepsOneMoreTaskThanMaxRestartAttempts(int attempts) {
    ClusterFixture fixture =
        addFailedTasks(webService(SpecModifier.restartAttempts(attempts, Duration.ZERO)), 9);
    assertThat(fixture.reconcile(TASK_GC, SLOT).tasks("web")).hasSize(attempts + 1);
  }

  @Test
  void neverDeletesTaskThatMayStillBeRunning() {
    ClusterFixture fixture = webService().settings(spec -> withHistoryLimit(spec, 1));
    fixture.tasks("web", "1 running@b -> shutdown");
    addFailedTasks(fixture, 1).tasks("web", "1 running@a").reconcile(TASK_GC, SLOT);
    assertThat(fixture.tasks("web")).containsExactly("1 running@b -> shutdown", "1 running@a");
  }

  @Test
  void keepsNewestTaskBecauseRestartDecisionDependsOnIt() {
    ClusterFixture fixture = webService().settings(spec -> withHistoryLimit(spec, 0));
    assertThat(addFailedTasks(fixture, 3).reconcile(TASK_GC, SLOT).tasks("web"))
        .containsExactly("1 failed@a -> shutdown");
  }

  @Test
  void keepsPredecessorOfWaitingReplacement() {
    ClusterFixture fixture = webService().settings(spec -> withHistoryLimit(spec, 1));
    addFailedTasks(fixture, 3).tasks("web", "1 ready@b -> ready").reconcile(TASK_GC, SLOT);
    assertThat(fixture.tasks("web"))
        .containsExactly("1 failed@a -> shutdown", "1 ready@b -> ready");
  }

  @Test
  void keepsFailedTasksUntilReplacementIsScheduled() {
    ClusterFixture fixture = addFailedTasks(webService(), 5).tasks("web", "1 pending");
    fixture.assertSettled(TASK_GC, SLOT);
    fixture
        .placeTask(fixture.newestTask("web", 1), "b", TaskState.RUNNING)
        .reconcile(TASK_GC, SLOT);
    assertThat(fixture.tasks("web")).hasSize(5).endsWith("1 running@b");
  }

  @Test
  void countsNonTerminatedTaskOnDownNodeAsHistory() {
    ClusterFixture fixture = webService().settings(spec -> withHistoryLimit(spec, 2));
    fixture.tasks("web", "1 running@b -> shutdown", "1 failed@a -> shutdown", "1 running@a");
    assertThat(fixture.plan(TASK_GC, SLOT).mutations()).hasSize(1);
    fixture.node("b", Node.State.DOWN).reconcile(TASK_GC, SLOT);
    assertThat(fixture.tasks("web")).containsExactly("1 failed@a -> shutdown", "1 running@a");
  }

  @Test
  void skipsSlotWhenNoTaskIsMarkedForShutdownOrRemoval() {
    ClusterFixture fixture = webService().tasks("web", "1 running@a");
    assertThat(fixture.plan(TASK_GC, SLOT)).isEqualTo(Plan.empty());
    assertThat(TASK_GC.observe(fixture.state(), Observations.none(), SLOT)).isEmpty();
  }

  @Test
  void reconcilesSlotWhenTaskIsAssignedOrNodeGoesDown() {
    ClusterFixture fixture = webService().tasks("web", "1 pending");
    Task pending = fixture.newestTask("web", 1);
    fixture.placeTask(pending, "a", TaskState.ASSIGNED);
    Task placed = fixture.newestTask("web", 1);
    Node before = fixture.node("a");
    Node after = fixture.node("a", Node.State.DOWN).node("a");

    assertThat(TASK_GC.affectedKeys(new Change.Updated(pending, placed), fixture.state()))
        .containsExactly(SLOT);
    assertThat(TASK_GC.affectedKeys(new Change.Updated(before, after), fixture.state()))
        .containsExactly(SLOT);
    assertThat(TASK_GC.affectedKeys(new Change.Updated(after, before), fixture.state())).isEmpty();
  }

  @Test
  void historyLimitChangeAppliesImmediatelyToExistingTasks() {
    ClusterFixture fixture =
        addFailedTasks(webService(), 4).tasks("web", "1 running@a").service("other", 1);
    fixture.tasks("other", "1 running@b").assertSettled(TASK_GC, SLOT);
    Cluster before = fixture.state().cluster().orElseThrow();
    fixture.settings(spec -> withHistoryLimit(spec, 4));
    Cluster after = fixture.state().cluster().orElseThrow();

    assertThat(TASK_GC.affectedKeys(new Change.Updated(before, after), fixture.state()))
        .containsExactly(SLOT);
    assertThat(TASK_GC.affectedKeys(new Change.Updated(after, after), fixture.state())).isEmpty();
    assertThat(fixture.reconcile(TASK_GC, SLOT).tasks("web")).hasSize(4);
  }
}
