package dev.skep.net.overlay;

import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Factory methods for test networks, which use the subnet 10.0.0.0/16 and Swarm's default VXLAN
 * port.
 */
final class Overlays {
  static final Cidr RANGE = Cidr.parse("10.0.0.0/16");
  static final int PORT = 4789;
  static final int ENCRYPTION_PORT = 7946;

  private Overlays() {}

  /** Returns the state of a node whose peers are the hosts of the given networks' endpoints. */
  static NodeNetworks networks(Overlay... overlays) {
    List<Member> peers =
        Stream.of(overlays)
            .flatMap(overlay -> overlay.endpoints().stream())
            .map(Endpoint::host)
            .distinct()
            .sorted()
            .map(host ->
                new Member(
                    new Id(0, host.hashCode()),
                    host,
                    host,
                    List.of(),
                    0,
                    Member.TUNNEL_RANGE.first(),
                    "",
                    0,
                    Member.State.UP))
            .toList();
    return new NodeNetworks(1, PORT, ENCRYPTION_PORT, peers, List.of(overlays));
  }

  static Overlay overlay(int vni, Ipv4 balancer, List<Endpoint> endpoints, List<Service> services) {
    return new Overlay(
        new Id(0, vni),
        "front",
        vni,
        List.of(Network.Subnet.of(RANGE)),
        balancer,
        false,
        null,
        0,
        endpoints,
        services,
        false,
        List.of());
  }

  static Service service(@Nullable Ipv4 virtual, List<IngressPort> ports, List<Backend> tasks) {
    Id id = new Id(0, virtual == null ? 1 : virtual.bits());
    return new Service(id, "web", List.of(), virtual, ports, tasks);
  }

  static Backend task(Ipv4 address, Backend.State state) {
    return new Backend(new Id(0, address.bits()), "task", "", address, state, "");
  }

  static Backend serving(Ipv4 address) {
    return task(address, Backend.State.SERVING);
  }

  /** Returns the configuration of an unencrypted network on a host that has the given address. */
  static Segment segment(Overlay overlay, InetAddress host) {
    return Segment.of(
            networks(overlay),
            new Underlay(host, true, 1500, 1500),
            LoadBalancerMode.NFTABLES,
            List.of())
        .getFirst();
  }
}
