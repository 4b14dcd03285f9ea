package dev.skep.controllers.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy.Condition;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.rollingupdate.RollingUpdateController;
import dev.skep.controllers.slots.SlotId;
import dev.skep.controllers.task.RestartController;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests replicated jobs. See docs/internals/swarm-semantics.md#jobs. */
class ReplicatedJobTest {
  private static final JobController JOB = new JobController();
  private static final RestartController RESTART = new RestartController();
  private static final Id WORK = Samples.id("work");

  private static ClusterFixture job(
      int maxConcurrent, int totalCompletions, SpecModifier... modifiers) {
    ClusterFixture fixture = ClusterFixture.nodes("a", "b");
    return fixture.service("work", 0, withJobMode(maxConcurrent, totalCompletions, modifiers));
  }

  private static SpecModifier[] withJobMode(
      int maxConcurrent, int totalCompletions, SpecModifier... modifiers) {
    SpecModifier[] all = java.util.Arrays.copyOf(modifiers, modifiers.length + 1);
    all[modifiers.length] =
        SpecModifier.mode(new Mode.ReplicatedJob(maxConcurrent, totalCompletions));
    return all;
  }

  private static SlotId slot(int number) {
    return new SlotId(WORK, number);
  }

  @ParameterizedTest(name = "concurrency {0}, completions {1}, existing tasks {2}: fills slots {3}")
  @CsvSource({
    "2, 4, '',                                        '0 1'",
    "5, 3, '',                                        '0 1 2'",
    "2, 4, '0 running@a',                             '1'",
    "2, 4, '0 complete@a',                            '1 2'",
    "2, 4, '0 complete@a;1 running@a;2 complete@a',   '3'",
    "2, 4, '0 complete@a;1 complete@a;2 complete@a',  '3'",
    "2, 3, '0 complete@a;1 complete@a;2 complete@a',  ''",
    "2, 4, '1 running@a;2 complete@a',                '0'",
    "0, 4, '',                                        ''",
    "4, 0, '',                                        ''"
  })
  void createsTasksInLowestSlotsWithinConcurrencyAndCompletionLimits(
      int maxConcurrent, int totalCompletions, String existingTasks, String expectedSlots) {
    ClusterFixture fixture = job(maxConcurrent, totalCompletions);
    if (!existingTasks.isEmpty()) {
      fixture.tasks("work", existingTasks.split(";"));
    }
    int before = fixture.tasks("work").size();
    fixture.reconcile(JOB, WORK).assertSettled(JOB, WORK);
    assertThat(fixture.tasks("work").stream().filter(line -> line.endsWith(" pending")))
        .containsExactly(
            java.util.Arrays.stream(expectedSlots.split(" "))
                .filter(number -> !number.isEmpty())
                .map(number -> number + " pending")
                .toArray(String[]::new));
    assertThat(fixture.tasks("work"))
        .hasSize(before + (expectedSlots.isEmpty() ? 0 : expectedSlots.split(" ").length));
  }

  @Test
  void doesNotRerunCompletedTasks() {
    ClusterFixture fixture = job(1, 1).reconcile(JOB, WORK);
    Task task = fixture.newestTask("work", 0);
    assertThat(task.desired()).isEqualTo(TaskState.COMPLETE);
    fixture.placeTask(task, "a", TaskState.COMPLETE);
    fixture.assertSettled(JOB, WORK);
    assertThat(fixture.plan(RESTART, slot(0))).isEqualTo(Plan.empty());
    fixture.node("a", Availability.DRAIN);
    assertThat(fixture.plan(RESTART, slot(0))).isEqualTo(Plan.empty());
  }

  @Test
  void completedTaskStaysCompleteWhenNodeLaterReportsShutdown() {
    ClusterFixture fixture = job(1, 1).tasks("work", "0 complete@a");
    fixture.reportTask(fixture.newestTask("work", 0), TaskState.SHUTDOWN);
    assertThat(fixture.tasks("work")).containsExactly("0 complete@a");
    fixture.assertSettled(JOB, WORK);
    assertThat(fixture.plan(RESTART, slot(0))).isEqualTo(Plan.empty());
  }

  @ParameterizedTest(name = "restart condition {0}, failed task is replaced: {1}")
  @CsvSource({"ANY, true", "ON_FAILURE, true", "NONE, false"})
  void replacesFailedTaskAfterDelayIfRestartPolicyAllows(Condition condition, boolean replaced) {
    ClusterFixture fixture = job(1, 2, SpecModifier.restart(condition)).tasks("work", "0 failed@a");
    fixture.assertSettled(JOB, WORK);
    fixture.reconcile(RESTART, slot(0));
    assertThat(fixture.tasks("work"))
        .isEqualTo(
            replaced
                ? java.util.List.of("0 failed@a -> shutdown", "0 pending -> ready")
                : java.util.List.of("0 failed@a -> shutdown"));
    if (replaced) {
      fixture.assertSettled(JOB, WORK);
      fixture.advanceTime(Duration.ofSeconds(5)).reconcile(RESTART, slot(0));
      assertThat(fixture.tasks("work")).endsWith("0 pending");
    }
  }

