package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the rebalance example on three hosts, while a client sends requests to the service. */
@Tag("scenario")
class RebalanceIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(3);

  private static final String SERVICE = "rebalance_web";
  private static final Path STACK = Repository.resolve("examples", "rebalance", "stack.yml");
  private static final int HTTP_TIMEOUT_MILLIS = 10_000;
  private static final Duration REQUEST_INTERVAL = Duration.ofMillis(10);

  @Test
  void tasksMoveToReturnedHostsWithoutAFailedRequest() throws Exception {
    RealCluster cluster = CLUSTER.get();
    Host first = cluster.leader(cluster.host(1));
    Host drained = cluster.otherThan(first);
    Host lost = cluster.otherThan(first, drained);
    List<Host> hosts = List.of(first, drained, lost);
    skep(first, "node", "update", "--availability=drain", drained.name()).orThrow();
    cluster.daemon(lost).kill();
    cluster.await("the host to be down", () -> countNodes(first, "Down") == 1);
    Map<String, String> image = Map.of("REBALANCE_IMAGE", cluster.image("skep/web:1"));
    skep(first, image, "apply", "-f", STACK.toAbsolutePath().toString(), "--wait").orThrow();

    skep(first, "node", "update", "--availability=active", drained.name()).orThrow();
    cluster.startDaemon(lost);
    cluster.await("all nodes to be ready", () -> countNodes(first, "Ready") == 3);
    assertThat(distribution(hosts)).containsExactly(9, 0, 0);

    AtomicBoolean finished = new AtomicBoolean();
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<Integer> requests = executor.submit(() -> sendRequests(first, finished));
      try {
        assertThat(skep(first, "node", "rebalance").orThrow().stdout()).contains("moved 6 tasks");
        cluster.await("the old tasks to stop", () -> distribution(hosts).equals(List.of(3, 3, 3)));
      } finally {
        finished.set(true);
      }
      assertThat(requests.get()).isGreaterThan(9);
    }
  }

  private static List<Integer> distribution(List<Host> hosts) {
    return hosts.stream().map(host -> containers(host, SERVICE).size()).toList();
  }

  /** Returns the number of requests that were sent. Throws an exception if one of them fails. */
  private static int sendRequests(Host host, AtomicBoolean finished)
      throws IOException, InterruptedException {
    int count = 0;
    while (!finished.get()) {
      var connection = URI.create("http://" + host.address() + ":8085/").toURL().openConnection();
      connection.setConnectTimeout(HTTP_TIMEOUT_MILLIS);
      connection.setReadTimeout(HTTP_TIMEOUT_MILLIS);
      connection.setRequestProperty("Connection", "close");
      try (var page = connection.getInputStream()) {
        assertThat(page.readAllBytes()).isNotEmpty();
      }
      count++;
      Thread.sleep(REQUEST_INTERVAL);
    }
    return count;
  }
}
