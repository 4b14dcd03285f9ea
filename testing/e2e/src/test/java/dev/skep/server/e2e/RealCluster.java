package dev.skep.server.e2e;

import dev.skep.agent.runtime.ImageStore.DiskUsage;
import dev.skep.server.InProcessCli;
import dev.skep.server.SkepdCommand;
import dev.skep.server.UnixSocketHttp;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.HostProcess;
import dev.skep.testbed.Registry;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessSpec;
import dev.skep.testbed.process.Wait;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * A cluster on a test bed with one manager per host, and helpers for running CLI commands against
 * it.
 */
public final class RealCluster implements AutoCloseable {
  /**
   * Default timeout for polling a condition. It is long enough for a heavily loaded machine, so a
   * timeout indicates a real failure.
   */
  static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final int LOG_LINES = 60;

  /** The default number of missed heartbeats after which a node is marked as down. */
  static final int DEFAULT_MISSED_HEARTBEATS = 3;

  static final int LENIENT_MISSED_HEARTBEATS = 300;

  private final TestBed bed;

  private RealCluster(TestBed bed) {
    this.bed = bed;
  }

  /** Starts the hosts and forms a cluster in which every host is a ready manager. */
  static RealCluster start(Path directory, int hosts, Engines engines) {
    RealCluster cluster =
        new RealCluster(
            TestBed.builder(directory).hosts(hosts).engines(engines).registry(true).start());
    try {
      cluster.form();
    } catch (RuntimeException | AssertionError e) {
      cluster.close();
      throw e;
    }
    return cluster;
  }

  /** Forms a cluster on an existing test bed, in which every host is a ready manager. */
  public static RealCluster on(TestBed bed) {
    RealCluster cluster = new RealCluster(bed);
    cluster.form();
    return cluster;
  }

  /** Wraps a test bed on which no daemon runs yet. Closing the result closes the test bed. */
  static RealCluster uninitialized(TestBed bed) {
    return new RealCluster(bed);
  }

  private void form() {
    form(bed.hosts());
  }

  /** Forms a cluster in which the given hosts are ready managers. The others run no daemon. */
  void form(List<Host> hosts) {
    hosts.forEach(host -> launchDaemon(host));
    hosts.forEach(this::awaitDaemon);
    Host first = hosts.getFirst();
    skep(first, "swarm", "init").orThrow();
    String joinInstructions = skep(first, "swarm", "join-token", "manager").orThrow().stdout();
    String[] command =
        joinInstructions.substring(joinInstructions.indexOf("swarm join")).strip().split(" ");
    for (Host host : hosts.subList(1, hosts.size())) {
      join(host, command);
    }
    // A manager that has not caught up rejects the query and does not count toward the quorum yet.
    await(
        "every manager to report every host as ready",
        () -> hosts.stream().allMatch(host -> countNodes(host, "Ready") == hosts.size()));
  }

  /**
   * Joins a host to the cluster. On a busy machine, the command can time out while the join
   * continues in the background.
   */
  static void join(Host host, String... command) {
    ExecResult joined = skep(host, command);
    if (!joined.stderr().contains("will continue in the background")) {
      joined.orThrow();
    }
  }

  /**
   * Sets the number of missed heartbeats after which a host is marked as down. Heartbeats are sent
   * once per second. Use a high value in tests where no host may be marked as down, however busy
   * the machine is.
   */
  void setMissedHeartbeats(int number) throws IOException {
    setMissedHeartbeats(host(1), number);
  }

  void setMissedHeartbeats(Host manager, int number) throws IOException {
    Path manifest =
        Files.writeString(
            host(1).directory().resolve("cluster.yml"),
            """
            apiVersion: skep.dev/v1
            kind: Cluster
            metadata: {name: default}
            spec: {missedHeartbeats: %d}
            """
                .formatted(number));
    skep(manager, "apply", "-f", manifest.toString()).orThrow();
  }

  /**
   * Enables ufw on a host and opens only the ports of Docker Swarm. The host gets its own copy of
   * the ufw configuration.
   */
  static void enableUfw(Host host) {
    Prerequisites.ensureForNetworks();
    String script =
        """
        cp -a /etc/ufw %1$s; mount --bind %1$s /etc/ufw
        ufw allow 2377,7946/tcp; ufw allow 4789,7946/udp; ufw logging off; ufw --force enable
        """;
    host.exec("sh", "-ec", script.formatted(host.directory().resolve("ufw"))).orThrow();
  }

