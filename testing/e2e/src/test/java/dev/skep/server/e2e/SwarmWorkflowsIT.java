package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.UnixSocketHttp;
import dev.skep.testbed.Host;
import dev.skep.testbed.HostProcess;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.ProcessSpec;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests common Swarm mode workflows on three hosts: scaling up and down, draining and reactivating
 * nodes, placement by label, rolling updates, failed updates and rollbacks. The tests run in order
 * on a shared cluster, as in {@link ThreeHostsIT}.
 */
@TestMethodOrder(OrderAnnotation.class)
class SwarmWorkflowsIT {
  private static final JsonMapper JSON = new JsonMapper();

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.shared();

  /**
   * A missed-heartbeat limit that is low enough to detect a failed host quickly, and high enough
   * that the other hosts are not marked as down while they take over its tasks.
   */
  private static final int MISSED_HEARTBEAT_LIMIT = 10;

  @TempDir static Path files;

  /**
   * Raises the missed-heartbeat limit, because no host should be marked as down before the last
   * test.
   */
  @BeforeAll
  static void tolerateSlowHeartbeats() throws IOException {
    cluster().setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
  }

  private static RealCluster cluster() {
    return CLUSTER.get();
  }

  /** Returns the host that the tests send their CLI commands to. */
  private static Host managerHost() {
    return cluster().host(1);
  }

  private static ExecResult runSkep(String... arguments) {
    return skep(managerHost(), arguments).orThrow();
  }

  /** Returns the number of running containers of a service on each host. */
  private static List<Integer> containersPerHost(String service) {
    return IntStream.rangeClosed(1, 3)
        .mapToObj(number -> containers(cluster().host(number), service).size())
        .toList();
  }

  private static void awaitContainersPerHost(String service, Integer... expected) {
    cluster()
        .await(
            service + " to be distributed as " + List.of(expected),
            () -> containersPerHost(service).equals(List.of(expected)));
  }

  private static List<String> running(String service) {
    List<String> all = new ArrayList<>();
    IntStream.rangeClosed(1, 3)
        .forEach(number -> all.addAll(containers(cluster().host(number), service)));
    return all;
  }

  /** Returns all tasks of a service from the CLI's JSON output. */
  private static List<JsonNode> tasks(String service) {
    JsonNode all = JSON.readTree(runSkep("service", "ps", "-o", "json", service).stdout());
    return StreamSupport.stream(all.spliterator(), false).toList();
  }

  private static List<JsonNode> tasks(String service, String desired) {
    return tasks(service).stream()
        .filter(task -> task.path("desired").asString().equals(desired))
        .toList();
  }

  private static Set<Integer> slots(String service) {
    return tasks(service, "running").stream()
        .map(task -> task.path("slot").asInt())
        .collect(Collectors.toSet());
  }

  /**
   * Returns the given timestamp field of each task, in ascending order. The timestamps are commit
   * times.
   */
  private static List<Instant> times(List<JsonNode> tasks, String field) {
    return tasks.stream().map(task -> Instant.parse(task.path(field).asString())).sorted().toList();
  }

  private static String pretty(String service) {
    return runSkep("service", "inspect", "--pretty", service).stdout();
  }

  private static void awaitText(String description, String text, String... command) {
    cluster().await(description, () -> skep(managerHost(), command).stdout().contains(text));
  }

  @Test
  void oldClientIsAcceptedExactlyWhereTheEngineAcceptsIt() {
    for (Host host : cluster().bed().hosts()) {
      cluster()
          .await(
              host + " to load the cluster state",
              () ->
                  !oldClient(host, RealCluster.socket(host), "service ls")
                      .stderr()
                      .contains("still loading"));
      boolean accepted = oldClient(host, host.dockerSocket(), "ps").succeeded();
      for (String command : List.of("ps", "service ls", "network ls")) {
        ExecResult result = oldClient(host, RealCluster.socket(host), command);
        assertThat(result.succeeded()).as(result.toString()).isEqualTo(accepted);
        assertThat(result.stderr().contains("version 1.41 is too old")).isNotEqualTo(accepted);
      }
    }
  }

