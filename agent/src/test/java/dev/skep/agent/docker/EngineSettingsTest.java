package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.Tasks;
import dev.skep.agent.docker.EngineModel.SystemInfo;
import dev.skep.agent.runtime.IdMapping;
import dev.skep.agent.runtime.IdMapping.Range;
import dev.skep.api.model.ContainerSpec.Mount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EngineSettingsTest {
  private static final String DATA_ROOT = "docker/1000.2000";
  private static final String CONFIG = "etc/docker/daemon.json";

  @TempDir private Path root;
  private FakeEngine fake;
  private DockerEngine engine;
  private @Nullable EngineSettings previous;

  @BeforeEach
  void start() throws IOException {
    fake = new FakeEngine(root.resolve("s")).stub("/plugins", 200, "[]");
    engine = new DockerEngine(fake.address(), DockerEngine.Timeouts.defaults());
    addProcess(5, "nested", "--dns 127.0.0.99");
  }

  @AfterEach
  void stop() throws IOException {
    engine.close();
    fake.close();
  }

  private Path write(String name, String content) throws IOException {
    Path file = root.resolve(name);
    Files.createDirectories(file.resolveSibling(""));
    return Files.writeString(file, content);
  }

  private void addProcess(int pid, String dataRoot, String flags) throws IOException {
    Path name = write("proc/" + pid + "/comm", "dockerd\n");
    Files.writeString(name.resolveSibling("cmdline"), ("dockerd " + flags).replace(' ', '\0'));
    Files.createSymbolicLink(name.resolveSibling("root"), root);
    Files.createSymbolicLink(
        Files.createDirectory(name.resolveSibling("fd")).resolve("3"),
        write(dataRoot + "/volumes/metadata.db", ""));
  }

  private EngineSettings read(String infoFields) throws Exception {
    String info = "{%s \"DockerRootDir\": \"%s\"}".formatted(infoFields, root.resolve(DATA_ROOT));
    previous =
        EngineSettings.read(
            engine,
            EngineModel.MAPPER.readValue(info, SystemInfo.class),
            root.resolve("proc"),
            previous);
    return previous;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          -H fd://                        | {"dns": ["127.0.0.2", "::1"]}
          --dns 127.0.0.2 --dns=::1       | ''
          --dns-opt a --dns=127.0.0.2,::1 | {"dns": null}
          --config-file /other.json       | {"dns": ["127.0.0.9"]}
          """)
  void nameServersComeFromFlagsOrTheFile(String flags, String file) throws Exception {
    addProcess(7, DATA_ROOT, flags);
    write(CONFIG, file);
    write("other.json", "{\"dns\": [\"127.0.0.2\", \"::1\"]}");

    assertThat(read("").nameServers()).containsExactly("127.0.0.2", "::1");
    assertThat(read("").problems()).isEmpty();
  }

  @Test
  void editedFileAppliesOnlyAfterARestart() throws Exception {
    addProcess(7, DATA_ROOT, "");
    assertThat(read("").problems()).isEmpty();
    write(CONFIG, "{\"dns\": [\"127.0.0.2\"]}");
    assertThat(read("").nameServers()).isEmpty();

    Files.move(root.resolve("proc/7"), root.resolve("proc/8"));

    assertThat(read("").nameServers()).containsExactly("127.0.0.2");
  }

  @Test
  void settingsOfAnotherEngineAreNotUsed() throws Exception {
    assertThat(read("").nameServers()).isEmpty();
    assertThat(read("").problemsFor(List::of)).singleElement().asString().contains("no dockerd");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          dns                    | ''             | {"proxies": secret               | ''
          bridge                 | -b none        | ''                               | ''
          ip                     | --ip=127.0.0.1 | ''                               | ''
          iptables               | --iptables=0   | {"userland-proxy": false}        | ''
          firewall-backend       | --ip 0.0.0.0   | {"firewall-backend": "nftables"} | ''
          default-network-opts   | '' | {"default-network-opts": {"bridge": {"com.docker.network.bridge.host_binding_ipv4": "127.0.0.1"}}} | ''
          log-driver             | '' | '' | "LoggingDriver": "loki",
          selinux-enabled        | '' | '' | "SecurityOptions": ["name=selinux"],
          rootless               | '' | '' | "SecurityOptions": ["name=rootless"],
          default-runtime        | '' | '' | "DefaultRuntime": "runsc",
          """)
  void unsupportedSettingIsReportedAndDocumented(String key, String flags, String file, String info)
      throws Exception {
    addProcess(7, DATA_ROOT, flags);
    write(CONFIG, file);

    assertThat(read(info).problems())
        .singleElement()
        .matches(problem -> problem.message().contains("setting '" + key + "'"));
    assertThat(Path.of("../docs/reference/engine-settings.md"))
        .content()
        .containsSubsequence("## Reported settings", "\n| `" + key + "` |");
  }

  @Test
  void missingBridgeIsReportedOnlyWhileATaskNeedsIt() throws Exception {
    addProcess(7, DATA_ROOT, "--bridge=none");

    assertThat(read("").problemsFor(List::of)).isEmpty();
    assertThat(read("").problemsFor(() -> List.of(Tasks.task(1)))).hasSize(1);
  }

  @Test
  void listsEnabledManagedPluginsAndUnusedLegacyPlugins() throws Exception {
    addProcess(7, DATA_ROOT, "");
    fake.stub(
        "/plugins",
        200,
        """
        [{"Name": "a/b:2", "Enabled": true, "Config": {"Interface": {"Types": ["docker.volumedriver/1.0"]}}},
         {"Name": "off:latest", "Enabled": false, "Config": {"Interface": {"Types": ["docker.volumedriver/1.0"]}}},
         {"Name": "loki:latest", "Enabled": true, "Config": {"Interface": {"Types": ["docker.logdriver/1.0"]}}}]
        """);
    write("run/docker/plugins/0123abcd/managed.sock", "");
    write("run/docker/plugins/nas/nas.sock", "");
    write("etc/docker/plugins/san.spec", "");

    EngineSettings settings = read("\"LoggingDriver\": \"loki\",");

    assertThat(settings.plugins())
        .containsExactly("Legacy/nas", "Legacy/san", "Log/loki:latest", "Volume/a/b:2");
    assertThat(settings.problems()).isEmpty();
  }

  @Test
  void deniedPluginListKeepsTheBuiltInDrivers() throws Exception {
    addProcess(7, DATA_ROOT, "");
    fake.stub("/plugins", 403, "authorization denied by plugin opa");

    assertThat(read("\"Plugins\": {\"Volume\": [\"local\"]},").plugins())
        .containsExactly("Volume/local");
  }

  @Test
  void mappingHasAllRangesOfTheAccount() throws Exception {
    addProcess(7, DATA_ROOT, "");
    write("etc/subuid", "me:1000:1\nother:500000:65536\n#me:7:7\nme:100000:10\n");

    IdMapping ids = read("\"SecurityOptions\": [\"name=userns\"],").ids();

    assertThat(ids.users()).containsExactly(new Range(1000, 1), new Range(100_000, 10));
    assertThat(ids.groups()).containsExactly(new Range(2000, 65_536));
    assertThatThrownBy(() -> ids.setOwner(root, 11, 0))
        .hasMessageContainingAll("uid 11", "userns-remap", "/etc/subuid");
  }

  @Test
  void numericDataRootAloneIsNotAMapping() throws Exception {
    assertThat(read("").ids()).isEqualTo(IdMapping.IDENTITY);
  }

  @Test
  void findsTheVolumesThatAChangedMappingHides(@TempDir Path plain) throws IOException {
    Path remapped = plain.resolve("200000.200000");
    Files.createDirectories(plain.resolve("volumes/old/_data/uploads"));
    Files.createDirectories(plain.resolve("volumes/empty/_data"));
    Files.createDirectories(remapped.resolve("volumes/new/_data/uploads"));

    assertThat(UserRemapping.findHiddenVolume(remapped, "old"))
        .contains(plain.resolve("volumes/old"));
    assertThat(UserRemapping.findHiddenVolume(plain, "new"))
        .contains(remapped.resolve("volumes/new"));
    assertThat(List.of("new", "empty", "unknown", ""))
        .allMatch(name -> UserRemapping.findHiddenVolume(remapped, name).isEmpty());
  }

  @Test
  void rejectsATaskWhoseTemplatedVolumeIsHidden() throws Exception {
    write("docker/volumes/data-host1/_data/file", "");
    Mount mount = Mount.of(Mount.Type.VOLUME, "data-{{.Node.Hostname}}", "/data", false);
    EngineSettings settings = read("");

    assertThatThrownBy(
            () -> settings.checkVolumes(Tasks.task(1, it -> it.mounts(List.of(mount))), Tasks.HOST))
        .hasMessageContaining("userns-remap setting hides volume data-host1");
  }
}
