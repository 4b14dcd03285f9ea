package dev.skep.net.dns;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.NamespaceDirectory;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.nftables.Nftables;
import dev.skep.net.sockets.ListeningSockets;
import dev.skep.testbed.process.Prerequisites;
import io.netty.handler.codec.dns.DnsRecordType;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Tests that requests survive a restart of the process that serves DNS and published ports. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RestartIT {
  private static final int TIMEOUT_MILLIS = 60_000;
  private static final int TASK_PORT = 8080;
  private static final InetSocketAddress PUBLISHED =
      new InetSocketAddress(InetAddress.ofLiteral("::1"), DnsEndpoint.PORT);
  private static final byte[] QUERY = RawDnsClient.query("db", DnsRecordType.A);
  private static final String ANSWER = "NoError " + RestartMain.VIRTUAL_IP;

  @TempDir Path directory;
  private NamespaceDirectory namespaces;
  private NetworkNamespace node;
  private final List<AutoCloseable> resources = new ArrayList<>();

  /** One check for each request that awaits its response. */
  private final List<Executable> responses = new ArrayList<>();

  @BeforeEach
  void createNode() throws IOException {
    Prerequisites.requireRoot("a network namespace");
    namespaces = new NamespaceDirectory(directory.resolve("ns"));
    node = namespaces.create("node");
    resources.add(() -> namespaces.remove("node"));
    resources.add(new ListeningSockets(directory.resolve("dns"))::commit);
    resources.add(new ListeningSockets(directory.resolve("ports"))::commit);
    try (NetlinkSocket kernel = NetlinkSocket.open(node, Family.ROUTE)) {
      kernel.run(Links.setUp(kernel.query(Links.list()).getFirst()));
    }
    String rules =
        """
        table ip t {
          chain out {
            type nat hook output priority -100;
            ip daddr 127.0.0.1 meta l4proto { tcp, udp } th dport %d dnat to 127.0.0.1:%d
          }
        }
        """
            .formatted(DnsEndpoint.PORT, TASK_PORT);
    var _ = node.call(() -> new Nftables().run(rules));
    startEchoTask();
  }

  @AfterEach
  void removeNode() throws Exception {
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
  }

  private <T extends AutoCloseable> T open(NetworkNamespace.Action<T, IOException> action)
      throws IOException {
    T resource = node.call(action);
    resources.add(resource);
    return resource;
  }

  private void startEchoTask() throws IOException {
    ServerSocket tcp = open(() -> new ServerSocket(TASK_PORT, 1000));
    DatagramSocket udp = open(() -> new DatagramSocket(TASK_PORT));
    repeatUntilClosed(() -> {
      try (Socket client = tcp.accept()) {
        client.getInputStream().transferTo(client.getOutputStream());
      }
    });
    repeatUntilClosed(() -> {
      DatagramPacket packet = new DatagramPacket(new byte[512], 512);
      udp.receive(packet);
      udp.send(packet);
    });
  }

  private static void repeatUntilClosed(Executable action) {
    Thread.startVirtualThread(() -> {
      try {
        while (true) {
          action.execute();
        }
      } catch (Throwable closed) {
        // The test has ended.
      }
    });
  }

  private Process start() throws IOException {
    ProcessBuilder command =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "--enable-native-access=ALL-UNNAMED",
            "-cp",
            System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
            RestartMain.class.getName(),
            directory.toString());
    Process process = node.call(command.redirectErrorStream(true)::start);
    resources.add(() -> process.destroyForcibly().waitFor());
    return process;
  }

  private static void reconcile(Process process) throws IOException {
    process.getOutputStream().write('r');
    process.getOutputStream().flush();
    assertThat(
            process
                .inputReader(StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.startsWith("conflict"))
                .findFirst())
        .contains("conflict: false");
  }

  private void sendDatagram(InetSocketAddress server, Consumer<byte[]> check) throws IOException {
    DatagramSocket socket = open(DatagramSocket::new);
    socket.setSoTimeout(TIMEOUT_MILLIS);
    socket.connect(server);
    socket.send(new DatagramPacket(QUERY, QUERY.length));
    responses.add(() -> {
      DatagramPacket response = new DatagramPacket(new byte[512], 512);
      socket.receive(response);
      check.accept(Arrays.copyOf(response.getData(), response.getLength()));
    });
  }

  private Socket connect(InetSocketAddress server) throws IOException {
    Socket socket = open(() -> new Socket(server.getAddress(), server.getPort()));
    socket.setSoTimeout(TIMEOUT_MILLIS);
    return socket;
  }

  private static void assertAnswer(byte[] response) {
    assertThat(RawDnsClient.format(response)).isEqualTo(ANSWER);
  }

  /** Sends a DNS query over UDP, and an IPv6 request to each published port. */
  private void sendRequests() throws IOException {
    sendDatagram(RestartMain.DNS, RestartIT::assertAnswer);
    sendDatagram(PUBLISHED, response -> assertThat(response).isEqualTo(QUERY));
    Socket socket = connect(PUBLISHED);
    socket.getOutputStream().write(QUERY);
    socket.shutdownOutput();
    responses.add(() -> assertThat(socket.getInputStream().readAllBytes()).isEqualTo(QUERY));
  }

  /** Sends more requests than fit into the default TCP backlog and UDP receive buffer. */
  private void sendBurst() throws IOException {
    for (int i = 0; i < 60; i++) {
      sendRequests();
    }
    for (int i = 0; i < 300; i++) {
      sendDatagram(RestartMain.DNS, RestartIT::assertAnswer);
    }
    Socket socket = connect(RestartMain.DNS);
    DataOutputStream out = new DataOutputStream(socket.getOutputStream());
    out.writeShort(QUERY.length);
    out.write(QUERY);
    responses.add(() -> {
      try (DataInputStream in = new DataInputStream(socket.getInputStream())) {
        assertAnswer(in.readNBytes(in.readUnsignedShort()));
      }
    });
  }

  private void awaitResponses() throws Throwable {
    for (Executable response : responses) {
      response.execute();
    }
    responses.clear();
  }

  @Test
  void answersAllRequestsThatArriveDuringRestarts() throws Throwable {
    Process first = start();
    reconcile(first);
    sendRequests();
    awaitResponses();

    // Unlike Process.destroy, this leaves the standard input open.
    first.toHandle().destroy();
    for (int i = 0; i < 50 && !first.waitFor(2, TimeUnit.MILLISECONDS); i++) {
      sendRequests();
    }
    first.waitFor();
    sendBurst();
    Process second = start();
    awaitResponses();

    // This process is killed before its first reconciliation.
    second.toHandle().destroyForcibly();
    second.waitFor();
    sendBurst();
    Process third = start();
    awaitResponses();
    reconcile(third);

    third.getOutputStream().close();
    assertThat(third.waitFor()).isZero();
    assertThat(open(() -> new ServerSocket(DnsEndpoint.PORT)).isBound()).isTrue();
    assertThat(open(() -> new DatagramSocket(DnsEndpoint.PORT)).isBound()).isTrue();
  }
}
