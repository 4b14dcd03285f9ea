package dev.skep.controllers.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.model.TaskSpec.Resources;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.Change;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.network.AllocationController;
import dev.skep.controllers.task.SchedulerController;
import dev.skep.controllers.task.SchedulerController.Scope;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests which nodes can run a task, and the wait reason if none can. See
 * docs/internals/swarm-semantics.md#scheduling.
 */
class NodeFilterTest {
  private static final SchedulerController SCHEDULER = new SchedulerController();

  /**
   * Returns the Swarm-compatible part of the wait reason of the newest task in slot 1, or an empty
   * string if the task was assigned.
   */
  private static String swarmReason(ClusterFixture fixture) {
    return waitReason(fixture).replaceFirst("; 0/\\d+ nodes are available: .*", "");
  }

  /** Returns the part of the wait reason that follows the Swarm-compatible part. */
  private static String detail(ClusterFixture fixture) {
    return waitReason(fixture).replaceFirst("no suitable node( \\(.*?\\))?;? ?", "");
  }

  private static String waitReason(ClusterFixture fixture) {
    fixture.reconcile(SCHEDULER, Scope.CLUSTER);
    return fixture.waitReason(fixture.newestTask("web", 1).id());
  }

  private static ClusterFixture withPendingTask(ClusterFixture cluster, SpecModifier... modifiers) {
    return cluster.service("web", 1, modifiers).tasks("web", "1 pending");
  }

  @ParameterizedTest(name = "{0} and {1}: {2}")
  @CsvSource({
    "READY, ACTIVE, true",
    "READY, PAUSE, false",
    "READY, DRAIN, false",
    "DOWN, ACTIVE, false",
    "UNKNOWN, ACTIVE, false",
    "DISCONNECTED, ACTIVE, false"
  })
  void onlyReadyAndActiveNodesAcceptTasks(
      Node.State state, Availability availability, boolean acceptsTasks) {
    ClusterFixture fixture =
        withPendingTask(ClusterFixture.nodes("a").node("a", state).node("a", availability));
    assertThat(swarmReason(fixture))
        .isEqualTo(acceptsTasks ? "" : "no suitable node (1 node not available for new tasks)");
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void eachFilterReportsSwarmMessage(String message, SpecModifier modifier) {
    ClusterFixture twoNodes = withPendingTask(ClusterFixture.nodes("a", "b"), modifier);
    assertThat(swarmReason(twoNodes))
        .isEqualTo("no suitable node (" + message.formatted("2 nodes") + ")");
    ClusterFixture oneNode = withPendingTask(ClusterFixture.nodes("a"), modifier);
    assertThat(swarmReason(oneNode))
        .isEqualTo("no suitable node (" + message.formatted("1 node") + ")");
  }

  static Stream<Arguments> eachFilterReportsSwarmMessage() {
    return Stream.of(
        arguments("insufficient resources on %s", SpecModifier.reservation(cpus(5))),
        arguments("insufficient resources on %s", SpecModifier.reservation(memory(9L << 30))),
        arguments("insufficient resources on %s", SpecModifier.reservation(gpus(1))),
        arguments(
            "scheduling constraints not satisfied on %s",
            SpecModifier.constraints("node.role == worker")),
        arguments("unsupported platform on %s", SpecModifier.placement(platforms("linux/arm64"))));
  }

  @ParameterizedTest(name = "{0}: {1}")
  @CsvSource({
    "20.10.24+dfsg1, 0/1 nodes are available: 1 does not have Docker Engine 26 or later for volume.subpath",
    "25.0.5, 0/1 nodes are available: 1 does not have Docker Engine 26 or later for volume.subpath",
    "26.0.0-rc1, ''",
    "dev, ''",
    "0.1.0, ''"
  })
  void taskNeedsAnEngineThatSupportsAllItsSettings(String version, String expected) {
    ContainerSpec container =
        ContainerSpec.of("web:1")
            .mounts(List.of(Mount.of(Mount.Type.VOLUME, "v", "/v", true).withSubpath("a")))
            .engine(EngineOptions.none().withAnnotations(Map.of("a", "b")))
            .build();
    ClusterFixture cluster =
        ClusterFixture.nodes()
            .node("a", node -> node.withDescription(node.description().withEngineVersion(version)));

    assertThat(detail(withPendingTask(cluster, container(container)))).isEqualTo(expected);
  }

  /** Mounts a volume that uses the given driver. */
  private static SpecModifier volume(String driver) {
    Mount mount = Mount.of(Mount.Type.VOLUME, "v", "/v", false).withVolumeDriver(driver);
    return container(ContainerSpec.of("web:1").mounts(List.of(mount)).build());
  }

  private static SpecModifier logDriver(String driver) {
    return container(
        ContainerSpec.of("web:1").log(new ContainerSpec.LogDriver(driver, Map.of())).build());
  }

  private static SpecModifier container(ContainerSpec container) {
    return spec -> spec.withTask(spec.task().withContainer(container));
  }

  private static Amount cpus(long number) {
    return new Amount(number * 1_000_000_000L, 0, 0, Map.of());
  }

  private static Amount memory(long bytes) {
    return new Amount(0, bytes, 0, Map.of());
  }

  private static Amount gpus(long number) {
    return new Amount(0, 0, 0, Map.of("gpu", number));
  }

  private static Placement platforms(String... platforms) {
    return new Placement(List.of(), List.of(), 0, List.of(platforms));
  }

  @Test
  void hostPortCanBeUsedOncePerNode() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b").service("web", 3, SpecModifier.hostPort(80));
    fixture.tasks("web", "3 running@a", "2 running@b", "1 pending");
    assertThat(swarmReason(fixture))
        .isEqualTo("no suitable node (host-mode port already in use on 2 nodes)");
  }

