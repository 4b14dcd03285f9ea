package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;

/**
 * A request to connect this node to a manager whose address it does not know.
 *
 * @param address the manager's address, as {@code host} or {@code host:port}
 * @param force whether to continue if this node is a manager, which deletes its cluster state
 */
public record SwarmReconnectRequest(String address, boolean force) {
  public SwarmReconnectRequest {
    address = Immutable.string(address);
  }
}
