package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;

/**
 * A request to create a cluster. Empty strings and zeros select the daemon's defaults.
 *
 * @param advertiseAddress the address advertised to other nodes: an IP address, interface name, or
 *     hostname, with an optional port
 * @param listenAddress the listen address for the API and agent sessions
 * @param dataPathAddress the address or interface for overlay traffic
 * @param forceNewCluster whether to create a single-manager cluster from this manager's existing
 *     state
 * @param availability {@code active}, {@code pause}, or {@code drain}
 * @param addressPool the CIDR block from which network subnets are allocated
 * @param subnetSize the prefix length of allocated subnets
 * @param dataPathPort the UDP port for container traffic between nodes
 */
public record SwarmInitRequest(
    String advertiseAddress,
    String listenAddress,
    String dataPathAddress,
    boolean forceNewCluster,
    String availability,
    String addressPool,
    int subnetSize,
    int dataPathPort) {
  public SwarmInitRequest {
    advertiseAddress = Immutable.string(advertiseAddress);
    listenAddress = Immutable.string(listenAddress);
    dataPathAddress = Immutable.string(dataPathAddress);
    availability = Immutable.string(availability);
    addressPool = Immutable.string(addressPool);
  }

  /** The response to an init request, containing this node's ID and the worker join token. */
  public record Response(String nodeId, JoinToken worker) {}
}