  @Test
  void hostPortIsReleasedWhenTaskTerminates() {
    ClusterFixture fixture = ClusterFixture.nodes("a").service("web", 2, SpecModifier.hostPort(80));
    assertThat(swarmReason(fixture.tasks("web", "2 shutdown@a -> shutdown", "1 pending")))
        .isEmpty();
  }

  @Test
  void maxReplicasPerNodeCountsOnlyDesiredTasksOfSameService() {
    SpecModifier twoPerNode =
        SpecModifier.placement(new Placement(List.of(), List.of(), 2, List.of()));
    ClusterFixture fixture =
        ClusterFixture.nodes("a").service("other", 1).tasks("other", "1 running@a");
    fixture.service("web", 3, twoPerNode).tasks("web", "2 running@a", "3 running@a -> shutdown");
    fixture.tasks("web", "4 failed@a", "1 pending");
    assertThat(swarmReason(fixture)).isEmpty();

    fixture.tasks("web", "1 pending");
    assertThat(swarmReason(fixture))
        .isEqualTo("no suitable node (max replicas per node limit exceed)");
  }

  @Test
  void waitReasonCountsNodesPerFilterInSwarmFormat() {
    ClusterFixture cluster = ClusterFixture.nodes("a", "b", "c", "d").node("d", Availability.DRAIN);
    cluster.node("e", node -> node.withRole(Node.Role.WORKER));
    cluster.service("big", 1, SpecModifier.reservation(cpus(4))).tasks("big", "1 running@e");
    ClusterFixture fixture =
        withPendingTask(
            cluster,
            SpecModifier.constraints("node.role == worker"),
            SpecModifier.reservation(cpus(1)));
    assertThat(swarmReason(fixture))
        .isEqualTo(
            "no suitable node (scheduling constraints not satisfied on 3 nodes;"
                + " 1 node not available for new tasks; insufficient resources on 1 node)");
  }

  @Test
  void reportsOnlyFirstFailingFilterPerNode() {
    ClusterFixture fixture =
        withPendingTask(
            ClusterFixture.nodes("a").node("a", Availability.DRAIN),
            SpecModifier.reservation(cpus(5)),
            SpecModifier.constraints("node.role == worker"));
    assertThat(swarmReason(fixture))
        .isEqualTo("no suitable node (1 node not available for new tasks)");
  }

  @Test
  void waitReasonHasNoCountsInClusterWithoutNodes() {
    assertThat(swarmReason(withPendingTask(ClusterFixture.nodes()))).isEqualTo("no suitable node");
  }

  @Test
  void largestReservationDoesNotOverflow() {
    ClusterFixture cluster = ClusterFixture.nodes("a");
    cluster.service("db", 1, SpecModifier.reservation(memory(1L << 30))).tasks("db", "1 running@a");
    assertThat(
            swarmReason(withPendingTask(cluster, SpecModifier.reservation(memory(Long.MAX_VALUE)))))
        .contains("insufficient resources on 1 node");
  }

  @Test
  void considersReservationsButNotLimits() {
    Resources limits = new Resources(new Amount(99_000_000_000L, 99L << 30, 0, Map.of()), cpus(4));
    assertThat(
            swarmReason(withPendingTask(ClusterFixture.nodes("a"), SpecModifier.resources(limits))))
        .isEmpty();
  }

