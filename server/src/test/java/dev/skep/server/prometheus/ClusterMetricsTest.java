package dev.skep.server.prometheus;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.state.Samples;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterMetricsTest {
  private static Node cutOff(String name) {
    List<Condition> conditions =
        List.of(
            new Condition(Condition.Type.PEER_UNREACHABLE, "over VXLAN"),
            new Condition(Condition.Type.PEER_UNREACHABLE, "over WireGuard"));
    Node node = Samples.node(name);
    return node.withDescription(
        node.description().withNetwork(NodeNetworkStatus.healthy(1500).withConditions(conditions)));
  }

  @Test
  void exportsEachConditionTypeOnceForNodesThatAreNotDown() {
    Node down = cutOff("b").withStatus(new Node.Status(Node.State.DOWN, "", ""));

    assertThat(ClusterMetrics.networkConditions(List.of(cutOff("a"), down)).getDataPoints())
        .extracting(point -> point.getLabels().get("node") + " " + point.getLabels().get("type"))
        .containsExactly("a peer-unreachable");
  }
}
