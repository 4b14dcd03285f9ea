package dev.skep.net;

import dev.skep.net.netlink.NetworkNamespace;

/**
 * One of the ways in which a node sends container traffic to other nodes. A packet that is sent
 * from the namespace to a member's tunnel address takes this path. The other node's kernel responds
 * to pings, even while its daemon is stopped.
 *
 * @param namespace the network namespace in which to send packets
 * @param encrypted whether the path is the WireGuard tunnel. Only members that have a public key
 *     can be reached through it.
 * @param port the UDP port that carries the path's traffic between the hosts
 * @param mtu the size of the largest IP packet that can be sent from the namespace, in bytes
 * @param overhead the number of bytes that encapsulation adds to each packet
 */
public record TunnelPath(
    NetworkNamespace namespace, boolean encrypted, int port, int mtu, int overhead) {}
