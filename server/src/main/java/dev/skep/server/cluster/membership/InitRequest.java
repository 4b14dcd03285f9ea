package dev.skep.server.cluster.membership;

import dev.skep.api.Withers;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;

/**
 * A request to create a cluster. An empty string selects the daemon's setting or the default.
 *
 * @param advertiseAddress the address advertised to other nodes: an IP address, network interface
 *     or hostname, with an optional port; if empty, the host's only address is used
 * @param listenAddress the listen address for agent sessions and the API; defaults to {@code
 *     0.0.0.0:2377}
 * @param dataPathAddress the address or interface for overlay network traffic; defaults to the
 *     advertised address
 * @param forceNewCluster whether to create a single-manager cluster from this manager's data after
 *     a permanent loss of quorum
 * @param availability this node's availability
 * @param spec the cluster's settings
 * @param autolock whether a manager needs the unlock key after a restart
 */
@Withers
public record InitRequest(
    String advertiseAddress,
    String listenAddress,
    String dataPathAddress,
    boolean forceNewCluster,
    Node.Availability availability,
    Cluster.Spec spec,
    boolean autolock)
    implements InitRequestBuilder.With {
  /** Returns a request with default values. */
  public static InitRequest defaults() {
    return new InitRequest(
        "", "", "", false, Node.Availability.ACTIVE, Cluster.Spec.defaults(), false);
  }
}
