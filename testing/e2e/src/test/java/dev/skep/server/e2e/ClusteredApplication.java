package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Runs an application with three members under a writer on each host, and disrupts it. Each step
 * checks that no acknowledged write is lost, and that a member stopped only while the two others
 * had joined. The evidence comes from the engines and the application's log, not from skep.
 */
final class ClusteredApplication implements AfterTestExecutionCallback {
  private static final int MEMBERS = 3;
  private static final String TIMEOUT = "--timeout=6m";

  /** The number of new keys that show that the application serves a writer. */
  private static final int PROGRESS_KEYS = 5;

  private static final String WRITER_STACK =
      """
      name: load
      services:
        writer:
          image: %2$s
          command: [sh, -c, "exec skep-client %1$s write /ledgers/$$NODE"]
          environment: {NODE: "{{.Node.Hostname}}"}
          stop_signal: SIGKILL
          secrets: [password]
          networks: [clients]
          volumes: ["%3$s:/ledgers"]
          deploy: {mode: global}
      networks:
        clients: {external: true, name: %1$s_clients}
      secrets:
        password: {external: true, name: %1$s_password}
      """;

  /** The time in which a container was a member. {@link Instant#MAX} means not yet. */
  private record Membership(Instant joined, Instant stopped) {
    boolean includes(Instant time) {
      return joined.isBefore(time) && stopped.isAfter(time);
    }
  }

  private final RealClusterExtension cluster;
  private final String stack;
  private final ExampleImages images;
  private final Pattern joinMessage;
  private final Map<String, String> variables = new HashMap<>();

  /** Keyed by container name. The entries outlive the containers, which the nodes remove. */
  private final Map<String, Membership> memberships = new HashMap<>();

  private Path manifest = Path.of("");

  /**
   * Creates the fixture, which prints the containers' logs if a test fails.
   *
   * @param stack the name of the stack, and of the application in {@code skep-client}
   * @param joinMessage matches the log line with which a member reports that it has joined
   */
  ClusteredApplication(
      RealClusterExtension cluster, String stack, ExampleImages images, String joinMessage) {
    this.cluster = cluster;
    this.stack = stack;
    this.images = images;
    this.joinMessage = Pattern.compile(joinMessage);
  }

  /** Creates the stack's secrets, deploys a file of the repository, and starts the writers. */
  void deploy(String file) throws IOException {
    manifest = Repository.resolve(file);
    cluster.get().setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    variables.putAll(images.publish(cluster.get().bed(), Repository.PACKAGES));
    String image = variables.values().iterator().next();
    for (String secret : List.of(stack + "_password", stack + "_cookie")) {
      RealCluster.skepWithInput(
              UUID.randomUUID() + "\n", cluster.get().host(1), "secret", "create", secret, "-")
          .orThrow();
    }
    skep("apply", "--wait", TIMEOUT, "-f", manifest.toString()).orThrow();
    Path ledgers = Files.createDirectory(file("ledgers"));
    for (Host host : hosts()) {
      Files.createFile(ledgers.resolve(host.name()));
    }
    Path load = Files.writeString(file("load.yml"), WRITER_STACK.formatted(stack, image, ledgers));
    skep("apply", "--wait", TIMEOUT, "-f", load.toString()).orThrow();
    step("the deployment", 0, () -> {});
  }

  /** Replaces all members with one apply. */
  void update() throws IOException {
    String services =
        skep("stack", "services", "--format={{.Name}}", stack)
            .text()
            .lines()
            .map(name ->
                "%s: {environment: {REVISION: %s}}"
                    .formatted(name.substring(stack.length() + 1), UUID.randomUUID()))
            .collect(Collectors.joining(", ", "services: {", "}"));
    Path change = Files.writeString(file("change.yml"), services);
    step(
        "the update",
        MEMBERS,
        () ->
            skep("apply", "--wait", TIMEOUT, "-f", manifest.toString(), "-f", change.toString())
                .orThrow());
  }

  /** Drains a node, checks that a second drain is rejected, and activates the node again. */
  void drainTwoNodes(Host first) {
    drainTwoNodes(first, () -> {});
  }

  /** Like {@link #drainTwoNodes(Host)}, with a check that runs while the first node is drained. */
  void drainTwoNodes(Host first, Runnable check) {
    Host second = cluster.get().otherThan(first);
    step(
        "the drains",
        1,
        () -> {
          skep("node", "drain", TIMEOUT, first.name()).orThrow();
          for (String force : List.of("--force=false", "--force")) {
            ExecResult rejected = skep("node", "drain", force, "--timeout=20s", second.name());
            assertThat(rejected.succeeded()).isFalse();
            assertThat(rejected.stderr()).contains("--ignore-budget", first.name());
          }
          awaitWrites(second);
          check.run();
          skep("node", "update", "--availability=active", first.name()).orThrow();
        });
  }

  /** Maintains all hosts over SSH, with a command that fails if a member runs on its host. */
  void maintain() {
    variables.putAll(SshLogins.enable(cluster.get(), file("ssh")));
    String command =
        "running=$(docker ps --quiet --filter name=%s_); test -z \"$running\"".formatted(stack);
    step(
        "the maintenance",
        MEMBERS,
        () -> skep("cluster", "maintain", TIMEOUT, "--run", command).orThrow());
  }

