package dev.skep.agent.docker;

import static dev.skep.agent.Tasks.fullAssignment;
import static dev.skep.agent.Tasks.incrementalAssignment;
import static dev.skep.agent.Tasks.onNetwork;
import static dev.skep.agent.Tasks.overlay;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.Tasks;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.Dns;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.NetworkEdit;
import dev.skep.api.wire.agent.NetworkStateLine;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.SessionMessage.Networks;
import dev.skep.testbed.Engines;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests cluster networks on a real engine. The tests run on the installed engine and then on the
 * latest one, because the two handle networks differently. Each test restores the engine's initial
 * state.
 */
@ParameterizedClass
@MethodSource("engines")
class OverlayNetworksIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final List<String> PREDEFINED = List.of("bridge", "host", "none");

  private static final Overlay FRONT = overlay(1, "front");
  private static final Overlay BACK = Tasks.internal(overlay(2, "back"));
  private static final Overlay INGRESS = overlay(3, "ingress");

  @SuppressWarnings("NullAway.Init")
  private static EngineUnderTest engine;

  @SuppressWarnings("NullAway.Init")
  private static TestBed bed;

  private EngineUnderTest.RunningAgent node;
  private long revision;

  /**
   * Declares the engine kind because JUnit passes a parameter to {@link #startEngine} only if the
   * constructor also accepts it.
   */
  OverlayNetworksIT(Engines kind) {}

  static List<Engines> engines() {
    Engines chosen = Engines.configuredOr(Engines.MIXED);
    return chosen == Engines.MIXED ? List.of(Engines.INSTALLED, Engines.NEWEST) : List.of(chosen);
  }

  @BeforeParameterizedClassInvocation
  static void startEngine(Engines kind) throws IOException {
    bed =
        TestBed.builder(Path.of("target", "bed-networks").toAbsolutePath())
            .hosts(1)
            .engines(kind)
            .registry(true)
            .start();
    engine = new EngineUnderTest(bed.host(1));
    Prerequisites.requireRoot("starting a dedicated Docker Engine");
  }

  @AfterParameterizedClassInvocation
  static void stopEngine() throws IOException {
    if (engine != null) {
      engine.close();
      bed.close();
    }
  }

  @BeforeEach
  void startNode() throws IOException {
    node = engine.start();
  }

  @AfterEach
  void cleanUpAndVerifyNoLeftovers() {
    node.agent.assign(fullAssignment());
    await().atMost(TIMEOUT).until(node.agent::isIdle);
    assignNetworks();
    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> assertThat(engineNetworks()).containsExactlyInAnyOrderElementsOf(PREDEFINED));
    node.close();
  }

  private void assignNetworks(Overlay... overlays) {
    NetworkEdit all =
        new NetworkEdit(0, 0, NetworkStateLine.of(new NodeNetworks(0, 0, List.of(overlays))));
    node.agent.networks(new Networks(1, ++revision, 4789, 7946, List.of(all)));
  }

  private static List<String> engineNetworks() {
    return engine
        .docker("network", "ls", "--format", "{{.Name}}")
        .orThrow()
        .stdout()
        .lines()
        .toList();
  }

  private static AssignedTask taskOn(int number, Overlay... overlays) {
    AssignedTask task =
        Tasks.task(
            number,
            container -> Tasks.withFixedImage(container, bed.images().reference("skep/pause:1")));
    return onNetwork(task, overlays);
  }

  private void awaitState(AssignedTask task, String expected) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .untilAsserted(() -> assertThat(node.state(task)).isEqualTo(expected));
  }

  @Test
  void networkedTaskNeedsTwoExtraEngineCalls() throws IOException {
    node.close();
    try (RecordingEngineProxy calls = engine.startRecordingProxy()) {
      node = engine.start(calls);
      assignNetworks(FRONT, INGRESS);
      AssignedTask first = taskOn(1, FRONT, INGRESS);
      node.agent.assign(fullAssignment(first));
      awaitState(first, "running");
      calls.drainCalls();

      AssignedTask second = taskOn(2, FRONT, INGRESS);
      node.agent.assign(incrementalAssignment(2, second));
      awaitState(second, "running");

      // A late event of the first container can cause another inspection of it, and the event
      // streams can open late.
      List<String> taken =
          calls.drainCalls().stream()
              .filter(call -> !call.contains(first.name()) && !call.startsWith("GET /events"))
              .toList();
      // Older engines need a separate call to connect a container to its second network.
      assertThat(taken).hasSizeBetween(5, 6);
      assertThat(taken).filteredOn(call -> !call.endsWith("/connect")).hasSize(5);
      node.close();
    }
    node = engine.start();
  }

  /** Older engines need a separate call to connect a container to its second network. */
  @Test
  void attachesAllNetworksAfterAgentRestartDuringSetup() throws IOException {
    node.close();
    AssignedTask task = taskOn(1, FRONT, INGRESS);
    try (RecordingEngineProxy calls = engine.startRecordingProxy()) {
      calls.dropCalls(Pattern.compile("/connect$"));
      node = engine.start(calls);
      assignNetworks(FRONT, INGRESS);
      node.agent.assign(fullAssignment(task));
      await().atMost(TIMEOUT).until(() -> engine.exists(task.name()));
      node.close();
    }

    node = engine.start();
    assignNetworks(FRONT, INGRESS);
    node.agent.assign(fullAssignment(task));
    awaitState(task, "running");

    assertThat(engine.inspect(task, "{{len .NetworkSettings.Networks}}")).isEqualTo("2");
  }

  @Test
  void containerGetsAssignedAddressesInOrderAndUsesNodeDns() {
    AssignedTask task = taskOn(1, BACK, FRONT, INGRESS);
    assignNetworks(BACK, FRONT, INGRESS);
    node.agent.assign(fullAssignment(task));
    awaitState(task, "running");

    List<String> interfaces =
        engine.exec(task, "ip", "-o", "-4", "addr", "show", "scope", "global").lines().toList();
    assertThat(interfaces)
        .extracting(line -> line.replaceAll(".* inet ([0-9./]+) .*", "$1"))
        .containsExactlyInAnyOrder("10.77.2.101/24", "10.77.1.101/24", "10.77.3.101/24");
    if (pinsInterfaces()) {
      assertThat(interfaces)
          .anyMatch(line -> line.contains("eth0") && line.contains("10.77.2.101"))
          .anyMatch(line -> line.contains("eth1") && line.contains("10.77.1.101"));
    }
    assertThat(engine.exec(task, "ip", "link"))
        .contains("02:42:0a:4d:02:65", "02:42:0a:4d:01:65", "02:42:0a:4d:03:65");
    assertThat(engine.exec(task, "ip", "route")).contains("default via 10.77.1.1");
    assertThat(engine.exec(task, "cat", "/etc/resolv.conf"))
        .contains("nameserver 127.0.0.11")
        .contains("timeout:5");
    assertThat(engine.inspect(task, "{{.HostConfig.Dns}}")).isEqualTo("[10.77.2.1]");
    assertThat(bed.host(1).exec("ip", "link", "show", "skep4097").orThrow().text())
        .contains("mtu 1450");
    assertThat(engine.exec(task, "ip", "link")).contains("mtu 1400", "mtu 1450");
  }

  /**
   * Returns whether the engine supports choosing the interface name for each network. Older engines
   * assign the names automatically.
   */
  private static boolean pinsInterfaces() {
    String api = engine.docker("version", "--format", "{{.Server.APIVersion}}").orThrow().text();
    return Integer.parseInt(api.substring(2)) >= 44;
  }

  @Test
  void attachesBridgeNetworkBesideClusterNetworks() {
    assignNetworks(FRONT, INGRESS);
    AssignedTask beside = withBridge(taskOn(1, FRONT, INGRESS));
    AssignedTask published = withBridge(taskOn(2, INGRESS));
    node.agent.assign(fullAssignment(beside, published));
    awaitState(beside, "running");
    awaitState(published, "running");

    String names = "{{range $name, $_ := .NetworkSettings.Networks}}{{$name}} {{end}}";
    assertThat(engine.inspect(beside, names).strip()).isEqualTo("bridge front ingress");
    assertThat(engine.inspect(published, names).strip()).isEqualTo("bridge ingress");
    String bridgeAddress = engine.inspect(beside, "{{.NetworkSettings.Networks.bridge.IPAddress}}");
    assertThat(engine.exec(beside, "ip", "-o", "-4", "addr"))
        .contains(bridgeAddress + "/", "10.77.1.101/24");
    if (pinsInterfaces()) {
      assertThat(engine.exec(beside, "ip", "route")).contains("default via 10.77.1.1 dev eth0");
    }
  }

  private static AssignedTask withBridge(AssignedTask task) {
    List<NetworkAttachment> networks = new ArrayList<>(task.spec().networks());
    networks.addFirst(new NetworkAttachment("bridge", List.of()));
    return task.withSpec(task.spec().withNetworks(networks));
  }

  @Test
  void usesNodeDnsDirectlyWhenNdotsIsSet() {
    AssignedTask task =
        onNetwork(
            Tasks.task(
                1,
                container ->
                    container
                        .image(bed.images().reference("skep/pause:1"))
                        .dns(new Dns(List.of(), List.of("example.org"), List.of("ndots:2")))),
            FRONT);
    assignNetworks(FRONT);
    node.agent.assign(fullAssignment(task));
    awaitState(task, "running");

    assertThat(engine.exec(task, "cat", "/etc/resolv.conf"))
        .isEqualTo("nameserver 10.77.1.1\nsearch example.org\noptions ndots:2");
  }

  @Test
  void appliesPerInterfaceSysctl() {
    AssignedTask onBoth = onNetwork(taskWithLogMartians(1, "eth1"), FRONT, BACK);
    AssignedTask onBridge = taskWithLogMartians(2, "eth0");
    assignNetworks(FRONT, BACK);
    node.agent.assign(fullAssignment(onBoth, onBridge));
    awaitState(onBoth, "running");
    awaitState(onBridge, "running");

    String setting = "/proc/sys/net/ipv4/conf/%s/log_martians";
    assertThat(engine.exec(onBoth, "cat", setting.formatted("eth0"))).isEqualTo("0");
    assertThat(engine.exec(onBoth, "cat", setting.formatted("eth1"))).isEqualTo("1");
    assertThat(engine.exec(onBridge, "cat", setting.formatted("eth0"))).isEqualTo("1");
  }

  private static AssignedTask taskWithLogMartians(int number, String device) {
    return Tasks.task(
        number,
        container ->
            container
                .image(bed.images().reference("skep/pause:1"))
                .sysctls(Map.of("net.ipv4.conf." + device + ".log_martians", "1")));
  }

  @Test
  void engineCannotAllocateAddressOnNonAttachableNetwork() {
    assignNetworks(FRONT);
    await().atMost(TIMEOUT).until(() -> engineNetworks().contains("front"));

    ExecResult result =
        engine.docker(
            "run", "--rm", "--network", "front", bed.images().reference("skep/pause:1"), "true");

    assertThat(result.succeeded()).isFalse();
    assertThat(result.stderr()).contains("no available IPv4 addresses");
  }

  private static String runStandalone(String name, Overlay network) {
    engine.docker("run", "-d", "--name", name, "--network", network.name(), image()).orThrow();
    return name;
  }

  private static String image() {
    return bed.images().reference("skep/pause:1");
  }

  private static String interfaces(String container) {
    return engine.docker("exec", container, "ip", "addr").orThrow().text();
  }

  private static void awaitInterface(String container, String address, String macAddress) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(interfaces(container)).contains("inet " + address + "/24", macAddress));
  }

  @Test
  void standaloneContainersGetAddressesFromNodeBlockWithDerivedMacs() {
    Overlay front = Tasks.attachable(FRONT, "10.77.1.240/29");
    Overlay back = Tasks.attachable(BACK, "10.77.2.232/29");
    AssignedTask task = taskOn(1, front);
    assignNetworks(front, back);
    node.agent.assign(fullAssignment(task));
    awaitState(task, "running");
    try {
      String one = runStandalone("one", front);
      engine.docker("network", "connect", "back", one).orThrow();
      awaitInterface(one, "10.77.2.232", "02:42:0a:4d:02:e8");
      awaitInterface(one, "10.77.1.240", "02:42:0a:4d:01:f0");
      for (int i = 1; i < 8; i++) {
        runStandalone("more" + i, front);
      }
      awaitInterface("more7", "10.77.1.247", "02:42:0a:4d:01:f7");
      assertThat(engine.exec(task, "ping", "-c", "1", "-w", "20", "10.77.1.247"))
          .contains("1 packets received");
      assertThat(engine.docker("run", "--rm", "--network", "front", image(), "true").stderr())
          .contains("no available IPv4 addresses");
    } finally {
      engine
          .docker(
              Stream.concat(
                      Stream.of("rm", "-f", "one"),
                      IntStream.range(1, 8).mapToObj(number -> "more" + number))
                  .toArray(String[]::new))
          .orThrow();
    }
  }

  @Test
  void recreatesNetworkAsAttachableOnceItIsUnused() {
    AssignedTask task = taskOn(1, FRONT);
    assignNetworks(FRONT);
    node.agent.assign(fullAssignment(task));
    awaitState(task, "running");
    Overlay attachable = Tasks.attachable(FRONT, "10.77.1.240/29");
    assignNetworks(attachable);
    await().atMost(TIMEOUT).until(() -> node.agent.networkRevision() == revision);
    assertThat(ipRange()).isEqualTo("10.77.1.1/32");

    node.agent.assign(fullAssignment());
    await().atMost(TIMEOUT).until(node.agent::isIdle);
    assignNetworks(attachable);
    await().atMost(TIMEOUT).untilAsserted(() -> assertThat(ipRange()).isEqualTo("10.77.1.240/29"));
  }

  @Test
  void delaysNewNetworkWhileOverlappingNetworkIsInUse() {
    assignNetworks(Tasks.attachable(FRONT, "10.77.1.240/29"));
    await().atMost(TIMEOUT).until(() -> engineNetworks().contains("front"));
    runStandalone("left", FRONT);
    Overlay next =
        new Overlay(
            new Id(3, 9),
            "next",
            5_000,
            FRONT.subnets(),
            FRONT.loadBalancer(),
            false,
            null,
            0,
            List.of(),
            List.of(),
            false,
            List.of());
    AssignedTask waiting = taskOn(1, next);
    AssignedTask running = taskOn(2, BACK);
    assignNetworks(next, BACK);
    node.agent.assign(fullAssignment(waiting, running));
    awaitState(running, "running");
    assertThat(node.status(waiting).message())
        .startsWith(
            "waiting for network next: a container on this node is still attached to the"
                + " conflicting old");

    engine.docker("rm", "-f", "left").orThrow();
    awaitState(waiting, "running");
    assertThat(engineNetworks()).doesNotContain("front");
  }

  private static String ipRange() {
    return engine
        .docker("network", "inspect", "-f", "{{(index .IPAM.Config 0).IPRange}}", "front")
        .text();
  }

  @Test
  void keepsNetworkWhileContainerIsAttached() {
    AssignedTask task = taskOn(1, FRONT);
    assignNetworks(FRONT);
    node.agent.assign(fullAssignment(task));
    awaitState(task, "running");

    assignNetworks();
    await().atMost(TIMEOUT).until(() -> node.agent.networkRevision() == revision);

    assertThat(engineNetworks()).contains("front");
    assertThat(node.state(task)).isEqualTo("running");
  }

  @Test
  void rejectsTaskAndSuggestsFixWhenEngineRejectsNetwork() {
    engine.docker("network", "create", "--subnet", "10.77.1.0/25", "other").orThrow();
    engine.docker("network", "create", "back").orThrow();
    try {
      AssignedTask overlaps = taskOn(1, FRONT);
      AssignedTask taken = taskOn(2, BACK);
      AssignedTask unaffected = taskOn(3, INGRESS);
      assignNetworks(FRONT, BACK, INGRESS);
      node.agent.assign(fullAssignment(overlaps, taken, unaffected));

      awaitState(unaffected, "running");
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> {
            assertThat(node.state(overlaps))
                .startsWith("rejected: cannot create network front on this node: ")
                .contains("remove the engine network that overlaps with 10.77.1.0/24");
            assertThat(node.state(taken))
                .startsWith("rejected: cannot create network back on this node: ")
                .contains("already exists")
                .contains("see docker network ls");
          });
      assertThat(
              engine
                  .docker("ps", "-a", "--format", "{{.Names}}")
                  .orThrow()
                  .stdout()
                  .lines()
                  .toList())
          .containsExactly(unaffected.name());
    } finally {
      engine.docker("network", "rm", "other", "back").orThrow();
    }
  }
}
