package dev.skep.net.overlay;

import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import java.util.Map;
import java.util.Optional;

/**
 * The mechanism that a node uses to balance connections across tasks. The choice is transparent to
 * users.
 */
public enum LoadBalancerMode {
  /** Uses IPVS, the kernel's load balancer, as Docker Swarm does. */
  IPVS("IPVS"),
  /** Uses only nftables rules, for kernels without IPVS. */
  NFTABLES("nftables (this kernel does not support IPVS)");

  private final String description;

  LoadBalancerMode(String description) {
    this.description = description;
  }

  /** Returns a description of this mode for the daemon log. */
  public String description() {
    return description;
  }

  /**
   * Builds the desired configuration of a network's load balancer.
   *
   * @param previous the previous state of the network, from which unchanged parts are reused
   */
  LoadBalancerConfig buildConfig(Overlay overlay, Optional<Segment> previous) {
    return switch (this) {
      case IPVS -> FwmarkRules.buildConfig(overlay, previous);
      case NFTABLES -> new LoadBalancerConfig(LoadBalancerRules.of(overlay, previous), Map.of());
    };
  }
}
