package dev.skep.cli.progress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.ScriptedDaemon;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DrainWaiterTest {
  private static final String RUNNING = task(1, "a", "running", "running", "");
  private static final String STOPPING = task(1, "a", "shutdown", "running", "");
  private static final String STOPPED = task(1, "a", "shutdown", "shutdown", "");
  private static final String STARTING = task(2, "b", "running", "starting", "");
  private static final String MOVED = task(2, "b", "running", "running", "");
  private static final String PENDING = task(2, "", "running", "pending", "no suitable node");

  @TempDir private Path directory;
  private ScriptedDaemon daemon;
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private Instant now = Instant.EPOCH;

  @BeforeEach
  void start() throws IOException {
    daemon = new ScriptedDaemon(directory.resolve("s"));
    daemon.json("GET /tasks?node=a", 200, "[" + RUNNING + "]");
    setNode("drain", "ready");
  }

  @AfterEach
  void stop() throws IOException {
    daemon.close();
  }

  private static String task(int number, String node, String desired, String state, String wait) {
    return """
    {"id":"t%s","name":"web.1","serviceId":"s","node":"%s","desired":"%s","state":"%s",
     "waitingOn":"%s","createdAt":"2026-01-01T00:00:0%sZ"}\
    """
        .formatted(number, node, desired, state, wait, number);
  }

  private void setNode(String availability, String state) {
    daemon.json(
        "GET /nodes/a?fresh=true",
        200,
        "{\"node\":{\"availability\":\"%s\",\"state\":\"%s\"}}".formatted(availability, state));
  }

  /** Waits for the drain. Each poll sees the next list of tasks, and the last list is repeated. */
  private DrainWaiter.Result await(String... polls) throws InterruptedException {
    Deque<String> remaining = new ArrayDeque<>(List.of(polls));
    Runnable advance =
        () -> {
          if (!remaining.isEmpty()) {
            daemon.json("GET /services/s/tasks", 200, "[" + remaining.remove() + "]");
          }
        };
    advance.run();
    ProgressDisplay display = new PlainDisplay(new PrintStream(out, true, StandardCharsets.UTF_8));
    return DrainWaiter.beforeDrain(new DaemonClient(daemon.socket()), "a", display)
        .run(
            Duration.ofMinutes(1),
            () -> now,
            _ -> {
              now = now.plusSeconds(5);
              advance.run();
            });
  }

  @Test
  void reportsEachStepOfStartFirstMoveOnce() throws InterruptedException {
    DrainWaiter.Result result =
        await(
            RUNNING,
            RUNNING + "," + STARTING,
            RUNNING + "," + STARTING,
            STOPPING + "," + MOVED,
            STOPPED + "," + MOVED);
    assertThat(result.failure()).isEmpty();
    assertThat(out.toString(StandardCharsets.UTF_8).lines())
        .containsExactly(
            "web.1: waiting to be moved",
            "web.1: still running; its replacement is starting on b",
            "web.1: stopping",
            "web.1: moved to b");
  }

  @Test
  void failsBeforeTimeoutIfUnschedulableReplacementBlocksDrain() throws InterruptedException {
    assertThat(await(RUNNING + "," + PENDING).failure().orElseThrow())
        .startsWith("node a cannot be drained")
        .contains("web.1: still running; its replacement is pending: no suitable node")
        .contains("--update-order stop-first");
    assertThat(now).isEqualTo(Instant.EPOCH.plus(StabilityTracker.IDLE_TIMEOUT));
  }

  @Test
  void warnsIfStoppedTaskHasUnschedulableReplacement() throws InterruptedException {
    DrainWaiter.Result result = await(STOPPED + "," + PENDING);
    assertThat(result.failure()).isEmpty();
    assertThat(result.warnings())
        .containsExactly("web.1: stopped; its replacement is pending: no suitable node");
  }

  @Test
  void waitsForReplacementOfStoppedTaskUntilTimeout() throws InterruptedException {
    assertThat(await(STOPPED + "," + STARTING).failure())
        .contains(
            "node a was not drained within 60 s\n  web.1: stopped; its replacement is starting on b");
  }

  @Test
  void doesNotWaitForReportsFromDownNode() throws InterruptedException {
    setNode("drain", "down");
    assertThat(await(STOPPING + "," + MOVED).failure()).isEmpty();
  }

  @Test
  void failsIfNodeIsReactivated() throws InterruptedException {
    setNode("active", "ready");
    assertThat(await(RUNNING).failure()).contains("node a is no longer set to drain");
  }
}
