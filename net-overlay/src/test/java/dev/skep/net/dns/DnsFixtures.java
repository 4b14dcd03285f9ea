package dev.skep.net.dns;

import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.model.NodeNetworkStatus.Attachment;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Backend.State;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.api.wire.agent.NodeNetworks.StandaloneContainer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Factory methods for the networks used in DNS tests. */
final class DnsFixtures {
  private DnsFixtures() {}

  static NodeNetworks networks(Overlay... overlays) {
    return new NodeNetworks(1, 4789, List.of(overlays));
  }

  /** Returns a network whose gateway is the first host address of the CIDR block. */
  static Overlay network(String name, String block, Service... services) {
    return network(name, block, false, services);
  }

  /** Returns an internal network. */
  static Overlay internal(String name, String block, Service... services) {
    return network(name, block, true, services);
  }

  private static Overlay network(String name, String block, boolean internal, Service... services) {
    Cidr range = Cidr.parse(block);
    return new Overlay(
        id(name),
        name,
        1,
        List.of(new Network.Subnet(range, range.first().plus(1), null)),
        range.first().plus(2),
        internal,
        internal ? null : Cidr.containing(range.last().plus(-Byte.SIZE), 29),
        0,
        List.of(),
        List.of(services),
        false,
        List.of());
  }

  /**
   * Returns a service.
   *
   * @param address the virtual IP, or null for none
   */
  static Service service(
      String name, List<String> aliases, @Nullable String address, Backend... tasks) {
    return new Service(
        id(name),
        name,
        aliases,
        address == null ? null : Ipv4.parse(address),
        List.of(),
        List.of(tasks));
  }

  static Backend task(String name, String address, State state) {
    return task(name, "", address, state);
  }

  static Backend task(String name, String hostname, String address, State state) {
    return new Backend(id(name), name, hostname, Ipv4.parse(address), state, "");
  }

  /** Returns a standalone container, with its addresses on the engine's own networks. */
  static StandaloneContainer container(
      String shortId, String address, List<String> names, String... otherAddresses) {
    return new StandaloneContainer(
        new Attachment(
            id("network"),
            shortId,
            Ipv4.parse(address),
            names,
            Arrays.stream(otherAddresses).map(Ipv4::parse).toList()));
  }

  private static Id id(String name) {
    return Id.derive(new Id(0, 0), name);
  }
}