  private static ExecResult oldClient(Host host, Path socket, String command) {
    return host.exec(
        "sh",
        "-c",
        "DOCKER_API_VERSION=1.41 docker --host unix://%s %s".formatted(socket, command));
  }

  @Test
  @Order(1)
  void scalingSpreadsTasksEvenlyAndRemovesNewestFirst() {
    String pause = cluster().image("skep/pause:1");
    runSkep("service", "create", "-d", "--name", "web", "--replicas", "2", pause);
    cluster().await("2 tasks", () -> running("web").size() == 2);
    List<String> first = running("web");

    runSkep("service", "scale", "-d", "web=3");
    awaitContainersPerHost("web", 1, 1, 1);
    assertThat(running("web")).as("the new task is placed on the empty host").containsAll(first);

    runSkep("service", "scale", "-d", "web=9");
    awaitContainersPerHost("web", 3, 3, 3);

    runSkep("service", "scale", "-d", "web=2");
    cluster().await("2 tasks", () -> running("web").size() == 2);
    assertThat(slots("web")).containsExactlyInAnyOrder(1, 2);
    assertThat(running("web")).hasSameElementsAs(first);
  }

  @Test
  @Order(2)
  void drainedNodeReceivesOnlyNewTasksAfterReactivation() {
    Host drained = cluster().host(2);
    runSkep("service", "scale", "-d", "web=6");
    awaitContainersPerHost("web", 2, 2, 2);

    runSkep("node", "update", "--availability", "drain", drained.name());
    cluster()
        .await(
            "the drained node's tasks to run elsewhere",
            () -> containers(drained, "web").isEmpty() && running("web").size() == 6);
    assertThat(countNodes(managerHost(), "Ready"))
        .as("the drained node remains a manager")
        .isEqualTo(3);
    runSkep("service", "scale", "-d", "web=7");
    cluster().await("7 tasks", () -> running("web").size() == 7);
    assertThat(containers(drained, "web")).isEmpty();

    List<String> before = running("web");
    runSkep("node", "update", "--availability", "active", drained.name());
    runSkep("service", "scale", "-d", "web=10");
    cluster().await("10 tasks", () -> running("web").size() == 10);
    assertThat(containers(drained, "web"))
        .as("all new tasks are placed on the reactivated node")
        .hasSize(3);
    assertThat(running("web")).as("existing tasks are not moved back").containsAll(before);
    runSkep("service", "rm", "web");
  }

  @Test
  @Order(3)
  void reschedulesConstrainedTasksWhenLabelMovesToAnotherNode() {
    Host labeled = cluster().host(3);
    runSkep(
        "service",
        "create",
        "-d",
        "--name",
        "room",
        "--replicas",
        "2",
        "--constraint",
        "node.labels.ROOM == N1",
        cluster().image("skep/pause:1"));
    awaitText(
        "the pending reason",
        "scheduling constraints not satisfied on 3 nodes",
        "service",
        "ps",
        "--no-trunc",
        "room");

    runSkep("node", "update", "--label-add", "ROOM=N1", labeled.name());
    awaitContainersPerHost("room", 0, 0, 2);

    runSkep("node", "update", "--force", "--label-rm", "ROOM", labeled.name());
    runSkep("node", "update", "--label-add", "ROOM=N1", cluster().host(2).name());
    awaitContainersPerHost("room", 0, 2, 0);
    awaitText(
        "the eviction reason",
        "assigned node no longer meets constraints",
        "service",
        "ps",
        "--no-trunc",
        "room");
    runSkep("service", "rm", "room");
  }

