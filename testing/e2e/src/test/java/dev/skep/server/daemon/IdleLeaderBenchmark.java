package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.wire.rest.AutoscaleView;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.UsageView;
import dev.skep.controllers.autoscale.AutoscalePlanner;
import dev.skep.server.InProcessCli;
import dev.skep.testbed.measurement.MeasurementLog;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Measures the CPU time of an idle leader with 1,000 autoscaled services and 1,000 schedules. One
 * cluster of three skepd processes runs for each {@link Workload}. All are measured at the same
 * time, so other load on the machine affects them equally. The benchmark fails if a cluster commits
 * a transaction. The {@code skep.dist} property must specify the directory of a distribution.
 */
public final class IdleLeaderBenchmark {
  private static final int MANAGERS = 3;
  private static final int STACKS = 20;
  private static final int SERVICES_PER_STACK = 50;
  private static final double BUDGET = 1.2;
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private static final String SERVICE =
      """
      web%d:
        image: web:1
        deploy: {resources: {limits: {cpus: "0.1"}}}
      """;
  private static final String AUTOSCALE = "  x-skep: {autoscale: {min: 1, max: 9, cpu: 70%}}";
  private static final String JOB =
      """
      job%d:
        image: job:1
        triggers: {schedule: [{cron: "%d %d * * *", timezone: %s}]}
      """;
  private static final ZoneId ZONE = ZoneId.of("Europe/Berlin");

  private enum Workload {
    EMPTY("no services"),
    FIXED("fixed replicas"),
    FIXED_WITH_METRICS("fixed replicas and metrics"),
    AUTOMATED("autoscaling and schedules");

    private final String description;

    Workload(String description) {
      this.description = description;
    }
  }

  private final List<SkepdProcess> daemons = new ArrayList<>();
  private final Map<Workload, SkepdProcess> leaders = new EnumMap<>(Workload.class);

  private record Sample(ProcessStats process, long revision) {}

  private IdleLeaderBenchmark() {}

  /**
   * Prints the CPU time of each leader and the ratios.
   *
   * @param arguments the duration in minutes of the warm-up, which is also that of the measurement
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Duration duration = Duration.ofMinutes(Long.parseLong(arguments[0]));
    Path directory = Files.createTempDirectory("skep-bench");
    IdleLeaderBenchmark benchmark = new IdleLeaderBenchmark();
    try {
      for (Workload workload : Workload.values()) {
        benchmark.start(workload, directory.resolve(workload.name()));
      }
      benchmark.idle(duration);
      benchmark.measure(duration);
    } finally {
      benchmark.daemons.forEach(SkepdProcess::close);
      Command.of("rm", "-rf", directory.toString()).run().orThrow();
    }
  }

  private void start(Workload workload, Path directory) throws IOException {
    SkepdProcess leader = launch(directory.resolve("0"));
    leaders.put(workload, leader);
    leader.init();
    for (int i = 1; i < MANAGERS; i++) {
      launch(directory.resolve(String.valueOf(i))).join(leader, "manager");
    }
    await().atMost(TIMEOUT).until(() -> leader.countNodes("ready") == MANAGERS);
    // Tasks on the leader would add its agent's work to the baselines.
    new InProcessCli(directory, Map.of("SKEP_SOCKET", leader.socket.toString()))
        .run("node", "update", "--availability", "drain", leader.info().nodeId())
        .orThrow();
    for (int i = 0; workload != Workload.EMPTY && i < STACKS; i++) {
      leader.apply("stack" + i, stack(workload == Workload.AUTOMATED, i));
      int tasks = (i + 1) * SERVICES_PER_STACK;
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofSeconds(1))
          .until(() -> leader.runningTasks() == tasks);
    }
  }

  private SkepdProcess launch(Path directory) throws IOException {
    SkepdProcess daemon = SkepdProcess.launch(directory);
    daemons.add(daemon);
    await().atMost(TIMEOUT).until(daemon::isReady);
    return daemon;
  }

  /** Returns a stack file. Each job has its own daily schedule, which is not due for hours. */
  private static String stack(boolean automated, int number) {
    StringBuilder services = new StringBuilder("services:\n");
    StringBuilder jobs = new StringBuilder("jobs:\n");
    LocalTime first = LocalTime.now(ZONE).plusHours(3);
    for (int i = 0; i < SERVICES_PER_STACK; i++) {
      services.append((SERVICE.formatted(i) + (automated ? AUTOSCALE : "")).indent(2));
      LocalTime due = first.plusMinutes((long) number * SERVICES_PER_STACK + i);
      jobs.append(JOB.formatted(i, due.getMinute(), due.getHour(), ZONE).indent(2));
    }
    return services.append(automated ? jobs : "").toString();
  }

  /** Waits, while one baseline collects the usage of all tasks as often as the autoscaler does. */
  private void idle(Duration duration) throws InterruptedException {
    for (long round = 0; round < duration.dividedBy(AutoscalePlanner.INTERVAL); round++) {
      UsageView usage =
          leader(Workload.FIXED_WITH_METRICS).api.get("/usage?tasks=false", UsageView.class);
      assertThat(usage.missing()).isEmpty();
      Thread.sleep(AutoscalePlanner.INTERVAL);
    }
  }

  private void measure(Duration duration) throws IOException, InterruptedException {
    Map<Workload, Sample> before = sample();
    idle(duration);
    Map<Workload, Double> seconds = new EnumMap<>(Workload.class);
    sample()
        .forEach((workload, end) -> {
          Sample start = Objects.requireNonNull(before.get(workload));
          assertThat(end.revision())
              .as("revision with " + workload.description)
              .isEqualTo(start.revision());
          seconds.put(workload, end.process().since(start.process()).cpuSeconds());
        });
    AutoscaleView status =
        leader(Workload.AUTOMATED).api.get("/services/stack0_web0/autoscale", AutoscaleView.class);
    assertThat(status.load()).as("measured load").startsWith("cpu 0%");

    double automated = Objects.requireNonNull(seconds.remove(Workload.AUTOMATED));
    System.out.printf(
        "%s: %.2f s of CPU time in %d minutes, no commits%n",
        Workload.AUTOMATED.description, automated, duration.toMinutes());
    seconds.forEach((workload, baseline) -> {
      double ratio = automated / baseline;
      MeasurementLog.cost(
          "idle leader: autoscaling and schedules / " + workload.description, ratio);
      boolean exceeds = workload == Workload.FIXED_WITH_METRICS && ratio > BUDGET;
      System.out.printf(
          "%s: %.2f s, ratio %.2f%s%n",
          workload.description,
          baseline,
          ratio,
          exceeds ? " (exceeds the budget of " + BUDGET + ")" : "");
    });
  }

  private Map<Workload, Sample> sample() throws IOException {
    Map<Workload, Sample> samples = new EnumMap<>(Workload.class);
    for (Workload workload : Workload.values()) {
      DaemonInfo info = leader(workload).info();
      assertThat(info.leader()).as("the first manager is still the leader").isTrue();
      long revision = Objects.requireNonNull(info.cluster()).revision();
      samples.put(workload, new Sample(ProcessStats.of(leader(workload).pid()), revision));
    }
    return samples;
  }

  private SkepdProcess leader(Workload workload) {
    return Objects.requireNonNull(leaders.get(workload));
  }
}
