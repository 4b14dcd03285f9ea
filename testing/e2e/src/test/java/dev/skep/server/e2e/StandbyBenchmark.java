package dev.skep.server.e2e;

import static dev.skep.server.e2e.Benchmarks.median;
import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;

import dev.skep.testbed.Engines;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.measurement.MeasurementLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Measures what a standby costs PostgreSQL: the throughput of pgbench with and without one, and the
 * interruption by a drain compared with a restart. The benchmark creates a test bed and therefore
 * requires root.
 */
public final class StandbyBenchmark {
  private static final String SERVICE = "pg_db";

  /** The size of pgbench's tables for each unit of its scale factor. */
  private static final int MEGABYTES_PER_SCALE = 15;

  private static final Pattern PROGRESS = Pattern.compile("(\\d+)\\.\\d tps,");
  private static final Pattern THROUGHPUT = Pattern.compile("tps = ([\\d.]+)");

  /** The probe's output for about one second, which shows that the database has settled. */
  private static final int SETTLED_LINES = 20;

  /** An interval between two inserts is a gap if it exceeds their median by this factor. */
  private static final int GAP_FACTOR = 3;

  /** The database runs on the second or third host, and its clients on the first. */
  private static final String STACK =
      """
      name: pg
      services:
        db:
          image: %1$s
          environment: {POSTGRES_PASSWORD: postgres}
          stop_signal: SIGINT
          stop_grace_period: 1m
          volumes: ["data:/var/lib/postgresql/data"]
          deploy: {placement: {constraints: ["node.hostname != node-1"]}}
          x-skep: {%3$s}
        client:
          image: %1$s
          entrypoint: [skep-pause]
          environment: {PGHOST: db, PGUSER: postgres, PGPASSWORD: postgres}
          volumes: ["%2$s:/shared"]
          deploy: {placement: {constraints: ["node.hostname == node-1"]}}
      %4$s
      volumes: {data: {}, files: {}}
      """;

  /** An application that runs the probe, and also has a volume with a standby. */
  private static final String APPLICATION =
      """
        app:
          image: %1$s
          entrypoint: [sh, -c, 'trap exit TERM; . /shared/probe']
          environment: {PGHOST: db, PGUSER: postgres, PGPASSWORD: postgres}
          depends_on: [db]
          volumes: ["files:/files", "%2$s:/shared"]
          deploy: {placement: {constraints: ["node.hostname != node-1"]}}
          x-skep: {data: {/shared: shared}, %3$s}
      """;

  /**
   * Logs the machine's uptime after each committed insert. Each attempt has a short timeout and its
   * own connection, so that a lost packet does not prolong a gap.
   */
  private static final String PROBE =
      """
      while sleep 0.05; do
        nc -w 1 db 5432 -e true && PGCONNECT_TIMEOUT=2 psql -qXc 'insert into probe values (1)' &&
          read -r now _ </proc/uptime && echo $now >>/shared/log
      done 2>/dev/null
      """;

  private final RealCluster cluster;
  private final Host manager;
  private final StandbyVolume volume;
  private final Path shared;
  private final String image;
  private final Duration interval;

  private StandbyBenchmark(RealCluster cluster, Duration interval) throws IOException {
    this.cluster = cluster;
    this.manager = cluster.host(1);
    this.volume = new StandbyVolume(cluster, manager, "pg_data");
    this.shared = Files.createDirectory(manager.directory().resolve("shared"));
    this.image =
        Objects.requireNonNull(
            ExampleImages.VOTING.publish(cluster.bed(), Repository.PACKAGES).get("POSTGRES_IMAGE"));
    this.interval = interval;
  }

  /**
   * Prints and records the results.
   *
   * @param arguments the parts ({@code pgbench}, {@code drain}, {@code application}) separated by
   *     commas, the size of the database in megabytes, the standby's interval in seconds, and the
   *     number of drains
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    List<String> parts = List.of(arguments[0].split(","));
    int megabytes = Integer.parseInt(arguments[1]);
    Benchmarks.onCluster(
        Engines.NEWEST,
        Benchmarks.NODES,
        0,
        cluster -> {
          StandbyBenchmark benchmark =
              new StandbyBenchmark(cluster, Duration.ofSeconds(Long.parseLong(arguments[2])));
          benchmark.prepare(megabytes);
          if (parts.contains("pgbench")) {
            benchmark.compareThroughput(megabytes);
          }
          if (parts.contains("drain")) {
            benchmark.compareDatabase(Integer.parseInt(arguments[3]));
          }
          if (parts.contains("application")) {
            benchmark.compareApplication(Integer.parseInt(arguments[3]));
          }
        });
  }

  private void prepare(int megabytes) throws IOException {
    cluster.bed().hosts().parallelStream().forEach(host -> host.docker("pull", image).orThrow());
    apply(false);
    client("until psql -qXc 'create table probe (n int)'; do sleep 1; done");
    client("pgbench -iq -s " + Math.ceilDiv(megabytes, MEGABYTES_PER_SCALE));
    client("psql -qXc checkpoint");
  }

  private void apply(boolean standby) throws IOException {
    apply(standby, "");
  }

  private void apply(boolean standby, String application) throws IOException {
    String extension = standby ? "standby: {every: %ds}".formatted(interval.toSeconds()) : "";
    Path stack =
        Files.writeString(
            shared.resolve("stack.yml"),
            STACK.formatted(
                image, shared, extension, application.formatted(image, shared, extension)));
    skep(manager, "apply", "--wait", "-f", stack.toString()).orThrow();
  }

  /** The order of the phases cancels a steady drift. A phase with a standby has one full round. */
  private void compareThroughput(int megabytes) throws IOException {
    double without = pgbench("no standby");
    apply(true);
    Instant round = volume.awaitRoundAfter(Instant.MIN, Benchmarks.TIMEOUT);
    // The measured phases then each begin with a round that has changes to send.
    runPgbenchUntil(round.plus(interval).minusSeconds(1));
    double with = pgbench("standby") + pgbench("standby");
    long skipped = volume.skippedRounds();
    System.out.println("the standby afterward: " + volume.inspect().path("standby"));
    apply(false);
    without += pgbench("no standby");
    System.out.printf(
        "pgbench on %d MB: %.2f of the throughput without a standby, %d skipped rounds%n",
        megabytes, with / without, skipped);
    MeasurementLog.cost(
        "standby: pgbench on %d MB, throughput without / with a standby".formatted(megabytes),
        without / with);
    if (skipped > 0) {
      throw new AssertionError(skipped + " rounds were skipped");
    }
  }

