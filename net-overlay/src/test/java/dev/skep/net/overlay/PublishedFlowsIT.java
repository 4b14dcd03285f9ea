package dev.skep.net.overlay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.api.Id;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.AssignedAddress;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.net.DataPlane.Drift;
import dev.skep.net.DeviceNames;
import dev.skep.net.host.AddressProbe;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.nftables.Nftables;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests UDP flows that outlive their backends, and ports that preserve the client's address. */
class PublishedFlowsIT {
  private static final String FLOATING = "10.99.0.100";

  @TempDir Path directory;
  private TwoNodes nodes;
  private boolean hasHook;

  @BeforeEach
  void start() throws Exception {
    Prerequisites.requireRoot("a network namespace");
    nodes = new TwoNodes(directory, "ingress");
    nodes.apply();
  }

  @AfterEach
  void stop() throws IOException {
    nodes.close();
  }

  private NetworkNamespace in(String task) {
    return nodes.task(task).namespace();
  }

  private static UnaryOperator<Overlay> services(UnaryOperator<Service> change) {
    return overlay -> overlay.withServices(overlay.services().stream().map(change).toList());
  }

  private static UnaryOperator<Overlay> ports(UnaryOperator<IngressPort> change) {
    return services(service -> service.withPorts(service.ports().stream().map(change).toList()));
  }

  /** Sends a datagram to the first node's port 8081, and returns whether a task responds. */
  private boolean isAnswered(DatagramSocket client) throws IOException {
    return isAnswered(client, nodes.one.address.toString());
  }

  private static boolean isAnswered(DatagramSocket client, String address) throws IOException {
    client.setSoTimeout(200);
    client.send(new DatagramPacket(new byte[1], 1, InetAddress.ofLiteral(address), 8081));
    try {
      client.receive(new DatagramPacket(new byte[64], 64));
      return true;
    } catch (SocketTimeoutException e) {
      return false;
    }
  }

  private void assign(Lan.Host host, String... addresses) {
    List<AssignedAddress> assigned =
        Stream.of(addresses)
            .map(address ->
                new AssignedAddress(
                    new Id(0, 9),
                    "public",
                    1,
                    1,
                    address,
                    "",
                    hasHook,
                    false,
                    false,
                    0,
                    List.of(),
                    List.of()))
            .toList();
    host.dataPlane
        .reconcile(nodes.networks(host).withFloatingAddresses(assigned))
        .toCompletableFuture()
        .join();
  }

  /** Adds the marker and the address, as keepalived does. */
  private static void hold(Lan.Host host) throws Exception {
    Lan.shell(
        host.namespace,
        "printf 'address add %s/32 dev eth0 scope host\\n' 127.112.0.1 "
            + FLOATING
            + " | ip -batch -");
  }

  /** Returns a socket that accepts responses only from the floating address. */
  private static DatagramSocket floatingClient(NetworkNamespace from) throws IOException {
    DatagramSocket client = from.call(() -> new DatagramSocket());
    client.connect(InetAddress.ofLiteral(FLOATING), 8081);
    return client;
  }

