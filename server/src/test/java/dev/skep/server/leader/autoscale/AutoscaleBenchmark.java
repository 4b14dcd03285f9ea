package dev.skep.server.leader.autoscale;

import dev.skep.api.model.Autoscale;
import dev.skep.controllers.autoscale.AutoscalePlanner;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.concurrent.ExecutionException;

/**
 * Measures the leader's CPU time for 1,000 autoscaled services that are on target, without the
 * requests to the nodes. It fails if a round writes to the store.
 */
public final class AutoscaleBenchmark {
  private static final int SERVICES = 1_000;

  /** The rounds of ten minutes, which fill the default stabilization window twice. */
  private static final int ROUNDS = 40;

  private AutoscaleBenchmark() {}

  /** Runs the benchmark. */
  public static void main(String[] arguments) throws InterruptedException, ExecutionException {
    AutoscaleFixture leader = new AutoscaleFixture();
    var settings =
        new Autoscale(1, 9, 50, 0, 0, Duration.ZERO, Autoscale.DEFAULT_SCALE_DOWN_WINDOW);
    for (int i = 0; i < SERVICES; i++) {
      leader.deploy(AutoscaleFixture.spec("web" + i, 2, settings));
    }
    leader.node.cores = 0.5;
    var revision = leader.store.state().revision();
    leader.run(ROUNDS);

    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long begin = threads.getCurrentThreadCpuTime();
    leader.run(ROUNDS);
    double millis = (threads.getCurrentThreadCpuTime() - begin) / 1e6 / ROUNDS;

    if (!leader.store.state().revision().equals(revision)) {
      throw new IllegalStateException("the autoscaler wrote to the store although nothing changed");
    }
    System.out.printf(
        "%.1f ms of CPU time per round, %.3f%% of one core, no commits%n",
        millis, 100 * millis / (double) AutoscalePlanner.INTERVAL.toMillis());
  }
}