  private void runPgbenchUntil(Instant end) {
    client("pgbench -n -c 4 -T " + Math.max(1, Duration.between(Instant.now(), end).toSeconds()));
  }

  /** Runs pgbench for one interval, and returns the transactions per second. */
  private double pgbench(String phase) {
    OperationTrace trace = new OperationTrace(cluster, "pgbench, " + phase);
    String output = client("pgbench -n -c 4 -P 2 -T %d 2>&1".formatted(interval.toSeconds()));
    trace.finish();
    System.out.println(
        "  throughput in steps of 2 s: "
            + PROGRESS.matcher(output).results().map(it -> it.group(1)).toList());
    Matcher result = THROUGHPUT.matcher(output);
    if (!result.find()) {
      throw new AssertionError("pgbench printed no throughput");
    }
    System.out.printf("%s: %s transactions per second%n", phase, result.group(1));
    return Double.parseDouble(result.group(1));
  }

  private void compareDatabase(int rounds) throws IOException {
    apply(true);
    Files.writeString(shared.resolve("log"), "");
    manager.docker("exec", "--detach", clientContainer(), "sh", "-c", PROBE).orThrow();
    compareInterruptions("", rounds, List.of(volume), SERVICE);
    manager.docker("rm", "--force", clientContainer()).orThrow();
  }

  private void compareApplication(int rounds) throws IOException {
    Files.writeString(shared.resolve("log"), "");
    Files.writeString(shared.resolve("probe"), PROBE);
    apply(true, APPLICATION);
    StandbyVolume files = new StandbyVolume(cluster, manager, "pg_files");
    files.awaitRoundAfter(Instant.MIN, Benchmarks.TIMEOUT);
    if (!files.primary().equals(volume.primary())) {
      skep(manager, "volume", "switchover", "pg_files").orThrow();
    }
    compareInterruptions(
        " of an application and its database", rounds, List.of(volume, files), SERVICE, "pg_app");
  }

  private void compareInterruptions(
      String subject, int rounds, List<StandbyVolume> volumes, String... services) {
    // Otherwise, the first restart would write out the changes of pgbench.
    skep(manager, "exec", SERVICE, "psql", "-Upostgres", "-qXc", "checkpoint").orThrow();
    String[] restart =
        Stream.concat(Stream.of("service", "restart"), Stream.of(services)).toArray(String[]::new);
    List<Double> restarts = new ArrayList<>();
    List<Double> drains = new ArrayList<>();
    Instant switchover = Instant.MIN;
    for (int round = 0; round < rounds; round++) {
      // The first round after a switchover would slow down the restart.
      for (StandbyVolume each : volumes) {
        each.awaitRoundAfter(switchover, Benchmarks.TIMEOUT);
      }
      restarts.add(interruption(restart));
      String node = volume.primary().name();
      drains.add(interruption("node", "drain", node));
      switchover =
          volumes.stream()
              .map(it -> it.awaitRoundAfter(Instant.MIN))
              .max(Instant::compareTo)
              .orElseThrow();
      skep(manager, "node", "update", "--availability=active", node).orThrow();
    }
    double ratio = median(drains) / median(restarts);
    System.out.printf(
        "interruption%s: drain %.2f s, restart %.2f s, ratio %.2f%n",
        subject, median(drains), median(restarts), ratio);
    MeasurementLog.cost(
        "standby: interruption%s by a drain / by a restart".formatted(subject), ratio);
  }

  /**
   * Runs a command, and returns the total of the gaps between the probe's inserts in seconds. A
   * command can interrupt the probe once for each service.
   */
  private double interruption(String... command) {
    int first = awaitInserts().size();
    skep(manager, command).orThrow();
    List<Double> times = awaitInserts();
    List<Double> intervals =
        IntStream.range(first, times.size())
            .mapToObj(line -> times.get(line) - times.get(line - 1))
            .toList();
    double threshold = GAP_FACTOR * median(intervals);
    double[] gaps = intervals.stream().mapToDouble(it -> it).filter(it -> it > threshold).toArray();
    double total = DoubleStream.of(gaps).sum();
    System.out.printf(
        "skep %s: interrupted for %.2f s in %d gaps, of which the longest took %.2f s%n",
        String.join(" ", command), total, gaps.length, Collections.max(intervals));
    return total;
  }

  private List<Double> awaitInserts() {
    int lines = readLog().size() + SETTLED_LINES;
    cluster.await("the probe's inserts", () -> readLog().size() >= lines);
    return readLog().stream().map(Double::valueOf).toList();
  }

  private List<String> readLog() {
    try {
      return Files.readAllLines(shared.resolve("log"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String clientContainer() {
    return containers(manager, "pg_client").getFirst();
  }

  /** Runs a script next to the database, and returns its output. */
  private String client(String script) {
    return manager
        .exec(List.of("docker", "exec", clientContainer(), "sh", "-ec", script), Benchmarks.TIMEOUT)
        .orThrow()
        .stdout();
  }
}
