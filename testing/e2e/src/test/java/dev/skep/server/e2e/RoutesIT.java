package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RouteFixture.CHAT;
import static dev.skep.server.e2e.RouteFixture.SHOP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ProxyService;
import dev.skep.server.e2e.RouteClient.RouteReply;
import dev.skep.testbed.Host;
import dev.skep.testbed.HostProcess;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.ProcessSpec;
import io.vertx.core.http.HttpVersion;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests HTTPS routes on three hosts, with HAProxy and the ACME server Pebble. The tests run in
 * order on a shared cluster. {@link RouteScenariosIT} has the long forms.
 */
@TestMethodOrder(OrderAnnotation.class)
class RoutesIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.shared();

  private static RealCluster cluster;
  private static RouteFixture routes;

  @BeforeAll
  static void prepare() throws IOException {
    cluster = CLUSTER.get();
    routes = new RouteFixture(cluster, Repository.PACKAGES, Duration.ofDays(90));
  }

  @AfterAll
  static void stopAcmeServer() {
    routes.close();
  }

  @Test
  @Order(1)
  void applyLeadsToVerifiedHttpsOnEveryNodeWithOneOrder() {
    cluster.await("proxies without routes", () -> routes.proxies().size() == routes.nodes().size());
    routes.deployChat(List.of());

    assertThat(routes.deployShop(1, "start-first").stdout()).contains(SHOP);

    routes.awaitOnAllNodes(SHOP, reply -> reply.body().startsWith("1 "));
    routes.awaitOnAllNodes(CHAT, _ -> true);
    assertThat(routes.acme().orders()).isEqualTo(1);
    cluster.await(
        "the route to be ready",
        () -> routes.status(SHOP).matches(".* shop_web +acme, expires in 89 days +ready.*"));
    String redirect =
        curl(
            cluster.host(2),
            "--include",
            "--connect-to",
            "::" + cluster.host(1).address() + ":",
            "http://shop.example.com/cart?id=1");
    assertThat(redirect).containsIgnoringCase("location: " + SHOP + "/cart?id=1");
  }

  @Test
  @Order(2)
  void grpcRouteForwardsTrailers() {
    try (RouteClient client = routes.newClient(cluster.host(2), HttpVersion.HTTP_2)) {
      RouteReply reply = client.send(CHAT + "/rpc/Ping", Map.of("te", "trailers")).await();

      assertThat(reply.version()).isEqualTo(HttpVersion.HTTP_2);
      assertThat(reply.trailers().get("grpc-status")).isEqualTo("0");
    }
    try (RouteClient client = routes.newClient(cluster.host(2), HttpVersion.HTTP_1_1)) {
      // The task supports WebSockets only over HTTP/1.1.
      client.openWebSocket(CHAT + "/rpc/socket").await().close().await();
    }
  }

  @Test
  @Order(3)
  void backendReceivesRealClientAddressAndNoForgedHeaders() {
    Map<String, String> forged =
        Map.of(
            "X-Forwarded-For", "10.66.66.66",
            "X-Real-IP", "10.66.66.66",
            "Forwarded", "for=10.66.66.66",
            "X-Forwarded-Proto", "gopher");
    for (Host node : routes.nodes()) {
      try (RouteClient client = routes.newClient(node, HttpVersion.HTTP_1_1)) {
        assertThat(client.send(SHOP, forged).await().body())
            .containsIgnoringCase("x-forwarded-for: " + cluster.bed().gateway() + "\r\n")
            .containsIgnoringCase("x-forwarded-proto: https\r\n")
            .doesNotContain("10.66.66.66", "gopher");
      }
    }
  }

  @Test
  @Order(4)
  void backendReceivesAddressOfIpv6Client() {
    Host server = cluster.host(1);
    Host client = cluster.host(2);
    server.exec("ip", "address", "add", "fd87::1/64", "dev", "eth0", "nodad").orThrow();
    client.exec("ip", "address", "add", "fd87::2/64", "dev", "eth0", "nodad").orThrow();
    try {
      String roots = routes.write("roots.pem", routes.roots()).toString();

      assertThat(curl(client, "--cacert", roots, "--connect-to", "::[fd87::1]:", SHOP))
          .containsIgnoringCase("x-forwarded-for: fd87::2\r\n");
    } finally {
      server.exec("ip", "address", "del", "fd87::1/64", "dev", "eth0").orThrow();
      client.exec("ip", "address", "del", "fd87::2/64", "dev", "eth0").orThrow();
    }
  }

  @Test
  @Order(4)
  void everyNodeFollowsASuspensionWhenTheCommandReturns() {
    try {
      checkSuspensions();
    } finally {
      // A suspension would keep the proxy running for the other classes on this cluster.
      routes.skep("route", "resume", "wiki.internal");
    }
  }

  private static void checkSuspensions() {
    String url = "https://wiki.internal";
    String stack =
        """
        services:
          web:
            image: ${ECHO_IMAGE}
            x-skep: {routes: [{host: wiki.internal, port: 8000, maintenance_page: page}]}
        configs: {page: {content: Back soon}}
        """;
    routes.apply("wiki", stack).orThrow();
    routes.awaitOnAllNodes(url, _ -> true);

    routes.skep("route", "suspend", "wiki.internal").orThrow();
    assertThat(bodies(url)).containsOnly("Back soon");
    assertThat(routes.status(url)).contains("suspended");

    routes.skep("route", "resume", "wiki.internal").orThrow();
    assertThat(bodies(url)).allMatch(body -> body.contains("GET /"));

    routes
        .skep(
            "route", "suspend", "wiki.internal", "--allow", String.valueOf(cluster.bed().gateway()))
        .orThrow();
    assertThat(bodies(url)).allMatch(body -> body.contains("GET /"));

    routes.skep("stack", "rm", "wiki").orThrow();
    routes.skep("route", "suspend", "wiki.internal").orThrow();
    assertThat(bodies(url)).containsOnly("503 down for maintenance\n");
    routes.skep("route", "resume", "wiki.internal").orThrow();
  }

  private static List<String> bodies(String url) {
    List<String> bodies = new ArrayList<>();
    for (Host node : routes.nodes()) {
      try (RouteClient client = routes.newClient(node, HttpVersion.HTTP_2)) {
        bodies.add(client.send(url, Map.of()).await().body());
      }
    }
    return bodies;
  }

  private static String curl(Host host, String... arguments) {
    List<String> command = new ArrayList<>(List.of("curl", "-sS", "--noproxy", "*"));
    command.addAll(List.of(arguments));
    return host.exec(command, RealCluster.TIMEOUT).orThrow().stdout();
  }

  @Test
  @Order(5)
  void onlyProxyReachesRoutedPortAndItReachesNoOtherPort() {
    Set<String> tasks = new TreeSet<>();
    cluster.await(
        "a response from each task",
        () -> {
          routes
              .tryGet(cluster.host(1), SHOP)
              .ifPresent(reply -> tasks.add(reply.body().split("\\s", -1)[1]));
          return tasks.size() == 3;
        });

    // The tasks run on different nodes, so this covers local and remote connections.
    assertThat(openPorts(ProxyService.NAME, tasks))
        .containsExactlyInAnyOrderElementsOf(tasks.stream().map(task -> task + ":8000").toList());
    assertThat(openPorts("chat_web", tasks)).isEmpty();
  }

  /** Returns the backend ports to which a task of the given service can connect. */
  private static List<String> openPorts(String service, Set<String> addresses) {
    Host host =
        routes.nodes().stream()
            .filter(node -> !containers(node, service).isEmpty())
            .findFirst()
            .orElseThrow();
    String script =
        """
        for address in $0; do for port in 8000 9000; do
          nc -w 2 $address $port -e true && echo $address:$port &
        done; done; wait
        """;
    String container = containers(host, service).getFirst();
    return host.docker("exec", container, "sh", "-c", script, String.join(" ", addresses))
        .orThrow()
        .stdout()
        .lines()
        .toList();
  }

  @Test
  @Order(6)
  void proxyIsUnprivileged() {
    Host host = cluster.host(1);
    String proxy = containers(host, ProxyService.NAME).getFirst();

    String process =
        host.docker("exec", proxy, "cat", "/proc/1/status", "/proc/1/mounts").orThrow().stdout();

    assertThat(process)
        .contains("Uid:\t99\t99\t99\t99", "CapBnd:\t0000000000000000", "NoNewPrivs:\t1")
        .containsPattern(" / \\S+ ro,")
        .contains(" " + ProxyService.CONFIG_DIRECTORY + " tmpfs ro,")
        .doesNotContain(".sock");
  }

  @Test
  @Order(7)
  void rolloutsRouteChangesAndRenewalLoseNoRequest() {
    List<String> proxies = routes.proxies();
    try (RouteLoad load = new RouteLoad(routes, SHOP, CHAT)) {
      routes.deployShop(2, "start-first");
      load.assertNoFailures("a start-first update");

      routes.deployShop(3, "stop-first");
      load.assertNoFailures("a stop-first update");

      routes.changeRoutes(5);
      load.assertNoFailures("5 route changes");

      BigInteger serial = routes.shopSerial();
      routes.skep("route", "renew", "shop.example.com").orThrow();
      routes.awaitRenewal(serial);
      load.assertNoFailures("a renewal");
    }
    routes.awaitOnAllNodes(SHOP, reply -> reply.body().startsWith("3 "));
    assertThat(routes.acme().orders()).isEqualTo(2);
    assertThat(routes.proxies()).isEqualTo(proxies);
  }

  @Test
  @Order(8)
  @Tag("slow")
  void trafficContinuesWhileAllDaemonsAreDownAndAfterTheyRestart() {
    List<String> proxies = routes.proxies();
    long orders = routes.acme().orders();
    try (RouteLoad load = new RouteLoad(routes, SHOP, CHAT)) {
      routes.nodes().forEach(node -> cluster.daemon(node).kill());
      load.assertNoFailures("the outage of all daemons");

      cluster.startDaemons();
      cluster.await("all nodes", () -> RealCluster.countNodes(cluster.host(1), "Ready") == 3);
      routes.changeRoutes(1);
      load.assertNoFailures("the restart of all daemons");
    }
    assertThat(routes.proxies()).isEqualTo(proxies);
    assertThat(routes.acme().orders()).isEqualTo(orders);
  }

  @Test
  @Order(9)
  void problemsAreReportedWhileOtherRoutesServe() {
    String script =
        """
        cd "$0"
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=own \\
          -addext subjectAltName=DNS:own.example.com -keyout /dev/null -out own.crt
        openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256 -out other.key
        """;
    cluster.host(1).exec("sh", "-ec", script, cluster.host(1).directory().toString()).orThrow();
    long orders = routes.acme().orders();
    String stack =
        """
        secrets:
          certificate: {external: true}
          key: {external: true}
        services:
          web:
            image: ${ECHO_IMAGE}
            x-skep:
              routes:
                - nowhere.example.com:8000
                - closed.internal:7000
        """;
    String mismatch =
        "        - {host: own.example.com, port: 8000, tls_certificate: certificate, tls_key: key}\n";

    Path directory = cluster.host(1).directory();
    routes.skep("secret", "create", "certificate", directory + "/own.crt").orThrow();
    routes.skep("secret", "create", "key", directory + "/other.key").orThrow();
    assertThat(routes.apply("bad", stack + mismatch).stderr()).contains("does not belong");
    routes.apply("bad", stack).orThrow();
    awaitProblem("nowhere.example.com", "failed \\(CertificateFailed\\).*does not resolve.*");
    awaitProblem("closed.internal", "failed \\(PortClosed\\).*port 7000.*8000.*");
    assertThat(routes.acme().orders()).isEqualTo(orders);

    routes.acme().close();
    routes.apply("bad", stack + "        - late.example.com:8000\n").orThrow();
    routes.skep("route", "renew", "shop.example.com").orThrow();
    awaitProblem("late.example.com", "failed \\(CertificateFailed\\).*ACME server.*");
    awaitProblem("shop.example.com", "degraded \\(RenewalFailed\\).*ACME server.*");

    for (Host node : routes.nodes()) {
      assertThat(routes.tryGet(node, SHOP)).isPresent();
      assertThat(routes.tryGet(node, CHAT)).isPresent();
    }
  }

  private static void awaitProblem(String host, String pattern) {
    String url = "https://" + host;
    // A task that starts slowly has no open port at first, which is a different message.
    try {
      cluster.await("a problem of " + url, () -> routes.status(url).matches(".*" + pattern));
    } catch (AssertionError e) {
      throw new AssertionError(routes.status(url), e);
    }
  }

  @Test
  @Order(10)
  void removingRoutesAndIngressRemovesProxyAndItsFiles() throws IOException {
    Host host = cluster.host(1);
    String format = "{{range .Mounts}}{{println .Source}}{{end}}";
    List<String> mounts =
        host.docker("inspect", "-f", format, containers(host, ProxyService.NAME).getFirst())
            .orThrow()
            .text()
            .lines()
            .toList();
    assertThat(mounts).isNotEmpty().allMatch(path -> host.exec("test", "-e", path).succeeded());

    assertThat(routes.persistentCopies()).isZero();
    routes.setPersistConfig(true);
    cluster.await("the copies on disk", () -> routes.persistentCopies() == routes.nodes().size());

    routes.skep("stack", "rm", "shop", "chat", "bad").orThrow();
    cluster.deleteIngress();

    cluster.await("the removal of the copies", () -> routes.persistentCopies() == 0);
    cluster.await("the proxies to stop", () -> routes.proxies().isEmpty());
    assertThat(routes.skep("service", "ls").orThrow().stdout()).doesNotContain(ProxyService.NAME);
    cluster.await(
        "the removal of " + mounts,
        () -> mounts.stream().noneMatch(path -> host.exec("test", "-e", path).succeeded()));
  }

  @Test
  @Order(11)
  @Tag("slow")
  void portInUseIsReportedWhileOtherNodesServe() {
    Host occupied = cluster.host(2);
    cluster.await("port 443 to be free", () -> !listensOnHttpsPort(occupied));
    HostProcess server =
        occupied.start(
            ProcessSpec.of("httpd", "busybox", "httpd", "-f", "-p", "443", "-h", "/run"));
    try {
      cluster.await("the other server", () -> listensOnHttpsPort(occupied));

      routes.applyIngress("PROXY_IMAGE");
      routes.deployChat(List.of());

      awaitProblem("chat.internal", "degraded \\(PortUnavailable\\).*port 443 on node-2;.*");
      cluster.await("another node", () -> routes.tryGet(cluster.host(1), CHAT).isPresent());
    } finally {
      server.kill();
      routes.skep("stack", "rm", "chat").orThrow();
    }
  }

  private static boolean listensOnHttpsPort(Host host) {
    return !host.exec("ss", "-Hltn", "sport", "=", ":443").orThrow().text().isEmpty();
  }
}
