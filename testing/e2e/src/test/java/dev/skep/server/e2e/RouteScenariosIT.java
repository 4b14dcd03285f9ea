package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RouteFixture.CHAT;
import static dev.skep.server.e2e.RouteFixture.SHOP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ProxyService;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.HostedAcmeServer;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.math.BigInteger;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The long forms of {@link RoutesIT}. Certificates expire quickly, so renewals never stop. */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class RouteScenariosIT {
  /** A renewal has a third of this time, which allows for the retry of a failed validation. */
  private static final Duration CERTIFICATE_LIFETIME = Duration.ofMinutes(4);

  /** For the tests that wait until a node is down. It outlasts the timeouts for a hung proxy. */
  private static final int MISSED_HEARTBEATS = 15;

  /** Each change takes seconds on a busy machine, so only {@code make soak} runs 200. */
  private static final int ROUTE_CHANGES = Integer.getInteger("skep.route.changes", 30);

  /** The route of a global service. */
  private static final String EDGE = "https://edge.internal";

  @RegisterExtension
  static final RealClusterExtension CLUSTER = RealClusterExtension.of(3, Engines.MIXED);

  private static RealCluster cluster;
  private static RouteFixture routes;

  @BeforeAll
  static void deploy() throws IOException {
    cluster = CLUSTER.get();
    routes = new RouteFixture(cluster, Repository.PACKAGES, CERTIFICATE_LIFETIME);
    routes.deployChat(List.of());
    routes.deployShop(1, "start-first");
    routes.awaitOnAllNodes(SHOP, _ -> true);
    routes.awaitOnAllNodes(CHAT, _ -> true);
  }

  @AfterAll
  static void stopAcmeServer() {
    routes.close();
  }

  @Test
  @Order(1)
  void newLeaderCompletesTheRenewalOrderOfKilledLeader() {
    HostedAcmeServer acme = routes.acme();
    BigInteger serial = routes.shopSerial();
    Host leader = cluster.leader(cluster.host(1));
    assertThat(acme.orders()).isEqualTo(1);
    long validations = acme.validations();
    try (RouteLoad load = new RouteLoad(routes, SHOP, CHAT)) {
      acme.blockValidation();
      try {
        cluster.await("the renewal", CERTIFICATE_LIFETIME, () -> acme.validations() > validations);
      } finally {
        cluster.daemon(leader).kill();
        acme.unblockValidation();
      }

      Host survivor = cluster.otherThan(leader);
      try {
        cluster.await(
            "the new certificate",
            () ->
                routes
                    .tryGet(survivor, SHOP)
                    .filter(reply -> !reply.certificate().getSerialNumber().equals(serial))
                    .isPresent());
      } finally {
        cluster.startDaemon(leader);
      }
      routes.awaitRenewal(serial);

      assertThat(acme.orders()).isEqualTo(2);
      load.assertNoFailures("a renewal with a leader change");
    }
  }

  @Test
  @Order(2)
  void manyRouteChangesLoseNoRequest() {
    try (RouteLoad load = new RouteLoad(routes, SHOP, CHAT)) {
      routes.changeRoutes(ROUTE_CHANGES);

      load.assertNoFailures(ROUTE_CHANGES + " route changes");
    }
  }

  @Test
  @Order(3)
  void updatingProxyImageLosesNoRequest() {
    List<String> old = routes.proxies();
    // WebSockets cannot outlive the container that has their connection.
    try (RouteLoad load = new RouteLoad(routes, SHOP, "")) {
      routes.applyIngress("NEXT_PROXY_IMAGE");

      cluster.await(
          "all proxies to be replaced",
          () -> {
            List<String> current = routes.proxies();
            return current.size() == old.size() && Collections.disjoint(current, old);
          });
      load.assertNoFailures("an update of the proxy");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Order(4)
  void frozenProxyIsReplacedWithin30Seconds(boolean withMaster) {
    Host host = cluster.host(2);
    List<String> old = containers(host, ProxyService.NAME);
    try (FrozenProxy frozen = FrozenProxy.on(host, withMaster)) {
      assertThat(frozen.processes()).isNotEmpty();

      cluster.await(
          "a new proxy that serves",
          Duration.ofSeconds(30),
          () -> {
            List<String> current = containers(host, ProxyService.NAME);
            return !current.isEmpty()
                && Collections.disjoint(current, old)
                && routes.tryGet(host, CHAT).isPresent();
          });
    }
    assertThat(routes.skep("service", "ps", "--no-trunc", ProxyService.NAME).stdout())
        .contains("the proxy was killed because it did not respond");
    assertThat(routes.skep("describe", "service", ProxyService.NAME).stdout())
        .containsPattern("TaskReplaced.*did not respond");
    awaitHealthy();
  }

  @Test
  @Order(5)
  void frozenAgentDoesNotReplaceItsProxy() throws IOException {
    cluster.setMissedHeartbeats(MISSED_HEARTBEATS);
    Host host = cluster.otherThan(cluster.leader(cluster.host(1)), cluster.host(1));
    List<String> proxies = routes.proxies();
    // Both stop for longer than all timeouts, as on a suspended virtual machine.
    try (FrozenProxy _ = FrozenProxy.on(host, true)) {
      // A probe starts every three seconds, so one is waiting when the daemon stops.
      assertThat(Wait.until(Duration.ofSeconds(4), () -> !cluster.daemon(host).isAlive()))
          .isFalse();
      cluster.daemon(host).pause();
      awaitDownNode();
    }
    cluster.daemon(host).resume();

    awaitHealthy();
    assertThat(routes.proxies()).isEqualTo(proxies);
  }

  @Test
  @Order(6)
  void proxyKeepsServingWhenItsNodeReturns() throws IOException {
    deployOnEveryNode();
    cluster.setMissedHeartbeats(MISSED_HEARTBEATS);
    Host host = cluster.otherThan(cluster.leader(cluster.host(1)), cluster.host(1));
    List<String> proxies = routes.proxies();
    List<String> tasks = containers(host, "edge_web");
    cluster
        .bed()
        .partition(Set.of(host), Set.of(cluster.host(1), cluster.otherThan(host, cluster.host(1))));
    try {
      awaitDownNode();
      assertThat(routes.skep("service", "ls").stdout()).containsPattern("skep-proxy .* 2/2 ");
      assertThat(routes.skep("service", "ps", "--no-trunc", ProxyService.NAME).stdout())
          .contains("node " + host.name() + " is down");
      cluster.await("the local task to serve", () -> routes.tryGet(host, EDGE).isPresent());
    } finally {
      cluster.bed().healPartitions();
    }

    cluster.await(
        "the node to return",
        () -> {
          assertThat(routes.tryGet(host, EDGE)).isPresent();
          return countNodes(cluster.host(1), "Ready") == 3;
        });
    assertThat(Wait.until(Duration.ofSeconds(5), () -> routes.tryGet(host, EDGE).isEmpty()))
        .isFalse();
    assertThat(routes.proxies()).isEqualTo(proxies);
    assertThat(containers(host, "edge_web")).isEqualTo(tasks);
  }

  @Test
  @Order(7)
  void nodeThatBootsWithoutQuorumServesItsPersistentRoutes() {
    deployOnEveryNode();
    // A boot resets /etc/hosts, so the shop's certificate could not be renewed.
    routes.skep("stack", "rm", "shop").orThrow();
    routes.setPersistConfig(true);
    cluster.await("the copies on disk", () -> routes.persistentCopies() == 3);
    awaitHealthy();
    Host host = cluster.host(3);

    routes.nodes().forEach(Host::killHard);
    host.boot();
    RealCluster.launchDaemon(host);
    cluster.await("the route", () -> routes.tryGet(host, EDGE).isPresent());
    List<String> proxy = containers(host, ProxyService.NAME);

    for (Host other : List.of(cluster.host(1), cluster.host(2))) {
      other.boot();
      RealCluster.launchDaemon(other);
    }
    awaitHealthy();
    assertThat(containers(host, ProxyService.NAME)).isEqualTo(proxy);

    routes.setPersistConfig(false);
    cluster.await("the removal of the copies", () -> routes.persistentCopies() == 0);
  }

  private static void deployOnEveryNode() {
    routes
        .apply(
            "edge",
            """
            services:
              web:
                image: ${ECHO_IMAGE}
                deploy: {mode: global}
                x-skep:
                  routes: ["edge.internal:8000"]
            """,
            "--wait")
        .orThrow();
    routes.awaitOnAllNodes(EDGE, _ -> true);
  }

  private static void awaitDownNode() {
    cluster.await("the node to be down", () -> countNodes(cluster.host(1), "Down") == 1);
  }

  private static void awaitHealthy() {
    if (!Wait.until(RealCluster.TIMEOUT, () -> routes.skep("status").succeeded())) {
      throw new AssertionError("the cluster is not healthy:\n" + routes.skep("status").stdout());
    }
  }
}
