package dev.skep.admission.diff;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ContainerSpec.HealthCheck;
import dev.skep.api.model.ContainerSpec.LogDriver;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Payload;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Endpoint;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.docker.ServiceCodec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests that service fields are reported under their Compose file names. */
class ComposeFieldsTest {
  private static final Metadata LABELED = Metadata.of(Samples.id("a"), "a", Map.of("a", "b"));

  private static final ServiceSpec FULL_SPEC =
      new ServiceSpec(
          "shop_web",
          Map.of("team", "a", "com.docker.stack.namespace", "shop"),
          new TaskSpec(
              ContainerSpec.of("web:1")
                  .command(List.of("sh", "-c"))
                  .args(List.of("serve"))
                  .env(List.of("A=1", "EMPTY=", "UNSET"))
                  .stopGracePeriod(Duration.ofSeconds(90))
                  .readOnly(true)
                  .labels(Map.of("camelCase", "stays"))
                  .mounts(List.of(Mount.of(Mount.Type.VOLUME, "data", "/data", false)))
                  .healthCheck(
                      new HealthCheck(
                          List.of("CMD", "true"), Duration.ofMillis(1500), null, null, null, 3))
                  .log(new LogDriver("json-file", Map.of("max-size", "1m")))
                  .secrets(
                      List.of(
                          new FileReference(
                              "shop_key",
                              Samples.id("key"),
                              "0123456789abcdef",
                              "key",
                              "0",
                              "7",
                              0440,
                              "")))
                  .build(),
              new TaskSpec.Resources(
                  new TaskSpec.Amount(1_500_000_000, 1L << 30, 0, Map.of()),
                  TaskSpec.Amount.zero()),
              TaskSpec.RestartPolicy.defaults(),
              new TaskSpec.Placement(List.of("node.role == worker"), List.of(), 0, List.of()),
              List.of(new TaskSpec.NetworkAttachment("shop_net", List.of("web"))),
              0,
              IsolationPolicy.keep()),
          new ServiceSpec.Mode.Replicated(3),
          UpdatePolicy.defaults(),
          UpdatePolicy.defaults(),
          new Endpoint(
              Endpoint.ResolutionMode.VIP,
              List.of(new PublishedPort(Protocol.TCP, 80, 8080, PublishMode.INGRESS))),
          List.of());

  private static SortedMap<String, String> nonDefaultFields() {
    SortedMap<String, String> nonDefaultFields = new TreeMap<>(ComposeFields.of(FULL_SPEC));
    nonDefaultFields.entrySet().removeAll(ComposeFields.defaults().entrySet());
    return nonDefaultFields;
  }

  @Test
  void usesComposeFileNamesForServiceFields() {
    assertThat(nonDefaultFields())
        .containsEntry("image", "web:1")
        .containsEntry("entrypoint", "[sh, -c]")
        .containsEntry("command", "[serve]")
        .containsEntry("environment.A", "1")
        .containsEntry("environment.EMPTY", "\"\"")
        .containsEntry("environment.UNSET", "unset")
        .containsEntry("stop_grace_period", "1m30s")
        .containsEntry("read_only", "true")
        .containsEntry("labels.camelCase", "stays")
        .containsEntry("volumes[/data].source", "data")
        .containsEntry("volumes[/data].type", "volume")
        .containsEntry("healthcheck.test", "[CMD, true]")
        .containsEntry("healthcheck.interval", "1s500ms")
        .containsEntry("healthcheck.retries", "3")
        .containsEntry("logging.driver", "json-file")
        .containsEntry("logging.options.max-size", "1m")
        .containsEntry("secrets[shop_key].target", "key")
        .containsEntry("secrets[shop_key].mode", "0440")
        .containsEntry("secrets[shop_key].gid", "7")
        .doesNotContainKey("secrets[shop_key].uid")
        .containsEntry("deploy.labels.team", "a")
        .containsEntry("deploy.replicas", "3")
        .containsEntry("deploy.resources.limits.cpus", "1.5")
        .containsEntry("deploy.resources.limits.memory", "1g")
        .containsEntry("deploy.placement.constraints", "[node.role == worker]")
        .containsEntry("networks[shop_net].aliases", "[web]")
        .containsEntry("ports[8080:80/tcp]", "ingress")
        .doesNotContainKey("deploy.update_config.order")
        .doesNotContainKey("name");
  }

