package dev.skep.net.overlay;

import static org.assertj.core.api.Assertions.as;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.netlink.Conntrack;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.nftables.KernelTable;
import dev.skep.net.nftables.Table;
import dev.skep.net.nftables.TableEdit;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class LoadBalancerPlanTest {
  private static final Ipv4 BALANCER = Ipv4.parse("10.0.0.0");
  private static final Ipv4 VIRTUAL = Ipv4.parse("10.0.0.2");
  private static final Ipv4 A = Ipv4.parse("10.0.0.11");
  private static final Ipv4 B = Ipv4.parse("10.0.0.12");
  private static final List<IngressPort> PORTS = List.of(new IngressPort(Protocol.TCP, 8080, 80));

  private static Overlay overlay(Backend... tasks) {
    return Overlays.overlay(
        7, BALANCER, List.of(), List.of(Overlays.service(VIRTUAL, PORTS, Arrays.asList(tasks))));
  }

  private static Table rules(Overlay overlay) {
    return LoadBalancerRules.of(overlay, Optional.empty());
  }

  private static Set<String> slots(Overlay overlay) {
    return rules(overlay).elements("to-10.0.0.2");
  }

  /** Returns the namespace state of an existing load balancer with the given rules. */
  private static NamespaceState balancer(Optional<KernelTable> rules) {
    Link device = new Link(2, "eth0", "veth", 0, 1450, true, MacAddress.of(BALANCER), null, null);
    return new NamespaceState(
        List.of(device), List.of(), List.of(), Map.of(), Map.of(), Map.of(), rules);
  }

  private static List<KernelOperation> rulesOf(NamespaceState found, Overlay desired) {
    Segment segment = Overlays.segment(desired, InetAddress.getLoopbackAddress());
    return new LoadBalancerPlan(found, Optional.empty(), segment)
        .operations().stream()
            .filter(operation -> !(operation instanceof KernelOperation.UpdateDevices))
            .toList();
  }

  @Test
  void assignsRoundRobinSlotsToServingTasksInOrder() {
    assertThat(slots(overlay(Overlays.serving(A), Overlays.serving(B))))
        .hasSize(60)
        .startsWith("0 : 10.0.0.11", "1 : 10.0.0.12", "2 : 10.0.0.11")
        .endsWith("59 : 10.0.0.12");
  }

  @Test
  void removesSlotsButKeepsConnectionsOfDrainingTask() {
    Overlay overlay = overlay(Overlays.serving(A), Overlays.task(B, Backend.State.DRAINING));

    assertThat(slots(overlay)).allMatch(slot -> slot.endsWith(" : 10.0.0.11"));
    assertThat(rules(overlay).elements(LoadBalancerRules.BACKENDS))
        .containsExactly("10.0.0.2 . 10.0.0.11", "10.0.0.2 . 10.0.0.12");
  }

  @Test
  void reusesElementsOfUnchangedServices() {
    Overlay before = overlay(Overlays.serving(A));
    Overlay after = overlay(Overlays.serving(B));
    Optional<Segment> previous =
        Optional.of(Overlays.segment(before, InetAddress.getLoopbackAddress()));

    assertThat(LoadBalancerRules.of(before, previous).elements("to-10.0.0.2"))
        .isSameAs(previous.orElseThrow().rules().elements("to-10.0.0.2"));
    assertThat(LoadBalancerRules.of(after, previous)).isEqualTo(rules(after));
  }

  @Test
  void addsSlotsWhenTasksExceedDefaultSlotCount() {
    Backend[] tasks = new Backend[100];
    Arrays.setAll(tasks, number -> Overlays.serving(A.plus(number)));

    assertThat(slots(overlay(tasks))).hasSize(100);
  }

  @Test
  void flushesConntrackOfUnavailableTaskAfterRemovingItsSlots() {
    String printed =
        """
        table ip skep {
        \tset backends {
        \t\ttype ipv4_addr . ipv4_addr
        \t\telements = { 10.0.0.2 . 10.0.0.11, 10.0.0.2 . 10.0.0.12 }
        \t}
        }
        """;
    NamespaceState found = balancer(Optional.ofNullable(KernelTable.parse(printed).get("skep")));

    List<KernelOperation> operations =
        rulesOf(found, overlay(Overlays.serving(A), Overlays.task(B, Backend.State.UNAVAILABLE)));

    assertThat(operations).hasSize(3);
    assertThat(operations.get(0)).isInstanceOf(KernelOperation.UpdateRules.class);
    assertThat(((KernelOperation.FlushConntrack) operations.get(1)).isStale())
        .accepts(new Conntrack.Flow(6, VIRTUAL, 80, B, 80))
        .rejects(new Conntrack.Flow(6, VIRTUAL, 80, A, 80));
    assertThat(operations.get(2))
        .isInstanceOfSatisfying(
            KernelOperation.UpdateRules.class,
            last ->
                assertThat(last.edit().commands())
                    .isEqualTo("delete element ip skep backends { 10.0.0.2 . 10.0.0.12 }\n"));
  }

  @ParameterizedTest
  @EnumSource
  void serviceKeepsItsCounterInEveryLoadBalancerMode(LoadBalancerMode mode) {
    Overlay overlay = overlay(Overlays.serving(A));
    Table rules = mode.buildConfig(overlay, Optional.empty()).rules();
    String counter = "connections-" + overlay.services().getFirst().id();

    assertThat(rules.counters()).containsExactly(counter);
    assertThat(rules.elements("vip-counters")).containsExactly("10.0.0.2 : \"" + counter + "\"");
    assertThat(rules.elements("port-counters")).containsExactly("6 . 8080 : \"" + counter + "\"");
    assertThat(
            TableEdit.between(
                Optional.of(KernelTable.of(rules)),
                mode.buildConfig(overlay(), Optional.empty()).rules()))
        .extracting(TableEdit::commands, as(STRING))
        .doesNotContain("counter");
  }

  @Test
  void removesLoadBalancerWhoseDeviceIsMissing() {
    NamespaceState empty =
        new NamespaceState(
            List.of(), List.of(), List.of(), Map.of(), Map.of(), Map.of(), Optional.empty());

    assertThat(rulesOf(empty, overlay()))
        .containsExactly(new KernelOperation.RemoveLoadBalancer(7));
  }
}