  /** Runs an action that must stop the given number of members, and checks its effects. */
  private void step(String name, int stops, Runnable action) {
    Instant start = Instant.now();
    action.run();
    skep("wait", "stack", stack, TIMEOUT).orThrow();
    hosts().forEach(this::awaitWrites);
    assertQuorum(name, start, stops);
    List<String> writes = hosts().stream().flatMap(host -> acknowledged(host).stream()).toList();
    Set<String> lost =
        writes.stream()
            .map(write -> write.substring(write.indexOf(' ') + 1))
            .collect(Collectors.toCollection(HashSet::new));
    inClient("skep-client", stack, "read").forEach(lost::remove);
    assertThat(lost).as("the writes that were lost in " + name).isEmpty();
    System.out.printf(
        "%s took %d s: no write for %d ms, and all %d writes are stored%n",
        name,
        Duration.between(start, Instant.now()).toSeconds(),
        longestPauseMillis(writes, start),
        writes.size());
  }

  private void assertQuorum(String step, Instant start, int expectedStops) {
    for (Host host : hosts()) {
      containerNames(host, stack + "_").forEach(name -> recordMembership(host, name));
    }
    assertThat(
            memberships.values().stream()
                .map(Membership::stopped)
                .filter(time -> time.isAfter(start) && time.isBefore(Instant.MAX)))
        .as("the stops in %s, of %s", step, memberships)
        .hasSize(expectedStops)
        .allSatisfy(stop ->
            assertThat(memberships.values())
                .filteredOn(it -> it.includes(stop))
                .hasSize(MEMBERS - 1));
  }

  private void recordMembership(Host host, String container) {
    ExecResult logs = host.docker("logs", "--timestamps", container);
    ExecResult end =
        host.docker(
            "inspect", "--format={{if not .State.Running}}{{.State.FinishedAt}}{{end}}", container);
    // The node may have removed an old container in the meantime.
    if (logs.succeeded() && end.succeeded()) {
      Instant joined =
          (logs.stdout() + logs.stderr())
              .lines()
              .filter(joinMessage.asPredicate())
              .map(line -> Instant.parse(line.substring(0, line.indexOf(' '))))
              .findFirst()
              .orElse(Instant.MAX);
      memberships.put(
          container,
          new Membership(joined, end.text().isEmpty() ? Instant.MAX : Instant.parse(end.text())));
    }
  }

  private static long longestPauseMillis(List<String> writes, Instant start) {
    long[] times =
        writes.stream()
            .mapToLong(write -> Long.parseLong(write.substring(0, write.indexOf(' '))))
            .sorted()
            .toArray();
    return IntStream.range(1, times.length)
        .filter(i -> times[i] > start.toEpochMilli())
        .mapToLong(i -> times[i] - times[i - 1])
        .max()
        .orElseThrow();
  }

  private void awaitWrites(Host writer) {
    int count = acknowledged(writer).size() + PROGRESS_KEYS;
    cluster.get().await("new writes from " + writer, () -> acknowledged(writer).size() >= count);
  }

  /** Returns a writer's acknowledged writes, each as its time in milliseconds and its key. */
  private List<String> acknowledged(Host writer) {
    try {
      String writes = Files.readString(file("ledgers").resolve(writer.name()));
      // The writer may be in the middle of a line.
      return writes.substring(0, writes.lastIndexOf('\n') + 1).lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Runs a command in the writer's container on the first host, and returns its lines. */
  List<String> inClient(String... command) {
    Host host = cluster.get().host(1);
    Stream<String> exec = Stream.of("exec", containers(host, "load_writer").getFirst());
    return host.docker(Stream.concat(exec, Stream.of(command)).toArray(String[]::new))
        .text()
        .lines()
        .toList();
  }

  /** Runs the CLI with the variable of the image, and prints its output. */
  ExecResult skep(String... arguments) {
    ExecResult result = RealCluster.skep(cluster.get().host(1), variables, arguments);
    System.out.printf(
        "$ skep %s%n%s%s", String.join(" ", arguments), result.stdout(), result.stderr());
    return result;
  }

  private Path file(String name) {
    return cluster.get().host(1).directory().resolve(name);
  }

  private List<Host> hosts() {
    return cluster.get().bed().hosts();
  }

  private static List<String> containerNames(Host host, String part) {
    return host.docker("ps", "--all", "--filter=name=" + part, "--format={{.Names}}")
        .text()
        .lines()
        .toList();
  }

  @Override
  public void afterTestExecution(ExtensionContext context) {
    if (context.getExecutionException().isPresent()) {
      skep("stack", "ps", "--no-trunc", stack);
      for (Host host : hosts()) {
        for (String name : containerNames(host, "_")) {
          ExecResult logs = host.docker("logs", "--timestamps", "--tail=100", name);
          System.out.printf("── %s on %s%n%s%s", name, host, logs.stdout(), logs.stderr());
        }
      }
    }
  }
}
