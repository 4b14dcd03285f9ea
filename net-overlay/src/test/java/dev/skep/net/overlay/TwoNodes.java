package dev.skep.net.overlay;

import static org.awaitility.Awaitility.await;

import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.overlay.Lan.Host;
import dev.skep.net.overlay.Lan.Task;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Two nodes and an outsider on a LAN, with the managers' part of the network state. The nodes
 * repair external changes on their own.
 *
 * <p>Each network has one task on each node, and each task is a separate service. The tasks on the
 * ingress network publish port 80, on 8081 for the first node's task and on 8082 for the second's.
 */
final class TwoNodes implements AutoCloseable {
  static final int RAFT_PORT = 7946;
  static final Duration TIMEOUT = Duration.ofSeconds(20);

  /** Time after which a packet counts as dropped. A delivered packet takes under a millisecond. */
  private static final Duration DROP_TIMEOUT = Duration.ofMillis(200);

  final Lan lan;
  final Host one;
  final Host two;
  final Host outsider;
  private final Map<String, Integer> vnis = new LinkedHashMap<>();
  private final Map<String, Task> tasks = new HashMap<>();
  private UnaryOperator<Overlay> customizer = UnaryOperator.identity();

  TwoNodes(Path directory, String... networks) throws IOException {
    lan = new Lan(directory);
    one = lan.host("one", "10.99.0.1");
    two = lan.host("two", "10.99.0.2");
    outsider = lan.host("outsider", "10.99.0.9");
    for (String network : networks) {
      vnis.put(network, 4096 + vnis.size());
      for (Host host : List.of(one, two)) {
        host.createBridge(vni(network), address(network, 1), 1450);
        tasks.put(
            network + number(host),
            host.start(network + number(host), vni(network), address(network, 10 + number(host))));
      }
    }
    List.of(one, two).forEach(host -> host.dataPlane.watch(() -> {}));
  }

  int vni(String network) {
    return Objects.requireNonNull(vnis.get(network));
  }

  /** Returns an address of a network: 1 is the gateway, and 21 and 22 are the virtual IPs. */
  Ipv4 address(String network, int number) {
    return Ipv4.parse("10.0." + (vni(network) - 4096) + "." + number);
  }

  /** Returns a task by its network's name and its node's number, for example {@code front1}. */
  Task task(String name) {
    return Objects.requireNonNull(tasks.get(name));
  }

  private int number(Host host) {
    return host == one ? 1 : 2;
  }

  /** Changes every network from now on, and applies the result. */
  void apply(UnaryOperator<Overlay> change) throws Exception {
    customizer = change;
    apply();
  }

  /** Applies the networks until the nodes know each other's MTU and key. */
  void apply() throws Exception {
    List<Member> before;
    do {
      before = members(one);
      for (Host host : List.of(one, two)) {
        host.dataPlane.reconcile(networks(host)).toCompletableFuture().get(60, TimeUnit.SECONDS);
      }
    } while (!before.equals(members(one)));
  }

  NodeNetworks networks(Host host) {
    return new NodeNetworks(
        1,
        Overlays.PORT,
        Overlays.ENCRYPTION_PORT,
        members(host),
        vnis.keySet().stream().map(name -> customizer.apply(overlay(name, host))).toList());
  }

  private List<Member> members(Host receiver) {
    return Stream.of(one, two)
        .map(host ->
            new Member(
                new Id(0, number(host)),
                host.name,
                host.address.toString(),
                List.of(),
                RAFT_PORT,
                Member.TUNNEL_RANGE.first().plus(number(host)),
                host.dataPlane.status().publicKey(),
                host.dataPlane.status().mtu(),
                host == receiver ? Member.State.SELF : Member.State.UP))
        .toList();
  }

  private Overlay overlay(String name, Host host) {
    Host other = host == one ? two : one;
    return new Overlay(
        new Id(0, vni(name)),
        name,
        vni(name),
        List.of(Network.Subnet.of(Cidr.containing(address(name, 0), 24))),
        address(name, 2 + number(host)),
        name.equals("vault"),
        null,
        0,
        List.of(
            new Endpoint(address(name, 2 + number(other)), other.address.toString(), true),
            new Endpoint(address(name, 10 + number(other)), other.address.toString())),
        List.of(service(name, 1), service(name, 2)),
        false,
        List.of());
  }

  private Service service(String network, int number) {
    List<IngressPort> ports =
        network.equals(Network.INGRESS)
            ? List.of(
                new IngressPort(Protocol.TCP, 8080 + number, Lan.PORT),
                new IngressPort(Protocol.UDP, 8080 + number, Lan.PORT))
            : List.of();
    return new Service(
        new Id(vni(network), number),
        network + number,
        List.of(),
        address(network, 20 + number),
        ports,
        List.of(Overlays.serving(address(network, 10 + number))));
  }

  static boolean reaches(NetworkNamespace from, Object address, int port) {
    return Lan.connects(from, address, port, DROP_TIMEOUT);
  }

  /** Waits until a connection succeeds. */
  static void awaitReachable(NetworkNamespace from, Object address, int port) {
    await(address + ":" + port)
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .until(() -> reaches(from, address, port));
  }

  /** Waits until no connection succeeds any longer. */
  static void awaitUnreachable(NetworkNamespace from, Object address, int port) {
    await(address + ":" + port)
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .until(() -> !reaches(from, address, port));
  }

  /** Starts counting the matching packets that arrive at a namespace's devices. */
  static void startCounting(NetworkNamespace namespace, String match) throws Exception {
    Lan.shell(
        namespace,
        "nft 'add table netdev capture; flush table netdev capture; add chain netdev capture in { type filter hook ingress device eth0 priority 0; };"
            + " add rule netdev capture in "
            + match
            + " counter'");
  }

  /** Returns the number of packets since {@link #startCounting}. */
  static int count(NetworkNamespace namespace) throws Exception {
    return Integer.parseInt(
        Lan.shell(namespace, "nft list table netdev capture")
            .replaceAll("(?s).*packets (\\d+).*", "$1"));
  }

  @Override
  public void close() throws IOException {
    lan.close();
  }
}