  @Test
  @Order(4)
  void rollingUpdateRespectsParallelismAndKeepsTaskHistory() {
    runSkep(
        "service",
        "create",
        "-d",
        "--name=roll",
        "--replicas=15",
        "--update-parallelism=5",
        "--update-monitor=500ms",
        "--rollback-parallelism=5",
        "--rollback-monitor=500ms",
        cluster().image("skep/pause:1"));
    awaitContainersPerHost("roll", 5, 5, 5);
    List<String> old = running("roll");
    Instant begin = Instant.now();

    runSkep("service", "update", "-d", "--env-add=COLOUR=blue", "--update-delay=1s", "roll");
    awaitText(
        "the update to complete", "update completed", "service", "inspect", "--pretty", "roll");

    assertThat(cluster().runningCountsSince(begin, "roll", 15))
        .as("running containers after each container exit and start")
        .hasSize(30)
        .allMatch(count -> count >= 10);
    assertThat(running("roll")).hasSize(15).doesNotContainAnyElementsOf(old);
    List<JsonNode> tasks = tasks("roll", "running");
    assertThat(tasks).hasSize(15);
    assertThat(tasks.stream().map(task -> task.path("slot").asInt())).doesNotHaveDuplicates();
    List<Instant> createdTimes = times(tasks, "createdAt");
    List<Instant> runningTimes = times(tasks, "since");
    for (int i = 5; i < 15; i++) {
      assertThat(createdTimes.get(i))
          .as(
              "with 5 slots being updated, the next slot waits until one of them has run for the"
                  + " update delay")
          .isAfterOrEqualTo(runningTimes.get(i - 5).plusSeconds(1));
    }
    assertThat(tasks("roll", "shutdown")).as("the task history").hasSize(15);
    String table = runSkep("service", "ps", "roll").stdout();
    assertThat(table.lines().filter(line -> line.contains(" \\_ roll."))).hasSize(15);
  }

  @Test
  @Order(5)
  void pausesFailedUpdateAndRevertsItOnManualRollback() {
    List<String> before = running("roll");
    ExecResult failed =
        skep(
            managerHost(),
            "service",
            "update",
            "--image",
            cluster().image("skep/fail:1"),
            "--update-parallelism=1",
            "--update-delay=1m",
            "--update-failure-action=pause",
            "roll");

    assertThat(failed.exitCode()).isNotZero();
    assertThat(failed.stdout() + failed.stderr())
        .contains("update paused due to failure or early termination of task");
    assertThat(running("roll").stream().filter(before::contains))
        .as("the first failure is detected before the next slot is updated")
        .hasSize(14);

    assertThat(runSkep("service", "rollback", "roll").stdout())
        .contains("rollback: manually requested rollback")
        .contains("overall progress: rolling back update: ")
        .contains("verify: Service converged");
    awaitText("the rollback", "rollback completed", "service", "inspect", "--pretty", "roll");
    assertThat(pretty("roll")).contains("pause:1");
    cluster().await("15 tasks", () -> running("roll").size() == 15);
    assertThat(tasks("roll", "shutdown"))
        .as("the failed task reports its error")
        .anySatisfy(
            task -> assertThat(task.path("error").asString()).isEqualTo("task: non-zero exit (3)"));
    runSkep("service", "rm", "roll");
  }

  @Test
  @Order(5)
  void updateToMissingTagRollsBackWithoutTouchingContainers() {
    String image = cluster().image("skep/pause:1");
    runSkep("service", "create", "-d", "--name=typo", "--replicas=2", image);
    cluster()
        .await(
            "both tasks to be reported as running",
            () ->
                tasks("typo").stream()
                        .filter(task -> task.path("state").asString().equals("running"))
                        .count()
                    == 2);
    List<String> before = running("typo");

    ExecResult failed =
        skep(managerHost(), "service", "update", "--image", image + "-typo", "typo");

    assertThat(failed.exitCode()).isNotZero();
    assertThat(failed.stderr())
        .contains("update rolled back due to failure to pull the image on node node-")
        .containsPattern("failed to pull .*1-typo: .*(unknown|not found)");
    assertThat(running("typo")).hasSize(2).isEqualTo(before);
    assertThat(tasks("typo"))
        .hasSize(2)
        .allMatch(task -> task.path("desired").asString().equals("running"));
    runSkep("service", "rm", "typo");
  }

