package dev.skep.server.dashboard;

import com.sun.management.OperatingSystemMXBean;
import dev.skep.testbed.measurement.MeasurementLog;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures the cost of dashboard viewers: the number of bytes that each one receives, and the
 * additional CPU time that the manager uses for 200 viewers compared with one. The viewers run in a
 * separate process.
 */
public final class ViewersBenchmark {
  private static final int VIEWER_COUNT = 200;
  private static final int ROUNDS = 3;
  private static final Duration MEASUREMENT_DURATION = Duration.ofSeconds(20);
  private static final double MEGABYTE = 1e6;

  private static final OperatingSystemMXBean PROCESS =
      ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

  private ViewersBenchmark() {}

  /**
   * The result of one run: changes per second, CPU cores used by the manager, and bytes per minute
   * for each viewer.
   */
  private record RunResult(double changes, double cores, double bytes) {}

  /**
   * Prints the traffic and CPU usage of each round. Rounds alternate between one viewer and many
   * viewers.
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory("skep-bench");
    try (DashboardFixture bed = new DashboardFixture(directory)) {
      LargeCluster cluster = LargeCluster.on(bed);
      measure(bed, cluster, VIEWER_COUNT); // Warms up the JIT compiler.
      List<Double> extraCores = new ArrayList<>();
      for (int round = 0; round < ROUNDS; round++) {
        RunResult one = measure(bed, cluster, 1);
        RunResult many = measure(bed, cluster, VIEWER_COUNT);
        MeasurementLog.cost(
            "dashboard: CPU time with " + VIEWER_COUNT + " viewers / with one",
            many.cores() / one.cores());
        extraCores.add(many.cores() - one.cores());
        System.out.printf(
            "%.0f changes per second: each viewer receives %.1f MB per minute; the manager uses"
                + " %.1f %% of a core with 1 viewer and %.1f %% with %d%n",
            many.changes(),
            many.bytes() / MEGABYTE,
            100 * one.cores(),
            100 * many.cores(),
            VIEWER_COUNT);
      }
      System.out.printf(
          "%d viewers use %.1f %% of a core more than one viewer%n",
          VIEWER_COUNT, 100 * extraCores.stream().sorted().toList().get(ROUNDS / 2));
    }
    System.exit(0);
  }

  private static RunResult measure(DashboardFixture bed, LargeCluster cluster, int count)
      throws IOException {
    Process viewers =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Viewers.class.getName(),
                bed.socket().toString(),
                String.valueOf(count))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (BufferedReader output =
        new BufferedReader(
            new InputStreamReader(viewers.getInputStream(), StandardCharsets.UTF_8))) {
      output.readLine(); // Waits until all viewers are connected.
      long before = bytes(viewers, output);
      long cpuTimeBefore = PROCESS.getProcessCpuTime();
      long startedAt = System.nanoTime();
      double changes = cluster.generateChanges(MEASUREMENT_DURATION);
      double nanos = System.nanoTime() - startedAt;
      double cores = (PROCESS.getProcessCpuTime() - cpuTimeBefore) / nanos;
      double minutes = nanos / Duration.ofMinutes(1).toNanos();
      return new RunResult(changes, cores, (bytes(viewers, output) - before) / minutes / count);
    } finally {
      viewers.destroy();
    }
  }

  private static long bytes(Process viewers, BufferedReader output) throws IOException {
    viewers.getOutputStream().write('\n');
    viewers.getOutputStream().flush();
    return Long.parseLong(output.readLine());
  }
}
