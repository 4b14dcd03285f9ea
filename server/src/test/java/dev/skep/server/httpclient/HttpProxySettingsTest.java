package dev.skep.server.httpclient;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HttpProxySettingsTest {
  private static final Optional<HttpProxy> PROXY =
      HttpProxy.parse("corp%5Cann:a+b@c%20d@squid:3128/");

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          *,               https://git.test,        true
          git.test,        https://GIT.test/a,      true
          Git.test,        https://a.git.test,      true
          git.test,        https://u:p@a_b.git.test, true
          git.test,        https://legit.test,      false
          .git.test,       https://git.test,        false
          .git.test,       https://a.git.test,      true
          *.git.test,      https://a.git.test,      true
          git.test:443,    https://git.test,        true
          git.test:443,    http://git.test,         false
          git.test:8443,   https://git.test:8443,   true
          10.1.2.3,        http://10.1.2.3:9000,    true
          .2.3,            http://10.1.2.3,         false
          10.0.0.0/9,      http://10.127.0.1,       true
          10.0.0.0/9,      http://10.128.0.1,       false
          0.0.0.0/0,       http://git.test,         false
          0.0.0.0/0,       http://[fd00::1],        false
          fd00::/8,        http://[fd00::1]:81,     true
          fd00:0::1,       http://[fd00::1],        true
          [fd00::1]:81,    http://[fd00::1]:81,     true
          other.test,      http://localhost:9093,   true
          other.test,      http://127.0.0.2,        true
          other.test,      http://[::1],            true
          other.test,      ssh://git.test,          true
          """)
  void selectsAsGoDoes(String noProxy, URI url, boolean direct) {
    assertThat(new HttpProxySettings(PROXY, PROXY, List.of(noProxy)).select(url).isEmpty())
        .isEqualTo(direct);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "socks5://squid:1080",
        "https://a:b@squid",
        "squid:0",
        "squid:65536",
        "a:%zz@squid",
        "http://squid/proxy.pac"
      })
  void rejectsUnsupportedUrls(String url) {
    assertThat(HttpProxy.parse(url)).isEmpty();
  }

  @Test
  void onlyTheEnvironmentHasTheCredentials() {
    HttpProxySettings settings = new HttpProxySettings(Optional.empty(), PROXY, List.of("a", "b"));

    assertThat(settings.environment())
        .isEqualTo(
            Map.of("HTTPS_PROXY", "http://corp%5Cann:a%2Bb%40c%20d@squid:3128", "NO_PROXY", "a,b"));
    assertThat(settings.toString()).doesNotContain("ann", "a+b");
    assertThat(HttpProxySettings.NONE.environment()).isEmpty();
  }
}
