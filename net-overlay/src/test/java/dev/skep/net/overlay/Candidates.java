package dev.skep.net.overlay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.AssignedAddress;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.net.netlink.Libc;
import dev.skep.net.vrrp.AddressElection;
import dev.skep.net.vrrp.Keepalived;
import dev.skep.net.vrrp.VrrpException;
import dev.skep.net.vrrp.VrrpInstance;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.awaitility.core.ThrowingRunnable;

/**
 * Nodes with a real data plane and keepalived, and a client on their LAN. Each node has strict
 * reverse path filtering, and a runtime directory that is mounted with noexec and has a space in
 * its name. The first node is preferred for the first address, the second for the second, and so
 * on.
 */
final class Candidates implements AutoCloseable {
  /** Longer than the time after which a backup takes an address. */
  static final Duration ELECTION = Duration.ofSeconds(2);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final long MS_NOEXEC = 8;

  final Lan.Host client;

  /** The floating addresses. The first has the router ID 1. */
  final List<String> addresses = new CopyOnWriteArrayList<>();

  private final Lan lan;
  private final Path run;
  private final List<Node> nodes = new CopyOnWriteArrayList<>();

  Candidates(Path directory) throws Exception {
    lan = new Lan(directory);
    client = host(9);
    run = Files.createDirectory(directory.resolve("run dir"));
    Libc.mount("tmpfs", run.toString(), "tmpfs", MS_NOEXEC, "");
  }

  private Lan.Host host(int number) throws Exception {
    Lan.Host host = lan.host("host" + number, "10.99.0." + number);
    Lan.shell(
        host.namespace,
        """
        echo 1 > /proc/sys/net/ipv4/conf/all/rp_filter
        echo 0 > /proc/sys/net/ipv6/conf/all/disable_ipv6
        ip address add fd99::%s/64 dev eth0 nodad
        """
            .formatted(number));
    return host;
  }

  /** Adds a node, and configures the data plane of all nodes. */
  Node add() throws Exception {
    Node node = addWithoutTransport();
    connect();
    return node;
  }

  Node addWithoutTransport() throws Exception {
    Node node = new Node(nodes.size() + 1);
    nodes.add(node);
    node.host.dataPlane.watch(() -> {});
    var _ = node.timer.scheduleWithFixedDelay(node::tick, 0, 300, TimeUnit.MILLISECONDS);
    return node;
  }

  void connect() throws Exception {
    List<Id> ids = nodes.stream().map(node -> new Id(0, node.number)).toList();
    for (Node node : nodes) {
      node.assign(
          List.of(
              new AssignedAddress(
                  new Id(1, 1), "web", 1, 1, "", "", true, false, false, 0, ids, List.of())));
    }
  }

  static void eventually(ThrowingRunnable assertion) {
    await().pollInterval(POLL_INTERVAL).atMost(Duration.ofSeconds(30)).untilAsserted(assertion);
  }

  /** Checks that an assertion holds from now on for some time. */
  static void continually(Duration time, ThrowingRunnable assertion) {
    await()
        .pollInterval(POLL_INTERVAL)
        .failFast(assertion)
        .during(time)
        .atMost(time.plusSeconds(30))
        .until(() -> true);
  }

  void assertHolder(String address, Node holder) throws Exception {
    for (Node node : nodes) {
      assertThat(node.election.held().contains(addresses.indexOf(address) + 1))
          .as(() -> nodes.stream().map(Node::describe).toList().toString())
          .isEqualTo(node == holder);
      if (!address.isEmpty()) {
        assertThat(node.has(address)).as(node::describe).isEqualTo(node == holder);
      }
    }
  }

  void awaitHolder(String address, Node holder) {
    eventually(() -> assertHolder(address, holder));
  }

  /** Waits until all nodes take part in the election of the last address. */
  void awaitElection() {
    for (Node node : nodes) {
      eventually(() ->
          assertThat(node.describe())
              .contains("(address-" + addresses.size() + ") Entering BACKUP"));
    }
  }

