package dev.skep.agent.proxy;

import static dev.skep.agent.proxy.ProxyFixtures.config;
import static dev.skep.agent.proxy.ProxyFixtures.entry;
import static dev.skep.agent.proxy.ProxyFixtures.host;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Route;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.ProxyConfig.VirtualHost;
import dev.skep.api.wire.agent.SessionMessage.Payload;
import dev.skep.api.wire.agent.SessionMessage.ProxyUpdate;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which routes and certificates HAProxy selects if a cluster has wildcard hosts. */
class WildcardHostsIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir Path directory;

  @Test
  void wildcardServesOneLevelOfTheHostsWithoutRoutes() throws IOException {
    try (LocalProxy proxy = new LocalProxy(directory)) {
      Route plain = Route.of("*.plain.test", proxy.port()).withTls(Route.Tls.NONE);
      Route secure = Route.of("*.tls.test", proxy.port());
      Route own = secure.withTlsCertificate(Route.secret("a")).withTlsKey(Route.secret("b"));
      Payload wildcard = certificate("wildcard", "ec -pkeyopt ec_paramgen_curve:P-256");
      Payload rsa = certificate("own", "rsa:2048");
      List<VirtualHost> hosts =
          new ArrayList<>(
              List.of(
                  host("", entry(plain), entry(plain.withPath("/api").withStripPrefix(true))),
                  host("", entry(plain.withHost("exact.plain.test").withPath("/only"))),
                  new VirtualHost("dashboard.plain.test", Route.Issuer.NONE, "", List.of()),
                  host(wildcard.digest(), entry(secure)),
                  host(wildcard.digest(), entry(secure.withHost("shared.tls.test"))),
                  host("", entry(secure.withHost("pending.tls.test")))));
      // The exclusions of these hosts exceed the limit of a line in the certificate list.
      for (int i = 0; i < 900; i++) {
        hosts.add(host("", entry(plain.withHost("%063d.tls.test".formatted(i)))));
      }
      hosts.add(host(rsa.digest(), entry(own.withHost("own.tls.test"))));
      proxy.start(
          new ProxyUpdate(config(hosts.toArray(VirtualHost[]::new)), List.of(wildcard, rsa)),
          Backend.State.SERVING);

      assertThat(get(proxy, "A.plain.test.:80", "/x").header("uri")).isEqualTo("/x");
      assertThat(get(proxy, "a.plain.test", "/api/x").header("uri")).isEqualTo("/x");
      assertThat(get(proxy, "exact.plain.test", "/only").status()).isEqualTo(200);
      assertThat(get(proxy, "exact.plain.test", "/api").status()).isEqualTo(404);
      assertThat(get(proxy, "dashboard.plain.test", "/").status()).isEqualTo(404);
      for (String other :
          List.of("plain.test", "a.b.plain.test", ".plain.test", "*.plain.test", "a/.plain.test")) {
        assertThat(get(proxy, other, "/").status()).as(other).isIn(400, 404);
      }
      assertThat(get(proxy, "a.tls.test", "/x").header("location"))
          .isEqualTo("https://a.tls.test/x");

      assertThat(handshake(proxy, "a.tls.test")).contains("CN=wildcard", "HTTP/2 200");
      assertThat(handshake(proxy, "shared.tls.test")).contains("CN=wildcard", "HTTP/2 200");
      assertThat(handshake(proxy, "own.tls.test")).contains("CN=own", "HTTP/2 200");
      assertThat(handshake(proxy, "pending.tls.test")).doesNotContain("CN=wildcard");
      assertThat(handshake(proxy, "a.b.tls.test")).doesNotContain("CN=wildcard");
    }
  }

  private Payload certificate(String name, String keyType) throws IOException {
    String script = "cd \"$0\"; openssl req -x509 -newkey $2 -nodes -subj /CN=$1 -keyout k -out c";
    Command.of("sh", "-ec", script, directory.toString(), name, keyType).run(TIMEOUT).orThrow();
    String pem =
        Files.readString(directory.resolve("c")) + Files.readString(directory.resolve("k"));
    return new Payload(RenderedConfig.hash(pem), Bytes.utf8(pem));
  }

  private static String handshake(LocalProxy proxy, String host) {
    String target = "::" + proxy.address + ":" + ProxyService.HTTPS_PORT;
    return Command.of("curl", "-skv", "--noproxy", "*", "--connect-to", target, "https://" + host)
        .run(TIMEOUT)
        .stderr();
  }

  private static ProxyConnection.Reply get(LocalProxy proxy, String host, String path)
      throws IOException {
    try (ProxyConnection connection =
        new ProxyConnection("127.0.0.5", proxy.address, ProxyService.HTTP_PORT)) {
      return connection.get(host, path);
    }
  }
}
