package dev.skep.net.overlay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.nio.sctp.MessageInfo;
import com.sun.nio.sctp.SctpChannel;
import com.sun.nio.sctp.SctpServerChannel;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.net.DataPlane.Drift;
import dev.skep.net.ServiceConnectionCount;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.overlay.Lan.EchoConnection;
import dev.skep.net.overlay.Lan.Host;
import dev.skep.net.overlay.Lan.Task;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests IPVS-specific behavior on one host with two tasks. */
@Timeout(120)
class IpvsIT {
  private static final int VNI = 4097;
  private static final int SCTP = 9000;
  private static final Ipv4 BALANCER = Ipv4.parse("10.0.0.5");
  private static final Ipv4 VIRTUAL = Ipv4.parse("10.0.0.2");
  private static final List<IngressPort> PORTS =
      List.of(
          new IngressPort(Protocol.TCP, 8080, Lan.PORT),
          new IngressPort(Protocol.SCTP, SCTP, Lan.PORT));

  @TempDir Path directory;
  private Lan lan;
  private Host host;
  private Task a;
  private Task b;
  private Task client;

  @BeforeAll
  static void requireIpvs() {
    Prerequisites.requireRoot("a network namespace");
    assumeTrue(
        NetworkSupport.loadBalancerMode() == LoadBalancerMode.IPVS,
        "this kernel does not support IPVS");
  }

  @BeforeEach
  void startTasks() throws IOException {
    lan = new Lan(directory);
    host = lan.host("one", "172.31.0.1");
    host.createBridge(VNI, Ipv4.parse("10.0.0.1"), 1450);
    a = host.start("a", VNI, Ipv4.parse("10.0.0.11"));
    b = host.start("b", VNI, Ipv4.parse("10.0.0.12"));
    client = host.start("client", VNI, Ipv4.parse("10.0.0.20"));
  }

  @AfterEach
  void stopAll() throws Exception {
    lan.close();
  }

  private static NodeNetworks networks(Task... tasks) {
    return Overlays.networks(
        Overlays.overlay(
            VNI,
            BALANCER,
            List.of(),
            List.of(
                Overlays.service(
                    VIRTUAL,
                    PORTS,
                    Stream.of(tasks).map(task -> Overlays.serving(task.address())).toList()))));
  }

