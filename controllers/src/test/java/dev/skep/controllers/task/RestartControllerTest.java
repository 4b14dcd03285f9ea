package dev.skep.controllers.task;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.model.TaskSpec.RestartPolicy.Condition;
import dev.skep.api.state.Change;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.disruption.StopTime;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.SlotId;
import dev.skep.controllers.slots.TaskIds;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests when a task is replaced and when its replacement starts. See
 * docs/internals/swarm-semantics.md#restarts.
 */
class RestartControllerTest {
  private static final RestartController RESTART = new RestartController();
  private static final SlotId SLOT = new SlotId(Samples.id("web"), 1);
  private static final Duration MINUS_ONE_MILLI = Duration.ofMillis(-1);

  private static ClusterFixture webService(SpecModifier... modifiers) {
    return ClusterFixture.nodes("a", "b").service("web", 1, modifiers);
  }

  /**
   * Makes the newest task fail. An unassigned task is first assigned to a node and reported as
   * running.
   */
  private static void failOnce(ClusterFixture fixture) {
    Task task = fixture.newestTask("web", 1);
    if (task.node() == null) {
      fixture.placeTask(task, "a", TaskState.RUNNING);
    }
    fixture.reportTask(fixture.newestTask("web", 1), TaskState.FAILED);
  }

  @Test
  void replacementAfterRecoveryDoesNotReuseTheIdOfALostTask() {
    Set<Id> ids = new HashSet<>();
    for (String recovery : List.of("", "first restore", "second restore")) {
      ClusterFixture fixture = webService().tasks("web", "1 failed@a");
      fixture.apply(
          new Mutation.Put(
              Samples.cluster().withRecovery(recovery.isEmpty() ? null : Samples.id(recovery))));

      ids.add(fixture.commit(fixture.plan(RESTART, SLOT)).newestTask("web", 1).id());
    }

    assertThat(ids).hasSize(3);
  }

  @Test
  void createsWaitingReplacementAsSoonAsTaskTerminates() {
    ClusterFixture fixture = webService().tasks("web", "1 failed@a");
    Task old = fixture.newestTask("web", 1);

    Plan plan = fixture.plan(RESTART, SLOT);

    assertThat(plan.mutations())
        .startsWith(
            new Mutation.SetDesiredState(old.id(), TaskState.SHUTDOWN),
            new Mutation.Put(
                Slot.replacement(TaskIds.INITIAL, old, old.revision(), TaskState.READY)
                    .withPrecedingFailures(1)));
    assertThat(fixture.commit(plan).tasks("web"))
        .containsExactly("1 failed@a -> shutdown", "1 pending -> ready");
    assertThat(fixture.events())
        .containsExactly(
            "TaskReplaced web.1: task web.1 terminated in state failed; the replacement starts in 5"
                + " s");
  }

  @Test
  void replacementWaitsForDefaultDelayOfFiveSeconds() {
    ClusterFixture fixture = webService().tasks("web", "1 failed@a").reconcile(RESTART, SLOT);
    Duration delay = Duration.ofSeconds(5);
    assertThat(fixture.plan(RESTART, SLOT)).isEqualTo(Plan.requeueAt(fixture.now().plus(delay)));

    fixture.advanceTime(delay).advanceTime(MINUS_ONE_MILLI).assertSettled(RESTART, SLOT);
    fixture.advanceTime(MINUS_ONE_MILLI.negated()).reconcile(RESTART, SLOT);

    assertThat(fixture.tasks("web")).containsExactly("1 failed@a -> shutdown", "1 pending");
    assertThat(fixture.events())
        .endsWith("TaskStarting web.1: starting because the restart delay has elapsed");
  }

  /**
   * Reports that the engine rejected the newest task's configuration. If the task is unassigned, it
   * is first assigned to a node.
   */
  private static Task rejectAsMisconfigured(ClusterFixture fixture) {
    Task task = fixture.newestTask("web", 1);
    if (task.node() == null) {
      fixture.placeTask(task, "a", TaskState.PREPARING);
    }
    Task.Status rejected =
        new Task.Status(
            TaskState.REJECTED, fixture.now(), "preparing", "no", null, List.of(), null, null);
    fixture.apply(
        new Mutation.ReportTask(
            task.id(),
            fixture.newestTask("web", 1).node(),
            rejected.withCause(Task.StatusCause.MISCONFIGURED)));
    return fixture.newestTask("web", 1);
  }

