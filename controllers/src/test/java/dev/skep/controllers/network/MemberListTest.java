package dev.skep.controllers.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.controllers.ClusterFixture;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the list of members that each node receives. */
class MemberListTest {
  private final ClusterFixture fixture = ClusterFixture.nodes();

  private void addNode(String name, Node.State state, String address) {
    fixture.node(name, node -> node.withStatus(new Node.Status(state, "", address)));
  }

  private NodeNetworks configFor(String node) {
    return ClusterNetworks.of(fixture.state()).forNode(Samples.id(node));
  }

  @Test
  void listsNodesThatHaveAnAddressWithTheirState() {
    addNode("a", Node.State.READY, "192.0.2.1");
    addNode("b", Node.State.READY, "192.0.2.2");
    addNode("c", Node.State.DOWN, "192.0.2.3");
    addNode("d", Node.State.UNKNOWN, "");

    assertThat(configFor("a").members())
        .extracting(member -> member.hostname() + " " + member.host() + " " + member.state())
        .containsExactlyInAnyOrder("a 192.0.2.1 SELF", "b 192.0.2.2 UP", "c 192.0.2.3 DOWN");
  }

  @Test
  void includesKeyMtuRaftPortAndOtherAddresses() {
    fixture.node(
        "a",
        node ->
            node.withStatus(new Node.Status(Node.State.READY, "", "192.0.2.1"))
                .withManager(new Node.Manager("[fd00::1]:2377", "[fd00::1]:2378"))
                .withDescription(node.description().withDataPathAddress("198.51.100.1")));
    fixture.reportNetwork("a", status -> status.withPublicKey("key"));

    Member self = configFor("a").self().orElseThrow();
    assertThat(self.host()).isEqualTo("198.51.100.1");
    assertThat(self.otherAddresses()).containsExactly("192.0.2.1", "fd00::1");
    assertThat(self.raftPort()).isEqualTo(2378);
    assertThat(self.publicKey()).isEqualTo("key");
    assertThat(self.mtu()).isEqualTo(1500);
  }

  @Test
  void tunnelAddressesAreUniqueAndSurviveAJoin() {
    addNode("a", Node.State.READY, "192.0.2.1");
    Ipv4 before = configFor("a").self().orElseThrow().tunnelAddress();
    for (int i = 2; i < 20; i++) {
      addNode("n" + i, Node.State.READY, "192.0.2." + i);
    }

    assertThat(configFor("a").self().orElseThrow().tunnelAddress()).isEqualTo(before);
    assertThat(configFor("a").members())
        .extracting(Member::tunnelAddress)
        .doesNotHaveDuplicates()
        .allMatch(Member.TUNNEL_RANGE::contains);
  }

  @Test
  void isAffectedByANewKeyButNotByNewRoutes() {
    addNode("a", Node.State.READY, "192.0.2.1");
    Node before = fixture.reportNetwork("a", status -> status).node("a");
    Node routed =
        fixture
            .reportNetwork("a", status -> status.withRoutes(List.of(Cidr.parse("10.0.0.0/8"))))
            .node("a");
    Node keyed = fixture.reportNetwork("a", status -> status.withPublicKey("key")).node("a");

    assertThat(MemberList.isAffectedBy(before, routed)).isFalse();
    assertThat(MemberList.isAffectedBy(before, keyed)).isTrue();
  }
}
