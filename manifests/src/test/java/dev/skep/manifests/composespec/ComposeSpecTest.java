package dev.skep.manifests.composespec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.EngineOptions.Device;
import dev.skep.api.model.EngineOptions.DeviceRequest;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.ReadinessCheck;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Dependency.Condition;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.wire.docker.InvalidFieldListener;
import dev.skep.api.wire.docker.ServiceCodec;
import dev.skep.manifests.ManifestReader;
import dev.skep.manifests.NormalizeResult;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.TestManifests;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.support.FeatureCheck;
import dev.skep.manifests.tree.Dialect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests Compose Specification features, and how strict mode handles the same files. */
class ComposeSpecTest {
  private static final Map<String, String> NO_FILES = Map.of();

  private static ReadResult read(
      Dialect mode, Set<String> profiles, Map<String, String> files, String... texts) {
    Map<String, Bytes> contents = new HashMap<>();
    files.forEach((path, content) -> contents.put(path, Bytes.utf8(content)));
    Inputs inputs = new Inputs(Map.of("SET", "value"), contents);
    List<Source> sources = new ArrayList<>();
    for (int i = 0; i < texts.length; i++) {
      sources.add(new Source(i == 0 ? "f.yml" : "g.yml", texts[i]));
    }
    return ManifestReader.read(
        sources, inputs, inputs, new ReadOptions("s", "/w", FeatureCheck.SKIPPED, mode, profiles));
  }

  private static DesiredStack stack(String... texts) {
    return TestManifests.stack(read(Dialect.COMPOSE_SPEC, Set.of(), NO_FILES, texts));
  }

  private static List<String> names(DesiredStack stack) {
    return stack.services().stream().map(ServiceSpec::name).toList();
  }

  private static ServiceSpec service(String lines) {
    return stack("services:\n  a:\n    image: x\n" + lines.indent(4)).services().getFirst();
  }

