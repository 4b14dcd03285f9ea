package dev.skep.server.daemon;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.skep.api.http.SwarmInit;
import dev.skep.api.http.SwarmJoin;
import dev.skep.cli.client.DaemonException;
import dev.skep.server.CommandLine;
import dev.skep.server.ca.SwarmJoinToken;
import dev.skep.server.session.HostPort;
import dev.skep.testbed.process.Command;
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
 * The whole control plane under load: three managers as processes, and nodes without engines that
 * speak the real protocol. Services of 1,000 tasks are created as users do it; it ends when the
 * managers have committed of every task that it runs. Nodes get 200 tasks each, so that figures of
 * different sizes can be compared.
 */
public final class ScaleBenchmark implements AutoCloseable {
  private static final int TASKS_OF_NODE = 200;
  private static final int TASKS_OF_SERVICE = 1_000;
  private static final Duration PATIENCE = Duration.ofMinutes(30);
  private static final long PROBE_MILLIS = 250;
  private static final Duration PROGRESS_EVERY = Duration.ofSeconds(20);

  /** Lines of the managers' logs that are shown; in a good run there are none. */
  private static final int COMPLAINTS = 20;

  /** Swarm's period; the nodes share their processors with the managers here. */
  private static final String SETTINGS =
      """
      apiVersion: skep.dev/v1
      kind: Cluster
      metadata: {name: default}
      spec: {heartbeatPeriod: 5s}
      """;

  private final Path folder;
  private final List<SkepdProcess> managers = new ArrayList<>();
  private final Fleet nodes = new Fleet();
  private final int tasks;

  private ScaleBenchmark(Path folder, int tasks) {
    this.folder = folder;
    this.tasks = tasks;
  }

  /**
   * Prints a line for each size, and how the figures grow from one to the next.
   *
   * @param arguments the program that starts a manager, then numbers of tasks, all of them
   *     multiples of 1,000
   */
  public static void main(String[] arguments) throws Exception {
    // Or each node would say that it has a session.
    if (LoggerFactory.getLogger("dev.skep") instanceof Logger logger) {
      logger.setLevel(Level.WARN);
    }
    Path all = Files.createTempDirectory("skep-scale");
    // Also when somebody loses patience.
    Runtime.getRuntime().addShutdownHook(new Thread(() -> leaveNothing(all)));
    System.out.println(ScaleFigures.HEAD);
    List<ScaleFigures> found = new ArrayList<>();
    for (String size : Arrays.asList(arguments).subList(1, arguments.length)) {
      try (ScaleBenchmark run = new ScaleBenchmark(all.resolve(size), Integer.parseInt(size))) {
        run.begin(List.of(arguments[0]));
        found.add(run.measure());
        System.out.println(found.getLast().line());
      }
      found.getLast().log();
    }
    for (int i = 1; i < found.size(); i++) {
      System.out.println(found.get(i).growthFrom(found.get(i - 1)));
    }
  }

  private static void leaveNothing(Path folder) {
    List<ProcessHandle> children = ProcessHandle.current().children().toList();
    children.forEach(ProcessHandle::destroyForcibly);
    // They write until they are gone.
    children.forEach(child -> child.onExit().join());
    Command.of("rm", "-rf", folder.toString()).run();
  }

  private void begin(List<String> program) throws Exception {
    for (int i = 1; i <= 3; i++) {
      managers.add(SkepdProcess.launch(program, folder.resolve("m" + i)));
    }
    SkepdProcess first = managers.getFirst();
    await("the managers serve", () -> managers.stream().allMatch(SkepdProcess::serves));
    first.api.post(
        "/swarm/init",
        new SwarmInit(first.listen, "", "", false, "drain", "", 0, 0),
        SwarmInit.Done.class);
    for (SkepdProcess other : managers.subList(1, managers.size())) {
      join(other, first);
    }
    Path settings = Files.writeString(folder.resolve("cluster.yml"), SETTINGS);
    skep(first, "apply", "-f", settings.toString());
    int count = Math.max(1, tasks / TASKS_OF_NODE);
    long begin = System.nanoTime();
    nodes.join(HostPort.parse(first.listen, 0), SwarmJoinToken.parse(first.token("worker")), count);
    await("the nodes are ready", () -> first.nodesIn("ready") == count + managers.size());
    System.err.printf(
        "%,d nodes are ready after %.0f s%n", count, (System.nanoTime() - begin) / 1e9);
  }

