package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;

/**
 * A request to reconnect this node after its own address or that of the managers has changed.
 *
 * @param address the manager's address, as {@code host} or {@code host:port}, or empty to keep the
 *     known managers
 * @param force whether to continue if this node is a manager, which deletes its cluster state
 * @param advertiseAddress this node's new advertised address, or empty to keep it
 * @param dataPathAddress this node's new address for container traffic, or empty
 */
public record SwarmReconnectRequest(
    String address, boolean force, String advertiseAddress, String dataPathAddress) {
  public SwarmReconnectRequest {
    address = Immutable.string(address);
    advertiseAddress = Immutable.string(advertiseAddress);
    dataPathAddress = Immutable.string(dataPathAddress);
  }

  /** Returns whether the request has a new address for this node. */
  public boolean changesAddresses() {
    return !advertiseAddress.isBlank() || !dataPathAddress.isBlank();
  }
}
