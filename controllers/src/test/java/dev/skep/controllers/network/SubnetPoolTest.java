package dev.skep.controllers.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Kind;
import dev.skep.controllers.ClusterFixture;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the nodes' routes and a network's settings affect its subnet. */
class SubnetPoolTest {
  private final ClusterFixture fixture = ClusterFixture.nodes();

  SubnetPoolTest() {
    Node.Status status = new Node.Status(Node.State.READY, "", "198.51.100.1");
    List.of("a", "b").forEach(name -> fixture.node(name, node -> node.withStatus(status)));
  }

  private void reportRoutes(String node, String routes) {
    fixture.reportNetwork(
        node, status -> status.withRoutes(Stream.of(routes.split(" ")).map(Cidr::parse).toList()));
  }

  private void create(String name, boolean attachable) {
    Network.Spec spec = new Network.Spec("overlay", attachable, false, false, Map.of(), List.of());
    fixture.put(new Network(Metadata.of(Samples.id(name), name, Map.of()), spec));
    fixture.reconcile(new AllocationController(), AllocationController.Scope.CLUSTER);
  }

  private String allocate(String name, boolean attachable) {
    create(name, attachable);
    return fixture.state().networkByName(name).orElseThrow().cidrs().getFirst().toString();
  }

  @ParameterizedTest(name = "routes {0} and {1}")
  @CsvSource({
    "10.0.0.0/15,             10.2.0.9/32, 10.2.1.0/24, 10.2.2.0/24",
    "10.0.0.0/24 10.0.0.0/22, 10.0.5.0/24, 10.0.4.0/24, 10.0.6.0/24",
    "10.0.0.0/8,              10.0.1.0/24, 10.0.0.0/24, 10.0.2.0/24",
    "10.0.0.0/9,            10.128.0.0/9,  10.0.0.0/24, 10.0.1.0/24"
  })
  void avoidsTheRoutesOfAllNodesIfPossible(
      String first, String second, String ingress, String web) {
    reportRoutes("a", first);
    reportRoutes("b", second);

    assertThat(allocate("ingress", false)).isEqualTo(ingress);
    assertThat(allocate("web", false)).isEqualTo(web);
  }

  @Test
  void doesNotReuseAReleasedSubnetBehindALargeRoute() {
    reportRoutes("a", "10.0.0.0/15");
    assertThat(allocate("old", false)).isEqualTo("10.2.0.0/24");
    fixture.apply(new Mutation.Delete(Kind.NETWORK, Samples.id("old")));

    assertThat(allocate("new", false)).isEqualTo("10.2.1.0/24");
  }

  @ParameterizedTest(name = "pool {0}, route {1}")
  @CsvSource({
    "10.0.0.0/8,  192.0.2.0/24, 10.0.8.0/21",
    "10.0.0.0/8,  10.0.9.1/32,  10.0.16.0/21",
    "10.0.0.0/14, 192.0.2.0/24, 10.0.8.0/21",
    "10.0.0.0/15, 192.0.2.0/24, 10.0.1.0/24"
  })
  void attachableNetworkGetsALargerSubnetFromALargePool(String pool, String route, String subnet) {
    fixture.settings(spec -> spec.withAddressPools(List.of(pool)));
    reportRoutes("a", route);

    assertThat(allocate("shared", true)).isEqualTo(subnet);
  }

  @Test
  void networksCanUseEverySubnetOf64Pools() {
    List<String> pools = IntStream.range(0, 64).mapToObj(i -> "10." + i + ".0.0/23").toList();
    fixture.settings(spec -> spec.withAddressPools(pools));
    assertThat(IntStream.range(0, 128).mapToObj(i -> allocate(i == 0 ? "ingress" : "n" + i, false)))
        .doesNotHaveDuplicates();

    create("beyond", false);

    assertThat(fixture.state().waitReason(Samples.id("beyond")).map(Reason::code))
        .contains("SubnetsExhausted");
  }

  @Test
  void skipsTheSubnetsOfFloatingAddresses() {
    fixture.floatingAddress("first", spec -> spec.withAddress("10.0.0.50"));
    fixture.floatingAddress("second", spec -> spec.withAddress("10.0.2.50"));

    assertThat(allocate("ingress", false)).isEqualTo("10.0.1.0/24");
    assertThat(allocate("web", false)).isEqualTo("10.0.3.0/24");
  }
}
