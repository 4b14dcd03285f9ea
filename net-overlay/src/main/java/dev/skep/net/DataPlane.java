package dev.skep.net;

import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import java.util.concurrent.CompletionStage;

/**
 * Configures a node's networks in the kernel. Reconciliation is level-triggered: each call compares
 * the complete kernel state with the desired state and repairs any difference, regardless of its
 * cause.
 */
public interface DataPlane extends AutoCloseable {
  /** The address at which the host reaches the load balancer of the published ports. */
  Ipv4 LOAD_BALANCER_ADDRESS = Ipv4.parse("169.254.117.2");

  /**
   * Brings the kernel in sync with the node's desired networks. If the returned stage fails, the
   * caller should retry.
   *
   * @return a stage that completes with the repaired drift when the kernel is in sync. It fails
   *     with a {@link PartialSyncException} if only some networks could not be configured, and with
   *     any other exception if the kernel state is unknown.
   */
  CompletionStage<Drift> reconcile(NodeNetworks desired);

  /**
   * Serves DNS and published ports from the networks cached by the previous daemon process until
   * the first {@link #reconcile}, including the requests that were queued during the restart. The
   * existing kernel configuration is not modified.
   */
  default void restore(NodeNetworks networks) {}

  /**
   * Returns whether part of the configuration was skipped because a resource, such as a published
   * port, is in use on this node. If so, the caller should {@link #reconcile} again when a
   * container exits.
   */
  default boolean hasResourceConflict() {
    return false;
  }

  /**
   * Stops reconciling. The kernel configuration is left in place so that running tasks stay
   * connected.
   */
  @Override
  void close();

  /**
   * The number of differences that a reconciliation pass found and repaired. Exported as a metric.
   *
   * @param links the number of repaired devices, namespaces and addresses
   * @param neighbors the number of repaired forwarding and neighbor entries
   * @param virtualServices the number of repaired virtual IPs, ports and backends
   */
  record Drift(int links, int neighbors, int virtualServices) {
    /** Returns the sum of these drift counts and the given ones. */
    public Drift plus(Drift other) {
      return new Drift(
          links + other.links,
          neighbors + other.neighbors,
          virtualServices + other.virtualServices);
    }

    /** Returns whether the kernel was already in sync. */
    public boolean isInSync() {
      return links + neighbors + virtualServices == 0;
    }
  }
}