  /**
   * Removes all stacks and services, restores the default heartbeat limit, and waits until every
   * node is empty and accepts tasks.
   */
  void reset() throws IOException {
    Host manager = host(1);
    await("all nodes to be ready", () -> countNodes(manager, "Ready") == bed.hosts().size());
    setMissedHeartbeats(DEFAULT_MISSED_HEARTBEATS);
    await("all stacks to be removed", () -> removeAll(manager, "stack", "{{.Name}}"));
    // Routes that outlive the Ingress would use the public ACME server and proxy image.
    deleteIngress();
    await("all services to be removed", () -> removeAll(manager, "service", "{{.ID}}"));
    await(
        "all containers to stop",
        () ->
            bed.hosts().stream()
                .allMatch(host ->
                    host.docker("ps", "--quiet", "--filter=label=com.docker.swarm.service.name")
                        .orThrow()
                        .stdout()
                        .isBlank()));
    await(
        "all nodes to accept tasks",
        () -> !skep(manager, "node", "ls", "-o", "json").orThrow().stdout().contains("flapping"));
  }

  /** Deletes the Ingress, if there is one, because it keeps the proxy running. */
  void deleteIngress() throws IOException {
    Path file =
        Files.writeString(
            host(1).directory().resolve("ingress.yml"),
            "{apiVersion: skep.dev/v1, kind: Ingress, metadata: {name: default}}");
    skep(host(1), "delete", "-f", file.toString()).orThrow();
  }

  /** Requests the removal of all objects of a kind, and returns true if there were none. */
  private static boolean removeAll(Host manager, String kind, String format) {
    ExecResult listed = skep(manager, kind, "ls", "--format", format);
    listed.stdout().lines().forEach(name -> skep(manager, kind, "rm", name));
    return listed.succeeded() && listed.stdout().isBlank();
  }

  public Host host(int number) {
    return bed.host(number);
  }

  /** Returns the test bed, which provides the hosts and their shared registry. */
  public TestBed bed() {
    return bed;
  }

  public String image(String name) {
    return bed.images().reference(name);
  }

  public void startDaemon(Host host, String... flags) {
    launchDaemon(host, flags);
    awaitDaemon(host);
  }

  /** Kills all daemons, and then starts them again. */
  void restartDaemons() {
    bed.hosts().forEach(host -> daemon(host).kill());
    startDaemons();
  }

  /** Starts the daemons of all hosts together, because none is ready without a quorum. */
  void startDaemons() {
    bed.hosts().forEach(host -> launchDaemon(host));
    bed.hosts().forEach(this::awaitDaemon);
  }

  static void launchDaemon(Host host, String... flags) {
    launchDaemon(host, List.of(), flags);
  }

  static void launchDaemon(Host host, List<String> jvmOptions, String... flags) {
    List<String> command = new ArrayList<>(SkepdCommand.commandLine());
    command.addAll(
        List.of(
            "--data-dir",
            host.directory().resolve("skep").toString(),
            "--socket",
            socket(host).toString(),
            "--engine",
            "unix://" + host.dockerSocket()));
    // The hosts share this machine's disk. If that is nearly full, it must not affect the tests.
    if (DiskUsage.of(host.directory())
        .filter(disk -> Math.max(disk.percent(), disk.inodesPercent()) > 80)
        .isPresent()) {
      command.addAll(List.of("--disk-limit", "0"));
    }
    command.addAll(List.of(flags));
    ProcessSpec spec = ProcessSpec.of("skepd", command);
    host.start(
        jvmOptions.isEmpty() ? spec : spec.env("JDK_JAVA_OPTIONS", String.join(" ", jvmOptions)));
  }

  private void awaitDaemon(Host host) {
    HostProcess daemon = daemon(host);
    await(
        "skepd on " + host.name(),
        () -> {
          if (!daemon.isAlive()) {
            throw new AssertionError("skepd exited:\n" + daemon.logTail(LOG_LINES));
          }
          return isResponding(host);
        });
  }

  static boolean isResponding(Host host) {
    return Files.exists(socket(host)) && skep(host, "info").succeeded();
  }

  public HostProcess daemon(Host host) {
    return host.process("skepd").orElseThrow();
  }

  /**
   * Writes registry credentials to the docker CLI configuration of a host. {@code docker login}
   * cannot be used, because it requires the registry to use TLS.
   *
   * @return the configuration file
   */
  static Path login(Host host, String registry) throws IOException {
    Path client = Files.createDirectories(host.directory().resolve("docker-cli"));
    return Files.writeString(
        client.resolve("config.json"),
        "{\"auths\": {\"%s\": {\"auth\": \"%s\"}}}".formatted(registry, encodedLogin()));
  }

