package dev.skep.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.lifecycle.HealthCheckRunner;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.ObservedContainer.Exited;
import dev.skep.agent.task.ObservedContainer.Health;
import dev.skep.agent.task.ObservedContainer.Running;
import dev.skep.agent.task.PendingHealthCheck;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.agent.timing.ExecutionContext;
import dev.skep.api.model.ContainerSpec.HealthCheck;
import dev.skep.api.model.Task;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Probes a container with an interval of 10 s, a timeout of 2 s and three retries. */
class StartupProbeTest {
  private static final Duration INTERVAL = Duration.ofSeconds(10);
  private static final Duration START_PERIOD = Duration.ofMinutes(5);

  private record Timer(Instant when, Runnable callback) {}

  private final PriorityQueue<Timer> timers =
      new PriorityQueue<>(Comparator.comparing(Timer::when));
  private Instant now = Instant.EPOCH;
  private Duration commandDuration = Duration.ZERO;
  private boolean ready;
  private boolean paused;
  private int exitCode = 1;

  /** The times at which probes ended, in milliseconds since the container started. */
  private final List<Long> probes = new ArrayList<>();

  private final AgentScheduler scheduler =
      new AgentScheduler(
          new ExecutionContext(
              () -> now,
              (when, callback) -> timers.add(new Timer(when, callback)),
              job -> timers.add(new Timer(now.plus(commandDuration), job))));
  private final HealthCheckRunner runner = new HealthCheckRunner((_, _) -> exec(), scheduler);
  private final TaskRecord record = new TaskRecord(ContainerHandle.of(Tasks.task(1)));
  private final StartupProbe probe = new StartupProbe(record, runner, scheduler, this::observe);
  private Running container = starting(null);
  private Health health = Health.NONE;

  @Test
  void containerIsHealthyAtFirstSuccessDespiteEarlierFailures() {
    start(null);
    advanceTo(1_200);
    assertThat(health).isEqualTo(Health.STARTING);

    ready = true;
    advanceTo(10_000);

    assertThat(health).isEqualTo(Health.HEALTHY);
    assertThat(probes).containsExactly(500L, 800L, 1_100L, 1_400L);
  }

  @Test
  void probesBackOffAndEndWhenEngineChecksAsOften() {
    start(null);

    advanceTo(600_000);

    assertThat(health).isEqualTo(Health.STARTING);
    assertThat(probes).hasSizeLessThan(30);
    assertThat(probes.getLast()).isBetween(50_000L, 60_000L);
  }

  @Test
  void startIntervalReplacesBackoffIfEngineIgnoresIt() {
    start(Duration.ofSeconds(2));

    advanceTo(7_000);

    assertThat(probes).containsExactly(2_000L, 4_000L, 6_000L);
  }

  @Test
  void startIntervalIsLeftToEngineDuringStartPeriod() {
    container = starting(Duration.ofSeconds(2));
    start(Duration.ofSeconds(2));

    advanceTo(305_000);

    assertThat(probes).containsExactly(302_000L, 304_000L);
  }

  @Test
  void startIntervalEqualToIntervalDisablesProbes() {
    start(INTERVAL);

    advanceTo(600_000);

    assertThat(probes).isEmpty();
  }

  @Test
  void failuresCountAfterFirstSuccessEvenDuringStartPeriod() {
    ready = true;
    start(null);
    advanceTo(500);
    ready = false;

    advanceTo(30_499);
    assertThat(health).isEqualTo(Health.HEALTHY);
    advanceTo(30_500);
    assertThat(health).isEqualTo(Health.UNHEALTHY);

    assertThat(probe.apply(new Exited("c1", 0, Health.STARTING, "", null)))
        .isEqualTo(new Exited("c1", 0, Health.UNHEALTHY, "", null));
  }

  @Test
  void probesThatEngineCannotRunDoNotCount() {
    ready = true;
    start(null);
    advanceTo(500);
    paused = true;

    advanceTo(100_000);

    assertThat(health).isEqualTo(Health.HEALTHY);
  }

