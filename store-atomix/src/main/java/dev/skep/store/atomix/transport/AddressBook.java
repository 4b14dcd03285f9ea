package dev.skep.store.atomix.transport;

import java.net.InetSocketAddress;
import java.util.Optional;

/**
 * Resolves peers to their current addresses. It is queried before every connection attempt, so
 * addresses can change at runtime. A peer is identified by its certificate, never by its address.
 */
@FunctionalInterface
public interface AddressBook {
  /** Returns a peer's address, or empty if it is unknown. A hostname is returned unresolved. */
  Optional<InetSocketAddress> addressOf(String peer);
}
