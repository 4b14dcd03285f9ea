package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.leader.tag.TagRegistry;
import dev.skep.server.ops.images.DigestResolver;
import dev.skep.server.ops.images.FakeImageResolver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests registry credentials, from the file that {@code docker login} writes to the cluster state.
 */
class CliRegistriesTest {
  @TempDir private Path directory;
  private CliFixture cli;

  @BeforeEach
  void start() throws IOException {
    cli = new CliFixture(directory);
    // ann:hunter2
    cli.write("config.json", "{\"auths\": {\"reg:5000\": {\"auth\": \"YW5uOmh1bnRlcjI=\"}}}");
    cli.write("s.yml", "services: {web: {image: 'reg:5000/team/app:1'}, db: {image: 'db:1'}}\n");
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  @Test
  void storesListsAndRemovesClusterWideCredentials() {
    assertThat(cli.runOk("registry", "login", "reg:5000"))
        .isEqualTo("Stored credentials for reg:5000 for all nodes\n");
    assertThat(cli.runOk("registry", "ls")).containsPattern("reg:5000 +all services +.+ ago");
    cli.runOk("registry", "logout", "reg:5000");
    assertThat(cli.runOk("registry", "ls")).doesNotContain("reg:5000");
    assertThat(cli.skep("registry", "logout", "reg:5000").err())
        .isEqualTo("Error: not logged in to reg:5000\n");
    assertThat(cli.skep("registry", "login").err())
        .contains("no Docker credentials found for docker.io");
    assertThat(cli.skep("registry", "login", "-u", "ann").code()).isEqualTo(2);
  }

  @Test
  void storesCredentialsThatCannotBeVerifiedOnlyWithForce() throws IOException {
    FakeImageResolver registry = new FakeImageResolver();
    Path other = Files.createDirectory(directory.resolve("verified"));
    try (DigestResolver images =
            new DigestResolver(registry, TagRegistry.NONE, InstantSource.system());
        CliFixture verified = new CliFixture(other, images)) {
      // ann:wrong
      verified.write("config.json", "{\"auths\": {\"reg:5000\": {\"auth\": \"YW5uOndyb25n\"}}}");
      assertThat(verified.skep("registry", "login", "reg:5000").err())
          .contains("cannot log in to reg:5000: 401 Unauthorized");
      assertThat(verified.runOk("registry", "ls", "-q")).isEmpty();

      verified.write("config.json", Files.readString(directory.resolve("config.json")));
      verified.runOk("registry", "login", "reg:5000");

      registry.setUnreachable(true);
      assertThat(verified.skep("registry", "login", "reg:5000").err())
          .contains("no route to host", "--force");
      verified.runOk("registry", "login", "--force", "reg:5000");
    }
  }

  @Test
  void repositoryPathIsRejectedBecauseCredentialsApplyToTheWholeRegistry() {
    cli.runOk("registry", "login", "https://reg:5000/v2/");

    for (String command : List.of("login", "logout")) {
      assertThat(cli.skep("registry", command, "reg:5000/team").err())
          .contains("credentials apply to a whole registry", "use 'reg:5000'");
    }
    assertThat(cli.runOk("registry", "ls")).contains("reg:5000");
  }

  @Test
  void stackCredentialsAttachOnlyToServicesUsingThatRegistry() {
    cli.runOk("apply", "-f", "s.yml", "-s", "shop", "--with-registry-auth");
    assertThat(cli.runOk("registry", "ls", "--format", "{{.registry}} {{.service}}"))
        .isEqualTo("reg:5000 shop_web\n");
    assertThat(cli.runOk("apply", "-f", "s.yml", "-s", "shop")).doesNotContain("updated");
    assertThat(cli.runOk("registry", "ls", "-q"))
        .as("credentials are kept")
        .isEqualTo("reg:5000\n");
    cli.runOk("stack", "rm", "shop");
    assertThat(cli.runOk("registry", "ls", "-q")).isEmpty();
  }

  @Test
  void registryAuthFlagWarnsWhenCredentialsAreMissing() {
    assertThat(
            cli.skep("service", "create", "-d", "--name=db", "--with-registry-auth", "db:1").err())
        .contains("config.json has no credentials for docker.io");
  }

  @Test
  void dockerHubCredentialsAreNotAttachedToImageOnRegistryWithUppercaseName() throws IOException {
    cli.write("config.json", "{\"auths\": {\"docker.io\": {\"auth\": \"YW5uOmh1bnRlcjI=\"}}}");
    assertThat(
            cli.skep("service", "create", "-d", "--name=a", "--with-registry-auth", "MyReg/app:1")
                .err())
        .contains("config.json has no credentials for MyReg");
    assertThat(cli.runOk("registry", "ls", "-q")).isEmpty();
  }

  @Test
  void serviceCredentialsAreNotShownByInspect() {
    cli.runOk("service", "create", "-d", "--name=web", "--with-registry-auth", "reg:5000/app:1");
    cli.runOk("service", "update", "-d", "--with-registry-auth", "--env-add=A=1", "web");
    assertThat(cli.runOk("registry", "ls", "-q")).isEqualTo("reg:5000\n");
    assertThat(cli.runOk("service", "inspect", "web")).doesNotContain("hunter2", "YW5u", "login");
  }
}
