package dev.skep.net.netlink;

import dev.skep.api.value.Ipv4;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/** A change to the network configuration of the host or of a namespace that is linked to it. */
public sealed interface KernelEvent {
  /** A device was created, changed or deleted. */
  record LinkChanged(String name) implements KernelEvent {}

  /**
   * The FDB or neighbor entry for an overlay address was changed or removed.
   *
   * @param host the host that the entry now points to, or null if the entry was removed
   */
  record EntryChanged(Ipv4 address, @Nullable InetAddress host) implements KernelEvent {}

  /** An address, a route or a setting changed, or another program changed the nftables ruleset. */
  record ConfigChanged() implements KernelEvent {}

  /** Events were dropped, so anything may have changed. */
  record Overflow() implements KernelEvent {}
}
