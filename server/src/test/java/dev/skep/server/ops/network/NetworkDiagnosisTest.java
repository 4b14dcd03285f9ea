package dev.skep.server.ops.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.state.Samples;
import dev.skep.api.wire.rest.NetworkCheckView;
import dev.skep.api.wire.rest.NetworkCheckView.Finding;
import dev.skep.api.wire.rest.NetworkProbeView;
import dev.skep.api.wire.rest.NetworkProbeView.Failure;
import dev.skep.api.wire.rest.NetworkProbeView.Tunnel;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The cluster has the nodes a to d, whose paths work unless a test reports otherwise. */
class NetworkDiagnosisTest {
  private final Map<String, Node> nodes = new HashMap<>();
  private final Map<Id, NetworkProbeView> results = new HashMap<>();
  private final Map<Id, String> errors = new HashMap<>();

  NetworkDiagnosisTest() {
    for (String name : List.of("a", "b", "c", "d")) {
      nodes.put(name, node(name));
      fails(name, 0);
    }
  }

  private static Node node(String name, Condition... conditions) {
    Node node = Samples.node(name);
    NodeNetworkStatus network = NodeNetworkStatus.healthy(1500).withConditions(List.of(conditions));
    return node.withStatus(new Node.Status(Node.State.READY, "", ""))
        .withDescription(node.description().withDataPathAddress("ip-" + name).withNetwork(network));
  }

  private static Tunnel tunnel(boolean encrypted, int mtu, String... peers) {
    List<Failure> failures =
        Stream.of(peers).map(peer -> new Failure(Samples.id(peer).toString(), mtu)).toList();
    return new Tunnel(encrypted, encrypted ? 7946 : 4789, 3, failures);
  }

  private void fails(String node, int mtu, String... peers) {
    results.put(Samples.id(node), new NetworkProbeView(List.of(tunnel(false, mtu, peers))));
  }

  private NetworkCheckView check() {
    return NetworkDiagnosis.of(List.copyOf(nodes.values()), results, errors);
  }

  private List<String> problems() {
    return check().problems().stream()
        .map(problem -> problem.type() + " " + problem.nodes() + " " + problem.message())
        .toList();
  }

  @Test
  void healthyClusterHasNoFindings() {
    assertThat(check()).isEqualTo(new NetworkCheckView(4, 4, List.of(), List.of()));
  }

  @Test
  void reportsBlockedPairOnce() {
    fails("a", 0, "d");
    fails("d", 0, "a");
    assertThat(problems())
        .containsExactly(
            "peer-unreachable [a, d] no VXLAN traffic passes between a (ip-a) and d (ip-d); open"
                + " UDP port 4789 on these hosts, inbound and outbound");
  }

  @Test
  void blamesNodeThatIsCutOffFromAllOthers() {
    fails("a", 0, "c", "b");
    fails("b", 0, "c");
    fails("d", 0, "c");
    assertThat(problems())
        .hasSize(2)
        .startsWith(
            "peer-unreachable [c] no VXLAN traffic passes between c (ip-c) and any other node; open"
                + " UDP port 4789 on c, inbound and outbound");
    assertThat(check().problems().getLast().nodes()).containsExactly("a", "b");
  }

  @Test
  void reportsOneProblemIfNoPairWorks() {
    for (String name : nodes.keySet()) {
      Tunnel wireGuard = tunnel(true, 0, "a", "b", "c", "d");
      results.put(Samples.id(name), new NetworkProbeView(List.of(tunnel(false, 0), wireGuard)));
    }
    assertThat(problems())
        .containsExactly(
            "peer-unreachable [a, b, c, d] no WireGuard traffic passes between any two nodes; open"
                + " UDP port 7946 on all hosts, inbound and outbound");
  }

  @Test
  void recommendsSmallestMtu() {
    fails("a", 1420, "d");
    fails("b", 1400, "d");
    assertThat(problems())
        .containsExactly(
            "mtu-too-large [d, a, b] large VXLAN packets do not pass between d (ip-d) and a (ip-a),"
                + " b (ip-b); set the MTU of the data path interface to 1400 on d");
  }

  @Test
  void reportsClocksAndStoredConditionsThatProbesDoNotSupersede() {
    Condition stale = new Condition(Condition.Type.PEER_UNREACHABLE, "cannot reach d");
    nodes.put("a", node("a", stale, new Condition(Condition.Type.FIREWALL_BROKEN, "no rules")));

    nodes.put("b", node("b").withStatus(Node.Status.ready("", -45)));
    nodes.put("c", node("c", stale));
    results.remove(Samples.id("c"));
    errors.put(Samples.id("c"), "timed out");
    assertThat(problems())
        .containsExactly(
            "firewall-broken [a] no rules",
            "clock-skew [b] clock is 45 s behind the cluster's time; check NTP on this host",
            "no-response [c] timed out",
            "peer-unreachable [c] cannot reach d");
  }

  @Test
  void separatesDownNodesFromNodesThatCannotBeTested() {
    Condition stale = new Condition(Condition.Type.NETWORK_FAILED, "stale");
    nodes.put("b", node("b", stale).withStatus(new Node.Status(Node.State.DOWN, "", "")));
    Node.Description withoutNetwork = node("c").description().withNetwork(null);
    nodes.put("c", node("c").withDescription(withoutNetwork.withRuntime("docker")));
    nodes.put("d", node("d").withDescription(withoutNetwork.withRuntime("simulated")));
    results.clear();
    fails("a", 0, "b");
    assertThat(problems())
        .containsExactly("no-response [b] the node is down; start it or remove it");
    assertThat(check().tested()).isEqualTo(1);
    assertThat(check().skipped())
        .extracting(Finding::message)
        .containsExactly(
            "the node has no cluster networks; check that skepd runs as root",
            "the node is simulated");
  }

  @Test
  void doesNotBlameThePortsOfNodesThatAreTooSlowToProbe() {
    fails("a", 0, "c", "d");
    results.put(Samples.id("c"), new NetworkProbeView(List.of()));
    results.remove(Samples.id("d"));
    errors.put(Samples.id("d"), "timed out");

    assertThat(problems()).containsExactly("no-response [d] timed out");
    assertThat(check().skipped())
        .extracting(Finding::message)
        .containsExactly("the node has not set up its tunnels yet");
  }
}