  @Test
  void misconfiguredTaskIsRetriedWithExponentialBackoff() {
    ClusterFixture fixture = webService().tasks("web", "1 running@a");
    List<Long> delays = new ArrayList<>();
    rejectAsMisconfigured(fixture);
    fixture.reconcile(RESTART, SLOT);
    for (int n = 0; n < 5; n++) {
      Task rejected = rejectAsMisconfigured(fixture);
      Instant next = fixture.plan(RESTART, SLOT).requeueAt().orElseThrow();
      delays.add(Duration.between(fixture.now(), next).toSeconds());
      fixture.reconcile(RESTART, SLOT);
      assertThat(fixture.waitReason(rejected.id()))
          .isEqualTo(
              "back-off until "
                  + next
                  + " because the engine rejected the service's configuration: no");

      fixture.advanceTime(Duration.between(fixture.now(), next)).reconcile(RESTART, SLOT);
      assertThat(fixture.waitReason(rejected.id())).isEmpty();
    }
    assertThat(delays).containsExactly(5L, 10L, 20L, 30L, 30L);
  }

  @Test
  void specChangeResetsMisconfigurationBackoff() {
    ClusterFixture fixture = webService().tasks("web", "1 running@a");
    for (int n = 0; n < 4; n++) {
      rejectAsMisconfigured(fixture);
      fixture.reconcile(RESTART, SLOT).advanceTime(Duration.ofMinutes(5)).reconcile(RESTART, SLOT);
    }
    fixture.updateService("web", SpecModifier.image("web:2"));
    rejectAsMisconfigured(fixture);

    fixture.reconcile(RESTART, SLOT);

    assertThat(fixture.tasks("web")).endsWith("1 pending");
  }

  @Test
  void replacementStartsImmediatelyIfDelayIsZero() {
    ClusterFixture fixture =
        webService(SpecModifier.restartAttempts(0, Duration.ZERO)).tasks("web", "1 failed@a");
    assertThat(fixture.reconcile(RESTART, SLOT).tasks("web"))
        .containsExactly("1 failed@a -> shutdown", "1 pending");
  }

  @ParameterizedTest(name = "restart condition {0}, task {1}, restarted: {2}")
  @CsvSource({
    "NONE, failed, false",
    "NONE, complete, false",
    "ON_FAILURE, complete, false",
    "ON_FAILURE, failed, true",
    "ON_FAILURE, rejected, true",
    "ON_FAILURE, shutdown, true",
    "ANY, complete, true",
    "ANY, failed, true"
  })
  void restartConditionDeterminesWhetherTaskIsReplaced(
      Condition condition, String terminalState, boolean restarted) {
    ClusterFixture fixture =
        webService(SpecModifier.restart(condition)).tasks("web", "1 " + terminalState + "@a");
    fixture.reconcile(RESTART, SLOT);

    assertThat(fixture.tasks("web"))
        .startsWith("1 " + terminalState + "@a -> shutdown")
        .hasSize(restarted ? 2 : 1);
    assertThat(fixture.events().getLast())
        .startsWith(restarted ? "TaskReplaced" : "RestartSkipped");
    fixture.assertSettled(RESTART, SLOT);
  }

  @ParameterizedTest(name = "{0} attempts: {1} tasks")
  @CsvSource({"1, 2", "2, 3", "3, 4"})
  void stopsRestartingAfterMaxAttempts(int attempts, int total) {
    ClusterFixture fixture =
        webService(SpecModifier.restartAttempts(attempts, Duration.ZERO))
            .tasks("web", "1 running@a");
    for (int n = 0; n < total + 2; n++) {
      failOnce(fixture);
      fixture.advanceTime(RestartBackoff.MAX_BACKOFF).reconcile(RESTART, SLOT);
    }
    assertThat(fixture.tasks("web")).hasSize(total).containsOnly("1 failed@a -> shutdown");
    assertThat(fixture.events())
        .endsWith(
            "RestartSkipped web.1: task web.1 terminated in state failed; not restarting because"
                + " the restart policy allows no further attempts");
  }

