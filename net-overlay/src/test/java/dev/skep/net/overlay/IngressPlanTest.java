package dev.skep.net.overlay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.net.netlink.Link;
import dev.skep.net.nftables.KernelTable;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class IngressPlanTest {
  private static final String ROUTE_LOCALNET_SYSCTL = "net/ipv4/conf/skep-in7/route_localnet";
  private static final Link INGRESS_LINK =
      new Link(4, "skep-in7", "veth", 0, 1450, true, null, null);
  private static final Optional<KernelTable> RULES =
      Optional.ofNullable(KernelTable.parse("table ip skep {\n}").get("skep"));

  private static Segment segment(IngressPort... ports) {
    Ipv4 virtual = Ipv4.parse("10.0.0.2");
    return Segment.of(
        Overlays.overlay(
            7,
            Ipv4.parse("10.0.0.3"),
            List.of(),
            List.of(Overlays.service(virtual, List.of(ports), List.of()))),
        new Link.Tunnel(7, null, Overlays.PORT),
        1450,
        LoadBalancerMode.NFTABLES);
  }

  private static final Segment PUBLISHED = segment(new IngressPort(Protocol.UDP, 5353, 53));

  private static NamespaceState node(Optional<KernelTable> rules, Link... links) {
    return new NamespaceState(
        List.of(links),
        List.of(),
        List.of(),
        Map.of(),
        Map.of(),
        Map.of(ROUTE_LOCALNET_SYSCTL, "0"),
        rules);
  }

  @Test
  void plansNothingWithoutPublishedPorts() {
    assertThat(IngressPlan.operations(node(Optional.empty()), Optional.empty(), List.of(segment())))
        .isEmpty();
  }

  @Test
  void addsNatAndFirewallRulesForPublishedPorts() {
    List<KernelOperation> operations =
        IngressPlan.operations(
            node(Optional.empty(), INGRESS_LINK), Optional.of(List.of()), List.of(PUBLISHED));

    assertThat(operations)
        .hasExactlyElementsOfTypes(
            KernelOperation.SetSysctls.class,
            KernelOperation.UpdateRules.class,
            KernelOperation.UpdateEngineFirewall.class);
    assertThat(IngressRules.of(PUBLISHED, List.of(PUBLISHED)).elements("published"))
        .containsExactly("17 . 5353");
  }

  @Test
  void keepsRulesWhileIngressLinkIsRecreated() {
    assertThat(IngressPlan.operations(node(RULES), Optional.empty(), List.of(PUBLISHED))).isEmpty();
  }

  @Test
  void removesRulesWhenLastPortIsUnpublished() {
    assertThat(IngressPlan.operations(node(RULES), Optional.empty(), List.of(segment())))
        .containsExactly(new KernelOperation.RemoveRules());
  }
}
