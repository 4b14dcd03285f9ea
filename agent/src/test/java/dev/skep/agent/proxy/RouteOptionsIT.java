package dev.skep.agent.proxy;

import static dev.skep.agent.proxy.LocalProxy.waitUntil;
import static dev.skep.agent.proxy.ProxyFixtures.config;
import static dev.skep.agent.proxy.ProxyFixtures.entry;
import static dev.skep.agent.proxy.ProxyFixtures.host;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.SERVING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.STARTING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.skep.agent.proxy.ProxyConnection.Reply;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Route;
import dev.skep.api.wire.agent.ProxyConfig;
import dev.skep.api.wire.agent.SessionMessage.ProxyUpdate;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests retries, load balancers, and the options of routes with a real HAProxy. */
class RouteOptionsIT {
  private static final String HOST = "a.test";
  private static final String CLIENT = "127.0.0.5";

  @TempDir Path directory;
  private LocalProxy proxy;
  private Route route;

  @BeforeEach
  void createProxy() throws IOException {
    proxy = new LocalProxy(directory);
    route = Route.of(HOST, proxy.port()).withTls(Route.Tls.NONE);
  }

  @AfterEach
  void stopProxy() {
    proxy.close();
  }

  private static ProxyConfig routes(Route... routes) {
    return config(
        host("", Stream.of(routes).map(it -> entry(it)).toArray(ProxyConfig.ProxyRoute[]::new)));
  }

  private void start(ProxyConfig config) throws IOException {
    proxy.start(new ProxyUpdate(config, List.of()), SERVING, SERVING);
    assertThat(proxy.log().lines()).noneMatch(line -> line.matches(".WARNING.*config :.*"));
  }

  /** curl repeats a request if a reused connection ends, or if the proxy refuses its stream. */
  @Test
  void postIsDeliveredOnceAndGetAtMostTwice() throws IOException {
    start(routes(route, route.withPath("/safe").withIdempotent(true)).withAccessLog(true));

    for (String version : List.of("--http1.1", "--http2-prior-knowledge")) {
      for (String method : List.of("POST", "PATCH")) {
        assertThat(crash(version, method, "/crash")).containsExactly(method);
      }
      assertThat(crash(version, "GET", "/crash")).containsExactly("GET", "GET");
      assertThat(crash(version, "POST", "/safe/crash")).containsExactly("POST", "POST");
    }
    waitUntil(() -> proxy.log().contains("PATCH \"/crash\" 502"));
  }

  /** Returns the deliveries of a request that follows others, which leave idle connections. */
  private List<String> crash(String version, String method, String path) throws IOException {
    for (int i = 0; i < 4; i++) {
      get(CLIENT, path.replace("crash", "ok"));
    }
    proxy.crashes.clear();
    assertThat(curl(version, "-X", method, "-H", "Content-Length: 0", url(path)))
        .endsWith("502 no valid response from the task\n");
    return List.copyOf(proxy.crashes);
  }

  @Test
  void eachPostHasItsOwnConnectionUnlessTheRouteIsIdempotent() throws IOException {
    start(routes(route, route.withPath("/safe").withIdempotent(true)));

    assertThat(peersOfPosts("/", "Connection: keep-alive")).hasSize(10);
    assertThat(peersOfPosts("/", "Upgrade: other")).hasSize(10);
    assertThat(peersOfPosts("/safe", "Connection: keep-alive")).hasSizeLessThan(5);
  }

  private Set<String> peersOfPosts(String path, String header) throws IOException {
    Set<String> peers = new HashSet<>();
    try (ProxyConnection connection = connect(CLIENT)) {
      for (int i = 0; i < 10; i++) {
        connection.send("POST", HOST, path, "Content-Length: 0", header);
        peers.add(connection.read().header("peer"));
      }
    }
    return peers;
  }

  /** After a reload, the tasks come from the file, as on a node whose proxy has started later. */
  @Test
  void stickyClientsKeepTheirTaskUntilItStops() throws IOException {
    ProxyConfig config =
        routes(
            route
                .withSticky(Route.Sticky.COOKIE)
                .withResponseHeaders(Map.of("Cache-Control", "public")),
            route.withPath("/address").withSticky(Route.Sticky.ADDRESS));
    proxy.start(new ProxyUpdate(config, List.of()), STARTING, SERVING);
    String second = cookieOf(get(CLIENT, "/"));
    proxy.setTasks(SERVING, SERVING);
    waitUntil(() -> get(CLIENT, "/").header("task").equals("1"));
    waitUntil(proxy::isConfirmed);
    List<String> byAddress = tasksByAddress();
    assertThat(byAddress).contains("1", "2").isEqualTo(tasksByAddress());

    proxy.reload(config.withAccessLog(true));

    assertThat(tasksByAddress()).isEqualTo(byAddress);
    for (int i = 0; i < 4; i++) {
      assertThat(get(CLIENT, "/", second).headers())
          .containsEntry("task", "2")
          .containsEntry("cache-control", "public")
          .doesNotContainKeys("set-cookie", "got-cookie");
    }

    proxy.setTasks(SERVING, UNAVAILABLE);
    waitUntil(() -> get(CLIENT, "/", second).header("task").equals("1"));
    assertThat(cookieOf(get(CLIENT, "/", second))).isNotEqualTo(second);
    waitUntil(() -> !tasksByAddress().contains("2"));
  }

  private static String cookieOf(Reply reply) {
    assertThat(reply.header("set-cookie")).endsWith("; HttpOnly; SameSite=Lax");
    assertThat(reply.header("cache-control")).isEqualTo("private");
    return "Cookie: " + reply.header("set-cookie").split(";", -1)[0];
  }

