package dev.skep.net.ports;

import dev.skep.api.model.Node;
import dev.skep.api.value.HostIp;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.net.DataPlane;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.stream.Stream;

/**
 * An address on which a node binds a published port.
 *
 * @param hostIp a loopback address, or an empty string for all addresses
 */
record ListenAddress(Node.Port port, String hostIp) {
  /** Returns the addresses of a port. */
  static Stream<ListenAddress> of(IngressPort port) {
    return (port.loopbackAddresses().isEmpty()
            ? Stream.of(HostIp.ALL)
            : port.loopbackAddresses().stream())
        .map(hostIp -> new ListenAddress(new Node.Port(port.protocol(), port.published()), hostIp));
  }

  /** Returns the address to bind. */
  InetSocketAddress local() {
    return hostIp.isEmpty()
        ? new InetSocketAddress(port.number())
        : new InetSocketAddress(InetAddress.ofLiteral(hostIp), port.number());
  }

  /**
   * Returns the IPv4 address to relay to. The nftables rules redirect 127.0.0.1 to the load
   * balancer. If those rules are missing, traffic loops back to the relay, so relays ignore IPv4
   * clients. A port on {@code ::1} is closed on 127.0.0.1, so its relay uses the load balancer's
   * own address.
   */
  InetSocketAddress target() {
    String address = hostIp.isEmpty() ? "127.0.0.1" : DataPlane.LOAD_BALANCER_ADDRESS.toString();
    return new InetSocketAddress(InetAddress.ofLiteral(address), port.number());
  }
}
