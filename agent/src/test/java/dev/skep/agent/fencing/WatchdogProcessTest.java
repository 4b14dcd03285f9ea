package dev.skep.agent.fencing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.fencing.WatchdogHeartbeat.Heartbeat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A shell that never sends a heartbeat simulates a watchdog on a slow host. */
class WatchdogProcessTest {
  private static final String SLOW = "while :; do sleep 1; done";

  @TempDir Path directory;
  private long now = 1_000_000;

  private WatchdogProcess watchdog(String script) {
    return new WatchdogProcess(
        directory, () -> now, List.of("sh", "-c", script, WatchdogMain.class.getName()));
  }

  private List<ProcessHandle> processes() {
    return ProcessHandle.current()
        .children()
        .filter(child -> child.info().commandLine().orElse("").endsWith(directory.toString()))
        .toList();
  }

  private ProcessHandle awaitProcess() {
    return await().until(this::processes, found -> found.size() == 1).getFirst();
  }

  private void heartbeat(ProcessHandle process, int version) throws IOException {
    new WatchdogHeartbeat(directory).write(new Heartbeat(process.pid(), now, version));
  }

  private void awaitReplacement(WatchdogProcess watchdog, ProcessHandle old) {
    await()
        .until(() -> {
          watchdog.checkHealth();
          return !old.isAlive() && processes().size() == 1;
        });
  }

  @AfterEach
  void killProcesses() {
    processes().forEach(ProcessHandle::destroyForcibly);
  }

  @Test
  void waitsForOneSlowProcessAcrossAgentRestarts() throws IOException {
    WatchdogProcess watchdog = watchdog(SLOW);
    watchdog.checkHealth();
    ProcessHandle first = awaitProcess();

    for (int i = 0; i < 10; i++) {
      now += 10_000;
      assertThat(watchdog.checkHealth()).isEqualTo("the fencing watchdog is starting");
      assertThat(watchdog(SLOW).checkHealth()).isEqualTo("the fencing watchdog is starting");
    }

    assertThat(processes()).containsExactly(first);
    heartbeat(first, WatchdogMain.VERSION);
    assertThat(watchdog.checkHealth()).isEmpty();
  }

  @Test
  void keepsAProcessWithLateHeartbeatsUntilItCountsAsHung() throws IOException {
    WatchdogProcess watchdog = watchdog(SLOW);
    watchdog.checkHealth();
    ProcessHandle first = awaitProcess();
    heartbeat(first, WatchdogMain.VERSION);
    watchdog.checkHealth();

    for (int i = 0; i < 10; i++) {
      now += 10_000;
      assertThat(watchdog.checkHealth()).isEqualTo("the fencing watchdog is not responding");
    }
    assertThat(processes()).containsExactly(first);

    now += WatchdogProcess.HANG_TIMEOUT.toMillis();
    awaitReplacement(watchdog, first);
  }

  @Test
  void replacesASuspendedProcessWithoutWaiting() {
    WatchdogProcess watchdog = watchdog("kill -STOP $$; :");
    watchdog.checkHealth();
    ProcessHandle first = awaitProcess();

    now += 1_000;
    await().until(() -> !watchdog.checkHealth().isEmpty() && !first.isAlive());
  }

  @Test
  void replacesAProcessOfAnotherVersion() throws IOException {
    WatchdogProcess watchdog = watchdog(SLOW);
    watchdog.checkHealth();
    ProcessHandle first = awaitProcess();

    now += 1_000;
    heartbeat(first, WatchdogMain.VERSION - 1);

    awaitReplacement(watchdog, first);
  }

  @Test
  void backsOffFromAProcessThatKeepsExiting() throws IOException {
    WatchdogProcess watchdog = watchdog("echo started >&2; exit 3");

    for (int second = 0; second < 20; second++, now += 1_000) {
      await()
          .pollDelay(Duration.ZERO)
          .until(watchdog::checkHealth, reason -> reason.contains("exited with code 3"));
    }

    assertThat(Files.readAllLines(directory.resolve("watchdog.log")))
        .as("the starts after 0, 1, 3, 7, and 15 seconds")
        .hasSize(5);
  }
}
