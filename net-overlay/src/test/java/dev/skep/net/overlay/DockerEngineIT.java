package dev.skep.net.overlay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.net.DeviceNames;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.netlink.NamespaceDirectory;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.testbed.Host;
import dev.skep.testbed.Images;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessSpec;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the data plane with real Docker Engines, including their bridges and firewall rules. There
 * are two hosts with one task each.
 */
class DockerEngineIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int VNI = 4242;
  private static final int PUBLISHED = 8080;
  private static final int HOST_MODE = 8081;
  private static final Ipv4 VIRTUAL = Ipv4.parse("10.0.0.2");

  @TempDir static Path directory;
  private static TestBed testBed;
  private static final List<KernelDataPlane> DATA_PLANES = new ArrayList<>();

  @BeforeAll
  static void startHosts() throws Exception {
    Prerequisites.requireRoot("starting dedicated Docker Engines");
    testBed = TestBed.builder(directory.resolve("bed")).hosts(2).start();
    testBed.images().publish(Images.STANDARD);
    for (Host host : testBed.hosts()) {
      KernelDataPlane dataPlane =
          new KernelDataPlane(
              namespace(host),
              directory.resolve("balancers-" + host.name()),
              InetAddress.ofLiteral(host.address()),
              NetworkSupport.loadBalancerMode(),
              List::of);
      DATA_PLANES.add(dataPlane);
      dataPlane.create(networks(host).overlays().getFirst());
      createNetwork(host, dataPlane.mtu(networks(host).overlays().getFirst()));
      startTask(host);
    }
    reconcile();
  }

  @AfterAll
  static void stopHosts() {
    DATA_PLANES.forEach(KernelDataPlane::close);
    if (testBed != null) {
      for (Host host : testBed.hosts()) {
        NamespaceDirectory balancers =
            new NamespaceDirectory(directory.resolve("balancers-" + host.name()));
        balancers.names().forEach(balancers::remove);
      }
      testBed.close();
    }
  }

  private static NetworkNamespace namespace(Host host) {
    long holder = host.start(ProcessSpec.of("holder", "sleep", "infinity")).pid();
    return new NetworkNamespace(Path.of("/proc/" + holder + "/ns/net"));
  }

  private static void createNetwork(Host host, int mtu) {
    host.docker(
            "network",
            "create",
            "--driver=bridge",
            "--opt=com.docker.network.bridge.name=" + DeviceNames.bridge(VNI),
            "--opt=com.docker.network.driver.mtu=" + mtu,
            "--subnet=" + Overlays.RANGE,
            "--gateway=" + Overlays.RANGE.first().plus(1),
            "front")
        .orThrow();
  }

  private static int number(Host host) {
    return testBed.hosts().indexOf(host);
  }

  private static Ipv4 task(Host host) {
    return Overlays.RANGE.first().plus(11 + number(host));
  }

  private static Ipv4 balancer(Host host) {
    return Overlays.RANGE.first().plus(5 + number(host));
  }

  private static void startTask(Host host) {
    List<String> command = new ArrayList<>(List.of("run", "--detach", "--name=web"));
    command.addAll(List.of("--network=front", "--ip=" + task(host)));
    command.add("--publish=" + HOST_MODE + ":80");
    command.add("--hostname=on-" + host.name());
    if (!derivesMacAddresses(host)) {
      command.add("--mac-address=" + MacAddress.of(task(host)));
    }
    command.add(testBed.images().reference("skep/web:1"));
    host.docker(command.toArray(String[]::new)).orThrow();
    awaitServer(host);
  }

  /** Waits for the web server, which starts listening some time after its container is running. */
  private static void awaitServer(Host host) {
    await("the web server on " + host.name())
        .atMost(TIMEOUT)
        .until(() -> host.exec(inContainer(fetch("127.0.0.1", 80))).stdout().contains("web:1"));
  }

  /**
   * Returns whether the engine derives MAC addresses from IP addresses. From API 1.44 on, engines
   * pick a random one unless it is specified. Older engines do not allow specifying it.
   */
  private static boolean derivesMacAddresses(Host host) {
    String api = host.docker("version", "--format={{.Server.APIVersion}}").orThrow().stdout();
    return api.strip().compareTo("1.44") < 0;
  }

  private static NodeNetworks networks(Host host) {
    List<Endpoint> endpoints =
        testBed.hosts().stream()
            .filter(other -> other != host)
            .flatMap(other ->
                Stream.of(task(other), balancer(other))
                    .map(address -> new Endpoint(address, other.address())))
            .toList();
    List<Backend> tasks =
        testBed.hosts().stream().map(DockerEngineIT::task).map(Overlays::serving).toList();
    List<IngressPort> ports = List.of(new IngressPort(Protocol.TCP, PUBLISHED, 80));
    return Overlays.networks(
        Overlays.overlay(
            VNI, balancer(host), endpoints, List.of(Overlays.service(VIRTUAL, ports, tasks))));
  }

  private static void reconcile() throws Exception {
    for (Host host : testBed.hosts()) {
      DATA_PLANES
          .get(number(host))
          .reconcile(networks(host))
          .toCompletableFuture()
          .get(30, TimeUnit.SECONDS);
    }
  }

  /**
   * Runs the request four times, checks that the responses alternate, and returns the distinct
   * responses.
   */
  private static List<String> distinctResponses(Host from, String... command) {
    List<String> responses = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      responses.add(from.exec(command).orThrow().stdout().strip());
    }
    assertThat(responses.subList(0, 2)).isEqualTo(responses.subList(2, 4));
    return new TreeSet<>(responses).stream().toList();
  }

  /** Returns a command that prints the last line of a web server's response. */
  private static String[] fetch(Object address, int port) {
    String request = "printf 'GET / HTTP/1.0\\r\\n\\r\\n' | busybox nc -w 5 ";
    return new String[] {"sh", "-c", request + address + " " + port + " | tail -n 1"};
  }

  private static String[] inContainer(String... command) {
    return Stream.concat(
            Stream.of("docker", "--host=unix:///run/docker.sock", "exec", "web"),
            Stream.of(command))
        .toArray(String[]::new);
  }

  @Test
  void balancesContainerConnectionsToVirtualIpRoundRobin() {
    assertThat(distinctResponses(testBed.host(1), inContainer(fetch(VIRTUAL, 80))))
        .containsExactly("web:1 on-node-1", "web:1 on-node-2");
  }

  @Test
  void publishedPortIsReachableOnAllAddressesThroughEngineFirewall() {
    Host one = testBed.host(1);
    Host two = testBed.host(2);

    for (String address : List.of("127.0.0.1", one.address(), two.address())) {
      assertThat(distinctResponses(one, fetch(address, PUBLISHED)))
          .as(address)
          .containsExactly("web:1 on-node-1", "web:1 on-node-2");
    }
  }

  @Test
  void portsOfBothModesAreReachableOnAFloatingAddress() {
    String address = testBed.spareAddress(1);
    testBed.host(1).exec("ip", "address", "add", address, "dev", "eth0", "scope", "host").orThrow();

    for (Host client : testBed.hosts()) {
      for (int port : List.of(PUBLISHED, HOST_MODE)) {
        for (String[] request : List.of(fetch(address, port), inContainer(fetch(address, port)))) {
          assertThat(client.exec(request).stdout())
              .as("%s on %s", List.of(request), client.name())
              .contains("web:1");
        }
      }
    }
  }

  @Test
  void iptablesCanStillListEngineRules() {
    assertThat(testBed.host(1).exec("iptables", "-S", "FORWARD").orThrow().stdout())
        .containsSubsequence(
            "-j DOCKER-USER", "-A FORWARD -o skep+", "-j DOCKER", "-A FORWARD -i skep+");
  }

  @Test
  void keepsPreparedBridgeUntilTheNextRevision() throws Exception {
    Host host = testBed.host(1);
    KernelDataPlane dataPlane = DATA_PLANES.getFirst();
    NodeNetworks current = networks(host);
    String[] showBridge = {"ip", "link", "show", DeviceNames.bridge(VNI + 1)};
    dataPlane.create(Overlays.overlay(VNI + 1, balancer(host), List.of(), List.of()));

    reconcile();
    assertThat(host.exec(showBridge).stdout()).isNotEmpty();

    dataPlane
        .reconcile(
            new NodeNetworks(
                current.revision() + 1,
                current.port(),
                current.encryptionPort(),
                current.members(),
                current.overlays()))
        .toCompletableFuture()
        .get(30, TimeUnit.SECONDS);
    assertThat(host.exec(showBridge).stdout()).isEmpty();
  }

  @Test
  void convergesAfterEngineRestart() throws Exception {
    testBed.host(2).restartEngine();
    testBed.host(2).docker("restart", "web").orThrow();
    awaitServer(testBed.host(2));
    reconcile();

    assertThat(distinctResponses(testBed.host(1), fetch(testBed.host(2).address(), PUBLISHED)))
        .containsExactly("web:1 on-node-1", "web:1 on-node-2");
  }
}