  private static ContainerSpec container(String lines) {
    return service(lines).task().container();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "privileged: true",
        "devices: [/dev/sda]",
        "device_cgroup_rules: [\"c 1:3 mr\"]",
        "gpus: all",
        "security_opt: [\"no-new-privileges:true\"]",
        "annotations: {a: b}",
        "storage_opt: {size: 1G}",
        "ipc: host",
        "pid: host",
        "uts: host",
        "userns_mode: host",
        "cgroup: private",
        "cgroupns_mode: host",
        "cgroup_parent: /x",
        "shm_size: 64m",
        "runtime: runsc",
        "domainname: example.test",
        "pull_policy: always",
        "cpu_shares: 512",
        "cpu_period: 50ms",
        "cpu_quota: 50000",
        "cpu_rt_period: 95ms",
        "cpu_rt_runtime: \"400ms\"",
        "cpuset: 0-3",
        "mem_swappiness: 10",
        "memswap_limit: -1",
        "oom_kill_disable: true",
        "oom_score_adj: -500",
        "blkio_config: {weight: 300}",
        "group_add: [mail, 4242]",
        "dns_opt: [\"ndots:2\"]",
        "platform: linux/arm64",
        "cpus: 0.5",
        "mem_limit: 64m",
        "mem_reservation: 32m",
        "pids_limit: 100",
        "scale: 3",
        "network_mode: host",
        "label_file: ./labels",
        "healthcheck: {test: x, start_interval: 1s}",
        "deploy: {resources: {reservations: {devices: [{capabilities: [gpu], count: 1}]}}}",
        "depends_on: {a: {condition: service_healthy, required: false}}",
      })
  void appliesSupportedKeyToServiceSpec(String line) {
    ReadResult with =
        read(
            Dialect.COMPOSE_SPEC,
            Set.of(),
            Map.of("/w/labels", "l=v\n"),
            "services:\n  b: {image: x}\n  a:\n    image: x\n    "
                + line.replace("{a: ", "{b: ")
                + "\n");
    ReadResult without =
        read(
            Dialect.COMPOSE_SPEC,
            Set.of(),
            NO_FILES,
            "services:\n  b: {image: x}\n  a:\n    image: x\n");
    assertThat(TestManifests.stack(with).services().getFirst())
        .isNotEqualTo(TestManifests.stack(without).services().getFirst());
  }

  @Test
  void parsesShortAndLongDeviceSyntax() {
    EngineOptions engine =
        container(
                """
                devices:
                  - /dev/sda
                  - /dev/sdb:/dev/xvdb:r
                  - /dev/sdc:rw
                  - {source: /dev/sdd, target: /dev/d, permissions: m}
                  - vendor.example/gpu=0
                """)
            .engine();
    assertThat(engine.devices())
        .containsExactly(
            new Device("/dev/sda", "/dev/sda", "rwm"),
            new Device("/dev/sdb", "/dev/xvdb", "r"),
            new Device("/dev/sdc", "/dev/sdc", "rw"),
            new Device("/dev/sdd", "/dev/d", "m"));
    assertThat(engine.deviceRequests())
        .containsExactly(
            new DeviceRequest("cdi", 0, List.of("vendor.example/gpu=0"), List.of(), Map.of()));
  }

  @Test
  void convertsGpusToDeviceRequests() {
    assertThat(container("gpus: [{count: -1}]")).isEqualTo(container("gpus: all"));
    assertThat(
            container(
                "deploy: {resources: {reservations: {devices: [{capabilities: [gpu], count: -1}]}}}"))
        .isEqualTo(container("gpus: all"));
    assertThat(container("gpus: all").engine().deviceRequests())
        .containsExactly(new DeviceRequest("", -1, List.of(), List.of("gpu"), Map.of()));
    assertThat(container("gpus: [{driver: nvidia, device_ids: [\"0\"]}]").engine().deviceRequests())
        .containsExactly(new DeviceRequest("nvidia", 0, List.of("0"), List.of("gpu"), Map.of()));
  }

  @Test
  void mapsLegacyResourceKeysToDeploySettings() {
    TaskSpec.Resources resources =
        service("cpus: 0.5\nmem_limit: 64m\nmem_reservation: 32m\npids_limit: 10\n")
            .task()
            .resources();
    assertThat(resources.limits().nanoCpus()).isEqualTo(500_000_000);
    assertThat(resources.limits().memoryBytes()).isEqualTo(64 << 20);
    assertThat(resources.limits().pids()).isEqualTo(10);
    assertThat(resources.reservations().memoryBytes()).isEqualTo(32 << 20);
    assertThat(service("scale: 3").replicas()).hasValue(3);
  }

  @Test
  void acceptsQuotedNumbersAndBooleans() {
    ServiceSpec service =
        service("read_only: \"true\"\ndeploy: {replicas: \"4\"}\nports: [{target: \"80\"}]\n");
    assertThat(service.replicas()).hasValue(4);
    assertThat(service.task().container().readOnly()).isTrue();
    assertThat(service.endpoint().ports().getFirst().target()).isEqualTo(80);
  }

  @Test
  void storesDependenciesInServiceSpec() {
    String text =
        """
        services:
          a:
            image: x
            depends_on:
              b: {condition: service_healthy, restart: true}
              c: {condition: service_started, required: false}
          b: {image: x, depends_on: [d]}
          d: {image: x}
        """;
    assertThat(stack(text).services().getFirst().dependencies())
        .containsExactly(new Dependency("s_b", Condition.SERVICE_HEALTHY, true, true));
    assertThat(stack(text).services().get(1).dependencies())
        .containsExactly(new Dependency("s_d", Condition.SERVICE_STARTED, true, false));
  }

  @Test
  void ignoresUndefinedDependencyAndSelfDependencyWithWarning() {
    ReadResult result =
        TestManifests.read(
            "services:\n  app: {image: x, depends_on: [dbb, app, db]}\n  db: {image: x}");
    assertThat(TestManifests.warnings(result))
        .containsExactly(
            "2:32 'app' depends on 'dbb', which is not defined in this stack, so the dependency is ignored; did you mean 'db'?",
            "2:37 the dependency of 'app' on itself is ignored");
    assertThat(TestManifests.stack(result).services().getFirst().dependencies())
        .map(Dependency::service)
        .containsExactly("s_db");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "cpu_quota: -1",
        "mem_swappiness: -1",
        "deploy: {resources: {limits: {pids: -1}}}"
      })
  void minusOneSelectsNoLimit(String line) {
    assertThat(service(line)).isEqualTo(service(""));
  }

  @Test
  void reportsProviderInsteadOfMissingImage() {
    assertThat(
            TestManifests.errors(TestManifests.read("services:\n  a: {provider: {type: model}}")))
        .singleElement()
        .asString()
        .startsWith("2:7 'provider' of 'a' is not supported");
  }

  @Test
  void rejectsCircularDependencies() {
    String text =
        """
        services:
          a: {image: x, depends_on: [b]}
          b: {image: x, depends_on: [c]}
          c: {image: x, depends_on: [b]}
        """;
    assertThat(TestManifests.errors(TestManifests.read(text)))
        .singleElement()
        .asString()
        .contains("circular 'depends_on' between services: a, b, c");
  }

  @Test
  void selectsServicesByProfile() {
    String text =
        """
        services:
          a: {image: x}
          b: {image: x, profiles: [debug]}
          c: {image: x, profiles: [test, debug]}
        """;
    assertThat(names(stack(text))).containsExactly("s_a");
    assertThat(
            names(TestManifests.stack(read(Dialect.COMPOSE_SPEC, Set.of("test"), NO_FILES, text))))
        .containsExactly("s_a", "s_c");
    assertThat(names(TestManifests.stack(read(Dialect.COMPOSE_SPEC, Set.of("*"), NO_FILES, text))))
        .hasSize(3);
    assertThat(
            TestManifests.errors(
                TestManifests.read(
                    text.replace("a: {image: x}", "a: {image: x, depends_on: [b]}"))))
        .singleElement()
        .asString()
        .contains("belongs to an inactive profile; add --profile debug");
  }

  @Test
  void extendsServicesFromSameAndOtherFiles() {
    Map<String, String> files =
        Map.of(
            "/w/common/base.yml",
            "services:\n  base:\n    image: base\n    environment: {A: 1, B: 1}\n"
                + "    env_file: a.env\n    extends: root\n"
                + "  root: {image: root, command: [run]}\n",
            "/w/common/a.env",
            "C=3\n");
    ReadResult result =
        read(
            Dialect.COMPOSE_SPEC,
            Set.of(),
            files,
            "services:\n  a:\n    extends: {file: common/base.yml, service: base}\n"
                + "    environment: {B: 2}\n  b: {extends: a, image: other}\n");
    ContainerSpec a = TestManifests.stack(result).services().get(0).task().container();
    assertThat(a.image()).isEqualTo("base:latest");
    assertThat(a.args()).containsExactly("run");
    assertThat(a.env()).containsExactly("A=1", "B=2", "C=3");
    assertThat(TestManifests.stack(result).services().get(1).task().container().image())
        .isEqualTo("other:latest");
    assertThat(result.inputs().files()).containsKey("/w/common/base.yml");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "services: {a: {extends: b}} | 1:25 cannot extend service 'b': it is not defined in this"
            + " file",
        "services: {web: {image: x}, a: {extends: wbe}} | did you mean 'web'?",
        "services: {a: {extends: b}, b: {extends: a}} | circular 'extends': a, b",
        "services: {a: {extends: {file: no.yml, service: b}}} | 1:32 the file /w/no.yml does not exist",
        "include: [no.yml] | 1:11 the file /w/no.yml does not exist",
        "include: [self.yml] | circular 'include': /w/self.yml",
      })
  void rejectsMissingOrCircularExtendsAndInclude(String text, String problem) {
    assertThat(
            TestManifests.errors(
                read(
                    Dialect.COMPOSE_SPEC,
                    Set.of(),
                    Map.of("/w/self.yml", "include: [self.yml]\n"),
                    text)))
        .anySatisfy(error -> assertThat(error).contains(problem));
  }

  @Test
  void includedFileUsesItsOwnDirectoryAndVariables() {
    Map<String, String> files =
        Map.of(
            "/w/db/stack.yml",
            "services:\n  db:\n    image: \"db:${TAG}\"\n    env_file: db.env\n"
                + "    environment: {S: \"${SET}\"}\n",
            "/w/db/db.env",
            "FROM=db\n",
            "/w/tags.env",
            "TAG=7\nSET=loses\n");
    ReadResult result =
        read(
            Dialect.COMPOSE_SPEC,
            Set.of(),
            files,
            "include:\n  - {path: db/stack.yml, env_file: tags.env}\n"
                + "services:\n  web: {image: x, depends_on: [db]}\n");
    DesiredStack stack = TestManifests.stack(result);
    assertThat(names(stack)).containsExactly("s_db", "s_web");
    ContainerSpec db = stack.services().getFirst().task().container();
    assertThat(db.image()).isEqualTo("db:7");
    assertThat(db.env()).containsExactly("FROM=db", "S=value");
  }

  @Test
  void rejectsRedeclarationOfIncludedService() {
    ReadResult result =
        read(
            Dialect.COMPOSE_SPEC,
            Set.of(),
            Map.of("/w/b.yml", "services:\n  a: {image: y}\n"),
            "include: [b.yml]\nservices:\n  a: {image: x}\n");
    assertThat(TestManifests.errors(result))
        .singleElement()
        .asString()
        .startsWith("3:3 'a' is already declared in the included file /w/b.yml:2");
  }

  @Test
  void laterFileAppliesResetAndOverrideTags() {
    DesiredStack stack =
        stack(
            """
            services:
              a:
                image: x
                command: [run]
                ports: [{target: 80}]
                environment: [A=1, B=1]
                labels: {l: v}
              gone: {image: x}
            """,
            """
            services:
              a:
                command: !reset null
                ports: !override [{target: 81}]
                environment: {A: !reset null}
                labels: {m: v}
              gone: !reset null
            """);
    assertThat(names(stack)).containsExactly("s_a");
    ServiceSpec service = stack.services().getFirst();
    assertThat(service.task().container().args()).isEmpty();
    assertThat(service.task().container().env()).containsExactly("B=1");
    assertThat(service.task().container().labels()).containsKeys("l", "m");
    assertThat(service.endpoint().ports()).singleElement().extracting("target").isEqualTo(81);
  }

  @Test
  void readsContentInlineOrFromEnvironment() {
    String text =
        """
        services: {a: {image: x, configs: [c], secrets: [e]}}
        configs: {c: {content: "plain ${SET}"}}
        secrets: {e: {environment: SET}}
        """;
    DesiredStack stack = stack(text);
    assertThat(stack.configs().getFirst().content()).isEqualTo(Bytes.utf8("plain value"));
    assertThat(stack.secrets().getFirst().content()).isEqualTo(Bytes.utf8("value"));
    assertThat(stack.manifest()).doesNotContain("plain").contains("\"content\":\"\"");
    assertThat(TestManifests.errors(TestManifests.read(text)))
        .containsExactly("3:28 variable SET is not set; it provides the content of secret 'e'");
  }

  @Test
  void allowsMissingEnvFileWhenNotRequired() {
    String text = "services: {a: {image: x, env_file: [{path: a.env, required: %s}]}}\n";
    assertThat(TestManifests.errors(TestManifests.read(text.formatted(false)))).isEmpty();
    assertThat(TestManifests.errors(TestManifests.read(text.formatted(true)))).hasSize(1);
  }

  @Test
  void readsStackNameFromTopLevelName() {
    List<Source> sources =
        List.of(
            new Source("f.yml", "name: one\nservices: {}\n"),
            new Source("g.yml", "name: ${N}-two\n"));
    assertThat(ManifestReader.findStackName(sources, Environment.of(Map.of("N", "n"))))
        .contains("n-two");
    assertThat(ManifestReader.findStackName(sources.subList(0, 1), Environment.of(Map.of())))
        .contains("one");
    assertThat(
            ManifestReader.findStackName(
                List.of(new Source("f.yml", "services: {name: {image: x}}\n")),
                Environment.of(Map.of())))
        .isEmpty();
    assertThat(TestManifests.warnings(TestManifests.read("name: t\nservices: {}\n")))
        .containsExactly("1:7 'name' is ignored because the stack name s was specified");
    assertThat(TestManifests.warnings(TestManifests.read("name: s\nservices: {}\n"))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "profiles: [a]",
        "extends: b",
        "gpus: all",
        "platform: linux/amd64",
        "mem_limit: 1g",
        "scale: 2",
        "group_add: [a]",
        "annotations: {a: b}",
        "depends_on: {b: {condition: service_started}}",
        "devices: [{source: /dev/sda}]",
        "env_file: [{path: a.env, required: false}]",
        "ports: [{target: 80, name: web}]",
        "deploy: {replicas: \"3\"}",
        "deploy: {resources: {limits: {cpus: 0.5}}}",
      })
  void strictModeRejectsComposeSpecKeys(String line) {
    String text = "services:\n  a:\n    image: x\n    " + line + "\n  b: {image: x}\n";
    assertThat(TestManifests.errors(read(Dialect.DOCKER_STACK, Set.of(), NO_FILES, text)))
        .isNotEmpty();
    ReadResult defaultMode = read(Dialect.COMPOSE_SPEC, Set.of("*"), Map.of("/w/a.env", ""), text);
    assertThat(TestManifests.errors(defaultMode)).isEmpty();
  }

  @Test
  void strictModeIgnoresEngineOptionsThatDockerIgnores() {
    String text = "services: {a: {image: x, privileged: true, pid: host}}\n";
    ReadResult result = read(Dialect.DOCKER_STACK, Set.of(), NO_FILES, text);
    EngineOptions engine =
        TestManifests.stack(result).services().getFirst().task().container().engine();
    assertThat(engine.privileged()).isFalse();
    assertThat(engine.namespaces().pid()).isEmpty();
    assertThat(TestManifests.warnings(result)).hasSize(2);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "version: 4 | 1:10 'version' is ignored",
        "version: \"2.4\" | 1:10 'version' is ignored",
      })
  void warnsAboutVersionOtherThan3(String line, String warning) {
    assertThat(TestManifests.warnings(TestManifests.read(line + "\nservices: {}\n")))
        .singleElement()
        .asString()
        .startsWith(warning);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "ipc: service:b | 4:10 'ipc' cannot refer to another container",
        "pid: private | 4:10 'pid' must be one of host, not 'private'",
        "pull_policy: hourly | 4:18 'pull_policy' must be one of always, missing, never",
        "platform: linux | 4:15 'linux' is not a valid platform",
        "memswap_limit: 1g | 4:20 'memswap_limit' covers memory plus swap and requires",
        "devices: [sda] | 4:15 invalid device 'sda'",
        "gpus: [{count: 1, device_ids: [a]}] | 4:20 'count' and 'device_ids' are mutually"
            + " exclusive",
        "mem_limit: 1g\\n    deploy: {resources: {limits: {memory: 2g}}} | 4:16"
            + " 'mem_limit' conflicts with 'memory' under 'deploy'",
        "network_mode: service:b | 4:5 'network_mode' of 'a' is not supported",
        "pre_stop: [{command: []}] | 4:26 the 'command' of a hook must not be empty",
        "pre_stop: [{command: x, x-skep: {timeout: 0s}}] | 4:47 'timeout' must be between 100ms and 24h",
        "post_start: [{command: x, working_dir: a}] | 4:44 the 'working_dir' of a hook must be an absolute",
        "x-skep: {readiness: {test: [curl]}} | 4:32 a readiness check needs a 'test'",
        "x-skep: {singleton: true}\\n    pre_stop: [{command: x}] | 4:25 'singleton_lease' (15s) must be longer than 'stop_grace_period' plus",
        "volumes_from: [b] | 4:5 'volumes_from' of 'a' is not supported",
        "oom_score_adj: 5000 | 4:20 'oom_score_adj' must be between -1000 and 1000",
        "cpu_period: soon | 4:17 'cpu_period' must be a number of microseconds or a duration",
        "hostname: h\\n    uts: host | 5:10 a container in the host's UTS"
            + " namespace uses the host's hostname",
        "profile: [a] | 4:5 unknown key 'profile' in 'a'; did you mean 'profiles'?",
      })
  void rejectsInvalidSettingWithPositionAndFix(String line, String problem) {
    String text =
        "services:\n  a:\n    image: x\n    " + line.translateEscapes() + "\n  b: {image: x}\n";
    assertThat(TestManifests.errors(TestManifests.read(text)))
        .singleElement()
        .asString()
        .startsWith(problem);
  }

  @Test
  void rejectsPortPublishedByTwoServices() {
    String text =
        """
        services:
          a: {image: x, ports: ["80:80"]}
          b: {image: x, ports: ["80:81", {target: 82, published: 90, mode: host}]}
          c: {image: x, ports: ["90:81/udp", {target: 83, published: 90, mode: host}]}
          d: {image: x, ports: ["90:84"]}
        """;
    assertThat(TestManifests.errors(TestManifests.read(text)))
        .containsExactly(
            "3:25 port 80/tcp is already published by 'a' on line 2; choose a different port",
            "5:25 port 90/tcp is already published by 'b' on line 3; choose a different port");
  }

  @Test
  void warnsAboutUnusedNetworksAndVolumes() {
    assertThat(
            TestManifests.warnings(
                TestManifests.read("services: {}\nnetworks: {n: {}}\nvolumes: {vv: {}}\n")))
        .containsExactly(
            "2:12 'n' in the top-level 'networks' section has no effect because no service uses it",
            "3:11 'vv' in the top-level 'volumes' section has no effect because no service uses"
                + " it");
  }

  @Test
  void rejectsInvalidResourceNames() {
    String text =
        "services: {}\nsecrets: {s: {external: true, name: \"a b\"}}\n"
            + "configs: {"
            + "c".repeat(70)
            + ": {content: x}}\nvolumes: {vv: {name: \"a/b\"}}\n";
    assertThat(TestManifests.errors(TestManifests.read(text)))
        .satisfiesExactly(
            error -> assertThat(error).startsWith("2:37 name 'a b' may contain only"),
            error -> assertThat(error).startsWith("3:11 name 's_cccc").contains("longer than 64"),
            error ->
                assertThat(error)
                    .startsWith(
                        "4:22 volume name 'a/b' must start with a letter or digit and contain"
                            + " only"));
  }

  /** The stored manifest must not depend on any variable, profile or other file. */
  @Test
  void storedManifestProducesSameStack() {
    Map<String, String> files =
        Map.of(
            "/w/base.yml",
            "services: {base: {image: x, gpus: all, devices: [/dev/sda]}}\n",
            "/w/inc.yml",
            "services: {inc: {image: x, network_mode: host, scale: 2, group_add: [5]}}\n",
            "/w/labels",
            "l=v\n",
            "/w/seccomp.json",
            "{\"defaultAction\": \"SCMP_ACT_ALLOW\"}\n");
    ReadResult first =
        read(
            Dialect.COMPOSE_SPEC,
            Set.of("p"),
            files,
            """
            name: s
            include: [inc.yml]
            services:
              a:
                extends: {file: base.yml, service: base}
                depends_on: {inc: {condition: service_healthy}}
                label_file: labels
                security_opt: ["seccomp=seccomp.json"]
                mem_limit: 64m
                cpus: "${NOPE:-${HALF:-0.5}}"
                annotations: [a=b]
                storage_opt: {size: 1G}
                volumes: [{type: tmpfs, target: /t, tmpfs: {size: 1m, mode: "0700"}}]
                deploy: {resources: {reservations: {devices: [{capabilities: [gpu]}]}}}
              b: {image: x, profiles: [p], privileged: "true", ulimits: {nofile: {soft: "1", hard: 2}}}
            """);
    DesiredStack stack = TestManifests.stack(first);
    assertThat(stack.services()).hasSize(3);
    assertThat(stack.services().getFirst().task().container().engine().securityOptions())
        .containsExactly("seccomp={\"defaultAction\": \"SCMP_ACT_ALLOW\"}\n");
    ReadResult reread = read(Dialect.COMPOSE_SPEC, Set.of(), NO_FILES, stack.manifest());
    assertThat(TestManifests.stack(reread)).isEqualTo(stack);
  }

  @Test
  void acceptsBuildSectionWithoutWarning() {
    ReadResult result =
        TestManifests.read(
            "services: {a: {image: x, build: {context: ., ssh: [default], platforms: [a/b]}}}\n");
    assertThat(TestManifests.errors(result)).isEmpty();
    assertThat(TestManifests.warnings(result)).isEmpty();
  }

  @Test
  void normalizedFileShowsContentSourcesAsWritten() {
    String text =
        "services: {}\nconfigs: {c: {content: hello}}\nsecrets: {e: {environment: SET}}\n";
    Inputs inputs = new Inputs(Map.of("SET", "hunter2"), Map.of());
    NormalizeResult normalized =
        ManifestReader.normalize(
            List.of(new Source("f.yml", text)), inputs, inputs, ReadOptions.of("s", "/w"));
    assertThat(normalized.toString())
        .contains("hello")
        .contains("environment")
        .doesNotContain("hunter2")
        .doesNotContain("(content");
  }

  @Test
  void storedManifestOmitsSecretAndConfigContent() {
    ReadResult result =
        TestManifests.readWith(
            """
            x-secret: &inline {content: hunter2-anchor}
            x-more: [hunter2-list]
            services: {a: {image: i, configs: [c, d], secrets: [e, f], x-note: stays}}
            configs:
              c: {content: "hunter2-${PART}"}
              d: *inline
            secrets:
              e: {environment: PASSWORD}
              f: {file: ./key}
            """,
            Map.of("PASSWORD", "hunter2-variable", "PART", "hunter2-part"),
            Map.of("/w/key", "hunter2-file"),
            FeatureCheck.SKIPPED);
    assertThat(TestManifests.stack(result).manifest())
        .doesNotContain("hunter2")
        .contains("\"content\":\"\"")
        .contains("\"environment\":\"PASSWORD\"")
        .contains("/w/key")
        .contains("\"x-note\":\"stays\"");
  }

  @Test
  void rejectsOversizedEnvFileOfIncludeInsteadOfTruncatingIt() {
    Map<String, String> files =
        Map.of(
            "/w/db.yml",
            "services: {db: {image: x}}",
            "/w/db.env",
            "#".repeat(1_000_000) + "\nTAG=2\n");
    String text = "include: [{path: db.yml, env_file: db.env}]";
    assertThat(TestManifests.errors(read(Dialect.COMPOSE_SPEC, Set.of(), files, text)))
        .containsExactly("1:36 env file /w/db.env: the file is larger than 1000000 bytes");
  }

  @Test
  void readsHooksAndReadinessAndKeepsThemInUpdatesFromDockerClients() {
    ServiceSpec spec =
        service(
            """
            post_start: [{command: "a 'b c'"}]
            pre_stop:
              - {command: [d], user: u, privileged: true, working_dir: /w, environment: [A=1, SET, UNSET], x-skep: {timeout: 1m}}
            x-skep: {readiness: {test: check it, retries: "${RETRIES:-1}"}}
            """);
    ContainerSpec container = spec.task().container();

    assertThat(container.hooks())
        .containsExactly(
            LifecycleHook.of(List.of("a", "b c"), LifecycleHook.DEFAULT_TIMEOUT),
            new LifecycleHook(
                List.of("d"),
                "u",
                true,
                "/w",
                Map.of("A", "1", "SET", "value"),
                Duration.ofMinutes(1)));
    assertThat(container.readiness())
        .isEqualTo(ReadinessCheck.of(List.of("CMD-SHELL", "check it")).withRetries(1));
    for (ServiceSpec sent : List.of(spec, service(""))) {
      assertThat(
              ServiceCodec.read(ServiceCodec.write(sent), spec, InvalidFieldListener.THROW)
                  .task()
                  .container())
          .isEqualTo(container);
    }
  }

  @Test
  void overrideFileAppendsNewHooksAndCanDisableReadiness() {
    ContainerSpec container =
        stack(
                "services: {a: {image: x, pre_stop: [{command: a}, {command: a}], x-skep: {readiness: {test: t}}}}",
                "services: {a: {pre_stop: [{command: a}, {command: b}], x-skep: {readiness: {disable: true}}}}")
            .services()
            .getFirst()
            .task()
            .container();

    assertThat(container.preStop()).flatMap(LifecycleHook::command).containsExactly("a", "a", "b");
    assertThat(container.readiness()).isNull();
  }
}