  private static void awaitResponse(DatagramSocket client) {
    await()
        .atMost(TwoNodes.TIMEOUT)
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> isAnswered(client, FLOATING));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void portsRespondOnAFloatingAddress(boolean local) throws Exception {
    nodes.apply(
        ports(port -> new IngressPort(port.protocol(), port.published(), port.target(), local)));
    hold(nodes.one);
    assign(nodes.one, FLOATING);

    for (NetworkNamespace from :
        List.of(
            nodes.outsider.namespace,
            nodes.one.namespace,
            nodes.two.namespace,
            in("ingress1"),
            in("ingress2"))) {
      assertThat(Lan.request(from, FLOATING, 8081)).isEqualTo("ingress1");
      try (DatagramSocket client = floatingClient(from)) {
        awaitResponse(client);
      }
    }
    assertThat(nodes.one.dataPlane.status().toString()).doesNotContain(FLOATING);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void formerHolderServesUntilTheHookChangesTheRoute(boolean local) throws Exception {
    nodes.apply(
        ports(port -> new IngressPort(port.protocol(), port.published(), port.target(), local)));
    NetworkNamespace router = nodes.outsider.namespace;
    Lan.shell(router, "ip route add " + FLOATING + " via " + nodes.one.address);
    hasHook = true;
    hold(nodes.one);
    assign(nodes.one, FLOATING);

    try (Lan.EchoConnection open = Lan.EchoConnection.open(router, FLOATING, 8081);
        DatagramSocket client = floatingClient(router);
        ServerSocket _ = nodes.one.namespace.call(() -> new ServerSocket(2222))) {
      Lan.shell(nodes.one.namespace, "ip address del " + FLOATING + "/32 dev eth0");

      assertThat(open.echo("hello")).isEqualTo("hello");
      TwoNodes.startCounting(in("ingress1"), "ip saddr " + nodes.outsider.address);
      assertThat(Lan.request(router, FLOATING, 8081)).isEqualTo("ingress1");
      assertThat(TwoNodes.count(in("ingress1")) > 0).isEqualTo(local);
      awaitResponse(client);
      assertThat(TwoNodes.reaches(router, FLOATING, 2222)).isFalse();
      assertThat(TwoNodes.reaches(in("ingress1"), FLOATING, 8081)).isFalse();
      assertThat(AddressProbe.run(router, "eth0", InetAddress.ofLiteral(FLOATING), false))
          .isEmpty();
    }

    hold(nodes.two);
    Lan.shell(router, "ip route replace " + FLOATING + " via " + nodes.two.address);
    assertThat(Lan.request(router, FLOATING, 8082)).isEqualTo("ingress2");
  }

  @Test
  void formerHolderPassesThePublishedPortsOfAnIpv6AddressToItsRelays() throws Exception {
    NetworkNamespace router = nodes.outsider.namespace;
    String enable =
        "cd /proc/sys/net/ipv6/conf; echo 0 > eth0/accept_dad; echo 0 > all/disable_ipv6;"
            + " ip address add dev eth0 nodad ";
    Lan.shell(router, enable + "fd99::9/64; ip route add fd98::100 via fd99::1");
    Lan.shell(nodes.one.namespace, enable + "fd99::1/64; ip route add default via fd99::9");
    hasHook = true;
    assign(nodes.one, "fd98::100");

    try (ServerSocket _ = nodes.one.namespace.call(() -> new ServerSocket(8081));
        ServerSocket _ = nodes.one.namespace.call(() -> new ServerSocket(2222))) {
      TwoNodes.awaitReachable(router, "fd98::100", 8081);
      assertThat(TwoNodes.reaches(router, "fd98::100", 2222)).isFalse();

      assign(nodes.one);

      assertThat(TwoNodes.reaches(router, "fd98::100", 8081)).isFalse();
    }
  }

  @Test
  void udpFlowOfAContainerContinuesWhenItsNodeBecomesTheHolder() throws Exception {
    assign(nodes.two, FLOATING);
    hold(nodes.one);
    try (DatagramSocket client = floatingClient(in("ingress2"))) {
      awaitResponse(client);

      hold(nodes.two);

      awaitResponse(client);
    }
    Lan.shell(nodes.two.namespace, "ip address del " + FLOATING + "/32 dev eth0");
    assign(nodes.two);
    assertThat(Lan.shell(nodes.two.namespace, "nft list ruleset")).doesNotContain(FLOATING);
  }

  @Test
  void raftPortIsClosedOnAFloatingAddressUnlessItIsTheHostsOwn() throws Exception {
    hold(nodes.one);
    try (ServerSocket _ = nodes.one.namespace.call(() -> new ServerSocket(TwoNodes.RAFT_PORT))) {
      TwoNodes.awaitReachable(in("ingress2"), FLOATING, TwoNodes.RAFT_PORT);

      assign(nodes.one, FLOATING, "fd99::100", "", nodes.one.address.toString());

      assertThat(TwoNodes.reaches(in("ingress2"), FLOATING, TwoNodes.RAFT_PORT)).isFalse();
      TwoNodes.awaitReachable(nodes.two.namespace, nodes.one.address, TwoNodes.RAFT_PORT);
    }
  }

  @Test
  void udpFlowRecoversAsSoonAsATaskServes() throws Exception {
    List<UnaryOperator<Overlay>> outages =
        List.of(
            services(service -> service.withPorts(List.of())),
            services(service -> service.withTasks(List.of())),
            ports(port -> new IngressPort(port.protocol(), port.published(), 9)));
    for (UnaryOperator<Overlay> outage : outages) {
      nodes.apply(outage);
      try (DatagramSocket client = nodes.outsider.namespace.call(() -> new DatagramSocket())) {
        assertThat(isAnswered(client)).isFalse();

        nodes.apply(UnaryOperator.identity());

        await().atMost(TwoNodes.TIMEOUT).pollDelay(Duration.ZERO).until(() -> isAnswered(client));
      }
    }
  }

  @Test
  void localTaskSeesTheClientsAddressAndOtherNodesRefuseTheConnection() throws Exception {
    nodes.apply(
        ports(port -> new IngressPort(port.protocol(), port.published(), port.target(), true)));
    TwoNodes.startCounting(in("ingress1"), "ip saddr " + nodes.outsider.address);

    assertThat(Lan.request(nodes.outsider.namespace, nodes.one.address, 8081))
        .isEqualTo("ingress1");
    assertThat(TwoNodes.count(in("ingress1"))).isPositive();
    try (ServerSocket _ = nodes.two.namespace.call(() -> new ServerSocket(8081))) {
      assertThatThrownBy(() -> Lan.request(nodes.outsider.namespace, nodes.two.address, 8081))
          .hasMessageContaining("refused");
    }
    assertThat(Lan.request(nodes.two.namespace, "127.0.0.1", 8081)).isEqualTo("ingress1");
    assertThat(Lan.request(in("ingress2"), nodes.two.address, 8081)).isEqualTo("ingress1");
    try (DatagramSocket client = nodes.outsider.namespace.call(() -> new DatagramSocket())) {
      await().atMost(TwoNodes.TIMEOUT).pollDelay(Duration.ZERO).until(() -> isAnswered(client));
    }
  }

  @Test
  void containerOnAnEngineNetworkReachesALocalPortThroughTheRoutingMesh() throws Exception {
    NetworkNamespace container = nodes.one.startOnDefaultBridge(Ipv4.parse("10.98.0.2"));
    // The engine isolates its networks from each other with a rule like this.
    Lan.shell(
        nodes.one.namespace,
        "nft 'table ip engine { chain forward { type filter hook forward priority 0;"
            + " iifname %s oifname docker0 drop; }; }'"
                .formatted(DeviceNames.bridge(nodes.vni("ingress"))));
    nodes.apply(
        ports(port -> new IngressPort(port.protocol(), port.published(), port.target(), true)));

    assertThat(Lan.request(container, nodes.one.address, 8081)).isEqualTo("ingress1");
  }

  @Test
  void loopbackPortIsOpenOnlyToTheNodeItself() throws Exception {
    NetworkNamespace outsider = nodes.outsider.namespace;
    // Sends the outsider's packets for loopback addresses to the first node.
    Lan.shell(
        outsider,
        "sysctl -qw net.ipv4.conf.all.route_localnet=1 && ip addr flush dev lo"
            + " && ip route add 127.0.0.0/8 via %1$s && ip route add 169.254.0.0/16 via %1$s"
                .formatted(nodes.one.address));
    TwoNodes.startCounting(nodes.one.namespace, "ip daddr 127.0.0.2");
    try (DatagramSocket earlier = outsider.call(() -> new DatagramSocket())) {
      await().atMost(TwoNodes.TIMEOUT).pollDelay(Duration.ZERO).until(() -> isAnswered(earlier));

      nodes.apply(
          ports(port ->
              new IngressPort(
                  port.protocol(), port.published(), port.target(), false, List.of("127.0.0.2"))));

      try (DatagramSocket local = nodes.two.namespace.call(() -> new DatagramSocket())) {
        local.setSoTimeout((int) TwoNodes.TIMEOUT.toMillis());
        local.send(new DatagramPacket(new byte[1], 1, InetAddress.ofLiteral("127.0.0.2"), 8081));
        local.receive(new DatagramPacket(new byte[64], 64));
      }
      await().atMost(TwoNodes.TIMEOUT).pollDelay(Duration.ZERO).until(() -> !isAnswered(earlier));
    }
    assertThat(Lan.request(nodes.one.namespace, "127.0.0.2", 8081)).isEqualTo("ingress1");
    assertThat(Lan.request(nodes.two.namespace, "127.0.0.2", 8081)).isEqualTo("ingress1");
    assertThat(TwoNodes.reaches(nodes.one.namespace, "127.0.0.1", 8081)).isFalse();
    assertThat(TwoNodes.reaches(nodes.one.namespace, nodes.one.address, 8081)).isFalse();
    assertThat(TwoNodes.reaches(in("ingress2"), nodes.two.address, 8081)).isFalse();
    for (Object address :
        List.of("127.0.0.2", nodes.one.address, LoadBalancerPlan.LOAD_BALANCER_ADDRESS)) {
      assertThat(TwoNodes.reaches(outsider, address, 8081)).as("%s", address).isFalse();
    }
    assertThat(TwoNodes.count(nodes.one.namespace)).as("packets for 127.0.0.2").isPositive();
    assertThat(nodes.one.dataPlane.reconcile(nodes.networks(nodes.one)))
        .succeedsWithin(TwoNodes.TIMEOUT)
        .isEqualTo(new Drift(0, 0, 0));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void portsThatShareARuleKeepTheirTargets(boolean preserveClientIp) throws Exception {
    nodes.apply(withClosedPorts(preserveClientIp, Lan.PORT));

    assertThat(Lan.request(nodes.outsider.namespace, nodes.one.address, 8081))
        .isEqualTo("ingress1");
    assertThat(
            TwoNodes.reaches(
                nodes.outsider.namespace, nodes.one.address, 8081 + 2 * PortGroup.MAX_GROUPS))
        .isFalse();
    assertThat(nodes.one.namespace.call(() -> new Nftables().run("list table ip skep")).lines())
        .filteredOn(line -> line.contains("numgen"))
        .hasSize(preserveClientIp ? 2 * PortGroup.MAX_GROUPS : 0);
  }

  @Test
  void udpFlowFollowsANewTargetInASharedRule() throws Exception {
    nodes.apply(withClosedPorts(false, 9));
    try (DatagramSocket client = nodes.outsider.namespace.call(() -> new DatagramSocket())) {
      assertThat(isAnswered(client)).isFalse();

      nodes.apply(withClosedPorts(false, Lan.PORT));

      await().atMost(TwoNodes.TIMEOUT).pollDelay(Duration.ZERO).until(() -> isAnswered(client));
    }
  }

  /** Sets the target of each port, and adds 40 ports on whose target no task listens. */
  private static UnaryOperator<Overlay> withClosedPorts(boolean preserveClientIp, int target) {
    return services(service -> {
      List<IngressPort> all = new ArrayList<>();
      for (IngressPort port : service.ports()) {
        for (int i = 40; i >= 0; i--) {
          all.add(
              new IngressPort(
                  port.protocol(),
                  port.published() + 2 * i,
                  i == 0 ? target : 9,
                  preserveClientIp));
        }
      }
      return service.withPorts(all);
    });
  }
}
