package dev.skep.server.daemon;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.skep.api.wire.rest.SwarmInitRequest;
import dev.skep.api.wire.rest.SwarmJoinRequest;
import dev.skep.cli.client.DaemonException;
import dev.skep.server.InProcessCli;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.pki.SwarmJoinToken;
import dev.skep.testbed.measurement.MeasurementLog;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.slf4j.LoggerFactory;

/**
 * Load test for the whole control plane, with three manager processes and simulated nodes that use
 * the real protocol. It creates services of 1,000 tasks through the CLI and ends when the managers
 * have committed the running state of every task. Each node gets 200 tasks, so that results for
 * different cluster sizes are comparable.
 *
 * <p>With the environment variable {@code FAILOVER=1}, each service has its own network and runs on
 * one pool of nodes. The leader is killed after all tasks have started.
 */
public final class ScaleBenchmark implements AutoCloseable {
  private static final int TASKS_PER_NODE = 200;
  private static final int TASKS_PER_SERVICE = 1_000;
  private static final Duration TIMEOUT = Duration.ofMinutes(30);
  private static final boolean FAILOVER = "1".equals(System.getenv("FAILOVER"));

  /** Time for which tasks are watched after a failover. It exceeds a new leader's grace period. */
  private static final Duration OBSERVATION = Duration.ofSeconds(45);

  private static final long PROBE_MILLIS = 250;
  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(20);

  /**
   * Maximum number of warnings and errors to print from the managers' logs. A healthy run has none.
   */
  private static final int MAX_LOG_LINES = 20;

  /**
   * Cluster settings for the benchmark. They use Swarm's heartbeat period, because the simulated
   * nodes share their CPUs with the managers.
   */
  private static final String SETTINGS =
      """
      apiVersion: skep.dev/v1
      kind: Cluster
      metadata: {name: default}
      spec: {heartbeatPeriod: 5s}
      """;

  private final Path directory;
  private final List<SkepdProcess> managers = new ArrayList<>();
  private final SimulatedFleet nodes = new SimulatedFleet();
  private final int tasks;

  private ScaleBenchmark(Path directory, int tasks) {
    this.directory = directory;
    this.tasks = tasks;
  }

  /**
   * Prints one line of results for each size, followed by the growth factors between consecutive
   * sizes.
   *
   * @param arguments the executable that starts a manager, followed by task counts, each a multiple
   *     of 1,000
   */
  public static void main(String[] arguments) throws Exception {
    // Otherwise, every node would log that its session was established.
    if (LoggerFactory.getLogger("dev.skep") instanceof Logger logger) {
      logger.setLevel(Level.WARN);
    }
    Path root = Files.createTempDirectory("skep-scale");
    // Clean up even if the user interrupts the run.
    Runtime.getRuntime().addShutdownHook(new Thread(() -> cleanUp(root)));
    System.out.println(ScaleResult.HEADER);
    List<ScaleResult> results = new ArrayList<>();
    for (String size : Arrays.asList(arguments).subList(1, arguments.length)) {
      try (ScaleBenchmark run = new ScaleBenchmark(root.resolve(size), Integer.parseInt(size))) {
        run.start(List.of(arguments[0]));
        results.add(run.measure());
        System.out.println(results.getLast().line());
        if (FAILOVER) {
          run.measureFailover();
        } else {
          results.getLast().log();
        }
      }
    }
    for (int i = 1; i < results.size(); i++) {
      System.out.println(results.get(i).growthFrom(results.get(i - 1)));
    }
  }

  private static void cleanUp(Path directory) {
    List<ProcessHandle> children = ProcessHandle.current().children().toList();
    children.forEach(ProcessHandle::destroyForcibly);
    // Wait for the processes to exit, because they may still be writing files.
    children.forEach(child -> child.onExit().join());
    Command.of("rm", "-rf", directory.toString()).run();
  }

