package dev.skep.agent.proxy;

import static dev.skep.agent.proxy.ProxyFixtures.config;
import static dev.skep.agent.proxy.ProxyFixtures.entry;
import static dev.skep.agent.proxy.ProxyFixtures.host;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.SERVING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.skep.agent.proxy.ProxyConnection.Reply;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Route;
import dev.skep.api.value.PasswordFile;
import dev.skep.api.wire.agent.ProxyConfig;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.ProxyUpdate;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends requests through the rendered configuration. */
class ProxyRoutingIT {
  private static final String CLIENT = "127.0.0.5";
  private static final String BALANCER = "127.0.1.1";
  private static final String MESH = "127.200.0.2";
  private static final String DIGEST = "ab".repeat(32);
  private static final String LOGIN =
      "Authorization: Basic "
          + Base64.getEncoder().encodeToString("ann:secret".getBytes(StandardCharsets.UTF_8));

  @TempDir Path directory;

  @Test
  void servesRoutes() throws IOException {
    try (LocalProxy proxy = new LocalProxy(directory)) {
      ProxyConfig config = routes(proxy.port());
      proxy.start(new ProxyUpdate(config, List.of(certificate())), SERVING);
      assertThat(proxy.log()).doesNotContain("WARNING");

      matchesHostsExactly(proxy);
      matchesNormalizedPaths(proxy);
      stripsPrefixesAndRedirects(proxy);
      checksAddressesAndPasswords(proxy);
      replacesForwardingHeaders(proxy);
      acceptsLargeHeaders(proxy);
      acceptsProxyProtocolOnlyFromGateway(proxy);
      servesHttps(proxy);

      proxy.reload(
          config.withTrustedProxies(List.of("127.0.1.0/24", "127.128.0.0/9")).withAccessLog(true));
      replacesForwardingHeaders(proxy);
      trustsListedProxies(proxy);
      get(proxy, CLIENT, "a.test", "/logged?token=private");
      LocalProxy.waitUntil(() -> proxy.log().contains("\"a.test\" GET \"/logged\" 200"));
      assertThat(proxy.log()).doesNotContain("private");
    }
  }

  private static ProxyConfig routes(int port) {
    Route plain = Route.of("a.test", port).withTls(Route.Tls.NONE);
    Route redirect = plain.withPort(0).withRedirect("https://b.test/new");
    Route secure = Route.of("b.test", port).withTls(Route.Tls.ACME);
    Route alias = secure.withPort(0).withRedirect("https://a.test");
    return config(
            host(
                "",
                entry(plain),
                ProxyFixtures.withUser(plain.withPath("/admin"), "ann", ProxyFixtures.HASH),
                entry(plain.withPath("/api").withStripPrefix(true)),
                entry(plain.withPath("/grpc").withProtocol(Route.BackendProtocol.GRPC)),
                entry(plain.withPath("/lan").withAllow(List.of("127.0.0.0/8", "fd00::/8"))),
                entry(plain.withPath("/locked").withBasicAuth(Route.secret("invalid"))),
                entry(plain.withPath("/mesh").withAllow(List.of(ProxyFixtures.SUBNET))),
                entry(redirect.withPath("/old").withStripPrefix(true))),
            host(
                DIGEST,
                entry(secure),
                entry(alias.withPath("/hsts").withHsts(true)),
                entry(alias.withPath("/www"))),
            host(
                "",
                new ProxyConfig.ProxyRoute(
                    new Id(0, 999),
                    "idle",
                    Route.of("c.test", port).withTls(Route.Tls.NONE).withPath("/x"),
                    PasswordFile.EMPTY)))
        .withHttpsPort(4443)
        .withAcmeThumbprint("THUMB-print_1");
  }

  private static void matchesHostsExactly(LocalProxy proxy) throws IOException {
    assertThat(get(proxy, CLIENT, "A.Test.:8080", "/").status()).isEqualTo(200);
    assertThat(get(proxy, CLIENT, "other.test", "/").body()).isEqualTo("404 route not found\n");
    assertThat(get(proxy, CLIENT, "a.test/api", "/").status()).isIn(400, 404);
    assertThat(get(proxy, CLIENT, "x,a.test", "/").status()).isIn(400, 404);
    assertThat(get(proxy, CLIENT, "c.test", "/").status()).isEqualTo(404);
    assertThat(get(proxy, CLIENT, "c.test", "/x").status()).isEqualTo(503);
  }

