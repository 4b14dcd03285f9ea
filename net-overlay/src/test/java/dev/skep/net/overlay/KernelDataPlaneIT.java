package dev.skep.net.overlay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.net.DataPlane.Drift;
import dev.skep.net.DeviceNames;
import dev.skep.net.PartialSyncException;
import dev.skep.net.ServiceConnectionCount;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.overlay.Lan.EchoConnection;
import dev.skep.net.overlay.Lan.Host;
import dev.skep.net.overlay.Lan.Task;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the data plane on three hosts that share one network. The service has tasks on two of the
 * hosts.
 */
class KernelDataPlaneIT {
  private static final int VNI = 4097;
  private static final int PUBLISHED = 8080;
  private static final int ROUNDS = 5;
  private static final Ipv4 GATEWAY = Ipv4.parse("10.0.0.1");
  private static final Ipv4 VIRTUAL = Ipv4.parse("10.0.0.2");
  @TempDir Path directory;
  private Lan lan;
  private List<Host> hosts;

  /** The host of each task, by task address. */
  private final Map<Ipv4, Host> taskHosts = new HashMap<>();

  private Task a;
  private Task b;
  private Task c;
  private Task client;

  @BeforeAll
  static void requireRoot() {
    Prerequisites.requireRoot("a network namespace");
  }

  @BeforeEach
  void startTasks() throws IOException {
    lan = new Lan(directory);
    hosts =
        List.of(
            lan.host("one", "172.31.0.1"),
            lan.host("two", "172.31.0.2"),
            lan.host("three", "172.31.0.3"));
    hosts.forEach(host -> host.createBridge(VNI, GATEWAY, 1450));
    a = start(0, "a", "10.0.0.11");
    b = start(1, "b", "10.0.0.12");
    c = start(1, "c", "10.0.0.13");
    client = start(0, "client", "10.0.0.20");
  }

  private Task start(int host, String name, String address) throws IOException {
    taskHosts.put(Ipv4.parse(address), hosts.get(host));
    return hosts.get(host).start(name, VNI, Ipv4.parse(address));
  }

  @AfterEach
  void stopAll() throws Exception {
    lan.close();
  }

  private static Backend backend(Task task, Backend.State state) {
    return Overlays.task(task.address(), state);
  }

  private static List<Backend> serving(Task... tasks) {
    return Arrays.stream(tasks).map(task -> backend(task, Backend.State.SERVING)).toList();
  }

  private static Ipv4 balancer(Host host) {
    return Overlays.RANGE.first().plus(4 + (host.address.bits() & 0xff));
  }

  private NodeNetworks networks(Host host, List<Backend> backends) {
    List<Endpoint> endpoints = new ArrayList<>();
    for (Host other : hosts) {
      if (other != host) {
        endpoints.add(new Endpoint(balancer(other), other.address.toString()));
        tasksOn(other).forEach(task -> endpoints.add(new Endpoint(task, other.address.toString())));
      }
    }
    List<IngressPort> ports = List.of(new IngressPort(Protocol.TCP, PUBLISHED, Lan.PORT));
    return Overlays.networks(
        Overlays.overlay(
            VNI, balancer(host), endpoints, List.of(Overlays.service(VIRTUAL, ports, backends))));
  }

  private Stream<Ipv4> tasksOn(Host host) {
    return taskHosts.keySet().stream().filter(task -> taskHosts.get(task) == host);
  }

