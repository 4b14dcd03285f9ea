package dev.skep.net.ports;

import dev.skep.api.model.ProxyService;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Passes the address of an IPv6 client to the node's proxy, which is on an IPv4 network. The header
 * is version 1 of HAProxy's PROXY protocol.
 */
final class ProxyProtocol {

  private ProxyProtocol() {}

  /**
   * Returns the address at which this node's proxy accepts the connections of each published port
   * with a header. The result is empty if no proxy task is serving on this node.
   */
  static Map<Integer, InetSocketAddress> targets(NodeNetworks networks) {
    Map<Integer, InetSocketAddress> targets = new HashMap<>();
    for (Overlay overlay : networks.overlays()) {
      for (Service proxy : overlay.services().stream().filter(Service::isProxy).toList()) {
        Set<Ipv4> remote =
            overlay.endpoints().stream().map(Endpoint::address).collect(Collectors.toSet());
        proxy.tasks().stream()
            .filter(task -> task.state() == Backend.State.SERVING)
            .filter(task -> !remote.contains(task.address()))
            .map(task -> InetAddress.ofLiteral(task.address().toString()))
            .forEach(address ->
                proxy
                    .ports()
                    .forEach(port ->
                        targets.put(
                            port.published(),
                            new InetSocketAddress(
                                address, ProxyService.relayPort(port.target())))));
      }
    }
    return Map.copyOf(targets);
  }

  /** Returns the header for the connection of an IPv6 client. */
  static byte[] header(Socket client) {
    return "PROXY TCP6 %s %s %s %s\r\n"
        .formatted(
            withoutScope(client.getInetAddress()),
            withoutScope(client.getLocalAddress()),
            client.getPort(),
            client.getLocalPort())
        .getBytes(StandardCharsets.US_ASCII);
  }

  private static String withoutScope(InetAddress address) {
    return address.getHostAddress().replaceFirst("%.*", "");
  }
}
