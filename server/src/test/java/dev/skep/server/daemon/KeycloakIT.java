package dev.skep.server.daemon;

import static org.awaitility.Awaitility.await;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.testbed.Repository;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;

/** Signs in with Keycloak, as a confidential client that must use PKCE. */
class KeycloakIT extends SignInScenario {
  private static final String VERSION = "26.4.0";
  private static final String USER = "/acme/users/bob-id";
  private static final String REALM =
      """
      {"id": "acme", "realm": "acme", "enabled": true, "groups": [{"id": "ops-id", "name": "ops"}],
       "users": [{"id": "bob-id", "username": "bob", "firstName": "Bob", "lastName": "Test", "enabled": true,
         "email": "bob@example.com", "emailVerified": true, "groups": ["/ops"],
         "credentials": [{"type": "password", "value": "%1$s"}]}],
       "clients": [{"clientId": "skep", "secret": "%1$s", "publicClient": false, "redirectUris": ["%2$s", "%3$s"],
         "attributes": {"oauth2.device.authorization.grant.enabled": "true", "pkce.code.challenge.method": "S256"},
         "protocolMappers": [{"name": "groups", "protocol": "openid-connect",
           "protocolMapper": "oidc-group-membership-mapper",
           "config": {"claim.name": "groups", "id.token.claim": "true", "full.path": "false"}}]}]}\
      """;

  private final int port = ReservedPorts.reserve();
  private final String url = "https://127.0.0.1:" + port;

  @SuppressWarnings("NullAway.Init")
  private Process keycloak;

  @Override
  Map<String, Object> startProvider(String dashboard) throws IOException {
    Command.of(
            "mvn",
            "--quiet",
            "--non-recursive",
            "--file=" + Repository.resolve("pom.xml"),
            "dependency:copy",
            "-Dartifact=org.keycloak:keycloak-quarkus-dist:" + VERSION + ":tar.gz",
            "-DoutputDirectory=" + directory)
        .run(Duration.ofMinutes(10))
        .orThrow();
    Path archive = directory.resolve("keycloak-quarkus-dist-" + VERSION + ".tar.gz");
    Command.of("tar", "-xzf", archive.toString(), "-C", directory.toString()).run().orThrow();
    ProcessBuilder server =
        new ProcessBuilder(
                directory.resolve("keycloak-" + VERSION + "/bin/kc.sh").toString(),
                "start-dev",
                "--http-host=127.0.0.1",
                "--http-enabled=false",
                "--https-port=" + port,
                "--https-certificate-file=" + directory.resolve("cert.pem"),
                "--https-certificate-key-file=" + directory.resolve("key.pem"),
                "--bootstrap-admin-username=admin",
                "--bootstrap-admin-password=" + PASSWORD)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("keycloak.log").toFile());
    server.environment().put("JAVA_OPTS_APPEND", "-XX:TieredStopAtLevel=1");
    keycloak = server.start();
    await()
        .atMost(Duration.ofMinutes(20))
        .pollInterval(Duration.ofSeconds(2))
        .failFast("Keycloak has exited", () -> !keycloak.isAlive())
        .until(() -> requestToken().succeeded());
    admin("POST", "", REALM.formatted(PASSWORD, dashboard, LOOPBACK));
    return Map.of("issuer", url + "/realms/acme", "clientId", "skep", "clientSecret", "client");
  }

  @AfterEach
  void stopProvider() {
    keycloak.descendants().forEach(ProcessHandle::destroyForcibly);
    keycloak.destroyForcibly().onExit().join();
  }

  private ExecResult requestToken() {
    String form = "grant_type=password&client_id=admin-cli&username=admin&password=" + PASSWORD;
    return Command.of(
            "curl", "-fsSk", "-d", form, url + "/realms/master/protocol/openid-connect/token")
        .run();
  }

  private void admin(String method, String path, String json) {
    String token = JsonReader.read(requestToken().orThrow().stdout()).at("access_token").text();
    Command.of(
            "curl",
            "-fsSk",
            "-X" + method,
            "--oauth2-bearer",
            token,
            "--json",
            json,
            url + "/admin/realms" + path)
        .run()
        .orThrow();
  }

  /** A restart takes long, so the server hangs instead. */
  @Override
  void setAvailable(boolean available) {
    Command.of("kill", available ? "-CONT" : "-STOP", String.valueOf(keycloak.pid()))
        .run()
        .orThrow();
  }

  @Override
  void rotateKey() {
    admin(
        "POST",
        "/acme/components",
        """
        {"name": "next", "parentId": "acme", "providerId": "rsa-generated",
         "providerType": "org.keycloak.keys.KeyProvider", "config": {"priority": ["200"]}}\
        """);
  }

  @Override
  void leaveGroup() {
    admin("DELETE", USER + "/groups/ops-id", "{}");
  }

  @Override
  void disableUser() {
    admin("PUT", USER, "{\"enabled\": false}");
  }
}
