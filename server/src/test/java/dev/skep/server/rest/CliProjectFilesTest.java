package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.docker.ReferenceResolver;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the bind mounts of a project, from the CLI to the stored services. */
class CliProjectFilesTest {
  private static final String FILE = "shop/compose.yml";
  private static final String CONF = "shop/conf/app.yml";

  @TempDir private Path directory;
  private CliFixture cli;

  @BeforeEach
  void start() throws IOException {
    cli = new CliFixture(directory);
    Files.createDirectories(directory.resolve("shop/conf"));
    cli.write(FILE, "services: {web: {image: 'web:1', volumes: ['./conf:/etc/app:ro']}}\n");
    cli.write(CONF, "services: [{password: hunter2}]\n");
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private ClusterState state() {
    return cli.manager().store().state();
  }

  private ServiceSpec web() {
    return state().spec(state().serviceByName("shop_web").orElseThrow().id()).orElseThrow();
  }

  private FileReference files() {
    return web().task().container().secrets().getFirst();
  }

  @Test
  void changedFileUpdatesTheServiceAndRollbackRestoresIt() throws IOException {
    cli.runOk("apply", "-f", FILE);
    FileReference first = files();
    assertThat(first.archive()).isTrue();
    cli.runOk("diff", "-f", FILE);

    cli.write(CONF, "services: [{password: hunter3}]\n");
    assertThat(cli.skep("diff", "-f", FILE).out())
        .contains("volumes[/etc/app].content")
        .doesNotContain("hunter");
    cli.runOk("apply", "-f", FILE);
    assertThat(files().digest()).isNotEqualTo(first.digest());
    assertThat(cli.runOk("secret", "inspect", first.name())).doesNotContain("hunter", "Data");
    assertThat(cli.runOk("get", "stack", "shop", "-o", "yaml")).doesNotContain("hunter");

    cli.runOk("stack", "rollback", "--to", "1", "shop");
    assertThat(files()).isEqualTo(first);
  }

  @Test
  void serviceUpdatesKeepTheMount() {
    cli.runOk("apply", "-f", FILE);
    FileReference first = files();

    cli.runOk("service", "update", "-d", "--env-add", "A=1", "shop_web");

    assertThat(files()).isEqualTo(first);
    ServiceSpec swarm = ReferenceResolver.toSwarm(state(), web());
    assertThat(ReferenceResolver.toModel(state(), swarm, Optional.of(web()))).isEqualTo(web());
  }

  @Test
  void mountedYamlFileIsNotAManifest() throws IOException {
    cli.write("shop/conf/template.yml", "{{ not: [yaml\n");

    cli.runOk("apply", "-R", "-f", "shop");

    assertThat(files().archive()).isTrue();
  }

  @Test
  void deletionIgnoresMountedYamlFiles() throws IOException {
    cli.write("shop/conf/template.yml", "{{ not: [yaml\n");
    cli.runOk("apply", "-R", "-f", "shop");

    assertThat(cli.runOk("delete", "--dry-run", "-R", "-f", "shop")).contains("shop");
  }

  @Test
  void yamlFilesThatADisabledServiceMountsAreNotManifests() throws IOException {
    cli.write(
        FILE,
        "services: {web: {image: web}, debug: {image: a, profiles: [x], volumes: ['./conf:/c:ro']}}");
    cli.write("shop/conf/template.yml", "{{ not: [yaml\n");

    cli.runOk("apply", "-R", "-f", "shop");

    assertThat(cli.runOk("delete", "--dry-run", "-R", "-f", "shop"))
        .contains("shop_web")
        .doesNotContain("conf");
  }

  @Test
  void damagedManifestInAMountedDirectoryIsNotPruned() throws IOException {
    cli.write(CONF, "services: {db: {image: db}}");
    cli.runOk("apply", "-f", "shop/conf");
    assertThat(cli.skep("apply", "-R", "-f", "shop").err())
        .contains(CONF + ": warning: this file is not deployed as a stack");
    assertThat(cli.skep("apply", "-R", "--prune", "-f", "shop").err())
        .contains("defines stack conf, so nothing was pruned");
    cli.write(CONF, "services: {db: {ima");

    CliResult result = cli.skep("apply", "-R", "--prune", "--force", "-f", "shop");

    assertThat(result.code()).isEqualTo(1);
    assertThat(result.err()).contains(CONF, "damaged manifest that defined stack conf");
    assertThat(cli.runOk("service", "ls")).contains("conf_db");
  }

  @Test
  void invalidMountChangesNothing() throws IOException {
    cli.runOk("apply", "-f", FILE);
    ServiceSpec before = web();
    cli.write(FILE, "services: {web: {image: 'web:2', volumes: ['./conf:/etc/app']}}\n");

    CliResult result = cli.skep("apply", "-f", FILE);

    assertThat(result.code()).isEqualTo(1);
    assertThat(result.err()).contains(FILE + ":1:44: error", "add ':ro'");
    assertThat(web()).isEqualTo(before);
  }

  @Test
  void warnsAboutWritableHostPathsOfServicesThatCanMove() throws IOException {
    cli.write(
        FILE,
        """
        services:
          db: {image: a, volumes: ['/srv/ro:/r:ro', '/srv/db:/d']}
          fixed: {image: a, volumes: ['/srv/a:/d'], deploy: {placement: {constraints: [node.role==manager]}}}
          agent: {image: a, volumes: ['/srv/b:/d'], deploy: {mode: global}}
          pinned: {image: a, volumes: ['/srv/c:/c', 'data:/d']}
          proxy: {image: a, volumes: ['/var/run/docker.sock:/s', '/etc/localtime:/etc/localtime']}
        volumes: {data: {}}
        """);

    assertThat(cli.skep("apply", "--dry-run", "-f", FILE).err())
        .containsOnlyOnce("can write to the host path")
        .contains(FILE + ":2:45: warning: service shop_db can write to the host path /srv/db");
    assertThat(cli.skep("stack", "deploy", "-c", FILE, "shop").err()).doesNotContain("host path");
  }

  @Test
  void optionTurnsAWritableDirectoryIntoAVolumeThatUpdatesKeep() throws IOException {
    cli.write(FILE, "services: {web: {image: web, volumes: ['./conf:/etc/app']}}");
    assertThat(cli.skep("apply", "-f", FILE).err()).contains("--relative-mounts volume");
    assertThat(cli.runOk("render", "-f", FILE, "--relative-mounts=volume"))
        .contains("relative_mounts: volume");

    cli.runOk("apply", "-f", FILE, "--relative-mounts=volume");
    cli.runOk("service", "update", "-d", "--env-add", "A=1", "shop_web");

    assertThat(files().fillsVolume()).startsWith("shop_conf-");
    ServiceSpec swarm = ReferenceResolver.toSwarm(state(), web());
    assertThat(ReferenceResolver.toModel(state(), swarm, Optional.of(web()))).isEqualTo(web());
  }

  @Test
  void stacksOfADirectoryCannotShareAWritableDirectory() throws IOException {
    cli.write(FILE, "services: {web: {image: web, volumes: ['./conf:/etc/app']}}");
    cli.runOk("apply", "-R", "-f", "shop", "--relative-mounts=volume");
    cli.write(
        "shop/other.yml", "name: other\nservices: {a: {image: a, volumes: ['./conf:/c:ro']}}");

    assertThat(cli.skep("apply", "-R", "-f", "shop", "--relative-mounts=volume").err())
        .contains("also mounts files of ./conf");
  }
}
