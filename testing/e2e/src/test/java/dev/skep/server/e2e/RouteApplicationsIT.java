package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import io.vertx.core.http.HttpVersion;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Routes curl and Socket.IO clients through three nodes to a Node.js service. */
@Tag("scenario")
class RouteApplicationsIT {
  private static final int KILLS = 10;

  /** The URL and curl's HTTP version for each kind of POST. */
  private static final List<List<String>> POSTS =
      List.of(
          List.of("https://app.internal", "--http1.1"),
          List.of("https://app.internal", "--http2"),
          List.of("https://app.internal/rpc", "--http2"),
          List.of("https://app.internal/tls", "--http2"));

  private static final int POSTS_OF_EACH_KIND = 50;

  private static final String STACK =
      """
      services:
        web:
          image: ${ECHO_IMAGE}
          entrypoint: [/node, /shared/server.js]
          volumes: ["%s:/node:ro", "/usr:/usr:ro", "%s:/shared"]
          healthcheck: {test: nc 127.0.0.1 8443 -e true, interval: 1m}
          deploy: {replicas: 3, restart_policy: {delay: 1s}}
          x-skep:
            routes:
              - app.internal:8000
              - {host: app.internal, path: /rpc, port: 9000, protocol: grpc}
              - {host: app.internal, path: /tls, port: 8443, protocol: https, hsts: true}
              - {host: cookie.internal, port: 8000, sticky: cookie}
              - {host: address.internal, port: 8000, sticky: address}
              - {host: mismatch.internal, port: 8443}
      """;

  @RegisterExtension
  static final RealClusterExtension CLUSTER = RealClusterExtension.of(3, Engines.MIXED);

  private static RealCluster cluster;
  private static RouteFixture routes;
  private static Path shared;
  private static String roots;

  @BeforeAll
  static void deploy() throws IOException {
    cluster = CLUSTER.get();
    Path packages = Repository.PACKAGES;
    routes = new RouteFixture(cluster, packages, Duration.ofDays(90));
    roots = routes.write("roots.pem", routes.roots()).toString();
    shared = Files.createDirectory(cluster.host(1).directory().resolve("shared"));
    String script =
        """
        cp src/test/resources/dev/skep/server/e2e/applications/*.js "$0"; cd "$0"; touch deliveries
        npm install --prefix . --omit=optional --ignore-scripts --no-audit \\
          socket.io@4.8.1 socket.io-client@4.8.1
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=task \\
          -keyout task.key -out task.crt
        """;
    Command.of("sh", "-ec", script, shared.toString()).run(Duration.ofMinutes(5)).orThrow();
    // The tasks use this machine's Node.js and its libraries.
    Path node = Command.find("node").orElseThrow().toRealPath();
    routes.apply("app", STACK.formatted(node, shared), "--wait").orThrow();
    for (String host : List.of("app", "cookie", "address")) {
      routes.awaitOnAllNodes("https://" + host + ".internal", _ -> true);
    }
  }

  @AfterAll
  static void stopAcmeServer() {
    routes.close();
  }

  @Test
  void socketIoWorksOnlyWithStickySessions() {
    awaitAllTasks();

    assertThat(socketIo("cookie", "cookies").orThrow().stdout().lines().distinct())
        .hasSizeGreaterThan(1);
    assertThat(socketIo("address", "defaults").orThrow().stdout().lines().distinct()).hasSize(1);
    assertThat(socketIo("app", "defaults").succeeded()).isFalse();
  }

  private static ExecResult socketIo(String host, String mode) {
    return Command.of(
            List.of("node", shared + "/client.js", "https://" + host + ".internal", mode, roots),
            routes.nodes().stream().map(Host::address).toArray(String[]::new))
        .run(RealCluster.TIMEOUT);
  }

  @Test
  void httpsBackendGetsTheHostAsServerName() {
    assertThat(curl(cluster.host(2), "--include", "https://app.internal/tls").stdout())
        .contains("strict-transport-security: max-age=31536000")
        .endsWith(" app.internal");
  }

