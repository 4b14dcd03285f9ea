package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.Tasks;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ContainerSpecBuilder;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class ContainerRequestTest {
  record RejectionCase(AssignedTask task, String error) {
    @Override
    public String toString() {
      return error;
    }
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void rejectsUnsupportedSettingWithSpecificError(RejectionCase example) {
    assertThatThrownBy(() -> request(example.task()))
        .isInstanceOf(RuntimeFailure.Rejected.class)
        .hasMessage(example.error());
  }

  static Stream<RejectionCase> rejectsUnsupportedSettingWithSpecificError() {
    return Stream.of(
        network(
            "network back: this node can only attach tasks to the bridge, host and none networks",
            List.of(),
            "back"),
        mount(
            "invalid bind mount source, must be an absolute path: rel",
            Mount.of(Mount.Type.BIND, "rel", "/a", false)),
        mount(
            "invalid volume mount source, must not be an absolute path: /abs",
            Mount.of(Mount.Type.VOLUME, "/abs", "/a", false)),
        mount(
            "invalid mount target, must be an absolute path: rel",
            Mount.of(Mount.Type.BIND, "/a", "rel", false)),
        mount(
            "invalid tmpfs source, source must be empty",
            Mount.of(Mount.Type.TMPFS, "x", "/a", false)),
        mount(
            "mount /a: named pipes are only supported on Windows",
            Mount.of(Mount.Type.NPIPE, "x", "/a", false)),
        mount(
            "mount /a: cluster volumes are not supported",
            Mount.of(Mount.Type.CLUSTER, "x", "/a", false)),
        mount(
            "mount /a: unknown propagation mode \"odd\"", propagated(Mount.Type.BIND, "/x", "odd")),
        mount(
            "mount /a: propagation is only supported for bind mounts",
            propagated(Mount.Type.VOLUME, "x", "shared")),
        rejected(
            "duplicate mount point: /a",
            container ->
                container.mounts(
                    List.of(
                        Mount.of(Mount.Type.VOLUME, "x", "/a", false),
                        Mount.of(Mount.Type.VOLUME, "y", "/a", false)))),
        rejected(
            "unknown capability CAP_FLY",
            container -> container.capabilitiesAdd(List.of("CAP_FLY"))),
        rejected(
            "invalid extra host \"10.0.0.1\": expected an address and a hostname",
            container -> container.extraHosts(List.of("10.0.0.1"))),
        new RejectionCase(
            Tasks.task(
                1,
                container -> container,
                List.of(),
                List.of(),
                new TaskSpec.Resources(
                    new TaskSpec.Amount(0, 0, 0, Map.of("gpu", 1L)), TaskSpec.Amount.zero())),
            "cannot limit resources gpu: only cpus, memory and pids support limits"));
  }

  @Test
  void taskWithoutNetworksUsesBridgeAndBindsPorts() throws Exception {
    AssignedTask task =
        Tasks.task(
            1,
            container -> container,
            List.of(),
            List.of(hostPort(8080), hostPort(0)),
            TaskSpec.Resources.none());

    HostNetworkConfig networkConfig = HostNetworkConfig.of(task);

    assertThat(networkConfig.mode()).isEqualTo("bridge");
    assertThat(EngineJson.written(networkConfig.portBindings()).at("80/tcp").items()).hasSize(2);
  }

  @Test
  void hostnameOfPinnedTaskResolvesToItsFirstNetwork() throws Exception {
    Overlay[] networks = {Tasks.overlay(1, "back"), Tasks.overlay(2, "ingress")};
    AssignedTask task =
        Tasks.onNetwork(Tasks.task(1, it -> it.hostname("db-{{.Task.Slot}}")), networks)
            .withPinned(true);
    Endpoints endpoints = Endpoints.of(task, List.of(networks), Overlay::name);

    Tree body =
        EngineJson.written(
            new ContainerRequest(task, Tasks.NODE, Tasks.HOST, List.of(), endpoints).command(2));

    assertThat(body.at("HostConfig").at("ExtraHosts").strings())
        .containsExactly("db-1:10.77.1.101");
  }

  @Test
  void passesTheNamesOfGenericResources() throws Exception {
    var reserved = new TaskSpec.Amount(0, 0, 0, Map.of("gpu", 2L, "ssd", 3L));
    AssignedTask task =
        Tasks.task(
                1,
                it -> it,
                List.of(),
                List.of(),
                new TaskSpec.Resources(TaskSpec.Amount.zero(), reserved))
            .withNamedResources(Map.of("gpu", List.of("a", "c")));

    assertThat(EngineJson.written(request(task).command(0)).at("Env").strings())
        .contains("DOCKER_RESOURCE_GPU=a,c", "DOCKER_RESOURCE_SSD=3");
  }

  @Test
  void acceptsPluginAsLogDriver() throws Exception {
    AssignedTask task =
        Tasks.task(
            1, container -> container.log(new ContainerSpec.LogDriver("acme/pigeon:2", Map.of())));

    assertThat(
            EngineJson.written(request(task).command(0))
                .at("HostConfig")
                .at("LogConfig")
                .at("Type")
                .text())
        .isEqualTo("acme/pigeon:2");
  }

  @Test
  void serializesAllFieldsInEngineApiFormat() throws Exception {
    assertThat(EngineJson.written(FullContainer.request().command(2)))
        .isEqualTo(
            JsonReader.read(Files.readString(Path.of("src/test/resources/full-container.json"))));
  }

  @Test
  void sendsEmptyEntrypointSoThatTheImageKeepsOnlyItsCommand() throws Exception {
    Tree body =
        EngineJson.written(
            request(Tasks.task(1, container -> container.command(List.of("")))).command(0));

    assertThat(body.fields()).containsKey("Entrypoint");
    assertThat(body.at("Entrypoint").items()).isEmpty();
  }

  @Test
  void omitsUnsetFieldsSoThatImageDefaultsApply() throws Exception {
    Tree body =
        EngineJson.written(
            request(Tasks.task(1, container -> container.command(List.of()).args(List.of())))
                .command(0));

    assertThat(body.fields()).doesNotContainKeys("Entrypoint", "Cmd", "User", "Healthcheck");
    assertThat(body.at("HostConfig").fields())
        .containsOnlyKeys("NetworkMode", "ReadonlyRootfs", "Privileged");
  }

  @Test
  void hostNetworkNeedsNoPortBindings() throws Exception {
    AssignedTask task =
        Tasks.task(
            1,
            container -> container,
            List.of(new NetworkAttachment("host", List.of("web"))),
            List.of(hostPort(80)),
            TaskSpec.Resources.none());

    assertThat(HostNetworkConfig.of(task).ports()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "busybox, busybox:latest",
    "busybox:1, busybox:1",
    "host:5000/busybox, host:5000/busybox:latest",
    "host:5000/busybox:1, host:5000/busybox:1",
    "busybox@sha256:ab, busybox@sha256:ab",
    "busybox:1@sha256:ab, busybox:1@sha256:ab",
  })
  void untaggedImageDefaultsToLatest(String name, String complete) {
    assertThat(ImageName.of(name).withDefaultTag()).isEqualTo(complete);
  }

  private static RejectionCase network(String error, List<PublishedPort> ports, String... names) {
    List<NetworkAttachment> networks =
        Stream.of(names).map(name -> new NetworkAttachment(name, List.of())).toList();
    return new RejectionCase(
        Tasks.task(1, container -> container, networks, ports, TaskSpec.Resources.none()), error);
  }

  private static RejectionCase mount(String error, Mount mount) {
    return rejected(error, container -> container.mounts(List.of(mount)));
  }

  private static RejectionCase rejected(
      String error, UnaryOperator<ContainerSpecBuilder> container) {
    return new RejectionCase(Tasks.task(1, container), error);
  }

  private static Mount propagated(Mount.Type type, String source, String propagation) {
    return Mount.of(type, source, "/a", false).withPropagation(propagation);
  }

  private static PublishedPort hostPort(int published) {
    return new PublishedPort(Protocol.TCP, 80, published, PublishMode.HOST);
  }

  private static ContainerRequest request(AssignedTask task) throws RuntimeFailure.Rejected {
    return new ContainerRequest(task, Tasks.NODE, Tasks.HOST, List.of(), Endpoints.none());
  }
}
