package dev.skep.net.ports;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.NamespaceDirectory;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.nftables.Nftables;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A host whose packet rules lead port 80 of IPv4 to a task: here, to port 8080. */
class RelayIT {
  private static final int PUBLISHED = 80;
  private static final int TASK = 8080;
  private static final int MILLIS = 10_000;

  @TempDir Path folder;
  private NamespaceDirectory namespaces;
  private NetworkNamespace node;

  @BeforeAll
  static void needRoot() {
    assumeTrue(Prerequisites.isRoot(), "network namespaces need root on Linux");
  }

  @BeforeEach
  void makeNode() {
    namespaces = new NamespaceDirectory(folder.resolve("ns"));
    node = namespaces.make("node");
    try (NetlinkSocket kernel = NetlinkSocket.open(node, Family.ROUTE)) {
      kernel.run(Links.up(kernel.all(Links.all()).getFirst()));
    }
  }

  private void leadToTheTask() {
    String ignored =
        node.call(() ->
            new Nftables()
                .run(
                    """
                    table ip t {
                      chain out {
                        type nat hook output priority -100;
                        ip daddr 127.0.0.1 meta l4proto { tcp, udp } th dport 80 dnat to 127.0.0.1:8080
                      }
                    }
                    """));
  }

  @AfterEach
  void removeNode() {
    namespaces.remove("node");
  }

  private static InetAddress address(String text) {
    return InetAddress.ofLiteral(text);
  }

  private Socket connect(String address) throws IOException {
    return node.call(() -> {
      Socket client = new Socket();
      client.setSoTimeout(MILLIS);
      client.connect(new InetSocketAddress(address(address), PUBLISHED), MILLIS);
      return client;
    });
  }

  @Test
  void aConnectionOverIpv6ReachesTheTaskAndEachSideEndsByItself() throws IOException {
    leadToTheTask();
    try (ServerSocket task = node.call(() -> new ServerSocket(TASK));
        Relay relay = TcpRelay.open(node, PUBLISHED, new Semaphore(2));
        Socket client = connect("::1")) {
      client.getOutputStream().write("question".getBytes(StandardCharsets.UTF_8));
      client.shutdownOutput();
      try (Socket taken = task.accept()) {
        assertThat(taken.getInputStream().readAllBytes()).asString().isEqualTo("question");
        taken.getOutputStream().write("answer".getBytes(StandardCharsets.UTF_8));
      }
      assertThat(client.getInputStream().readAllBytes()).asString().isEqualTo("answer");
      assertThat(relay).isNotNull();
    }
  }

  @Test
  void withoutATaskTheConnectionIsReset() throws IOException {
    leadToTheTask();
    try (Relay relay = TcpRelay.open(node, PUBLISHED, new Semaphore(2))) {
      assertThat(relay).isNotNull();
      // The reset may be there before the client has seen that it is connected.
      assertThatThrownBy(
              () -> {
                try (Socket client = connect("::1")) {
                  client.getInputStream().read();
                }
              })
          .isInstanceOf(IOException.class)
          .hasMessageContaining("reset");
    }
  }

  @Test
  void withoutPacketRulesItDoesNotAskItself() throws IOException {
    try (Relay relay = TcpRelay.open(node, PUBLISHED, new Semaphore(2));
        Socket client = connect("127.0.0.1")) {
      assertThat(relay).isNotNull();
      assertThat(client.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void datagramsOverIpv6GoThereAndBack() throws IOException {
    leadToTheTask();
    try (DatagramSocket task = node.call(() -> new DatagramSocket(TASK));
        Relay relay = UdpRelay.open(node, PUBLISHED, new Semaphore(2));
        DatagramSocket client = node.call(() -> new DatagramSocket())) {
      assertThat(relay).isNotNull();
      client.setSoTimeout(MILLIS);
      task.setSoTimeout(MILLIS);
      client.send(packet("question", new InetSocketAddress(address("::1"), PUBLISHED)));
      DatagramPacket asked = new DatagramPacket(new byte[100], 100);
      task.receive(asked);
      assertThat(text(asked)).isEqualTo("question");
      task.send(packet("answer", asked.getSocketAddress()));
      DatagramPacket answered = new DatagramPacket(new byte[100], 100);
      client.receive(answered);
      assertThat(text(answered)).isEqualTo("answer");
    }
  }

  private static DatagramPacket packet(String text, SocketAddress to) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    return new DatagramPacket(bytes, bytes.length, to);
  }

  private static String text(DatagramPacket packet) {
    return new String(packet.getData(), 0, packet.getLength(), StandardCharsets.UTF_8);
  }
}
