package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.leader.certificate.TestCertificate;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the routes of a Compose file survive the commands that read and change a service. */
class CliRouteManifestTest {
  private static final String STACK =
      """
      name: shop
      services:
        web:
          image: web:1
          x-skep:
            routes:
              - shop.test:8000
              - {host: shop.test, path: /admin, port: 8001, basic_auth: users}
      secrets:
        users: {file: ./users}
      """;

  private static final String OWN_CERTIFICATE =
      """
      name: shop
      services:
        web:
          image: web:1
          deploy: {update_config: {monitor: 10ms}}
          x-skep:
            routes:
              - {host: shop.test, tls_certificate: chain, tls_key: key}
      secrets:
        chain: {file: ./chain}
        key: {file: ./key}
      """;

  private final CliFixture cli;

  CliRouteManifestTest(@TempDir Path directory) {
    cli = new CliFixture(directory);
  }

  @BeforeEach
  void writeFiles() throws IOException {
    cli.write("stack.yml", STACK);
    writeUser("alice");
  }

  @AfterEach
  void close() {
    cli.close();
  }

  private void writeUser(String name) throws IOException {
    cli.write("users", name + ":$2y$05$" + "a".repeat(53));
  }

  private String diff() {
    return cli.skep("diff", "-f", "stack.yml").out();
  }

  @Test
  void routesSurviveServiceUpdateAndAppearInDiffAndExport() throws IOException {
    assertThat(diff()).containsPattern("x-skep.routes\\[shop.test/admin].port.*8001");
    cli.runOk("apply", "-f", "stack.yml");

    cli.runOk("service", "update", "--detach", "--env-add", "A=b", "shop_web");

    assertThat(diff()).contains("environment.A").doesNotContain("routes");
    assertThat(cli.runOk("get", "stack", "shop", "-o", "yaml"))
        .contains("host: shop.test", "basic_auth: users");
    assertThat(cli.skep("secret", "rm", "shop_users").err()).contains("in use");
    writeUser("bob");
    assertThat(diff()).contains("x-skep.routes[shop.test/admin].basic_auth.content");
  }

  @Test
  void validateReportsTheLineOfAnInvalidRoute() throws IOException {
    cli.write("stack.yml", STACK.replace("/admin", "admin"));

    CliFixture.CliResult result = cli.skep("validate", "-f", "stack.yml");

    assertThat(result.code()).isNotZero();
    assertThat(result.out() + result.err()).contains("stack.yml:8:35", "invalid route path");
  }

  @Test
  void unusableCertificateIsRejectedBeforeAnythingIsStored() throws IOException {
    TestCertificate shop = TestCertificate.of("shop.test");
    TestCertificate other = TestCertificate.of("other.test");

    writeCertificate(shop.pem(), other.keyPem());
    assertRejected("stack.yml:8:46", "the private key does not belong");
    writeCertificate(other.pem(), other.keyPem());
    assertRejected("stack.yml:8:46", "not valid for shop.test");
    writeCertificate("canary", shop.keyPem());
    assertRejected("stack.yml:8:46", "'tls_certificate' is invalid");
    writeCertificate(shop.pem(), "canary");
    assertRejected("stack.yml:8:46", "'tls_key' is invalid");
  }

  @Test
  void expiredCertificateIsRejectedButAFutureOneIsStored() throws IOException {
    writeCertificateFromDay(-100);
    assertRejected("stack.yml:8:46", "the certificate expired at");

    writeCertificateFromDay(100);
    cli.runOk("apply", "-f", "stack.yml");
  }

  @Test
  void secretUpdateRejectsAnExpiredCertificate() throws IOException {
    TestCertificate valid = writeCertificateFromDay(0);
    cli.write("stack.yml", OWN_CERTIFICATE.replace("tls_key: key", "tls_key: chain"));
    cli.write("chain", valid.pem() + valid.keyPem());
    cli.runOk("apply", "-f", "stack.yml");
    TestCertificate old = TestCertificate.of("shop.test", Instant.EPOCH);
    cli.write("chain", old.pem() + old.keyPem());

    assertThat(cli.skep("secret", "update", "shop_chain", "chain").err())
        .contains("the certificate expired at");
  }

