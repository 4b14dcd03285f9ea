package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.WebPageClient;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the unmodified {@code examples/voting} stack on three hosts, with real Redis and PostgreSQL
 * servers. The tests run in order on a shared cluster.
 */
@TestMethodOrder(OrderAnnotation.class)
class VotingIT {
  private static final Path EXAMPLES = Repository.resolve("examples");

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.shared();

  @TempDir static Path files;

  private static RealCluster cluster() {
    return CLUSTER.get();
  }

  /** Returns the host that stores the votes. */
  private static Host storage() {
    return cluster().host(2);
  }

  /**
   * Casts a vote and retries until it is accepted, because the queue may be moving to another host.
   */
  private static void vote(Host host, String choice) {
    WebPageClient page = WebPageClient.of(host, 5000, "/");
    cluster().await("a vote to be accepted", () -> page.post("vote=" + choice).isPresent());
  }

  private static void awaitResult(Host host, String result) {
    WebPageClient page = WebPageClient.of(host, 5001, "/");
    cluster().await(result, () -> page.read().filter(text -> text.contains(result)).isPresent());
  }

  @Test
  @Order(1)
  void showsVoteFromOneHostInResultsOnAnother() throws IOException {
    Map<String, String> images = ExampleImages.VOTING.publish(cluster().bed(), Repository.PACKAGES);
    Host host = cluster().host(1);
    skep(host, "node", "update", "--label-add", "storage=yes", storage().name()).orThrow();
    Path ingress =
        Files.writeString(
            files.resolve("ingress.yml"),
            ExampleImages.publishProxy(cluster().bed(), Repository.PACKAGES));
    skep(host, "apply", "-f", ingress.toString()).orThrow();
    String stack = EXAMPLES.resolve("voting/stack.yml").toString();
    skep(host, images, "apply", "-f", stack).orThrow();

    vote(host, "a");

    awaitResult(cluster().host(3), "Cats 1, dogs 0");
  }

  private static Host hostOf(String service) {
    return cluster().bed().hosts().stream()
        .filter(host -> !containers(host, service).isEmpty())
        .findFirst()
        .orElseThrow();
  }

  @Test
  @Order(2)
  void killingWorkerLosesNoVotes() {
    for (int i = 0; i < 10; i++) {
      vote(cluster().host(1), "a");
    }
    Host host = hostOf("voting_worker");
    host.docker("kill", containers(host, "voting_worker").getFirst()).orThrow();

    awaitResult(cluster().host(3), "Cats 11, dogs 0");
  }

  /**
   * Connects from a service's container to the database container by IP address, so that the result
   * does not depend on DNS.
   */
  private static ExecResult reachDatabase(String service) {
    String format = "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}";
    String database = containers(storage(), "voting_db").getFirst();
    String address = storage().docker("inspect", "--format", format, database).orThrow().text();
    Host host = hostOf(service);
    String container = containers(host, service).getFirst();
    return host.docker("exec", container, "pg_isready", "-t", "2", "-h", address);
  }

  @Test
  @Order(3)
  void servicesWithoutSharedNetworkCannotReachEachOther() {
    assertThat(reachDatabase("voting_result").stdout()).contains("accepting connections");
    assertThat(reachDatabase("voting_vote").stdout()).contains("no response");
  }

  @Test
  @Order(4)
  void hostFailureLosesNoVotes() {
    Host lost = cluster().host(3);

    lost.killHard();
    vote(cluster().host(1), "b");

    awaitResult(cluster().host(1), "Cats 11, dogs 1");
    lost.boot();
    cluster().startDaemon(lost);
    cluster().await("all nodes to be ready", () -> countNodes(cluster().host(1), "Ready") == 3);
  }

  @Test
  @Order(5)
  void databaseWaitsForItsHostAndKeepsAllVotes() {
    storage().killHard();
    vote(cluster().host(1), "b");
    cluster()
        .await(
            "the database task to wait for its volume",
            () ->
                skep(cluster().host(1), "service", "ps", "--no-trunc", "voting_db")
                    .stdout()
                    .contains("waiting for volume voting_"));

    storage().boot();
    cluster().startDaemon(storage());

    awaitResult(cluster().host(3), "Cats 11, dogs 2");
  }
}
