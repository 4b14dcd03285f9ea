package dev.skep.net.overlay;

import static dev.skep.net.overlay.TwoNodes.reaches;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.TunnelPath;
import dev.skep.net.netlink.KernelWireGuard;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.net.DatagramSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests encrypted networks with the kernel's WireGuard, or else with wireguard-go. */
class EncryptionIT {
  private static final UnaryOperator<Overlay> ENCRYPTED = overlay -> overlay.withEncrypted(true);

  @TempDir Path directory;
  private TwoNodes nodes;

  @BeforeEach
  void start() throws Exception {
    Prerequisites.requireRoot("a network namespace");
    if (KernelWireGuard.detect().isEmpty()) {
      Prerequisites.ensureForNetworks();
    }
    nodes = new TwoNodes(directory, "front");
    nodes.apply();
  }

  @AfterEach
  void stop() throws IOException {
    nodes.close();
  }

  private NetworkNamespace in(String task) {
    return nodes.task(task).namespace();
  }

  private void awaitTraffic() throws Exception {
    await()
        .atMost(TwoNodes.TIMEOUT)
        .pollDelay(Duration.ZERO)
        .until(() -> {
          nodes.apply();
          return reaches(in("front1"), nodes.address("front", 22), Lan.PORT);
        });
  }

  /** Counts the IPv4 packets that reach the second node outside the WireGuard tunnel. */
  private void startCountingClearText() throws Exception {
    TwoNodes.startCounting(
        nodes.two.namespace, "meta l4proto { tcp, udp } th dport != " + Overlays.ENCRYPTION_PORT);
  }

  @Test
  void encryptsAnExistingNetworkAndReturnsToClearText() throws Exception {
    nodes.apply(ENCRYPTED);
    startCountingClearText();
    awaitTraffic();

    Lan.shell(in("front1"), "ip link set eth0 mtu 1390");
    try (Lan.EchoConnection connection =
        Lan.EchoConnection.open(in("front1"), "10.0.0.12", Lan.PORT)) {
      assertThat(connection.echo("x".repeat(5_000))).hasSize(5_000);
    }
    assertThat(TwoNodes.count(nodes.two.namespace)).isZero();
    assertThat(Lan.link(nodes.one.namespace, "skep-vx4096").mtu()).isEqualTo(1390);
    assertThat(nodes.one.dataPlane.tunnelPaths())
        .extracting(TunnelPath::encrypted)
        .containsExactly(true);

    nodes.apply(UnaryOperator.identity());
    awaitTraffic();
    assertThat(TwoNodes.count(nodes.two.namespace)).isPositive();
    assertThat(nodes.one.dataPlane.status().publicKey()).isEmpty();
  }

  @Test
  void sendsNoClearTextWhileTheTunnelOrAKeyIsMissing() throws Exception {
    nodes.apply(ENCRYPTED);
    startCountingClearText();
    awaitTraffic();
    NodeNetworks networks = nodes.networks(nodes.one);
    NodeNetworks invalidKeys =
        networks.withMembers(
            networks.members().stream().map(member -> member.withPublicKey("invalid")).toList());

    nodes.one.dataPlane.reconcile(invalidKeys).toCompletableFuture().get(60, TimeUnit.SECONDS);
    assertThat(reaches(in("front1"), "10.0.0.12", Lan.PORT)).isFalse();
    awaitTraffic();

    String device =
        Lan.shell(nodes.one.namespace("wireguard"), "ip link")
            .replaceAll("(?s).*(skep-wg\\w+).*", "$1");
    for (String command : List.of("ip link set " + device + " down", "ip link del " + device)) {
      Lan.shell(nodes.one.namespace("wireguard"), command);
      reaches(in("front1"), "10.0.0.12", Lan.PORT);
      awaitTraffic();
    }
    assertThat(TwoNodes.count(nodes.two.namespace)).isZero();
  }

  @Test
  void reportsThatAnotherProgramHasThePortAndRecovers() throws Exception {
    try (DatagramSocket _ =
        nodes.one.namespace.call(() -> new DatagramSocket(Overlays.ENCRYPTION_PORT))) {
      await()
          .atMost(TwoNodes.TIMEOUT)
          .untilAsserted(() -> {
            NodeNetworks networks = nodes.networks(nodes.one);
            var _ =
                nodes
                    .one
                    .dataPlane
                    .reconcile(
                        networks.withOverlays(networks.overlays().stream().map(ENCRYPTED).toList()))
                    .handle((_, _) -> true)
                    .toCompletableFuture()
                    .get(60, TimeUnit.SECONDS);
            assertThat(nodes.one.dataPlane.status().conditions().toString())
                .contains("WireGuard cannot use UDP port 7946", "Docker Swarm");
          });
    }

    nodes.apply(ENCRYPTED);
    awaitTraffic();
  }

  @Test
  void keepsItsKeyAndConnectionsAcrossARestart() throws Exception {
    nodes.apply(ENCRYPTED);
    awaitTraffic();

    try (Lan.EchoConnection connection =
            Lan.EchoConnection.open(in("front1"), "10.0.0.12", Lan.PORT);
        KernelDataPlane next = nodes.one.newDataPlane()) {
      assertThat(next.reconciledStatus()).as("the status before the key is known").isEmpty();
      assertThat(
              next.reconcile(nodes.networks(nodes.one))
                  .toCompletableFuture()
                  .get(60, TimeUnit.SECONDS)
                  .isInSync())
          .isTrue();
      assertThat(next.status().publicKey())
          .isNotEmpty()
          .isEqualTo(nodes.one.dataPlane.status().publicKey());
      assertThat(connection.echo("hello")).isEqualTo("hello");
    }
  }

  @Test
  void followsAnMtuChangeAndKeepsTheKeyOfAKernelDevice() throws Exception {
    nodes.apply(ENCRYPTED);
    String key = nodes.one.dataPlane.status().publicKey();

    Lan.shell(nodes.two.namespace, "ip link set eth0 mtu 1400");
    awaitTraffic();

    assertThat(Lan.link(nodes.one.namespace, "skep-vx4096").mtu()).isEqualTo(1290);
    assertThat(nodes.one.dataPlane.status().publicKey().equals(key))
        .isEqualTo(KernelWireGuard.detect().isPresent());
  }
}