  private void start(List<String> program) throws Exception {
    for (int i = 1; i <= 3; i++) {
      managers.add(SkepdProcess.launch(program, directory.resolve("m" + i)));
    }
    SkepdProcess first = managers.getFirst();
    await("the managers are ready", () -> managers.stream().allMatch(SkepdProcess::isReady));
    first.api.post(
        "/swarm/init",
        new SwarmInitRequest(
            first.listen, "", "", false, "drain", List.of(), 0, 0, 0, false, false),
        SwarmInitRequest.Response.class);
    for (SkepdProcess other : managers.subList(1, managers.size())) {
      join(other, first);
    }
    Path settings = Files.writeString(directory.resolve("cluster.yml"), SETTINGS);
    skep(first, "apply", "-f", settings.toString());
    int count = Math.max(1, tasks / TASKS_PER_NODE);
    long start = System.nanoTime();
    nodes.join(HostPort.parse(first.listen, 0), SwarmJoinToken.parse(first.token("worker")), count);
    await("the nodes are ready", () -> first.countNodes("ready") == count + managers.size());
    System.err.printf("%,d nodes ready after %.0f s%n", count, (System.nanoTime() - start) / 1e9);
  }

  private static void join(SkepdProcess other, SkepdProcess first) {
    SwarmJoinRequest request =
        new SwarmJoinRequest(
            List.of(first.listen), first.token("manager"), other.listen, "", "", "drain");
    try {
      other.api.post("/swarm/join", request, SwarmJoinRequest.Response.class);
    } catch (DaemonException e) {
      // On a busy machine, the request times out and the join continues in the background.
      await(
          "a manager has joined after this error: " + e.getMessage(),
          () -> other.info().controlAvailable());
    }
  }

  private ExecResult run(SkepdProcess manager, String... arguments) {
    return new InProcessCli(directory, Map.of("SKEP_SOCKET", manager.socket.toString()))
        .run(arguments);
  }

  private void skep(SkepdProcess manager, String... arguments) {
    run(manager, arguments).orThrow();
  }

  private ScaleResult measure() throws Exception {
    SkepdProcess leader = leader();
    List<ProcessStats> before = processStats(leader);
    long revision = revision(leader);
    long startNanos = System.nanoTime();
    createServices(leader);
    double[] latencies = measureChangeLatencies(leader);
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    List<ProcessStats> after = processStats(leader);
    // A node that misses its heartbeats under load is marked as down, and its tasks are replaced.
    await("the cluster state shows all tasks as running", () -> leader.runningTasks() == tasks);
    System.err.printf("%,d additional task starts and stops%n", nodes.taskChanges() - tasks);
    managers.stream()
        .flatMap(manager -> manager.log().lines())
        .filter(line ->
            line.contains(" ERROR ")
                || line.contains(" WARN ")
                || line.contains("no longer the leader"))
        .limit(MAX_LOG_LINES)
        .forEach(System.err::println);
    List<ProcessStats> used =
        IntStream.range(0, after.size()).mapToObj(i -> after.get(i).since(before.get(i))).toList();
    return new ScaleResult(
        tasks,
        tasks / TASKS_PER_NODE,
        seconds,
        revision(leader) - revision,
        used.getFirst(),
        used.get(1).cpuSeconds() + used.get(2).cpuSeconds(),
        used.getLast().cpuSeconds(),
        latencies[latencies.length / 2],
        latencies[latencies.length - 1]);
  }

  private SkepdProcess leader() {
    return managers.stream().filter(manager -> manager.info().leader()).findFirst().orElseThrow();
  }

  private void measureFailover() {
    SkepdProcess leader = leader();
    SkepdProcess other = managers.get(managers.indexOf(leader) == 0 ? 1 : 0);
    // Exclude class loading from the measurement.
    skep(other, "service", "update", "-d", "--label-add", "a=before", "small0");
    long changes = nodes.taskChanges();
    long start = System.nanoTime();
    leader.kill();
    BooleanSupplier hasNetworks = nodes.expectNetworks();
    await(
        "a write succeeds",
        () -> run(other, "service", "update", "-d", "--label-add", "a=b", "small0").succeeded());
    double writeSeconds = (System.nanoTime() - start) / 1e9;
    System.err.printf("first write after %.1f s%n", writeSeconds);
    await("all nodes have their networks again", hasNetworks);
    double syncSeconds = (System.nanoTime() - start) / 1e9;
    Wait.until(OBSERVATION, () -> nodes.taskChanges() > changes);
    System.out.printf(
        "leader killed: next write after %.1f s, all nodes in sync after %.1f s, %,d tasks started"
            + " or stopped, %,d tasks running%n",
        writeSeconds, syncSeconds, nodes.taskChanges() - changes, other.runningTasks());
    MeasurementLog.recordTime("failover: " + tasks + " tasks, next write", writeSeconds * 1e9);
  }

