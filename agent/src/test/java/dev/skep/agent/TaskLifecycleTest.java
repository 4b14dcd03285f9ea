package dev.skep.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.ReadinessCheck;
import dev.skep.api.model.Task.StatusCause;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests readiness checks and hooks on an agent with a simulated runtime. */
class TaskLifecycleTest {
  /** The result of a command that never returns an exit code. */
  private static final int NO_RESULT = -1;

  private static final AssignedTask CHECKED =
      Tasks.task(1, it -> it.readiness(ReadinessCheck.of(List.of("CMD", "check"))));
  private static final AssignedTask HOOKED =
      Tasks.task(1, it -> it.postStart(hooks("first", "second")).preStop(hooks("stop")));

  private final Map<String, Integer> exitCodes = new HashMap<>();
  private final List<String> commands = new ArrayList<>();
  private final AssignmentCache cache;
  private final SimulatedNode node;

  TaskLifecycleTest(@TempDir Path directory) {
    cache = AssignmentCache.inFile(directory.resolve("cache"));
    node = new SimulatedNode(_ -> FaultyRuntime.Behavior.DEFAULT, cache);
    node.runtime.scriptCommands((_, command) -> {
      commands.add(command.getFirst());
      int code = exitCodes.getOrDefault(command.getFirst(), 0);
      if (code == NO_RESULT) {
        throw new RuntimeFailure.Unavailable("no response");
      }
      return code;
    });
  }

  private static List<LifecycleHook> hooks(String... names) {
    return Stream.of(names)
        .map(name -> LifecycleHook.of(List.of(name), LifecycleHook.DEFAULT_TIMEOUT))
        .toList();
  }

  private void assign(AssignedTask task) {
    node.agent.assign(Tasks.fullAssignment(task));
    node.advance(Duration.ofSeconds(1));
  }

  private void exitWith(String command, int code, int seconds) {
    exitCodes.put(command, code);
    node.advance(Duration.ofSeconds(seconds));
  }

  private String status() {
    return node.state(CHECKED) + "; " + node.status(CHECKED).message();
  }

  @Test
  void readinessFollowsTheCheckWithoutStoppingTheTask() {
    exitCodes.put("check", 1);
    assign(CHECKED);
    assertThat(status()).isEqualTo("starting; waiting for the readiness check");
    exitWith("check", 1, 3600);
    assertThat(status()).isEqualTo("starting; not ready for over 5m: the check exited with code 1");
    assertThat(node.status(CHECKED).readinessTimedOut()).isTrue();
    exitWith("check", 0, 5);
    exitWith("check", 7, 10);
    assertThat(status()).isEqualTo("running; started");
    exitWith("check", 7, 5);
    assertThat(status()).isEqualTo("running; not ready: the check exited with code 7");
    exitWith("check", 0, 5);
    assertThat(node.status(CHECKED).cause()).isNull();
  }

  @Test
  void unavailableEngineDoesNotChangeReadiness() {
    assign(CHECKED);
    exitWith("check", NO_RESULT, 600);
    assertThat(status()).isEqualTo("running; started");
  }

  @Test
  void flappingCausesAboutTwoReportsPerMinute() {
    assign(
        Tasks.task(
            1,
            it ->
                it.readiness(
                    ReadinessCheck.of(List.of("CMD", "check"))
                        .withRetries(1)
                        .withInterval(Duration.ofSeconds(1)))));
    for (int second = 0; second < 600; second++) {
      exitWith("check", second % 2, 1);
      assertThat(node.state(CHECKED)).isEqualTo("running");
    }
    assertThat(node.reports(CHECKED)).hasSizeBetween(20, 34);
  }

  @Test
  void restartOfAgentKeepsReadiness() {
    assign(CHECKED);
    exitCodes.put("check", 1);
    node.replaceAgent(cache);
    assign(CHECKED.withStarted(true));
    assertThat(status()).isEqualTo("running; started");

    exitWith("check", 1, 15);
    node.replaceAgent(cache);
    assign(CHECKED.withStarted(true));
    assertThat(node.status(CHECKED).cause()).isEqualTo(StatusCause.NOT_READY);

    node.replaceAgent(AssignmentCache.none());
    assign(CHECKED.withStarted(true));
    assertThat(node.reports(CHECKED)).as("reports before the first result").isEmpty();
    exitWith("check", 0, 5);
    assertThat(status()).isEqualTo("running; started");
  }