  @Test
  void routeWithTheWrongProtocolIsReportedUntilItIsCorrected() {
    String url = "https://mismatch.internal";
    try (RouteClient client = routes.newClient(cluster.host(1), HttpVersion.HTTP_1_1)) {
      cluster.await(
          "the condition",
          () -> client.tryGet(url).isEmpty() && routes.status(url).contains("InvalidResponses"));
    }
    assertThat(routes.status(url)).contains("protocol");
    assertThat(routes.status("https://cookie.internal")).contains("ready");

    Path stack = cluster.host(1).directory().resolve("app.yml");
    routes
        .apply("app", read(stack).replace("port: 8443}", "port: 8443, protocol: https}"))
        .orThrow();

    cluster.await(
        "the route to be ready",
        () ->
            routes.tryGet(cluster.host(1), url).isPresent()
                && routes.status(url).contains("ready"));
    routes.awaitOnAllNodes(url, _ -> true);
  }

  @Test
  void noPostIsDeliveredTwiceWhenItsTaskIsKilled() throws Exception {
    int inFlight = POSTS.size() * POSTS_OF_EACH_KIND;
    try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int round = 1; round <= KILLS; round++) {
        awaitAllTasks();
        List<Future<ExecResult>> results = new ArrayList<>();
        for (int kind = 0; kind < POSTS.size(); kind++) {
          Host node = cluster.host(1 + (round + kind) % 3);
          List<String> post = POSTS.get(kind);
          String url = "%s/%d/%d-[1-%d]".formatted(post.get(0), round, kind, POSTS_OF_EACH_KIND);
          // These requests leave idle connections, which a POST must not use.
          curl(node, "--parallel", post.get(1), url).orThrow();
          results.add(clients.submit(() -> post(node, post.get(1), url)));
        }
        int total = round * inFlight;
        cluster.await("all requests to arrive", () -> deliveries().size() >= total);

        killTask(round);
        Files.createFile(shared.resolve("finish-" + round));

        for (Future<ExecResult> result : results) {
          String statuses = result.get().orThrow().stderr();
          assertThat(statuses.lines().distinct())
              .as("round %d: %s", round, statuses.lines().toList())
              .contains("200")
              .hasSizeGreaterThan(1)
              // The proxy waits for its timeout if the packet that closes a connection is lost.
              .isSubsetOf("200", "502", "504");
        }
        assertThat(deliveries()).hasSize(total).doesNotHaveDuplicates();
      }
    }
  }

  /** Sends the requests of a URL pattern in parallel, and prints each status to stderr. */
  private static ExecResult post(Host node, String version, String url) {
    return curl(
        node,
        version,
        "--parallel",
        "--parallel-max",
        Integer.toString(POSTS_OF_EACH_KIND),
        version.equals("--http1.1") ? "--parallel-immediate" : "--no-parallel-immediate",
        "--no-progress-meter",
        "--data",
        "order",
        "--write-out",
        "%{stderr}%{http_code}\\n",
        url);
  }

  private static void killTask(int round) {
    List<Host> hosts =
        routes.nodes().stream().filter(node -> !containers(node, "app_web").isEmpty()).toList();
    Host host = hosts.get(round % hosts.size());
    host.docker("kill", containers(host, "app_web").getFirst()).orThrow();
  }

  /** Waits until every node balances its requests over three tasks. */
  private static void awaitAllTasks() {
    for (Host node : routes.nodes()) {
      cluster.await(
          "three tasks behind " + node,
          () ->
              curl(node, "--fail", "--write-out", "\\n", "https://app.internal/[1-6]")
                      .stdout()
                      .lines()
                      .filter(line -> !line.isEmpty())
                      .distinct()
                      .count()
                  == 3);
    }
  }

  private static List<String> deliveries() {
    return read(shared.resolve("deliveries")).lines().map(line -> line.split(" ", -1)[0]).toList();
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ExecResult curl(Host node, String... arguments) {
    String target = "::" + node.address() + ":";
    return Command.of(
            List.of("curl", "-sS", "--noproxy", "*", "--cacert", roots, "--connect-to", target),
            arguments)
        .run(RealCluster.TIMEOUT);
  }
}
