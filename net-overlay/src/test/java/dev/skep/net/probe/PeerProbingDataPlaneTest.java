package dev.skep.net.probe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.api.wire.rest.NetworkProbeView.Failure;
import dev.skep.api.wire.rest.NetworkProbeView.Tunnel;
import dev.skep.net.DataPlane;
import dev.skep.net.DataPlane.Drift;
import dev.skep.net.TunnelPath;
import dev.skep.net.netlink.NetworkNamespace;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A service has one task on node-2 and one on node-3, on a plain and on an encrypted network. */
class PeerProbingDataPlaneTest {
  private static final TunnelPath VXLAN =
      new TunnelPath(NetworkNamespace.CURRENT, false, 4789, 1450, 50);
  private static final TunnelPath WIREGUARD =
      new TunnelPath(NetworkNamespace.CURRENT, true, 7946, 1390, 110);

  private final FakeDataPlane kernel = new FakeDataPlane();

  /** The MTU between the hosts on the paths that are broken. It is 0 if nothing passes. */
  private final Map<PeerPath.Key, Integer> limits = new HashMap<>();

  private final List<PeerPath> probed = new ArrayList<>();
  private final PeerProbingDataPlane probing =
      new PeerProbingDataPlane(kernel, () -> List.of(VXLAN, WIREGUARD), this::reply);
  private boolean tunnelsExist = true;

  PeerProbingDataPlaneTest() {
    setPeers(List.of(peer(2), peer(3)));
  }

  private static final class FakeDataPlane implements DataPlane {
    private NodeNetworks applied = new NodeNetworks(0, 0, List.of());
    private CompletableFuture<Drift> response =
        CompletableFuture.completedFuture(new Drift(0, 0, 0));
    private int calls;

    @Override
    public CompletionStage<Drift> reconcile(NodeNetworks desired) {
      applied = desired;
      calls++;
      return response;
    }

    @Override
    public void close() {}
  }

  private Map<PeerPath, Integer> reply(List<PeerPath> paths) {
    probed.addAll(paths);
    Map<PeerPath, Integer> replies = new HashMap<>();
    for (PeerPath path : paths) {
      int limit = limits.getOrDefault(path.key(), 1500) - path.tunnel().overhead();
      replies.put(path, path.sizes().stream().filter(size -> size <= limit).reduce(0, Math::max));
    }
    return tunnelsExist ? replies : Map.of();
  }

  private static Member peer(int number) {
    return new Member(
        new Id(3, number),
        "node-" + number,
        "host-" + number,
        List.of(),
        0,
        Member.TUNNEL_RANGE.first().plus(number),
        "key",
        1500,
        Member.State.UP);
  }

  private static List<Member> peers(int count) {
    return IntStream.range(2, 2 + count).mapToObj(PeerProbingDataPlaneTest::peer).toList();
  }

  private void setPeers(List<Member> peers) {
    List<Member> members = new ArrayList<>(peers);
    members.add(peer(1).withState(Member.State.SELF));
    probing.reconcile(
        new NodeNetworks(7, 4789, 7946, members, List.of(overlay(false), overlay(true))));
  }

  private static Overlay overlay(boolean encrypted) {
    Network.Subnet subnet = Network.Subnet.of(Cidr.parse("10.0.1.0/24"));
    Ipv4 first = subnet.gateway().plus(10);
    List<Backend> tasks = List.of(task("on-2", first), task("on-3", first.plus(1)));
    return new Overlay(
        new Id(1, 1),
        encrypted ? "encrypted" : "plain",
        4097,
        List.of(subnet),
        subnet.gateway().plus(1),
        false,
        null,
        0,
        List.of(new Endpoint(first, "host-2"), new Endpoint(first.plus(1), "host-3")),
        List.of(new Service(new Id(1, 2), "web", List.of(), null, List.of(), tasks)),
        encrypted,
        List.of());
  }

  private static Backend task(String name, Ipv4 address) {
    return new Backend(new Id(2, address.hashCode()), name, "", address, Backend.State.SERVING, "");
  }

  private void limit(TunnelPath tunnel, int peer, int mtu) {
    limits.put(new PeerPath.Key(tunnel.encrypted(), "host-" + peer), mtu);
  }

  private void rounds(int count) throws InterruptedException {
    for (int i = 0; i < count; i++) {
      probing.probe();
    }
  }

  private List<String> draining() {
    return kernel.applied.overlays().stream()
        .flatMap(overlay ->
            overlay.services().getFirst().tasks().stream()
                .filter(task -> task.state() == Backend.State.DRAINING)
                .map(task -> overlay.name() + " " + task.name()))
        .toList();
  }

  @Test
  void drainsBackendsAfterFourMissedRoundsUntilPathRecovers() throws Exception {
    limit(VXLAN, 2, 0);
    rounds(3);
    assertThat(kernel.calls).isEqualTo(1);
    rounds(1);
    assertThat(draining()).containsExactly("plain on-2");
    setPeers(peers(2));
    assertThat(draining()).as("after the agent reconciles again").containsExactly("plain on-2");

    limits.clear();
    limit(WIREGUARD, 3, 1400);
    rounds(1);
    assertThat(draining()).isEmpty();
    rounds(3);
    assertThat(draining()).containsExactly("encrypted on-3");
  }

  @Test
  void keepsBackendsIfAllAreUnreachable() throws Exception {
    limit(VXLAN, 2, 0);
    limit(VXLAN, 3, 0);
    rounds(4);
    assertThat(probing.status().tunnels().getFirst().failures()).hasSize(2);
    assertThat(draining()).isEmpty();
  }

