package dev.skep.agent.docker;

import static dev.skep.agent.Tasks.fullAssignment;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.AssignmentCache;
import dev.skep.agent.Tasks;
import dev.skep.api.model.ContainerSpec.HealthCheck;
import dev.skep.api.model.Task.StatusCause;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the agent can distinguish a container that finished from one that a real engine
 * stopped or paused. Every container exits with code 0 on SIGTERM, as most databases do.
 */
@SuppressWarnings("NullAway.Init")
class InterruptedContainersIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String INTERRUPTED = "failed: task: interrupted by ";
  private static final String BY_ENGINE = INTERRUPTED + "a restart of the Docker Engine";

  @TempDir Path directory;
  @AutoClose private TestBed bed;
  @AutoClose private EngineUnderTest engine;
  @AutoClose private EngineUnderTest.RunningAgent node;
  private Host host;
  private AssignmentCache cache;
  private int tasks;

  @ParameterizedTest(name = "live restore: {0}")
  @ValueSource(booleans = {false, true})
  void onlyContainersThatExitByThemselvesComplete(boolean liveRestore) throws IOException {
    bed =
        TestBed.builder(directory.resolve("bed"))
            .hosts(1)
            .engines(Engines.configuredOr(Engines.INSTALLED))
            .liveRestore(liveRestore)
            .registry(true)
            .start();
    host = bed.host(1);
    engine = new EngineUnderTest(host);
    cache = AssignmentCache.inFile(directory.resolve("assignments"));
    node = engine.start(cache);

    pauseKeepsTheTask();
    reloadKeepsTheTaskAndIsNoticed();
    stopRequestInterruptsTheTask();
    if (liveRestore) {
      exitDuringEngineOutageCompletesTheTask();
    } else {
      engineRestartInterruptsTheTask();
      pruneDoesNotHideTheEngineRestart();
    }
    exitWithoutAgentCompletesTheTask();
    stopRequestWithoutAgentInterruptsTheTask();
    rebootInterruptsTheTask();
  }

  private AssignedTask job() {
    HealthCheck check =
        new HealthCheck(List.of("CMD", "true"), Duration.ofSeconds(1), null, null, null, 3);
    return Tasks.task(
            ++tasks,
            container ->
                container
                    .image(bed.images().reference("skep/pause:1"))
                    .healthCheck(check)
                    .command(
                        List.of(
                            "sh",
                            "-c",
                            "trap 'exit 0' TERM; until [ -e /done ]; do sleep 0.1; done")))
        .withOneTime(true)
        .withDesired(TaskState.COMPLETE);
  }

  private AssignedTask startJob() {
    AssignedTask job = job();
    node.agent.assign(fullAssignment(job));
    node.awaitState(job, "running");
    return job;
  }

  private void startAgent(AssignedTask job) throws IOException {
    node = engine.start(cache);
    node.agent.assign(fullAssignment(job));
  }

  /**
   * Lets the container's command end, without the engine, and waits until its process has exited.
   */
  private void finish(String pid) {
    host.exec(
            "sh",
            "-c",
            "touch /proc/$0/root/done; while [ -e /proc/$0/root/done ]; do sleep 0.1; done",
            pid)
        .orThrow();
  }

  private void pauseKeepsTheTask() {
    AssignedTask job = startJob();
    engine.docker("commit", job.name()).orThrow();
    engine.docker("pause", job.name()).orThrow();
    await().atMost(TIMEOUT).until(() -> node.status(job).cause() == StatusCause.PAUSED);

    engine.docker("unpause", job.name()).orThrow();

    await().atMost(TIMEOUT).until(() -> node.status(job).cause() == null);
    finish(engine.inspect(job, "{{.State.Pid}}"));
    node.awaitState(job, "complete");
  }

  private void reloadKeepsTheTaskAndIsNoticed() {
    AssignedTask job = startJob();
    node.agent.pollEngineReconnect();

    host.reloadEngine();

    await().atMost(TIMEOUT).until(node.agent::pollEngineReconnect);
    finish(engine.inspect(job, "{{.State.Pid}}"));
    node.awaitState(job, "complete");
  }

  private void awaitInterruption(AssignedTask job, String prefix) {
    await().atMost(TIMEOUT).untilAsserted(() -> assertThat(node.state(job)).startsWith(prefix));
  }

  private void stopRequestInterruptsTheTask() {
    AssignedTask job = startJob();
    engine.docker("stop", job.name()).orThrow();
    awaitInterruption(job, INTERRUPTED + "a stop request to the Docker Engine");
  }

  private void exitDuringEngineOutageCompletesTheTask() {
    AssignedTask job = startJob();
    String pid = engine.inspect(job, "{{.State.Pid}}");
    host.killEngine();
    finish(pid);
    host.restartEngine();
    // The test bed's containerd restarts with the engine, and version 2 then loses the exit code.
    if (engine.inspect(job, "{{.State.ExitCode}}").equals("255")) {
      awaitInterruption(job, BY_ENGINE);
    } else {
      node.awaitState(job, "complete");
    }
  }

  private void engineRestartInterruptsTheTask() throws IOException {
    AssignedTask observed = startJob();
    host.restartEngine();
    awaitInterruption(observed, BY_ENGINE);

    AssignedTask crashed = startJob();
    host.killEngine();
    host.restartEngine();
    awaitInterruption(crashed, BY_ENGINE);

    AssignedTask unobserved = startJob();
    node.close();
    host.restartEngine();
    startAgent(unobserved);
    awaitInterruption(unobserved, BY_ENGINE);
    assertThat(engine.inspect(unobserved, "{{.State.ExitCode}}")).isEqualTo("0");
  }

  /** Prunes the container just after the agent has seen its exit code. */
  private void pruneDoesNotHideTheEngineRestart() throws IOException {
    AssignedTask job = startJob();
    node.close();
    host.restartEngine();
    AtomicBoolean inspected = new AtomicBoolean();
    try (RecordingEngineProxy proxy = engine.startRecordingProxy()) {
      proxy.beforeEachCall(call -> {
        boolean isInspection = call.contains(job.name());
        if (inspected.get() && (isInspection || call.equals("GET /networks/bridge"))) {
          engine.docker("container", "prune", "--force");
        }
        inspected.compareAndSet(false, isInspection);
      });
      node = engine.start(proxy);
      node.agent.assign(fullAssignment(job.withStarted(true)));

      awaitInterruption(job, BY_ENGINE);
      assertThat(engine.exists(job.name())).isFalse();
      node.close();
    }
    node = engine.start(cache);
  }

  private void exitWithoutAgentCompletesTheTask() throws IOException {
    AssignedTask job = startJob();
    node.close();
    finish(engine.inspect(job, "{{.State.Pid}}"));
    startAgent(job);
    node.awaitState(job, "complete");
  }

  private void stopRequestWithoutAgentInterruptsTheTask() throws IOException {
    AssignedTask job = startJob();
    node.close();
    engine.docker("stop", job.name()).orThrow();
    startAgent(job);
    awaitInterruption(job, INTERRUPTED + "a stop request to the Docker Engine");
  }

  private void rebootInterruptsTheTask() throws IOException {
    AssignedTask job = job();
    AssignedTask pinned = job().withOneTime(false).withDesired(TaskState.RUNNING).withPinned(true);
    node.agent.assign(fullAssignment(job, pinned));
    node.awaitState(job, "running");
    node.awaitState(pinned, "running");
    node.close();
    engine.docker("stop", job.name()).orThrow();
    host.killHard();
    host.boot();

    node = engine.start(cache);

    awaitInterruption(job, INTERRUPTED + "a reboot of its host");
    node.awaitState(pinned, "shutdown");
    assertThat(engine.docker("ps", "-q").orThrow().text()).isEmpty();
    assertThat(node.agent.startPinnedTasks()).containsExactly(pinned.name());
    node.awaitState(pinned, "running");
  }
}
