package dev.skep.server.e2e;

import static dev.skep.server.e2e.RouteFixture.CHAT;
import static dev.skep.server.e2e.RouteFixture.SHOP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.HostedAcmeServer;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The long forms of {@link RoutesIT}. Certificates expire quickly, so renewals never stop. */
@Tag("soak")
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class RouteScenariosIT {
  private static final Duration CERTIFICATE_LIFETIME = Duration.ofSeconds(150);

  @RegisterExtension
  static final RealClusterExtension CLUSTER = RealClusterExtension.of(3, Engines.MIXED);

  private static RealCluster cluster;
  private static RouteFixture routes;

  @BeforeAll
  static void deploy() throws IOException {
    cluster = CLUSTER.get();
    routes = new RouteFixture(cluster, Path.of("..", "target", "packages"), CERTIFICATE_LIFETIME);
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
      cluster.await("the renewal", CERTIFICATE_LIFETIME, () -> acme.validations() > validations);
      cluster.daemon(leader).kill();
      acme.unblockValidation();

      Host survivor = cluster.otherThan(leader);
      cluster.await(
          "the new certificate",
          () ->
              routes
                  .tryGet(survivor, SHOP)
                  .filter(reply -> !reply.certificate().getSerialNumber().equals(serial))
                  .isPresent());
      cluster.startDaemon(leader);
      routes.awaitRenewal(serial);

      assertThat(acme.orders()).isEqualTo(2);
      load.assertNoFailures("a renewal with a leader change");
    }
  }

  @Test
  @Order(2)
  void manyRouteChangesLoseNoRequest() {
    try (RouteLoad load = new RouteLoad(routes, SHOP, CHAT)) {
      routes.changeRoutes(200);

      load.assertNoFailures("200 route changes");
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
}
