package dev.skep.net.overlay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.net.netlink.Ipvs;
import dev.skep.net.netlink.Ipvs.Destination;
import dev.skep.net.netlink.Ipvs.Service;
import dev.skep.net.netlink.Ipvs.Timeouts;
import dev.skep.net.netlink.NetlinkRequest;
import dev.skep.net.overlay.IpvsPlan.IpvsState;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import org.junit.jupiter.api.Test;

class IpvsPlanTest {
  private static final Timeouts TIMEOUTS = new Timeouts(432_000, 120, 300);
  private static final Destination A = new Destination(Ipv4.parse("10.0.0.11"), 0);
  private static final Destination B = new Destination(Ipv4.parse("10.0.0.12"), 0);
  private static final Destination C = new Destination(Ipv4.parse("10.0.0.13"), 0);

  private static IpvsPlan plan(
      Map<Service, Map<Destination, Integer>> found,
      Map<Integer, SequencedMap<Destination, Integer>> desired) {
    return new IpvsPlan(new IpvsState(new Ipvs(30), TIMEOUTS, found), desired);
  }

  private static SequencedMap<Destination, Integer> serving(Destination... destinations) {
    SequencedMap<Destination, Integer> all = new LinkedHashMap<>();
    Arrays.stream(destinations).forEach(destination -> all.put(destination, 1));
    return all;
  }

  private static List<String> operations(List<NetlinkRequest> requests) {
    return requests.stream().map(NetlinkRequest::operation).toList();
  }

  @Test
  void addsDestinationsInReverseOrder() {
    IpvsPlan plan = plan(Map.of(), Map.of(5, serving(A, B)));

    assertThat(operations(plan.additions()))
        .containsExactly(
            "create the IPVS service with fwmark 5",
            "add destination 10.0.0.12 to the IPVS service with fwmark 5",
            "add destination 10.0.0.11 to the IPVS service with fwmark 5");
    assertThat(plan.removals()).isEmpty();
  }

  @Test
  void plansNothingWhenInSync() {
    IpvsPlan plan = plan(Map.of(Service.roundRobin(5), serving(B, A)), Map.of(5, serving(A, B)));

    assertThat(plan.additions()).isEmpty();
    assertThat(plan.removals()).isEmpty();
  }

  @Test
  void addsNewDestinationBeforeDrainingAndRemovingOthers() {
    SequencedMap<Destination, Integer> desired = serving(C);
    desired.put(A, 0);
    IpvsPlan plan = plan(Map.of(Service.roundRobin(5), serving(A, B)), Map.of(5, desired));

    assertThat(operations(plan.additions()))
        .containsExactly(
            "add destination 10.0.0.13 to the IPVS service with fwmark 5",
            "update destination 10.0.0.11 of the IPVS service with fwmark 5");
    assertThat(operations(plan.removals()))
        .containsExactly("remove destination 10.0.0.12 from the IPVS service with fwmark 5");
  }

  @Test
  void updatesPersistentServiceInsteadOfRecreatingIt() {
    IpvsPlan plan = plan(Map.of(new Service(5, "rr", true), serving(A)), Map.of(5, serving(A)));

    assertThat(operations(plan.additions()))
        .containsExactly("update the IPVS service with fwmark 5");
    assertThat(plan.removals()).isEmpty();
  }

  @Test
  void nftablesModeOnlyRemovesLeftoverIpvsServices() {
    IpvsState leftover =
        new IpvsState(
            new Ipvs(30), new Timeouts(900, 120, 300), Map.of(Service.roundRobin(5), serving(A)));
    IpvsPlan plan = new IpvsPlan(leftover, Map.of());

    assertThat(plan.additions()).isEmpty();
    assertThat(operations(plan.removals()))
        .containsExactly("remove the IPVS service with fwmark 5");
  }

  @Test
  void eachVirtualIpAndPublishedPortGetsItsOwnIpvsService() {
    Ipv4 virtual = Ipv4.parse("10.0.0.2");
    List<IngressPort> ports =
        List.of(new IngressPort(Protocol.TCP, 8080, 80), new IngressPort(Protocol.UDP, 53, 5353));
    List<Backend> tasks =
        List.of(
            Overlays.serving(A.address()),
            Overlays.task(B.address(), Backend.State.DRAINING),
            Overlays.task(C.address(), Backend.State.UNAVAILABLE));

    LoadBalancerConfig config =
        LoadBalancerMode.IPVS.buildConfig(
            Overlays.overlay(
                7,
                Ipv4.parse("10.0.0.0"),
                List.of(),
                List.of(Overlays.service(virtual, ports, tasks))),
            Optional.empty());

    assertThat(config.services())
        .containsOnlyKeys(virtual.bits(), 608_080, 1_700_053)
        .containsEntry(virtual.bits(), weighted(A, B))
        .containsEntry(
            608_080, weighted(new Destination(A.address(), 80), new Destination(B.address(), 80)));
    assertThat(config.rules().elements("port-marks"))
        .containsExactly("6 . 8080 : 0x00094750", "17 . 53 : 0x0019f0d5");
  }

  private static SequencedMap<Destination, Integer> weighted(
      Destination serving, Destination draining) {
    SequencedMap<Destination, Integer> both = serving(serving);
    both.put(draining, 0);
    return both;
  }
}
