package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests singleton fencing on three hosts with real Docker Engines. When a host becomes unreachable,
 * its singleton task must stop before the replacement starts, even if that host's daemon is hung or
 * dead. The tests run in order on a shared cluster.
 */
@TestMethodOrder(OrderAnnotation.class)
class FencingIT {
  /** A short lease, which keeps the lease expiry tests fast. */
  private static final Duration LEASE = Duration.ofSeconds(10);

  /** A lease that outlasts a daemon restart even on a heavily loaded machine. */
  private static final Duration LONG_LEASE = Duration.ofMinutes(5);

  private static final Duration STOP_AFTER = Duration.ofSeconds(5);

  /**
   * Timeout for replacing the singleton. Covers the lease, the time to mark the node as down, the
   * safety margin, and delays on a loaded machine.
   */
  private static final Duration REPLACEMENT_TIMEOUT = Duration.ofMinutes(2);

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(3);

  @TempDir static Path files;
  private static @Nullable Host leaderHost;

  @BeforeAll
  static void start() throws IOException {
    leaderHost = cluster().leader(cluster().host(1));
    apply(LEASE);
  }

  private static void apply(Duration lease) throws IOException {
    Path stack =
        Files.writeString(
            files.resolve("stack.yml"),
            """
            services:
              db:
                image: %s
                stop_grace_period: 2s
                x-skep: {singleton: true, singleton_lease: %ds}
                deploy:
                  placement: {constraints: ["node.hostname != %s"]}
                  restart_policy: {delay: 0s}
                  update_config: {monitor: 1s}
              edge:
                image: %s
                stop_grace_period: 2s
                x-skep: {disconnect: stop, disconnect_after: %ds}
                deploy:
                  replicas: 2
                  placement: {constraints: ["node.hostname != %s"], max_replicas_per_node: 1}
                  update_config: {monitor: 1s}
            """
                .formatted(
                    cluster().image("skep/web:1"),
                    lease.toSeconds(),
                    leader().name(),
                    cluster().image("skep/web:1"),
                    STOP_AFTER.toSeconds(),
                    leader().name()));
    skep(leader(), "apply", "-f", stack.toString(), "--stack", "app", "--wait").orThrow();
  }

  private static RealCluster cluster() {
    return CLUSTER.get();
  }

  private static Host leader() {
    return Objects.requireNonNull(leaderHost);
  }

  /**
   * Waits until the singleton task runs, and returns its host. On a loaded machine, the short lease
   * can expire between two tests.
   */
  private static Host singletonHost() {
    Host one = cluster().otherThan(leader());
    Host other = cluster().otherThan(leader(), one);
    cluster()
        .await(
            "the singleton to run",
            REPLACEMENT_TIMEOUT,
            () -> !containers(one, "app_db").isEmpty() || !containers(other, "app_db").isEmpty());
    return containers(one, "app_db").isEmpty() ? other : one;
  }

  private static Instant containerTimestamp(Host host, String container, String field) {
    String text =
        host.docker("inspect", "--format", "{{.State." + field + "}}", container)
            .orThrow()
            .stdout()
            .strip();
    return Instant.parse(text);
  }

  /**
   * Waits until the singleton runs on the other host, and then checks with both engines that the
   * old container stopped before the new one started.
   */
  private static void assertReplacedOnlyAfterStop(Host lost, String container) {
    Host other = cluster().otherThan(leader(), lost);
    cluster()
        .await(
            "the singleton on " + other.name(),
            REPLACEMENT_TIMEOUT,
            () -> !containers(other, "app_db").isEmpty());
    assertThat(containers(lost, "app_db")).as("containers on the lost host").isEmpty();
    Instant stoppedAt = containerTimestamp(lost, container, "FinishedAt");
    Instant startedAt =
        containerTimestamp(other, containers(other, "app_db").getFirst(), "StartedAt");
    System.out.printf(
        "stopped at %s, replacement started at %s (%d ms later)%n",
        stoppedAt, startedAt, Duration.between(stoppedAt, startedAt).toMillis());
    assertThat(stoppedAt).isBefore(startedAt);
  }

  private static void awaitAllNodesReady() {
    cluster().await("all nodes to be ready", () -> countNodes(leader(), "Ready") == 3);
  }

  @Test
  @Order(1)
  void singletonOnHungHostStopsBeforeReplacementStarts() {
    Host lost = singletonHost();
    String container = containers(lost, "app_db").getFirst();

    cluster().daemon(lost).pause();
    lost.cutLink();

    assertReplacedOnlyAfterStop(lost, container);
    lost.healLink();
    cluster().daemon(lost).resume();
    awaitAllNodesReady();
  }

  @Test
  @Order(2)
  void watchdogSurvivesDaemonCrashAndIsAdoptedAfterRestart() {
    Host lost = singletonHost();
    String container = containers(lost, "app_db").getFirst();

    cluster().daemon(lost).kill();
    lost.cutLink();

    assertReplacedOnlyAfterStop(lost, container);
    lost.healLink();
    cluster().startDaemon(lost);
    awaitAllNodesReady();
    cluster().await("stale containers to be removed", () -> containers(lost, "app_db").isEmpty());
  }

  @Test
  @Order(3)
  void singletonKeepsRunningAcrossDaemonRestart() throws IOException {
    apply(LONG_LEASE);
    cluster().setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    Host host = singletonHost();
    List<String> before = containers(host, "app_db");

    cluster().daemon(host).kill();
    cluster().startDaemon(host);
    // The update completes only after the restarted daemon has replaced the other task on the
    // singleton's host.
    skep(leader(), "service", "update", "--env-add", "AGAIN=yes", "app_edge").orThrow();

    assertThat(containers(host, "app_db")).isEqualTo(before);
    cluster().setMissedHeartbeats(RealCluster.DEFAULT_MISSED_HEARTBEATS);
  }

  @Test
  @Order(4)
  void disconnectedNodeStopsTaskAfterTimeoutAndReportsReason() {
    Host lost = cluster().otherThan(leader(), singletonHost());
    cluster().await("a task on the host", () -> !containers(lost, "app_edge").isEmpty());
    String container = containers(lost, "app_edge").getFirst();
    Instant disconnectedAt = Instant.now();

    lost.cutLink();

    cluster().await("the task to stop", () -> containers(lost, "app_edge").isEmpty());
    Duration elapsed =
        Duration.between(disconnectedAt, containerTimestamp(lost, container, "FinishedAt"));
    System.out.printf("stopped %d ms after the host was disconnected%n", elapsed.toMillis());
    assertThat(elapsed).isGreaterThan(STOP_AFTER.minusSeconds(2));
    lost.healLink();
    awaitAllNodesReady();
    cluster()
        .await(
            "the stop reason to be reported",
            () ->
                skep(leader(), "service", "ps", "app_edge", "--no-trunc")
                    .stdout()
                    .contains("no manager responded for 5 s"));
  }
}
