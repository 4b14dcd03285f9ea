package dev.skep.controllers.network;

import static dev.skep.api.state.SpecModifier.dnsRoundRobin;
import static dev.skep.api.state.SpecModifier.ingressPort;
import static dev.skep.api.state.SpecModifier.networks;
import static dev.skep.api.state.SpecModifier.ports;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.state.Change;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.controllers.ClusterFixture;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the network configuration that each node of a three-node cluster receives. The
 * configuration is rendered as text lines for comparison.
 */
class ClusterNetworksTest {
  private final ClusterFixture fixture = ClusterFixture.nodes();

  ClusterNetworksTest() {
    for (String name : List.of("a", "b", "c")) {
      Node.Status status = new Node.Status(Node.State.READY, "", "host-" + name);
      fixture.node(name, node -> node.withStatus(status));
    }
    fixture.put(network("front", Map.of()));
  }

  private static Network network(String name, Map<String, String> options) {
    return new Network(
        Metadata.of(Samples.id(name), name, Map.of()),
        new Network.Spec("overlay", false, false, false, options, List.of()));
  }

  private static SpecModifier alias(String network, String... aliases) {
    return spec ->
        spec.withTask(
            spec.task().withNetworks(List.of(new NetworkAttachment(network, List.of(aliases)))));
  }

  private List<String> configLinesFor(String node) {
    fixture.reconcile(new AllocationController(), AllocationController.Scope.CLUSTER);
    NodeNetworks config = ClusterNetworks.of(fixture.state()).forNode(Samples.id(node));
    assertThat(config.revision()).isEqualTo(fixture.state().revision().value());
    List<String> lines = new ArrayList<>();
    for (Overlay overlay : config.overlays()) {
      lines.add(overlay.name() + " from " + overlay.loadBalancer());
      for (Endpoint endpoint : overlay.endpoints()) {
        lines.add(endpoint.address() + " on " + endpoint.host());
      }
      overlay.services().forEach(service -> lines.addAll(describe(service)));
    }
    return lines;
  }

  private static List<String> describe(Service service) {
    List<String> lines = new ArrayList<>();
    String aliases =
        service.aliases().isEmpty() ? "" : " or " + String.join(",", service.aliases());
    String address = service.address() == null ? "" : " = " + service.address();
    lines.add("service " + service.name() + aliases + address);
    for (IngressPort port : service.ports()) {
      lines.add("port " + port.published() + " to " + port.target());
    }
    for (Backend task : service.tasks()) {
      String slot = task.name().split("\\.")[1];
      lines.add(
          "task "
              + slot
              + " "
              + task.address()
              + " "
              + task.state().name().toLowerCase(Locale.ROOT));
    }
    return lines;
  }

  @Test
  void includesNetworksOfLocalTasksAndTheirRemoteEndpoints() {
    fixture.service("web", 3, alias("front", "www"));
    fixture.tasks("web", "2 running@b", "1 running@a", "3 starting@b");

    assertThat(configLinesFor("a"))
        .containsExactly(
            "front from 10.0.1.6",
            "10.0.1.3 on host-b",
            "10.0.1.4 on host-b",
            "10.0.1.7 on host-b",
            "service web or www = 10.0.1.2",
            "task 1 10.0.1.5 serving",
            "task 2 10.0.1.3 serving",
            "task 3 10.0.1.7 starting");
    assertThat(configLinesFor("b"))
        .contains("10.0.1.5 on host-a")
        .doesNotContain("10.0.1.3 on host-b");
    assertThat(configLinesFor("c")).isEmpty();
  }

  @Test
  void backendsHaveExpandedHostnameTemplates() {
    SpecModifier hostname =
        spec ->
            spec.withTask(
                spec.task()
                    .withContainer(
                        spec.task().container().toBuilder()
                            .hostname("{{.Service.Name}}-{{.Task.Slot}}")
                            .build()));
    fixture.service("galera", 2, networks("front"), hostname);
    fixture.tasks("galera", "1 running@a", "2 running@b");
    fixture.reconcile(new AllocationController(), AllocationController.Scope.CLUSTER);

    NodeNetworks config = ClusterNetworks.of(fixture.state()).forNode(Samples.id("a"));

    assertThat(config.overlays().getFirst().services().getFirst().tasks())
        .extracting(Backend::hostname)
        .containsExactly("galera-1", "galera-2");
  }

