package dev.skep.server.access;

import static dev.skep.server.access.AccessFixture.files;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Access;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.AuditRecord;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests what both APIs record. Every confidential value contains a canary. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AuditRecordingTest {
  private static final String STACK =
      "services: {web: {image: web:1, environment: {PASSWORD: canary-%s}}}";

  private AccessFixture cluster;
  private String task;

  @BeforeAll
  void start(@TempDir Path directory) {
    cluster = new AccessFixture(directory);
    cluster.apply("shop", STACK.formatted(1));
    task = cluster.awaitTask("shop_web");
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  @AfterEach
  void assertNoRecordHasASecret() {
    assertThat(records().toString()).doesNotContain("canary");
  }

  private List<AuditRecord> records() {
    String json = cluster.require(Access.ADMIN, "GET /skep/v1/node/audit", "");
    return ApiCodec.decode(json, AuditRecord.Page.class).records();
  }

  /** Sends a request, and returns the records that it caused. */
  private List<AuditRecord> send(Access as, String request, String body) {
    int before = records().size();
    cluster.send(as, request, body);
    return records().stream().skip(before).toList();
  }

  @Test
  void changeRecordsTheClientAndTheObjectsButNotTheirFields() {
    cluster.apply("blog", STACK.formatted(1));

    AuditRecord record =
        send(Access.ADMIN, "POST /skep/v1/stacks/blog", files(STACK.formatted(2), false)).getLast();

    assertThat(record.user()).isEqualTo(System.getProperty("user.name"));
    assertThat(record.address()).isEqualTo("local");
    assertThat(record.request()).isEqualTo("POST /skep/v1/stacks/blog");
    assertThat(record.outcome()).isEqualTo(AuditRecord.SUCCEEDED);
    assertThat(record.details()).contains("service blog_web updated");
  }

  @Test
  void dockerApiChangeNamesItsObject() {
    assertThat(send(Access.ADMIN, "POST /secrets/create", "{\"Name\":\"key\",\"Data\":\"YQ==\"}"))
        .singleElement()
        .returns("secret key created", AuditRecord::details);
  }

  @Test
  void readsAndDryRunsAreNotRecorded() {
    assertThat(send(Access.VIEWER, "GET /skep/v1/services", "")).isEmpty();
    assertThat(send(Access.ADMIN, "POST /skep/v1/stacks/shop", files(STACK.formatted(3), true)))
        .isEmpty();
  }

  @Test
  void deniedAndInvalidRequestsAreRejections() {
    for (String request :
        List.of("GET /skep/v1/audit", "DELETE /services/shop_web", "GET /containers/json")) {
      assertThat(send(Access.VIEWER, request, ""))
          .extracting(AuditRecord::outcome)
          .containsExactly(AuditRecord.DENIED);
    }
    assertThat(send(Access.ADMIN, "POST /skep/v1/stacks/shop", files("canary: 1", false)))
        .extracting(AuditRecord::outcome)
        .containsExactly(AuditRecord.FAILED);
  }

  @Test
  void engineWriteIsRecordedWithoutItsArguments() {
    assertThat(send(Access.ADMIN, "POST /v1.44/build?buildargs=canary", ""))
        .singleElement()
        .returns("POST /v1.44/build", AuditRecord::request)
        .returns(AuditRecord.RELAYED, AuditRecord::outcome);
  }

  @Test
  void containerActionsNameTheTask() {
    String path = "/skep/v1/tasks/" + task;
    String exec = "{\"command\":[\"mysql\",\"-pcanary\"],\"environment\":[\"A=canary\"]}";

    assertThat(send(Access.ADMIN, "POST " + path + "/exec", exec).getFirst().details())
        .contains("shop_web.1", "exec mysql with 1 argument");
    assertThat(send(Access.ADMIN, "GET " + path + "/archive?path=/etc", "").getFirst().details())
        .contains("shop_web.1", "read /etc");
    assertThat(send(Access.ADMIN, "POST " + path + "/forward?port=80", "").getFirst().details())
        .contains("shop_web.1", "connection to port 80");
  }

  @Test
  void tokenRecordShowsItsRights() {
    String token =
        "{\"name\":\"ci\",\"role\":\"deployer\",\"stacks\":[\"shop\"],\"grants\":[\"privileged\"]}";

    assertThat(send(Access.ADMIN, "POST /skep/v1/tokens", token).getLast().details())
        .matches("token ci created, ID \\w+, role deployer, stack shop, grant privileged");
  }

  @Test
  void joinTokenRotationNamesTheClientInTheRecordAndTheEvent() {
    assertThat(send(Access.ADMIN, "POST /skep/v1/swarm/join-token", "{\"role\":\"worker\"}"))
        .singleElement()
        .extracting(AuditRecord::details, InstanceOfAssertFactories.STRING)
        .contains("worker join token rotated");
    assertThat(cluster.require(Access.ADMIN, "GET /skep/v1/events", ""))
        .contains(System.getProperty("user.name") + ": worker join token rotated");
  }

  @Test
  void requestThatFailsAfterACommitIsNotARejection() {
    long version = cluster.state().cluster().orElseThrow().meta().version();
    // The labels are committed before the root CA is found to be invalid.
    String spec =
        "{\"Labels\":{\"a\":\"b\"},\"CAConfig\":{\"SigningCACert\":\"x\",\"SigningCAKey\":\"x\"}}";

    assertThat(send(Access.ADMIN, "POST /swarm/update?version=" + version, spec))
        .singleElement()
        .returns(AuditRecord.PARTIAL, AuditRecord::outcome)
        .returns("cluster default updated", AuditRecord::details);
  }

  @Test
  void paddingCannotHideThePath() {
    assertThat(send(Access.VIEWER, "DELETE /" + "./".repeat(200) + "services/shop_web", ""))
        .extracting(AuditRecord::request)
        .containsExactly("DELETE /services/shop_web");
  }

  @Test
  void denialNamesTheSettingThatRequiresAGrant() {
    String stack = "services: {web: {image: web:1, cap_add: [all], environment: {A: canary}}}";

    assertThat(
            send(AccessFixture.SHOP_DEPLOYER, "POST /skep/v1/stacks/shop-t", files(stack, false)))
        .extracting(AuditRecord::details)
        .singleElement(InstanceOfAssertFactories.STRING)
        .contains("shop-t_web", "capability ALL requires the grant 'privileged'");
  }

  @Test
  void denialNamesTheObjectThatThePathIdentifies() {
    String path = "/skep/v1/tasks/" + task;
    for (String request :
        List.of(
            "POST " + path + "/exec",
            "HEAD " + path + "/archive?path=/etc",
            "POST " + path + "/forward?port=80",
            "DELETE /v1.44/services/"
                + cluster.state().serviceByName("shop_web").orElseThrow().id())) {
      String body = request.endsWith("/exec") ? "{\"command\":[\"sh\"]}" : "";
      assertThat(send(Access.VIEWER, request, body))
          .extracting(AuditRecord::details)
          .singleElement(InstanceOfAssertFactories.STRING)
          .contains("shop_web", "has the viewer role");
    }
  }
}
