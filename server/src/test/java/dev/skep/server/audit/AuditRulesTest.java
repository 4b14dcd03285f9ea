package dev.skep.server.audit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.rest.AuditRecord;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AuditRulesTest {
  @ParameterizedTest
  @CsvSource({
    "POST, /skep/v1/a-future-route, true",
    "DELETE, /v1.44/containers/resize, true",
    "DELETE, /v1.44/containers/abc/wait, true",
    "POST, /v1.44/exec/abc/start, true",
    "POST, /containers/..%2Fx/wait, true",
    "GET, /skep/v1/tasks/abc/archive, true",
    "GET, /v1.44/containers/abc%2Farchive, true",
    "GET, /containers/abc/attach/ws, true",
    "GET, /images/get, true",
    "GET, /v1.44/swarm, true",
    "GET, /skep/v1/swarm/join-token, true",
    "GET, /skep/v1/swarm/unlock-key, true",
    "GET, /swarm/unlockkey, true",
    "GET, /skep/v1/services/archive, false",
    "GET, /services/swarm, false",
    "HEAD, /skep/v1/tasks/abc/archive, false",
    "POST, /skep/v1/node/exec/abc/start, false",
    "POST, /v1.44/exec/abc/resize, false"
  })
  void auditsWritesAndSensitiveReads(String method, String path, boolean expected) {
    assertThat(AuditRules.isAudited(method, path + "?a=b", path)).isEqualTo(expected);
  }

  @Test
  void requestKeepsOnlySafeParameters() {
    assertThat(AuditRules.describeRequest("POST", "/build?buildargs=secret&tag=1"))
        .isEqualTo("POST /build?tag=1");
    assertThat(AuditRules.describeRequest("POST", "/a%zz?name=%zz"))
        .isEqualTo("POST /a%zz?(malformed query)");
  }

  @Test
  void commandKeepsOnlyTheExecutable() {
    assertThat(AuditRules.describeCommand(List.of("mysql", "-psecret")))
        .isEqualTo("mysql with 1 argument");
    assertThat(AuditRules.describeCommand(List.of("mysql -psecret"))).isEqualTo("mysql");
    assertThat(AuditRules.describeCommand(List.of("KEY=secret"))).isEqualTo("KEY");
  }

  @Test
  void recordHasNoControlCharactersAndNoPastedToken() {
    String request = AuditRules.describeRequest("DELETE", "/%1B%0A/SKEPTKN-1-abc-secret");

    assertThat(AuditRecord.of("root", "local", request).request())
        .isEqualTo("DELETE /??/SKEPTKN-…");
    assertThat(AuditRecord.of("root", "local", "a\u2028AGE-SECRET-KEY-1ABC").request())
        .isEqualTo("a?AGE-SECRET-KEY-…");
  }
}
