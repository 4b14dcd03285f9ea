package dev.skep.server.dashboard;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;

/**
 * Measures how long a browser takes to render 5,000 tasks on 100 nodes, and how much CPU it uses to
 * follow 200 changes per second.
 */
public final class DashboardBenchmark {
  private static final Duration MEASUREMENT_DURATION = Duration.ofSeconds(15);

  private DashboardBenchmark() {}

  /**
   * Prints the time to first render for three page loads, and the page's CPU usage while tasks
   * change.
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory("skep-bench");
    try (DashboardFixture bed = new DashboardFixture(directory);
        Chromium browser = new Chromium(directory)) {
      LargeCluster cluster = LargeCluster.on(bed);
      browser.setViewport(1600, 1000);
      browser.open(bed.link());
      String allTasksShown =
          "document.querySelectorAll('.tasks .ok').length >= %d".formatted(LargeCluster.TASKS);
      browser.await("all tasks", allTasksShown);
      for (int round = 0; round < 3; round++) {
        browser.evaluate("location.reload()");
        browser.await("all tasks", allTasksShown);
        System.out.println(
            "first render: " + browser.evaluate("Math.round(performance.now())").text() + " ms");
      }
      double before = browser.cpuSeconds();
      Instant startedAt = Instant.now();
      double changes = cluster.generateChanges(MEASUREMENT_DURATION);
      double seconds = Duration.between(startedAt, Instant.now()).toMillis() / 1000.0;
      System.out.printf(
          "%.0f changes per second: %.0f %% of a core%n",
          changes, 100 * (browser.cpuSeconds() - before) / seconds);
    }
    System.exit(0);
  }
}
