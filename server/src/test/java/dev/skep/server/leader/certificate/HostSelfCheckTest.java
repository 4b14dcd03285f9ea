package dev.skep.server.leader.certificate;

import static dev.skep.server.leader.certificate.CertificateFixture.HOST;
import static dev.skep.server.leader.certificate.CertificateFixture.LOOPBACK;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import dev.skep.server.httpclient.HttpProxySettings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the self-check of a host whose port 80 redirects, as a CDN does. */
class HostSelfCheckTest {
  private final HttpServer http = HttpServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
  private final ScriptedAcmeServer https = new ScriptedAcmeServer();
  private final int httpsPort = URI.create(https.url("")).getPort();
  private volatile String target = "https://" + HOST + ":" + httpsPort;
  private volatile String token = "";

  HostSelfCheckTest() throws IOException, GeneralSecurityException {
    http.createContext(
        "/",
        exchange -> {
          try (exchange) {
            String path = exchange.getRequestURI().getPath();
            token = Path.of(path).getFileName().toString();
            exchange.getResponseHeaders().set("Location", target + path);
            exchange.sendResponseHeaders(301, -1);
          }
        });
    http.start();
  }

  @AfterEach
  void stop() {
    http.stop(0);
    https.close();
  }

  @Test
  void followsARedirectToHttpsWithAnyCertificate() throws Exception {
    https.on(".well-known", _ -> new ScriptedAcmeServer.Reply(200, token + ".print", Map.of()));

    verify(Duration.ofSeconds(30));
  }

  @Test
  void namesARedirectToHttpsThatDoesNotReachTheProxy() {
    assertThatThrownBy(() -> verify(Duration.ZERO)).hasMessageContaining("redirects to HTTPS");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"https://private.test", "https://" + HOST + ":22", "https://" + HOST + "/private"})
  void namesButDoesNotFollowOrQuoteOtherRedirects(String location) {
    target = location;

    assertThatThrownBy(() -> verify(Duration.ZERO))
        .hasMessageContaining("redirects the challenge to another host, port or path")
        .hasMessageNotContaining("private");
  }

  private void verify(Duration timeout) throws IssuanceException, InterruptedException {
    new HostSelfCheck(_ -> new InetAddress[] {LOOPBACK}, HttpProxySettings.NONE, timeout)
        .verify(HOST, http.getAddress().getPort(), httpsPort, "print");
  }
}
