package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.volume.VolumeReference;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.docker.ReferenceResolver;
import dev.skep.server.leader.volume.FakeVolumeStore;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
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
    cli.write(FILE, "services: {web: {image: 'web:2', volumes: ['./none:/etc/app:ro']}}\n");

    CliResult result = cli.skep("apply", "-f", FILE);

    assertThat(result.code()).isEqualTo(1);
    assertThat(result.err()).contains(FILE + ":1:44: error", "does not exist");
    assertThat(web()).isEqualTo(before);
  }

  @Test
  void warnsAboutWritableHostPathsOfSeveralReplicas() throws IOException {
    cli.write(
        FILE,
        """
        services:
          db: {image: a, volumes: ['/srv/ro:/r:ro', '/srv/db:/d'], deploy: {replicas: 2}}
          fixed: {image: a, volumes: ['/srv/a:/d'], deploy: {replicas: 2, placement: {constraints: [node.role==manager]}}}
          agent: {image: a, volumes: ['/srv/b:/d'], deploy: {mode: global}}
          pinned: {image: a, volumes: ['/srv/c:/c', 'data:/d']}
          proxy: {image: a, volumes: ['/var/run/docker.sock:/s', '/etc/localtime:/etc/localtime'], scale: 2}
        volumes: {data: {}}
        """);

    assertThat(cli.skep("apply", "--dry-run", "-f", FILE).err())
        .containsOnlyOnce("on whichever node they run")
        .contains("service shop_db runs several tasks, which write to /srv/db");
  }

  @Test
  void writableDirectoryBecomesAVolumeThatUpdatesKeep() throws IOException {
    cli.write(FILE, "services: {web: {image: web, volumes: ['./conf:/etc/app']}}");
    cli.runOk("validate", "-f", FILE);
    assertThat(cli.runOk("render", "-f", FILE, "--relative-mounts=volume"))
        .contains("relative_mounts: volume");

    cli.runOk("apply", "-f", FILE, "--relative-mounts=volume");
    ServiceSpec withOption = web();
    cli.runOk("apply", "-f", FILE);
    assertThat(web()).isEqualTo(withOption);
    cli.runOk("service", "update", "-d", "--env-add", "A=1", "shop_web");

    assertThat(files().fillsVolume()).startsWith("shop_conf-");
    ServiceSpec swarm = ReferenceResolver.toSwarm(state(), web());
    assertThat(ReferenceResolver.toModel(state(), swarm, Optional.of(web()))).isEqualTo(web());
  }

  @Test
  void changedWritableFileIsDeployedAndTheApplyNamesThePreviousOne() throws IOException {
    cli.write(FILE, "services: {web: {image: web, volumes: ['./conf/app.yml:/etc/app.yml']}}");
    cli.runOk("apply", "-f", FILE);
    FileReference first = files();
    awaitFilled(first.fillsVolume().replace("{{.Task.Slot}}", "1"));
    cli.runOk("diff", "-f", FILE);
    cli.write(CONF, "changed");

    assertThat(cli.skep("diff", "-f", FILE).out()).contains("volumes[/etc/app.yml].content");
    assertThat(cli.skep("apply", "-f", FILE).err()).contains("/.skep/etc/app.yml");
    assertThat(files().digest()).isNotEqualTo(first.digest());
    assertThat(cli.skep("stack", "rollback", "--to", "1", "shop").err())
        .contains("/.skep/etc/app.yml");
    assertThat(files()).isEqualTo(first);
    assertThat(cli.skep("service", "rollback", "-d", "shop_web").err())
        .contains("/.skep/etc/app.yml");
  }

  @Test
  void changedDirectoryOfAGlobalServiceIsReportedAndRestartsNothing() throws IOException {
    cli.write(
        FILE, "services: {web: {image: web, volumes: ['./conf:/c'], deploy: {mode: global}}}");
    cli.runOk("apply", "-f", FILE);
    ServiceSpec before = web();
    awaitFilled(files().fillsVolume());
    cli.write(CONF, "changed");

    assertThat(cli.skep("apply", "-f", FILE).err()).contains("./conf do not reach volume");
    assertThat(web()).isEqualTo(before);
  }

  @Test
  void replicasShareAWritableDirectoryAndAutoscaledOnesAFile() throws IOException {
    cli.write("shop/php.ini", "");
    cli.write(
        FILE,
        """
        services:
          web: {image: web, volumes: ['./uploads:/u', './php.ini:/php.ini'], deploy: {replicas: 2}}
          api:
            image: api
            volumes: ['./conf/app.yml:/app.yml']
            deploy: {resources: {limits: {cpus: "1"}}}
            x-skep: {autoscale: {min: 1, max: 3, cpu: 70%}}
        """);

    assertThat(cli.runOk("apply", "-f", FILE)).contains("shop_api");

    assertThat(web().sharesVolumes()).isTrue();
    assertThat(VolumeReference.resolve(state(), "shop_web:/u")).startsWith("shop_uploads-");
    assertThat(VolumeReference.resolve(state(), "shop_api:/app.yml")).endsWith("-1");
  }

  @Test
  void commandsFindAVolumeByItsServiceAndPath() throws IOException {
    cli.write(
        FILE,
        """
        services:
          web: {image: web, volumes: ['./conf:/etc/app']}
          api: {image: api, volumes: ['./app.ini:/app.ini'], deploy: {replicas: 2}}
        """);
    cli.write("shop/app.ini", "");
    cli.runOk("apply", "-f", FILE);
    String volume = files().fillsVolume();
    awaitFilled(volume);

    assertThat(cli.runOk("volume", "inspect", "shop_web:/etc/app/")).contains(volume);
    assertThat(cli.runOk("describe", "volume", "shop_web:/etc/app")).contains(volume);
    for (String command : List.of("rm", "release", "switchover", "failover", "restore")) {
      assertThat(cli.skep("volume", command, "shop_web:/etc/app").err())
          .as(command)
          .contains(volume);
      assertThat(cli.skep("volume", command, "shop_conf").err())
          .as(command)
          .contains("did you mean '" + volume + "'?");
    }
    assertThat(cli.skep("volume", "inspect", "shop_web:/etc").err())
        .contains("no local volume at /etc; did you mean 'shop_web:/etc/app'?");
    assertThat(cli.skep("volume", "inspect", "shop_web").err()).contains("'shop_web:/etc/app'");
    assertThat(cli.skep("volume", "inspect", "web:/etc/app").err()).contains("'shop_web'");
    assertThat(cli.skep("volume", "inspect", "shop_api:/app.ini").err())
        .contains("as in shop_api.1:/app.ini");
    assertThat(VolumeReference.resolve(state(), "shop_api.2:/app.ini"))
        .matches("shop_app-ini-[0-9a-f]{8}-2");

    cli.runOk("stack", "rm", "shop");
    Polling.until(() -> state().services().findAny().isEmpty());
    cli.runOk("volume", "rm", "--force", "shop_web:/etc/app");
    assertThat(cli.runOk("volume", "ls", "-q")).doesNotContain(volume);
  }

  @Test
  void makingAWritableFileReadOnlyMustNameItsVolume() throws IOException {
    String text = "services: {web: {image: web, volumes: ['./conf/app.yml:/app.yml%s']}}";
    cli.write(FILE, text.formatted(""));
    cli.runOk("apply", "--wait", "-f", FILE);
    String volume = VolumeReference.resolve(state(), "shop_web:/app.yml");
    awaitFilled(volume);
    Polling.until(() -> state().volumeByName(volume).filter(Volume::isEstablished).isPresent());
    cli.write(FILE, text.formatted(":ro"));

    assertThat(cli.skep("apply", "-f", FILE).err()).contains("--abandon-volume " + volume);
    cli.runOk("apply", "-f", FILE, "--abandon-volume", "shop_web:/app.yml");

    assertThat(files().fillsVolume()).isEmpty();
  }

  private void awaitFilled(String volume) {
    cli.manager()
        .volumes(InMemoryManager.SELF)
        .put(volume, FakeVolumeStore.archive("rows", _ -> {}));
    Polling.until(() -> state().nodes().anyMatch(it -> it.description().hasLocalVolume(volume)));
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