  @Test
  @Order(6)
  void tasksStartOnceDependenciesAreHealthyOrCompleted() throws IOException {
    Path manifest =
        Files.writeString(
            files.resolve("gate.yml"),
            """
            services:
              db:
                image: %1$s
                healthcheck:
                  test: [CMD-SHELL, test -e /ready]
                  interval: 300ms
                  start_period: 60s
              migrate:
                image: %2$s
                deploy: {restart_policy: {condition: on-failure}}
              web:
                image: %1$s
                depends_on:
                  db: {condition: service_healthy}
                  migrate: {condition: service_completed_successfully}
                deploy: {replicas: 3}
            """
                .formatted(cluster().image("skep/web:1"), cluster().image("skep/job:1")));
    runSkep("apply", "-f", manifest.toString(), "--stack", "gate");

    awaitText(
        "the pending reason",
        "waiting for service gate_db to become healthy (0/1 tasks healthy)\"",
        "service",
        "ps",
        "--no-trunc",
        "gate_web");
    cluster()
        .await(
            "the waiting tasks to be prepared",
            () ->
                tasks("gate_web").stream()
                        .filter(task -> task.path("state").asString().equals("ready"))
                        .count()
                    == 3);
    assertThat(running("gate_web")).isEmpty();

    cluster().await("the database to run", () -> running("gate_db").size() == 1);
    Host databaseHost =
        IntStream.rangeClosed(1, 3)
            .mapToObj(cluster()::host)
            .filter(host -> !containers(host, "gate_db").isEmpty())
            .findFirst()
            .orElseThrow();
    databaseHost
        .docker("exec", containers(databaseHost, "gate_db").getFirst(), "touch", "/ready")
        .orThrow();

    awaitContainersPerHost("gate_web", 1, 1, 1);
    assertThat(runSkep("service", "ps", "gate_web").stdout()).doesNotContain("waiting for");
    runSkep("stack", "rm", "gate");
    cluster().await("all containers to stop", () -> running("gate_web").isEmpty());
  }

  /** Any Swarm API client can control the cluster through any manager. */
  @Test
  @Order(7)
  void unmodifiedDockerCliManagesCluster() throws IOException {
    assertThat(docker("node", "ls").stdout()).contains("node-1", "node-3", "Leader");
    docker("network", "create", "--driver", "overlay", "front");
    docker(
        "service",
        "create",
        "--no-resolve-image",
        "--name=dock",
        "--replicas=3",
        "--network=front",
        cluster().image("skep/pause:1"));
    assertThat(containersPerHost("dock")).containsExactly(1, 1, 1);
    assertThat(runSkep("service", "ls").stdout()).contains("dock");
    docker("service", "update", "--detach", "--env-add=A=1", "--limit-memory=64M", "dock");
    awaitText("the update", "update completed", "service", "inspect", "--pretty", "dock");
    assertThat(docker("service", "ps", "--filter=desired-state=running", "dock").stdout())
        .contains("dock.1", "dock.2", "dock.3");
    String container = containers(cluster().host(2), "dock").getFirst();
    assertThat(docker("inspect", "--format={{.Config.Env}}", container).stdout())
        .as("requests that do not concern the cluster are forwarded to the engine")
        .contains("A=1");
    docker("service", "rm", "dock");
    docker("network", "rm", "front");

    Path stack =
        Files.writeString(
            files.resolve("docker.yml"),
            """
            version: "3.8"
            services:
              web: {image: '%s', configs: [greeting]}
            configs: {greeting: {file: ./docker.yml}}
            """
                .formatted(cluster().image("skep/pause:1")));
    docker("stack", "deploy", "--resolve-image=never", "--compose-file=" + stack, "docks");
    cluster().await("the stack to run", () -> running("docks_web").size() == 1);
    assertThat(docker("stack", "ls").stdout()).contains("docks");
    docker("stack", "rm", "docks");
    assertThat(docker("config", "ls", "--quiet").stdout()).isBlank();
  }

  /** Runs the docker CLI against the second host, which is not necessarily the leader. */
  private static ExecResult docker(String... arguments) {
    Host host = cluster().host(2);
    return host.docker(RealCluster.socket(host), arguments).orThrow();
  }

