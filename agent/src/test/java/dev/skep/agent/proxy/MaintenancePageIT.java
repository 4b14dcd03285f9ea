package dev.skep.agent.proxy;

import static dev.skep.agent.proxy.LocalProxy.waitUntil;
import static dev.skep.agent.proxy.ProxyFixtures.config;
import static dev.skep.agent.proxy.ProxyFixtures.entry;
import static dev.skep.agent.proxy.ProxyFixtures.host;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.SERVING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.STARTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.proxy.ProxyConnection.Reply;
import dev.skep.api.Bytes;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Route;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.ProxyConfig;
import dev.skep.api.wire.agent.ProxyConfig.ProxyRoute;
import dev.skep.api.wire.agent.ProxyConfig.Suspension;
import dev.skep.api.wire.agent.ProxyConfig.VirtualHost;
import dev.skep.api.wire.agent.SessionMessage.Payload;
import dev.skep.api.wire.agent.SessionMessage.ProxyUpdate;
import dev.skep.api.wire.rest.NodeSuspensionsView;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests maintenance pages and suspensions with a real HAProxy. */
class MaintenancePageIT {
  private static final String HOST = "a.test";
  private static final String OTHER = "b.test";
  private static final String VISITOR = "127.0.0.5";
  private static final String OFFICE = "127.0.0.6";
  private static final String BALANCER = "127.0.0.7";

  /** The largest page, with every byte value and with HAProxy's own syntax. */
  private static final String PAGE =
      ("\r\n\r\n100% %[src] ${HOME} "
              + IntStream.range(0, 256).mapToObj(Character::toString).collect(Collectors.joining()))
          .repeat(128)
          .substring(0, Route.MAX_PAGE_BYTES);

  @TempDir Path directory;
  private LocalProxy proxy;

  @BeforeEach
  void createProxy() throws IOException {
    proxy = new LocalProxy(directory);
  }

  @AfterEach
  void stopProxy() {
    proxy.close();
  }

  private Route route(String host, String page) {
    return Route.of(host, proxy.port())
        .withTls(Route.Tls.NONE)
        .withMaintenancePage(Route.secret(page).withDigest(page));
  }

  private ProxyConfig routes(@Nullable Suspension suspension) {
    Route root = route(HOST, "page").withResponseHeaders(Map.of("X-Long", "x".repeat(2_990)));
    List<ProxyRoute> routes =
        List.of(
            entry(root),
            entry(root.withPath("/internal").withAllow(List.of("10.0.0.0/8"))),
            ProxyFixtures.withUser(root.withPath("/admin"), "anna", ProxyFixtures.HASH));
    return config(
            new VirtualHost(HOST, Route.Issuer.NONE, "", routes, suspension),
            host("", entry(route(OTHER, "large"))),
            host("", entry(route("own.c.test", "page"))),
            host("", entry(route("*.d.test", "page"))),
            new VirtualHost("own.d.test", Route.Issuer.NONE, "", List.of(), suspension),
            new VirtualHost("*.c.test", Route.Issuer.NONE, "", List.of(), suspension),
            new VirtualHost("acme.test", Route.Issuer.ACME, "", List.of(), suspension))
        .withAcmeThumbprint("key")
        .withTrustedProxies(List.of(BALANCER));
  }

  private void start(@Nullable Suspension suspension, NodeNetworks.Backend.State task)
      throws IOException {
    List<Payload> pages =
        List.of(
            new Payload("page", Bytes.of(PAGE.getBytes(StandardCharsets.ISO_8859_1))),
            new Payload("large", Bytes.utf8("x".repeat(Route.MAX_PAGE_BYTES + 1))));
    proxy.start(new ProxyUpdate(routes(suspension), pages), task);
    assertThat(proxy.log().lines()).noneMatch(line -> line.matches(".WARNING.*config :.*"));
  }

  private void change(@Nullable Suspension suspension) {
    proxy.reload(routes(suspension));
    waitUntil(() -> confirms(Optional.ofNullable(suspension).map(Suspension::version)));
  }

  private boolean confirms(Optional<Long> version) {
    return proxy.traffic().suspensions().confirms(HOST, version);
  }

  @Test
  void pageIsServedUnchangedUntilATaskIsReady() throws IOException {
    start(null, STARTING);

    Reply reply = get(VISITOR, HOST, "/any");
    assertThat(reply.status()).isEqualTo(503);
    assertThat(reply.body()).isEqualTo(PAGE);
    assertThat(reply.header("cache-control")).isEqualTo("no-store");
    assertThat(get(VISITOR, OTHER, "/").body()).startsWith("503 no task");

    proxy.setTasks(SERVING);
    waitUntil(() -> get(VISITOR, HOST, "/").status() == 200);
  }

