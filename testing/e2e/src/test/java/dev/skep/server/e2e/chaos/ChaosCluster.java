package dev.skep.server.e2e.chaos;

import dev.skep.server.InProcessCli;
import dev.skep.server.e2e.RealCluster;
import dev.skep.server.e2e.SimulatedSystemd;
import dev.skep.server.e2e.chaos.Operation.Resource;
import dev.skep.testbed.Host;
import dev.skep.testbed.HostProcess;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.ProcessSpec;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpResponseExpectation;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Three managers and a worker that run a built distribution on a test bed, and the ways to reach
 * them from outside: the distribution's CLI, the REST API, and the engines' sockets.
 */
final class ChaosCluster implements AutoCloseable {
  /** The number of hosts. The last one is the worker. */
  static final int HOSTS = 4;

  /** The size of the disk that holds the data of a host's engine and daemon. */
  static final int DISK_MEBIBYTES = 1500;

  /** The limit of each wait. Only a real failure exceeds it, however busy the machine is. */
  static final Duration TIMEOUT = Duration.ofMinutes(4);

  /** The exit code of a command that could not be started or did not exit. */
  private static final int NO_RESULT = -1;

  private static final Duration API_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(2);
  private static final int MAX_NOTED_LINES = 6;

  /** More than a host receives between two polls without a transfer. */
  private static final int BULK_BYTES = 200_000;

  private final TestBed bed;
  private final Recorder recorder;
  private final Path tools;
  private final Map<String, String> systemd;
  private final Map<Host, Path> installed = new ConcurrentHashMap<>();
  private final Map<String, Lock> locks = new ConcurrentHashMap<>();
  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private final HttpClientAgent api =
      vertx.createHttpClient(new HttpClientOptions().setKeepAlive(false));

  /** The distribution of the CLI, and of each host when its daemon first starts. */
  private volatile Path distribution;

  /** Whether each CLI has {@code apply --detach}. The previous release does not wait anyway. */
  private final Map<String, Boolean> hasDetachOption = new ConcurrentHashMap<>();

  /** Takes over a test bed on which no daemon runs yet. */
  ChaosCluster(TestBed bed, Path distribution, Recorder recorder) {
    this.bed = bed;
    this.distribution = distribution;
    this.recorder = recorder;
    this.tools = bed.directory().resolve("tools");
    this.systemd = SimulatedSystemd.install(bed);
  }

  /** Starts the daemons, and waits until every host has joined. */
  void form() {
    hosts().parallelStream().forEach(Host::moveEngineToDisk);
    hosts().forEach(this::mountLocalDirectory);
    hosts().parallelStream().forEach(this::startDaemon);
    Host first = bed.host(1);
    skep(first, "swarm", "init").orThrow();
    for (Host host : otherThan(first)) {
      boolean manager = managers().contains(host);
      String role = manager ? "manager" : "worker";
      String token = skep(first, "swarm", "join-token", "--quiet", role).orThrow().text();
      // On a busy machine, the command can time out while the join continues.
      skep(host, "swarm", "join", "--token", token, first.address() + ":2377");
      await(
          host + " to join",
          () ->
              manager
                  ? get(host, "/status").filter(ChaosCluster::hasQuorum).isPresent()
                  : get(first, "/nodes/" + host.name()).isPresent());
    }
  }

  static boolean hasQuorum(JsonNode status) {
    return status.path("quorum").path("available").asBoolean();
  }

  TestBed bed() {
    return bed;
  }

  Vertx vertx() {
    return vertx;
  }

  List<Host> hosts() {
    return bed.hosts();
  }

  List<Host> managers() {
    return hosts().subList(0, HOSTS - 1);
  }

  List<Host> otherThan(Host host) {
    return hosts().stream().filter(other -> !other.equals(host)).toList();
  }

  /** Returns the host with the given name, or the first host if the name is empty. */
  Host hostOrFirst(String name) {
    return name.isEmpty() ? bed.host(1) : bed.host(name);
  }

  /** Returns the leader, or the first host if there is none. */
  Host leader() {
    return hostOrFirst(
        getFromAny("/status")
            .map(status -> status.path("quorum").path("leader").asString(""))
            .orElse(""));
  }

  String floatingAddress() {
    return bed.spareAddress(1);
  }

  /** Returns a host that has the floating address, or the first host if there is none. */
  Host addressHolder() {
    return bed.holders(floatingAddress()).stream().findFirst().orElse(bed.host(1));
  }

  /** Waits until the resources of a host are free, and holds them while an operation runs. */
  void withResources(Set<Resource> resources, Host host, Runnable operation) {
    // The common order prevents deadlocks.
    List<Lock> held =
        resources.stream()
            .sorted()
            .map(
                resource -> locks.computeIfAbsent(resource.key(host), _ -> new ReentrantLock(true)))
            .toList();
    held.forEach(Lock::lock);
    try {
      if (resources.contains(Resource.DAEMON)) {
        // The operation would start the daemon again, and hide that it had exited.
        requireDaemon(host);
      }
      operation.run();
    } finally {
      held.forEach(Lock::unlock);
    }
  }