  /**
   * Each engine stores the logs of its local tasks, and any manager can return the logs of all of
   * them.
   */
  @Test
  @Order(8)
  void anyManagerReturnsLogsFromAllNodes() {
    docker(
        "service",
        "create",
        "--detach",
        "--no-resolve-image",
        "--name=talk",
        "--replicas=2",
        "--replicas-max-per-node=1",
        cluster().image("skep/pause:1"),
        "sh",
        "-c",
        "echo hello; exec skep-pause");
    Host host = cluster().host(2);
    ProcessSpec command =
        ProcessSpec.of(
            "follower",
            "docker",
            "--host=unix://" + RealCluster.socket(host),
            "service",
            "logs",
            "--follow",
            "talk");
    for (var variable : host.dockerCliEnvironment().entrySet()) {
      command = command.env(variable.getKey(), variable.getValue());
    }
    HostProcess follower = host.start(command);
    awaitLines(follower, 2);
    runSkep("service", "scale", "-d", "talk=3");
    awaitLines(follower, 3);
    follower.terminate();
    assertThat(follower.logTail(3)).contains("talk.1.", "talk.2.", "talk.3.");

    assertThat(runSkep("logs", "talk").stdout().lines().sorted())
        .satisfiesExactly(
            line -> assertThat(line).startsWith("talk.1@node-").endsWith(" | hello"),
            line -> assertThat(line).startsWith("talk.2@node-").endsWith(" | hello"),
            line -> assertThat(line).startsWith("talk.3@node-").endsWith(" | hello"));
    runSkep("service", "rm", "talk");
  }

  private static void awaitLines(HostProcess follower, int number) {
    cluster()
        .await(
            number + " log lines",
            () ->
                follower.logTail(number + 1).lines().filter(it -> it.endsWith("hello")).count()
                    == number);
  }

  /** Commands are sent to the first host, while the container can be on any host. */
  @Test
  @Order(8)
  void containersAreReachableFromAnyManager() throws IOException {
    runSkep("service", "create", "--name=shell", "--replicas=3", cluster().image("skep/web:1"));
    for (JsonNode task : tasks("shell", "running")) {
      String slot = "shell." + task.path("slot").asInt();
      assertThat(runSkep("exec", slot, "--", "hostname").stdout().strip())
          .isEqualTo(task.path("containerId").asString().substring(0, 12));
      ExecResult counted =
          RealCluster.skepWithInput(
              "one two three", managerHost(), "exec", "-i", slot, "sh", "-c", WORD_COUNT_SCRIPT);
      assertThat(counted.exitCode()).isEqualTo(3);
      assertThat(counted.stdout().strip()).isEqualTo("3");
      assertThat(counted.stderr().strip()).isEqualTo("counted");

      assertCopiesFiles(slot, cluster().bed().host(task.path("node").asString()));
    }
    assertPortForwardingWorks(tasks("shell", "running"));
    assertEveryNodeReportsTaskUsage("shell");
    assertThat(skep(managerHost(), "exec", "shell.1", "nothing-like-that").exitCode())
        .isIn(126, 127);
    assertThat(skep(managerHost(), "exec", "shell.9", "true").stderr())
        .contains("shell.9 has no running task");
    runSkep("service", "rm", "shell");
  }

  private static void assertCopiesFiles(String task, Host host) throws IOException {
    Path file = Files.writeString(files.resolve("note"), task.repeat(1 << 20));
    double before = RealCluster.receivedDataBytes(host);

    runSkep("cp", file.toString(), task + ":/tmp/kept");
    runSkep("cp", task + ":/tmp/kept", files.resolve("back").toString());

    assertThat(Files.mismatch(file, files.resolve("back"))).isEqualTo(-1);
    if (!host.equals(managerHost())) {
      assertThat(RealCluster.receivedDataBytes(host)).isGreaterThan(before + Files.size(file));
    }
    assertThat(skep(managerHost(), "cp", file.toString(), task + ":/missing/kept").stderr())
        .contains("/missing");
  }

