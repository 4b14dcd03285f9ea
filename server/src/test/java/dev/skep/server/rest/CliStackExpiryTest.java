package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code skep apply --ttl}, from the CLI to the controllers. */
class CliStackExpiryTest {
  @TempDir private Path directory;
  private CliFixture cli;

  @BeforeEach
  void start() throws IOException {
    cli = new CliFixture(directory);
    cli.write(
        "app.yml", "services: {db: {image: db:1, volumes: ['data:/data']}}\nvolumes: {data: {}}\n");
    cli.write("shared.yml", "volumes: {data: {external: true}}\n");
    cli.write("private.yml", "volumes: {data: !override {}}\n");
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private CliResult apply(String arguments) {
    return cli.skep(("apply -f app.yml " + arguments).split(" "));
  }

  @Test
  void stackShowsItsExpiryAndExpires() {
    assertThat(apply("-s shop").code()).isZero();
    assertThat(cli.runOk("stack", "ls")).doesNotContain("EXPIRES");

    assertThat(apply("-f shared.yml -f private.yml -s pr-42 --ttl 3d").out())
        .contains("Stack pr-42 expires in 3d");
    assertThat(cli.runOk("stack", "ls"))
        .contains("EXPIRES IN")
        .containsPattern("pr-42 .* (3 days|2 days|72 hours)");
    assertThat(cli.runOk("describe", "stack", "pr-42")).contains("Expires:");
    assertThat(cli.skep("stack", "deploy", "-c", "app.yml", "pr-42").err())
        .contains("it expires 3d after this apply");

    assertThat(apply("-s pr-42 --ttl 30s").code()).isZero();
    cli.manager().skipTime(Duration.ofSeconds(30));

    assertThat(cli.runOk("stack", "ls")).contains("shop").doesNotContain("pr-42");
  }

  @Test
  void planDoesNotPromiseThatAVolumeKeepsItsData() throws IOException {
    assertThat(apply("-s pr-1 --ttl 3d").code()).isZero();
    cli.write("app.yml", "services: {web: {image: web:1}}\n");

    assertThat(apply("-s pr-1 --dry-run").out())
        .contains("volume pr-1_data at /data (the volume is deleted with the expiring stack");
  }

  @Test
  void badInputChangesNothing() {
    assertThat(apply("-s shop").code()).isZero();
    long revision = cli.manager().settledRevision();

    assertThat(apply("-s shop --ttl 3d").err()).contains("stack shop is permanent");
    assertThat(apply("-f shared.yml -s pr-1 --ttl 3d").err())
        .contains("app.yml:1", "volume data of service pr-1_db is external");
    assertThat(apply("-s pr-1 --ttl 3").err()).contains("invalid duration '3'");
    assertThat(apply("-s pr-1 --ttl 0s").err()).contains("between 1s and 365d");
    assertThat(apply("--set prod --ttl 3d").err()).contains("an apply set cannot expire");
    assertThat(apply("-s pr-1 --ttl 3d --dry-run").out()).contains("would expire in 3d");

    assertThat(cli.revision()).isEqualTo(revision);
  }
}
