package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * The result of probing the paths from one node to all other nodes.
 *
 * @param tunnels the tunnels through which the node probed at least one other node
 */
public record NetworkProbeView(List<Tunnel> tunnels) {
  public NetworkProbeView {
    tunnels = Immutable.list(tunnels);
  }

  /**
   * The result for one tunnel.
   *
   * @param encrypted whether the tunnel uses WireGuard instead of plain VXLAN
   * @param port the tunnel's UDP port
   * @param peers the number of nodes that were probed
   * @param failures the nodes that did not reply to full-size probes
   */
  public record Tunnel(boolean encrypted, int port, int peers, List<Failure> failures) {
    public Tunnel {
      failures = Immutable.list(failures);
    }
  }

  /**
   * A node that did not reply to full-size probes.
   *
   * @param node the node ID
   * @param mtu the largest MTU that works between the hosts in bytes, or 0 if there was no reply
   */
  public record Failure(String node, int mtu) {}
}
