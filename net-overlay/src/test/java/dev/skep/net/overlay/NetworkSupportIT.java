package dev.skep.net.overlay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.NamespaceDirectory;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.testbed.process.Prerequisites;
import java.net.DatagramSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the network support checks. The kernel must support all required features, and each test
 * injects the problem that it expects to be reported.
 */
class NetworkSupportIT {
  private static final int PORT = 4789;

  @TempDir Path directory;
  private NamespaceDirectory namespaces;
  private NetworkNamespace node;

  @BeforeAll
  static void requireRoot() {
    Prerequisites.requireRoot("a network namespace");
  }

  @BeforeEach
  void createNode() throws Exception {
    namespaces = new NamespaceDirectory(directory.resolve("ns"));
    node = namespaces.create("node");
    setForwarding("1");
  }

  @AfterEach
  void removeNode() {
    namespaces.remove("node");
  }

  private void setForwarding(String value) throws Exception {
    Path ignored =
        node.call(() -> Files.writeString(Path.of("/proc/sys/net/ipv4/ip_forward"), value));
  }

  @Test
  void reportsNoProblemsAndRemovesProbeDevices() {
    assertThat(NetworkSupport.findProblems(node, LoadBalancerMode.NFTABLES)).isEmpty();
    assertThat(NetworkSupport.checkPortConflict(node, PORT)).isEmpty();
    assertThat(links()).containsExactly("lo");
  }

  private List<String> links() {
    try (NetlinkSocket kernel = NetlinkSocket.open(node, Family.ROUTE)) {
      return kernel.query(Links.list()).stream().map(Link::name).toList();
    }
  }

  @Test
  void reportsProcessUsingDataPathPort() throws Exception {
    try (DatagramSocket conflicting = node.call(() -> new DatagramSocket(PORT))) {
      assertThat(NetworkSupport.checkPortConflict(node, conflicting.getLocalPort()))
          .hasValueSatisfying(text ->
              assertThat(text)
                  .startsWith(
                      "Tasks cannot reach tasks on other nodes because another process is using UDP"
                          + " port 4789. Find the process with `ss"));
    }
  }

  @Test
  void reportsOtherSwarmSharingDataPathPort() {
    try (NetlinkSocket kernel = NetlinkSocket.open(node, Family.ROUTE)) {
      kernel.run(Links.createVxlan("docker", new Link.Tunnel(4097, null, PORT), 1400, 0));

      assertThat(NetworkSupport.checkPortConflict(node, PORT))
          .hasValueSatisfying(text ->
              assertThat(text)
                  .startsWith(
                      "Another swarm on this host, probably Docker Swarm, also uses UDP port"
                          + " 4789"));
      assertThat(links()).containsExactly("lo", "docker");
    }
  }

  @Test
  void reportsDisabledIpForwarding() throws Exception {
    setForwarding("0");

    assertThat(NetworkSupport.findProblems(node, LoadBalancerMode.NFTABLES))
        .singleElement()
        .asString()
        .contains("sysctl -w net.ipv4.ip_forward=1");
  }

  @Test
  void reportsIptablesLegacy() throws Exception {
    Process list =
        node.call(() ->
            new ProcessBuilder("iptables-legacy", "--list")
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start());
    assumeTrue(list.waitFor() == 0, "this kernel does not support iptables-legacy");

    assertThat(NetworkSupport.findProblems(node, LoadBalancerMode.NFTABLES))
        .singleElement()
        .asString()
        .contains("iptables-legacy -I FORWARD -i skep+ -j ACCEPT");
  }
}