  @Test
  void suspensionExemptsOnlyListedClientsAndCountsNoErrors() throws IOException {
    start(new Suspension(1, List.of(OFFICE)), SERVING);

    assertThat(get(VISITOR, HOST, "/").body()).isEqualTo(PAGE);
    assertThat(get(VISITOR, HOST, "/", "X-Forwarded-For: " + OFFICE).status()).isEqualTo(503);
    assertThat(get(BALANCER, HOST, "/", "X-Forwarded-For: " + VISITOR).status()).isEqualTo(503);
    assertThat(get(BALANCER, HOST, "/", "X-Forwarded-For: " + OFFICE).status()).isEqualTo(200);
    for (String client : List.of(VISITOR, OFFICE)) {
      assertThat(get(client, HOST, "/internal").status()).isEqualTo(403);
      assertThat(get(client, HOST, "/admin").status()).isEqualTo(401);
    }
    assertThat(get(VISITOR, "x.c.test", "/").body()).isEqualTo("503 down for maintenance\n");
    for (String host : List.of("A.Test", "a.test:8080", "a.test.", "own.d.test")) {
      assertThat(get(VISITOR, host, "/").status()).as(host).isEqualTo(503);
    }
    for (String host : List.of("own.c.test", "x.d.test")) {
      assertThat(get(VISITOR, host, "/").status()).as(host).isEqualTo(200);
    }
    assertThat(get(VISITOR, "acme.test", "/.well-known/acme-challenge/t").body())
        .isEqualTo("t.key");
    assertThat(get(VISITOR, HOST, ProxyService.HEALTH_PATH).status()).isEqualTo(200);
    assertThat(get(VISITOR, OTHER, "/").status()).isEqualTo(200);

    change(null);
    assertThat(proxy.traffic().routes()).isNotEmpty().allMatch(it -> it.counts().status5xx() == 0);
  }

  @Test
  void connectionsFromBeforeAChangeFollowIt() throws IOException {
    start(null, SERVING);
    try (ProxyConnection visitor = connect(VISITOR)) {
      assertThat(visitor.get(HOST, "/").status()).isEqualTo(200);
      change(new Suspension(1, List.of(OFFICE)));
      assertThat(visitor.get(HOST, "/").body()).isEqualTo(PAGE);
    }
    try (ProxyConnection office = connect(OFFICE);
        ProxyConnection visitor = connect(VISITOR)) {
      assertThat(office.get(HOST, "/").status()).isEqualTo(200);
      assertThat(visitor.get(HOST, "/").status()).isEqualTo(503);
      change(new Suspension(2, List.of()));
      assertThat(office.get(HOST, "/").status()).isEqualTo(503);
      change(null);
      assertThat(visitor.get(HOST, "/").status()).isEqualTo(200);
    }
  }

  @Test
  void suspensionIsConfirmedAfterTheRequestsOfItsHostWereClosed() throws IOException {
    start(null, SERVING);
    try (ProxyConnection suspended = connect(VISITOR);
        ProxyConnection other = connect(VISITOR)) {
      suspended.send("POST", HOST, "/slow", "Content-Length: 0");
      other.send("GET", OTHER, "/slow");
      waitUntil(() -> proxy.slowStarted.availablePermits() == 2);

      proxy.reload(routes(new Suspension(1, List.of())));
      waitUntil(() -> confirms(Optional.of(NodeSuspensionsView.DRAINING)));
      waitUntil(() -> confirms(Optional.of(1L)));

      proxy.slowMayFinish.release(2);
      assertThat(other.read().status()).isEqualTo(200);
      assertThatThrownBy(suspended::read).isInstanceOf(IOException.class);
      assertThat(proxy.traffic().routes())
          .as("no task is blamed for a closed request")
          .allMatch(it -> it.counts().errors() == 0);
    }
  }

  @Test
  void proxyWithoutRoutesAnswers() throws IOException {
    proxy.start(new ProxyUpdate(config(), List.of()));

    assertThat(get(VISITOR, HOST, "/").status()).isEqualTo(404);
    assertThat(get(VISITOR, HOST, ProxyService.HEALTH_PATH).status()).isEqualTo(200);
    change(new Suspension(1, List.of()));
  }

  private ProxyConnection connect(String source) throws IOException {
    return new ProxyConnection(source, proxy.address, ProxyService.HTTP_PORT);
  }

  private Reply get(String source, String host, String path, String... headers) throws IOException {
    try (ProxyConnection connection = connect(source)) {
      return connection.get(host, path, headers);
    }
  }
}
