package dev.skep.net.overlay;

import static dev.skep.net.overlay.TwoNodes.awaitReachable;
import static dev.skep.net.overlay.TwoNodes.awaitUnreachable;
import static dev.skep.net.overlay.TwoNodes.reaches;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.value.Cidr;
import dev.skep.net.TunnelPath;
import dev.skep.net.dns.DnsEndpoint;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a node follows changes to its host without a request from the agent. */
class RepairIT {
  @TempDir Path directory;
  private TwoNodes nodes;

  @BeforeEach
  void start() throws Exception {
    Prerequisites.requireRoot("a network namespace");
    nodes = new TwoNodes(directory, "ingress", "front");
    nodes.apply();
  }

  @AfterEach
  void stop() throws IOException {
    nodes.close();
  }

  private NetworkNamespace in(String task) {
    return nodes.task(task).namespace();
  }

  private void awaitTrafficAndIsolation() {
    awaitReachable(nodes.outsider.namespace, nodes.one.address, 8081);
    awaitReachable(nodes.outsider.namespace, nodes.one.address, 8082);
    awaitReachable(in("front1"), nodes.address("front", 22), Lan.PORT);
    awaitUnreachable(in("ingress1"), nodes.task("front1").address(), Lan.PORT);
  }

  @Test
  void restoresDeletedDevicesRulesAndRoutes() throws Exception {
    List<String> onHost =
        List.of(
            "nft flush ruleset",
            "ip link del skep4096",
            "ip link del skep-vx4096",
            "ip link del skep-lb4096",
            "ip link set skep-vx4097 down; ip link set skep-vx4097 up",
            "ip link set veth-front1 nomaster",
            "ip address flush dev skep-in4096",
            "ip route del 169.254.117.0/30",
            "ip neigh del 10.0.1.12 dev skep-vx4097",
            "bridge fdb replace 02:42:0a:00:01:0c dev skep-vx4097 dst 10.99.0.9 self permanent");
    for (String command : onHost) {
      Lan.shell(nodes.one.namespace, command);
      awaitTrafficAndIsolation();
    }
    for (String command :
        List.of("nft flush ruleset", "ip route flush all", "sysctl -qw net.ipv4.ip_forward=0")) {
      Lan.shell(nodes.one.namespace("4096"), command);
      awaitTrafficAndIsolation();
    }
  }

  @Test
  void newContainerGetsTheTrafficOfAnAddressThatADeadContainerStillHas() throws Exception {
    // The task's process has ended, but the engine has not removed its interface.
    nodes.task("ingress1").server().close();
    awaitUnreachable(nodes.outsider.namespace, nodes.one.address, 8081);

    nodes.one.start("successor", nodes.vni("ingress"), nodes.task("ingress1").address());
    nodes.apply();

    assertThat(Lan.link(nodes.one.namespace, "veth-ingress1").up()).isFalse();
    awaitReachable(nodes.outsider.namespace, nodes.one.address, 8081);

    Lan.shell(nodes.one.namespace, "ip link del veth-successor");
    await()
        .atMost(TwoNodes.TIMEOUT)
        .until(() -> Lan.link(nodes.one.namespace, "veth-ingress1").up());
  }

  @Test
  void deletesAnUnusedBridgeButNoOtherDeviceWithASimilarName() throws Exception {
    Lan.shell(
        nodes.one.namespace,
        "ip link add skep1 type veth peer name owner1; ip link add skep5000 type bridge");

    nodes.apply();

    Lan.shell(nodes.one.namespace, "ip link show skep1 && ! ip link show skep5000");
  }

  @Test
  void worksBehindAnNftablesFirewallAfterTheOwnersRules() throws Exception {
    String firewall =
        """
        nft -f - <<END
        flush ruleset
        table inet owner {
          chain input {
            type filter hook input priority 0; policy drop;
            ct state established,related accept
            udp dport 4789 accept
          }
          chain forward {
            type filter hook forward priority 0;
            meta l4proto tcp ct original proto-dst 8081 ip saddr 10.99.0.9 drop
            counter reject
          }
        }
        END
        """;
    try (ServerSocket _ = nodes.one.namespace.call(() -> new ServerSocket(DnsEndpoint.PORT))) {
      for (int load = 0; load < 2; load++) {
        Lan.shell(nodes.one.namespace, firewall);

        awaitReachable(nodes.outsider.namespace, nodes.one.address, 8082);
        awaitReachable(in("front1"), nodes.address("front", 1), 53);
        awaitReachable(in("front1"), nodes.address("front", 22), Lan.PORT);
        assertThat(reaches(nodes.outsider.namespace, nodes.one.address, 8081)).isFalse();
      }
    }
  }

  @Test
  void reportsWhatItCannotRepair() throws Exception {
    Lan.shell(
        nodes.one.namespace,
        "nft 'add table filter; add chain filter DOCKER'; sysctl -qw net.ipv4.ip_forward=0; ip route add 10.0.0.0/15 dev eth0");

    await()
        .atMost(TwoNodes.TIMEOUT)
        .until(() -> nodes.one.dataPlane.status().conditions().size() == 4);
    assertThat(nodes.one.dataPlane.status().conditions())
        .extracting(Condition::message)
        .anyMatch(message -> message.contains("restart the engine"))
        .anyMatch(message -> message.contains("IP forwarding is disabled"))
        .anyMatch(message ->
            message.contains("subnet 10.0.1.0/24 of network front overlaps 10.0.0.0/15"));
    assertThat(nodes.one.dataPlane.status().routes())
        .containsExactly(Cidr.parse("10.0.0.0/15"), Cidr.parse("10.99.0.0/24"));
  }

  @Test
  void allNodesUseTheSmallestMtu() throws Exception {
    Lan.shell(nodes.two.namespace, "ip link set eth0 mtu 1400");
    await().atMost(TwoNodes.TIMEOUT).until(() -> nodes.two.dataPlane.status().mtu() == 1400);

    nodes.apply();

    assertThat(List.of("skep4097", "skep-vx4097", "skep-lb4097", "skep-in4096", "veth-front1"))
        .allSatisfy(
            device -> assertThat(Lan.link(nodes.one.namespace, device).mtu()).isEqualTo(1350));
    TunnelPath probes = nodes.one.dataPlane.tunnelPaths().getFirst();
    assertThat(probes.mtu()).isEqualTo(1350);
    assertThat(
            probes
                .namespace()
                .<Boolean, IOException>call(
                    () -> InetAddress.ofLiteral("240.0.0.2").isReachable(3000)))
        .isTrue();
  }

  @Test
  void configuredMtuIsLimitedToWhatTheNodesSupport() throws Exception {
    nodes.apply(overlay -> overlay.withMtu(overlay.isIngress() ? 1300 : 9000));

    assertThat(Lan.link(nodes.one.namespace, "skep4096").mtu()).isEqualTo(1300);
    assertThat(Lan.link(nodes.one.namespace, "skep4097").mtu()).isEqualTo(1450);
  }
}