  @Test
  void showsOnlyDigestPrefixForSecretContent() {
    assertThat(nonDefaultFields())
        .containsEntry("secrets[shop_key].content", "digest 0123456789ab");
    assertThat(nonDefaultFields().toString()).doesNotContain("0123456789abc");
    assertThat(
            ComposeFields.of(
                Payload.of(
                    Kind.SECRET,
                    LABELED,
                    new PayloadVersion("0123456789abcdef", Samples.id("blob"), 1),
                    "")))
        .containsExactly(Map.entry("content", "digest 0123456789ab"), Map.entry("labels.a", "b"));
  }

  @Test
  void omitsUnsetOptionsButKeepsMeaningfulZeros() {
    EngineOptions engine = EngineOptions.none();
    ContainerSpec container =
        ContainerSpec.of("web:1")
            .mounts(
                List.of(
                    Mount.of(Mount.Type.VOLUME, "data", "/data", false),
                    Mount.of(Mount.Type.TMPFS, "", "/run", false).withTmpfsMode(01777)))
            .healthCheck(new HealthCheck(List.of("NONE"), null, null, null, null, 0))
            .engine(engine.withTuning(engine.tuning().withMemorySwappiness(0)))
            .build();
    ServiceSpec spec =
        ServiceCodec.DEFAULTS.withTask(ServiceCodec.DEFAULTS.task().withContainer(container));
    assertThat(FieldDiff.created(spec))
        .map(change -> change.path() + "=" + change.after())
        .containsExactly(
            "deploy.replicas=1",
            "healthcheck.test=[NONE]",
            "image=web:1",
            "mem_swappiness=0",
            "volumes[/data].source=data",
            "volumes[/data].type=volume",
            "volumes[/run].tmpfs_mode=01777",
            "volumes[/run].type=tmpfs");
  }

  @Test
  void omitsGeneratedStackLabels() {
    assertThat(nonDefaultFields().keySet()).noneMatch(path -> path.contains("com.docker.stack"));
  }

  @Test
  void defaultsMatchSwarm() {
    assertThat(ComposeFields.defaults())
        .containsEntry("deploy.mode", "replicated")
        .containsEntry("deploy.update_config.parallelism", "1")
        .containsEntry("deploy.update_config.failure_action", "pause")
        .containsEntry("deploy.update_config.monitor", "5s")
        .containsEntry("deploy.update_config.order", "stop-first")
        .containsEntry("deploy.restart_policy.condition", "any")
        .containsEntry("deploy.endpoint_mode", "vip");
  }

  @Test
  void includesNetworkSettingsAndLabels() {
    Network.Spec spec =
        new Network.Spec("overlay", true, false, false, Map.of("mtu", "1400"), List.of());
    assertThat(ComposeFields.of(new Network(LABELED, spec)))
        .containsEntry("driver", "overlay")
        .containsEntry("attachable", "true")
        .containsEntry("options.mtu", "1400")
        .containsEntry("labels.a", "b");
  }

  @Test
  void redactsCredentialsInVolumeOptions() {
    FieldChange options =
        new FieldChange(
            "volumes[/v].volume_options.o", "user=a,password=old", "user=b,password=new", "");
    FieldChange passwordOption =
        new FieldChange("volumes[/v].volume_options.password", "old", "new", "");

    assertThat(options.redacted(text -> "0123456789abcdef" + text.length()).describeWithValues())
        .startsWith("volumes[/v].volume_options.o: user=a,password=")
        .contains(" → user=b,password=")
        .doesNotContain("old", "new");
    assertThat(
            passwordOption
                .redacted(text -> "0123456789abcdef" + text.length())
                .describeWithValues())
        .doesNotContain("old", "new");
  }
}
