package dev.skep.server.leader.certificate;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import dev.skep.api.model.Ingress;
import dev.skep.server.cluster.pki.EcKeys;
import dev.skep.server.httpclient.HttpProxyContract;
import dev.skep.server.httpclient.HttpProxySettings;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AcmeHttpProxyIT extends HttpProxyContract {
  @Test
  void readsTheDirectory() throws Exception {
    try (ScriptedAcmeServer server = new ScriptedAcmeServer()) {
      check((settings, host) -> {
        String url = server.url("dir").replace("127.0.0.1", host);
        Ingress.Acme acme = new Ingress.Acme(url, "", server.identity.pem(), true);
        try (AcmeClient client = new AcmeClient(acme, settings, EcKeys.generate())) {
          return client.hasRenewalInfo(server.identity.certificate()) ? "" : "wrong directory";
        } catch (IssuanceException e) {
          return e.problem().message();
        }
      });
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void selfCheckUsesTheProxyForAHostThatTheLeaderCannotResolve(boolean redirect) throws Exception {
    HttpServer http = HttpServer.create(new InetSocketAddress(CertificateFixture.LOOPBACK, 0), 0);
    try (ScriptedAcmeServer https = new ScriptedAcmeServer()) {
      int port = http.getAddress().getPort();
      int httpsPort = URI.create(https.url("")).getPort();
      http.createContext(
          "/",
          exchange -> {
            try (exchange) {
              String path = exchange.getRequestURI().getPath();
              String answer = Path.of(path).getFileName() + ".print";
              https.on(".well-known", _ -> new ScriptedAcmeServer.Reply(200, answer, Map.of()));
              exchange
                  .getResponseHeaders()
                  .set("Location", "https://" + SERVER + ":" + httpsPort + path);
              exchange.sendResponseHeaders(redirect ? 301 : 200, answer.length());
              exchange.getResponseBody().write(answer.getBytes(US_ASCII));
            }
          });
      http.start();

      selfCheck(settings(LOGIN), Duration.ofSeconds(30)).verify(SERVER, port, httpsPort, "print");
      assertThatThrownBy(() ->
              selfCheck(settings(LOGIN), Duration.ZERO).verify(SERVER, port, httpsPort, "other"))
          .hasMessageContaining("directly or through the HTTP proxy");
      assertThatThrownBy(() ->
              selfCheck(settings(LOGIN, SERVER), Duration.ZERO)
                  .verify(SERVER, port, httpsPort, "print"))
          .hasMessageContaining("does not resolve");
    } finally {
      http.stop(0);
    }
  }

  private static HostSelfCheck selfCheck(HttpProxySettings settings, Duration timeout) {
    return new HostSelfCheck(
        host -> host.equals(SERVER) ? new InetAddress[0] : InetAddress.getAllByName(host),
        settings,
        timeout);
  }
}
