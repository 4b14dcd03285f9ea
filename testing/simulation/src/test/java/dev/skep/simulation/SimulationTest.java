package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Locale;
import org.junit.jupiter.api.Test;

/**
 * Checks that the control plane satisfies all invariants and converges under randomly injected
 * faults.
 */
class SimulationTest {
  private static final int DEFAULT_SEEDS = 12;

  private static final long FROM = Long.getLong("skep.sim.from", 0);
  private static final long SEEDS = Long.getLong("skep.sim.seeds", DEFAULT_SEEDS);

  @Test
  void allSeedsSatisfyInvariantsAndConverge() {
    int traceLines = SEEDS == 1 ? Integer.MAX_VALUE : Trace.DEFAULT_LIMIT;
    Campaign campaign = new Campaign(FROM, SEEDS, seed -> Simulation.run(seed, traceLines));
    campaign.run();
    printSummary(campaign);
    campaign.assertPassed(getClass());
    if (SEEDS == 1) {
      System.out.println(Replay.trace(FROM));
    }
    Campaign.Totals totals = campaign.totals();
    assertThat(totals.minHosts()).isGreaterThanOrEqualTo(5);
    assertThat(totals.minManagers()).isGreaterThanOrEqualTo(3);
    assertThat(totals.minVirtualMillis()).isGreaterThanOrEqualTo(Simulation.MIN_DURATION);
    assertThat(totals.minOperations()).isGreaterThanOrEqualTo(Simulation.MIN_OPERATIONS);
  }

  private static void printSummary(Campaign campaign) {
    Campaign.Totals totals = campaign.totals();
    System.out.printf(
        Locale.ROOT,
        "simulation: %d seeds, %.0f virtual minutes in %.1f s (%.0f s CPU time), %d events, %d"
            + " commits, %d operations (at least %d per seed), %d faults, %d terms; slowest"
            + " convergence: %.0f s%n",
        totals.seeds(),
        totals.virtualMillis() / 60_000.0,
        campaign.elapsedSeconds(),
        cpuSeconds(),
        totals.events(),
        totals.commits(),
        totals.operations(),
        totals.minOperations(),
        totals.faults(),
        totals.terms(),
        totals.convergedAfter() / 1000.0);
  }

  /**
   * Returns the CPU time of this process in seconds, including JIT compilation. On a busy machine,
   * this is a better measure than elapsed time.
   */
  private static double cpuSeconds() {
    return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getProcessCpuTime()
        / 1e9;
  }

  /**
   * Runs in a separate process because the iteration order of the JDK's hash tables differs between
   * processes.
   */
  @Test
  void sameSeedProducesSameTraceInAnotherProcess() throws IOException, InterruptedException {
    Process other =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dskep.sim.salt=" + SimRandom.SALT,
                "-cp",
                System.getProperty("java.class.path"),
                Replay.class.getName(),
                String.valueOf(FROM))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    String trace = new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(other.waitFor()).isZero();
    assertThat(trace).isEqualTo(Replay.trace(FROM));
  }
}