  /** Returns the CPU, memory and other resource usage of all nodes, as reported by the managers. */
  private static JsonNode usage() {
    return JSON.readTree(runSkep("top", "-o", "json").stdout());
  }

  private static void assertEveryNodeReportsTaskUsage(String service) throws IOException {
    List<String> running =
        tasks(service, "running").stream().map(task -> task.path("id").asString()).toList();
    cluster()
        .await(
            "the memory usage of all tasks",
            () -> usage().path("nodes").findValuesAsString("task").containsAll(running));
    assertThat(usage().path("missing")).isEmpty();
    assertThat(runSkep("top", "--once").stdout())
        .contains(cluster().bed().hosts().stream().map(Host::name).toList());
    for (JsonNode task : tasks(service, "running")) {
      Host host = cluster().bed().host(task.path("node").asString());
      assertThat(UnixSocketHttp.get(RealCluster.socket(host), "/metrics"))
          .contains(
              "skep_container_memory_bytes{service=\"%s\",slot=\"%d\"}"
                  .formatted(service, task.path("slot").asInt()));
    }
  }

  private static void assertPortForwardingWorks(List<JsonNode> tasks) throws IOException {
    for (JsonNode task : tasks) {
      int port = ReservedPorts.reserve();
      String slot = "shell." + task.path("slot").asInt();
      Thread forwarding =
          Thread.startVirtualThread(() -> skep(managerHost(), "port-forward", slot, port + ":80"));
      try {
        awaitResponse(port);
      } finally {
        forwarding.interrupt();
      }
    }
  }

  /**
   * Waits for any non-empty response, which is sufficient because no other process listens on the
   * port.
   */
  private static void awaitResponse(int port) {
    cluster()
        .await(
            "a response on port " + port,
            () -> {
              try (InputStream page = URI.create("http://127.0.0.1:" + port).toURL().openStream()) {
                return page.readAllBytes().length > 0;
              } catch (IOException e) {
                return false;
              }
            });
  }

  private static final String WORD_COUNT_SCRIPT = "wc -w; echo counted >&2; exit 3";

  @Test
  @Order(9)
  void globalServiceRunsOneTaskOnEachAvailableNode() throws IOException {
    cluster().setMissedHeartbeats(MISSED_HEARTBEAT_LIMIT);
    runSkep(
        "service",
        "create",
        "-d",
        "--name",
        "each",
        "--mode",
        "global",
        cluster().image("skep/pause:1"));
    awaitContainersPerHost("each", 1, 1, 1);
    awaitText("all three tasks to run", "3/3", "service", "ls");
    Host lost = cluster().otherThan(cluster().leader(managerHost()), managerHost());
    List<String> kept = containers(lost, "each");

    cluster().daemon(lost).kill();
    lost.cutLink();
    cluster().await("the lost host to be down", () -> countNodes(managerHost(), "Down") == 1);
    awaitText("the lost host's task not to count", "2/2", "service", "ls");

    cluster()
        .await(
            "the lost host to be listed as missing from the usage report",
            () ->
                usage().path("missing").findValuesAsString("name").equals(List.of(lost.name()))
                    && usage().path("nodes").size() == 2);
    assertThat(runSkep("top", "--once").stdout()).contains(lost.name());

    lost.healLink();
    cluster().startDaemon(lost);
    awaitText("the task on the recovered host", "3/3", "service", "ls");
    assertThat(containers(lost, "each")).isEqualTo(kept);
    assertThat(tasks("each", "running")).hasSize(3);
    assertThat(tasks("each", "shutdown")).isEmpty();

    runSkep("node", "update", "--availability", "drain", lost.name());
    cluster().await("the drained host to be empty", () -> containers(lost, "each").isEmpty());
    cluster().await("2 containers to remain", () -> running("each").size() == 2);
    runSkep("node", "update", "--availability", "active", lost.name());
    awaitContainersPerHost("each", 1, 1, 1);
    runSkep("service", "rm", "each");
  }
}