  @Test
  void otherSlotsContinueWhenOneSlotExhaustsItsAttempts() {
    ClusterFixture fixture = job(1, 2, SpecModifier.restartAttempts(1, Duration.ZERO));
    fixture.tasks("work", "0 failed@a -> shutdown", "0 failed@a").reconcile(RESTART, slot(0));
    fixture.reconcile(JOB, WORK);
    assertThat(fixture.tasks("work"))
        .containsExactly("0 failed@a -> shutdown", "0 failed@a -> shutdown", "1 pending");
    assertThat(fixture.waitReason(WORK))
        .isEqualTo("job: slot 0 failed; the restart policy allows no further attempts");
    fixture.assertSettled(JOB, WORK);

    fixture.placeTask(fixture.newestTask("work", 1), "a", TaskState.COMPLETE);
    fixture.advanceTime(Duration.ofHours(1)).assertSettled(JOB, WORK);
  }

  @Test
  void taskOnDownNodeIsReplacedAndDoesNotCountAsCompletion() {
    ClusterFixture fixture = job(1, 1).tasks("work", "0 running@a").node("a", Node.State.DOWN);
    fixture.reconcile(RESTART, slot(0)).assertSettled(JOB, WORK);
    assertThat(fixture.tasks("work")).containsExactly("0 running@a -> shutdown", "0 pending");
    fixture.reportTask(fixture.oldestTask("work", 0), TaskState.COMPLETE);
    fixture
        .placeTask(fixture.newestTask("work", 0), "b", TaskState.COMPLETE)
        .assertSettled(JOB, WORK);
  }

  @Test
  void newRunAfterSpecChangeWaitsForOldTaskInEachSlot() {
    ClusterFixture fixture = job(2, 3).tasks("work", "0 complete@a", "1 running@a", "2 running@b");
    fixture.updateService("work", SpecModifier.image("work:2")).reconcile(JOB, WORK);
    assertThat(fixture.tasks("work"))
        .containsExactly(
            "0 complete@a -> remove", "1 running@a -> remove", "2 running@b -> remove");
    assertThat(fixture.waitReason(WORK))
        .isEqualTo("job: waiting for the tasks of slots 1, 2 to stop");
    fixture.assertSettled(JOB, WORK);

    fixture.reportTask(fixture.newestTask("work", 2), TaskState.SHUTDOWN).reconcile(JOB, WORK);
    assertThat(fixture.tasks("work")).contains("0 pending").doesNotContain("2 pending");
    fixture.reportTask(fixture.newestTask("work", 1), TaskState.SHUTDOWN).reconcile(JOB, WORK);
    assertThat(fixture.tasks("work")).contains("0 pending", "1 pending");
    assertThat(fixture.waitReason(WORK)).isEmpty();
    fixture.assertSettled(JOB, WORK);
  }

  @Test
  void forcedUpdateRerunsJobButLabelChangeDoesNot() {
    ClusterFixture fixture = job(1, 1).tasks("work", "0 complete@a");
    fixture.updateService("work", SpecModifier.labels(Map.of("a", "b"))).assertSettled(JOB, WORK);
    fixture.updateService("work", SpecModifier.forceUpdate()).reconcile(JOB, WORK);
    assertThat(fixture.tasks("work")).containsExactly("0 complete@a -> remove", "0 pending");
  }

  @Test
  void reducingConcurrencyRemovesNonRunningTasksFirst() {
    ClusterFixture fixture = job(3, 5).tasks("work", "0 pending", "1 running@a", "2 running@b");
    fixture
        .updateService("work", SpecModifier.mode(new Mode.ReplicatedJob(1, 5)))
        .reconcile(JOB, WORK);
    assertThat(fixture.tasks("work"))
        .containsExactly("0 pending -> remove", "1 running@a", "2 running@b -> remove");
    fixture.assertSettled(JOB, WORK);
  }

  @Test
  void increasingCompletionsAddsTasksWithoutStartingNewRun() {
    ClusterFixture fixture = job(1, 1).tasks("work", "0 complete@a");
    fixture
        .updateService("work", SpecModifier.mode(new Mode.ReplicatedJob(1, 2)))
        .reconcile(JOB, WORK);
    assertThat(fixture.tasks("work")).containsExactly("0 complete@a", "1 pending");
  }

  @Test
  void completionOnRemovedNodeStillCounts() {
    ClusterFixture fixture = job(1, 1).tasks("work", "0 complete@a");
    fixture.apply(new Mutation.Delete(Kind.NODE, Samples.id("a")));
    assertThat(fixture.tasks("work")).containsExactly("0 complete");
    fixture.assertSettled(JOB, WORK);
  }

  @Test
  void skipsRollingUpdateAndRemovesTasksWhenJobIsRemoved() {
    ClusterFixture fixture = job(1, 2).tasks("work", "0 complete@a", "1 running@a");
    fixture.updateService("work", SpecModifier.image("work:2"));
    assertThat(fixture.plan(new RollingUpdateController(), WORK)).isEqualTo(Plan.empty());
    fixture.removeService("work").reconcile(JOB, WORK);
    assertThat(fixture.tasks("work"))
        .containsExactly("0 complete@a -> remove", "1 running@a -> remove");
  }
}