  private static void matchesNormalizedPaths(LocalProxy proxy) throws IOException {
    for (String path :
        List.of(
            "/admin",
            "/admin/x?y",
            "/Admin/x",
            "//admin",
            "/%61dmin",
            "/admin;v=1/x",
            "/admin%2Fx",
            "/admin\\x",
            "/;v/admin")) {
      assertThat(get(proxy, CLIENT, "a.test", path).status()).as(path).isEqualTo(401);
    }
    for (String path : List.of("/x/../y", "/./x", "/x/%2e%2E", "/100%", "/x%00", "/x;v=a%2Fb")) {
      assertThat(get(proxy, CLIENT, "a.test", path).status()).as(path).isEqualTo(400);
    }
    for (String path :
        List.of("/administrator", "/API/x", "/a%2Fb//c;v=1?q=%20/../", "/.hidden/a+b")) {
      assertThat(get(proxy, CLIENT, "a.test", path).header("uri")).isEqualTo(path);
    }
  }

  private static void stripsPrefixesAndRedirects(LocalProxy proxy) throws IOException {
    assertThat(get(proxy, CLIENT, "a.test", "/api/a%2Fb?q").headers())
        .containsEntry("uri", "/a%2Fb?q")
        .containsEntry("got-x-forwarded-prefix", "/api");
    assertThat(get(proxy, CLIENT, "a.test", "/api").header("uri")).isEqualTo("/");
    assertThat(get(proxy, CLIENT, "a.test", "/%61pi/x").status()).isEqualTo(400);
    assertRedirect(get(proxy, CLIENT, "a.test", "/old/x?q=1"), "https://b.test/new/x?q=1");
    assertRedirect(
        get(proxy, CLIENT, "b.test:80", "/x?q=1", "X-Forwarded-Proto: https"),
        "https://b.test:4443/x?q=1");
    assertRedirect(get(proxy, CLIENT, "b.test", "/www/x"), "https://a.test/www/x");
    assertRedirect(get(proxy, CLIENT, "b.test", "/hsts"), "https://b.test:4443/hsts");
    String challenge = "/.well-known/acme-challenge/to-Ken_9";
    assertThat(get(proxy, CLIENT, "b.test", challenge).body()).isEqualTo("to-Ken_9.THUMB-print_1");
    assertThat(get(proxy, CLIENT, "b.test", challenge + ".html").status()).isEqualTo(308);
    assertThat(get(proxy, CLIENT, "a.test", challenge).header("uri")).isEqualTo(challenge);
  }

  private static void assertRedirect(Reply reply, String location) {
    assertThat(reply.status()).isEqualTo(308);
    assertThat(reply.header("location")).isEqualTo(location);
  }

  private static void checksAddressesAndPasswords(LocalProxy proxy) throws IOException {
    assertThat(get(proxy, CLIENT, "a.test", "/admin", LOGIN).headers())
        .containsEntry("uri", "/admin")
        .doesNotContainKey("got-authorization");
    assertThat(get(proxy, CLIENT, "a.test", "/locked", LOGIN).status()).isEqualTo(401);
    assertThat(get(proxy, CLIENT, "a.test", "/lan").status()).isEqualTo(200);
    assertThat(get(proxy, MESH, "a.test", "/lan").status()).isEqualTo(403);
    assertThat(get(proxy, MESH, "a.test", "/mesh").status()).isEqualTo(200);
    assertThat(get(proxy, CLIENT, "a.test", "/mesh").status()).isEqualTo(403);
  }

  private static void acceptsLargeHeaders(LocalProxy proxy) throws IOException {
    String cookie = "session=" + "a".repeat(32_000);

    assertThat(get(proxy, CLIENT, "a.test", "/", "Cookie: " + cookie).headers())
        .containsEntry("got-cookie", cookie);
    assertThat(get(proxy, CLIENT, "a.test", "/", "Cookie: " + "a".repeat(36_000)).status())
        .isEqualTo(431);
  }