  HostProcess daemon(Host host) {
    return host.process("skepd").orElseThrow();
  }

  /** Starts skepd as its systemd unit does, and waits until it accepts requests. */
  void startDaemon(Host host) {
    List<String> command =
        List.of(
            installed.computeIfAbsent(host, _ -> distribution).resolve("bin/skepd").toString(),
            "--data-dir=" + host.disk().resolve("skep"),
            "--socket=" + RealCluster.socket(host),
            "--engine=unix://" + host.dockerSocket());
    HostProcess daemon =
        host.start(new ProcessSpec("skepd", command, systemd, Path.of("skepd.log")));
    await("skepd on " + host, () -> !daemon.isAlive() || get(host, "/info").isPresent());
    requireDaemon(host);
  }

  /** Restarts a host's daemon from another distribution, as {@code systemctl restart} does. */
  void install(Host host, Path release) {
    SimulatedSystemd.stopDaemon(host, "restart");
    installed.put(host, release);
    startDaemon(host);
  }

  void installCli(Path release) {
    distribution = release;
  }

  /** Fails the run if the host's daemon has exited, which no fault may cause indirectly. */
  void requireDaemon(Host host) {
    HostProcess daemon = daemon(host);
    if (!daemon.isAlive()) {
      throw new AssertionError("skepd on %s exited:%n%s".formatted(host, daemon.logTail(20)));
    }
  }

  /** Boots a host. Its /run directory is empty, which is how the agent detects the boot. */
  void boot(Host host) {
    host.boot();
    mountLocalDirectory(host);
    startDaemon(host);
  }

  /** Returns a path at which each host has its own directory, which survives a reboot. */
  Path localDirectory() {
    return bed.directory().resolve("local");
  }

  private void mountLocalDirectory(Host host) {
    String script = "mkdir -p \"$0\" \"$1\" && mount --bind \"$0\" \"$1\"";
    String source = host.disk().resolve("local").toString();
    host.exec("sh", "-c", script, source, localDirectory().toString()).orThrow();
  }

  /** Runs the distribution's CLI against a host's daemon and engine. */
  ExecResult skep(Host host, String... arguments) {
    return orNoResult(() -> cli(host, arguments).run(TIMEOUT));
  }

  /** Runs the CLI with the given standard input. */
  ExecResult skepWithInput(String input, Host host, String... arguments) {
    return orNoResult(() -> cli(host, arguments).withInput(input).run(TIMEOUT));
  }

  private Command cli(Host host, String... arguments) {
    String skep = distribution.resolve("bin/skep").toString();
    boolean detaches =
        hasDetachOption.computeIfAbsent(
            skep, _ -> Command.of(skep, "apply", "--help").run().stdout().contains("--detach"));
    return Command.of(List.of(skep), detaches ? InProcessCli.detached(arguments) : arguments)
        .withEnvironment(
            Map.of(
                "SKEP_SOCKET", RealCluster.socket(host).toString(),
                "DOCKER_HOST", "unix://" + host.dockerSocket(),
                "HOME", tools.toString()));
  }

  /** Runs the CLI against a manager that has a quorum, if there is one. */
  ExecResult skep(String... arguments) {
    return skep(availableManager(), arguments);
  }

  /** Returns a manager that has a quorum, or the first host if there is none. */
  Host availableManager() {
    return managers().stream()
        .filter(host -> get(host, "/nodes").isPresent())
        .findFirst()
        .orElse(bed.host(1));
  }

  /** Runs the CLI like {@link #skep(String...)}, and adds the end of its output to the timeline. */
  ExecResult operate(String... arguments) {
    return note(skep(arguments), arguments);
  }

  /**
   * Runs the CLI against a host's daemon, and adds the end of its output to the timeline.
   *
   * @param meanwhile receives the command's process as soon as it has started
   */
  ExecResult operate(Host host, List<String> arguments, Consumer<Process> meanwhile) {
    String[] command = arguments.toArray(String[]::new);
    return note(orNoResult(() -> cli(host, command).run(TIMEOUT, meanwhile)), command);
  }

  private ExecResult note(ExecResult result, String... arguments) {
    List<String> lines = (result.stdout() + result.stderr()).lines().toList();
    recorder.note(
        "skep %s: exit code %d\n%s"
            .formatted(
                String.join(" ", arguments),
                result.exitCode(),
                String.join(
                    "\n",
                    lines.subList(Math.max(0, lines.size() - MAX_NOTED_LINES), lines.size()))));
    return result;
  }

  /** Repeats a command until it succeeds, for example after the quorum has returned. */
  void operateUntilAccepted(String... arguments) {
    await(
        "'skep %s' to succeed".formatted(String.join(" ", arguments)),
        () -> operate(arguments).succeeded() || retryLater());
  }

