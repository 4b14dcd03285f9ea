package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.dashboard.DashboardScenario;
import dev.skep.testbed.Host;
import dev.skep.testbed.Images;
import dev.skep.testbed.image.Image;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the core features on three managers with three real engines. The tests run in order on a
 * shared cluster, because starting three hosts for each test would be too slow.
 */
@TestMethodOrder(OrderAnnotation.class)
class ThreeHostsIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(3);

  @TempDir static Path files;

  private static RealCluster cluster() {
    return CLUSTER.get();
  }

  private static Path stack(String name, String text) throws IOException {
    return Files.writeString(files.resolve(name + ".yml"), text);
  }

  private static Path web(int replicas) throws IOException {
    return stack(
        "app",
        """
        services:
          web:
            image: %s
            environment: [GREETING=hello]
            configs:
              - source: motd
                target: /etc/motd
            secrets: [token]
            deploy:
              replicas: %d
              restart_policy: {delay: 1s}
              update_config: {monitor: 1s}
        configs:
          motd: {file: ./motd}
        secrets:
          token: {file: ./token}
        """
            .formatted(cluster().image("skep/web:1"), replicas));
  }

  private static ExecResult apply(Host host, Path file, String... extraArguments) {
    String[] arguments = new String[5 + extraArguments.length];
    System.arraycopy(
        new String[] {"apply", "-f", file.toString(), "--stack", "app"}, 0, arguments, 0, 5);
    System.arraycopy(extraArguments, 0, arguments, 5, extraArguments.length);
    return skep(host, arguments);
  }

  private static int runningOn(Host host) {
    return containers(host, "app_web").size();
  }

  @Test
  @Order(1)
  void spreadsSixReplicasEvenlyAcrossThreeEngines() throws IOException {
    Files.writeString(files.resolve("motd"), "welcome\n");
    Files.writeString(files.resolve("token"), "hunter2");

    ExecResult applied = apply(cluster().host(1), web(6), "--wait").orThrow();

    assertThat(applied.stdout()).contains("app_web");
    for (int i = 1; i <= 3; i++) {
      assertThat(containers(cluster().host(i), "app_web")).hasSize(2);
    }
    assertThat(skep(cluster().host(2), "service", "ls").orThrow().stdout())
        .as("any manager can serve the request")
        .contains("app_web")
        .contains("6/6");
  }

  @Test
  @Order(2)
  void mountsSecretsAndConfigsWithoutLeakingSecret() {
    Host host = cluster().host(1);
    String container = containers(host, "app_web").getFirst();
    assertThat(host.docker("exec", container, "cat", "/run/secrets/token").orThrow().stdout())
        .isEqualTo("hunter2");
    assertThat(host.docker("exec", container, "cat", "/etc/motd").orThrow().stdout())
        .isEqualTo("welcome\n");
    assertThat(cluster().daemon(host).logTail(1_000)).doesNotContain("hunter2");
    assertThat(host.docker("inspect", container).orThrow().stdout()).doesNotContain("hunter2");
  }

  @Test
  @Order(3)
  void reapplyingSameManifestChangesNothing() throws IOException {
    List<String> before = containers(cluster().host(1), "app_web");
    ExecResult again = apply(cluster().host(1), web(6)).orThrow();
    assertThat(again.stdout()).doesNotContain("Creating").doesNotContain("Updating");
    assertThat(containers(cluster().host(1), "app_web")).isEqualTo(before);
  }

  @Test
  @Order(4)
  void containersKeepRunningAcrossDaemonRestart() throws IOException {
    Host host = cluster().otherThan(cluster().leader(cluster().host(1)));
    cluster().setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    List<String> before = containers(host, "app_web");
    String startedAt = startTimes(host, before);

    cluster().daemon(host).kill();
    cluster().startDaemon(host);
    cluster().await("all nodes to be ready", () -> countNodes(cluster().host(1), "Ready") == 3);

    // A lower limit applies from a node's next heartbeat, so restore it before waiting for the
    // service. Otherwise, the next test could kill a node that still has a long lease.
    cluster().setMissedHeartbeats(RealCluster.DEFAULT_MISSED_HEARTBEATS);
    // On a busy machine, the restarted manager may not have found the leader yet.
    cluster()
        .await(
            "the service to converge",
            () -> skep(host, "service", "scale", "app_web=6").succeeded());
    assertThat(containers(host, "app_web")).isEqualTo(before);
    assertThat(startTimes(host, before)).isEqualTo(startedAt);
  }

  private static String startTimes(Host host, List<String> containers) {
    String[] arguments = new String[3 + containers.size()];
    arguments[0] = "inspect";
    arguments[1] = "--format";
    arguments[2] = "{{.State.StartedAt}} {{.RestartCount}}";
    for (int i = 0; i < containers.size(); i++) {
      arguments[3 + i] = containers.get(i);
    }
    return host.docker(arguments).orThrow().stdout();
  }

  @Test
  @Order(5)
  void marksFailedHostDownAndReschedulesItsReplicas() {
    Host leader = cluster().leader(cluster().host(1));
    Host lost = cluster().otherThan(leader);
    Host third = cluster().otherThan(leader, lost);

    cluster().daemon(lost).kill();
    lost.cutLink();

    cluster().await("6 replicas on two hosts", () -> runningOn(leader) + runningOn(third) == 6);
    cluster().await("the host to be down", () -> countNodes(leader, "Down") == 1);
    lost.healLink();
    cluster().startDaemon(lost);
    cluster().await("the lost host to be ready", () -> countNodes(leader, "Ready") == 3);
    cluster().await("its stale containers to be removed", () -> runningOn(lost) == 0);
    assertThat(runningOn(leader) + runningOn(third)).isEqualTo(6);
  }

  @Test
  @Order(6)
  void replacesFailedLeaderAndReschedulesItsTasks() throws IOException {
    Host leader = cluster().leader(cluster().host(1));
    Host survivor = cluster().otherThan(leader);
    Host third = cluster().otherThan(leader, survivor);
    assertThat(runningOn(leader))
        .as("tasks on the leader that will need to be replaced")
        .isPositive();
    Path sevenReplicas = web(7);

    leader.killHard();
    Duration failoverTime =
        time(() ->
            cluster()
                .await("an apply to succeed", () -> apply(survivor, sevenReplicas).succeeded()));
    Duration normalTime = time(() -> apply(survivor, sevenReplicas).orThrow());

    System.out.printf(
        "apply succeeded %d ms after the leader was powered off; the same command normally takes %d"
            + " ms%n",
        failoverTime.toMillis(), normalTime.toMillis());
    cluster().await("7 replicas on two hosts", () -> runningOn(survivor) + runningOn(third) == 7);

    leader.boot();
    cluster().startDaemon(leader);
    cluster().await("all nodes to be ready", () -> countNodes(survivor, "Ready") == 3);
    cluster().await("duplicate tasks to stop", () -> runningOn(leader) == 0 && total() == 7);
  }

  private static Duration time(Runnable step) {
    long begin = System.nanoTime();
    step.run();
    return Duration.ofNanos(System.nanoTime() - begin);
  }

  @Test
  @Order(7)
  void rejectsChangesWithoutQuorumAndRecoversAutomatically() throws IOException {
    Host one =
        IntStream.rangeClosed(1, 3)
            .mapToObj(cluster()::host)
            .max(Comparator.comparingInt(ThreeHostsIT::runningOn))
            .orElseThrow();
    Host second = cluster().otherThan(one);
    Host third = cluster().otherThan(one, second);
    cluster().daemon(second).kill();
    cluster().daemon(third).kill();
    int runningHere = runningOn(one);

    ExecResult rejected = apply(one, web(2));

    assertThat(rejected.exitCode()).isNotZero();
    assertThat(rejected.stderr()).doesNotContain("Exception");
    assertThat(runningOn(one)).as("containers keep running").isEqualTo(runningHere);

    cluster().startDaemon(second);
    cluster().startDaemon(third);
    Path threeReplicas = web(3);
    cluster().await("an apply to succeed", () -> apply(one, threeReplicas).succeeded());
  }

  @Test
  @Order(8)
  void invalidManifestReportsPositionAndChangesNothing() throws IOException {
    Path bad =
        stack(
            "bad",
            """
            services:
              ok:
                image: x
              web:
                image: y
                replicaz: 3
            """);
    ExecResult rejected = skep(cluster().host(1), "apply", "-f", bad.toString(), "--stack", "bad");
    assertThat(rejected.exitCode()).isEqualTo(1);
    assertThat(rejected.stderr()).contains("bad.yml:6:5").contains("replicaz");
    assertThat(skep(cluster().host(1), "stack", "ls").stdout()).doesNotContain("bad");
  }

  @Test
  @Order(9)
  void unschedulableTaskReportsReason() throws IOException {
    Path unschedulable =
        stack(
            "nowhere",
            """
            services:
              db:
                image: %s
                deploy:
                  placement:
                    constraints: [node.labels.disk == ssd]
            """
                .formatted(cluster().image("skep/pause:1")));
    Host host = cluster().host(1);
    skep(host, "apply", "-f", unschedulable.toString(), "--stack", "nowhere").orThrow();
    cluster()
        .await(
            "the pending reason",
            () ->
                skep(host, "service", "ps", "--no-trunc", "nowhere_db")
                    .stdout()
                    .contains("scheduling constraints not satisfied on 3 nodes"));

    skep(host, "node", "update", "--label-add", "disk=ssd", cluster().host(2).name()).orThrow();
    cluster()
        .await(
            "the task to run on the labeled host",
            () -> containers(cluster().host(2), "nowhere_db").size() == 1);
    skep(host, "stack", "rm", "nowhere").orThrow();
    cluster()
        .await(
            "the container to stop", () -> containers(cluster().host(2), "nowhere_db").isEmpty());
  }

  @Test
  @Order(10)
  void drainMovesAllTasksOffNode() {
    Host drained = cluster().host(2);
    Host manager = cluster().host(1);
    cluster().await("three replicas", () -> total() == 3);
    skep(manager, "node", "update", "--availability", "drain", drained.name()).orThrow();
    cluster().await("the drained host to be empty", () -> runningOn(drained) == 0 && total() == 3);
    skep(manager, "node", "update", "--availability", "active", drained.name()).orThrow();
    skep(manager, "stack", "rm", "app").orThrow();
    cluster().await("all containers to stop", () -> total() == 0);
  }

  private static Path rolling(String command) throws IOException {
    return stack(
        "roll",
        """
        services:
          app:
            image: %s
            command: %s
            deploy:
              replicas: 4
              update_config: {parallelism: 2, monitor: 2s, failure_action: rollback}
              rollback_config: {parallelism: 0, monitor: 2s}
        """
            .formatted(cluster().image("skep/pause:1"), command));
  }

  @Test
  @Order(11)
  void failedUpdateRollsBackAutomaticallyAndFailsWaitingClient() throws IOException {
    Host host = cluster().host(1);
    skep(host, "apply", "-f", rolling("[]").toString(), "--stack", "roll", "--wait").orThrow();

    Path broken = rolling("[/no/such/program]");
    ExecResult failed = skep(host, "apply", "-f", broken.toString(), "--stack", "roll", "--wait");

    assertThat(failed.exitCode()).isNotZero();
    assertThat(failed.stdout() + failed.stderr()).contains("update rolled back due to failure");
    cluster()
        .await(
            "the rollback",
            () ->
                skep(host, "service", "inspect", "--pretty", "roll_app")
                    .stdout()
                    .contains("rollback completed"));
    assertThat(skep(host, "service", "ls").orThrow().stdout()).contains("4/4");
    skep(host, "stack", "rm", "roll").orThrow();
  }

  @Test
  @Order(12)
  void managerBecomesReachableSoonAfterPartitionHeals() {
    Host leader = cluster().leader(cluster().host(1));
    Host disconnected = cluster().otherThan(leader);
    disconnected.cutLink();
    cluster().await("one manager to be unreachable", () -> countNodes(leader, "Unreachable") == 1);
    disconnected.healLink();
    // By default, a leader retries an unreachable follower only once per minute.
    cluster()
        .await(
            "the manager to be reachable again",
            Duration.ofSeconds(40),
            () -> countNodes(leader, "Reachable") == 2);
  }

  /**
   * No engine has logged in to the registry. The cluster stores the credentials with the service.
   */
  @Test
  @Order(13)
  void privateImageStartsOnAllNodesEvenAfterAllManagersRestart() throws IOException {
    Host host = cluster().host(1);
    Images images = cluster().bed().images();
    images.publish(
        List.of(Image.of("team/shut:1", "skep-pause"), Image.of("team/shut:2", "skep-pause")));
    String registry = cluster().bed().registry().orElseThrow().startPrivate();
    String image = "services: {app: {image: '%s/team/shut:1', deploy: {mode: global}}}";
    Path file = stack("shut", image.formatted(registry));
    Path login = RealCluster.login(host, registry);
    host.docker(
            RealCluster.socket(host),
            "stack",
            "deploy",
            "--with-registry-auth",
            "-c",
            file.toString(),
            "shut")
        .orThrow();
    Files.delete(login);
    awaitImageOnAll("shut_app", registry + "/team/shut:1");

    cluster().restartDaemons();
    String next = registry + "/team/shut:2";
    cluster()
        .await(
            "an update to succeed",
            () -> skep(host, "service", "update", "-d", "--image", next, "shut_app").succeeded());
    awaitImageOnAll("shut_app", next);
    skep(host, "stack", "rm", "shut").orThrow();
  }

  private static void awaitImageOnAll(String service, String image) {
    String[] command = {
      "ps", "--format={{.Image}}", "--filter=label=com.docker.swarm.service.name=" + service
    };
    cluster()
        .await(
            image + " on all hosts",
            () ->
                cluster().bed().hosts().stream()
                    .allMatch(host -> host.docker(command).stdout().startsWith(image)));
  }

  @Test
  @Order(14)
  void dashboardShowsClusterAndSurvivesManagerFailure() throws Exception {
    Host follower = cluster().otherThan(cluster().leader(cluster().host(1)));
    try (DashboardScenario scenario = new DashboardScenario(cluster(), follower, files)) {
      scenario.run();
    }
    skep(follower, "stack", "rm", DashboardScenario.STACK).orThrow();
  }

  @Test
  @Order(15)
  void clonedManagerIsDetectedAndStaysInactive() throws Exception {
    Host leader = cluster().leader(cluster().host(1));
    Host original = cluster().otherThan(leader);
    Host copy = cluster().otherThan(leader, original);
    cluster().daemon(copy).kill();
    Path data = copy.directory().resolve("skep");
    Files.move(data, copy.directory().resolve("skep.own"));
    String source = original.directory().resolve("skep").toString();
    assertThat(new ProcessBuilder("cp", "-a", source, data.toString()).start().waitFor()).isZero();

    cluster().startDaemon(copy);

    assertThat(skep(copy, "info").orThrow().stdout()).contains("so this host is a clone");
    cluster()
        .await(
            "the overwritten manager to be unreachable",
            () -> countNodes(leader, "Unreachable") == 1);
    assertThat(countNodes(leader, "Reachable"))
        .as("the original manager is still reachable")
        .isEqualTo(1);
    skep(copy, "swarm", "leave", "--force").orThrow();
    ExecResult rejected =
        skep(
            copy,
            "swarm",
            "join",
            "--token",
            skep(leader, "swarm", "join-token", "-q", "manager").orThrow().stdout().strip(),
            "--advertise-addr",
            original.address(),
            leader.address());
    assertThat(rejected.stderr())
        .startsWith("Error: " + original.address() + ":2377 is already the address of manager");
  }

  private static int total() {
    return runningOn(cluster().host(1))
        + runningOn(cluster().host(2))
        + runningOn(cluster().host(3));
  }
}
