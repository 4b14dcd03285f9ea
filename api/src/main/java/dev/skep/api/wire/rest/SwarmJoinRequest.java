package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * A request to join a cluster. Empty strings select the daemon's defaults.
 *
 * @param remoteAddresses (required) the manager addresses to try in order, as {@code host} or
 *     {@code host:port}
 * @param token (required) the join token, which also determines the node's role
 * @param advertiseAddress the address advertised to other nodes: an IP address, interface name, or
 *     hostname, with an optional port
 * @param listenAddress the listen address for the API and agent sessions
 * @param dataPathAddress the address or interface for overlay traffic
 * @param availability the initial availability of the node: {@code active}, {@code pause}, or
 *     {@code drain}
 */
public record SwarmJoinRequest(
    List<String> remoteAddresses,
    String token,
    String advertiseAddress,
    String listenAddress,
    String dataPathAddress,
    String availability) {
  public SwarmJoinRequest {
    remoteAddresses = Immutable.list(remoteAddresses);
    token = Immutable.string(token);
    advertiseAddress = Immutable.string(advertiseAddress);
    listenAddress = Immutable.string(listenAddress);
    dataPathAddress = Immutable.string(dataPathAddress);
    availability = Immutable.string(availability);
  }

  /** Returns a string representation that omits the secret token. */
  @Override
  public String toString() {
    return "SwarmJoinRequest[" + remoteAddresses + "]";
  }

  /**
   * The response to a join request, containing the node's role: {@code worker} or {@code manager}.
   */
  public record Response(String role) {}
}