  @Test
  void hooksRunOnceAndInOrder() {
    assign(HOOKED);
    node.replaceAgent(cache);
    assign(HOOKED);
    assign(HOOKED.withDesired(TaskState.REMOVE));
    assertThat(commands).containsExactly("first", "second", "stop");
    assertThat(status()).isEqualTo("shutdown; pre_stop succeeded");
  }

  @Test
  void restartOfAgentSkipsNoHook() {
    exitCodes.putAll(Map.of("second", NO_RESULT, "stop", NO_RESULT));
    assign(HOOKED);
    node.replaceAgent(cache);
    assign(HOOKED);
    assertThat(status()).isEqualTo("starting; running post_start hook 2");

    exitWith("second", 0, 2);
    assign(HOOKED.withDesired(TaskState.SHUTDOWN));
    node.replaceAgent(cache);
    assign(HOOKED.withDesired(TaskState.SHUTDOWN));
    assertThat(status()).isEqualTo("running; running pre_stop hook 1");
    exitWith("stop", 0, 2);
    assertThat(status()).isEqualTo("shutdown; pre_stop succeeded");
  }

  @ParameterizedTest
  @CsvSource({"3, exited with code 3", "-1, timed out (limit: 30s)"})
  void failedPostStartFailsTheTask(int code, String failure) {
    exitCodes.put("first", code);
    assign(HOOKED);
    node.advance(LifecycleHook.DEFAULT_TIMEOUT);
    assertThat(node.state(HOOKED)).isEqualTo("failed: task: post_start hook 1 " + failure);
    assertThat(commands).containsOnly("first");
  }

  @ParameterizedTest
  @CsvSource({"3, exited with code 3", "-1, timed out (limit: 30s)"})
  void failedPreStopDoesNotPreventTheStop(int code, String failure) {
    exitCodes.put("stop", code);
    assign(HOOKED);
    assign(HOOKED.withDesired(TaskState.SHUTDOWN));
    node.advance(LifecycleHook.DEFAULT_TIMEOUT);
    assertThat(status()).isEqualTo("shutdown; pre_stop hook 1 " + failure);
    assertThat(node.status(HOOKED).cause()).isEqualTo(StatusCause.PRE_STOP_FAILED);
  }

  @Test
  void preStopMayEndItsContainer() {
    assign(HOOKED);
    exitCodes.put("stop", 137);
    assign(HOOKED.withDesired(TaskState.SHUTDOWN));
    node.runtime.exit(HOOKED.id(), 1);
    node.advance(Duration.ofMinutes(1));
    assertThat(status()).isEqualTo("shutdown; exited while running pre_stop hook 1");
  }

  @ParameterizedTest
  @CsvSource({"RUNNING, false", "SHUTDOWN, true"})
  void preStopDoesNotDelayAnIsolationStop(TaskState desired, boolean hookStarts) {
    AssignedTask task =
        HOOKED.withSpec(
            HOOKED.spec().withIsolation(new IsolationPolicy(Duration.ofSeconds(10), null)));
    exitCodes.put("stop", NO_RESULT);
    assign(task);
    assign(task.withDesired(desired));
    node.advance(Duration.ofSeconds(10));
    assertThat(node.state(task)).endsWith("no manager responded for 10 s");
    assertThat(commands.contains("stop")).isEqualTo(hookStarts);
  }

  @Test
  void withdrawnPreStopNoLongerDelaysTheStop() {
    exitCodes.put("stop", NO_RESULT);
    assign(HOOKED);
    AssignedTask stopping = HOOKED.withDesired(TaskState.SHUTDOWN);
    assign(stopping);
    assertThat(status()).isEqualTo("running; running pre_stop hook 1");
    assign(
        stopping.withSpec(
            HOOKED.spec().withContainer(HOOKED.spec().container().withPreStop(List.of()))));
    assertThat(node.state(HOOKED)).isEqualTo("shutdown");
  }
}