  @Test
  void restartsIndefinitelyWithoutMaxAttempts() {
    ClusterFixture fixture =
        webService(SpecModifier.restartAttempts(0, Duration.ZERO)).tasks("web", "1 running@a");
    for (int n = 0; n < 20; n++) {
      failOnce(fixture);
      fixture.advanceTime(RestartBackoff.MAX_BACKOFF).reconcile(RESTART, SLOT);
    }
    assertThat(fixture.tasks("web")).hasSize(21).endsWith("1 pending -> ready");
  }

  @ParameterizedTest(name = "failing every {0} s, 1 attempt in 60 s: {1} tasks")
  @CsvSource({"10, 2", "60, 2", "61, 5"})
  void countsOnlyAttemptsWithinWindow(long period, int total) {
    ClusterFixture fixture =
        webService(SpecModifier.restartAttempts(1, Duration.ofMinutes(1)))
            .tasks("web", "1 running@a");
    for (int n = 0; n < 4; n++) {
      fixture.advanceTime(Duration.ofSeconds(period));
      failOnce(fixture);
      fixture.reconcile(RESTART, SLOT);
    }
    assertThat(fixture.tasks("web")).hasSize(total);
  }

  @Test
  void taskConfigChangeResetsAttemptCount() {
    ClusterFixture fixture = webService(SpecModifier.restartAttempts(1, Duration.ZERO));
    fixture.tasks("web", "1 failed@a -> shutdown", "1 failed@a -> shutdown");
    fixture.updateService("web", SpecModifier.image("web:2")).tasks("web", "1 failed@a");
    assertThat(fixture.reconcile(RESTART, SLOT).tasks("web")).hasSize(4).endsWith("1 pending");
  }

  @Test
  void scalingDoesNotResetAttemptCount() {
    ClusterFixture fixture =
        webService(SpecModifier.restartAttempts(1, Duration.ZERO))
            .tasks("web", "1 failed@a -> shutdown");
    fixture
        .updateService("web", SpecModifier.replicas(2))
        .tasks("web", "1 failed@a")
        .reconcile(RESTART, SLOT);
    assertThat(fixture.tasks("web")).hasSize(2).containsOnly("1 failed@a -> shutdown");
  }

  @Test
  void replacementUsesCurrentRevision() {
    ClusterFixture fixture =
        webService().tasks("web", "1 failed@a").updateService("web", SpecModifier.image("web:2"));
    fixture.reconcile(RESTART, SLOT);
    assertThat(fixture.newestTask("web", 1).revision())
        .isEqualTo(fixture.service("web").revision());
    // The restart delay applies only to the spec that failed, because a different image may run
    // successfully.
    assertThat(fixture.tasks("web")).endsWith("1 pending");
  }

  @ParameterizedTest(name = "node is {0} and {1}, task replaced: {2}")
  @CsvSource({
    "READY, ACTIVE, false",
    "READY, PAUSE, false",
    "UNKNOWN, ACTIVE, false",
    "DISCONNECTED, ACTIVE, false",
    "DOWN, ACTIVE, true",
    "DOWN, PAUSE, true",
    "DOWN, DRAIN, true",
    "READY, DRAIN, false"
  })
  void replacesTaskOnlyOnANodeThatIsDown(
      Node.State state, Availability availability, boolean replaced) {
    ClusterFixture fixture =
        webService().tasks("web", "1 running@a").node("a", state).node("a", availability);
    assertThat(fixture.reconcile(RESTART, SLOT).tasks("web")).hasSize(replaced ? 2 : 1);
  }

  @Test
  void replacementForTaskOnDownNodeStartsImmediately() {
    ClusterFixture fixture = webService().tasks("web", "1 running@a").node("a", Node.State.DOWN);
    fixture.reconcile(RESTART, SLOT);
    // The old task keeps its last reported state until its node reconnects.
    assertThat(fixture.tasks("web")).containsExactly("1 running@a -> shutdown", "1 pending");
    assertThat(fixture.events())
        .containsExactly(
            "TaskReplaced web.1: task web.1 was on node a, which is down; the replacement starts"
                + " immediately");
  }