  /** Waits until the client's neighbor cache points to a node, without sending any packet. */
  void awaitNeighbor(String address, Node node) {
    String macAddress = String.valueOf(Lan.link(node.host.namespace, "eth0").macAddress());
    eventually(() ->
        assertThat(Lan.shell(client.namespace, "ip neighbor show " + address))
            .contains(macAddress));
  }

  /** Returns whether an address responds to the client within a second. */
  boolean responds(String address) throws IOException {
    return client.namespace.call(() -> InetAddress.ofLiteral(address).isReachable(1000));
  }

  /** A candidate. A timer takes the place of skepd's agent. */
  final class Node implements AddressElection.Listener {
    final Lan.Host host;
    final Path directory;
    final AtomicInteger changes = new AtomicInteger();
    final AtomicInteger meetings = new AtomicInteger();
    volatile Keepalived election;
    volatile Readiness readiness = Readiness.READY;
    volatile boolean hasLeader = true;
    volatile String interfaceName = "eth0";
    volatile String failure = "";
    private final int number;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private boolean running = true;

    private Node(int number) throws Exception {
      this.number = number;
      host = host(number);
      directory = run.resolve(host.name);
      election = new Keepalived(host.namespace, directory, this);
    }

    private Ipv4 tunnelAddress() {
      return Member.TUNNEL_RANGE.first().plus(number);
    }

    void assign(List<AssignedAddress> assigned) throws Exception {
      List<Member> members = new ArrayList<>();
      for (Node node : nodes) {
        members.add(
            new Member(
                new Id(0, node.number),
                node.host.name,
                node.host.address.toString(),
                List.of(),
                0,
                node.tunnelAddress(),
                "",
                1500,
                node == this ? Member.State.SELF : Member.State.UP));
      }
      NodeNetworks networks =
          new NodeNetworks(1, Overlays.PORT, Overlays.ENCRYPTION_PORT, members, List.of());
      host.dataPlane
          .reconcile(networks.withFloatingAddresses(assigned))
          .toCompletableFuture()
          .get(60, TimeUnit.SECONDS);
    }

    private synchronized void tick() {
      if (!running) {
        return;
      }
      List<String> current = List.copyOf(addresses);
      List<Ipv4> peers = nodes.stream().filter(it -> it != this).map(Node::tunnelAddress).toList();
      try {
        election.apply(
            IntStream.rangeClosed(1, current.size())
                .mapToObj(id ->
                    new VrrpInstance(
                        id,
                        current.get(id - 1),
                        interfaceName,
                        readiness,
                        hasLeader,
                        Math.floorMod(number - id, nodes.size()),
                        peers))
                .toList());
        failure = "";
      } catch (VrrpException e) {
        failure = String.valueOf(e.getMessage());
      }
    }

    synchronized void stopDaemon() {
      running = false;
      election.close();
    }

    synchronized void startDaemon() {
      election = new Keepalived(host.namespace, directory, this);
      running = true;
    }

    String shell(String command) throws Exception {
      return Lan.shell(host.namespace, command);
    }

    /** Runs {@code ip link set} for the node's port on the switch. */
    void setPort(String settings) throws Exception {
      Lan.shell(lan.switchNamespace, "ip link set veth-" + host.name + " " + settings);
    }

    /** Returns the IDs of keepalived's two processes, separated by a space. */
    String pids() throws IOException {
      return read("vrrp.pid") + " " + read("keepalived.pid");
    }

    String read(String file) throws IOException {
      return Files.readString(directory.resolve(file)).strip();
    }

    boolean has(String address) throws Exception {
      return !shell("ip address show dev eth0 to " + address).isBlank();
    }

    private String describe() {
      try {
        return host.name + " " + failure + "\n" + read("keepalived.log") + "\n";
      } catch (IOException e) {
        return host.name + " has no log " + failure;
      }
    }

    @Override
    public void holdersChanged() {
      changes.incrementAndGet();
    }

    @Override
    public void metOtherHolder(int routerId) {
      meetings.incrementAndGet();
    }
  }

  @Override
  public void close() throws IOException {
    try (lan) {
      for (Node node : nodes) {
        node.stopDaemon();
        node.timer.execute(() -> node.election.apply(List.of()));
      }
      nodes.forEach(node -> node.timer.close());
      Libc.unmountIfMounted(run.toString());
    }
  }
}