  private static Drift reconcile(KernelDataPlane dataPlane, NodeNetworks desired) throws Exception {
    return dataPlane.reconcile(desired).toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  private String responses(int times) throws IOException {
    StringBuilder responses = new StringBuilder();
    for (int i = 0; i < times; i++) {
      responses.append(Lan.request(client.namespace(), VIRTUAL, Lan.PORT));
    }
    return responses.toString();
  }

  /** Runs a command in the load balancer's namespace and returns its output. */
  private String runInLoadBalancer(String command) throws Exception {
    Path namespace = directory.resolve("balancers-one").resolve(Integer.toString(VNI));
    Process process =
        new ProcessBuilder("nsenter", "--net=" + namespace, "sh", "-c", command)
            .redirectErrorStream(true)
            .start();
    String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as("%s: %s", command, printed).isZero();
    return printed;
  }

  @Test
  void repairsExternalIpvsadmChanges() throws Exception {
    NodeNetworks desired = networks(a, b);
    reconcile(host.dataPlane, desired);
    assertThat(runInLoadBalancer("ipvsadm -Ln"))
        .contains("FWM  167772162 rr", "FWM  608080 rr", "-> 10.0.0.11:80 ", "-> 10.0.0.12:0 ");
    Map<String, Integer> changes = new LinkedHashMap<>();
    changes.put("ipvsadm -d -f 167772162 -r 10.0.0.11", 1);
    changes.put("ipvsadm -e -f 167772162 -r 10.0.0.12 -m -w 0", 1);
    changes.put("ipvsadm -a -f 167772162 -r 10.0.0.99 -m", 1);
    changes.put("ipvsadm -E -f 608080 -s wrr -p 60", 1);
    changes.put("ipvsadm -A -f 7 -s rr", 1);
    changes.put("ipvsadm --set 10 10 10", 1);
    changes.put("ipvsadm -D -f 608080", 3);
    changes.put("ipvsadm -C", 9);

    for (Map.Entry<String, Integer> change : changes.entrySet()) {
      runInLoadBalancer(change.getKey());
      assertThat(reconcile(host.dataPlane, desired))
          .as(change.getKey())
          .isEqualTo(new Drift(0, 0, change.getValue()));
    }

    assertThat(reconcile(host.dataPlane, desired).isInSync()).isTrue();
    assertThat("ababa").contains(responses(4));
  }

  @Test
  void loadBalancerSwitchesBetweenNftablesAndIpvs() throws Exception {
    NodeNetworks desired = networks(a, b);
    try (KernelDataPlane nftables = host.newDataPlane(LoadBalancerMode.NFTABLES)) {
      reconcile(nftables, desired);
      assertThat(runInLoadBalancer("ipvsadm -Ln")).doesNotContain("FWM");
      try (EchoConnection old =
          EchoConnection.open(client.namespace(), VIRTUAL.toString(), Lan.PORT)) {
        reconcile(host.dataPlane, desired);

        assertThat(old.echo("still there?")).isEqualTo("still there?");
        assertThat("ababa").contains(responses(4));
        assertThat(runInLoadBalancer("ipvsadm -Ln")).contains("FWM");
        assertThat(reconcile(host.dataPlane, desired).isInSync()).isTrue();
        assertThat(host.dataPlane.connectionCounts())
            .as("one earlier connection plus four new ones")
            .containsExactly(new ServiceConnectionCount("web", "front", 5));
      }

      reconcile(nftables, desired);

      assertThat(runInLoadBalancer("ipvsadm -Ln")).doesNotContain("FWM");
      assertThat("ababa").contains(responses(4));
      assertThat(reconcile(nftables, desired).isInSync()).isTrue();
    }
  }

  @Test
  void sctpReachesTasksThroughVirtualIpAndPublishedPort() throws Exception {
    try (SctpServerChannel _ = serveSctp(a);
        SctpServerChannel _ = serveSctp(b)) {
      reconcile(host.dataPlane, networks(a, b));
      Host outside = lan.host("two", "172.31.0.2");

      assertThat("abab").contains(requestSctp(client.namespace(), VIRTUAL, Lan.PORT, 3));
      assertThat("abab").contains(requestSctp(outside.namespace, host.address, SCTP, 3));
    }
  }

  /** Starts an SCTP server that sends the task's name to every client. */
  private static SctpServerChannel serveSctp(Task task) throws IOException {
    SctpServerChannel server = task.namespace().call(SctpServerChannel::open);
    server.bind(new InetSocketAddress(Lan.PORT));
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          while (server.isOpen()) {
            try (SctpChannel caller = server.accept()) {
              ByteBuffer name = ByteBuffer.wrap(task.name().getBytes(StandardCharsets.US_ASCII));
              int ignored = caller.send(name, MessageInfo.createOutgoing(null, 0));
            } catch (IOException e) {
              return;
            }
          }
        });
    return server;
  }

  private static String requestSctp(NetworkNamespace from, Ipv4 address, int port, int times)
      throws IOException {
    StringBuilder responses = new StringBuilder();
    InetSocketAddress target = new InetSocketAddress(address.toString(), port);
    for (int i = 0; i < times; i++) {
      try (SctpChannel channel = from.call(SctpChannel::open)) {
        boolean ignored = channel.connect(target);
        ByteBuffer response = ByteBuffer.allocate(64);
        MessageInfo received = channel.receive(response, null, null);
        responses.append(
            new String(response.array(), 0, received.bytes(), StandardCharsets.US_ASCII));
      }
    }
    return responses.toString();
  }

  @Test
  void unreadyTaskKeepsItsConnectionsAndGetsNoNewOnes() throws Exception {
    reconcile(host.dataPlane, networks(a));
    try (EchoConnection old =
        EchoConnection.open(client.namespace(), VIRTUAL.toString(), Lan.PORT)) {
      List<Backend> backends =
          List.of(Overlays.task(a.address(), Backend.State.UNREADY), Overlays.serving(b.address()));
      reconcile(
          host.dataPlane,
          Overlays.networks(
              Overlays.overlay(
                  VNI, BALANCER, List.of(), List.of(Overlays.service(VIRTUAL, PORTS, backends)))));

      assertThat(responses(4)).isEqualTo("bbbb");
      assertThat(old.echo("still there?")).isEqualTo("still there?");
    }
    reconcile(host.dataPlane, networks(a, b));
    assertThat(responses(4)).contains("a", "b");
  }
}