  @ParameterizedTest(name = "task {0} is {1}")
  @CsvSource(
      textBlock =
          """
          running@b,               serving
          running@b -> shutdown,   draining
          running@b -> remove,     draining
          starting@b,              starting
          ready@b -> ready,        starting
          preparing@b,             starting
          starting@b -> shutdown,  unavailable
          failed@b,                absent
          shutdown@b -> shutdown,  absent
          pending,                 absent
          """)
  void backendStateFollowsTaskState(String task, String expected) {
    fixture.service("web", 2, networks("front"));
    fixture.tasks("web", "1 running@a", "2 " + task);

    assertThat(configLinesFor("a").stream().filter(line -> line.startsWith("task 2")).findFirst())
        .map(line -> line.substring(line.lastIndexOf(' ') + 1))
        .isEqualTo(expected.equals("absent") ? Optional.empty() : Optional.of(expected));
  }

  @Test
  void backendOnDownNodeIsUnavailableButKeepsItsEndpoint() {
    fixture.service("web", 2, networks("front"));
    fixture.tasks("web", "1 running@a", "2 running@b");
    List<String> before = configLinesFor("a");
    fixture.node("b", Node.State.DOWN);

    assertThat(configLinesFor("a"))
        .isEqualTo(
            before.stream()
                .map(line -> line.replaceAll("(task 2 .*) serving", "$1 unavailable"))
                .toList())
        .isNotEqualTo(before);
  }

  @Test
  void listsServiceWithoutTasksOrVirtualIp() {
    fixture.service("web", 1, networks("front")).tasks("web", "1 running@a");
    fixture.service("db", 1, networks("front"), dnsRoundRobin());

    assertThat(configLinesFor("a")).contains("service db");
  }

  @Test
  void dropsNameAndDrainsBackendsOfRemovedService() {
    fixture.service("web", 1, networks("front")).tasks("web", "1 running@a");
    fixture.removeService("web");
    fixture.apply(
        new Mutation.SetDesiredState(fixture.newestTask("web", 1).id(), TaskState.REMOVE));

    assertThat(configLinesFor("a"))
        .containsExactly("front from 10.0.1.4", "service  = 10.0.1.2", "task 1 10.0.1.3 draining");
  }

  @Test
  void dataPathAddressOverridesSessionAddress() {
    fixture.service("web", 2, networks("front")).tasks("web", "1 running@a", "2 running@b");
    Node.Description description = fixture.node("b").description().withDataPathAddress("other-b");
    fixture.apply(new Mutation.DescribeNode(Samples.id("b"), description));

    assertThat(configLinesFor("a"))
        .contains("10.0.1.5 on other-b")
        .noneMatch(line -> line.contains("host-b"));
  }

  @Test
  void reusesUnchangedBackendInstancesInNextState() {
    fixture.service("web", 2, networks("front")).tasks("web", "1 running@a", "2 running@b");
    configLinesFor("a");
    ClusterNetworks before = ClusterNetworks.of(fixture.state());
    fixture.apply(
        new Mutation.SetDesiredState(fixture.newestTask("web", 1).id(), TaskState.SHUTDOWN));
    ClusterNetworks after = before.next(fixture.state());

    assertThat(after.forNode(Samples.id("a")))
        .isEqualTo(ClusterNetworks.of(fixture.state()).forNode(Samples.id("a")));
    assertThat(tasks(after).get(0)).isNotEqualTo(tasks(before).get(0));
    assertThat(tasks(after).get(1)).isSameAs(tasks(before).get(1));
  }

  private static List<Backend> tasks(ClusterNetworks networks) {
    return networks.forNode(Samples.id("a")).overlays().getFirst().services().getFirst().tasks();
  }

  @Test
  void configuresRoutingMeshOnEveryNode() {
    fixture
        .service("web", 1, ports(ingressPort(80, 8080), ingressPort(81, 0)))
        .tasks("web", "1 running@a");

    assertThat(configLinesFor("c"))
        .startsWith("ingress from 10.0.0.4")
        .contains("port 8080 to 80", "port 30000 to 81", "task 1 10.0.0.6 serving");
  }

