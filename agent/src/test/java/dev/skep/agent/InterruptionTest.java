package dev.skep.agent;

import static dev.skep.agent.Tasks.fullAssignment;
import static dev.skep.agent.Tasks.task;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.FaultyRuntime.Behavior;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.api.Id;
import dev.skep.api.model.Task.StatusCause;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.TaskReport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the agent reports containers that its host or engine stops or pauses. */
class InterruptionTest {
  private static final Duration RESTORE_DELAY = Agent.Settings.defaults().restoreDelay();
  private static final AssignedTask WEB = task(1);
  private static final AssignedTask DATABASE = task(2).withPinned(true);
  private static final AssignedTask JOB = task(3).withOneTime(true).withDesired(TaskState.COMPLETE);
  private static final AssignedTask MIGRATION = task(4).withOneTime(true);
  private static final String REBOOT_FAILURE = "failed: task: interrupted by a reboot of its host";
  private static final String UNKNOWN_OUTCOME =
      "; the outcome is unknown, because exit code 0 may be a response to the stop signal";
  private static final String REMOVED = "failed: task: the container was removed externally";

  private final AssignmentCache cache;
  private final SimulatedNode node;

  InterruptionTest(@TempDir Path directory) {
    cache = AssignmentCache.inFile(directory.resolve("assignments"));
    node = new SimulatedNode(_ -> Behavior.DEFAULT, cache);
    connect();
  }

  private void connect() {
    node.agent.assign(fullAssignment(WEB, DATABASE, JOB, MIGRATION));
  }

  private boolean runs(AssignedTask task) throws RuntimeFailure {
    return node.runtime.observe(ContainerHandle.of(task)) instanceof ObservedContainer.Running;
  }