  @Test
  void skipsDelayButWaitsForOldTaskOnDrainedNode() {
    ClusterFixture fixture = webService().tasks("web", "1 running@a").node("a", Availability.DRAIN);
    fixture.reconcile(new EvictionController(), SLOT.service());
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a -> shutdown", "1 pending -> ready");
    fixture.advanceTime(Duration.ofSeconds(1)).assertSettled(RESTART, SLOT);

    fixture.reportTask(fixture.oldestTask("web", 1), TaskState.SHUTDOWN).reconcile(RESTART, SLOT);
    assertThat(fixture.tasks("web")).containsExactly("1 shutdown@a -> shutdown", "1 pending");
  }

  @Test
  void terminatedTaskOnDrainedNodeIsReplacedWithoutDelay() {
    ClusterFixture fixture = webService().tasks("web", "1 failed@a").node("a", Availability.DRAIN);
    assertThat(fixture.reconcile(RESTART, SLOT).tasks("web"))
        .containsExactly("1 failed@a -> shutdown", "1 pending");
  }

  @Test
  void replacementWaitsAtMostOneMinuteForOldTask() {
    ClusterFixture fixture = webService().tasks("web", "1 running@a").node("a", Availability.DRAIN);
    fixture.reconcile(new EvictionController(), SLOT.service());
    assertThat(fixture.plan(RESTART, SLOT))
        .isEqualTo(Plan.requeueAt(fixture.now().plus(Duration.ofMinutes(1))));

    fixture
        .advanceTime(Duration.ofMinutes(1))
        .advanceTime(MINUS_ONE_MILLI)
        .assertSettled(RESTART, SLOT);
    fixture.advanceTime(MINUS_ONE_MILLI.negated()).reconcile(RESTART, SLOT);

    assertThat(fixture.tasks("web")).containsExactly("1 running@a -> shutdown", "1 pending");
    assertThat(fixture.events())
        .endsWith(
            "TaskStarting web.1: starting because the previous task did not stop within 60 s");
  }

  @Test
  void replacementStopsWaitingWhenNodeOfOldTaskIsDown() {
    ClusterFixture fixture =
        webService().tasks("web", "1 running@a -> shutdown", "1 ready@b -> ready");
    fixture.assertSettled(RESTART, SLOT);
    fixture.node("a", Node.State.DOWN).reconcile(RESTART, SLOT);
    assertThat(fixture.tasks("web")).containsExactly("1 running@a -> shutdown", "1 ready@b");
  }

  @Test
  void appliesDelayAgainIfReplacementFailsWhileWaiting() {
    ClusterFixture fixture = webService().tasks("web", "1 failed@a").reconcile(RESTART, SLOT);
    fixture
        .advanceTime(Duration.ofSeconds(2))
        .placeTask(fixture.newestTask("web", 1), "b", TaskState.REJECTED);
    assertThat(fixture.plan(RESTART, SLOT).requeueAt())
        .contains(ClusterFixture.START.plusSeconds(5));

    fixture.advanceTime(Duration.ofSeconds(3)).reconcile(RESTART, SLOT);
    assertThat(fixture.tasks("web"))
        .containsExactly(
            "1 failed@a -> shutdown", "1 rejected@b -> shutdown", "1 pending -> ready");
  }

  @Test
  void tasksAreNotMovedBackWhenNodeRecovers() {
    ClusterFixture fixture = webService().tasks("web", "1 running@a").node("a", Node.State.DOWN);
    fixture
        .reconcile(RESTART, SLOT)
        .placeTask(fixture.newestTask("web", 1), "b", TaskState.RUNNING);
    fixture.node("a", Node.State.READY).assertSettled(RESTART, SLOT);
  }

  @Test
  void doesNotReplaceTaskOfServiceBeingRemoved() {
    webService().tasks("web", "1 failed@a").removeService("web").assertSettled(RESTART, SLOT);
  }

  @Test
  void doesNotReplaceTaskMarkedForShutdownOrRemoval() {
    webService().tasks("web", "1 failed@a -> shutdown").assertSettled(RESTART, SLOT);
    webService().tasks("web", "1 failed@a -> remove").assertSettled(RESTART, SLOT);
  }

