package dev.skep.server.audit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import dev.skep.api.value.AccessToken;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.AuditRecord;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Fuzzes the path and query of a request, which are audited even if it is not authenticated. */
class RequestTargetFuzzTest implements FuzzTarget {
  private static final AccessToken TOKEN = new AccessToken("p".repeat(50), "s".repeat(25));

  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.utf8(
        "/v1.44/containers/web%2F1/archive?path=%2Fetc&force=1",
        "/skep/v1/tasks/abc/exec/def/start", "/skep/v1/tokens/" + TOKEN.text());
  }

  @Override
  public boolean check(byte[] input) {
    String uri = new String(input, StandardCharsets.ISO_8859_1);
    for (String method : List.of("GET", "POST")) {
      AuditRules.isAudited(method, uri, uri);
    }
    AuditRecord record =
        AuditRecord.of(AuditRecord.ANONYMOUS, "", AuditRules.describeRequest("GET", uri));
    String line = new String(ApiCodec.encode(record).getBytes(UTF_8), UTF_8);
    assertThat(record.request()).doesNotContain(TOKEN.text()).doesNotContainPattern("\\p{Cc}");
    assertThat(line).hasSizeLessThan(2_000);
    assertThat(ApiCodec.decode(line, AuditRecord.class)).isEqualTo(record);
    return true;
  }
}