  @Test
  void adoptedRunningTaskStaysHealthyUntilItsRetriesAreUsedUp() {
    record.lastStatus(Task.Status.of(TaskState.RUNNING, "started"));
    start(null);

    advanceTo(29_999);
    assertThat(health).isEqualTo(Health.HEALTHY);
    advanceTo(30_000);
    assertThat(health).isEqualTo(Health.UNHEALTHY);
  }

  @Test
  void lateSuccessDoesNotCountAndBlocksFurtherProbes() {
    ready = true;
    commandDuration = Duration.ofSeconds(5);
    start(null);
    advanceTo(500);
    commandDuration = Duration.ZERO;

    advanceTo(5_500);
    assertThat(probes).containsExactly(5_500L);
    assertThat(health).isEqualTo(Health.STARTING);

    advanceTo(7_000);
    assertThat(health).isEqualTo(Health.HEALTHY);
  }

  @Test
  void engineResultEndsProbesAndTakesPrecedence() {
    ready = true;
    start(null);
    advanceTo(500);

    container = new Running("c1", 1, Health.UNHEALTHY, List.of());
    observe();
    advanceTo(100_000);

    assertThat(health).isEqualTo(Health.UNHEALTHY);
    assertThat(probes).containsExactly(500L);
  }

  @Test
  void unhealthyContainerStaysUnhealthyIfCheckPassesWhileItStops() {
    probe.apply(new Running("c1", 1, Health.UNHEALTHY, List.of()));

    assertThat(probe.apply(new Exited("c1", 0, Health.NONE, "", null)))
        .isEqualTo(new Exited("c1", 0, Health.UNHEALTHY, "", null));
  }

  @Test
  void stoppingTaskIsNotProbed() {
    start(null);

    record.assign(Tasks.task(1).withDesired(TaskState.SHUTDOWN));
    advanceTo(10_000);

    assertThat(probes).isEmpty();
  }

  @Test
  void probesOfOneNodeAreRateLimited() {
    start(null);
    new StartupProbe(record, runner, scheduler, () -> {}).apply(container);

    advanceTo(600);

    assertThat(probes).containsExactly(500L, 500 + HealthCheckRunner.MIN_SPACING.toMillis());
  }

  @Test
  void slowStartIsExplainedAtMostThreeTimes() {
    exitCode = 127;
    start(Duration.ofSeconds(1));
    advanceTo(9_999);
    assertThat(message()).isEmpty();
    advanceTo(10_000);
    assertThat(message()).startsWith("waiting for the health check: its command was not found");

    for (exitCode = 1; exitCode < 5; exitCode++) {
      advanceTo(10_000 + exitCode * 1_000L);
    }

    assertThat(message()).isEqualTo("waiting for the health check: its command exited with code 2");
  }

  @Test
  void slowStartIsExplainedByEngineResultIfAgentDoesNotProbe() {
    start(INTERVAL);
    container =
        new Running("c1", 1, Health.STARTING, List.of(), container.pendingCheck(), 7, false);

    advanceTo(10_000);

    assertThat(message()).endsWith("exited with code 7");
  }

  private String message() {
    return record.toContext("", "").healthCheckMessage();
  }

  private static Running starting(@Nullable Duration engineStartInterval) {
    PendingHealthCheck check =
        new PendingHealthCheck(
            List.of("check"),
            INTERVAL,
            Duration.ofSeconds(2),
            3,
            START_PERIOD,
            engineStartInterval,
            Instant.EPOCH);
    return new Running("c1", 1, Health.STARTING, List.of(), check, 0, false);
  }

  private void start(@Nullable Duration startInterval) {
    HealthCheck check = new HealthCheck(List.of(), null, null, null, startInterval, 0);
    record.assign(Tasks.task(1, spec -> spec.healthCheck(check)));
    observe();
  }

  private void observe() {
    health = ((Running) probe.apply(container)).health();
  }

  private int exec() throws RuntimeFailure {
    if (paused) {
      throw new RuntimeFailure.Rejected("container is paused");
    }
    probes.add(now.toEpochMilli());
    return ready ? 0 : exitCode;
  }

  private void advanceTo(long millis) {
    Instant end = Instant.ofEpochMilli(millis);
    while (!timers.isEmpty() && !timers.peek().when().isAfter(end)) {
      Timer next = timers.remove();
      now = next.when();
      next.callback().run();
    }
    now = end;
  }
}
