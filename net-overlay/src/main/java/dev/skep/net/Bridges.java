package dev.skep.net;

import dev.skep.api.wire.agent.NodeNetworks.Overlay;

/** The bridges to which the Docker Engine attaches containers. Implementations are thread-safe. */
@FunctionalInterface
public interface Bridges {
  /** Returns the MTU that the containers on a network must use, in bytes. */
  int mtu(Overlay overlay);

  /**
   * Creates a network's bridge before the engine does. The engine never deletes a bridge that it
   * did not create, so the bridge keeps forwarding if the engine's network is pruned.
   *
   * @throws dev.skep.net.netlink.KernelException if the bridge cannot be created
   */
  default void create(Overlay overlay) {}
}
