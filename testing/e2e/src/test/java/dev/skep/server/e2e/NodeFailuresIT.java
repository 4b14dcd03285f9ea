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
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a manager responds when only a part of a worker fails. */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class NodeFailuresIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(2);

  private static final String SERVICE = "app_each";
  private static final String REPLICATED = "app_one";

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
            services:
              each:
                image: %1$s
                volumes: [/scratch]
                deploy: {mode: global}
              one:
                image: %1$s
                deploy: {placement: {constraints: [node.role == worker]}}
            """
                .formatted(cluster().image("skep/pause:1")));
    skep(manager(), "apply", "-f", stack.toString(), "--stack", "app", "--wait").orThrow();
  }

  @BeforeEach
  void awaitHealthyCluster() {
    cluster().await("both nodes to be ready", () -> countNodes(manager(), "Ready") == 2);
    cluster()
        .await(
            "all tasks to run",
            () -> {
              String services = skep(manager(), "service", "ls").stdout();
              return services.contains("2/2") && services.contains("1/1");
            });
  }

  private static void awaitMessage(String message) {
    cluster().await("a node to report: " + message, () -> countNodes(manager(), message) == 1);
  }

  @Test
  @Order(1)
  void shortEngineOutageWithLiveRestoreReplacesNothing() {
    List<String> before = containers(worker(), SERVICE);

    worker().killEngine();
    awaitMessage("engine unavailable");
    worker().restartEngine();

    awaitHealthyCluster();
    assertThat(containers(worker(), SERVICE)).isEqualTo(before);
  }

  @Test
  @Order(2)
  void reachableHostGetsMoreTimeThanItsLease() {
    long begin = System.nanoTime();

    cluster().daemon(worker()).pause();
    awaitMessage("its host is reachable");
    awaitMessage("Down");

    assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThan(Duration.ofSeconds(13));
    cluster().daemon(worker()).resume();
  }

  @Test
  @Order(3)
  void nodeWithoutEngineIsMarkedDownAndKeepsOnlyItsGlobalTask() {
    List<String> global = containers(worker(), SERVICE);
    List<String> replicated = containers(worker(), REPLICATED);

    worker().killEngine();

    awaitMessage("Down");
    assertThat(countNodes(manager(), "engine unavailable")).isOne();
    worker().restartEngine();
    awaitNewContainer(REPLICATED, replicated);
    assertThat(containers(worker(), SERVICE)).isEqualTo(global);
  }

  private static void awaitNewContainer(String service, List<String> before) {
    cluster()
        .await(
            "a new container to replace " + before,
            () -> {
              List<String> now = containers(worker(), service);
              return now.size() == 1 && !before.contains(now.getFirst());
            });
  }

  @Test
  @Order(4)
  void hostThatRejoinsRemovesOldContainersAndNetworksButKeepsVolumes() {
    List<String> before = containers(worker(), SERVICE);
    String volume =
        worker()
            .docker("inspect", "-f", "{{(index .Mounts 0).Name}}", before.getFirst())
            .orThrow()
            .text();
    String oldNode = nodeId();
    cluster().daemon(worker()).kill();
    worker().exec("rm", "-r", worker().directory().resolve("skep/member").toString()).orThrow();
    cluster().startDaemon(worker());
    String token = skep(manager(), "swarm", "join-token", "-q", "worker").orThrow().text();

    skep(worker(), "swarm", "join", "--token", token, manager().address() + ":2377").orThrow();

    awaitNewContainer(SERVICE, before);
    String ofOldNode = "--filter=label=dev.skep.node=" + oldNode;
    assertThat(worker().docker("ps", "-aq", ofOldNode).orThrow().text()).isEmpty();
    assertThat(worker().docker("network", "ls", "-q", ofOldNode).orThrow().text()).isEmpty();
    assertThat(worker().docker("volume", "ls", "-q").orThrow().text()).contains(volume);
    assertThat(nodeId()).isNotEqualTo(oldNode);
  }

  private static String nodeId() {
    return skep(manager(), "node", "inspect", "--format", "{{.ID}}", worker().name())
        .orThrow()
        .text();
  }
}
