/**
 * Configures kernel networking over netlink (RFC 3549) without spawning an {@code ip} process for
 * each change. It covers devices, addresses, routes, forwarding and neighbor entries, connection
 * tracking, IPVS services and network namespaces.
 *
 * <p>Requests are plain values. {@link dev.skep.net.netlink.Links}, {@link
 * dev.skep.net.netlink.InterfaceAddresses}, {@link dev.skep.net.netlink.Neighbors}, {@link
 * dev.skep.net.netlink.Conntrack} and {@link dev.skep.net.netlink.Ipvs} build a {@link
 * dev.skep.net.netlink.NetlinkRequest} or a {@link dev.skep.net.netlink.NetlinkQuery}, and a {@link
 * dev.skep.net.netlink.NetlinkSocket} sends it to the kernel.
 *
 * <p>Every kernel error is reported as a {@link dev.skep.net.netlink.KernelException} that
 * describes the failed operation. A thread that enters another namespace is never reused, so other
 * work cannot run in the wrong namespace.
 */
@NullMarked
package dev.skep.net.netlink;

import org.jspecify.annotations.NullMarked;
