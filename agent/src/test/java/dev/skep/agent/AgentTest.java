package dev.skep.agent;

import static dev.skep.agent.Tasks.fullAssignment;
import static dev.skep.agent.Tasks.incrementalAssignment;
import static dev.skep.agent.Tasks.task;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.FaultyRuntime.Behavior;
import dev.skep.agent.fencing.LeaseManager;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.SimulatedDataPlane;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.agent.task.ObservedContainer.Health;
import dev.skep.agent.timing.ExecutionContext;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.HostPort;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AgentTest {
  /** Wait timeout, long enough for a busy machine. It is reached only when a test fails. */
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final AssignedTask ONE = task(1);
  private static final AssignedTask TWO = task(2);
  private static final Duration RESTORE_DELAY = Agent.Settings.defaults().restoreDelay();

  @TempDir Path directory;

  @Test
  void runsAndReportsAssignedTask() {
    SimulatedNode node = new SimulatedNode();

    assertThat(node.agent.assign(fullAssignment(ONE))).isTrue();

    assertThat(node.state(ONE)).isEqualTo("running");
    assertThat(node.agent.statuses()).containsOnlyKeys(ONE.id());
  }

  @Test
  void reportsFirstKillForMemoryImmediatelyAndLaterOnesTogether() {
    AssignmentCache cache = AssignmentCache.inFile(directory.resolve("cache"));
    SimulatedNode node = new SimulatedNode(_ -> Behavior.DEFAULT, cache);
    List<AssignedTask> counted = new ArrayList<>();
    node.agent.setOomListener(counted::add);
    node.agent.assign(fullAssignment(ONE));

    for (int i = 0; i < 3; i++) {
      node.runtime.killForMemory(ONE.id());
    }

    assertThat(counted).hasSize(3);
    assertThat(node.status(ONE).oomKills()).isEqualTo(1);
    node.advance(Duration.ofSeconds(10));
    assertThat(node.status(ONE).oomKills()).isEqualTo(3);

    node.replaceAgent(cache);
    node.agent.assign(fullAssignment(ONE));
    node.runtime.killForMemory(ONE.id());
    assertThat(node.status(ONE).oomKills()).isEqualTo(4);
    assertThat(node.state(ONE)).isEqualTo("running");
  }

  @Test
  void replacementTaskStaysReadyUntilDesiredStateIsRunning() {
    SimulatedNode node = new SimulatedNode();

    node.agent.assign(fullAssignment(ONE.withDesired(TaskState.READY)));
    assertThat(node.state(ONE)).isEqualTo("ready");

    node.agent.assign(incrementalAssignment(2, ONE));
    assertThat(node.state(ONE)).isEqualTo("running");
  }

  @Test
  void reportsDynamicallyAssignedHostPorts() throws Exception {
    SimulatedNode node = new SimulatedNode();
    AssignedTask task =
        task(
            1,
            container -> container,
            List.of(),
            List.of(new PublishedPort(Protocol.TCP, 80, 0, PublishMode.HOST)),
            TaskSpec.Resources.none());

    node.agent.assign(fullAssignment(task));

    assertThat(node.status(task).ports()).containsExactly(new HostPort(Protocol.TCP, 32_848, 80));
  }

  @Test
  void reportsContainerExitCode() {
    SimulatedNode node = new SimulatedNode();
    node.agent.assign(fullAssignment(ONE, TWO));

    node.runtime.exit(ONE.id(), 3);
    node.runtime.exit(TWO.id(), 0);

    assertThat(node.state(ONE)).isEqualTo("failed: task: non-zero exit (3)");
    assertThat(node.state(TWO)).isEqualTo("complete");
  }

  @Test
  void acknowledgedStatusesAreSentAgainToManagersThatWereRestoredFromABackup() {
    SimulatedNode node = new SimulatedNode();
    node.agent.assign(fullAssignment(ONE, TWO));
    node.runtime.exit(ONE.id(), 3);
    assertThat(node.state(ONE)).startsWith("failed");

    node.agent.onSessionStart();
    node.agent.assign(fullAssignment(ONE, TWO));

    assertThat(node.agent.outbox().poll().stream().flatMap(message -> message.tasks().stream()))
        .extracting(report -> report.status().state())
        .containsExactlyInAnyOrder(TaskState.FAILED, TaskState.RUNNING);
  }

  @Test
  void taskStateFollowsHealthCheckResult() {
    SimulatedNode node = node(new Behavior("", "", true, false, false));
    node.agent.assign(fullAssignment(ONE));
    assertThat(node.state(ONE)).isEqualTo("starting");

    node.runtime.health(ONE.id(), Health.HEALTHY);
    assertThat(node.state(ONE)).isEqualTo("running");

    node.runtime.health(ONE.id(), Health.UNHEALTHY);
    assertThat(node.state(ONE)).isEqualTo("failed: task: unhealthy container");
  }

  @Test
  void rejectsUnsupportedTaskWithoutRetrying() {
    SimulatedNode node =
        node(new Behavior("network back: no overlay networks", "", false, false, false));

    node.agent.assign(fullAssignment(ONE));
    node.advance(Duration.ofMinutes(1));

    assertThat(node.reports(ONE)).containsExactly("rejected: network back: no overlay networks");
  }

  @Test
  void taskFailsWhenContainerCannotStart() {
    SimulatedNode node = node(new Behavior("", "no such file", false, false, false));

    node.agent.assign(fullAssignment(ONE));

    assertThat(node.state(ONE)).isEqualTo("failed: starting container failed: no such file");
  }

  @Test
  void keepsContainerOfStoppedTaskUntilUnassigned() throws Exception {
    SimulatedNode node = new SimulatedNode();
    node.agent.assign(fullAssignment(ONE));

    node.agent.assign(incrementalAssignment(2, ONE.withDesired(TaskState.SHUTDOWN)));
    assertThat(node.state(ONE)).isEqualTo("shutdown");
    assertThat(node.runtime.observe(ContainerHandle.of(ONE)))
        .isInstanceOf(ObservedContainer.Exited.class);

    node.agent.assign(new Assignments(3, false, List.of(), List.of(ONE.id()), List.of()));
    assertThat(node.runtime.observe(ContainerHandle.of(ONE)))
        .isInstanceOf(ObservedContainer.Absent.class);
    assertThat(node.agent.isIdle()).isTrue();
  }

  @Test
  void killsContainerThatIgnoresStopSignalAfterGracePeriod() {
    AssignedTask ignoresSignal =
        task(1, container -> container.stopGracePeriod(Duration.ofSeconds(3)));
    SimulatedNode node = node(new Behavior("", "", false, true, false));
    node.agent.assign(fullAssignment(ignoresSignal));
    node.agent.assign(incrementalAssignment(2, ignoresSignal.withDesired(TaskState.SHUTDOWN)));

    node.advance(Duration.ofMillis(2_999));
    assertThat(node.state(ignoresSignal)).isEqualTo("running");

    node.advance(Duration.ofMillis(1));
    assertThat(node.state(ignoresSignal)).isEqualTo("shutdown");
    assertThat(node.status(ignoresSignal).container())
        .satisfies(container -> assertThat(container.exitCode()).isEqualTo(137));
  }

  @ParameterizedTest
  @CsvSource({
    "data, data, false, true",
    "data, data, true, true",
    "data, data-2, false, false",
    "'', data, false, false",
    "data-{{.Task.Slot}}, data-1, false, true",
    "data-1, data-{{.Task.Slot}}, false, true",
    "data-{{.Task.Slot}}, {{.Service.Name}}, false, false",
    "data-{{.Task.Slot}}, logs-{{.Task.Slot}}, false, false",
    // An agent that has lost its assignments does not know what the container mounts.
    "logs, data, true, true"
  })
  void pinnedTaskWaitsForAnUnassignedContainerThatMayMountItsVolume(
      String oldVolume, String newVolume, boolean restartAgent, boolean waits) {
    SimulatedNode node = node(new Behavior("", "", false, true, false));
    node.agent.assign(fullAssignment(taskWithVolume(1, oldVolume).withSlot(1)));
    node.advance(Duration.ofMinutes(1));
    if (restartAgent) {
      node.replaceAgent(AssignmentCache.none());
    }
    AssignedTask pinned = taskWithVolume(2, newVolume).withSlot(1).withPinned(true);
    AssignedTask unpinned = taskWithVolume(3, newVolume);

    node.agent.assign(fullAssignment(pinned, unpinned));
    node.advance(Duration.ofSeconds(2));
    assertThat(node.state(unpinned)).isEqualTo("running");
    assertThat(node.status(pinned).message())
        .isEqualTo(waits ? "waiting for the previous container of its volume to stop" : "started");

    node.advance(Duration.ofSeconds(2));
    assertThat(node.state(pinned)).isEqualTo("running");
  }

  /** The managers do not wait for a task that they have orphaned, which is still assigned. */
  @ParameterizedTest
  @CsvSource({
    "data, 1, ready",
    "data, 2, ready",
    "data-{{.Task.Slot}}, 1, ready",
    "data-{{.Task.Slot}}, 2, running"
  })
  void pinnedTaskWaitsForAnAssignedContainerThatIsStopping(String volume, int slot, String state) {
    SimulatedNode node = node(new Behavior("", "", false, true, false));
    AssignedTask old = taskWithVolume(1, volume).withSlot(1);
    node.agent.assign(fullAssignment(old));
    node.advance(Duration.ofMinutes(1));
    AssignedTask pinned = taskWithVolume(2, volume).withSlot(slot).withPinned(true);

    node.agent.assign(fullAssignment(old.withDesired(TaskState.SHUTDOWN), pinned));
    node.advance(Duration.ofSeconds(2));
    assertThat(node.state(pinned)).isEqualTo(state);

    node.advance(Duration.ofSeconds(2));
    assertThat(node.state(pinned)).isEqualTo("running");
  }

  private static AssignedTask taskWithVolume(int number, String volume) {
    return task(
        number,
        container ->
            container
                .stopGracePeriod(Duration.ofSeconds(3))
                .mounts(List.of(Mount.of(Mount.Type.VOLUME, volume, "/data", false))));
  }

  @Test
  void createsReplacementContainerWhileOldContainerIsStopping() throws Exception {
    SimulatedNode node = node(new Behavior("", "", false, true, false));
    node.agent.assign(fullAssignment(ONE));

    node.agent.assign(
        incrementalAssignment(
            2, ONE.withDesired(TaskState.SHUTDOWN), TWO.withDesired(TaskState.READY)));

    assertThat(node.runtime.observe(ContainerHandle.of(ONE)))
        .isInstanceOf(ObservedContainer.Running.class);
    assertThat(node.runtime.observe(ContainerHandle.of(TWO)))
        .isInstanceOf(ObservedContainer.Created.class);
  }

  @Test
  void removesContainersOnlyAfterAllHaveStopped() throws Exception {
    SimulatedNode node = node(new Behavior("", "", false, true, false));
    node.agent.assign(fullAssignment(ONE, TWO, task(3)));
    node.agent.assign(fullAssignment(task(3)));

    node.runtime.exit(ONE.id(), 0);
    node.advance(Duration.ofSeconds(5));
    assertThat(node.runtime.list()).hasSize(3);

    node.runtime.exit(TWO.id(), 0);
    node.advance(RemovalDelay.RECHECK_INTERVAL);
    assertThat(node.runtime.list()).hasSize(1);
  }

  @Test
  void slowStopPostponesRemovalOfOtherContainersForLimitedTime() throws Exception {
    AssignedTask slow = task(2, container -> container.stopGracePeriod(Duration.ofHours(1)));
    SimulatedNode node = node(new Behavior("", "", false, true, false));
    node.agent.assign(fullAssignment(ONE, slow));
    node.agent.assign(fullAssignment());

    node.runtime.exit(ONE.id(), 0);
    node.advance(RemovalDelay.MAX_DELAY);

    assertThat(node.runtime.observe(ContainerHandle.of(ONE)))
        .isInstanceOf(ObservedContainer.Absent.class);
  }

  @Test
  void pullDoesNotBlockOtherTasksAndIsCanceledOnShutdown() {
    Behavior endlessPull = new Behavior("", "", false, false, true);
    FaultyRuntime runtime =
        new FaultyRuntime(task -> task.equals(TWO) ? Behavior.DEFAULT : endlessPull);
    InstantSource clock = InstantSource.system();
    Agent.Settings oneAtATime =
        new Agent.Settings(Duration.ofMinutes(1), Duration.ofMinutes(1), 1, 1, 0, 0);
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        Agent agent =
            new Agent(
                oneAtATime,
                runtime,
                AssignmentCache.none(),
                new StatusOutbox(() -> {}),
                new ExecutionContext(clock, (when, quick) -> {}, threads),
                LeaseManager.withoutWatchdog(clock::millis),
                new SimulatedDataPlane())) {
      agent.start();
      agent.assign(fullAssignment(ONE));
      await().atMost(TIMEOUT).until(() -> hasState(agent, ONE, TaskState.PREPARING));
      await().atMost(TIMEOUT).until(() -> isReported(agent, ONE, TaskState.PREPARING));

      agent.assign(incrementalAssignment(2, TWO));
      await().atMost(TIMEOUT).until(() -> hasState(agent, TWO, TaskState.RUNNING));
      agent.assign(incrementalAssignment(3, ONE.withDesired(TaskState.SHUTDOWN)));
      await().atMost(TIMEOUT).until(() -> hasState(agent, ONE, TaskState.SHUTDOWN));
    }
  }

  @Test
  void removesTaskMissingFromFullAssignment() {
    SimulatedNode node = new SimulatedNode();
    node.agent.assign(fullAssignment(ONE, TWO));

    node.agent.assign(fullAssignment(TWO));

    assertThat(node.agent.statuses()).containsOnlyKeys(TWO.id());
  }

  @Test
  void rejectsIncrementalAssignmentAfterSequenceGap() {
    SimulatedNode node = new SimulatedNode();
    assertThat(node.agent.assign(incrementalAssignment(1, ONE))).isFalse();
    node.agent.assign(fullAssignment(ONE));

    assertThat(node.agent.assign(incrementalAssignment(3, TWO))).isFalse();

    assertThat(node.agent.statuses()).containsOnlyKeys(ONE.id());
  }

  @Test
  void taskWaitsForSecretData() {
    SimulatedNode node = new SimulatedNode();
    AssignedTask task =
        task(1, container -> container.secrets(List.of(Tasks.file("db", "db", "0", "0", 0444))));

    node.agent.assign(fullAssignment(task));
    assertThat(node.status(task).message()).isEqualTo("waiting for secret db");

    node.agent.assign(
        new Assignments(2, false, List.of(), List.of(), List.of(Tasks.payload("db", "s3cret"))));
    assertThat(node.state(task)).isEqualTo("running");
  }

  @Test
  void taskFailsWhenContainerIsRemovedExternally() {
    SimulatedNode node = new SimulatedNode();
    node.agent.assign(fullAssignment(ONE));

    node.runtime.removeExternally(ONE.id());

    assertThat(node.state(ONE)).isEqualTo("failed: task: the container was removed externally");
  }

  @Test
  void prunedContainerOfReadyTaskIsCreatedAgain() {
    SimulatedNode node = new SimulatedNode();
    node.agent.assign(fullAssignment(ONE.withDesired(TaskState.READY)));

    node.runtime.removeExternally(ONE.id());
    assertThat(node.state(ONE)).isEqualTo("ready");

    node.agent.assign(fullAssignment(ONE));
    assertThat(node.state(ONE)).isEqualTo("running");
  }

  @Test
  void containerThatIsPrunedJustBeforeItsStartIsCreatedAgain() {
    SimulatedNode node = new SimulatedNode();
    node.runtime.beforeNextStart.set(() -> node.runtime.removeExternally(ONE.id()));

    node.agent.assign(fullAssignment(ONE));

    assertThat(node.state(ONE)).isEqualTo("running");
  }

  @Test
  void removedContainerOfStartingTaskIsNotCreatedAgainIfItRan() {
    SimulatedNode node =
        new SimulatedNode(task -> new Behavior("", "", true, false, false), cache());
    node.agent.assign(fullAssignment(ONE));
    assertThat(node.state(ONE)).isEqualTo("starting");

    node.runtime.removeExternally(ONE.id());

    assertThat(node.state(ONE)).isEqualTo("failed: task: the container was removed externally");
  }

  @Test
  void restartedAgentRecreatesContainerOnlyIfItCannotHaveStarted() {
    AssignmentCache cache = cache();
    SimulatedNode before = new SimulatedNode(task -> Behavior.DEFAULT, cache);
    before.agent.assign(
        fullAssignment(ONE.withDesired(TaskState.READY), TWO.withDesired(TaskState.READY)));
    before.agent.close();

    SimulatedNode after = new SimulatedNode(task -> Behavior.DEFAULT, cache);
    after.agent.assign(fullAssignment(ONE.withDesired(TaskState.READY), TWO));
    after.agent.assign(fullAssignment(ONE, TWO));

    assertThat(after.state(ONE)).isEqualTo("running");
    assertThat(after.status(TWO).cause()).isEqualTo(Task.StatusCause.INTERRUPTED);
  }

  @Test
  void restartedAgentAdoptsAndReportsExistingContainers() {
    SimulatedNode node = new SimulatedNode();
    node.agent.assign(fullAssignment(ONE, TWO));

    node.replaceAgent(AssignmentCache.none());
    node.runtime.exit(TWO.id(), 3);
    node.agent.assign(fullAssignment(ONE, TWO));

    assertThat(node.reports(ONE)).containsExactly("running");
    assertThat(node.state(TWO)).isEqualTo("failed: task: non-zero exit (3)");
  }

  @Test
  void keepsOrphanedContainersUntilFullAssignmentArrives() throws Exception {
    SimulatedNode node = new SimulatedNode();
    node.runtime.addOrphan(ONE);

    node.advance(Duration.ofMinutes(5));
    assertThat(node.runtime.list()).hasSize(1);

    node.agent.assign(fullAssignment(TWO));
    assertThat(node.runtime.observe(ContainerHandle.of(ONE)))
        .isInstanceOf(ObservedContainer.Absent.class);
    assertThat(node.state(TWO)).isEqualTo("running");
  }

  @Test
  void keepsTasksAndReportsProblemDuringEngineOutage() {
    SimulatedNode node = new SimulatedNode();
    node.agent.assign(fullAssignment(ONE));

    node.runtime.setOutage(true);
    node.agent.assign(incrementalAssignment(2, TWO));
    node.advance(Duration.ofMinutes(2));
    assertThat(node.agent.problem())
        .contains("engine unavailable at simulated://host1: end the simulated outage");
    assertThat(node.state(ONE)).isEqualTo("running");

    node.runtime.setOutage(false);
    node.advance(Duration.ofSeconds(15));
    assertThat(node.agent.problem()).isEmpty();
    assertThat(node.state(TWO)).isEqualTo("running");
  }

  @Test
  void temporaryFailureOfOneTaskIsNotAnEngineOutage() {
    SimulatedNode node = new SimulatedNode();
    node.runtime.temporaryCreateError = "network shop_default is not available on this node yet";

    node.agent.assign(fullAssignment(ONE));
    for (int second = 0; second < 30; second++) {
      node.advance(Duration.ofSeconds(1));
      assertThat(node.agent.problem()).isEmpty();
    }

    node.runtime.temporaryCreateError = "";
    node.advance(Duration.ofSeconds(15));
    assertThat(node.state(ONE)).isEqualTo("running");
  }

  @Test
  void resumesMonitoringTasksAfterRestartWithoutManagers() {
    AssignmentCache cache = cache();
    SimulatedNode node = new SimulatedNode(task -> Behavior.DEFAULT, cache);
    node.agent.assign(fullAssignment(ONE));
    node.replaceAgent(cache);
    node.runtime.exit(ONE.id(), 3);

    node.advance(RESTORE_DELAY);

    assertThat(node.state(ONE)).isEqualTo("failed: task: non-zero exit (3)");
  }

  @Test
  void doesNotStartTaskFromOutdatedCacheUntilManagerConfirmsIt() {
    AssignmentCache cache = cache();
    SimulatedNode node = new SimulatedNode(task -> Behavior.DEFAULT, AssignmentCache.none());
    // The agent crashed after it cached the assignment, and before it cached any later change.
    cache.save(() ->
        new AssignmentCache.CachedState(
            node.runtime.epoch(),
            List.of(ONE),
            Map.of(),
            NetworkReconciler.EMPTY,
            List.of(),
            Map.of()));
    node.replaceAgent(cache);

    node.advance(RESTORE_DELAY);
    assertThat(node.state(ONE)).startsWith("ready");

    node.agent.assign(fullAssignment(ONE));
    assertThat(node.state(ONE)).isEqualTo("running");
  }

  @Test
  void shutdownStatusIncludesErrorIfTaskFailedWhileAgentWasDown() {
    AssignmentCache cache = cache();
    SimulatedNode node = new SimulatedNode(task -> Behavior.DEFAULT, cache);
    node.agent.assign(fullAssignment(ONE));
    node.replaceAgent(cache);
    node.runtime.exit(ONE.id(), 255);

    node.agent.assign(fullAssignment(ONE.withDesired(TaskState.SHUTDOWN)));

    assertThat(node.state(ONE)).isEqualTo("shutdown: task: non-zero exit (255)");
  }

  @Test
  void reportsCleanShutdownOfTaskStoppedByPreviousAgent() {
    AssignmentCache cache = cache();
    SimulatedNode node = new SimulatedNode(task -> new Behavior("", "", false, true, false), cache);
    node.agent.assign(fullAssignment(ONE));
    AssignedTask stopping = ONE.withDesired(TaskState.SHUTDOWN);
    node.agent.assign(incrementalAssignment(2, stopping));
    node.replaceAgent(cache);
    node.runtime.exit(ONE.id(), 143);

    node.agent.assign(fullAssignment(stopping));

    assertThat(node.state(ONE)).isEqualTo("shutdown");
  }

  @Test
  void restartsTasksAfterRebootWithoutManagers() throws Exception {
    AssignmentCache cache = cache();
    SimulatedNode before = new SimulatedNode(task -> Behavior.DEFAULT, cache);
    before.agent.assign(fullAssignment(ONE, TWO));
    before.runtime.exit(TWO.id(), 0);
    before.agent.close();

    SimulatedNode after = new SimulatedNode(task -> Behavior.DEFAULT, cache);
    after.advance(RESTORE_DELAY.minusMillis(1));
    assertThat(after.runtime.list()).isEmpty();
    after.advance(Duration.ofMillis(1));

    assertThat(after.state(ONE)).isEqualTo("running");
    assertThat(after.runtime.observe(ContainerHandle.of(TWO)))
        .as("a terminated task is not restarted")
        .isInstanceOf(ObservedContainer.Absent.class);
  }

  @Test
  void reportsTaskOutcomesToManagerAfterReboot() {
    AssignmentCache cache = cache();
    SimulatedNode before = new SimulatedNode(task -> Behavior.DEFAULT, cache);
    before.agent.assign(fullAssignment(ONE, TWO));
    before.runtime.exit(TWO.id(), 0);
    before.agent.close();

    SimulatedNode after = new SimulatedNode(task -> Behavior.DEFAULT, cache);
    after.agent.assign(fullAssignment(ONE, TWO));

    assertThat(after.status(ONE).message()).isEqualTo("interrupted by a reboot of its host");
    assertThat(after.state(TWO)).isEqualTo("complete");
  }

  @Test
  void reportsTasksThatStoppedWithTheHostAsShutDown() {
    AssignmentCache cache = cache();
    SimulatedNode before = new SimulatedNode(task -> Behavior.DEFAULT, cache);
    before.agent.assign(fullAssignment(ONE, TWO));
    before.runtime.exit(TWO.id(), 0);

    before.agent.close();

    SimulatedNode after = new SimulatedNode(task -> Behavior.DEFAULT, cache);
    after.agent.assign(fullAssignment(ONE, TWO));

    assertThat(after.state(ONE)).isEqualTo("shutdown");
    assertThat(after.agent.statuses())
        .extractingByKey(ONE.id())
        .extracting(Task.Status::cause)
        .isEqualTo(Task.StatusCause.INTERRUPTED);
    assertThat(after.state(TWO)).isEqualTo("complete");
  }

  @Test
  void keepsTasksThatRestartedWithoutManagersAfterShutdown() {
    AssignmentCache cache = cache();
    SimulatedNode before = new SimulatedNode(task -> Behavior.DEFAULT, cache);
    before.agent.assign(fullAssignment(ONE));

    before.agent.close();

    SimulatedNode after = new SimulatedNode(task -> Behavior.DEFAULT, cache);
    after.advance(RESTORE_DELAY);
    after.agent.assign(fullAssignment(ONE));

    assertThat(after.state(ONE)).isEqualTo("running");
  }

  @Test
  void cacheDoesNotContainSecretData() throws Exception {
    SimulatedNode node = new SimulatedNode(task -> Behavior.DEFAULT, cache());
    AssignedTask task =
        task(1, container -> container.secrets(List.of(Tasks.file("db", "db", "0", "0", 0444))));
    node.agent.assign(fullAssignment(List.of(Tasks.payload("db", "s3cret-content")), task));
    node.agent.close();

    byte[] written = Files.readAllBytes(directory.resolve("assignments"));

    assertThat(new String(written, java.nio.charset.StandardCharsets.ISO_8859_1))
        .contains("web")
        .doesNotContain("s3cret-content");
  }

  @Test
  void ignoresCorruptCache() throws Exception {
    Files.write(directory.resolve("assignments"), new byte[] {3, 0, 2, 'a', 'b', 0, 0});
    SimulatedNode node = new SimulatedNode(task -> Behavior.DEFAULT, cache());

    node.advance(RESTORE_DELAY);
    node.agent.assign(fullAssignment(ONE));

    assertThat(node.state(ONE)).isEqualTo("running");
  }

  @Test
  void closingAgentLeavesContainersRunning() throws Exception {
    SimulatedNode node = new SimulatedNode();
    node.agent.assign(fullAssignment(ONE));

    node.agent.close();

    assertThat(node.runtime.observe(ContainerHandle.of(ONE)))
        .isInstanceOf(ObservedContainer.Running.class);
  }

  @Test
  void resyncDetectsExitWhenEventIsLost() {
    SimulatedNode node = new SimulatedNode();
    node.agent.assign(fullAssignment(ONE));
    node.runtime.setDropEvents(true);
    node.runtime.exit(ONE.id(), 3);
    assertThat(node.state(ONE)).isEqualTo("running");

    node.advance(Agent.Settings.defaults().resyncInterval());

    assertThat(node.state(ONE)).isEqualTo("failed: task: non-zero exit (3)");
  }

  @Test
  void detectsMissedContainerRestartWhenEventsResume() {
    SimulatedNode node = new SimulatedNode();
    node.agent.assign(fullAssignment(ONE));
    int before = pid(node);
    node.runtime.setDropEvents(true);
    node.runtime.restart(ONE.id());
    assertThat(pid(node)).isEqualTo(before);

    node.runtime.setDropEvents(false);

    assertThat(pid(node)).isEqualTo(before + 1);
  }

  private static int pid(SimulatedNode node) {
    return Objects.requireNonNull(node.status(ONE).container()).pid();
  }

  /** Returns whether the next message in the outbox reports the task in the given state. */
  private static boolean isReported(Agent agent, AssignedTask task, TaskState state) {
    return agent.outbox().poll().stream()
        .flatMap(message -> message.tasks().stream())
        .anyMatch(report -> report.task().equals(task.id()) && report.status().state() == state);
  }

  private static boolean hasState(Agent agent, AssignedTask task, TaskState state) {
    Task.Status status = agent.statuses().get(task.id());
    return status != null && status.state() == state;
  }

  private SimulatedNode node(Behavior behavior) {
    return new SimulatedNode(task -> behavior, AssignmentCache.none());
  }

  private AssignmentCache cache() {
    return AssignmentCache.inFile(directory.resolve("assignments"));
  }
}
