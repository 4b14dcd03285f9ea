package dev.skep.net.ports;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.model.Node;
import dev.skep.api.value.HostIp;
import dev.skep.api.value.Protocol;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.NamespaceDirectory;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.nftables.Nftables;
import dev.skep.net.overlay.Lan;
import dev.skep.net.sockets.ListeningSockets;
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
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the relays on a host whose nftables rules redirect IPv4 port 80 to a task, simulated by
 * port 8080.
 */
class RelayIT {
  private static final int PUBLISHED_PORT = 80;
  private static final int TASK_PORT = 8080;
  private static final int TIMEOUT_MILLIS = 10_000;

  @TempDir Path directory;
  private NamespaceDirectory namespaces;
  private NetworkNamespace node;
  private ListeningSockets sockets;
  private RelaySelector selector;

  @BeforeAll
  static void requireRoot() {
    Prerequisites.requireRoot("a network namespace");
  }

  @BeforeEach
  void createNode() throws IOException {
    selector = RelaySelector.start();
    namespaces = new NamespaceDirectory(directory.resolve("ns"));
    sockets = new ListeningSockets(directory.resolve("ports"));
    node = namespaces.create("node");
    try (NetlinkSocket kernel = NetlinkSocket.open(node, Family.ROUTE)) {
      kernel.run(Links.setUp(kernel.query(Links.list()).getFirst()));
    }
  }

  private void redirectToTask() {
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
    selector.close();
    namespaces.remove("node");
  }

  private static InetAddress address(String text) {
    return InetAddress.ofLiteral(text);
  }

  private Socket connect(String address) throws IOException {
    return node.call(() -> {
      Socket client = new Socket();
      client.setSoTimeout(TIMEOUT_MILLIS);
      client.connect(new InetSocketAddress(address(address), PUBLISHED_PORT), TIMEOUT_MILLIS);
      return client;
    });
  }

  private static ListenAddress everywhere(Protocol protocol) {
    return new ListenAddress(new Node.Port(protocol, PUBLISHED_PORT), HostIp.ALL);
  }

  @Test
  void relaysIpv6ConnectionAndSupportsHalfClose() throws IOException {
    redirectToTask();
    try (ServerSocket task = node.call(() -> new ServerSocket(TASK_PORT));
        Relay relay =
            TcpRelay.open(
                node,
                sockets,
                selector,
                everywhere(Protocol.TCP),
                new Semaphore(2),
                Optional::empty);
        Socket client = connect("::1")) {
      client.getOutputStream().write("question".getBytes(StandardCharsets.UTF_8));
      client.shutdownOutput();
      try (Socket accepted = task.accept()) {
        assertThat(accepted.getInputStream().readAllBytes()).asString().isEqualTo("question");
        relay.stopReading();
        assertThat(relay.isBusy()).isTrue();
        accepted.getOutputStream().write("answer".getBytes(StandardCharsets.UTF_8));
      }
      assertThat(client.getInputStream().readAllBytes()).asString().isEqualTo("answer");
      assertThat(relay).isNotNull();
    }
  }

  @Test
  void passesTheClientAddressToTheProxy() throws IOException {
    Optional<InetSocketAddress> target =
        Optional.of(new InetSocketAddress(address("127.0.0.1"), TASK_PORT));
    try (ServerSocket proxy = node.call(() -> new ServerSocket(TASK_PORT));
        Relay _ =
            TcpRelay.open(
                node, sockets, selector, everywhere(Protocol.TCP), new Semaphore(2), () -> target);
        Socket client = connect("::1")) {
      client.getOutputStream().write("request".getBytes(StandardCharsets.UTF_8));
      client.shutdownOutput();
      try (Socket accepted = proxy.accept()) {
        assertThat(accepted.getInputStream().readAllBytes())
            .asString()
            .isEqualTo(
                "PROXY TCP6 0:0:0:0:0:0:0:1 0:0:0:0:0:0:0:1 %s 80\r\nrequest",
                client.getLocalPort());
      }
    }
  }

  @Test
  void resetsConnectionWhenNoTaskIsListening() throws IOException {
    redirectToTask();
    try (Relay relay =
        TcpRelay.open(
            node, sockets, selector, everywhere(Protocol.TCP), new Semaphore(2), Optional::empty)) {
      assertThat(relay).isNotNull();
      // The reset may arrive before the connect call returns.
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
  void doesNotRelayToItselfWithoutNftablesRules() throws IOException {
    try (Relay relay =
            TcpRelay.open(
                node,
                sockets,
                selector,
                everywhere(Protocol.TCP),
                new Semaphore(2),
                Optional::empty);
        Socket client = connect("127.0.0.1")) {
      assertThat(relay).isNotNull();
      assertThat(client.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void relaysIpv6DatagramsInBothDirections() throws IOException {
    redirectToTask();
    try (DatagramSocket task = node.call(() -> new DatagramSocket(TASK_PORT));
        Relay relay =
            UdpRelay.open(node, sockets, selector, everywhere(Protocol.UDP), new Semaphore(2));
        DatagramSocket client = node.call(() -> new DatagramSocket())) {
      assertThat(relay).isNotNull();
      client.setSoTimeout(TIMEOUT_MILLIS);
      task.setSoTimeout(TIMEOUT_MILLIS);
      client.send(packet("question", new InetSocketAddress(address("::1"), PUBLISHED_PORT)));
      DatagramPacket request = new DatagramPacket(new byte[100], 100);
      task.receive(request);
      assertThat(text(request)).isEqualTo("question");
      relay.stopReading();
      assertThat(relay.isBusy()).isTrue();
      task.send(packet("answer", request.getSocketAddress()));
      DatagramPacket response = new DatagramPacket(new byte[100], 100);
      client.receive(response);
      assertThat(text(response)).isEqualTo("answer");
    }
  }

  @Test
  void respondsFromTheAddressThatTheClientUsed() throws Exception {
    redirectToTask();
    Lan.shell(node, "ip address add fd99::100/128 dev lo nodad preferred_lft 0");
    try (DatagramSocket task = node.call(() -> new DatagramSocket(TASK_PORT));
        Relay _ =
            UdpRelay.open(node, sockets, selector, everywhere(Protocol.UDP), new Semaphore(4));
        DatagramSocket client = node.call(() -> new DatagramSocket(0, address("::1")))) {
      client.setSoTimeout(TIMEOUT_MILLIS);
      task.setSoTimeout(TIMEOUT_MILLIS);
      for (String host : List.of("::1", "fd99::100")) {
        client.send(packet("question", new InetSocketAddress(address(host), PUBLISHED_PORT)));
        DatagramPacket datagram = new DatagramPacket(new byte[100], 100);
        task.receive(datagram);
        task.send(datagram);
        client.receive(datagram);
        assertThat(datagram.getAddress()).isEqualTo(address(host));
      }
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
