/**
 * Reserves published ports on the host and serves them over IPv6. skepd binds each port so that no
 * other process can bind it by accident. It relays IPv6 traffic in user space, because nftables
 * cannot translate it to the IPv4 overlay networks.
 *
 * <p>If another process already uses a port, skepd skips the port and reports the conflict. IPv4
 * traffic never passes through this package.
 */
@NullMarked
package dev.skep.net.ports;

import org.jspecify.annotations.NullMarked;
