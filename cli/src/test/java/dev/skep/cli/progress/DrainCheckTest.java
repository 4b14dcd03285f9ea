package dev.skep.cli.progress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.ScriptedDaemon;
import dev.skep.cli.command.base.SimulatedWaits;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DrainCheckTest {
  private static final String RUNNING = task(1, "a", "running", "running", "");
  private static final String STOPPING = task(1, "a", "shutdown", "running", "");
  private static final String STOPPED = task(1, "a", "shutdown", "shutdown", "");
  private static final String STARTING = task(2, "b", "running", "starting", "");
  private static final String MOVED = task(2, "b", "running", "running", "");
  private static final String PENDING = task(2, "", "running", "pending", "no suitable node");

  private static final String FINISHING =
      task(1, "a", "complete", "running", "the task can finish")
          .replace("}", ",\"waitReason\":{\"code\":\"EvictionDeferred\"}}");

  @TempDir private Path directory;
  private ScriptedDaemon daemon;
  private final SimulatedWaits waits = new SimulatedWaits();
  private final List<String> lines = new ArrayList<>();
  private List<String> warnings = List.of();
  private boolean requiresReplacements = true;

  @BeforeEach
  void start() throws IOException {
    daemon = new ScriptedDaemon(directory.resolve("s"));
    daemon.json("GET /tasks?node=a", 200, "[" + RUNNING + "]");
    daemon.json("GET /volumes", 200, "[]");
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
        "GET /nodes/a",
        200,
        "{\"node\":{\"availability\":\"%s\",\"state\":\"%s\"}}".formatted(availability, state));
  }

  /**
   * Waits for the drain, and returns the error message. Each poll sees the next list of tasks, and
   * the last list is repeated.
   */
  private String await(String... polls) {
    Deque<String> remaining = new ArrayDeque<>(List.of(polls));
    DrainCheck check =
        DrainCheck.beforeDrain(new DaemonClient(daemon.socket()), "a", lines::add)
            .requireReplacements(requiresReplacements);
    String error =
        waits.await(
            Duration.ofSeconds(20),
            now -> {
              if (!remaining.isEmpty()) {
                daemon.json("GET /services/s/tasks", 200, "[" + remaining.remove() + "]");
              }
              return check.poll(now);
            });
    warnings = check.warnings();
    return error;
  }

  @Test
  void reportsEachStepOfStartFirstMoveOnce() {
    String error =
        await(
            RUNNING,
            RUNNING + "," + STARTING,
            RUNNING + "," + STARTING,
            STOPPING + "," + MOVED,
            STOPPED + "," + MOVED);
    assertThat(error).isEmpty();
    assertThat(lines)
        .containsExactly(
            "web.1: waiting to be moved",
            "web.1: still running; its replacement is starting on b",
            "web.1: stopping",
            "web.1: moved to b");
  }

  @Test
  void ignoresTheFailureOfAReleaseThatWasRolledBack() {
    String current = RUNNING.replace("}", ",\"upToDate\":true}");
    String failed = task(2, "b", "shutdown", "failed", "").replace("}", ",\"error\":\"exit 1\"}");
    String starting = task(3, "b", "running", "starting", "");
    daemon.json("GET /tasks?node=a", 200, "[" + current + "]");

    await(current + "," + failed + "," + starting);

    assertThat(lines).containsExactly("web.1: still running; its replacement is starting on b");
  }

  @Test
  void showsThatJobIsFinishing() {
    String error = await(FINISHING, task(1, "a", "complete", "complete", ""));

    assertThat(error).isEmpty();
    assertThat(lines).containsExactly("web.1: the task can finish", "web.1: completed");
  }

  @Test
  void warnsIfJobIsStoppedBeforeItHasFinished() {
    daemon.json("GET /tasks?node=a", 200, "[" + FINISHING + "]");
    String error = await(FINISHING, STOPPING, STOPPED);

    assertThat(error).isEmpty();
    assertThat(warnings).containsExactly("web.1: did not finish, and is not retried");
  }

  @Test
  void failsBeforeTimeoutIfUnschedulableReplacementBlocksDrain() {
    assertThat(await(RUNNING + "," + PENDING))
        .startsWith("node a cannot be drained")
        .contains("web.1: still running; its replacement is pending: no suitable node")
        .contains("--update-order stop-first");
    assertThat(waits.elapsed())
        .isBetween(StabilityTracker.IDLE_TIMEOUT, StabilityTracker.IDLE_TIMEOUT.plusMillis(300));
  }

  @Test
  void failsBeforeTimeoutIfStoppedTaskHasUnschedulableReplacement() {
    assertThat(await(STOPPED + "," + PENDING))
        .startsWith("the tasks of node a have stopped")
        .contains("--availability active a", "--force");
    assertThat(warnings).singleElement().asString().contains("no suitable node");
  }

  @Test
  void failsIfRetryOfJobIsUnschedulable() {
    daemon.json("GET /tasks?node=a", 200, "[" + FINISHING + "]");
    assertThat(await(FINISHING, STOPPED + "," + PENDING)).contains("have not started");
  }

  @Test
  void replacementCanWaitBriefly() {
    assertThat(await(STOPPED + "," + PENDING, STOPPED + "," + MOVED)).isEmpty();
    assertThat(warnings).isEmpty();
  }

  @Test
  void onlyWarnsIfUnschedulableReplacementIsAccepted() {
    requiresReplacements = false;
    String error = await(STOPPED + "," + PENDING);
    assertThat(error).isEmpty();
    assertThat(warnings)
        .containsExactly("web.1: stopped; its replacement is pending: no suitable node");
  }

  @Test
  void waitsForReplacementOfStoppedTaskUntilTimeout() {
    assertThat(await(STOPPED + "," + STARTING))
        .contains(
            "timed out after 20 s: node a is not drained yet\n  web.1: stopped; its replacement is starting on b");
  }

  @Test
  void doesNotWaitForReportsFromDownNode() {
    setNode("drain", "down");
    assertThat(await(STOPPING + "," + MOVED)).isEmpty();
  }

  @Test
  void failsIfNodeIsReactivated() {
    setNode("active", "ready");
    assertThat(await(RUNNING)).contains("node a is no longer set to drain");
  }
}