  @Test
  void planIsEmptyWhenConverged() {
    ClusterFixture fixture = webService().tasks("web", "1 failed@a -> shutdown", "1 running@b");
    assertThat(fixture.plan(RESTART, SLOT)).isEqualTo(Plan.empty());
  }

  @Test
  void committingPlanTwiceCreatesOnlyOneReplacement() {
    ClusterFixture fixture = webService().tasks("web", "1 failed@a");
    Plan plan = fixture.plan(RESTART, SLOT);
    fixture.commit(plan);
    assertThat(fixture.tryCommit(plan)).isInstanceOf(TransactionOutcome.Rejected.class);
    assertThat(fixture.tasks("web")).hasSize(2);
  }

  @ParameterizedTest
  @EnumSource(Node.State.class)
  void reconcilesSlotsOnNodeStateChangeOnlyIfNodeIsDown(Node.State state) {
    ClusterFixture fixture = webService().tasks("web", "1 running@a");
    Node before = fixture.node("a");
    Node after = fixture.node("a", state).node("a");
    assertThat(RESTART.affectedKeys(new Change.Updated(before, after), fixture.state()))
        .hasSize(state == Node.State.DOWN ? 1 : 0);
  }

  @Test
  void defaultsMatchSwarm() {
    assertThat(RestartPolicy.defaults())
        .isEqualTo(new RestartPolicy(Condition.ANY, Duration.ofSeconds(5), 0, Duration.ZERO));
    assertThat(StopTime.MIN_WAIT).isEqualTo(Duration.ofMinutes(1));
  }

  @Test
  void planConflictsIfTaskIsDeletedBeforeCommit() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b").service("web", 1).tasks("web", "1 running@a");
    fixture.node("a", Node.State.DOWN);
    Plan stalePlan = fixture.plan(new RestartController(), new SlotId(Samples.id("web"), 1));
    fixture.apply(new Mutation.Delete(Kind.TASK, fixture.newestTask("web", 1).id()));
    assertThat(fixture.tryCommit(stalePlan)).isInstanceOf(TransactionOutcome.Conflicted.class);
  }

  /** Covers a start-first update that was rolled back or superseded by another update. */
  @ParameterizedTest(name = "next image is {0}")
  @ValueSource(strings = {"web:1", "web:3"})
  void failedStartFirstTaskIsNotReplacedIfItsUpdateWasSuperseded(String nextImage) {
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b")
            .service("web", 1, SpecModifier.startFirst(), SpecModifier.image("web:1"));
    fixture.tasks("web", "1 running@a").updateService("web", SpecModifier.image("web:2"));
    fixture
        .tasks("web", "1 failed@b")
        .updateService("web", SpecModifier.image(nextImage))
        .reconcile(RESTART, SLOT);
    assertThat(fixture.tasks("web")).containsExactly("1 running@a", "1 failed@b -> shutdown");
  }

  /**
   * A label-only change leaves the task configuration unchanged, so the update is not considered
   * superseded.
   */
  @Test
  void failedStartFirstTaskIsReplacedAfterLabelOnlyChange() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b").service("web", 1, SpecModifier.startFirst());
    fixture
        .tasks("web", "1 running@a")
        .updateService("web", SpecModifier.labels(Map.of("team", "x")));
    fixture.tasks("web", "1 failed@b").advanceTime(Duration.ofSeconds(5)).reconcile(RESTART, SLOT);
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a", "1 failed@b -> shutdown", "1 pending -> ready");
  }

  /** The update order can change after a start-first update has already started a task. */
  @Test
  void replacementWaitsForRunningTaskUnlessOrderIsStartFirst() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b").service("web", 1, SpecModifier.startFirst());
    fixture
        .tasks("web", "1 running@a")
        .updateService("web", SpecModifier.image("web:2"), SpecModifier.stopFirst());
    fixture.tasks("web", "1 failed@b").advanceTime(Duration.ofSeconds(5)).reconcile(RESTART, SLOT);
    fixture.advanceTime(Duration.ofSeconds(5)).assertSettled(RESTART, SLOT);
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a", "1 failed@b -> shutdown", "1 pending -> ready");
  }
}
