package dev.skep.controllers.task;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.gc.TaskGcController;
import dev.skep.controllers.slots.SlotId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the restart delays of a slot whose tasks keep failing, with a task history limit of 1. */
class RestartBackoffTest {
  private static final RestartController RESTART = new RestartController();
  private static final SlotId SLOT = new SlotId(Samples.id("web"), 1);

  private final ClusterFixture fixture =
      ClusterFixture.nodes("a", "b").settings(spec -> spec.withTaskHistoryLimit(1));

  private void deploy(long delaySeconds) {
    deploy(delaySeconds, 0, 0);
  }

  private void deploy(long delaySeconds, int maxAttempts, long windowSeconds) {
    RestartPolicy policy =
        new RestartPolicy(
            RestartPolicy.Condition.ANY,
            Duration.ofSeconds(delaySeconds),
            maxAttempts,
            Duration.ofSeconds(windowSeconds));
    fixture
        .service("web", 1, spec -> spec.withTask(spec.task().withRestart(policy)))
        .tasks("web", "1 running@a");
  }

  private Task newest() {
    return fixture.newestTask("web", 1);
  }

  /** Terminates the running task and assigns its replacement to a node. */
  private void terminate(TaskState state) {
    fixture.reportTask(newest(), state).reconcile(RESTART, SLOT);
    fixture.placeTask(newest(), "a", TaskState.READY);
    fixture.reconcile(new TaskGcController(), SLOT).reconcile(RESTART, SLOT);
  }

  /** Terminates the running task, and returns the milliseconds until its replacement runs. */
  private long restartAfter(TaskState state) {
    terminate(state);
    Instant start = fixture.plan(RESTART, SLOT).requeueAt().orElse(fixture.now());
    Duration delay = Duration.between(fixture.now(), start);
    fixture.advanceTime(delay).reconcile(RESTART, SLOT);
    assertThat(newest().desired()).isEqualTo(TaskState.RUNNING);
    fixture.reportTask(newest(), TaskState.RUNNING);
    return delay.toMillis();
  }

  private List<Long> crash(int times) {
    return Stream.generate(() -> restartAfter(TaskState.FAILED)).limit(times).toList();
  }

  @ParameterizedTest(name = "delay {0} s: {1} ms")
  @CsvSource({
    "5, 5000 10000 20000 30000 30000",
    "0, 0 500 1000 2000 4000",
    "45, 45000 45000 45000 45000 45000"
  })
  void delayDoublesUpToThirtySeconds(long delay, String expected) {
    deploy(delay);
    assertThat(crash(5).stream().map(String::valueOf).collect(Collectors.joining(" ")))
        .isEqualTo(expected);
  }

  @Test
  void waitingTaskReportsBackoffUntilItStarts() {
    deploy(5);
    crash(1);
    terminate(TaskState.FAILED);
    assertThat(fixture.waitReason(newest().id()))
        .isEqualTo("back-off until 2026-01-01T12:00:15Z after 2 consecutive failures");

    fixture.advanceTime(Duration.ofSeconds(10)).reconcile(RESTART, SLOT);
    assertThat(fixture.waitReason(newest().id())).isEmpty();
  }

  @Test
  void backoffDoesNotSpreadAttemptsBeyondTheirWindow() {
    deploy(5, 5, 60);
    crash(5);

    fixture.reportTask(newest(), TaskState.FAILED).reconcile(RESTART, SLOT);

    assertThat(newest().state()).as("the slot has used all attempts").isEqualTo(TaskState.FAILED);
  }

  @Test
  void backoffStartsIfWindowNeverLimitsAttempts() {
    deploy(5, 3, 1);
    assertThat(crash(5)).containsExactly(5_000L, 5_000L, 5_000L, 10_000L, 20_000L);
  }

  @Test
  void stableRunResetsBackoff() {
    deploy(5);
    crash(3);
    fixture.advanceTime(RestartBackoff.STABLE_RUN);
    assertThat(crash(2)).containsExactly(5_000L, 10_000L);
  }

  @Test
  void newRevisionResetsBackoff() {
    deploy(5);
    crash(3);
    fixture.updateService("web", SpecModifier.replicas(2));
    assertThat(crash(2)).containsExactly(5_000L, 10_000L);
  }

  @Test
  void successfulExitsKeepTheRestartDelay() {
    deploy(5);
    assertThat(Stream.generate(() -> restartAfter(TaskState.COMPLETE)).limit(3))
        .containsOnly(5_000L);
  }

  @Test
  void nodeLossDuringBackoffStartsReplacementImmediately() {
    deploy(5);
    crash(3);
    terminate(TaskState.FAILED);
    Task waiting = newest();

    fixture.node("a", Node.State.DOWN).reconcile(RESTART, SLOT);

    assertThat(fixture.tasks("web")).endsWith("1 pending");
    assertThat(fixture.waitReason(waiting.id())).isEmpty();
  }
}