  /**
   * Returns the credentials of the test bed's registry, encoded as in the docker CLI configuration.
   */
  static String encodedLogin() {
    String login = Registry.USER + ":" + Registry.PASSWORD;
    return Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8));
  }

  /** Runs the skep CLI against a host's daemon. */
  static ExecResult skep(Host host, String... arguments) {
    return skep(host, Map.of(), arguments);
  }

  /** Runs the skep CLI with additional environment variables, which manifests can refer to. */
  static ExecResult skep(Host host, Map<String, String> environment, String... arguments) {
    Map<String, String> variables = new HashMap<>(environment);
    variables.put("SKEP_SOCKET", socket(host).toString());
    return new InProcessCli(Path.of(""), variables).run(arguments);
  }

  /** Runs the skep CLI with the given standard input. */
  static ExecResult skepWithInput(String input, Host host, String... arguments) {
    return new InProcessCli(Path.of(""), Map.of("SKEP_SOCKET", socket(host).toString()))
        .run(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)), arguments);
  }

  public static Path socket(Host host) {
    return host.runDirectory().resolve("skep.sock");
  }

  /** Returns the number of lines in the output of {@code node ls} that contain the given word. */
  public static long countNodes(Host manager, String word) {
    return skep(manager, "node", "ls").stdout().lines().filter(line -> line.contains(word)).count();
  }

  /** Returns the leader, as reported by the given host. */
  Host leader(Host manager) {
    String row =
        skep(manager, "node", "ls")
            .orThrow()
            .stdout()
            .lines()
            .filter(line -> line.contains("Leader"))
            .findFirst()
            .orElseThrow();
    return bed.hosts().stream().filter(host -> row.contains(host.name())).findFirst().orElseThrow();
  }

  Host otherThan(Host... excluded) {
    return bed.hosts().stream()
        .filter(host -> !List.of(excluded).contains(host))
        .findFirst()
        .orElseThrow();
  }

  /** Returns the IDs of a service's running containers on a host, as reported by its engine. */
  static List<String> containers(Host host, String service) {
    return host.docker(
            "ps",
            "--quiet",
            "--no-trunc",
            "--filter",
            "label=com.docker.swarm.service.name=" + service)
        .orThrow()
        .stdout()
        .lines()
        .sorted()
        .toList();
  }

  /**
   * Returns the history of a service's cluster-wide running container count, with one value for
   * each container start or exit since the given time. The counts are derived from engine events
   * (each engine retains the last 256), so they include short-lived states that polling would miss.
   *
   * @param initialCount the number of containers that were running at the start
   */
  List<Integer> runningCountsSince(Instant begin, String service, int initialCount) {
    String[] events = {
      "events",
      "--since=" + begin,
      "--until=" + Instant.now(),
      "--filter=label=com.docker.swarm.service.name=" + service,
      "--filter=event=start",
      "--filter=event=die",
      "--format={{.TimeNano}} {{.Action}}"
    };
    AtomicInteger running = new AtomicInteger(initialCount);
    return bed.hosts().stream()
        .flatMap(host -> host.docker(events).orThrow().stdout().lines())
        .sorted()
        .map(event -> running.addAndGet(event.endsWith("start") ? 1 : -1))
        .toList();
  }

  public void await(String description, BooleanSupplier condition) {
    await(description, TIMEOUT, condition);
  }

  void await(String description, Duration timeout, BooleanSupplier condition) {
    if (!Wait.until(timeout, condition)) {
      StringBuilder logs = new StringBuilder();
      for (Host host : bed.hosts()) {
        host.process("skepd")
            .ifPresent(daemon ->
                logs.append("\n── skepd on ")
                    .append(host.name())
                    .append('\n')
                    .append(daemon.logTail(LOG_LINES)));
      }
      throw new AssertionError(
          "timed out after " + timeout.toSeconds() + " s waiting for " + description + logs);
    }
  }

  @Override
  public void close() {
    bed.close();
  }

  /** Returns the number of bytes that a daemon has received on data connections. */
  public static double receivedDataBytes(Host host) throws IOException {
    return UnixSocketHttp.get(socket(host), "/metrics")
        .lines()
        .filter(line -> line.startsWith("skep_data_received_bytes_total"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }
}