  @Test
  void reservationsAreHeldUntilTaskTerminates() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a").service("web", 1, SpecModifier.reservation(cpus(4)));
    fixture.tasks("web", "1 failed@a -> shutdown", "2 running@a -> shutdown", "1 pending");
    assertThat(swarmReason(fixture))
        .isEqualTo("no suitable node (insufficient resources on 1 node)");
    fixture.reportTask(fixture.newestTask("web", 2), TaskState.SHUTDOWN);
    assertThat(swarmReason(fixture)).isEmpty();
  }

  @ParameterizedTest(name = "node {0}, image {1}: {2}")
  @CsvSource({
    "x86_64,  linux/amd64,   true",
    "x86_64,  linux/x86_64,  true",
    "amd64,   linux/x86_64,  true",
    "aarch64, linux/arm64,   true",
    "arm64,   linux/aarch64, true",
    "x86_64,  linux/arm64,   false",
    "x86_64,  windows/amd64, false",
    "x86_64,  Linux/AMD64,   true",
    "x86_64,  linux/,        true",
    "x86_64,  /amd64,        true",
    "x86_64,  linux,         true"
  })
  void comparesPlatformsByNormalizedNames(String architecture, String platform, boolean supported) {
    ClusterFixture cluster =
        ClusterFixture.nodes().node("a", node -> withArchitecture(node, architecture));
    ClusterFixture fixture = withPendingTask(cluster, SpecModifier.placement(platforms(platform)));
    assertThat(swarmReason(fixture).isEmpty()).isEqualTo(supported);
    ClusterFixture several =
        cluster.service("several", 1, SpecModifier.placement(platforms("plan9/mips", platform)));
    several.tasks("several", "1 pending").reconcile(SCHEDULER, Scope.CLUSTER);
    assertThat(several.tasks("several").equals(List.of("1 assigned@a"))).isEqualTo(supported);
  }

  private static Node withArchitecture(Node node, String architecture) {
    Node.Description current = node.description();
    return node.withDescription(
        new Node.Description(
            current.hostname(),
            current.os(),
            architecture,
            current.nanoCpus(),
            current.memoryBytes(),
            current.genericResources(),
            current.engineVersion(),
            current.engineLabels(),
            current.plugins(),
            current.runtime(),
            current.skepVersion(),
            "",
            List.of(),
            VolumeInventory.EMPTY,
            null,
            false,
            null,
            current.featureLevel(),
            null,
            0,
            Map.of(),
            null));
  }

  @ParameterizedTest(name = "{0} on an engine with {1}: {2}")
  @CsvSource({
    "rexray, Volume/rexray,                 true",
    "rexray, Volume/rexray:latest,          true",
    "rexray, Volume/rexray:2,               false",
    "rexray, Legacy/rexray,                 true",
    "docker.io/a/b, Volume/a/b:latest,      true",
    "rexray, Network/rexray,                false",
    "rexray, Volume/local,                  false",
    "local,  Network/bridge,                true",
    "'',     Volume/other,                  true",
    "rexray, '',                            true",
  })
  void volumeDriverRequiresEnginePlugin(String driver, String plugin, boolean schedulable) {
    ClusterFixture fixture = ClusterFixture.nodes().node("a", node -> withPlugins(node, plugin));
    assertThat(swarmReason(withPendingTask(fixture, volume(driver))))
        .isEqualTo(schedulable ? "" : "no suitable node (missing plugin on 1 node)");
  }

  @Test
  void waitReasonNamesMissingPlugin() {
    ClusterFixture fixture =
        ClusterFixture.nodes().node("a", node -> withPlugins(node, "Volume/local"));
    fixture.node("b", node -> withPlugins(node, "Volume/local"));
    assertThat(swarmReason(withPendingTask(fixture, volume("rexray"))))
        .isEqualTo("no suitable node (missing plugin on 2 nodes)");
    assertThat(detail(fixture))
        .isEqualTo(
            "0/2 nodes are available: 2 are missing plugin Volume/rexray (install or enable it with 'docker plugin')");
  }

  @ParameterizedTest(name = "{0} on an engine with {1}: {2}")
  @CsvSource({
    "fluentd, Log/fluentd,  true",
    "fluentd, Log/syslog,   false",
    "none,    Log/syslog,   true",
    "fluentd, Volume/local, true",
  })
  void logDriverRequiresPluginIfEngineListsLogPlugins(
      String driver, String plugin, boolean schedulable) {
    ClusterFixture fixture = ClusterFixture.nodes().node("a", node -> withPlugins(node, plugin));
    assertThat(swarmReason(withPendingTask(fixture, logDriver(driver))))
        .isEqualTo(schedulable ? "" : "no suitable node (missing plugin on 1 node)");
  }

  @Test
  void taskOnEncryptedNetworkWaitsForNodeWithWireGuard() {
    ClusterFixture fixture = withoutWireGuard();
    Network.Spec encrypted =
        new Network.Spec("overlay", false, false, false, Map.of("encrypted", ""), List.of());
    fixture.put(new Network(Metadata.of(Samples.id("net"), "net", Map.of()), encrypted));
    fixture.service("web", 1, SpecModifier.networks("net")).tasks("web", "1 pending");
    fixture.reconcile(new AllocationController(), AllocationController.Scope.CLUSTER);

    assertThat(waitReason(fixture))
        .isEqualTo(
            "no suitable node (encrypted networks not supported on 1 node); 0/1 nodes are"
                + " available: 1 does not support encrypted networks (load the wireguard module)");
    assertThat(waitReason(fixture.reportNetwork("a", status -> status))).isEmpty();
  }

  @Test
  void clusterWideEncryptionAppliesToTasksOnTheIngressNetwork() {
    ClusterFixture fixture = withoutWireGuard().settings(spec -> spec.withEncryptNetworks(true));
    withPendingTask(fixture, SpecModifier.ports(SpecModifier.ingressPort(80, 80)));
    fixture.reconcile(new AllocationController(), AllocationController.Scope.CLUSTER);
    assertThat(swarmReason(fixture)).contains("encrypted networks not supported");

    Cluster before = fixture.state().cluster().orElseThrow();
    Cluster after =
        fixture.settings(spec -> spec.withEncryptNetworks(false)).state().cluster().orElseThrow();
    assertThat(SCHEDULER.affectedKeys(new Change.Updated(before, after), fixture.state()))
        .isNotEmpty();
    assertThat(waitReason(fixture)).isEmpty();
  }

  @Test
  void taskWithoutClusterNetworksNeedsNoWireGuard() {
    ClusterFixture fixture = withoutWireGuard().settings(spec -> spec.withEncryptNetworks(true));
    assertThat(waitReason(withPendingTask(fixture))).isEmpty();
  }

  private static Node withPlugins(Node node, String plugin) {
    return node.withDescription(
        node.description().withPlugins(plugin.isEmpty() ? List.of() : List.of(plugin)));
  }

  private static ClusterFixture withoutWireGuard() {
    return ClusterFixture.nodes("a")
        .reportNetwork("a", status -> status.withEncryptionError("load the wireguard module"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void waitReasonIncludesSpecificCause(String message, SpecModifier modifier) {
    assertThat(detail(withPendingTask(ClusterFixture.nodes("a"), modifier)))
        .isEqualTo("0/1 nodes are available: 1 " + message);
  }

  static Stream<Arguments> waitReasonIncludesSpecificCause() {
    return Stream.of(
        arguments("has insufficient CPU", SpecModifier.reservation(cpus(5))),
        arguments("has insufficient memory", SpecModifier.reservation(memory(9L << 30))),
        arguments("has insufficient gpu", SpecModifier.reservation(gpus(1))),
        arguments(
            "does not match node.role == worker", SpecModifier.constraints("node.role==worker")),
        arguments(
            "does not match node.ip == 9.0.0.0/8",
            SpecModifier.constraints("node.role != x", "node.ip == 9.0.0.0/8")),
        arguments("has platform linux/x86_64", SpecModifier.placement(platforms("linux/arm64"))));
  }

  @Test
  void waitReasonCountsCausesAcrossAllNodes() {
    ClusterFixture cluster =
        ClusterFixture.nodes("a", "b", "c", "d", "e").node("d", Availability.DRAIN);
    cluster.node("e", Node.State.DOWN);
    assertThat(
            detail(withPendingTask(cluster, SpecModifier.constraints("node.labels.disk == ssd"))))
        .isEqualTo(
            "0/5 nodes are available: 3 do not match node.labels.disk == ssd, 1 is down, 1 is"
                + " drained");
  }

  @Test
  void waitReasonNamesConflictingPortAndReplicaLimit() {
    ClusterFixture ports = ClusterFixture.nodes("a").service("web", 2, SpecModifier.hostPort(80));
    assertThat(detail(ports.tasks("web", "2 running@a", "1 pending")))
        .isEqualTo("0/1 nodes are available: 1 has port 80/tcp in use");
    SpecModifier onePerNode =
        SpecModifier.placement(new Placement(List.of(), List.of(), 1, List.of()));
    ClusterFixture replicaLimited = ClusterFixture.nodes("a").service("web", 2, onePerNode);
    assertThat(detail(replicaLimited.tasks("web", "2 running@a", "1 pending")))
        .isEqualTo("0/1 nodes are available: 1 has reached the per-node replica limit of 1");
  }

  @Test
  void waitReasonGroupsRemainingCausesWhenThereAreTooMany() {
    ClusterFixture cluster = ClusterFixture.nodes();
    for (int i = 1; i <= 8; i++) {
      String architecture = "arch" + i;
      cluster.node("n" + i, node -> withArchitecture(node, architecture));
    }
    assertThat(detail(withPendingTask(cluster, SpecModifier.placement(platforms("linux/arm64")))))
        .startsWith("0/8 nodes are available: 1 has platform linux/arch1, ")
        .endsWith(", 2 are excluded for other reasons");
  }
}