  @Test
  void roundsWithoutTunnelAreNotMissed() throws Exception {
    limit(VXLAN, 2, 0);
    tunnelsExist = false;
    rounds(20);
    assertThat(draining()).isEmpty();
  }

  @Test
  void reportsUnreachablePeersAfterTwelveRoundsInOneBoundedMessage() throws Exception {
    setPeers(peers(5));
    IntStream.rangeClosed(2, 6).forEach(peer -> limit(WIREGUARD, peer, 0));
    rounds(11);
    assertThat(probing.conditions()).isEmpty();
    rounds(1);
    assertThat(probing.conditions())
        .containsExactly(
            new Condition(
                Condition.Type.PEER_UNREACHABLE,
                "cannot reach node-2 (host-2), node-3 (host-3), node-4 (host-4) and 2 more over"
                    + " WireGuard; if the hosts are up, open UDP port 7946 between them in both directions"));
    limits.clear();
    rounds(1);
    assertThat(probing.conditions()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void doesNotBlameThePortWhileEitherNodeIsLagging(int lagging) throws Exception {
    limit(VXLAN, 2, 0);
    probing.setLaggingNodes(List.of(peer(lagging).id()));

    rounds(12);

    assertThat(draining()).containsExactly("plain on-2");
    assertThat(probing.conditions().getFirst().message())
        .contains("node-2", "slow to apply")
        .doesNotContain("port");
    assertThat(probing.check().toCompletableFuture().join().tunnels())
        .allMatch(tunnel -> tunnel.failures().isEmpty());

    probing.setLaggingNodes(List.of());
    rounds(1);
    assertThat(probing.conditions().getFirst().message()).contains("open UDP port");
  }

  @ParameterizedTest
  @ValueSource(ints = {114, 576, 1280, 1400, 1492, 1499})
  void findsMtuBeforeReportingIt(int mtu) throws Exception {
    limit(VXLAN, 2, mtu);
    rounds(12);
    assertThat(probing.conditions())
        .containsExactly(
            new Condition(
                Condition.Type.MTU_TOO_LARGE,
                "large packets do not reach node-2 (host-2) over VXLAN; set the MTU of this host's"
                    + " data path interface to "
                    + mtu));
  }

  @ParameterizedTest
  @ValueSource(ints = {1300, 1450})
  void reportedMtuChangesOnlyToFinalResult(int newMtu) throws Exception {
    limit(VXLAN, 2, 1400);
    rounds(12);
    limit(VXLAN, 2, 0);
    rounds(2);
    limit(VXLAN, 2, newMtu);
    List<String> reported = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      rounds(1);
      reported.add(probing.conditions().getFirst().message().replaceAll(".* ", ""));
    }
    assertThat(reported.stream().distinct()).containsExactly("1400", String.valueOf(newMtu));
  }

  @Test
  void avoidsButDoesNotReportAPeerThatIsStillBooting() throws Exception {
    setPeers(List.of(peer(2).withState(Member.State.DOWN), peer(3)));
    rounds(PeerProbingDataPlane.RETURN_ROUNDS);
    limit(VXLAN, 2, 0);
    setPeers(List.of(peer(2), peer(3)));

    rounds(PeerProbingDataPlane.RETURN_ROUNDS - 1);
    assertThat(draining()).containsExactly("plain on-2");
    assertThat(probing.conditions()).isEmpty();

    rounds(1);
    assertThat(probing.conditions().getFirst().message()).contains("open UDP port");
  }

  @Test
  void probesOnlySizesThatPeerSupports() throws Exception {
    setPeers(List.of(peer(2).withMtu(1400), peer(3)));
    limit(VXLAN, 2, 1400);
    rounds(4);
    assertThat(draining()).isEmpty();
  }

  @Test
  void skipsPeersThatCannotReply() throws Exception {
    setPeers(
        List.of(
            peer(2).withState(Member.State.DOWN), peer(3).withMtu(0), peer(4).withPublicKey("")));
    rounds(1);
    assertThat(probed).extracting(PeerPath::key).containsExactly(new PeerPath.Key(false, "host-4"));
  }

  @Test
  void peersTakeTurnsInLargeClusterButSuspectsDoNot() throws Exception {
    setPeers(peers(200));
    limit(VXLAN, 3, 0);
    rounds(1);
    assertThat(probed).hasSize(100);
    rounds(3);
    assertThat(probed.stream().map(PeerPath::key).distinct()).hasSize(400);
    rounds(3);
    assertThat(draining()).containsExactly("plain on-3");
  }

  @Test
  void checkDiagnosesAllPathsWithoutChangingBackends() {
    limit(VXLAN, 2, 0);
    limit(WIREGUARD, 3, 1420);
    assertThat(probing.check().toCompletableFuture().join().tunnels())
        .containsExactlyInAnyOrder(
            new Tunnel(false, 4789, 2, List.of(new Failure(peer(2).id().toString(), 0))),
            new Tunnel(true, 7946, 2, List.of(new Failure(peer(3).id().toString(), 1420))));
    assertThat(draining()).isEmpty();
  }

  @Test
  void serializesReconcileCallsSoLatestStateIsAppliedLast() {
    kernel.response = new CompletableFuture<>();
    setPeers(peers(2));
    int callsBefore = kernel.calls;

    setPeers(peers(2));
    assertThat(kernel.calls).isEqualTo(callsBefore);
    kernel.response.cancel(false);
    assertThat(kernel.calls).isEqualTo(callsBefore + 1);
  }
}