  private NodeNetworks configFor(String node) {
    fixture.reconcile(new AllocationController(), AllocationController.Scope.CLUSTER);
    return ClusterNetworks.of(fixture.state()).forNode(Samples.id(node));
  }

  @Test
  void encryptsNetworksWithTheOptionOrAllNetworksWithTheClusterDefault() {
    fixture.put(network("safe", Map.of("encrypted", "false")));
    fixture
        .service("web", 1, networks("front", "safe"), ports(ingressPort(80, 80)))
        .tasks("web", "1 running@a");
    assertThat(configFor("a").overlays())
        .filteredOn(Overlay::encrypted)
        .extracting(Overlay::name)
        .containsExactly("safe");

    fixture.settings(spec -> spec.withEncryptNetworks(true));
    assertThat(configFor("a").overlays()).hasSize(3).allMatch(Overlay::encrypted);
  }

  @Test
  void dynamicPortKeepsItsNumberWhenPreserveClientIpChanges() {
    fixture.service("other", 1, ports(ingressPort(80, 0)));
    configFor("a");
    fixture.service("web", 1, ports(ingressPort(80, 0))).tasks("web", "1 running@a");
    configFor("a");
    fixture.updateService("other", ports());
    fixture.updateService("web", ports(ingressPort(80, 0).withPreserveClientIp(true)));

    assertThat(configFor("a").overlays().getFirst().services())
        .flatExtracting(Service::ports)
        .containsExactly(new IngressPort(Protocol.TCP, 30_001, 80, true));
  }

  @Test
  void dynamicUdpPortsAvoidTheTunnelPorts() {
    fixture.settings(spec -> spec.withDataPathPort(30_000).withEncryptionPort(30_001));
    fixture.service(
        "web", 1, ports(ingressPort(80, 0), ingressPort(53, 0).withProtocol(Protocol.UDP)));
    fixture.tasks("web", "1 running@a");

    assertThat(configLinesFor("a")).contains("port 30000 to 80", "port 30002 to 53");
  }

  @Test
  void startingBackendHasTheShortIdOfItsContainer() {
    fixture.service("web", 1, networks("front")).tasks("web", "1 preparing@a");
    configFor("a");
    Task before = fixture.newestTask("web", 1);
    Task.Status status =
        Task.Status.of(TaskState.STARTING, "starting")
            .withContainer(new Task.ContainerStatus("0123456789abcdef".repeat(4), 1, 0));
    fixture.apply(new Mutation.ReportTask(before.id(), before.node(), status));

    Backend backend = tasks(ClusterNetworks.of(fixture.state())).getFirst();
    assertThat(backend.state()).isEqualTo(Backend.State.STARTING);
    assertThat(backend.container()).isEqualTo("0123456789ab");
    assertThat(
            ClusterNetworks.isAffectedBy(new Change.Updated(before, fixture.newestTask("web", 1))))
        .isTrue();
  }

  @Test
  void unreadyTaskKeepsItsConnectionsAndStoppingTaskKeepsItsName() {
    List<LifecycleHook> hooks =
        List.of(LifecycleHook.of(List.of("stop"), LifecycleHook.DEFAULT_TIMEOUT));
    fixture.service(
        "web",
        1,
        alias("front"),
        spec ->
            spec.withTask(spec.task().withContainer(spec.task().container().withPreStop(hooks))));
    Task task = fixture.tasks("web", "1 running@a").newestTask("web", 1);
    fixture.apply(
        new Mutation.ReportTask(
            task.id(), task.node(), task.status().withCause(Task.StatusCause.NOT_READY)));
    assertThat(configLinesFor("a")).anyMatch(line -> line.endsWith(" unready"));

    fixture
        .apply(new Mutation.SetDesiredState(task.id(), TaskState.SHUTDOWN))
        .tasks("web", "1 ready@a");
    assertThat(String.join("\n", configLinesFor("a"))).contains(" draining", " unavailable");

    fixture.reportTask(task, TaskState.SHUTDOWN);
    assertThat(configLinesFor("a")).anyMatch(line -> line.endsWith(" starting"));
  }
}