  /** Removes a stack. The command can take effect although it fails. */
  void removeStack(String stack) {
    await(
        "the stack to be removed",
        () ->
            operate("stack", "rm", stack).succeeded()
                || getFromAny("/services")
                    .map(JsonNode::toString)
                    .filter(services -> !services.contains(stack))
                    .isPresent()
                || retryLater());
  }

  /** Returns the names of a daemon's threads that are not in its network and mount namespaces. */
  List<String> threadsInOtherNamespaces(Host host) {
    String script =
        """
        cd /proc/$0 || exit
        for kind in net mnt; do
          find task/*/ns/$kind ! -lname "$(readlink ns/$kind | tr '[]' '??')" -printf '%h/../comm\\n'
        done | xargs -r cat | grep -v '^skep-namespace$'
        """;
    String pid = Long.toString(daemon(host).pid());
    return Command.of("sh", "-c", script, pid).run().stdout().lines().toList();
  }

  /**
   * Returns the files in a directory of a host's layer store, or none if its daemon does not run.
   *
   * @param directory {@code uploads} for unfinished layers, or {@code blobs}
   */
  List<File> layerFiles(Host host, String directory) {
    // The disk is mounted only inside the host.
    String store = "/proc/%d/root%s/skep/images".formatted(daemon(host).pid(), host.disk());
    File[] files = new File(store, directory).listFiles();
    return files == null ? List.of() : List.of(files);
  }

  /** Returns a condition that holds if a host has received bulk data since its previous check. */
  BooleanSupplier receivesBulkData(Host host) {
    AtomicLong previous = new AtomicLong(-1);
    return () -> {
      long now = receivedBytes(host);
      long before = previous.getAndSet(now);
      return before >= 0 && now - before > BULK_BYTES;
    };
  }

  /** Returns the counter of a host's network interface, or -1 if its daemon does not run. */
  private long receivedBytes(Host host) {
    try {
      return Files.readAllLines(Path.of("/proc/%d/net/dev".formatted(daemon(host).pid()))).stream()
          .map(line -> line.strip().split("[: ]+"))
          .filter(fields -> fields[0].equals("eth0"))
          .mapToLong(fields -> Long.parseLong(fields[1]))
          .findFirst()
          .orElse(-1);
    } catch (IOException _) {
      return -1;
    }
  }

  /** Delays the next attempt of an expensive condition, and returns false. */
  static boolean retryLater() {
    sleep(RETRY_DELAY);
    return false;
  }

  /** Runs the Docker CLI against a host's own engine, which may be down. */
  static ExecResult docker(Host host, String... arguments) {
    return orNoResult(() -> host.docker(arguments));
  }

  /** Runs a command on a host, which may be down. */
  static ExecResult exec(Host host, String... command) {
    return orNoResult(() -> host.exec(command));
  }

  private static ExecResult orNoResult(Supplier<ExecResult> command) {
    try {
      return command.get();
    } catch (TestBedException e) {
      return new ExecResult(List.of(), NO_RESULT, "", String.valueOf(e.getMessage()));
    }
  }

  /** Returns a resource of a daemon's REST API, or empty if the request fails or times out. */
  Optional<JsonNode> get(Host host, String path) {
    RequestOptions options =
        new RequestOptions()
            .setServer(SocketAddress.domainSocketAddress(RealCluster.socket(host).toString()))
            .setHost("localhost")
            .setPort(80)
            .setURI("/skep/v1" + path)
            .setTimeout(API_TIMEOUT.toMillis());
    return api.request(options)
        .compose(request ->
            request
                .send()
                .expecting(HttpResponseExpectation.SC_OK)
                .compose(HttpClientResponse::body))
        .map(body -> Optional.of(JsonMapper.shared().readTree(body.toString())))
        .otherwise(Optional.empty())
        .await();
  }

  /** Returns a resource from the first manager that provides it. */
  Optional<JsonNode> getFromAny(String path) {
    return managers().stream().flatMap(host -> get(host, path).stream()).findFirst();
  }

  /** Returns the time at which each expiring stack ends, or empty if the manager has no quorum. */
  Optional<Map<String, Instant>> expiringStacks(Host manager) {
    return get(manager, "/stacks?fresh=true")
        .map(stacks ->
            stacks
                .valueStream()
                .filter(stack -> stack.path("expiresAt").isString())
                .collect(
                    Collectors.toMap(
                        stack -> stack.path("name").asString(),
                        stack -> Instant.parse(stack.path("expiresAt").asString()))));
  }

  static void await(String description, BooleanSupplier condition) {
    if (!Wait.until(TIMEOUT, condition)) {
      throw new AssertionError(
          "timed out after %d s waiting for %s".formatted(TIMEOUT.toSeconds(), description));
    }
  }

  /** Lets time pass, for the duration of a fault or between two samples. */
  static void sleep(Duration duration) {
    try {
      Thread.sleep(duration);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TestBedException("interrupted", e);
    }
  }

  /** Writes a file, and creates its parent directories. */
  static Path write(Path file, String content) {
    try {
      Files.createDirectories(file.resolveSibling(""));
      return Files.writeString(file, content);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    vertx.close().await();
    bed.close();
  }
}
