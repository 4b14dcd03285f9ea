package dev.skep.server.dashboard;

import com.sun.management.OperatingSystemMXBean;
import dev.skep.testbed.figures.FigureLog;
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
 * What those who look at the dashboard cost: how many bytes each gets, and how much processor time
 * of the manager 200 of them take more than one does. The viewers are a process of their own.
 */
public final class ViewersBenchmark {
  private static final int MANY = 200;
  private static final int ROUNDS = 3;
  private static final Duration TIME = Duration.ofSeconds(20);
  private static final double MEGABYTE = 1e6;

  private static final OperatingSystemMXBean PROCESS =
      ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

  private ViewersBenchmark() {}

  /** What a time with some viewers came to: cores of the manager, bytes a minute for each. */
  private record Measured(double changes, double cores, double bytes) {}

  /** Prints both figures for each round; one viewer and many by turns. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path folder = Files.createTempDirectory("skep-bench");
    try (DashboardBed bed = new DashboardBed(folder)) {
      LargeCluster cluster = LargeCluster.on(bed);
      measure(bed, cluster, MANY); // Until everything has been compiled.
      List<Double> more = new ArrayList<>();
      for (int round = 0; round < ROUNDS; round++) {
        Measured one = measure(bed, cluster, 1);
        Measured many = measure(bed, cluster, MANY);
        FigureLog.cost(
            "dashboard: processor time with " + MANY + " viewers / with one",
            many.cores() / one.cores());
        more.add(many.cores() - one.cores());
        System.out.printf(
            "%.0f changes a second: a viewer gets %.1f MB a minute; the manager takes %.1f %% of a"
                + " core with 1 viewer, %.1f %% with %d%n",
            many.changes(), many.bytes() / MEGABYTE, 100 * one.cores(), 100 * many.cores(), MANY);
      }
      System.out.printf(
          "%d viewers cost %.1f %% of a core more than one%n",
          MANY, 100 * more.stream().sorted().toList().get(ROUNDS / 2));
    }
    System.exit(0);
  }

  private static Measured measure(DashboardBed bed, LargeCluster cluster, int count)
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
    try (BufferedReader told =
        new BufferedReader(
            new InputStreamReader(viewers.getInputStream(), StandardCharsets.UTF_8))) {
      told.readLine(); // All of them are there.
      long before = bytes(viewers, told);
      long busy = PROCESS.getProcessCpuTime();
      long begun = System.nanoTime();
      double changes = cluster.change(TIME);
      double nanos = System.nanoTime() - begun;
      double cores = (PROCESS.getProcessCpuTime() - busy) / nanos;
      double minutes = nanos / Duration.ofMinutes(1).toNanos();
      return new Measured(changes, cores, (bytes(viewers, told) - before) / minutes / count);
    } finally {
      viewers.destroy();
    }
  }

  private static long bytes(Process viewers, BufferedReader told) throws IOException {
    viewers.getOutputStream().write('\n');
    viewers.getOutputStream().flush();
    return Long.parseLong(told.readLine());
  }
}
