package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.history.HistoryQuery;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.wire.rest.MetricHistoryView;
import dev.skep.server.SkepdCommand;
import dev.skep.server.rest.SyntheticHistory;
import dev.skep.testbed.measurement.MeasurementLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Compares two idle workers that each run 200 services. One has a week of metric history, and the
 * other records none. They run at the same time, so other load affects them equally. The {@code
 * skep.dist} property must specify the directory of a distribution.
 */
public final class HistoryBenchmark {
  private static final int SERVICES = 200;
  private static final Duration WARM_UP = Duration.ofSeconds(90);
  private static final int MEASURED_SECONDS = 180;
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final double CPU_BUDGET = 1.1;
  private static final double MEMORY_BUDGET_MIB = 10;

  private HistoryBenchmark() {}

  /** Prints the CPU time and the memory of both workers. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory("skep-bench");
    List<String> withoutHistory =
        new ArrayList<>(List.of("env", "JAVA_TOOL_OPTIONS=-Dskep.bench.noHistory=true"));
    withoutHistory.addAll(SkepdCommand.commandLine());
    try (SkepdProcess manager = SkepdProcess.launch(directory.resolve("manager"));
        SkepdProcess with = SkepdProcess.launch(directory.resolve("with"));
        SkepdProcess without = SkepdProcess.launch(withoutHistory, directory.resolve("without"))) {
      await().atMost(TIMEOUT).until(() -> manager.isReady() && with.isReady() && without.isReady());
      deploy(manager, with, without);
      Thread.sleep(WARM_UP);
      measure(with, without);

      // The first query loads classes, and can time out on a busy machine.
      await().atMost(TIMEOUT).until(() -> history(manager, "168h").missing().isEmpty());
      long start = System.nanoTime();
      MetricHistoryView week = history(manager, "168h");
      System.out.printf("query of a week: %d ms%n", (System.nanoTime() - start) / 1_000_000);
      assertThat(week.missing()).isEmpty();
      assertThat(week.warnings()).isEmpty();
      assertThat(week.points()).hasSizeGreaterThan(300);
      assertThat(history(manager, "2m").points()).as("new samples").isNotEmpty();
      assertThat(files(without)).doesNotExist();
    } finally {
      AtomicFile.deleteTree(directory);
    }
  }

  private static MetricHistoryView history(SkepdProcess manager, String range) {
    return manager.api.get(
        "/services/app_web0/metric-history?range=" + range, MetricHistoryView.class);
  }

  private static Path files(SkepdProcess node) {
    return node.data().resolve("member/history");
  }

  private static void deploy(SkepdProcess manager, SkepdProcess with, SkepdProcess without)
      throws IOException {
    manager.init();
    manager.skep("node", "update", "--availability", "drain", manager.info().nodeId()).orThrow();
    for (SkepdProcess worker : List.of(with, without)) {
      worker.join(manager, "worker");
      worker.kill();
    }
    AtomicFile.deleteTree(files(with));
    SyntheticHistory.write(
        files(with),
        IntStream.range(0, SERVICES).mapToObj(i -> "app_web" + i).toList(),
        "app.test",
        HistoryQuery.RETENTION,
        Instant.now());
    with.restart();
    without.restart();
    await()
        .atMost(TIMEOUT)
        .until(() -> with.isReady() && without.isReady() && manager.countNodes("ready") == 3);
    StringBuilder stack =
        new StringBuilder(
            "networks: {default: {ipam: {config: [{subnet: 10.200.0.0/16}]}}}\nservices:\n");
    for (int i = 0; i < SERVICES; i++) {
      stack.append("  web%d: {image: 'web:1', deploy: {mode: global}}\n".formatted(i));
    }
    manager.apply("app", stack.toString());
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> manager.runningTasks() == 2 * SERVICES);
  }

  private static void measure(SkepdProcess with, SkepdProcess without)
      throws IOException, InterruptedException {
    ProcessStats startWith = ProcessStats.of(with.pid());
    ProcessStats startWithout = ProcessStats.of(without.pid());
    double memory = 0;
    double baseMemory = 0;
    for (int i = 0; i < MEASURED_SECONDS; i++) {
      Thread.sleep(Duration.ofSeconds(1));
      memory += ProcessStats.residentMebibytes(with.pid()) / MEASURED_SECONDS;
      baseMemory += ProcessStats.residentMebibytes(without.pid()) / MEASURED_SECONDS;
    }
    double cpu = ProcessStats.of(with.pid()).since(startWith).cpuSeconds();
    double baseCpu = ProcessStats.of(without.pid()).since(startWithout).cpuSeconds();
    System.out.printf(
        "CPU time in %d s: %.2f s with history, %.2f s without, ratio %.2f%s%n",
        MEASURED_SECONDS, cpu, baseCpu, cpu / baseCpu, excess(cpu / baseCpu, CPU_BUDGET));
    System.out.printf(
        "memory: %.1f MiB with history, %.1f MiB without, difference %.1f%s%n",
        memory, baseMemory, memory - baseMemory, excess(memory - baseMemory, MEMORY_BUDGET_MIB));
    MeasurementLog.cost("history: CPU time of an idle worker / without history", cpu / baseCpu);
    MeasurementLog.cost("history: memory of an idle worker / without history", memory / baseMemory);
  }

  private static String excess(double value, double budget) {
    return value > budget ? " (exceeds the budget of " + budget + ")" : "";
  }
}
