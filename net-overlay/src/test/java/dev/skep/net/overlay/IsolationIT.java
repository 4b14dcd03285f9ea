package dev.skep.net.overlay;

import static dev.skep.net.overlay.TwoNodes.awaitReachable;
import static dev.skep.net.overlay.TwoNodes.reaches;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.model.ProxyService;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.dns.DnsEndpoint;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what containers and other hosts cannot reach. The hosts have no other firewall rules. */
class IsolationIT {
  @TempDir Path directory;
  private TwoNodes nodes;

  @BeforeEach
  void start() throws Exception {
    Prerequisites.requireRoot("a network namespace");
    nodes = new TwoNodes(directory, "ingress", "front", "vault");
    nodes.apply();
  }

  @AfterEach
  void stop() throws IOException {
    nodes.close();
  }

  private NetworkNamespace in(String task) {
    return nodes.task(task).namespace();
  }

  @Test
  void onlyLoadBalancersReachTasksOnTheIngressNetwork() throws Exception {
    Ipv4 neighbor = nodes.address("ingress", 50);
    NetworkNamespace local = nodes.one.start("local", nodes.vni("ingress"), neighbor).namespace();

    assertThat(reaches(local, nodes.task("ingress1").address(), Lan.PORT)).isFalse();
    assertThat(reaches(in("ingress1"), nodes.task("ingress2").address(), Lan.PORT)).isFalse();
    assertThat(reaches(in("ingress1"), nodes.address("ingress", 22), Lan.PORT)).isFalse();
    assertThat(Lan.request(nodes.outsider.namespace, nodes.one.address, 8081))
        .isEqualTo("ingress1");
    assertThat(Lan.request(in("ingress1"), nodes.one.address, 8082)).isEqualTo("ingress2");
  }

  @Test
  void onlyTheProxyReachesRoutedPorts() throws Exception {
    Ipv4 proxy = nodes.task("ingress1").address();
    Ipv4 remote = nodes.task("ingress2").address();
    Ipv4 local = nodes.address("ingress", 50);
    NetworkNamespace neighbor = nodes.one.start("local", nodes.vni("ingress"), local).namespace();
    nodes.apply(overlay -> withProxy(overlay, List.of(Lan.PORT), remote, local));

    awaitReachable(in("ingress1"), remote, Lan.PORT);
    assertThat(Lan.request(in("ingress1"), local, Lan.PORT)).isEqualTo("local");
    assertThat(reaches(neighbor, remote, Lan.PORT)).isFalse();
    assertThat(reaches(neighbor, proxy, Lan.PORT)).isFalse();
    assertThat(reaches(in("ingress2"), proxy, Lan.PORT)).isFalse();

    nodes.apply(overlay -> withProxy(overlay, List.of(Lan.PORT + 1), remote, local));

    assertThat(reaches(in("ingress1"), remote, Lan.PORT)).isFalse();
    assertThat(reaches(in("ingress1"), local, Lan.PORT)).isFalse();
  }

  @Test
  void containerWithoutAnAddressCannotActAsTheProxy() throws Exception {
    Ipv4 proxy = nodes.task("ingress1").address();
    Ipv4 target = nodes.task("ingress2").address();
    NetworkNamespace other =
        nodes.one.start("local", nodes.vni("ingress"), nodes.address("ingress", 50)).namespace();
    Lan.shell(
        other,
        "ip address flush dev eth0; ip address add %s/32 dev lo; ip route add %s dev eth0; ip neigh add %2$s lladdr %s dev eth0"
            .formatted(proxy, target, MacAddress.of(target)));
    nodes.apply(overlay -> withProxy(overlay, List.of(9), target));
    TwoNodes.startCounting(in("ingress2"), "tcp dport 9");

    assertThat(reaches(other, target, 9)).isFalse();
    assertThat(TwoNodes.count(in("ingress2"))).isZero();
  }

  /** Makes the first task on the ingress network the proxy, and routes to the given tasks. */
  private static Overlay withProxy(Overlay overlay, List<Integer> ports, Ipv4... tasks) {
    return overlay.isIngress()
        ? overlay.withServices(
            List.of(
                overlay.services().getFirst().withName(ProxyService.NAME),
                overlay
                    .services()
                    .getLast()
                    .withTasks(Stream.of(tasks).map(Overlays::serving).toList())
                    .withRoutedPorts(ports)))
        : overlay;
  }

  @Test
  void hostDoesNotRouteBetweenNetworksOrFromOtherHosts() throws Exception {
    Ipv4 target = nodes.task("front1").address();
    Lan.shell(nodes.outsider.namespace, "ip route add " + target + " via " + nodes.one.address);

    assertThat(reaches(in("ingress1"), target, Lan.PORT)).isFalse();
    assertThat(reaches(nodes.outsider.namespace, target, Lan.PORT)).isFalse();
    assertThat(Lan.request(in("front2"), target, Lan.PORT)).isEqualTo("front1");
  }

  @Test
  void internalNetworkReachesOnlyItselfAndDns() throws Exception {
    Ipv4 gateway = nodes.address("vault", 1);
    try (ServerSocket _ = nodes.one.namespace.call(() -> new ServerSocket(9377));
        ServerSocket _ = nodes.one.namespace.call(() -> new ServerSocket(DnsEndpoint.PORT));
        ServerSocket _ = nodes.outsider.namespace.call(() -> new ServerSocket(443))) {
      assertThat(reaches(in("vault1"), gateway, 9377)).isFalse();
      assertThat(reaches(in("vault1"), gateway, 8082)).isFalse();
      assertThat(reaches(in("vault1"), nodes.outsider.address, 443)).isFalse();

      awaitReachable(in("vault1"), gateway, 53);
      awaitReachable(in("vault1"), nodes.address("vault", 22), Lan.PORT);
      awaitReachable(in("front1"), nodes.address("front", 1), 9377);
      awaitReachable(in("front1"), nodes.outsider.address, 443);
    }
  }