  private static long revision(SkepdProcess manager) {
    return Objects.requireNonNull(manager.info().cluster()).revision();
  }

  /** Returns the resource usage of the leader, the followers and this process, in that order. */
  private List<ProcessStats> processStats(SkepdProcess leader) throws IOException {
    List<ProcessStats> results = new ArrayList<>();
    results.add(ProcessStats.of(leader.pid()));
    for (SkepdProcess manager : managers) {
      if (manager != leader) {
        results.add(ProcessStats.of(manager.pid()));
      }
    }
    results.add(ProcessStats.of(ProcessHandle.current().pid()));
    return results;
  }

  private void createServices(SkepdProcess manager)
      throws InterruptedException, ExecutionException {
    try (ExecutorService users = Executors.newFixedThreadPool(4)) {
      List<Future<?>> created = new ArrayList<>();
      for (int i = 0; i < tasks / TASKS_PER_SERVICE; i++) {
        int number = i;
        created.add(users.submit(() -> createLarge(manager, number)));
      }
      for (Future<?> service : created) {
        service.get();
      }
    }
  }

  private void createLarge(SkepdProcess manager, int number) {
    String name = "s" + number;
    String options = "";
    if (FAILOVER) {
      String subnet = "10.%d.%d.0/21".formatted(1 + number / 32, number % 32 * 8);
      skep(manager, "network", "create", "--subnet", subnet, name);
      int pools = Math.max(1, tasks / TASKS_PER_NODE / SimulatedFleet.POOL_SIZE);
      options = " --network %s --constraint engine.labels.pool==%d".formatted(name, number % pools);
    }
    create(manager, name + options, TASKS_PER_SERVICE);
  }

  private void create(SkepdProcess manager, String nameAndOptions, int replicas) {
    String command = "service create -d -q --replicas %d --name %s web:1";
    skep(manager, command.formatted(replicas, nameAndOptions).split(" "));
  }

  /**
   * Makes small changes until all tasks are running, and returns their latencies in milliseconds,
   * in ascending order.
   */
  private double[] measureChangeLatencies(SkepdProcess manager) throws InterruptedException {
    List<Double> millis = new ArrayList<>();
    long end = System.nanoTime() + TIMEOUT.toNanos();
    long lastProgress = System.nanoTime();
    while (millis.isEmpty() || nodes.running() < tasks) {
      if (System.nanoTime() > end) {
        throw new IllegalStateException(
            "timed out with " + nodes.running() + " tasks running: " + manager.log());
      }
      long startNanos = System.nanoTime();
      create(manager, "small" + millis.size(), 0);
      millis.add((System.nanoTime() - startNanos) / 1e6);
      if (System.nanoTime() - lastProgress > PROGRESS_INTERVAL.toNanos()) {
        lastProgress = System.nanoTime();
        System.err.printf("%,d tasks running%n", nodes.running());
      }
      Thread.sleep(PROBE_MILLIS);
    }
    return millis.stream().mapToDouble(Double::doubleValue).sorted().toArray();
  }

  private static void await(String description, BooleanSupplier condition) {
    if (!Wait.until(TIMEOUT, condition)) {
      throw new IllegalStateException("timed out waiting until " + description);
    }
  }

  @Override
  public void close() {
    nodes.close();
    for (SkepdProcess manager : managers) {
      manager.close();
    }
    Command.of("rm", "-r", directory.toString()).run().orThrow();
  }
}