  private static void replacesForwardingHeaders(LocalProxy proxy) throws IOException {
    String[] headers =
        Stream.of(
                "X-Forwarded-For",
                "X_Forwarded_For",
                "X-Forwarded-Host",
                "Forwarded",
                "X-Real-IP",
                "X_Real_IP")
            .map(name -> name + ": 10.9.9.9")
            .toArray(String[]::new);
    for (String source : List.of(CLIENT, MESH)) {
      assertThat(get(proxy, source, "a.test", "/", headers).headers())
          .containsEntry("got-x-forwarded-for", source)
          .containsEntry("got-x-real-ip", source)
          .containsEntry("got-x-forwarded-proto", "http")
          .containsEntry("got-x-forwarded-host", "a.test")
          .containsEntry("got-x-forwarded-port", "80")
          .doesNotContainValue("10.9.9.9");
    }
  }

  private static void trustsListedProxies(LocalProxy proxy) throws IOException {
    String chain = "X-Forwarded-For: 127.0.0.9, 10.1.1.1, 127.0.1.2";
    assertThat(get(proxy, BALANCER, "b.test", "/", chain, "X-Forwarded-Proto: https").headers())
        .containsEntry("got-x-forwarded-for", "10.1.1.1")
        .containsEntry("got-x-real-ip", "10.1.1.1")
        .containsEntry("got-x-forwarded-proto", "https")
        .containsEntry("got-x-forwarded-port", "4443");
    assertThat(get(proxy, BALANCER, "a.test", "/lan", chain).status()).isEqualTo(403);
    assertThat(get(proxy, BALANCER, "a.test", "/lan", "X-Forwarded-For: fd00::1").status())
        .isEqualTo(200);
    assertThat(get(proxy, BALANCER, "b.test", "/").status()).isEqualTo(308);
  }

  private static void acceptsProxyProtocolOnlyFromGateway(LocalProxy proxy) throws IOException {
    assertThat(relay(proxy, ProxyFixtures.GATEWAY).header("got-x-forwarded-for"))
        .isEqualTo("fd00::7");
    assertThatIOException().isThrownBy(() -> relay(proxy, MESH));
  }

  private static Reply relay(LocalProxy proxy, String source) throws IOException {
    int port = ProxyService.relayPort(ProxyService.HTTP_PORT);
    try (ProxyConnection connection = new ProxyConnection(source, proxy.address, port)) {
      connection.write("PROXY TCP6 fd00::7 fd00::1 50000 80\r\n");
      return connection.get("a.test", "/lan");
    }
  }

  private void servesHttps(LocalProxy proxy) {
    assertThat(curl(proxy, "b.test").stdout())
        .contains("HTTP/2 200", "got-x-forwarded-proto: https", "got-x-forwarded-port: 4443");
    assertThat(curl(proxy, "a.test").exitCode()).as("a failed TLS handshake").isEqualTo(35);
  }

  private ExecResult curl(LocalProxy proxy, String host) {
    return Command.of(
            "curl",
            "-si",
            "--noproxy",
            "*",
            "--cacert",
            directory.resolve("cert.pem").toString(),
            "--connect-to",
            "::" + proxy.address + ":" + ProxyService.HTTPS_PORT,
            "https://" + host)
        .run(Duration.ofSeconds(30));
  }

  private SessionMessage.Payload certificate() throws IOException {
    String script =
        """
        cd "$0"; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
        -subj /CN=b.test -addext subjectAltName=DNS:b.test,DNS:a.test -keyout key.pem -out cert.pem
        """;
    Command.of("sh", "-ec", script, directory.toString()).run(Duration.ofSeconds(30)).orThrow();
    String pem =
        Files.readString(directory.resolve("cert.pem"))
            + Files.readString(directory.resolve("key.pem"));
    return new SessionMessage.Payload(DIGEST, Bytes.utf8(pem));
  }

  private static Reply get(
      LocalProxy proxy, String source, String host, String path, String... headers)
      throws IOException {
    try (ProxyConnection connection =
        new ProxyConnection(source, proxy.address, ProxyService.HTTP_PORT)) {
      return connection.get(host, path, headers);
    }
  }
}