  @Test
  void containersCannotReachTheRaftPort() throws Exception {
    try (ServerSocket _ = nodes.one.namespace.call(() -> new ServerSocket(TwoNodes.RAFT_PORT))) {
      assertThat(reaches(in("front1"), nodes.address("front", 1), TwoNodes.RAFT_PORT)).isFalse();
      assertThat(reaches(in("front2"), nodes.one.address, TwoNodes.RAFT_PORT)).isFalse();
      awaitReachable(nodes.two.namespace, nodes.one.address, TwoNodes.RAFT_PORT);
    }
  }

  @Test
  void tunnelAcceptsFramesOnlyFromMembers() throws Exception {
    TwoNodes.startCounting(in("front1"), "ether saddr 02:00:00:00:00:aa");

    sendFrame(nodes.outsider.namespace, nodes.one.address);
    sendFrame(in("ingress2"), nodes.one.address);
    sendFrame(in("vault1"), nodes.address("vault", 1));
    sendFrame(nodes.two.namespace, nodes.one.address);

    await().atMost(TwoNodes.TIMEOUT).until(() -> TwoNodes.count(in("front1")) > 0);
    assertThat(TwoNodes.count(in("front1"))).isOne();
  }

  /** Sends an empty Ethernet frame for a task to a host's VXLAN port. */
  private void sendFrame(NetworkNamespace from, Ipv4 host) throws IOException {
    String destination = MacAddress.of(nodes.task("front1").address()).toString().replace(":", "");
    byte[] packet =
        HexFormat.of()
            .parseHex(
                "08000000%06x00%s0200000000aa88b5%s"
                    .formatted(nodes.vni("front"), destination, "00".repeat(46)));
    try (DatagramSocket socket = from.call(() -> new DatagramSocket())) {
      socket.send(
          new DatagramPacket(
              packet, packet.length, InetAddress.ofLiteral(host.toString()), Overlays.PORT));
    }
  }

  @Test
  void containerCannotSendFromAnotherAddress() throws Exception {
    Ipv4 target = nodes.task("front2").address();
    TwoNodes.startCounting(in("front2"), "udp dport 9");
    // This setting lets a process use a foreign address, as a raw socket would.
    Lan.shell(
        in("front1"),
        "sysctl -qw net.ipv4.ip_nonlocal_bind=1; ip route add local 10.0.1.99 dev lo");

    for (Ipv4 source : List.of(nodes.address("front", 99), nodes.task("front1").address())) {
      try (DatagramSocket socket =
          in("front1")
              .call(() -> new DatagramSocket(0, InetAddress.ofLiteral(source.toString())))) {
        awaitReachable(in("front1"), target, Lan.PORT);
        socket.send(
            new DatagramPacket(new byte[1], 1, InetAddress.ofLiteral(target.toString()), 9));
      }
    }

    await().atMost(TwoNodes.TIMEOUT).until(() -> TwoNodes.count(in("front2")) > 0);
    assertThat(TwoNodes.count(in("front2"))).isOne();
  }

  @Test
  void gatewayDoesNotRouteBetweenTasksOnTheIngressNetwork() throws Exception {
    Ipv4 neighbor = nodes.address("ingress", 50);
    NetworkNamespace local = nodes.one.start("local", nodes.vni("ingress"), neighbor).namespace();
    Ipv4 target = nodes.task("ingress1").address();
    Lan.shell(local, "ip route add " + target + " via " + nodes.address("ingress", 1));
    nodes.apply();
    TwoNodes.startCounting(in("ingress1"), "ip saddr " + neighbor);

    assertThat(reaches(local, target, Lan.PORT)).isFalse();
    assertThat(TwoNodes.count(in("ingress1"))).isZero();
  }

  @Test
  void containerWithoutAnAddressCannotActAsTheLoadBalancer() throws Exception {
    Ipv4 loadBalancer = nodes.address("ingress", 3);
    Ipv4 target = nodes.task("ingress2").address();
    Lan.shell(
        in("ingress1"),
        "ip address flush dev eth0; ip address add %s/32 dev lo; ip route add %s dev eth0; ip neigh add %2$s lladdr %s dev eth0"
            .formatted(loadBalancer, target, MacAddress.of(target)));
    nodes.apply();
    TwoNodes.startCounting(in("ingress2"), "tcp dport 9");

    assertThat(reaches(in("ingress1"), target, 9)).isFalse();
    assertThat(TwoNodes.count(in("ingress2"))).isZero();
  }

  @Test
  void containerOnARemovedNetworkReachesNothing() throws Exception {
    nodes
        .one
        .dataPlane
        .reconcile(Overlays.networks())
        .toCompletableFuture()
        .get(60, TimeUnit.SECONDS);

    try (ServerSocket _ = nodes.one.namespace.call(() -> new ServerSocket(9377))) {
      assertThat(reaches(in("vault1"), nodes.address("vault", 1), 9377)).isFalse();
      assertThat(reaches(in("front1"), nodes.task("vault1").address(), Lan.PORT)).isFalse();
    }
  }
}
