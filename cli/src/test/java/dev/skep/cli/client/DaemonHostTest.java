package dev.skep.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DaemonHostTest {
  @ParameterizedTest
  @CsvSource({
    "unix:///tmp/s, unix:///tmp/s",
    "ssh://node-1/, ssh://node-1",
    "ssh://ann@example.com@node-1:2222/tmp/s, ssh://ann@example.com@node-1:2222/tmp/s",
    "ssh://ann@[fd00::1]:22, ssh://ann@[fd00::1]:22",
    "https://node-1/, https://node-1:2377",
    "https://[fd00::1]:443, https://[fd00::1]:443"
  })
  void parsesAndNormalizesUrl(String url, String normalized) {
    assertThat(DaemonHost.parseList(url)).map(DaemonHost::url).containsExactly(normalized);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ssh://-oProxyCommand=id",
        "ssh://-Fconfig",
        "ssh://ann@-Fconfig",
        "ssh://-Fconfig@node",
        "ssh://node -v",
        "ssh://$(id)",
        "ssh://`id`@node",
        "ssh://node\nid",
        "ssh://node%h",
        "ssh://node/a:22",
        "ssh://node/${HOME}",
        "ssh://node:0",
        "https://node:65536",
        "https://node/path",
        "https://a,",
        "http://node",
        "unix://relative",
        "node",
        ""
      })
  void rejectsInvalidUrlAndInjection(String url) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> DaemonHost.parseList(url))
        .withMessageStartingWith("invalid host");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ssh://ann:hunter2@node", "https://SKEPTKN-1-hunter2@node"})
  void doesNotRepeatCredentialInUrl(String url) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> DaemonHost.parseList(url))
        .withMessageNotContaining("hunter2");
  }
}
