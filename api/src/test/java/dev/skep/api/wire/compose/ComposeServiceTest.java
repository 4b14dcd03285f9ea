package dev.skep.api.wire.compose;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ContainerSpec.Ulimit;
import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.EngineOptions.Device;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.model.TaskSpec.Resources;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ComposeServiceTest {
  private static Tree composeService(ContainerSpec container) {
    ServiceSpec spec = Samples.spec("web", 1);
    return ComposeService.of(spec.withTask(spec.task().withContainer(container)));
  }

  private static void assertJson(Tree actual, String json) {
    assertThat(JsonWriter.pretty(actual)).isEqualTo(JsonWriter.pretty(JsonReader.read(json)));
  }

  @Test
  void minimalServiceHasResourceSectionsAndExplicitDefaults() {
    Tree service = composeService(ContainerSpec.of("web:1").build());
    assertJson(service.at("deploy").at("resources"), "{\"limits\": {}, \"reservations\": {}}");
    assertJson(service.at("deploy").at("replicas"), "1");
    assertJson(service.at("deploy").at("mode"), "\"replicated\"");
    assertJson(service.at("deploy").at("update_config").at("order"), "\"stop-first\"");
    assertJson(service.at("privileged"), "false");
    assertJson(service.at("read_only"), "false");
    assertThat(service.fields())
        .doesNotContainKeys("name", "user", "cap_add", "environment", "init");
  }

  @Test
  void writesResourceAmountsAsNumbers() {
    ServiceSpec spec = Samples.spec("web", 1);
    Resources resources =
        new Resources(new Amount(1_500_000_000, 1 << 28, 0, Map.of()), Amount.zero());
    assertJson(
        ComposeService.of(spec.withTask(spec.task().withResources(resources)))
            .at("deploy")
            .at("resources")
            .at("limits"),
        "{\"cpus\": 1.5, \"memory\": 268435456}");
  }

  @Test
  void omitsDigestOfTaggedImage() {
    assertJson(
        composeService(ContainerSpec.of("web:1@sha256:aa").build()).at("image"), "\"web:1\"");
    assertJson(
        composeService(ContainerSpec.of("web@sha256:aa").build()).at("image"), "\"web@sha256:aa\"");
  }

  @Test
  void writesListsInLongSyntax() {
    Tree service =
        composeService(
            ContainerSpec.of("web:1")
                .env(List.of("A=1=2", "B="))
                .labels(Map.of("some.label", "x"))
                .mounts(List.of(Mount.of(Mount.Type.BIND, "/var/run/docker.sock", "/s", true)))
                .ulimits(List.of(new Ulimit("nofile", 10, 20)))
                .extraHosts(List.of("10.0.0.1 db"))
                .capabilitiesAdd(List.of("NET_ADMIN"))
                .secrets(List.of(new FileReference("key", null, "d", "k", "0", "0", 0440, "")))
                .engine(
                    EngineOptions.none()
                        .withPrivileged(true)
                        .withDevices(List.of(new Device("/dev/a", "/dev/b", "rwm"))))
                .build());
    assertJson(service.at("environment"), "{\"A\": \"1=2\", \"B\": \"\"}");
    assertJson(service.at("labels"), "{\"some.label\": \"x\"}");
    assertJson(
        service.at("volumes"),
        """
        [{"type": "bind", "source": "/var/run/docker.sock", "target": "/s", "read_only": true}]
        """);
    assertJson(service.at("ulimits"), "{\"nofile\": {\"soft\": 10, \"hard\": 20}}");
    assertJson(service.at("extra_hosts"), "[\"db=10.0.0.1\"]");
    assertJson(service.at("cap_add"), "[\"NET_ADMIN\"]");
    assertJson(
        service.at("secrets"),
        "[{\"source\": \"key\", \"target\": \"k\", \"uid\": \"0\", \"gid\": \"0\", \"mode\": \"0440\"}]");
    assertJson(service.at("privileged"), "true");
    assertJson(
        service.at("devices"),
        "[{\"source\": \"/dev/a\", \"target\": \"/dev/b\", \"permissions\": \"rwm\"}]");
  }

  @Test
  void normalizesCapabilityNames() {
    Tree service =
        composeService(
            ContainerSpec.of("web:1")
                .capabilitiesAdd(List.of("CAP_SYS_ADMIN", "net_admin"))
                .capabilitiesDrop(List.of("ALL", "cap_chown"))
                .build());
    assertJson(service.at("cap_add"), "[\"SYS_ADMIN\", \"NET_ADMIN\"]");
    assertJson(service.at("cap_drop"), "[\"ALL\", \"CHOWN\"]");
  }

  @Test
  void onlyFileModesAreOctal() {
    ServiceSpec spec = Samples.spec("web", 1);
    Placement placement = new Placement(List.of(), List.of(), 9, List.of());
    assertJson(
        ComposeService.of(spec.withTask(spec.task().withPlacement(placement)))
            .at("deploy")
            .at("placement"),
        "{\"max_replicas_per_node\": 9}");
  }

  @Test
  void writesPredefinedNetworkAsNetworkMode() {
    ServiceSpec spec = Samples.spec("web", 1);
    List<NetworkAttachment> host = List.of(new NetworkAttachment("host", List.of()));
    Tree service = ComposeService.of(spec.withTask(spec.task().withNetworks(host)));
    assertJson(service.at("network_mode"), "\"host\"");
    assertThat(service.fields()).doesNotContainKey("networks");
  }

  @Test
  void includesPortsNetworksDependenciesLabelsAndPlacement() {
    ServiceSpec spec =
        Samples.spec("web", 3, new PublishedPort(Protocol.TCP, 80, 8080, PublishMode.HOST))
            .withLabels(Map.of("tier", "prod"))
            .withDependencies(
                List.of(new Dependency("db", Dependency.Condition.SERVICE_HEALTHY, true, false)));
    Tree service =
        ComposeService.of(
            spec.withTask(
                spec.task()
                    .withNetworks(List.of(new NetworkAttachment("net", List.of("www"))))
                    .withPlacement(
                        new Placement(
                            List.of("node.role == worker"),
                            List.of("node.labels.zone"),
                            0,
                            List.of()))));
    assertJson(
        service.at("ports"),
        "[{\"protocol\": \"tcp\", \"target\": 80, \"published\": 8080, \"mode\": \"host\"}]");
    assertJson(service.at("networks"), "{\"net\": {\"aliases\": [\"www\"]}}");
    assertJson(
        service.at("depends_on"),
        "{\"db\": {\"condition\": \"service_healthy\", \"required\": true, \"restart\": false}}");
    assertJson(service.at("deploy").at("labels"), "{\"tier\": \"prod\"}");
    assertJson(
        service.at("deploy").at("placement"),
        """
        {"constraints": ["node.role == worker"], "preferences": [{"spread": "node.labels.zone"}]}
        """);
  }

  @Test
  void writesIsolationDurationsInComposeSyntax() {
    ServiceSpec spec = Samples.spec("web", 1);
    IsolationPolicy isolation = new IsolationPolicy(Duration.ofSeconds(10), Duration.ofSeconds(90));
    assertJson(
        ComposeService.of(spec.withTask(spec.task().withIsolation(isolation))).at("x-skep"),
        "{\"disconnect_after\": \"10s\", \"singleton_lease\": \"1m30s\"}");
  }

  @Test
  void writesRoutesWithTheirDefaults() {
    Route route = Route.of("a.test", 81).withBasicAuth(Route.secret("users").withDigest("d"));
    Tree service = ComposeService.of(Samples.spec("web", 1).withRoutes(List.of(route)));

    assertThat(JsonWriter.compact(service.at("x-skep").at("routes")))
        .isEqualTo(
            """
            [{"host":"a.test","path":"/","port":81,"protocol":"http","strip_prefix":false,\
            "timeout":"1m","websocket_timeout":"1h","tls":"auto","idempotent":false,\
            "hsts":false,"compress":false,"basic_auth":"users"}]\
            """);
  }
}
