package dev.skep.agent.docker;

import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.DeviceNames;

/**
 * The bridge device of a cluster network on this host. The engine creates the bridge and attaches
 * containers to it. The data plane looks up the bridge by name and connects it to the other hosts
 * through a VXLAN tunnel.
 */
final class OverlayBridge {
  /**
   * The default MTU: the Ethernet MTU of 1500 bytes minus 50 bytes of VXLAN overhead (RFC 7348).
   */
  private static final int DEFAULT_MTU = 1_450;

  private OverlayBridge() {}

  /** Returns the name of the network's bridge device. */
  static String name(Overlay network) {
    return DeviceNames.bridge(network.vni());
  }

  /** Returns the network's MTU in bytes, assuming that nodes are connected by standard Ethernet. */
  static int mtu(Overlay network) {
    return network.mtu() == 0 ? DEFAULT_MTU : network.mtu();
  }
}
