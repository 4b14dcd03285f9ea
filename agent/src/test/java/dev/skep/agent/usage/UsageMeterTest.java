package dev.skep.agent.usage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the meter with a manually advanced clock and fake kernel counters. */
class UsageMeterTest {
  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
  private static final Id WEB = new Id(1, 1);
  private static final Id OLD = new Id(1, 2);
  private static final long SECOND = 1_000_000_000;

  private final Map<Id, Task.Status> tasks = new HashMap<>();
  private final FakeUsageSource kernel = new FakeUsageSource();
  private Instant now = START;
  private final UsageMeter meter = new UsageMeter(kernel, () -> tasks, () -> now);

  private static final class FakeUsageSource implements UsageSource {
    private final Map<Integer, ContainerCounters> containers = new HashMap<>();
    private long hostNanos;
    private int hostReads;
    private Instant start = START.minusSeconds(10);

    @Override
    public HostCounters host() {
      hostReads++;
      return new HostCounters(4, hostNanos, 3, 8);
    }

    @Override
    public Optional<ContainerCounters> container(String container, int process) {
      return Optional.ofNullable(containers.get(process));
    }

    @Override
    public Optional<Instant> startTime(int process) {
      return Optional.of(start);
    }
  }

  private void setTaskState(Id task, int process, TaskState state) {
    tasks.put(
        task,
        Task.Status.of(state, "")
            .withContainer(new Task.ContainerStatus("c".repeat(64), process, 0)));
  }

  private static ContainerCounters counters(double cpuSeconds, long received) {
    return new ContainerCounters((long) (cpuSeconds * SECOND), 500, 1000L, received, 2 * received);
  }

  private void tickAfter(Duration time) {
    now = now.plus(time);
    meter.tick();
  }

  @Test
  void computesRatesSinceTaskStartOrPreviousSample() {
    setTaskState(WEB, 7, TaskState.RUNNING);
    kernel.containers.put(7, counters(5, 1_000));
    meter.tick();
    kernel.containers.put(7, counters(10, 1_100));
    tickAfter(UsageMeter.SAMPLE_INTERVAL);

    assertThat(meter.samplesOf(WEB))
        .containsExactly(
            new UsageSample(START, 0.5, 500, 100, 200),
            new UsageSample(START.plus(UsageMeter.SAMPLE_INTERVAL), 0.5, 500, 10, 20));
    assertThat(meter.latest().tasks())
        .hasEntrySatisfying(
            WEB, used -> assertThat(used.counters()).isEqualTo(counters(10, 1_100)));
  }

  @Test
  void keepsSamplesForOneHourEvenAfterTaskTerminates() {
    setTaskState(WEB, 7, TaskState.RUNNING);
    kernel.containers.put(7, counters(1, 0));
    for (int i = 0; i < 1_000; i++) {
      tickAfter(UsageMeter.SAMPLE_INTERVAL);
    }
    assertThat(meter.samplesOf(WEB)).hasSize(360).last().extracting(UsageSample::at).isEqualTo(now);

    setTaskState(WEB, 7, TaskState.FAILED);
    tickAfter(Duration.ofMinutes(30));
    assertThat(meter.latest().tasks()).isEmpty();
    assertThat(meter.samplesOf(WEB)).hasSize(181);

    tickAfter(Duration.ofMinutes(31));
    assertThat(meter.samplesOf(WEB)).isEmpty();
  }

  @Test
  void historyOfPreexistingTaskStartsAtSecondReading() {
    kernel.start = START.minus(Duration.ofDays(30));
    setTaskState(WEB, 7, TaskState.RUNNING);
    kernel.containers.put(7, counters(500_000, 1_000));
    meter.tick();
    assertThat(meter.samplesOf(WEB)).isEmpty();
    assertThat(meter.latest().tasks())
        .hasEntrySatisfying(
            WEB, used -> assertThat(used.sample()).isEqualTo(new UsageSample(START, 0, 500, 0, 0)));

    kernel.containers.put(7, counters(500_005, 1_100));
    tickAfter(UsageMeter.SAMPLE_INTERVAL);
    assertThat(meter.samplesOf(WEB))
        .containsExactly(new UsageSample(START.plus(UsageMeter.SAMPLE_INTERVAL), 0.5, 500, 10, 20));
  }

  @Test
  void nodeWithoutTasksReportsRecentUsage() {
    kernel.hostNanos = 1_000_000 * SECOND;
    meter.tick();
    assertThat(meter.latest().cpu()).as("only one reading has been taken").isZero();
    tickAfter(Duration.ofHours(1));
    kernel.hostNanos += 20 * SECOND;
    tickAfter(UsageMeter.SAMPLE_INTERVAL);
    assertThat(meter.latest().cpu()).isEqualTo(2);
  }

  @Test
  void readsCurrentCountersWithoutAddingSample() {
    setTaskState(WEB, 7, TaskState.RUNNING);
    kernel.containers.put(7, counters(1, 0));
    meter.tick();
    now = now.plusSeconds(1);
    kernel.containers.put(7, counters(2, 0));
    kernel.hostNanos = 3 * SECOND;

    assertThat(meter.count().tasks()).isEqualTo(Map.of(WEB, counters(2, 0)));
    assertThat(meter.count().host().cpuNanos()).isEqualTo(3 * SECOND);
    assertThat(meter.samplesOf(WEB)).hasSize(1);
    assertThat(meter.latest().at()).isEqualTo(START);
  }

  @Test
  void returnsLatestSampleBetweenTicks() {
    setTaskState(WEB, 7, TaskState.RUNNING);
    kernel.containers.put(7, counters(1, 0));
    meter.tick();
    now = now.plusSeconds(9);
    assertThat(meter.latest().at()).isEqualTo(START);
    assertThat(kernel.hostReads).isOne();

    setTaskState(OLD, 8, TaskState.RUNNING);
    kernel.containers.put(8, counters(1, 0));
    assertThat(meter.latest().tasks())
        .as("includes tasks that started after the last sample")
        .containsKeys(WEB, OLD);
  }

  @Test
  void recordsZeroUsageOnceAfterClockRollbackOrCounterReset() {
    setTaskState(WEB, 7, TaskState.RUNNING);
    kernel.containers.put(7, counters(5, 1_000));
    meter.tick();
    kernel.containers.put(7, counters(20, 2_000));
    tickAfter(Duration.ofHours(-2));
    kernel.containers.put(7, counters(1, 10));
    tickAfter(UsageMeter.SAMPLE_INTERVAL);
    kernel.containers.put(7, counters(2, 20));
    tickAfter(UsageMeter.SAMPLE_INTERVAL);

    List<Double> cpu = meter.samplesOf(WEB).stream().map(UsageSample::cpu).toList();
    assertThat(cpu).containsExactly(0.5, 0.0, 0.0, 0.1);
  }
}
