package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.testbed.Engines;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.image.Image;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessSpec;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests networks on hosts whose owners interfere with them. The first host runs the installed
 * engine, the second runs the newest engine, and the third runs ufw with only the documented ports
 * open. The last test starts firewalld on the first two. The tests run in order.
 */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class HostileNetworkIT {
  private static final Duration SABOTAGE_DURATION = Duration.ofMinutes(2);
  private static final int CONNECT_TIMEOUT_MILLIS = 200;
  private static final int RESPONSE_TIMEOUT_MILLIS = 10_000;
  private static final ExampleImages ETCD =
      new ExampleImages(
          "etcd",
          List.of("etcd-server", "etcd-client"),
          List.of(),
          Map.of("ETCD_IMAGE", Image.of("skep/etcd:1", "etcd")));

  private static final String STACK =
      """
      services:
        server:
          image: ${IMAGE}
          ports: ["8080:80"]
          networks: [front, secret]
          deploy: {placement: {constraints: [node.hostname == node-3]}}
        client:
          image: ${IMAGE}
          networks: [front, secret]
          deploy: {mode: global}
        neighbor:
          image: ${IMAGE}
          networks: [other]
          deploy: {mode: global}
      networks:
        front:
        other:
        secret: {driver_opts: {encrypted: ""}}
      """;

  static {
    // A daemon that has started without WireGuard needs some time to notice its installation.
    Prerequisites.ensureForNetworks();
  }

  @RegisterExtension
  static final RealClusterExtension CLUSTER = RealClusterExtension.of(3, Engines.MIXED);

  @TempDir static Path files;

  private static RealCluster cluster() {
    return CLUSTER.get();
  }

  private static Host firewalled() {
    return cluster().host(3);
  }

  private static String shell(Host host, String command) {
    return host.exec("sh", "-ec", command).orThrow().stdout();
  }

  private static void apply(String name, String stack, Map<String, String> variables)
      throws IOException {
    Path file = Files.writeString(files.resolve(name + ".yml"), stack);
    skep(cluster().host(1), variables, "apply", "-f", file.toString(), "--stack", name, "--wait")
        .orThrow();
  }

  @BeforeAll
  static void deploy() throws IOException {
    cluster().setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    RealCluster.enableUfw(firewalled());
    apply("app", STACK, Map.of("IMAGE", cluster().image("skep/web:1")));
  }

  private static String inspect(Host host, String service, String format) {
    return host.docker("inspect", "-f", format, containers(host, service).getFirst())
        .orThrow()
        .text();
  }

  private static String address(Host host, String service, String network) {
    return inspect(
        host, service, "{{(index .NetworkSettings.Networks \"%s\").IPAddress}}".formatted(network));
  }

  private static NetworkNamespace namespace(Host host, String service) {
    // The container's PID is valid only in the host's PID namespace, so use the daemon's view.
    Path hostRoot = Path.of("/proc", String.valueOf(cluster().daemon(host).pid()), "root");
    String pid = inspect(host, service, "{{.State.Pid}}");
    return new NetworkNamespace(hostRoot.resolve("proc", pid, "ns", "net"));
  }

  private static String vni(Host host, String network) {
    String format = "{{index .Options \"com.docker.network.bridge.name\"}}";
    return host.docker("network", "inspect", "-f", format, network)
        .orThrow()
        .text()
        .substring("skep".length());
  }

  private static boolean connects(NetworkNamespace from, String address, int port) {
    return from.call(() -> {
      try (Socket socket = new Socket()) {
        socket.connect(new InetSocketAddress(address, port), CONNECT_TIMEOUT_MILLIS);
        return true;
      } catch (IOException e) {
        return false;
      }
    });
  }

  /**
   * Sends one request and waits for the response. Unlike {@link #connects}, a loop of these calls
   * cannot overflow the server's listen queue, which would drop connection attempts.
   */
  private static boolean responds(Host host, int port) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(host.address(), port), CONNECT_TIMEOUT_MILLIS);
      socket.setSoTimeout(RESPONSE_TIMEOUT_MILLIS);
      socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      return socket.getInputStream().readAllBytes().length > 0;
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean fetches(Host host, String name) {
    return host.docker(
            "exec",
            containers(host, "app_client").getFirst(),
            "timeout",
            "2",
            "wget",
            "-qO-",
            "http://" + name)
        .succeeded();
  }

  @Test
  @Order(1)
  void worksBehindUfwAlsoAfterAReload() {
    for (String command : List.of("true", "ufw reload", "ufw disable; ufw --force enable")) {
      shell(firewalled(), command);
      cluster().await("names to resolve after " + command, () -> fetches(firewalled(), "client"));
      cluster()
          .await(
              "the published port after " + command,
              () -> connects(NetworkNamespace.CURRENT, firewalled().address(), 8080));
    }
    cluster()
        .await(
            "the network check to pass",
            () -> skep(cluster().host(1), "network", "check").succeeded());
  }

  @Test
  @Order(2)
  void ownersRuleClosesAPublishedPort() {
    String rule = " DOCKER-USER -p tcp -m conntrack --ctorigdstport 8080 -j DROP";
    shell(firewalled(), "iptables -F DOCKER-USER; iptables -A" + rule);

    assertThat(connects(NetworkNamespace.CURRENT, firewalled().address(), 8080)).isFalse();
    shell(firewalled(), "iptables -D" + rule);
  }

  @Test
  @Order(3)
  void etcdMembersFindEachOtherBeforeTheyAreHealthy() throws IOException {
    String stack =
        """
        services:
          member:
            image: ${ETCD_IMAGE}
            hostname: "etcd-{{.Task.Slot}}"
            environment:
              ETCD_NAME: "etcd-{{.Task.Slot}}"
              ETCD_INITIAL_ADVERTISE_PEER_URLS: "http://etcd-{{.Task.Slot}}:2380"
              ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
              ETCD_INITIAL_CLUSTER: etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380,etcd-3=http://etcd-3:2380
            healthcheck: {test: [CMD, etcdctl, endpoint, health], interval: 2s, start_period: 90s}
            deploy: {replicas: 3}
        """;

    apply("etcd", stack, ETCD.publish(cluster().bed(), Repository.PACKAGES));

    assertThat(skep(cluster().host(1), "service", "ls").stdout())
        .containsPattern("etcd_member.*3/3");
    skep(cluster().host(1), "stack", "rm", "etcd").orThrow();
  }

  @Test
  @Order(4)
  void pruneInterruptsNoConnectionAttempt() throws InterruptedException {
    for (Host host : List.of(cluster().host(1), cluster().host(2))) {
      String before =
          host.docker("network", "inspect", "-f", "{{.Id}}", "ingress").orThrow().text();
      String printBridgeIndex = "ip -o link show skep" + vni(host, "ingress") + " | cut -d: -f1";
      String bridgeIndex = shell(host, printBridgeIndex);
      Thread prune =
          Thread.ofVirtual().start(() -> host.docker("network", "prune", "-f").orThrow());
      AtomicInteger failures = new AtomicInteger();
      while (prune.isAlive()) {
        failures.addAndGet(responds(host, 8080) ? 0 : 1);
      }
      prune.join();

      assertThat(failures).hasValue(0);
      cluster()
          .await(
              "ingress to be created again",
              () -> {
                ExecResult now = host.docker("network", "inspect", "-f", "{{.Id}}", "ingress");
                return now.succeeded() && !now.text().equals(before);
              });
      // A TCP retransmission can hide a bridge that was deleted and quickly repaired.
      assertThat(shell(host, printBridgeIndex)).isNotBlank().isEqualTo(bridgeIndex);
    }
  }

  /** One host and the checks that show whether its traffic and isolation are intact. */
  private record Victim(
      Host host, List<String> commands, BooleanSupplier isIntact, Runnable sendEncrypted) {
    static Victim of(Host host) {
      NetworkNamespace client = namespace(host, "app_client");
      String clear = address(firewalled(), "app_server", "app_front");
      String encrypted = address(firewalled(), "app_server", "app_secret");
      String neighbor = address(host, "app_neighbor", "app_other");
      String networks = host.runDirectory().resolve("networks").toString();
      List<String> commands =
          new ArrayList<>(
              List.of(
                  "iptables -F",
                  "nft flush ruleset",
                  "ip route flush dev skep-in" + vni(host, "ingress"),
                  "nsenter --net=%s/%s nft flush ruleset".formatted(networks, vni(host, "ingress")),
                  "nsenter --net=%s/wireguard sh -c 'ip link del $(ip -o link | grep -o \"skep-wg[0-9a-f]*\")'"
                      .formatted(networks),
                  "docker -H unix://%s network prune -f || true".formatted(host.dockerSocket())));
      for (String network : List.of("ingress", "app_front", "app_secret")) {
        Stream.of("skep", "skep-vx", "skep-lb")
            .forEach(prefix -> commands.add("ip link del " + prefix + vni(host, network)));
      }
      return new Victim(
          host,
          commands,
          () ->
              connects(NetworkNamespace.CURRENT, host.address(), 8080)
                  && connects(client, clear, 80)
                  && connects(client, encrypted, 80)
                  && !connects(client, neighbor, 80),
          () -> connects(client, encrypted, 80));
    }
  }

  /** Counts the unencrypted VXLAN frames of a network that arrive at the third host. */
  private static void startCapture(String network) {
    shell(
        firewalled(),
        """
        nft 'add table netdev %1$s
             add chain netdev %1$s in { type filter hook ingress device eth0 priority 0; }
             add rule netdev %1$s in udp dport 4789 @th,96,24 %2$s counter'
        """
            .formatted(network, vni(firewalled(), network)));
  }

  @Test
  @Order(5)
  void trafficAndIsolationReturnAfterRandomSabotageWithoutClearText() {
    startCapture("app_front");
    startCapture("app_secret");
    List<Victim> victims = List.of(Victim.of(cluster().host(1)), Victim.of(cluster().host(2)));

    try (ScheduledExecutorService load = Executors.newScheduledThreadPool(victims.size())) {
      for (Victim victim : victims) {
        var _ = load.scheduleWithFixedDelay(victim.sendEncrypted(), 0, 10, TimeUnit.MILLISECONDS);
      }
      sabotage(victims)
          .forEach((command, millis) ->
              System.out.printf("slowest recovery: %5d ms  %s%n", millis, command));
    }

    assertThat(shell(firewalled(), "nft list table netdev app_front")).doesNotContain("packets 0 ");
    assertThat(shell(firewalled(), "nft list table netdev app_secret")).contains("packets 0 ");
    cluster()
        .await(
            "both nodes to report the engine's rules",
            () -> countNodes(cluster().host(1), "firewall rules were deleted") == 2);
  }

  /** Runs random commands, and returns the slowest recovery from each in milliseconds. */
  private static Map<String, Long> sabotage(List<Victim> victims) {
    Random random = new Random(1);
    Map<String, Long> slowest = new TreeMap<>();
    for (long start = System.nanoTime();
        System.nanoTime() - start < SABOTAGE_DURATION.toNanos(); ) {
      Victim victim = victims.get(random.nextInt(victims.size()));
      String command = victim.commands().get(random.nextInt(victim.commands().size()));
      victim.host().exec("sh", "-c", command);
      long broken = System.nanoTime();
      cluster().await(victim.host().name() + " to recover from: " + command, victim.isIntact());
      // The last check waits for a connection that must fail.
      slowest.merge(
          command.replaceAll("/\\S*/", ""),
          (System.nanoTime() - broken) / 1_000_000 - CONNECT_TIMEOUT_MILLIS,
          Math::max);
    }
    return slowest;
  }

  @Test
  @Order(6)
  void dnsQueryDuringARestartIsAnswered() throws IOException {
    Host host = firewalled();
    String gateway = inspect(host, "app_client", "{{.NetworkSettings.Networks.app_front.Gateway}}");
    // A query for the address of "server", with the ID 1.
    byte[] query = HexFormat.of().parseHex("000101000001000000000000067365727665720000010001");
    try (DatagramSocket socket = namespace(host, "app_client").call(() -> new DatagramSocket())) {
      cluster().daemon(host).terminate();
      cluster().daemon(host).waitFor(RealCluster.TIMEOUT);

      socket.send(new DatagramPacket(query, query.length, InetAddress.ofLiteral(gateway), 53));
      cluster().startDaemon(host);

      DatagramPacket response = new DatagramPacket(new byte[512], 512);
      socket.setSoTimeout((int) RealCluster.TIMEOUT.toMillis());
      socket.receive(response);
      assertThat(response.getData()[7]).as("number of answers").isEqualTo((byte) 1);
    }
  }

  /** Starts firewalld with only the documented ports open, and lets the engine detect it. */
  private static void startFirewalld(Host host, Path unpacked) {
    shell(
        host,
        """
        mount -t overlay overlay -o lowerdir=%1$s/usr:/usr /usr; cp -a %1$s/etc/. /etc
        mkdir -p /run/dbus; dbus-daemon --system --fork
        firewall-offline-cmd --add-port=2377/tcp --add-port=7946/tcp --add-port=7946/udp --add-port=4789/udp
        """
            .formatted(unpacked));
    host.start(ProcessSpec.of("firewalld", "firewalld", "--nofork", "--log-target=console"));
    cluster().await("firewalld to start", () -> host.exec("firewall-cmd", "--state").succeeded());
    host.restartEngine();
  }

  @Test
  @Order(7)
  void worksBehindFirewalldAlsoAfterAReload() {
    Path unpacked = files.resolve("firewalld");
    Prerequisites.unpackFirewalld(unpacked);
    for (Host host : List.of(cluster().host(1), cluster().host(2))) {
      startFirewalld(host, unpacked);
      for (String command : List.of("--state", "--reload", "--complete-reload")) {
        host.exec("firewall-cmd", command).orThrow();
        cluster()
            .await(
                host.name() + " to work after firewall-cmd " + command,
                () ->
                    !containers(host, "app_client").isEmpty()
                        && !containers(host, "app_neighbor").isEmpty()
                        && fetches(host, "server.app_front")
                        && fetches(host, "server.app_secret")
                        && fetches(host, firewalled().address() + ":8080")
                        && Victim.of(host).isIntact().getAsBoolean());
      }
    }
    cluster()
        .await(
            "the network check to pass",
            () -> skep(cluster().host(1), "network", "check").succeeded());
  }
}
