package dev.skep.agent.floating;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.FaultyRuntime;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class EngineProbeTest {
  @Test
  void reportsStartAndEndOfOutageOnce() {
    FaultyRuntime runtime = new FaultyRuntime(_ -> FaultyRuntime.Behavior.DEFAULT);
    AtomicInteger changes = new AtomicInteger();
    EngineProbe probe = new EngineProbe(runtime, changes::incrementAndGet);
    probe.check();
    assertThat(changes).hasValue(0);

    runtime.setOutage(true);
    probe.check();
    probe.check();
    assertThat(probe.error()).startsWith("engine unavailable");
    assertThat(changes).hasValue(1);

    runtime.setOutage(false);
    probe.check();
    assertThat(probe.error()).isEmpty();
    assertThat(changes).hasValue(2);
  }

  @Test
  void failedDiskIsAnOutageAlthoughTheEngineResponds() {
    FaultyRuntime runtime = new FaultyRuntime(_ -> FaultyRuntime.Behavior.DEFAULT);
    AtomicInteger changes = new AtomicInteger();
    EngineProbe probe = new EngineProbe(runtime, changes::incrementAndGet);

    runtime.diskFailure = "read-only";
    probe.checkDisk();
    probe.checkDisk();
    probe.check();
    assertThat(probe.error()).isEqualTo("read-only");
    assertThat(changes).hasValue(1);

    runtime.setOutage(true);
    probe.checkDisk();
    assertThat(probe.error()).isEqualTo("read-only");

    runtime.setOutage(false);
    runtime.diskFailure = "";
    probe.checkDisk();
    assertThat(probe.error()).isEmpty();
    assertThat(changes).hasValue(2);
  }

  @Test
  void diskThatHangsHasFailedUntilItsCheckReturns() {
    FaultyRuntime runtime = new FaultyRuntime(_ -> FaultyRuntime.Behavior.DEFAULT);
    AtomicInteger changes = new AtomicInteger();
    EngineProbe probe = new EngineProbe(runtime, changes::incrementAndGet);
    runtime.duringDiskCheck =
        () -> {
          pingFor(probe, Duration.ofMinutes(4));
          assertThat(probe.error()).contains("has not responded for 3 minutes", "fail over");
          assertThat(changes).hasValue(1);
        };

    probe.checkDisk();

    assertThat(probe.error()).isEmpty();
    assertThat(changes).hasValue(2);
  }

  @Test
  void slowChecksOfTheDiskDoNotAddUp() {
    FaultyRuntime runtime = new FaultyRuntime(_ -> FaultyRuntime.Behavior.DEFAULT);
    AtomicInteger changes = new AtomicInteger();
    EngineProbe probe = new EngineProbe(runtime, changes::incrementAndGet);
    runtime.duringDiskCheck = () -> pingFor(probe, Duration.ofSeconds(170));

    probe.checkDisk();
    pingFor(probe, Duration.ofMinutes(4));
    probe.checkDisk();

    assertThat(changes).hasValue(0);
  }

  private static void pingFor(EngineProbe probe, Duration time) {
    for (long i = time.dividedBy(probe.nextCheckDelay()); i > 0; i--) {
      probe.check();
    }
  }
}