  @Test
  void certificateThatExpiredAfterItsDeploymentBlocksNoApplyOrRollback() throws IOException {
    TestCertificate first = writeCertificateFromDay(-89);
    cli.runOk("apply", "-f", "stack.yml");
    cli.manager().skipTime(Duration.ofDays(2));
    cli.runOk("network", "create", "advances-the-time");

    cli.write("stack.yml", OWN_CERTIFICATE.replace("web:1", "web:2"));
    cli.runOk("apply", "-f", "stack.yml");
    writeCertificateFromDay(0);
    cli.runOk("apply", "-f", "stack.yml");
    cli.runOk("stack", "rollback", "--to", "2", "shop");
    cli.runOk("apply", "-f", "stack.yml");
    // A Git source applies the earlier files after a revert.
    writeCertificate(first.pem(), first.keyPem());
    cli.runOk("apply", "-f", "stack.yml");

    writeCertificateFromDay(-89);
    assertThat(cli.skep("apply", "-f", "stack.yml").err()).contains("the certificate expired at");
  }

  @Test
  void certificateIsCheckedAgainstAnExternalKey() throws IOException {
    TestCertificate shop = TestCertificate.of("shop.test");
    writeCertificate(shop.pem(), TestCertificate.of("shop.test").keyPem());
    cli.runOk("secret", "create", "key", "key");
    cli.write("stack.yml", OWN_CERTIFICATE.replace("file: ./key", "external: true"));
    assertRejected("stack.yml:8:46", "the private key does not belong");

    cli.write("key", shop.keyPem());
    cli.runOk("secret", "update", "key", "key");
    cli.runOk("apply", "-f", "stack.yml");
  }

  @Test
  void encryptedPasswordFileIsCheckedAfterDecryption() throws IOException {
    String key = cli.runOk("secret", "key", "create", "shop", "--stack=shop").strip();
    String valid = cli.runOk("secret", "encrypt", "-r", key, "users");
    cli.write("users", "alice:canary");
    cli.write("users", cli.runOk("secret", "encrypt", "-r", key, "users"));

    assertRejected("stack.yml:8:", "not a valid password file: line 1");
    cli.write("users", valid);
    cli.runOk("apply", "-f", "stack.yml");
  }

  /** Writes a certificate that is valid for 90 days, starting on a day relative to today. */
  private TestCertificate writeCertificateFromDay(int day) throws IOException {
    TestCertificate shop =
        TestCertificate.of("shop.test", Instant.now().plus(Duration.ofDays(day)));
    writeCertificate(shop.pem(), shop.keyPem());
    return shop;
  }

  private void writeCertificate(String chain, String key) throws IOException {
    cli.write("stack.yml", OWN_CERTIFICATE);
    cli.write("chain", chain);
    cli.write("key", key);
  }

  private void assertRejected(String position, String message) {
    for (String command : List.of("apply --dry-run -f stack.yml", "apply -f stack.yml")) {
      CliFixture.CliResult result = cli.skep(command.split(" ", -1));

      assertThat(result.code()).isNotZero();
      assertThat(result.out() + result.err()).contains(position, message).doesNotContain("canary");
    }
    assertThat(cli.runOk("secret", "ls")).doesNotContain("shop_");
  }

  @Test
  void describeShowsTheUseOfQuotas() throws Exception {
    String create = "token create limited --role deployer --stack quota --quota ";
    assertThat(cli.skep((create + "disk=1g").split(" ", -1)).err()).contains("must be one of");
    assertThat(cli.skep((create + "tasks=0").split(" ", -1)).err()).contains("greater than 0");
    assertThat(cli.skep("token", "create", "v", "--role", "viewer", "--quota", "tasks=1").err())
        .contains("a quota applies only to the deployer role");
    cli.runOk((create + "tasks=50,memory=2g").split(" ", -1));
    cli.write("quota.yml", "services: {web: {image: 'a:1', deploy: {replicas: 2}}}");
    cli.runOk("stack", "deploy", "-c", "quota.yml", "quota");

    assertThat(cli.runOk("describe", "stack", "quota"))
        .containsPattern("token limited +2/50 +0 +0B/2GiB +[0-9.]+KiB/32MiB");
    assertThat(cli.runOk("token", "ls")).contains("tasks=2/50,memory=0B/2GiB,stored=");
    assertThat(cli.runOk("describe", "cluster")).containsPattern("cluster +\\d+/367001 ");
  }

  @Test
  void tokenKeepsItsDomains() {
    String create = "token create ci --role deployer --stack shop --domain ";

    assertThat(cli.skep((create + "https://shop.test").split(" ", -1)).err())
        .contains("invalid domain");
    cli.runOk((create + "*.shop.test").split(" ", -1));
    assertThat(cli.runOk("token", "ls")).contains("DOMAINS", "*.shop.test");
  }
}
