package dev.skep.server.e2e;

import static dev.skep.server.e2e.RouteFixture.CHAT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.server.e2e.RouteClient.RouteReply;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.ExecResult;
import io.vertx.core.http.HttpVersion;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Deploys releases with canaries while every node's proxy receives requests. */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class CanaryIT {
  private static final String STACK =
      """
      services:
        web:
          image: ${ECHO_IMAGE}
          environment: {VERSION: "%d", FAIL_EVERY: "%d"}
          ports: ["8080:8000"]
          healthcheck: {test: nc 127.0.0.1 8000 -e true, interval: 1m}
          deploy:
            replicas: 3
            update_config: {order: start-first, parallelism: 0, monitor: 2s, failure_action: rollback}
          x-skep:
            routes: ["chat.internal:8000"]
            rollout: {max_error_rate: 1%%, canary: {traffic: 10%%}}
      """;

  /** An update without a canary that ends before its first request can time out. */
  private static final String FAST_UPDATE =
      """
      services:
        web:
          image: ${ECHO_IMAGE}
          environment: {%s}
          healthcheck: {test: nc 127.0.0.1 8000 -e true, interval: 1m}
          deploy:
            replicas: 2
            update_config: {order: start-first, parallelism: 0, monitor: 8s, failure_action: rollback}
          x-skep:
            routes: [{host: fast.internal, port: 8000, timeout: 30s}]
            rollout: {max_error_rate: 1%%}
      """;

  @RegisterExtension
  static final RealClusterExtension CLUSTER = RealClusterExtension.of(3, Engines.MIXED);

  private static RealCluster cluster;
  private static RouteFixture routes;
  private static List<RouteClient> clients;

  @BeforeAll
  static void deploy() throws IOException {
    cluster = CLUSTER.get();
    routes = new RouteFixture(cluster, Repository.PACKAGES, Duration.ofDays(1));
    routes.apply("chat", STACK.formatted(1, 0), "--wait").orThrow();
    routes.awaitOnAllNodes(CHAT, _ -> true);
    clients =
        routes.nodes().stream().map(node -> routes.newClient(node, HttpVersion.HTTP_1_1)).toList();
  }

  @AfterAll
  static void close() {
    clients.forEach(RouteClient::close);
    routes.close();
  }

  private static List<String> containers() {
    return routes.nodes().stream()
        .flatMap(node -> RealCluster.containers(node, "chat_web").stream())
        .toList();
  }

  /** Runs a command while it sends requests through all nodes, and adds the replies to a list. */
  private static ExecResult underLoad(List<RouteReply> replies, Supplier<ExecResult> command) {
    var result = CompletableFuture.supplyAsync(command, Thread::startVirtualThread);
    await()
        .pollInterval(Duration.ofMillis(20))
        .atMost(Duration.ofMinutes(6))
        .until(() -> {
          clients.forEach(client -> replies.add(client.get(CHAT)));
          return result.isDone();
        });
    return result.join();
  }

  @Test
  @Order(1)
  void releaseThatFailsOneRequestInFiveIsRolledBackWhileOnlyItsCanaryServes() {
    List<String> replicas = containers();
    List<RouteReply> replies = new ArrayList<>();

    ExecResult result =
        underLoad(replies, () -> routes.apply("chat", STACK.formatted(2, 5), "--wait"));

    List<RouteReply> fromCanary =
        replies.stream().filter(it -> it.body().startsWith("2 ")).toList();
    int meanwhile =
        replies.lastIndexOf(fromCanary.getLast()) - replies.indexOf(fromCanary.getFirst()) + 1;
    long failed = replies.stream().filter(reply -> reply.status() != 200).count();
    System.out.printf(
        "%d of %d requests failed while the canary served%n%s", failed, meanwhile, result.stderr());
    assertThat(result.stderr())
        .containsPattern(
            "rolled back due to a high error rate: new tasks failed \\d+ of \\d+ requests, old tasks 0 of \\d+");
    assertThat((double) failed / meanwhile).isPositive().isLessThan(0.05);
    assertThat(fromCanary.stream().map(reply -> reply.body().lines().findFirst()).distinct())
        .hasSize(1);
    cluster.await("the canary to stop", () -> containers().equals(replicas));
  }

  @Test
  @Order(2)
  void canaryGetsOnlyItsShareOfTheRouteAndIsPromotedByANewLeader() {
    routes.apply("chat", STACK.formatted(3, 0)).orThrow();
    routes.awaitOnAllNodes(CHAT, _ -> true);
    for (RouteClient client : clients) {
      cluster.await(
          "the canary on " + client,
          () -> IntStream.range(0, 20).anyMatch(_ -> client.get(CHAT).body().startsWith("3 ")));
      assertThat(
              IntStream.range(0, 200).filter(_ -> client.get(CHAT).body().startsWith("3 ")).count())
          .isBetween(17L, 23L);
    }
    Host first = cluster.host(1);
    String bodies =
        routes.nodes().stream()
            .filter(node -> !RealCluster.containers(node, "chat_web").isEmpty())
            .findFirst()
            .map(CanaryIT::fetchByName)
            .orElseThrow();
    assertThat(bodies).contains("1 ").doesNotContainPattern("(?m)^3 ");
    for (int i = 0; i < 12; i++) {
      assertThat(fetchPublishedPort(first)).startsWith("1 ");
    }

    String[] progress = {"service", "ps", "-q", "--filter", "_up-to-date=true", "chat_web"};
    assertThat(first.docker(RealCluster.socket(first), progress).orThrow().stdout()).isBlank();

    Host leader = cluster.leader(first);
    cluster.daemon(leader).kill();
    cluster.startDaemon(leader);
    cluster.await("the cluster", () -> RealCluster.countNodes(first, "Ready") == 3);
    List<RouteReply> replies = new ArrayList<>();
    ExecResult promotion = underLoad(replies, () -> routes.skep("service", "promote", "chat_web"));

    System.out.println(promotion.orThrow().stdout());
    assertThat(promotion.stdout()).containsPattern("new tasks failed 0 of [1-9]\\d+ requests");
    assertThat(replies).allMatch(reply -> reply.status() == 200);
    cluster.await("the old tasks to stop", () -> containers().size() == 3);
    routes.awaitOnAllNodes(CHAT, reply -> reply.body().startsWith("3 "));
  }

  /** Sends requests to the service's virtual IP address and to its tasks' DNS name. */
  @Test
  @Order(3)
  void releaseThatFollowsAFailedOneOrHangsIsRolledBack() {
    String url = "https://fast.internal";
    routes.apply("fast", FAST_UPDATE.formatted(""), "--wait").orThrow();
    routes.awaitOnAllNodes(url, _ -> true);
    long timer =
        routes.vertx().setPeriodic(400, _ -> clients.forEach(it -> it.send(url, Map.of())));
    try {
      for (String release : List.of("FAIL_EVERY: 1", "FAIL_EVERY: 1, VERSION: 2", "DELAY: 600")) {
        assertThat(routes.apply("fast", FAST_UPDATE.formatted(release), "--wait").stderr())
            .as(release)
            .containsPattern("rolled back due to a high error rate: .*, old tasks 0 of");
      }
    } finally {
      routes.vertx().cancelTimer(timer);
    }
  }

  @Test
  @Order(9)
  void uncheckedReleaseIsDegradedUntilItIsRolledBack() {
    String url = "https://wiki.internal";
    String stack =
        """
        services:
          web:
            image: ${ECHO_IMAGE}
            environment: {FAIL_EVERY: %d}
            healthcheck: {test: nc 127.0.0.1 8000 -e true, interval: 1m}
            deploy: {update_config: {order: start-first, monitor: 10s}}
            x-skep: {routes: ["wiki.internal:8000"], rollout: {max_error_rate: 100%%}}
        """;
    routes.apply("wiki", stack.formatted(0), "--wait").orThrow();
    routes.awaitOnAllNodes(url, _ -> true);
    long timer =
        routes.vertx().setPeriodic(1_000, _ -> clients.forEach(it -> it.send(url, Map.of())));
    try {
      assertThat(routes.apply("wiki", stack.formatted(1), "--wait").stderr())
          .contains("route wiki.internal is failing");
      assertThat(routes.skep("status").stdout())
          .contains("service wiki_web: Degraded (RequestsFailing)");
      Pattern row = Pattern.compile("\\(RequestsFailing\\) +\\d+ +\\d+ \\(\\d+%\\) +\\d+ms");
      for (Host node : routes.nodes()) {
        cluster.await(
            "the traffic on " + node,
            () ->
                row.matcher(
                        RealCluster.skep(node, Map.of(), "route", "ls", "--stack", "wiki").stdout())
                    .find());
      }

      routes.skep("stack", "rollback", "wiki", "--wait").orThrow();
      routes.skep("wait", "stack", "wiki").orThrow();
      assertThat(routes.status(url)).contains(" ready ");
    } finally {
      routes.vertx().cancelTimer(timer);
    }
  }

  private static String fetchByName(Host node) {
    String script =
        "for i in 1 2 3 4 5 6 7 8; do wget -qO- web:8000; wget -qO- tasks.web:8000; done";
    return node.docker(
            "exec", RealCluster.containers(node, "chat_web").getFirst(), "sh", "-c", script)
        .orThrow()
        .stdout();
  }

  private static String fetchPublishedPort(Host node) {
    return node.exec(ContainerObserver.wget("127.0.0.1:8080/")).orThrow().stdout();
  }
}
