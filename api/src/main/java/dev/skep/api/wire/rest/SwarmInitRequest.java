package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * A request to create a cluster. Empty values and zeros select the daemon's defaults.
 *
 * @param advertiseAddress the address advertised to other nodes: an IP address, interface name, or
 *     hostname, with an optional port
 * @param listenAddress the listen address for the API and agent sessions
 * @param dataPathAddress the address or interface for overlay traffic
 * @param forceNewCluster whether to create a single-manager cluster from this manager's existing
 *     state
 * @param availability the initial availability of the node: {@code active}, {@code pause}, or
 *     {@code drain}
 * @param addressPools the CIDR blocks from which network subnets are allocated, in order of use
 * @param subnetSize the prefix length of allocated subnets
 * @param dataPathPort the UDP port for container traffic between nodes
 * @param encryptionPort the UDP port for the traffic of encrypted networks
 * @param encryptNetworks whether to encrypt all networks, regardless of their options
 * @param autolock whether a manager needs the unlock key after a restart
 */
public record SwarmInitRequest(
    String advertiseAddress,
    String listenAddress,
    String dataPathAddress,
    boolean forceNewCluster,
    String availability,
    List<String> addressPools,
    int subnetSize,
    int dataPathPort,
    int encryptionPort,
    boolean encryptNetworks,
    boolean autolock) {
  public SwarmInitRequest {
    advertiseAddress = Immutable.string(advertiseAddress);
    listenAddress = Immutable.string(listenAddress);
    dataPathAddress = Immutable.string(dataPathAddress);
    availability = Immutable.string(availability);
    addressPools = Immutable.list(addressPools);
  }

  /** The response to an init request, containing this node's ID and the worker join token. */
  public record Response(String nodeId, JoinToken worker) {}
}
