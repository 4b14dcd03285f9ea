package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Drains, pauses and reboots a worker with a database, and the only manager with a job. */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class InterruptedWorkIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(2);

  private static final String DATABASE = "app_db";
  private static final String JOB = "app_invoices";

  @TempDir static Path files;

  private static RealCluster cluster() {
    return CLUSTER.get();
  }

  private static Host manager() {
    return cluster().host(1);
  }

  private static Host worker() {
    return cluster().host(2);
  }

  @BeforeAll
  static void deploy() throws IOException {
    skep(manager(), "node", "demote", worker().name()).orThrow();
    cluster().await("the demotion", () -> countNodes(manager(), "eachable") == 0);
    Path stack =
        Files.writeString(
            files.resolve("stack.yml"),
            """
            x-container: &container
              image: %s
              command: [sh, -c, "trap 'exit 0' TERM; until [ -e /done ]; do sleep 0.1; done"]
            services:
              db:
                <<: *container
                restart: on-failure
                volumes: ["data:/data"]
                healthcheck: {test: [CMD, "true"], interval: 10s}
                deploy: {placement: {constraints: [node.role == worker]}}
            jobs:
              invoices:
                <<: *container
                triggers: {manual: true}
                x-skep: {placement: {constraints: [node.role == manager]}}
            volumes:
              data:
            """
                .formatted(cluster().image("skep/pause:1")));
    skep(manager(), "apply", "-f", stack.toString(), "--stack", "app", "--wait").orThrow();
  }

  private static void awaitOutput(Host host, String expected, String... command) {
    cluster()
        .await(
            "'" + String.join(" ", command) + "' to print " + expected,
            () -> skep(host, command).stdout().contains(expected));
  }

  private static void awaitContainer(Host host, String service) {
    cluster().await("a container of " + service, () -> containers(host, service).size() == 1);
  }

  /** Stops skepd, then the container, and then the host, without an announcement. */
  private static void shutDown(Host host, String service) {
    cluster().daemon(host).terminate();
    cluster().daemon(host).waitFor(Duration.ofMinutes(1));
    host.docker("stop", containers(host, service).getFirst()).orThrow();
    host.killHard();
  }

  private static void boot(Host host) {
    host.boot();
    cluster().startDaemon(host);
  }

  @Test
  @Order(1)
  void drainLetsJobFinish() {
    skep(manager(), "job", "run", JOB).orThrow();
    awaitContainer(manager(), JOB);

    ExecResult drain =
        skep(manager(), "node", "update", "--availability", "drain", manager().name()).orThrow();

    assertThat(drain.stderr()).contains("task " + JOB + ".1 has not finished");
    awaitOutput(manager(), "the task can finish until", "job", "history", JOB);
    manager()
        .docker("exec", "-d", containers(manager(), JOB).getFirst(), "touch", "/done")
        .orThrow();
    awaitOutput(manager(), "succeeded", "job", "history", JOB);
    skep(manager(), "node", "update", "--availability", "active", manager().name()).orThrow();
  }

  @Test
  @Order(2)
  void pausedDatabaseIsKeptButIsNotHealthy() {
    String container = containers(worker(), DATABASE).getFirst();

    worker().docker("pause", container).orThrow();
    awaitOutput(manager(), "TaskPaused", "status");
    worker().docker("unpause", container).orThrow();

    skep(manager(), "wait", "service", DATABASE).orThrow();
    assertThat(containers(worker(), DATABASE)).containsExactly(container);
  }

  @Test
  @Order(3)
  void databaseStartsAgainAfterReboot() {
    shutDown(worker(), DATABASE);
    boot(worker());

    awaitContainer(worker(), DATABASE);
    skep(manager(), "wait", "service", DATABASE).orThrow();
  }

  @Test
  @Order(4)
  void databaseWaitsForLeaderAndJobFails() {
    skep(manager(), "job", "run", JOB).orThrow();
    awaitContainer(manager(), JOB);
    shutDown(manager(), JOB);
    shutDown(worker(), DATABASE);

    boot(worker());

    awaitOutput(worker(), "run 'skep node start-pinned'", "info");
    assertThat(skep(worker(), "status").stderr()).contains("has not restarted " + DATABASE);
    ExecResult refused = skep(worker(), "node", "start-pinned");
    assertThat(refused.exitCode()).isOne();
    assertThat(refused.stderr()).contains("--force");
    assertThat(containers(worker(), DATABASE)).isEmpty();

    skep(worker(), "node", "start-pinned", "--force").orThrow();
    awaitContainer(worker(), DATABASE);

    boot(manager());

    awaitOutput(manager(), "interrupted by a reboot of its host", "job", "history", JOB);
    assertThat(containers(manager(), JOB)).isEmpty();
    skep(manager(), "wait", "service", DATABASE).orThrow();
  }
}