  private void assertInterrupted(AssignedTask task) {
    assertThat(node.state(task)).isEqualTo("shutdown");
    assertThat(node.status(task).cause()).isEqualTo(StatusCause.INTERRUPTED);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 143, 255})
  void rebootInterruptsTasksWhateverTheirExitCode(int exitCode) {
    node.reboot(cache, exitCode);
    connect();

    assertInterrupted(WEB);
    assertInterrupted(DATABASE);
    String expected = REBOOT_FAILURE + (exitCode == 0 ? UNKNOWN_OUTCOME : "");
    assertThat(node.state(JOB)).isEqualTo(expected);
    assertThat(node.state(MIGRATION)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 143})
  void engineRestartInterruptsTasksWhateverTheirExitCode(int exitCode) {
    node.runtime.restartEngine(WEB.id(), exitCode);
    node.runtime.restartEngine(JOB.id(), exitCode);

    assertInterrupted(WEB);
    assertThat(node.state(JOB))
        .startsWith("failed: task: interrupted by a restart of the Docker Engine");
  }

  @Test
  void engineRestartInterruptsTaskWithOutdatedCache(@TempDir Path directory) {
    AssignmentCache outdated = AssignmentCache.inFile(directory.resolve("outdated"));
    node.replaceAgent(outdated);
    node.agent.assign(fullAssignment(WEB.withDesired(TaskState.READY)));
    node.agent.close();
    node.runtime.restartEngine(WEB.id(), 0);

    node.replaceAgent(outdated);
    node.advance(RESTORE_DELAY);

    assertInterrupted(WEB);
  }

  private List<Id> terminatedBeforeSession() {
    node.agent.checkCachedTasks();
    return node.agent.terminatedTasks().stream().map(TaskReport::task).toList();
  }

  @Test
  void interruptionsAreKnownBeforeTheFirstSessionAndReportedAgainInIt() {
    node.reboot(cache, 255);

    assertThat(terminatedBeforeSession()).containsExactlyInAnyOrder(WEB.id(), DATABASE.id());

    node.agent.assign(fullAssignment(WEB.withDesired(TaskState.SHUTDOWN), DATABASE));
    assertInterrupted(WEB);
    assertInterrupted(DATABASE);
  }

  @Test
  void onlyStoppedContainersAreTerminatedAfterARestartOfTheAgent() throws RuntimeFailure {
    node.agent.close();
    node.runtime.exit(WEB.id(), 1);
    node.replaceAgent(cache);

    node.runtime.setOutage(true);
    assertThat(terminatedBeforeSession()).isEmpty();
    node.runtime.setOutage(false);
    assertThat(terminatedBeforeSession()).containsExactly(WEB.id());

    connect();
    assertThat(node.state(WEB)).isEqualTo("failed: task: non-zero exit (1)");
    assertThat(runs(DATABASE)).isTrue();
  }

  @Test
  void checkedTasksStillResumeIfNoSessionOpens() throws RuntimeFailure {
    node.reboot(cache, 255);
    node.agent.checkCachedTasks();

    node.advance(RESTORE_DELAY);

    assertThat(runs(WEB)).isTrue();
    assertThat(node.agent.waitingPinnedTasks()).hasSize(1);
    assertThat(terminatedBeforeSession()).contains(DATABASE.id()).doesNotContain(WEB.id());
  }

  @Test
  void reconnectionToTheEngineIsReportedOnce() {
    node.runtime.setDropEvents(true);
    node.runtime.setDropEvents(false);

    assertThat(node.agent.pollEngineReconnect()).isTrue();
    assertThat(node.agent.pollEngineReconnect()).isFalse();
  }

  @Test
  void jobThatAnotherClientStopsHasNotCompleted() {
    node.runtime.stopExternally(JOB.id());
    node.runtime.stopExternally(WEB.id());

    assertThat(node.state(JOB))
        .isEqualTo(
            "failed: task: interrupted by a stop request to the Docker Engine" + UNKNOWN_OUTCOME);
    assertThat(node.state(WEB)).as("restarted in any case, as in Swarm").isEqualTo("complete");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void stopDuringARestartOfTheAgentIsNoCompletion(boolean agentHasStarted) {
    RestartPolicy onFailure =
        new RestartPolicy(RestartPolicy.Condition.ON_FAILURE, Duration.ZERO, 0, Duration.ZERO);
    AssignedTask worker = task(5).withSpec(WEB.spec().withRestart(onFailure));
    node.agent.assign(fullAssignment(worker, JOB));
    node.agent.close();
    if (agentHasStarted) {
      node.replaceAgent(cache);
    }

    node.runtime.stopExternally(worker.id());
    node.runtime.stopExternally(JOB.id());
    if (!agentHasStarted) {
      node.replaceAgent(cache);
    }

    assertThat(terminatedBeforeSession()).containsExactly(worker.id());
    node.agent.assign(fullAssignment(worker, JOB));
    assertInterrupted(worker);
    assertThat(node.state(JOB)).contains("interrupted by a stop request");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 60})
  void signalBeforeARestartOfTheAgentCountsForOneGracePeriod(int secondsUntilExit) {
    node.agent.close();
    node.runtime.signalExternally(JOB.id());
    node.replaceAgent(cache);
    connect();

    node.advance(Duration.ofSeconds(secondsUntilExit));
    node.runtime.exit(JOB.id(), 0);

    assertThat(node.state(JOB)).contains(secondsUntilExit == 1 ? "interrupted" : "complete");
  }

  @Test
  void unhealthyTaskThatAnEarlierAgentStoppedHasFailed() {
    node.agent.close();
    node.runtime.health(JOB.id(), ObservedContainer.Health.UNHEALTHY);
    node.runtime.stopExternally(JOB.id());
    node.replaceAgent(cache);
    connect();

    assertThat(node.state(JOB)).isEqualTo("failed: task: unhealthy container");
  }

  @Test
  void completionSurvivesImmediatePowerLoss() {
    node.runtime.exit(JOB.id(), 0);

    SimulatedNode booted = new SimulatedNode(_ -> Behavior.DEFAULT, cache);
    booted.agent.assign(fullAssignment(JOB));

    assertThat(booted.state(JOB)).isEqualTo("complete");
  }

  @Test
  void jobThatFinishesWhileOnlyTheAgentIsStoppedHasCompleted() {
    node.agent.close();
    node.runtime.exit(JOB.id(), 0);
    node.replaceAgent(cache);
    connect();

    assertThat(node.state(JOB)).isEqualTo("complete");
  }

  @Test
  void jobThatFinishesUnobservedBeforeARebootHasAnUnknownOutcome() {
    node.agent.close();
    node.runtime.exit(JOB.id(), 0);
    node.reboot(cache, 143);
    connect();

    assertThat(node.state(JOB)).isEqualTo(REBOOT_FAILURE + UNKNOWN_OUTCOME);
    assertThat(node.state(MIGRATION)).isEqualTo(REBOOT_FAILURE);
  }

  @Test
  void bootWithoutLeaderRestartsOneTaskInEachSlot() throws RuntimeFailure {
    AssignedTask replacement = task(5).withService(WEB.service()).withSlot(WEB.slot());
    node.agent.assign(fullAssignment(WEB, replacement));
    node.reboot(cache, 0);
    node.advance(RESTORE_DELAY.multipliedBy(10));

    assertThat(runs(WEB)).isNotEqualTo(runs(replacement));
  }

  @Test
  void bootWithoutLeaderRestartsOnlyUnpinnedServices() throws RuntimeFailure {
    node.agent.assign(fullAssignment(WEB.withStarted(true), DATABASE, JOB, MIGRATION));
    node.reboot(cache, 0);
    node.advance(RESTORE_DELAY.multipliedBy(10));

    assertThat(runs(WEB)).isTrue();
    assertThat(runs(DATABASE) || runs(JOB) || runs(MIGRATION)).isFalse();
    assertThat(node.agent.waitingPinnedTasks()).containsExactly(DATABASE.name());

    connect();

    assertThat(node.agent.waitingPinnedTasks()).isEmpty();
    assertThat(node.agent.startPinnedTasks()).isEmpty();
    assertThat(node.state(WEB)).isEqualTo("running");
    assertInterrupted(DATABASE);
    assertThat(node.state(JOB)).startsWith(REBOOT_FAILURE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void overrideStartsPinnedTasksButNoJobs(boolean agentRestarts) throws RuntimeFailure {
    node.reboot(cache, 0);
    node.advance(RESTORE_DELAY);
    if (agentRestarts) {
      node.replaceAgent(cache);
      node.advance(RESTORE_DELAY);
      assertThat(runs(DATABASE)).isFalse();
    }

    assertThat(node.agent.startPinnedTasks()).containsExactly(DATABASE.name());
    connect();

    assertThat(node.reports(DATABASE)).containsOnly("running");
    assertThat(runs(JOB)).isFalse();
  }

  @Test
  void pinnedTaskThatHadNotStartedGetsNoContainerWithoutLeader() throws RuntimeFailure {
    AssignedTask pending =
        task(5, container -> container.secrets(List.of(Tasks.file("db", "db", "0", "0", 0444))))
            .withPinned(true);
    node.agent.assign(fullAssignment(pending));
    node.reboot(cache, 0);
    node.advance(RESTORE_DELAY);

    assertThat(node.runtime.observe(ContainerHandle.of(pending)))
        .isInstanceOf(ObservedContainer.Absent.class);
    assertThat(node.status(pending).message())
        .isEqualTo("waiting for a manager to confirm the assignment");
  }

  @Test
  void restartThatIsStillWaitingIsReportedWhenManagerResponds() {
    AssignedTask secretive =
        task(5, container -> container.secrets(List.of(Tasks.file("db", "db", "0", "0", 0444))));
    node.agent.assign(fullAssignment(List.of(Tasks.payload("db", "secret")), secretive));
    node.reboot(cache, 0);
    node.advance(RESTORE_DELAY);

    node.agent.assign(fullAssignment(secretive));

    assertInterrupted(secretive);
  }

  @Test
  void startedTaskEndsIfItsContainerAndTheCacheAreLost() throws RuntimeFailure {
    SimulatedNode booted = new SimulatedNode();

    booted.agent.assign(fullAssignment(WEB.withStarted(true), JOB.withStarted(true)));

    assertThat(booted.state(WEB)).isEqualTo(REMOVED);
    assertThat(booted.state(JOB)).isEqualTo(REMOVED);
    assertThat(booted.runtime.list()).isEmpty();
  }

  @Test
  void startedTaskIsAdoptedIfOnlyTheCacheIsLost() {
    node.replaceAgent(AssignmentCache.none());

    node.agent.assign(fullAssignment(WEB.withStarted(true)));

    assertThat(node.state(WEB)).isEqualTo("running");
    assertThat(node.status(WEB).container()).isNotNull();
  }

  @Test
  void waitingTaskEndsWhenTheReportOfAnEarlierAgentIsCommitted() {
    AssignedTask secretive =
        task(5, container -> container.secrets(List.of(Tasks.file("db", "db", "0", "0", 0444))));
    AssignedTask prepared = task(6).withDesired(TaskState.READY);
    node.agent.assign(fullAssignment(secretive, prepared));

    node.agent.assign(fullAssignment(secretive.withStarted(true), task(6).withStarted(true)));

    assertThat(node.state(secretive)).isEqualTo(REMOVED);
    assertThat(node.state(prepared))
        .isEqualTo("failed: task: the container was replaced externally");
  }

  @Test
  void preparedContainerIsCreatedAgainAfterReboot() {
    AssignedTask waiting = task(5).withOneTime(true).withDesired(TaskState.READY);
    node.agent.assign(fullAssignment(waiting));
    node.reboot(cache, 0);

    node.agent.assign(fullAssignment(waiting.withDesired(TaskState.COMPLETE)));

    assertThat(node.state(waiting)).isEqualTo("running");
  }

  @Test
  void onlyLongPauseIsReported() {
    node.runtime.setPaused(WEB.id(), true);
    node.advance(Duration.ofSeconds(4));
    assertThat(node.status(WEB).cause()).isNull();

    node.advance(Duration.ofSeconds(1));
    assertThat(node.status(WEB).cause()).isEqualTo(StatusCause.PAUSED);

    node.runtime.setPaused(WEB.id(), false);
    assertThat(node.status(WEB).cause()).isNull();
    assertThat(node.state(WEB)).isEqualTo("running");
  }
}
