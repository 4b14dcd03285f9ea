package dev.skep.net.probe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.Id;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.api.wire.rest.NetworkProbeView.Failure;
import dev.skep.net.DataPlane;
import dev.skep.net.TunnelPath;
import dev.skep.net.netlink.NamespaceDirectory;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.testbed.process.Prerequisites;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Probes through a veth pair between two network namespaces, which simulates a tunnel. */
class IcmpProberIT {
  private static final Member PEER =
      new Member(
          new Id(1, 2),
          "far",
          "172.31.0.2",
          List.of(),
          0,
          Ipv4.parse("240.0.0.2"),
          "",
          1500,
          Member.State.UP);
  private static final NodeNetworks NETWORKS =
      new NodeNetworks(1, 4789, 7946, List.of(PEER), List.of());

  @TempDir Path directory;
  private NamespaceDirectory namespaces;
  private NetworkNamespace far;
  private TunnelPath tunnel;

  private static final class NoDataPlane implements DataPlane {
    @Override
    public CompletionStage<Drift> reconcile(NodeNetworks desired) {
      return CompletableFuture.completedStage(new Drift(0, 0, 0));
    }

    @Override
    public void close() {}
  }

  @BeforeAll
  static void requireRoot() {
    Prerequisites.requireRoot("a network namespace");
  }

  @BeforeEach
  void connect() throws Exception {
    namespaces = new NamespaceDirectory(directory.resolve("ns"));
    NetworkNamespace near = namespaces.create("near");
    far = namespaces.create("far");
    run(near, "ip link add eth0 up mtu 1450 type veth peer name eth0 mtu 1450 netns " + far.path());
    run(near, "ip address add 240.0.0.1/8 dev eth0");
    run(far, "ip address add 240.0.0.2/8 dev eth0 && ip link set eth0 up");
    tunnel = new TunnelPath(near, false, 4789, 1450, 50);
  }

  @AfterEach
  void removeNamespaces() {
    namespaces.names().forEach(namespaces::remove);
  }

  private static void run(NetworkNamespace namespace, String command) throws Exception {
    Process process = namespace.call(() -> new ProcessBuilder("sh", "-c", command).start());
    assertThat(process.waitFor()).as(command).isZero();
  }

  private void drop(String match) throws Exception {
    run(
        far,
        "nft 'add table ip t; add chain ip t c { type filter hook input priority 0; }; add rule ip t c "
            + match
            + " drop'");
  }

  private PeerProbingDataPlane dataPlane(Duration timeout) {
    return new PeerProbingDataPlane(
        new NoDataPlane(), () -> List.of(tunnel), new IcmpProber(timeout));
  }

  private List<Failure> check() {
    PeerProbingDataPlane probing = dataPlane(Duration.ofMillis(30));
    probing.reconcile(NETWORKS);
    return probing.check().toCompletableFuture().join().tunnels().getFirst().failures();
  }

  private static Failure failure(int mtu) {
    return new Failure(PEER.id().toString(), mtu);
  }

  @Test
  void distinguishesWorkingNarrowAndBlockedPaths() throws Exception {
    await().atMost(Duration.ofMinutes(1)).pollDelay(Duration.ZERO).until(() -> check().isEmpty());
    drop("ip length > 1350");
    assertThat(check()).containsExactly(failure(1400));
    run(tunnel.namespace(), "ip link set eth0 mtu 1230");
    assertThat(check()).as("probes are not fragmented").containsExactly(failure(1280));
    drop("ip protocol icmp");
    assertThat(check()).containsExactly(failure(0));
  }

  @Test
  void readsPendingRepliesAfterTimeoutHasPassed() {
    PeerPath path = new PeerPath(tunnel, PEER, PathState.HEALTHY);
    IcmpProber prober = new IcmpProber(Duration.ofNanos(1));
    await()
        .atMost(Duration.ofMinutes(1))
        .pollDelay(Duration.ZERO)
        .untilAsserted(() -> assertThat(prober.probe(List.of(path))).containsEntry(path, 1450));
  }

  @Test
  void followsNamespaceThatIsCreatedAgain() throws Exception {
    List<PeerPath> paths = PeerPath.all(List.of(tunnel), List.of(PEER));
    IcmpProber prober = new IcmpProber(Duration.ofMillis(30));
    drop("ip protocol icmp");
    assertThat(prober.probe(paths).values()).containsExactly(0);

    removeNamespaces();
    assertThat(prober.probe(paths)).isEmpty();

    connect();
    await()
        .atMost(Duration.ofMinutes(1))
        .pollDelay(Duration.ZERO)
        .until(() -> prober.probe(paths).containsValue(1450));
  }

  @Test
  void loopStartsWithFirstPeerAndStopsWhenInterrupted() throws Exception {
    PeerProbingDataPlane probing = dataPlane(Duration.ofMillis(500));
    Thread loop = Thread.ofVirtual().start(probing::probeUntilInterrupted);
    await().atMost(Duration.ofMinutes(1)).until(() -> loop.getState() == Thread.State.WAITING);

    probing.reconcile(NETWORKS);
    await().atMost(Duration.ofMinutes(1)).until(() -> !probing.status().tunnels().isEmpty());

    loop.interrupt();
    assertThat(loop.join(Duration.ofSeconds(30))).isTrue();
  }
}