  private List<String> tasksByAddress() throws IOException {
    List<String> tasks = new ArrayList<>();
    for (int client = 1; client <= 20; client++) {
      tasks.add(get("127.0.2." + client, "/address").header("task"));
    }
    return tasks;
  }

  @Test
  void setsHeadersLiterallyAndCompressesText() throws IOException {
    String policy = "default-src 'self'  \"a\" \\ # 100% %[src] $HOME ${HOME}";
    String large = "x".repeat(2_800);
    start(
        routes(
            route
                .withCompress(true)
                .withResponseHeaders(Map.of("Policy", policy, "Large", large, "Header-7", "")),
            route.withPath("/other")));

    assertThat(get(CLIENT, "/page").headers())
        .containsEntry("policy", policy)
        .containsEntry("large", large)
        .containsKey("header-199")
        .doesNotContainKeys("header-7", "content-encoding");
    assertThat(curl("--include", "--compressed", url("/page")))
        .contains("content-encoding: gzip", "vary: Accept-Encoding")
        .endsWith("text ".repeat(20_000));
    assertThat(get(CLIENT, "/crash").headers()).containsEntry("policy", policy);
    assertThat(get(CLIENT, "/other").headers()).doesNotContainKey("policy");
  }

  @Test
  void rateLimitAppliesToOneClientAndRouteAcrossReloads() throws IOException {
    Route.RateLimit limit = new Route.RateLimit(3, Duration.ofHours(1));
    ProxyConfig config =
        routes(route.withRateLimit(limit), route.withPath("/other").withRateLimit(limit));
    start(config);
    for (int i = 0; i < limit.requests(); i++) {
      assertThat(get(CLIENT, "/").status()).isEqualTo(200);
    }

    assertThat(get(CLIENT, "/", "X-Forwarded-For: 10.0.0.1").header("retry-after"))
        .isEqualTo("3600");
    assertThat(get("127.0.0.6", "/").status()).isEqualTo(200);
    assertThat(get(CLIENT, "/other").status()).isEqualTo(200);

    proxy.reload(config.withAccessLog(true));
    waitUntil(() -> proxy.log().contains("Former worker"));
    assertThat(get(CLIENT, "/").status()).isEqualTo(429);
  }

  @Test
  void onlyListedLoadBalancersSupplyTheClientAddress() throws IOException {
    String balancer = "127.0.1.1";
    start(
        routes(route, route.withPath("/lan").withAllow(List.of("10.20.0.0/16")))
            .withProxyProtocol(List.of("127.0.1.0/24", "127.128.0.0/9")));

    assertThat(relay(balancer, "10.20.0.1").header("got-x-forwarded-for")).isEqualTo("10.20.0.1");
    assertThat(relay(balancer, "10.99.0.1").status()).isEqualTo(403);
    assertThat(relay(CLIENT, "10.20.0.1").status()).isEqualTo(400);
    assertThat(relay("127.200.0.2", "10.20.0.1").status()).as("through the mesh").isEqualTo(400);
    assertThat(get(CLIENT, "/").status()).isEqualTo(200);
    assertThatIOException().isThrownBy(() -> get(balancer, "/"));
  }

  private Reply relay(String source, String client) throws IOException {
    try (ProxyConnection connection = connect(source)) {
      connection.write("PROXY TCP4 %s 10.0.0.1 50000 80\r\n".formatted(client));
      return connection.get(HOST, "/lan", "X-Forwarded-For: 10.20.0.2");
    }
  }

  @Test
  void routeIsReportedUntilItHasAValidResponse() throws IOException {
    start(routes(route));
    waitUntil(() -> get(CLIENT, "/crash").status() == 502 && isReported());

    get(CLIENT, "/");
    proxy.setTasks(SERVING, SERVING, STARTING);

    waitUntil(() -> !isReported());
  }

  private boolean isReported() {
    return proxy.manager().invalidRoutes().equals(List.of(HOST));
  }

  @Test
  void healthPathNeedsNoHost() throws IOException {
    start(routes(route.withTls(Route.Tls.INTERNAL)));

    try (ProxyConnection connection = connect(CLIENT)) {
      connection.write("GET " + ProxyService.HEALTH_PATH + " HTTP/1.0\r\n\r\n");
      assertThat(connection.read().status()).isEqualTo(200);
    }
    assertThat(get(CLIENT, ProxyService.HEALTH_PATH).status()).isEqualTo(200);
  }

  @Test
  void clientMayPauseAnUploadForLongerThanTheRouteTimeout() throws Exception {
    start(
        routes(
            route.withTimeout(Duration.ofSeconds(1)),
            route.withPath("/long").withTimeout(Duration.ofHours(1))));

    try (ProxyConnection connection = connect(CLIENT)) {
      connection.send("POST", HOST, "/upload", "Content-Length: 2");
      connection.write("a");
      Thread.sleep(Duration.ofSeconds(2));
      connection.write("b");
      assertThat(connection.read().status()).isEqualTo(200);
    }
    assertThat(get(CLIENT, "/long").status()).isEqualTo(200);
    assertThat(get(CLIENT, "/slow").status()).isEqualTo(504);
  }

  private String url(String path) {
    return "http://%s:%s%s".formatted(proxy.address, ProxyService.HTTP_PORT, path);
  }

  private static String curl(String... arguments) {
    return Command.of(List.of("curl", "-sS", "--noproxy", "*", "-H", "Host: " + HOST), arguments)
        .run(Duration.ofSeconds(30))
        .orThrow()
        .stdout();
  }

  private ProxyConnection connect(String source) throws IOException {
    return new ProxyConnection(source, proxy.address, ProxyService.HTTP_PORT);
  }

  private Reply get(String source, String path, String... headers) throws IOException {
    try (ProxyConnection connection = connect(source)) {
      return connection.get(HOST, path, headers);
    }
  }
}