  private static void join(SkepdProcess other, SkepdProcess first) {
    SwarmJoin request =
        new SwarmJoin(List.of(first.listen), first.token("manager"), other.listen, "", "", "drain");
    try {
      other.api.post("/swarm/join", request, SwarmJoin.Done.class);
    } catch (DaemonException e) {
      // On a busy machine it goes on after the answer.
      await("a manager joins after " + e.getMessage(), () -> other.info().controlAvailable());
    }
  }

  private void skep(SkepdProcess manager, String... words) {
    new CommandLine(folder, Map.of("SKEP_SOCKET", manager.api.socket().toString()))
        .run(words)
        .orThrow();
  }

  private ScaleFigures measure() throws Exception {
    SkepdProcess leader =
        managers.stream().filter(manager -> manager.info().leader()).findFirst().orElseThrow();
    List<ProcessFigures> before = figures(leader);
    long revision = revision(leader);
    long begin = System.nanoTime();
    createServices(leader);
    double[] small = changeUntilAllRun(leader);
    double seconds = (System.nanoTime() - begin) / 1e9;
    List<ProcessFigures> after = figures(leader);
    long running = leader.running();
    if (running != tasks) {
      throw new IllegalStateException(running + " of " + tasks + " tasks run by the state");
    }
    managers.stream()
        .flatMap(manager -> manager.log().lines())
        .filter(line ->
            line.contains(" ERROR ") || line.contains(" WARN ") || line.contains("leads no longer"))
        .limit(COMPLAINTS)
        .forEach(System.err::println);
    List<ProcessFigures> used =
        IntStream.range(0, after.size()).mapToObj(i -> after.get(i).since(before.get(i))).toList();
    return new ScaleFigures(
        tasks,
        tasks / TASKS_OF_NODE,
        seconds,
        revision(leader) - revision,
        used.getFirst(),
        used.get(1).cpuSeconds() + used.get(2).cpuSeconds(),
        used.getLast().cpuSeconds(),
        small[small.length / 2],
        small[small.length - 1]);
  }

  private static long revision(SkepdProcess manager) {
    return Objects.requireNonNull(manager.info().cluster()).revision();
  }

  /** Of the leader, the others, and this process. */
  private List<ProcessFigures> figures(SkepdProcess leader) throws IOException {
    List<ProcessFigures> found = new ArrayList<>();
    found.add(ProcessFigures.of(leader.pid()));
    for (SkepdProcess manager : managers) {
      if (manager != leader) {
        found.add(ProcessFigures.of(manager.pid()));
      }
    }
    found.add(ProcessFigures.of(ProcessHandle.current().pid()));
    return found;
  }

  private void createServices(SkepdProcess manager)
      throws InterruptedException, ExecutionException {
    try (ExecutorService users = Executors.newFixedThreadPool(4)) {
      List<Future<?>> created = new ArrayList<>();
      for (int i = 0; i < tasks / TASKS_OF_SERVICE; i++) {
        String name = "s" + i;
        created.add(users.submit(() -> create(manager, name, TASKS_OF_SERVICE)));
      }
      for (Future<?> service : created) {
        service.get();
      }
    }
  }

  private void create(SkepdProcess manager, String name, int replicas) {
    String count = String.valueOf(replicas);
    skep(manager, "service", "create", "-d", "-q", "--name", name, "--replicas", count, "web:1");
  }

  /** How long small changes take meanwhile, in milliseconds, the longest last. */
  private double[] changeUntilAllRun(SkepdProcess manager) throws InterruptedException {
    List<Double> millis = new ArrayList<>();
    long end = System.nanoTime() + PATIENCE.toNanos();
    long told = System.nanoTime();
    while (millis.isEmpty() || nodes.running() < tasks) {
      if (System.nanoTime() > end) {
        throw new IllegalStateException(nodes.running() + " tasks run: " + manager.log());
      }
      long begin = System.nanoTime();
      create(manager, "small" + millis.size(), 0);
      millis.add((System.nanoTime() - begin) / 1e6);
      if (System.nanoTime() - told > PROGRESS_EVERY.toNanos()) {
        told = System.nanoTime();
        System.err.printf("%,d tasks run%n", nodes.running());
      }
      Thread.sleep(PROBE_MILLIS);
    }
    return millis.stream().mapToDouble(Double::doubleValue).sorted().toArray();
  }

  private static void await(String what, BooleanSupplier condition) {
    if (!Wait.until(PATIENCE, condition)) {
      throw new IllegalStateException("it does not come about that " + what);
    }
  }

  @Override
  public void close() throws Exception {
    nodes.close();
    for (SkepdProcess manager : managers) {
      manager.close();
    }
    Command.of("rm", "-r", folder.toString()).run().orThrow();
  }
}
