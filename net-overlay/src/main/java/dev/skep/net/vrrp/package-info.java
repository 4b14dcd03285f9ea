/**
 * Elects the holders of floating addresses with keepalived. See
 * docs/internals/floating-addresses.md.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A failover needs no manager, and a holder keeps its address while skepd restarts.
 *   <li>Only keepalived's script renews an address, so the address expires without keepalived.
 *   <li>keepalived's configuration contains only addresses that this node may hold.
 * </ul>
 */
@NullMarked
package dev.skep.net.vrrp;

import org.jspecify.annotations.NullMarked;
