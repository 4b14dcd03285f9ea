package dev.skep.server.engineproxy;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.http.HttpMethod;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConnectionRequirementsTest {
  @ParameterizedTest
  @CsvSource({
    "GET,  /v1.43/containers/json,        false, false, false",
    "POST, /v1.43/containers/c/attach,    false, true,  true",
    "POST, /exec/e/start,                 false, true,  true",
    "GET,  /v1.43/containers/c/attach/ws, true,  true,  true",
    "POST, /v1.43/session,                true,  true,  true",
    "GET,  /events,                       false, false, true",
    "GET,  /v1.51/containers/c/logs,      false, false, true",
    "POST, /v1.51/containers/c/wait,      false, false, true",
    "PUT,  /v1.51/containers/c/archive,   false, false, false",
    "GET,  /exec/e/json,                  false, false, false",
  })
  void classifiesHijackedAndLongLivedRequestsBeforeForwarding(
      String method, String path, boolean upgrade, boolean raw, boolean longLived) {
    assertThat(ConnectionRequirements.of(HttpMethod.valueOf(method), path, upgrade))
        .isEqualTo(new ConnectionRequirements(raw, longLived));
  }
}
