package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Service;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests standalone secrets and configs, from the CLI to the services that use them. */
class CliPayloadsTest {
  @TempDir private Path directory;
  private CliFixture cli;

  @BeforeEach
  void start() throws IOException {
    cli = new CliFixture(directory);
    cli.write("key.txt", "hunter2");
    cli.write("empty", "");
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private ClusterState state() {
    return cli.manager().store().state();
  }

  private String error(String... arguments) {
    CliResult result = cli.skep(arguments);
    assertThat(result.code()).isEqualTo(1);
    return result.err();
  }

  @Test
  void createsListsInspectsAndRemovesSecret() {
    String id = cli.runOk("secret", "create", "--label", "x=y", "key", "key.txt").strip();
    assertThat(state().idByName(Kind.SECRET, "key").map(Object::toString)).contains(id);
    assertThat(cli.runOk("secret", "ls"))
        .startsWith("ID                          NAME      DRIVER    CREATED")
        .containsPattern(id + "   key {17}.+ ago");
    assertThat(cli.runOk("secret", "ls", "-q", "--filter", "name=ke", "-f", "label=x"))
        .isEqualTo(id + "\n");
    assertThat(cli.runOk("secret", "ls", "-q", "--filter", "label=x=z")).isEmpty();
    assertThat(cli.runOk("secret", "inspect", "key"))
        .contains("\"ID\": \"" + id + "\"", "\"Name\": \"key\"", "\"x\": \"y\"", "\"Index\": ")
        .doesNotContain("hunter2", "Data");
    assertThat(cli.runOk("secret", "inspect", "--pretty", "key"))
        .startsWith(
            "ID:              " + id + "\nName:              key\nLabels:\n - x=y\nDriver: ");
    assertThat(cli.runOk("secret", "rm", "key")).isEqualTo("key\n");
    assertThat(cli.runOk("secret", "ls", "-q")).isEmpty();
    assertThat(error("secret", "rm", "key")).isEqualTo("Error: secret key not found\n");
    assertThat(state().events().map(event -> event.reason()))
        .contains("SecretCreated", "SecretRemoved");
  }

  @Test
  void configCommandManagesConfigsAndPrintsStackFiles() throws IOException {
    cli.runOk("config", "create", "conf", "key.txt");
    assertThat(cli.runOk("config", "inspect", "conf")).contains("\"Data\": \"aHVudGVyMg==\"");
    assertThat(cli.runOk("config", "inspect", "--pretty", "conf")).endsWith("Data:\nhunter2\n");
    assertThat(cli.runOk("config", "ls"))
        .startsWith("ID                          NAME      CREATED");
    cli.write("s.yml", "services: {web: {image: 'web:1'}}\n");
    assertThat(cli.runOk("config", "-f", "s.yml")).contains("image: web:1");
    assertThat(cli.runOk("config", "rm", "conf")).isEqualTo("conf\n");
  }

  @Test
  void servicesReferencePayloadsByNameAndBlockTheirRemoval() {
    cli.runOk("secret", "create", "key", "key.txt");
    cli.runOk("config", "create", "--template-driver", "golang", "conf", "key.txt");
    cli.runOk(
        "service",
        "create",
        "-d",
        "--name=web",
        "--secret=key",
        "--config=source=conf,target=/c",
        "web:1");
    Service web = state().serviceByName("web").orElseThrow();
    var container = state().spec(web.id()).orElseThrow().task().container();
    assertThat(container.secrets().getFirst().digest()).isNotEmpty();
    assertThat(container.configs().getFirst().isTemplate()).isTrue();
    assertThat(container.secrets().getFirst().isTemplate()).isFalse();

    assertThat(error("secret", "rm", "key"))
        .isEqualTo("Error: secret 'key' is in use by the following service: web\n");
    cli.runOk("service", "create", "-d", "--name=also", "--secret=key", "web:1");
    assertThat(error("secret", "rm", "key"))
        .isEqualTo("Error: secret 'key' is in use by the following services: also, web\n");

    cli.runOk("service", "update", "-d", "--secret-rm=key", "--config-rm=conf", "web");
    assertThat(state().spec(web.id()).orElseThrow().task().container().secrets())
        .isEqualTo(List.<FileReference>of());
  }

  @Test
  void errorsUseSwarmMessages() throws IOException {
    cli.write("large", "a".repeat(512_000));
    cli.runOk("secret", "create", "key", "key.txt");
    assertThat(error("secret", "create", "key", "key.txt"))
        .isEqualTo(
            "Error: secret key already exists\nTo change its content, define it in a manifest with 'kind: Secret' or in its stack's file, and run 'skep apply'.\n");
    assertThat(error("secret", "create", "a b", "key.txt"))
        .contains("invalid name, only 64 [a-zA-Z0-9-_.] characters allowed");
    assertThat(error("secret", "create", "e", "empty"))
        .isEqualTo("Error: error reading from empty: data is empty\n");
    assertThat(error("secret", "create", "e", "-"))
        .isEqualTo("Error: error reading from STDIN: data is empty\n");
    assertThat(error("secret", "create", "e", "large"))
        .isEqualTo("Error: secret data must be larger than 0 and less than 512000 bytes\n");
    cli.runOk("config", "create", "large", "large");
    assertThat(error("secret", "create", "--driver=vault", "v")).contains("--driver: ");
    assertThat(error("secret", "create", "--template-driver=jinja", "v", "key.txt"))
        .contains("template driver 'jinja' is not supported");
    assertThat(cli.skep("secret", "create", "v").code()).isEqualTo(2);
    assertThat(cli.skep("secret", "ls", "-f", "foo=bar").err()).contains("Invalid filter 'foo'");
  }

  @Test
  void cannotRemoveConfigUsedByStack() throws IOException {
    cli.write(
        "s.yml",
        """
        services: {web: {image: 'web:1', configs: [motd]}}
        configs: {motd: {file: ./key.txt}}
        """);
    cli.runOk("apply", "-f", "s.yml", "-s", "shop");
    assertThat(error("config", "rm", "shop_motd"))
        .contains("is in use by the following service: shop_web");
  }
}
