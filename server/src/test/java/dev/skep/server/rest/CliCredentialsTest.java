package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.GitSource;
import dev.skep.api.state.Samples;
import dev.skep.server.cluster.membership.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that cluster-level objects and stacks do not share secrets. */
class CliCredentialsTest {
  private static final String[] DEPLOY = {"apply", "-f", "shop.yml", "-s", "shop"};

  private final CliFixture cli;

  CliCredentialsTest(@TempDir Path directory) throws IOException {
    cli = new CliFixture(directory);
    cli.write("key.txt", "value");
    cli.write(
        "shop.yml",
        "{services: {web: {image: web, secrets: [key]}}, secrets: {key: {file: key.txt}}}");
  }

  @AfterEach
  void close() {
    cli.close();
  }

  private CliFixture.CliResult apply(String kind, String spec) throws IOException {
    cli.write(
        "object.yml",
        "{apiVersion: skep.dev/v1, kind: %s, metadata: {name: default}, spec: {%s}}"
            .formatted(kind, spec));
    return cli.skep("apply", "-f", "object.yml");
  }

  @Test
  void objectsCannotNameTheSecretOfAStack() throws IOException {
    cli.runOk(DEPLOY);
    String url = "url: 'https://127.0.0.1:1/a', ";

    assertThat(
            List.of(
                apply(
                    "Ingress",
                    "acme: {dns: {provider: cloudflare, hosts: [a.example.com], secrets: {TOKEN: shop_key}}}"),
                apply(
                    "Backup",
                    "volumes: [data], repository: {url: '/backups', secrets: {password: shop_key}}"),
                apply("GitSource", url + "credentials: {token: shop_key}"),
                apply("GitSource", url + "webhookSecret: shop_key"),
                apply("Notification", url + "signingKey: shop_key"),
                apply("Notification", url + "headers: {Token: '{{secret:shop_key}}'}"),
                apply("Notification", url + "body: {token: '{{secret:shop_key}}'}"),
                apply("Notification", "url: 'https://127.0.0.1:1/{{secret:shop_key}}'")))
        .allSatisfy(result ->
            assertThat(result.err())
                .contains("cannot use secret shop_key, because it belongs to stack shop"));
  }

  @Test
  void stackCannotSupplyASecretThatAnObjectNames() throws IOException {
    assertThat(apply("Notification", "url: 'https://127.0.0.1:1/', signingKey: shop_key").code())
        .isZero();

    assertThat(cli.skep(DEPLOY).err()).contains("secret shop_key cannot belong to stack shop");
  }

  @Test
  void referenceFromAnEarlierReleaseKeepsWorkingAndIsReported() throws IOException {
    cli.runOk(DEPLOY);
    Await.on(
        cli.manager()
            .cluster()
            .submit(
                "test",
                (_, request) -> {
                  GitSource source = Samples.source("old");
                  TransactionBuilder tx = new TransactionBuilder(request, "test");
                  tx.create(source.withSpec(source.spec().withWebhookSecret("shop_key")));
                  return tx.build();
                }));

    cli.write("key.txt", "rotated");
    cli.runOk(DEPLOY);
    assertThat(cli.skep("status").out()).contains("Git source old uses secret shop_key");
  }
}