  private static Drift reconcile(Host host, NodeNetworks desired) throws Exception {
    return host.dataPlane.reconcile(desired).toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  private void reconcileAll(List<Backend> backends) throws Exception {
    for (Host host : hosts) {
      reconcile(host, networks(host, backends));
    }
  }

  private static String request(NetworkNamespace from, Object address, int port, int times)
      throws IOException {
    StringBuilder responses = new StringBuilder();
    for (int i = 0; i < times; i++) {
      responses.append(Lan.request(from, address, port));
    }
    return responses.toString();
  }

  @Test
  void tasksOnDifferentHostsReachEachOther() throws Exception {
    reconcileAll(serving());

    assertThat(Lan.request(client.namespace(), b.address(), Lan.PORT)).isEqualTo("b");
    assertThat(Lan.request(b.namespace(), a.address(), Lan.PORT)).isEqualTo("a");
  }

  /**
   * A bridge caches learned MAC addresses for several minutes, so a stale entry could misdirect
   * traffic.
   */
  @Test
  void reachesLocalTaskThatReusesAddressOfRemoteTask() throws Exception {
    reconcileAll(serving());
    assertThat(Lan.request(client.namespace(), c.address(), Lan.PORT)).isEqualTo("c");
    c.server().close();

    start(0, "d", c.address().toString());
    reconcileAll(serving());

    assertThat(Lan.request(client.namespace(), c.address(), Lan.PORT)).isEqualTo("d");
  }

  @Test
  void virtualIpBalancesConnectionsRoundRobin() throws Exception {
    reconcileAll(serving(a, b, c));

    assertThat("abcabcabc").contains(request(client.namespace(), VIRTUAL, Lan.PORT, 6));
    assertThat("abcabcabc").contains(request(b.namespace(), VIRTUAL, Lan.PORT, 6));
  }

  @Test
  void virtualIpAndPublishedPortAreLoadBalancedIndependently() throws Exception {
    reconcileAll(serving(a, b));
    Host host = hosts.getFirst();
    StringBuilder virtual = new StringBuilder();
    StringBuilder published = new StringBuilder();
    for (int i = 0; i < 4; i++) {
      virtual.append(Lan.request(client.namespace(), VIRTUAL, Lan.PORT));
      published.append(Lan.request(host.namespace, host.address, PUBLISHED));
    }

    assertThat("ababa").contains(virtual);
    assertThat("ababa").contains(published);
  }

  @Test
  void repairsExternalDeletionsInOnePass() throws Exception {
    Host host = hosts.getFirst();
    NodeNetworks desired = networks(host, serving(a, b, c));
    assertThat(reconcile(host, desired).isInSync()).isFalse();
    assertThat(reconcile(host, desired)).isEqualTo(new Drift(0, 0, 0));

    NetworkNamespace node = host.namespace;
    NetworkNamespace balancer = host.namespace(Integer.toString(VNI));
    Map<String, Drift> onNode =
        Map.of(
            "ip neigh del 10.0.0.12 dev skep-vx4097", new Drift(0, 1, 0),
            "bridge fdb del 02:42:0a:00:00:0c dev skep-vx4097", new Drift(0, 1, 0),
            "ip link set skep-lb4097 nomaster", new Drift(1, 0, 0),
            "nft flush chain ip skep output", new Drift(0, 0, 1),
            "nft delete table ip skep", new Drift(0, 0, 8));
    Map<String, Drift> inBalancer =
        Map.of(
            "ip addr del 10.0.0.2/32 dev eth0", new Drift(1, 0, 0),
            "ip route del default", new Drift(1, 0, 0),
            "nft delete element ip skep backends { 10.0.0.2 . 10.0.0.11 }", new Drift(0, 0, 1),
            "sysctl -qw net.ipv4.ip_forward=0", new Drift(1, 0, 0));

    for (Map.Entry<String, Drift> deletion : onNode.entrySet()) {
      Lan.shell(node, deletion.getKey());
      assertThat(reconcile(host, desired)).as(deletion.getKey()).isEqualTo(deletion.getValue());
    }
    for (Map.Entry<String, Drift> deletion : inBalancer.entrySet()) {
      Lan.shell(balancer, deletion.getKey());
      assertThat(reconcile(host, desired)).as(deletion.getKey()).isEqualTo(deletion.getValue());
    }
    assertThat(reconcile(host, desired).isInSync()).isTrue();
  }

  @Test
  void recreatesDeletedDevicesAndDependentState() throws Exception {
    Host host = hosts.getFirst();
    NodeNetworks desired = networks(host, serving(a, b));
    reconcileAll(serving(a, b));

    for (String device : List.of("skep-vx4097", "skep-lb4097", "skep-in4097")) {
      Lan.shell(host.namespace, "ip link del " + device);
      assertThat(reconcile(host, desired).isInSync()).as(device).isFalse();
      assertThat(reconcile(host, desired).isInSync()).as(device).isTrue();
      assertThat("abab").as(device).contains(request(client.namespace(), VIRTUAL, Lan.PORT, 2));
      assertThat("abab").as(device).contains(request(host.namespace, host.address, PUBLISHED, 2));
    }
  }

  @Test
  void keepsConnectionsAndReportsNoDriftAfterRestart() throws Exception {
    Host host = hosts.getFirst();
    NodeNetworks desired = networks(host, serving(a));
    reconcileAll(serving(a));
    try (EchoConnection connection =
            EchoConnection.open(client.namespace(), VIRTUAL.toString(), Lan.PORT);
        KernelDataPlane next = host.newDataPlane()) {
      assertThat(next.reconcile(desired).toCompletableFuture().get(60, TimeUnit.SECONDS).isInSync())
          .isTrue();
      assertThat(connection.echo("still there?")).isEqualTo("still there?");
    }
  }

  @Test
  void taskReachesItselfThroughVirtualIp() throws Exception {
    reconcileAll(serving(a));

    assertThat(request(a.namespace(), VIRTUAL, Lan.PORT, 2)).isEqualTo("aa");
  }

  @Test
  void failedNetworkIsReportedAndDoesNotBlockOthers() throws Exception {
    Host host = hosts.get(2);
    Overlay conflicting = networks(host, serving(a)).overlays().getFirst();
    Overlay other = Overlays.overlay(VNI + 1, balancer(host), conflicting.endpoints(), List.of());
    host.createBridge(other.vni(), Ipv4.parse("10.1.0.1"), 1450);
    Lan.shell(host.namespace, "ip link add docker type vxlan id " + VNI + " dstport 4789");

    assertThatThrownBy(() -> reconcile(host, Overlays.networks(conflicting, other)))
        .cause()
        .isInstanceOfSatisfying(
            PartialSyncException.class,
            partial -> assertThat(partial.failedNetworks()).containsOnlyKeys(conflicting.id()))
        .hasMessageStartingWith(
            "network front: cannot create VXLAN device skep-vx4097 with VNI 4097");

    assertThat(Lan.link(host.namespace, DeviceNames.tunnel(other.vni())).up()).isTrue();
    Lan.shell(host.namespace, "ip link del docker");
    assertThat(reconcile(host, Overlays.networks(conflicting, other)).isInSync()).isFalse();
    assertThat(reconcile(host, Overlays.networks(conflicting, other)).isInSync()).isTrue();
  }

  @Test
  void drainingBackendKeepsConnectionsAndGetsNoNewOnes() throws Exception {
    reconcileAll(serving(a, b));
    try (EchoConnection first =
            EchoConnection.open(client.namespace(), VIRTUAL.toString(), Lan.PORT);
        EchoConnection second =
            EchoConnection.open(client.namespace(), VIRTUAL.toString(), Lan.PORT)) {
      assertThat(List.of(first.taskName, second.taskName)).containsExactlyInAnyOrder("a", "b");

      reconcileAll(List.of(backend(a, Backend.State.SERVING), backend(b, Backend.State.DRAINING)));

      assertThat(request(client.namespace(), VIRTUAL, Lan.PORT, 4)).isEqualTo("aaaa");
      assertThat(first.echo("still there?")).isEqualTo("still there?");
      assertThat(second.echo("still there?")).isEqualTo("still there?");
    }
  }

  @Test
  void connectionsToDeadBackendFailImmediately() throws Exception {
    reconcileAll(serving(b));
    try (EchoConnection connection =
        EchoConnection.open(client.namespace(), VIRTUAL.toString(), Lan.PORT)) {
      reconcileAll(
          List.of(backend(b, Backend.State.UNAVAILABLE), backend(a, Backend.State.SERVING)));

      assertThatThrownBy(() -> connection.echo("hello"))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("reset");
    }
    assertThat(request(client.namespace(), VIRTUAL, Lan.PORT, 2)).isEqualTo("aa");
  }

  @Test
  void udpFlowSticksToBackendUntilItIsRemoved() throws Exception {
    reconcileAll(serving(a, b));
    try (DatagramSocket socket = client.namespace().call(() -> new DatagramSocket())) {
      String first = Lan.request(socket, VIRTUAL);
      assertThat(Lan.request(socket, VIRTUAL)).isEqualTo(first);

      reconcileAll(serving(first.equals("a") ? b : a));

      assertThat(Lan.request(socket, VIRTUAL)).isEqualTo(first.equals("a") ? "b" : "a");
    }
  }

  @Test
  void loadBalancerDoesNotRouteOtherTraffic() throws Exception {
    reconcileAll(serving(a));
    Ipv4 node = LoadBalancerPlan.HOST_ADDRESS;
    Lan.shell(client.namespace(), "ip route add " + node + " via " + balancer(hosts.get(0)));

    try (ServerSocket hostServer = hosts.get(0).namespace.call(() -> new ServerSocket(Lan.PORT))) {
      assertThat(hostServer.isBound()).isTrue();
      assertThatThrownBy(() -> Lan.request(client.namespace(), node, Lan.PORT))
          .isInstanceOf(SocketTimeoutException.class)
          .hasMessageContaining("onnect timed out");
    }
  }

  @Test
  void connectionIsRefusedImmediatelyWithoutBackends() throws Exception {
    reconcileAll(serving());

    assertThatThrownBy(() -> Lan.request(client.namespace(), VIRTUAL, Lan.PORT))
        .hasMessageContaining("refused");
    Host host = hosts.getFirst();
    assertThatThrownBy(() -> Lan.request(host.namespace, host.address, PUBLISHED))
        .hasMessageContaining("refused");
  }

  @Test
  void virtualIpRespondsToPingWithOrWithoutBackends() throws Exception {
    InetAddress virtual = InetAddress.ofLiteral(VIRTUAL.toString());
    for (List<Backend> backends : List.of(serving(), serving(b))) {
      reconcileAll(backends);
      assertThat(client.namespace().<Boolean, IOException>call(() -> virtual.isReachable(3000)))
          .isTrue();
    }
  }

  @Test
  void publishedPortIsReachableOnEveryAddressOfEveryHost() throws Exception {
    reconcileAll(serving(b, c));
    Host idle = hosts.get(2);

    assertThat("bcbcbcbc").contains(request(hosts.get(0).namespace, idle.address, PUBLISHED, 4));
    assertThat("bcbcbcbc").contains(request(idle.namespace, "127.0.0.1", PUBLISHED, 4));
    assertThat("bcbcbcbc").contains(request(idle.namespace, idle.address, PUBLISHED, 4));
    assertThat(request(client.namespace(), GATEWAY, PUBLISHED, 2)).hasSize(2);
  }

  @Test
  void noRequestFailsOrStallsWhileBackendsChange() throws Exception {
    List<List<Backend>> backendSets =
        List.of(
            serving(a, b),
            serving(a, b, c),
            List.of(backend(a, Backend.State.DRAINING), running(b), running(c)),
            serving(b, c),
            List.of(running(a), backend(b, Backend.State.DRAINING), running(c)),
            serving(a, c),
            List.of(running(a), backend(c, Backend.State.DRAINING)));
    reconcileAll(backendSets.getFirst());
    AtomicBoolean done = new AtomicBoolean();
    FutureTask<Integer> requests = new FutureTask<>(() -> requestUntil(done));
    Thread.ofPlatform().start(requests);
    for (int round = 0; round < ROUNDS; round++) {
      for (List<Backend> backends : backendSets) {
        reconcileAll(backends);
      }
    }
    done.set(true);

    assertThat(requests.get(60, TimeUnit.SECONDS)).isPositive();
    assertThat(Lan.synRetransmits(client.namespace())).isZero();
  }

  private static Backend running(Task task) {
    return backend(task, Backend.State.SERVING);
  }

  /**
   * Connects to the virtual IP repeatedly until {@code done} is set, checks that a backend responds
   * each time, and returns the number of requests.
   */
  private int requestUntil(AtomicBoolean done) throws IOException {
    int times = 0;
    while (!done.get()) {
      assertThat(Lan.request(client.namespace(), VIRTUAL, Lan.PORT)).isIn("a", "b", "c");
      times++;
    }
    return times;
  }

  @Test
  void preservesPerServiceConnectionCountsWhenRulesChange() throws Exception {
    Host host = hosts.getFirst();
    reconcileAll(serving(a, b));
    String ignored = request(client.namespace(), VIRTUAL, Lan.PORT, 3);
    assertThat(Lan.request(host.namespace, host.address, PUBLISHED)).isIn("a", "b");
    assertThat(host.dataPlane.connectionCounts())
        .containsExactly(new ServiceConnectionCount("web", "front", 4));
    try (DatagramSocket socket = client.namespace().call(() -> new DatagramSocket())) {
      assertThat(Lan.request(socket, VIRTUAL)).isEqualTo(Lan.request(socket, VIRTUAL));
    }

    Overlay overlay = networks(host, serving(b)).overlays().getFirst();
    Service web = overlay.services().getFirst();
    Service other =
        web.withId(new Id(0, 2)).withName("db").withAddress(VIRTUAL.plus(1)).withPorts(List.of());
    reconcile(host, Overlays.networks(overlay.withServices(List.of(other, web))));
    assertThat(Lan.request(client.namespace(), VIRTUAL.plus(1), Lan.PORT)).isEqualTo("b");
    assertThat(host.dataPlane.connectionCounts())
        .containsExactly(
            new ServiceConnectionCount("db", "front", 1),
            new ServiceConnectionCount("web", "front", 5));

    try (KernelDataPlane later = host.newDataPlane()) {
      assertThat(later.reconcile(Overlays.networks(overlay)).toCompletableFuture())
          .succeedsWithin(60, TimeUnit.SECONDS);
      assertThat(later.connectionCounts())
          .containsExactly(new ServiceConnectionCount("web", "front", 5));
    }
  }

  @Test
  void removingNetworkDeletesItsDevicesAndNamespace() throws Exception {
    Host host = hosts.getFirst();
    reconcile(host, networks(host, serving(a)));

    reconcile(host, Overlays.networks());

    try (NetlinkSocket kernel = NetlinkSocket.open(host.namespace, Family.ROUTE)) {
      assertThat(kernel.query(Links.list()))
          .extracting(link -> link.name())
          .containsExactlyInAnyOrder(
              "lo", "eth0", DeviceNames.bridge(VNI), "veth-a", "veth-client");
    }
    assertThat(directory.resolve("balancers-one")).isEmptyDirectory();
  }
}
